package io.tideline.server.command;

import static io.tideline.manager.ClusterVersion.V0_2;
import static io.tideline.manager.ClusterVersion.V0_3;
import static io.tideline.proto.v1.SequenceMode.SEQUENCE_MODE_DENSE;
import static io.tideline.server.command.MachineFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.CodedOutputStream;
import io.tideline.lsm.testing.Seeds;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.format.DedupRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.receipt.Outcome;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Receipts give the answers that a record for each message key gives, with far fewer records. */
final class ReceiptsTest {

  private static final int WINDOW = 5_000;
  private static final int TIMELINES = 30;
  private static final String PRODUCER = "Zm9v_mFy-mF6cXV4";

  private PartitionedStore store;

  @BeforeEach
  void open() throws IOException {
    store = new PartitionedStore();
  }

  @AfterEach
  void close() throws IOException {
    store.close();
  }

  @Test
  void aBatchOfGeneratedKeysTakesOneReceiptForEachBlock() throws IOException {
    start(V0_3);
    List<Command> batch = batch(0, 2_000);

    List<CommandResult> first = store.apply(1_000, batch);

    assertRecords(0, 2);
    assertRepeated(store.apply(1_000 + WINDOW, batch), first);
    assertThat(store.apply(1_001 + WINDOW, batch)).noneMatch(ReceiptsTest::isDuplicate);
  }

  @Test
  void aFewKeysTakeARecordEach() throws IOException {
    start(V0_3);

    var _ = store.apply(1_000, batch(0, 7));
    var _ = store.apply(1_000, List.of(fanOut("key", 0, 7)));

    assertRecords(14, 0);
    assertThat(store.records(RecordTables.RECEIPT_SUMMARY)).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"the caller's", PRODUCER + "-7"})
  void aFanOutStoresItsKeyOnceAndAppendsSeeIt(String key) throws IOException {
    start(V0_3);

    List<CommandResult> first = store.apply(1_000, List.of(fanOut(key, 0, 500)));

    assertRecords(0, 1);
    assertRepeated(store.apply(1_001, List.of(append(499, key))), first.subList(499, 500));
    assertThat(store.apply(1_002, List.of(append(500, key)))).noneMatch(ReceiptsTest::isDuplicate);
    assertThat(store.apply(1_003, List.of(fanOut(key, 0, 501))))
        .allMatch(ReceiptsTest::isDuplicate);
  }

  @ParameterizedTest
  @ValueSource(strings = {"the caller's", PRODUCER + "-7"})
  void aFanOutThatNamesATimelineTwiceAppendsOnce(String key) throws IOException {
    start(V0_3);
    List<byte[]> timelines = IntStream.range(0, 12).mapToObj(i -> timeline(i % 10)).toList();

    List<CommandResult> results =
        store.apply(1_000, List.of(new Command.FanOut(bytes(key), 0, 1, bytes("text"), timelines)));

    assertThat(results).filteredOn(ReceiptsTest::isDuplicate).hasSize(2);
    assertRecords(0, 1);
  }

  @Test
  void timelinesThatWereIdleTooLongTakeARecordEachAndNoSecret() throws IOException {
    start(V0_3);
    var _ = store.apply(1_000, IntStream.range(0, 10).mapToObj(i -> append(i, "")).toList());
    var _ = store.apply(1_001, IntStream.range(10, 20).mapToObj(i -> append(i, "")).toList());
    store.limitIdleMillis(100);
    List<Command> commands = List.of(fanOut("key", 0, 30));

    List<CommandResult> first = store.apply(1_101, commands);

    assertRecords(10, 1);
    assertThat(store.records(RecordTables.RECEIPT_SECRET)).isEqualTo(20);
    assertRepeated(store.apply(2_000, commands), first);
  }

  /** Else each further part would read the receipts of all parts before it. */
  @ParameterizedTest
  @ValueSource(strings = {"the caller's", PRODUCER + "-7"})
  void oneKeyOnManyTimelinesGetsOneReceipt(String key) throws IOException {
    start(V0_3);

    for (int from = 0; from < 100; from += 20) {
      var _ = store.apply(1_000, List.of(fanOut(key, from, from + 20)));
    }

    assertRecords(80, 1);
  }

  @Test
  void receiptsBeginWithTheirClusterVersion() throws IOException {
    start(V0_2);
    List<Command> before = new ArrayList<>(batch(0, 20));
    before.add(fanOut("key", 0, 20));
    List<CommandResult> first = store.apply(1_000, before);
    assertRecords(40, 0);
    assertThat(store.records(RecordTables.RECEIPT_SUMMARY)).isZero();

    start(V0_3);

    assertRepeated(store.apply(1_001, before), first);
    var _ = store.apply(1_002, batch(20, 40));
    assertRecords(40, 1);
  }

  @Test
  void aMergeKeepsMoreSummariesThanFitOneBatch() throws IOException {
    start(V0_3);
    store.split(timeline(8));
    List<Command> fanOuts = new ArrayList<>();
    for (int i = 0; i < 1_100; i++) {
      fanOuts.add(fanOut("key" + i, i % 100 == 0 ? 0 : 8, 16));
    }
    var _ = store.apply(1_000, fanOuts);

    store.merge(0, 1_001);

    assertThat(store.apply(1_002, fanOuts)).allMatch(ReceiptsTest::isDuplicate);
  }

  /** Whoever has the files and guesses everything else finds no receipt in any part of a split. */
  @Test
  void anErasureLeavesNothingThatConfirmsAGuess() throws IOException {
    start(V0_3);
    var _ = store.apply(1_000, batch(0, 10));
    var _ = store.apply(1_000, List.of(fanOut("key", 0, 10)));
    store.split(timeline(5));

    var _ =
        store.apply(1_001, List.of(new Command.Erase(1_001, bytes("salt"), List.of(timeline(3)))));

    assertThat(store.records(RecordTables.RECEIPT_SECRET)).isEqualTo(9);
    long fingerprint = DedupRecord.fingerprint(1, bytes("text"));
    for (String key : List.of("key", generated(3))) {
      assertThat(store.guess(timeline(3), bytes(key))).containsExactly(null, null);
    }
    assertThat(store.guess(timeline(4), bytes("key")).getFirst())
        .extracting(Outcome::fingerprint)
        .isEqualTo(fingerprint);
    ByteArrayOutputStream plain = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(plain);
    out.writeFixed64NoTag(fingerprint);
    out.flush();
    assertThat(store.digest())
        .filteredOn(line -> line.startsWith("record " + RecordTables.RECEIPT + " "))
        .hasSize(4)
        .noneMatch(line -> line.contains(HexFormat.of().formatHex(plain.toByteArray())));
  }

  /** More outcomes than one log entry keeps in memory, each receipt asked for twice. */
  @Tag("slow")
  @Test
  void oneEntryRepeatsTheKeysOfManyLargeFanOuts() throws IOException {
    start(V0_3);
    List<Command> repeated = new ArrayList<>();
    for (int i = 0; i < 70; i++) {
      var _ = store.apply(1_000, List.of(fanOut("key" + i, 0, 1_000)));
      repeated.add(append(i, "key" + i));
    }
    repeated.addAll(List.copyOf(repeated));

    assertThat(store.apply(1_001, repeated)).hasSize(140).allMatch(ReceiptsTest::isDuplicate);
  }

  @ParameterizedTest
  @EnumSource(names = {"SEQUENCE_MODE_DENSE", "SEQUENCE_MODE_MONOTONIC"})
  void aRestoreForgetsTheKeysOfTimelinesThatItLeavesOut(SequenceMode mode) throws IOException {
    var _ = store.apply(1_000, List.of(options(mode, WINDOW, 0, V0_3)));
    List<Command> fanOuts = List.of(fanOut("one", 0, 10), fanOut("two", 0, 10));
    var _ = store.apply(1_000, fanOuts);
    store.split(timeline(1));

    store.restoreFirst(1_001);

    assertThat(store.apply(1_002, fanOuts)).filteredOn(ReceiptsTest::isDuplicate).hasSize(2);
    assertThat(store.apply(1_003, fanOuts)).allMatch(ReceiptsTest::isDuplicate);
  }

  /** The reference stays at version 0.2, and so has no receipts. */
  @Tag("slow")
  @Test
  void answersOfADenseStoreAreThoseOfRecords() throws IOException {
    answersAreThoseOfRecordsThroughSplitsMergesRestartsAndErasures(
        SequenceMode.SEQUENCE_MODE_DENSE);
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource(names = "SEQUENCE_MODE_MONOTONIC")
  void answersAreThoseOfRecordsThroughSplitsMergesRestartsAndErasures(SequenceMode mode)
      throws IOException {
    long seed = Seeds.seedOr(mode.getNumber());
    Random random = new Random(seed);
    Traffic traffic = new Traffic(random);
    long time = 1_000;
    int duplicates = 0;
    try (PartitionedStore reference = new PartitionedStore()) {
      for (int step = 0; step < 1_200; step++) {
        time += 1 + random.nextInt(100);
        if (step % 50 == 0) {
          store.limitIdleMillis(random.nextBoolean() ? Long.MAX_VALUE : random.nextInt(300));
          int window = 500 + random.nextInt(WINDOW);
          var _ = reference.apply(time, List.of(options(mode, window, step, V0_2)));
          var _ = store.apply(time, List.of(options(mode, window, step, step == 0 ? V0_2 : V0_3)));
        }
        int dice = random.nextInt(100);
        int at = random.nextInt(store.partitionCount());
        if (dice < 2) {
          byte[] point = timeline(1 + random.nextInt(TIMELINES));
          store.split(point);
          reference.split(point);
        } else if (dice < 10 && at > 0) {
          store.merge(at - 1, time);
          reference.merge(at - 1, time);
        } else if (dice == 10) {
          store.restart(at);
        } else {
          List<Command> commands = traffic.next(time);
          List<CommandResult> results = store.apply(time, commands);
          assertThat(results)
              .as("step %d, %s", step, Seeds.describe(seed))
              .isEqualTo(reference.apply(time, commands));
          duplicates += (int) results.stream().filter(ReceiptsTest::isDuplicate).count();
        }
      }
      assertThat(duplicates).isGreaterThan(1_000);
      assertThat(store.records(RecordTables.DEDUP))
          .isLessThan(reference.records(RecordTables.DEDUP));
    }
  }

  /** New and repeated commands; a first attempt may come long after later keys. */
  private static final class Traffic {
    private final Random random;
    private final List<List<Command>> sent = new ArrayList<>();
    private int counter;

    Traffic(Random random) {
      this.random = random;
    }

    List<Command> next(long time) {
      if (random.nextInt(20) == 0) {
        return List.of(new Command.Erase(time, bytes("salt"), List.of(anyTimeline())));
      }
      List<Command> commands = new ArrayList<>();
      for (int calls = 1 + random.nextInt(3); calls > 0; calls--) {
        if (sent.isEmpty() || random.nextBoolean()) {
          sent.add(newCall());
          if (random.nextInt(5) > 0) {
            commands.addAll(sent.getLast());
          }
        } else {
          commands.addAll(sent.get(Math.max(0, sent.size() - 1 - random.nextInt(60))));
        }
      }
      return commands;
    }

    private List<Command> newCall() {
      int dice = random.nextInt(10);
      if (dice == 0) {
        return List.of(
            new Command.DeleteTimeline(anyTimeline()),
            new Command.Trim(anyTimeline(), random.nextInt(100)));
      }
      if (dice < 4) {
        int from = random.nextInt(TIMELINES / 2);
        return List.of(fanOut(anyKey(), from, from + 1 + random.nextInt(TIMELINES - from)));
      }
      List<Command> appends = new ArrayList<>();
      for (int left = 1 + random.nextInt(dice < 6 ? 4 : 60); left > 0; left--) {
        byte[] value = bytes(random.nextInt(10) == 0 ? "other" : "text");
        OptionalLong last = random.nextInt(20) == 0 ? OptionalLong.of(0) : OptionalLong.empty();
        appends.add(new Command.Append(anyTimeline(), bytes(anyKey()), last, 0, 1, value));
      }
      return appends;
    }

    private String anyKey() {
      return switch (random.nextInt(10)) {
        case 0 -> "key" + (counter / 200 + random.nextInt(4));
        case 1 -> generated(Math.max(0, counter - random.nextInt(30)));
        case 2 -> "AAAAAAAAAAAAAAAA-" + random.nextInt(40);
        default -> generated(counter++);
      };
    }

    private byte[] anyTimeline() {
      return timeline(random.nextInt(TIMELINES));
    }
  }

  private void start(ClusterVersion version) throws IOException {
    var _ =
        store.apply(
            1_000, List.of(options(SEQUENCE_MODE_DENSE, WINDOW, version.number(), version)));
  }

  private void assertRecords(int dedups, int receipts) throws IOException {
    assertThat(store.records(RecordTables.DEDUP)).as("dedup records").isEqualTo(dedups);
    assertThat(store.records(RecordTables.RECEIPT)).as("receipts").isEqualTo(receipts);
  }

  private static void assertRepeated(List<CommandResult> again, List<CommandResult> first) {
    assertThat(again)
        .allMatch(ReceiptsTest::isDuplicate)
        .usingRecursiveFieldByFieldElementComparatorOnFields(
            "sequenceId", "previousSequenceId", "appendTimeMillis")
        .isEqualTo(first);
  }

  private static boolean isDuplicate(CommandResult result) {
    return result instanceof AppendResult.Appended appended && appended.duplicate();
  }

  private static Command options(
      SequenceMode mode, long window, long revision, ClusterVersion version) {
    StoreOptions options =
        StoreOptions.newBuilder().setSequenceMode(mode).setDedupWindowMs(window).build();
    return new Command.SetOptions(new PartitionOptions(options, revision, version));
  }

  private static List<Command> batch(int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> append(i % TIMELINES, generated(i))).toList();
  }

  private static String generated(int counter) {
    return PRODUCER + "-" + Integer.toString(counter, 36);
  }

  private static Command append(int timeline, String key) {
    return new Command.Append(
        timeline(timeline), bytes(key), OptionalLong.empty(), 0, 1, bytes("text"));
  }

  private static Command fanOut(String key, int from, int to) {
    List<byte[]> timelines = IntStream.range(from, to).mapToObj(ReceiptsTest::timeline).toList();
    return new Command.FanOut(bytes(key), 0, 1, bytes("text"), timelines);
  }

  private static byte[] timeline(int number) {
    return IdentifierCodec.encode(
        List.of(IdentifierValue.newBuilder().setInt64Value(number).build()));
  }
}
