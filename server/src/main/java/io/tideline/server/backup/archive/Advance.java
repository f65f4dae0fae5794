package io.tideline.server.backup.archive;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.ArchivedEntry;
import io.tideline.proto.internal.v1.CommittedEntry;
import io.tideline.proto.internal.v1.LogChunk;
import io.tideline.proto.internal.v1.LogCursor;
import io.tideline.proto.internal.v1.ReplicaLog;
import io.tideline.server.backup.repository.ArchivedLog;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.CommandFormat;
import io.tideline.server.command.format.FormatException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one answer of a node adds to a partition's log.
 *
 * @param cursor after the entries
 * @param chunk null if there were none
 * @param successors empty unless the last entry splits the partition
 */
record Advance(LogCursor cursor, @Nullable LogChunk chunk, List<LogCursor> successors) {

  /**
   * Decodes every entry, so that no damaged one is archived.
   *
   * @param nowMillis the time of a chunk without commands
   */
  static Advance of(LogCursor before, ReplicaLog answer, long nowMillis) throws FormatException {
    LogCursor.Builder cursor = before.toBuilder();
    if (!answer.getLastData().isEmpty()) {
      var _ = note(answer.getLastData(), cursor);
    }
    LogChunk.Builder chunk =
        LogChunk.newBuilder()
            .setPartitionId(Frontier.idOf(before))
            .setFirstIndex(before.getIndex() + 1);
    List<LogCursor> successors = List.of();
    for (CommittedEntry entry : answer.getEntriesList()) {
      cursor.setIndex(cursor.getIndex() + 1).setTerm(entry.getTerm());
      if (entry.getData().isEmpty()) {
        continue;
      }
      Command first = note(entry.getData(), cursor);
      if (chunk.getEntriesCount() == 0) {
        chunk.setFirstTimeMs(cursor.getTimeMs());
      }
      chunk.setLastTimeMs(Math.max(chunk.getLastTimeMs(), cursor.getTimeMs()));
      chunk.addEntries(
          ArchivedEntry.newBuilder()
              .setIndex(cursor.getIndex())
              .setTerm(entry.getTerm())
              .setData(entry.getData()));
      if (first instanceof Command.Split split) {
        successors = Frontier.split(cursor.build(), split);
        break;
      }
    }
    if (chunk.getEntriesCount() == 0) {
      chunk.setFirstTimeMs(nowMillis).setLastTimeMs(nowMillis);
    }
    chunk.setLastIndex(cursor.getIndex());
    return new Advance(
        cursor.build(), answer.getEntriesCount() == 0 ? null : chunk.build(), successors);
  }

  /** Notes the time and the seal of the entry at the cursor, and returns its first command. */
  private static Command note(ByteString data, LogCursor.Builder cursor) throws FormatException {
    CommandBatch batch = CommandFormat.decode(data.toByteArray());
    cursor.setTimeMs(batch.timeMillis());
    Command first = batch.commands().getFirst();
    long sealedBy = cursor.getSeal().getMergeId();
    if (first instanceof Command.Seal(long mergeId) && mergeId > sealedBy) {
      cursor
          .getSealBuilder()
          .setMergeId(mergeId)
          .setIndex(cursor.getIndex())
          .setTimeMs(batch.timeMillis());
    } else if (first instanceof Command.Unseal(long mergeId) && mergeId >= sealedBy) {
      cursor.clearSeal();
    }
    return first;
  }

  /** Returns the bytes that the chunk takes at the target. */
  long storeIn(ArchivedLog target) throws IOException {
    long bytes = chunk == null ? 0 : target.put(chunk).storedBytes();
    for (LogCursor successor : successors) {
      target.putLineage(successor.getLineage());
    }
    return bytes;
  }
}
