package io.tideline.server.command;

import static io.tideline.server.command.MachineFixture.DAY;
import static io.tideline.server.command.MachineFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.ReadView;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class TimeIdsTest {

  private static final long NOW = 1_800_000_000_000L;
  private static final long MICROS = NOW * 1_000;
  private static final byte[] ANA = key("ana");
  private static final byte[] BOB = key("bob");
  private static final StoreOptions OPTIONS =
      StoreOptions.newBuilder()
          .setSequenceMode(SequenceMode.SEQUENCE_MODE_MONOTONIC)
          .setTimeIds(true)
          .setTtlMs(1_000)
          .setDedupWindowMs(DAY)
          .build();

  private final PartitionedStore store = new PartitionedStore();

  TimeIdsTest() throws IOException {
    apply(NOW, new Command.SetOptions(new PartitionOptions(OPTIONS, 0)));
  }

  @AfterEach
  void close() throws IOException {
    store.close();
  }

  /** Every replica, and every later release, must get these from this log. */
  @Test
  void theLogAloneDecidesTheIds() throws IOException {
    assertThat(append(NOW, List.of(ANA, BOB, ANA)))
        .containsExactly(MICROS + 647, MICROS + 819, MICROS + 648);
    assertThat(append(NOW + 5, List.of(ANA))).containsExactly(MICROS + 5_399);
  }

  @Test
  void timelinesOfOneMillisecondRarelyShareAnId() throws IOException {
    List<Long> ids = append(NOW, IntStream.range(0, 100).mapToObj(n -> key("user" + n)).toList());

    assertThat(ids).allMatch(id -> id / 1_000 == NOW);
    assertThat(Set.copyOf(ids)).hasSizeGreaterThan(90);
  }

  @Test
  void idsThatAreAheadRiseThroughEverythingUntilTheTimeCatchesUp() throws IOException {
    List<Long> ids = new ArrayList<>(append(NOW, Collections.nCopies(3_000, ANA)));
    ids.add(append(NOW - 10, ANA));
    store.split(ANA);
    ids.add(append(NOW, ANA));
    store.merge(0, NOW);
    ids.add(append(NOW, ANA));
    for (Command command :
        List.of(
            new Command.DeleteTimeline(ANA),
            new Command.RaiseIdFloor(NOW + 1),
            new Command.Erase(NOW, new byte[16], List.of(ANA)))) {
      apply(NOW, command);
      ids.add(append(NOW, ANA));
    }

    assertThat(ids).isSorted();
    assertThat(Set.copyOf(ids)).hasSameSizeAs(ids);
    assertThat(append(NOW + 10, ANA) / 1_000).isEqualTo(NOW + 10);
  }

  @Test
  void aLoadedIdMovesOnlyItsTimelineAndOutlivesItsEntry() throws IOException {
    long loaded = IdFloor.idsThrough(NOW + DAY, OPTIONS);
    apply(NOW, LoaderTest.load(loaded, NOW));
    apply(NOW + 5_000, new Command.AdvanceTime());
    store.restart(0);

    assertThat(append(NOW + 5_000, bytes("a"))).isEqualTo((NOW + DAY) * 1_000 + 1);
    assertThat(append(NOW + 5_000, BOB) / 1_000).isEqualTo(NOW + 5_000);
  }

  @Test
  void aFloorLiftsIdsToItsTimeEvenIfTheLeadersClockIsBehind() throws IOException {
    var _ = append(NOW, ANA);
    apply(NOW, new Command.RaiseIdFloor(NOW + DAY));

    assertThat(append(NOW, List.of(ANA, BOB)))
        .doesNotHaveDuplicates()
        .allMatch(id -> id / 1_000 == NOW + DAY);
  }

  @Test
  void timelinesOfOnePartitionKeyShareOneRisingSequence() throws IOException {
    List<byte[]> topics = IntStream.range(0, 3_000).mapToObj(n -> key("forum", "t" + n)).toList();
    List<Long> ids = new ArrayList<>(append(NOW, topics));
    ids.add(append(NOW - 10, key("forum", "slow leader")));
    store.restart(0);
    ids.add(append(NOW, key("forum", "restarted")));
    store.split(key("b", "b"));
    ids.add(append(NOW, key("forum", "split")));
    store.merge(0, NOW);
    ids.add(append(NOW, key("forum", "merged")));
    apply(NOW, new Command.Erase(NOW, new byte[16], List.of(key("forum", "merged"))));
    ids.add(append(NOW, key("forum", "erased")));

    assertThat(ids)
        .isEqualTo(LongStream.range(0, 3_005).mapToObj(n -> ids.getFirst() + n).toList());
    assertThat(append(NOW + 10, topics.getFirst()) / 1_000).isEqualTo(NOW + 10);
  }

  @Test
  void theSharedSequenceAndItsRecordBeginWithVersion06() throws IOException {
    Command[] appends = {appendTo(key("f", "a")), appendTo(key("f", "b"))};
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(
          NOW, new Command.SetOptions(new PartitionOptions(OPTIONS, 0, ClusterVersion.V0_5)));
      List<Long> before = ids(fixture.apply(NOW, appends));
      assertThat(record(fixture)).isEmpty();

      fixture.apply(
          NOW, new Command.SetOptions(new PartitionOptions(OPTIONS, 1, ClusterVersion.V0_6)));
      List<Long> after = ids(fixture.apply(NOW + 1, appends));

      assertThat(before).containsExactly(MICROS + 614, MICROS + 644);
      assertThat(after).containsExactly(MICROS + 1_290, MICROS + 1_291);
      assertThat(record(fixture)).hasValue("01" + "0b85982817650600");
    }
  }

  private static Optional<String> record(MachineFixture fixture) throws IOException {
    try (ReadView view = fixture.engine.view()) {
      return view.record(RecordTables.PARTITION, new byte[] {6}).map(HexFormat.of()::formatHex);
    }
  }

  private void apply(long millis, Command command) throws IOException {
    var _ = store.apply(millis, List.of(command));
  }

  private long append(long millis, byte[] timeline) throws IOException {
    return append(millis, List.of(timeline)).getFirst();
  }

  private List<Long> append(long millis, List<byte[]> timelines) throws IOException {
    return ids(store.apply(millis, timelines.stream().map(TimeIdsTest::appendTo).toList()));
  }

  private static Command.Append appendTo(byte[] timeline) {
    return new Command.Append(timeline, bytes(""), OptionalLong.empty(), 0, 1, bytes("x"));
  }

  private static List<Long> ids(List<CommandResult> results) {
    return results.stream().map(result -> ((AppendResult.Appended) result).sequenceId()).toList();
  }

  private static byte[] key(String... names) {
    return IdentifierCodec.encode(
        Stream.of(names)
            .map(name -> IdentifierValue.newBuilder().setStringValue(name).build())
            .toList());
  }
}
