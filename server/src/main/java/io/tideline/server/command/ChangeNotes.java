package io.tideline.server.command;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.WriteBatch;
import io.tideline.proto.internal.v1.ChangeNote;
import io.tideline.proto.v1.ChangeStreamOptions;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.format.ByteKey;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Adds a note to the batch of a log entry for each timeline that the batch changes. Commands would
 * not do as the source: they miss implied trims, and include duplicates and refusals.
 *
 * <p>Threading: confined to the apply thread. Lifetime: one entry of the log.
 */
public final class ChangeNotes {

  /**
   * Notes outlast the retention by this much. A note's time may lie before that of a position which
   * lacks it, because clocks differ and a commit takes time. Part of the format.
   */
  public static final long MARGIN_MILLIS = 60_000;

  /** What the batch does to one timeline. */
  private static final class Draft {
    final ChangeNote.Builder note = ChangeNote.newBuilder();
    long highestWritten = Long.MIN_VALUE;
  }

  private final ReadView view;
  private final WriteBatch out;
  private final Conversations conversations;

  /** In the order of the first change, to be repeatable. */
  private final Map<ByteKey, Draft> drafts = new LinkedHashMap<>();

  private ChangeNotes(ApplyContext context) {
    this.view = context.view;
    this.out = context.out;
    this.conversations = context.conversations();
  }

  /** The options by which a partition writes notes; empty if it writes none. */
  public static Optional<ChangeStreamOptions> options(ReadView view) throws IOException {
    return PartitionOptions.in(view)
        .map(PartitionOptions::store)
        .filter(StoreOptions::hasChanges)
        .map(StoreOptions::getChanges);
  }

  /** Called when the batch has all else. Returns the timelines that got a note. */
  static List<byte[]> write(ApplyContext context, ChangeStreamOptions options) throws IOException {
    ChangeNotes notes = new ChangeNotes(context);
    // What follows an erasure in its batch only puts back what the timeline had.
    for (int i = 0; i < context.out.size() && context.out.type(0) != WriteBatch.Type.ERASE; i++) {
      notes.add(i);
    }
    long expiresAtMillis = context.stamp + options.getRetentionMs() + MARGIN_MILLIS;
    List<byte[]> timelines = new ArrayList<>(notes.drafts.size());
    notes.drafts.forEach(
        (timeline, draft) -> {
          timelines.add(timeline.bytes());
          context.out.putRecord(
              RecordTables.TAGGED,
              TaggedKeys.note(timeline.bytes(), context.position.index()),
              draft.note.setTimeMs(context.stamp).build().toByteArray(),
              expiresAtMillis);
        });
    return timelines;
  }

  private void add(int i) throws IOException {
    byte[] key = out.key(i);
    long id = out.sequenceId(i);
    switch (out.type(i)) {
      case APPEND -> {
        if (conversations.isRestoring(key)) {
          written(key, id).addUpdated(id); // Nobody must be notified of an old message again.
        } else {
          addAppended(written(key, id), id);
        }
      }
      case PUT -> written(key, id).addUpdated(id);
      case DELETE -> draft(key).note.addDeleted(id);
      case TRIM -> {
        if (id > out.previousMark(i)) {
          draft(key).note.setTrimmedThrough(id);
        }
      }
      case DELETE_TIMELINE -> {
        Draft draft = draft(key);
        long before = view.head(key).map(TimelineHead::lastSequenceId).orElse(Long.MIN_VALUE);
        draft.note.setDeletedThrough(Math.max(before, draft.highestWritten));
      }
      case PUT_RECORD, DELETE_RECORD -> {
        if (out.tag(i) == RecordTables.META) {
          draft(key).note.setMeta(true);
        } else if (out.tag(i) == RecordTables.CURSOR) {
          addCursor(key, out.type(i) == WriteBatch.Type.PUT_RECORD);
        }
      }
      case RAISE_EPOCH, ERASE -> {} // Readers find erasures by their marks.
    }
  }

  private static void addAppended(ChangeNote.Builder note, long id) {
    int last = note.getAppendedCount() - 1;
    if (last > 0 && note.getAppended(last - 1) + note.getAppended(last) == id) {
      note.setAppended(last, note.getAppended(last) + 1);
    } else {
      note.addAppended(id).addAppended(1);
    }
  }

  private void addCursor(byte[] key, boolean isPut) {
    byte[] timeline = ReaderRecords.timelineOf(key);
    ChangeNote.Builder note = draft(timeline).note;
    if (isPut || !note.hasDeletedThrough()) {
      note.addReaders(ByteString.copyFromUtf8(CursorRecord.reader(timeline, key)));
    }
  }

  private ChangeNote.Builder written(byte[] timeline, long id) {
    Draft draft = draft(timeline);
    draft.highestWritten = Math.max(draft.highestWritten, id);
    return draft.note;
  }

  private Draft draft(byte[] timeline) {
    return drafts.computeIfAbsent(new ByteKey(timeline), _ -> new Draft());
  }
}
