package io.tideline.server.command;

import static io.tideline.server.command.MachineFixture.DAY;
import static io.tideline.server.command.MachineFixture.append;
import static io.tideline.server.command.MachineFixture.bytes;
import static io.tideline.server.command.MachineFixture.options;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.CursorsResult;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** How cursors move, and what becomes of them when their timeline is deleted. */
final class CursorsTest {

  @Test
  void aCursorIsSeenByLaterMovesOfTheSameEntry() throws Exception {
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(1, options(SequenceMode.SEQUENCE_MODE_DENSE, 0, DAY), append("t", "", "v"));
      List<CommandResult> results =
          fixture.apply(2, append("t", "", "v"), commit("t", "r", 2), commit("t", "r", 1));
      assertThat(results.get(1)).isEqualTo(stored(2, 2));
      assertThat(results.get(2)).isEqualTo(stored(2, 2));
      assertThat(fixture.applyOne(3, commit("t", "r", 3)))
          .isEqualTo(new CursorsResult(List.of(new CursorsResult.BeyondLast(3, 2))));
    }
  }

  @Test
  void aDeletedTimelineHasNoCursorsWithinTheSameEntryAndAfter() throws Exception {
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(1, options(SequenceMode.SEQUENCE_MODE_DENSE, 0, DAY), append("t", "", "v"));
      fixture.apply(2, commit("t", "r", 1), commit("t", "s", 1));
      List<CommandResult> results =
          fixture.apply(
              3, new Command.DeleteTimeline(bytes("t")), append("t", "", "w"), commit("t", "r", 2));
      assertThat(results.get(2)).isEqualTo(stored(2, 3));
      assertThat(count(fixture, "t")).isEqualTo(1);
    }
  }

  /** The step stays short; what is left counts for nothing. */
  @Test
  void moreCursorsThanAreRemovedAtOnceAreAsGoodAsGone() throws Exception {
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(1, options(SequenceMode.SEQUENCE_MODE_DENSE, 0, DAY), append("t", "", "v"));
      fixture.apply(1, append("u", "", "v"), commit("u", "r0", 1));
      for (int from = 0; from < 2_000; from += 500) {
        List<Command.CursorMove> moves =
            IntStream.range(from, from + 500)
                .mapToObj(i -> new Command.CursorMove(bytes("t"), bytes("r" + i), 1))
                .toList();
        fixture.apply(2, new Command.CommitCursors(moves));
      }
      fixture.apply(3, new Command.DeleteTimeline(bytes("t")));
      assertThat(count(fixture, "t")).isEqualTo(2_000 - Cursors.REMOVED_MAX);
      assertThat(count(fixture, "u")).isEqualTo(1);
      for (int i = 0; i < 2_000; i += 100) {
        assertThat(fixture.applyOne(4, commit("t", "r" + i, 0))).isEqualTo(stored(0, 0));
      }
    }
  }

  @Test
  void aRepeatedSetUndoesNoLaterCommit() throws Exception {
    try (MachineFixture fixture = withCursorAtThree()) {
      assertThat(fixture.applyOne(20, set(0, "first"))).isEqualTo(stored(0, 20));
      assertThat(fixture.applyOne(30, commit("t", "r", 2))).isEqualTo(stored(2, 30));
      assertThat(fixture.applyOne(40, set(0, "first"))).isEqualTo(stored(2, 30));
      assertThat(fixture.applyOne(50, set(0, "second"))).isEqualTo(stored(0, 50));
      assertThat(fixture.applyOne(60, set(4, "third")))
          .isEqualTo(new CursorsResult(List.of(new CursorsResult.BeyondLast(4, 3))));
      assertThat(fixture.applyOne(70, set(3, ""))).isEqualTo(stored(3, 70));
    }
  }

  @Test
  void aRetriedCommitUndoesNoSetSinceItsFirstAttempt() throws Exception {
    try (MachineFixture fixture = withCursorAtThree()) {
      fixture.apply(20, set(1, ""));
      assertThat(fixture.applyOne(30, new Command.CommitCursors(moves(3), 11)))
          .isEqualTo(stored(1, 20));
      assertThat(fixture.applyOne(30, new Command.CommitCursors(moves(3), 10)))
          .isEqualTo(stored(3, 30));
    }
  }

  @Test
  void aRetriedFirstCommitUndoesNoSetToZero() throws Exception {
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(1, options(SequenceMode.SEQUENCE_MODE_DENSE, 0, DAY), append("t", "", "v"));
      assertThat(fixture.applyOne(20, set(0, "unread"))).isEqualTo(stored(0, 0));
      assertThat(fixture.applyOne(30, new Command.CommitCursors(moves(1), 11)))
          .isEqualTo(stored(0, 0));
      assertThat(fixture.applyOne(40, commit("t", "r", 1))).isEqualTo(stored(1, 40));
    }
  }

  @Test
  void aRemovalSparesSimilarNamesAndSaysIfThereIsMore() throws Exception {
    try (MachineFixture fixture = withCursorAtThree()) {
      fixture.apply(20, commit("t", "r-x", 1), commit("t", "r2", 1), commit("t", "r/", 1));
      for (int from = 0; from < ReaderRecords.REMOVED_MAX; from += 1_000) {
        fixture.apply(
            20,
            new Command.CommitCursors(
                IntStream.range(from, from + 1_000)
                    .mapToObj(i -> new Command.CursorMove(bytes("t"), bytes("r/" + i), 1))
                    .toList()));
      }
      Command exact = new Command.RemoveCursors(bytes("r"), false, List.of(bytes("t")));
      Command devices = new Command.RemoveCursors(bytes("r"), true, List.of(bytes("t")));

      assertThat(fixture.applyOne(30, exact)).isEqualTo(new CommandResult.CursorsRemoved(1, false));
      assertThat(fixture.applyOne(30, devices))
          .isEqualTo(new CommandResult.CursorsRemoved(ReaderRecords.REMOVED_MAX, true));
      assertThat(fixture.applyOne(30, devices))
          .isEqualTo(new CommandResult.CursorsRemoved(1, false));
      assertThat(count(fixture, "t")).isEqualTo(2);
      assertThat(fixture.applyOne(40, commit("t", "r", 1))).isEqualTo(stored(1, 40));
    }
  }

  private static MachineFixture withCursorAtThree() throws Exception {
    MachineFixture fixture = new MachineFixture();
    fixture.apply(1, options(SequenceMode.SEQUENCE_MODE_DENSE, 0, DAY));
    fixture.apply(2, append("t", "", "u"), append("t", "", "v"), append("t", "", "w"));
    fixture.apply(10, commit("t", "r", 3));
    return fixture;
  }

  private static List<Command.CursorMove> moves(long id) {
    return List.of(new Command.CursorMove(bytes("t"), bytes("r"), id));
  }

  private static Command set(long id, String requestId) {
    return new Command.SetCursors(moves(id), bytes(requestId));
  }

  private static long count(MachineFixture fixture, String timeline) throws IOException {
    long count = 0;
    try (ReadView view = fixture.engine.view();
        RecordCursor records =
            view.records(RecordTables.CURSOR, bytes(timeline), CursorRecord.end(bytes(timeline)))) {
      while (records.next()) {
        count++;
      }
    }
    return count;
  }

  private static CursorsResult stored(long id, long time) {
    return new CursorsResult(List.of(new CursorsResult.Stored(id, time)));
  }

  private static Command commit(String timeline, String reader, long id) {
    return new Command.CommitCursors(
        List.of(new Command.CursorMove(bytes(timeline), bytes(reader), id)));
  }
}
