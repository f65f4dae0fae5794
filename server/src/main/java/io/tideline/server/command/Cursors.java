package io.tideline.server.command;

import io.tideline.lsm.RecordCursor;
import io.tideline.proto.v1.SequenceMode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The command that moves cursors, and what becomes of them when their timeline is deleted. */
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
      results.add(commit(context, move));
    }
    return new CursorsResult(results);
  }

  private static CursorsResult.Move commit(ApplyContext context, Command.CursorMove move)
      throws IOException {
    ApplyContext.Head head = context.head(move.timeline());
    byte[] key = CursorRecord.key(move.timeline(), move.reader());
    CursorRecord present = context.cursor(key);
    if (present != null && present.epoch() != head.epoch()) {
      present = null;
    }
    if (present != null && move.sequenceId() <= present.sequenceId()) {
      return new CursorsResult.Stored(present.sequenceId(), present.updateTimeMillis());
    }
    // Where ids are given by callers, 0 is one of them; elsewhere it says that nothing was
    // consumed.
    boolean mayBeId = context.state().options().sequenceMode() == SequenceMode.SEQUENCE_MODE_MANUAL;
    if (move.sequenceId() == 0 && !(mayBeId && head.exists())) {
      return new CursorsResult.Stored(0, 0);
    }
    if (!head.exists() || move.sequenceId() > head.lastSequenceId()) {
      return new CursorsResult.BeyondLast(move.sequenceId(), head.lastSequenceId());
    }
    context.putCursor(key, new CursorRecord(head.epoch(), move.sequenceId(), context.stamp));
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
