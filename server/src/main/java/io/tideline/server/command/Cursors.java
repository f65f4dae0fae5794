package io.tideline.server.command;

import com.google.common.primitives.Bytes;
import io.tideline.lsm.RecordCursor;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.DedupRecord;
import io.tideline.server.command.result.CursorsResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands that move cursors, and what becomes of them when their timeline is deleted. */
final class Cursors {

  /**
   * Cursors that are removed with their timeline, so that the step stays short. What is left of
   * more is hidden by the timeline's epoch.
   */
  static final int REMOVED_MAX = 1_000;

  private Cursors() {}

  static CursorsResult commit(ApplyContext context, Command.CommitCursors commit)
      throws IOException {
    List<CursorsResult.Move> results = new ArrayList<>(commit.moves().size());
    for (Command.CursorMove move : commit.moves()) {
      CursorRecord present = present(context, move);
      boolean stays =
          (present != null && move.sequenceId() <= present.sequenceId())
              || wasSetWithin(context, move, commit.retryAgeMillis());
      results.add(stays ? standing(present) : put(context, move, present));
    }
    return new CursorsResult(results);
  }

  private static boolean wasSetWithin(ApplyContext context, Command.CursorMove move, long millis)
      throws IOException {
    DedupRecord set = millis == 0 ? null : context.dedup(lastSetKey(move));
    return set != null && set.appendTimeMillis() > context.stamp - millis;
  }

  private static byte[] lastSetKey(Command.CursorMove move) {
    return DedupRecord.editKey(move.timeline(), DedupRecord.CURSOR_LAST_SET, 0, move.reader());
  }

  static CursorsResult set(ApplyContext context, Command.SetCursors set) throws IOException {
    List<CursorsResult.Move> results = new ArrayList<>(set.moves().size());
    for (Command.CursorMove move : set.moves()) {
      results.add(set(context, move, set.requestId()));
    }
    return new CursorsResult(results);
  }

  private static CursorsResult.Move set(
      ApplyContext context, Command.CursorMove move, byte[] requestId) throws IOException {
    // No reader's name has the byte 0.
    byte[] request = Bytes.concat(move.reader(), new byte[1], requestId);
    byte[] requestKey =
        DedupRecord.editKey(move.timeline(), DedupRecord.CURSOR_SET, move.sequenceId(), request);
    CursorRecord present = present(context, move);
    if (requestId.length > 0 && context.dedup(requestKey) != null) {
      return standing(present);
    }
    CursorsResult.Move result = put(context, move, present);
    if (result instanceof CursorsResult.Stored) {
      Edits.remember(context, lastSetKey(move), 0, 0, 0);
      if (requestId.length > 0) {
        Edits.remember(context, requestKey, 0, 0, 0);
      }
    }
    return result;
  }

  /** Null if there is none since the timeline was made or deleted. */
  private static @Nullable CursorRecord present(ApplyContext context, Command.CursorMove move)
      throws IOException {
    CursorRecord stored = context.cursor(CursorRecord.key(move.timeline(), move.reader()));
    return stored != null && stored.epoch() == context.head(move.timeline()).epoch()
        ? stored
        : null;
  }

  private static CursorsResult.Stored standing(@Nullable CursorRecord cursor) {
    return cursor == null
        ? new CursorsResult.Stored(0, 0)
        : new CursorsResult.Stored(cursor.sequenceId(), cursor.updateTimeMillis());
  }

  private static CursorsResult.Move put(
      ApplyContext context, Command.CursorMove move, @Nullable CursorRecord present)
      throws IOException {
    ApplyContext.Head head = context.head(move.timeline());
    // Where ids are given by callers, 0 is one of them; elsewhere it says that nothing was
    // consumed.
    boolean mayBeId = context.state().options().sequenceMode() == SequenceMode.SEQUENCE_MODE_MANUAL;
    if (move.sequenceId() == 0 && present == null && !(mayBeId && head.exists())) {
      return new CursorsResult.Stored(0, 0);
    }
    if (!head.exists() || move.sequenceId() > head.lastSequenceId()) {
      return new CursorsResult.BeyondLast(move.sequenceId(), head.lastSequenceId());
    }
    context.putCursor(
        CursorRecord.key(move.timeline(), move.reader()),
        new CursorRecord(head.epoch(), move.sequenceId(), context.stamp));
    return new CursorsResult.Stored(move.sequenceId(), context.stamp);
  }

  /** Removes up to {@code max} cursors of a timeline whose epoch rises, and returns how many. */
  static int remove(ApplyContext context, byte[] timeline, int max) throws IOException {
    int removed = 0;
    try (RecordCursor records = context.cursors(timeline)) {
      for (; removed < max && records.next(); removed++) {
        context.deleteCursor(records.key());
      }
    }
    return removed;
  }
}
