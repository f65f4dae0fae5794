package io.tideline.server.command;

import static io.tideline.proto.v1.SequenceMode.SEQUENCE_MODE_DENSE;
import static io.tideline.proto.v1.SequenceMode.SEQUENCE_MODE_MONOTONIC;
import static io.tideline.server.command.MachineFixture.DAY;
import static io.tideline.server.command.MachineFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.ReadView;
import io.tideline.lsm.TimelineHead;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.format.InsertCount;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.LoadResult;
import io.tideline.server.command.result.ResultFormat;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class LoaderTest {

  private static final long NOW = 1_700_000_000_000L;
  private static final Command APPEND = MachineFixture.append("a", "", "text");

  @Test
  void monotonicIdsGoOnAboveLoadedOnesInTheSameEntryAfterARestartAndAfterAMerge() throws Exception {
    long loaded =
        IdFloor.idsThrough(
            NOW, StoreOptions.newBuilder().setSequenceMode(SEQUENCE_MODE_MONOTONIC).build());
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(NOW, MachineFixture.options(SEQUENCE_MODE_MONOTONIC, 0, DAY));
      long next = id(fixture.apply(NOW, APPEND, load(loaded, NOW), APPEND).getLast());
      assertThat(next).isGreaterThan(loaded);
      fixture.engine.flush().get();
      fixture.reopen();
      long last = id(fixture.applyOne(NOW, APPEND));
      assertThat(last).isGreaterThan(next);

      IdFloor floor = fixture.machine.idFloor();
      assertThat(floor.epoch(0)).as("readers see no loss").isZero();
      assertThat(IdFloor.NONE.merged(900, floor, fixture.index()).commandNumber(901, 0))
          .isGreaterThan(last);
    }
  }

  @Test
  void aTimeAheadMovesItsTimelineButNotThePartition() throws Exception {
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(NOW, MachineFixture.options(SEQUENCE_MODE_DENSE, 1_000, DAY));
      var appended =
          (AppendResult.Appended) fixture.apply(NOW, load(7, NOW + DAY), APPEND).getLast();

      assertThat(appended.sequenceId()).isEqualTo(8);
      assertThat(appended.appendTimeMillis()).isEqualTo(NOW + DAY);
      assertThat(fixture.engine.appliedState().timeMillis()).isEqualTo(NOW);
    }
  }

  @Test
  void aHeadIsCountedOnceInOneEntryAndNeverGoesBack() throws Exception {
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(NOW, MachineFixture.retention(SEQUENCE_MODE_DENSE, 2, 0));
      fixture.apply(NOW, load(5, 50), head(9, 4, 2), head(9, 4, 2), head(6, 3, 1));

      try (ReadView view = fixture.engine.view()) {
        assertThat(view.head(bytes("a"))).contains(new TimelineHead(9, 4, 2, 2, 90));
        assertThat(InsertCount.read(view, bytes("a")).entries()).isEqualTo(7);
        assertThat(view.firstRetainedSequenceId(bytes("a"))).as("despite the cap").contains(5L);
      }
    }
  }

  @Test
  void aRowThatAnEarlierTtlHidesCountsAsLeftOut() throws Exception {
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(NOW, MachineFixture.options(SEQUENCE_MODE_DENSE, DAY, DAY));
      fixture.apply(NOW, MachineFixture.options(SEQUENCE_MODE_DENSE, 0, DAY));

      assertThat(fixture.apply(NOW, load(1, NOW - DAY - 1), load(2, NOW - DAY)))
          .containsExactly(new LoadResult(0, 1, 0), new LoadResult(1, 0, 0));
      try (ReadView view = fixture.engine.view()) {
        assertThat(view.firstRetainedSequenceId(bytes("a"))).contains(2L);
      }
    }
  }

  @Test
  void bytesOfALoad() throws Exception {
    LoadedPiece whole =
        new LoadedPiece(
            bytes("a"),
            List.of(1L),
            List.of(new LoadedPiece.Row(2, 3, 1, bytes("v"))),
            new LoadedPiece.Head(4, 5, 6, 7, 8, OptionalLong.of(9), SkippedIds.NONE),
            new LoadedPiece.Meta(10, 11, bytes("m")),
            false,
            List.of(new LoadedPiece.Cursor(bytes("r"), 12, 13)));
    LoadedPiece bare =
        new LoadedPiece(bytes("b"), List.of(), List.of(), null, null, true, List.of());
    CommandBatch batch = new CommandBatch(2, List.of(new Command.Load(List.of(whole, bare))));
    byte[] bytes = CommandFormat.encode(batch);

    String expected =
        "17 02  07 0161  01 01_  01 02_ 03_ 01 0176  04_ 05_ 06_ 07_ 08_ 09_ 020100"
            + "  0a_ 0b_ 016d  01 0172 0c_ 0d_  08 0162 00 00 00";
    assertThat(HexFormat.of().formatHex(bytes, 10, bytes.length - Integer.BYTES))
        .isEqualTo(expected.replace("_", "00".repeat(7)).replace(" ", ""));
    assertThat(CommandFormat.decode(bytes)).usingRecursiveComparison().isEqualTo(batch);
  }

  @Test
  void bytesOfItsResult() throws Exception {
    List<CommandResult> results = List.of(new LoadResult(1, 2, 3));
    byte[] bytes = HexFormat.of().parseHex("0101" + "20" + "010203");

    assertThat(ResultFormat.encode(results)).isEqualTo(bytes);
    assertThat(ResultFormat.decode(bytes)).isEqualTo(results);
  }

  private static long id(CommandResult result) {
    return ((AppendResult.Appended) result).sequenceId();
  }

  static Command load(long sequenceId, long timeMillis) {
    List<LoadedPiece.Row> rows =
        List.of(new LoadedPiece.Row(sequenceId, timeMillis, 1, new byte[0]));
    return new Command.Load(
        List.of(new LoadedPiece(bytes("a"), List.of(), rows, null, null, false, List.of())));
  }

  private static Command head(long last, long trimmed, long epoch) {
    LoadedPiece.Head head =
        new LoadedPiece.Head(
            last, last * 10, last, epoch, trimmed, OptionalLong.empty(), SkippedIds.NONE);
    return new Command.Load(
        List.of(new LoadedPiece(bytes("a"), List.of(), List.of(), head, null, false, List.of())));
  }
}
