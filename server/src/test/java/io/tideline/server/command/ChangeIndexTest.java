package io.tideline.server.command;

import static io.tideline.proto.v1.SequenceMode.SEQUENCE_MODE_DENSE;
import static io.tideline.proto.v1.SequenceMode.SEQUENCE_MODE_MONOTONIC;
import static io.tideline.server.command.MachineFixture.DAY;
import static io.tideline.server.command.MachineFixture.bytes;
import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadMeter;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.Revision;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.EditResult;
import io.tideline.server.command.result.LoadResult;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.read.StoredEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * CHANGE entries take no room under a cap, cost readers of messages nothing, and do not pile up.
 */
final class ChangeIndexTest {

  private static final byte[] ROOM = bytes("room");
  private static final byte[] TEXT = StoredEntry.ofMessage(Message.getDefaultInstance());
  private static final Command SAY =
      new Command.Append(ROOM, bytes(""), OptionalLong.empty(), 0, StoredEntry.KIND_MESSAGE, TEXT);

  private final StoreOptions.Builder options =
      StoreOptions.newBuilder().setSequenceMode(SEQUENCE_MODE_DENSE).setDedupWindowMs(DAY);
  private MachineFixture fixture;
  private long now = 1_700_000_000_000L;

  @BeforeEach
  void open() throws IOException {
    fixture = new MachineFixture();
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  @ParameterizedTest
  @CsvSource({
    "SEQUENCE_MODE_DENSE, 6, 0",
    "SEQUENCE_MODE_MONOTONIC, 6, 0",
    "SEQUENCE_MODE_DENSE, 0, 100"
  })
  void capsGoByMessages(SequenceMode mode, long entries, long bytes) throws IOException {
    options.setSequenceMode(mode).setRetentionMaxEntries(entries).setRetentionMaxBytes(bytes);
    configure(ClusterVersion.V0_5);
    List<Long> said = say(5);

    react(said, 200);
    assertThat(messages()).isEqualTo(said);

    say(100);
    assertThat(ids(rows())).hasSize((int) (entries + bytes / TEXT.length));
  }

  @Test
  void theLogOfVersion04IsAppliedAsItWas() throws IOException {
    options.setRetentionMaxEntries(50);
    configure(ClusterVersion.V0_4);

    react(say(5), 50);

    assertThat(messages()).isEmpty();
    assertThat(records()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void entriesOfVersion04LeaveRoomWithoutANewAnnouncement(boolean isCappedLater)
      throws IOException {
    options.setRetentionMaxEntries(isCappedLater ? 0 : 50);
    configure(ClusterVersion.V0_4);
    react(say(5), 45);
    configure(ClusterVersion.V0_5);
    say(1);
    options.setRetentionMaxEntries(50);
    configure(ClusterVersion.V0_5);

    say(45);

    assertThat(messages()).hasSize(50).startsWith(2L);
  }

  @Test
  void aLongOlderTimelineIsSearchedInStepsAndNotTrimmedMeanwhile() throws IOException {
    configure(ClusterVersion.V0_4);
    for (int i = 0; i < 6; i++) {
      apply(List.of(MachineFixture.append("room", "", "x".repeat(1 << 20))));
    }
    react(say(1), 20);
    options.setRetentionMaxEntries(3);
    configure(ClusterVersion.V0_5);

    say(1);
    assertThat(messages()).hasSize(8);
    say(1);
    assertThat(messages()).containsExactly(7L, 28L, 29L);
  }

  @Test
  void plainAppendsUnderACapReadNoRowAndWriteNoRecord() throws Exception {
    options.setRetentionMaxEntries(10);
    configure(ClusterVersion.V0_4);
    say(20);
    configure(ClusterVersion.V0_5);
    say(1);

    assertThat(rowsExamined(() -> apply(List.of(SAY)))).isZero();
    assertThat(records()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"SEQUENCE_MODE_DENSE, 1", "SEQUENCE_MODE_MONOTONIC, 2", "SEQUENCE_MODE_DENSE, 2000"})
  void reactionsCostReadersOfMessagesNoRow(SequenceMode mode, int targets) throws Exception {
    options.setSequenceMode(mode);
    configure(ClusterVersion.V0_5);
    List<Long> said = say(2_000);
    react(said.subList(0, targets), 1_000);
    long cursor = head().lastSequenceId();
    react(said.subList(0, targets), 3_000);
    say(3);
    react(said.subList(0, targets), 2_000);

    assertThat(rowsExamined(() -> messages(1, Long.MAX_VALUE, Direction.BACKWARD, 20)))
        .isEqualTo(20);
    assertThat(rowsExamined(() -> messages(cursor, Long.MAX_VALUE, Direction.FORWARD, 20)))
        .isEqualTo(3);
    assertThat(rows().size() - 2_003)
        .isBetween(SupersededChanges.KEPT, targets + 2 * SupersededChanges.KEPT + 4);
  }

  @Test
  void countingForACapReadsOnlyMessages() throws Exception {
    options.setSequenceMode(SEQUENCE_MODE_MONOTONIC).setRetentionMaxEntries(8);
    configure(ClusterVersion.V0_5);
    react(say(5), 2_000);

    assertThat(rowsExamined(() -> apply(List.of(SAY)))).isEqualTo(5);
  }

  @Test
  void announcedDeletionsDoNotPileUpInACappedQueue() throws IOException {
    options.setSequenceMode(SEQUENCE_MODE_MONOTONIC).setRetentionMaxEntries(50);
    configure(ClusterVersion.V0_5);
    for (int i = 0; i < 200; i++) {
      apply(say(8).stream().map(ChangeIndexTest::delete).toList());
    }

    assertThat(rows().size()).isBetween(SupersededChanges.KEPT, 2 * SupersededChanges.KEPT + 8);
  }

  @Test
  void announcedDeletionsAfterALastingMessageAreNotReadAtEachWrite() throws Exception {
    options.setSequenceMode(SEQUENCE_MODE_MONOTONIC).setRetentionMaxEntries(8);
    configure(ClusterVersion.V0_5);
    List<Long> lasting = say(1);
    for (int i = 0; i < 300; i++) {
      apply(say(7).stream().map(ChangeIndexTest::delete).toList());
    }

    long rows = 0;
    for (int i = 0; i < 7; i++) {
      rows += rowsExamined(() -> say(1));
    }
    assertThat(rows).as("one look at most").isLessThan(4_300);
    assertThat(messages()).containsAll(lasting);
  }

  @Test
  void idsThatWereSupersededInTheSourceOfALoadLeaveRoom() throws IOException {
    options.setRetentionMaxEntries(10);
    configure(ClusterVersion.V0_5);
    react(say(5), 1_000);
    react(say(2), 1_000);
    List<LoadedPiece.Row> dump = rows();
    fixture.close();
    open();
    configure(ClusterVersion.V0_5);

    load(dump);
    assertThat(ids(rows())).isEqualTo(ids(dump)).hasSizeLessThan(1_000);
    assertThat(
            load(
                List.of(
                    new LoadedPiece.Row(6, now, StoredEntry.KIND_MESSAGE, Revision.set(TEXT, 1)))))
        .isEqualTo(new LoadResult(0, 1, 0));
    say(4);
    assertThat(messages()).hasSize(10).startsWith(2L);
  }

  @Test
  void pagesExpireAndALongerTtlLosesNoMessage() throws IOException {
    options.setTtlMs(DAY).setRetentionMaxEntries(50);
    configure(ClusterVersion.V0_5);
    for (int i = 0; i < 40; i++) {
      react(say(1), 10);
    }
    assertThat(records()).hasSize(3);
    options.setTtlMs(10 * DAY);
    configure(ClusterVersion.V0_5);
    now += 2 * DAY;

    say(1);
    say(1);
    assertThat(records()).hasSize(1);
    assertThat(messages()).hasSize(42);
    assertThat(messages(1, Long.MAX_VALUE, Direction.BACKWARD, 99))
        .isEqualTo(messages().reversed());
    say(45);
    assertThat(messages()).hasSize(50);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theIndexFollowsSplitsAndMergesAndGoesWithItsTimeline(boolean erases) throws IOException {
    options.setRetentionMaxEntries(40);
    try (PartitionedStore store = new PartitionedStore()) {
      store.apply(now, List.of(setOptions(ClusterVersion.V0_5)));
      store.split(bytes("a"));
      for (int i = 0; i < 40; i++) {
        store.apply(now, List.of(SAY, like(1)));
      }
      store.merge(0, now);
      store.split(bytes("b"));
      store.apply(now, List.of(SAY));
      assertThat(store.digest()).filteredOn(line -> line.contains(" kind 1 ")).hasSize(40);
      assertThat(store.records(RecordTables.CHANGES)).isEqualTo(3);

      store.apply(
          now,
          List.of(
              erases
                  ? new Command.Erase(now, new byte[16], List.of(ROOM))
                  : new Command.DeleteTimeline(ROOM)));
      assertThat(store.records(RecordTables.CHANGES)).isZero();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "SEQUENCE_MODE_DENSE, 300, 0",
    "SEQUENCE_MODE_DENSE, 7, 0",
    "SEQUENCE_MODE_DENSE, 0, 1000",
    "SEQUENCE_MODE_MONOTONIC, 0, 0"
  })
  void randomHistoriesKeepTheirMessagesAndTheLastChangeOfEach(SequenceMode mode, int cap, long ttl)
      throws IOException {
    Random random = new Random(Long.getLong("seed", 1));
    options.setSequenceMode(mode).setRetentionMaxEntries(cap).setTtlMs(ttl);
    configure(ClusterVersion.V0_5);
    List<Long> said = new ArrayList<>(say(1));
    Map<Long, LoadedPiece.Row> lastChanges = new HashMap<>();
    long trimmed = 0;
    for (int step = 0; step < 200; step++) {
      now += 10;
      long last = head().lastSequenceId();
      List<Command> commands = draw(random, said);
      if (random.nextInt(50) == 0) {
        commands.add(new Command.RaiseIdFloor(now));
      } else if (random.nextInt(70) == 0) {
        trimmed = Math.max(trimmed, last - random.nextInt(500));
        commands.add(new Command.Trim(ROOM, trimmed));
      }
      said.addAll(appended(apply(commands)));
      trimmed =
          cap > 0 && said.size() > cap
              ? Math.max(trimmed, said.get(said.size() - cap - 1))
              : trimmed;
      assertThat(Math.max(0, head().trimmedThrough())).as("step %d", step).isEqualTo(trimmed);

      List<LoadedPiece.Row> rows = rows();
      for (LoadedPiece.Row row : rows) {
        if (row.sequenceId() > last && MessageRows.isChange(row.kind())) {
          lastChanges.put(StoredEntry.decode(row.value(), 0).getTargetSequenceId(), row);
        }
      }
      checkScans(random, said, rows);
      List<Sight.Range> changes = changesByIndex();
      assertThat(ids(rows.stream().filter(row -> MessageRows.isChange(row.kind())).toList()))
          .allMatch(id -> changes.stream().anyMatch(it -> it.after() < id && id <= it.through()));
    }
    long mark = trimmed;
    lastChanges
        .values()
        .removeIf(row -> row.sequenceId() <= mark || (ttl > 0 && row.timeMillis() < now - ttl));
    assertThat(ids(rows())).containsAll(ids(List.copyOf(lastChanges.values())));
  }

  private List<Sight.Range> changesByIndex() throws IOException {
    List<Sight.Range> ranges = new ArrayList<>();
    long last = head().lastSequenceId();
    try (ReadView view = fixture.engine.view()) {
      ChangeIndex index = ChangeIndex.read(view, ROOM);
      for (Sight.Range range = index.changesAfter(0);
          range.after() < last;
          range = index.changesAfter(Math.min(last, range.through()))) {
        ranges.add(range);
      }
    }
    return ranges;
  }

  @Test
  void aReaderOfChangesIsLedPastMessages() throws IOException {
    configure(ClusterVersion.V0_5);
    react(say(100), 2);
    react(say(100), 1);
    say(100);

    assertThat(changesByIndex())
        .containsExactly(new Sight.Range(100, 102), new Sight.Range(202, 203));
  }

  private static List<Command> draw(Random random, List<Long> said) {
    List<Command> commands = new ArrayList<>();
    for (int left = 1 + random.nextInt(8); left > 0; left--) {
      long target = said.get(Math.max(0, said.size() - 1 - random.nextInt(12)));
      switch (random.nextInt(8)) {
        case 0 -> commands.add(delete(target));
        case 1, 2, 3 -> commands.addAll(nCopies(1 + random.nextInt(20), like(target)));
        default -> commands.add(SAY);
      }
    }
    return commands;
  }

  private void checkScans(Random random, List<Long> said, List<LoadedPiece.Row> rows)
      throws IOException {
    long low = said.get(random.nextInt(said.size())) + random.nextInt(-3, 4);
    long high = said.get(random.nextInt(said.size() / 2, said.size())) + random.nextInt(-3, 4);
    List<Long> expected =
        rows.stream()
            .filter(row -> row.kind() == StoredEntry.KIND_MESSAGE)
            .map(LoadedPiece.Row::sequenceId)
            .filter(id -> id >= low && id < high)
            .toList();
    assertThat(messages(low, high, Direction.FORWARD, Integer.MAX_VALUE)).isEqualTo(expected);
    assertThat(messages(low, high, Direction.BACKWARD, Integer.MAX_VALUE))
        .isEqualTo(expected.reversed());
  }

  @Test
  void recordsHaveTheBytesOfTheirFormat() throws IOException {
    now = 0;
    configure(ClusterVersion.V0_5);
    StringBuilder stretches = new StringBuilder("10");
    for (long id = 1; id < 32; id += 2) {
      apply(List.of(SAY, like(id)));
      stretches.append(hex(id, id + 1)).append("01");
    }
    react(say(1), 1_000);

    assertThat(records())
        .containsExactly(
            "726f6f6d=01"
                + hex(Long.MAX_VALUE, 533, 1_033, 0, 0, 1, Long.MAX_VALUE, 32, 16, 28)
                + "01"
                + hex(33, 1_033)
                + "08",
            "726f6f6d010000000000000000=01" + hex(Long.MIN_VALUE, 0, 17) + stretches,
            "726f6f6d020000000000000021=01" + hex(533));
    assertThatThrownBy(() -> ChangeIndex.reader(new byte[] {2})).hasMessageContaining("version 2");
    PartitionState plain = PartitionState.initial(new PartitionOptions(options.build(), 0), 1);
    PartitionState state = plain.with(new ChangeIndexing(258, true));
    assertThat(HexFormat.of().formatHex(state.encode()))
        .isEqualTo("03" + HexFormat.of().formatHex(plain.encode()).substring(2) + hex(258) + "01");
    assertThat(PartitionState.decode(state.encode())).isEqualTo(state);
  }

  private static String hex(long... numbers) {
    StringBuilder text = new StringBuilder();
    for (long number : numbers) {
      text.append(HexFormat.of().toHexDigits(Long.reverseBytes(number)));
    }
    return text.toString();
  }

  private Command setOptions(ClusterVersion version) {
    return new Command.SetOptions(new PartitionOptions(options.build(), 0, version));
  }

  private void configure(ClusterVersion version) throws IOException {
    apply(List.of(setOptions(version)));
  }

  private List<CommandResult> apply(List<Command> commands) throws IOException {
    now++;
    return fixture.apply(new CommandBatch(now, commands));
  }

  private List<Long> say(int count) throws IOException {
    return appended(apply(nCopies(count, SAY)));
  }

  private static List<Long> appended(List<CommandResult> results) {
    List<Long> ids = new ArrayList<>();
    for (CommandResult result : results) {
      if (result instanceof AppendResult.Appended done) {
        ids.add(done.sequenceId());
      }
    }
    return ids;
  }

  /** To the targets in turn, a hundred in each entry of the log. */
  private void react(List<Long> targets, int count) throws IOException {
    for (int from = 0; from < count; from += 100) {
      List<Command> likes = new ArrayList<>();
      for (int i = from; i < Math.min(count, from + 100); i++) {
        likes.add(like(targets.get(i % targets.size())));
      }
      assertThat(apply(likes)).allMatch(EditResult.Done.class::isInstance);
    }
  }

  private static Command like(long id) {
    return new Command.ReplaceEntry(
        ROOM,
        id,
        Command.ReplaceEntry.NOT_RECALLED,
        StoredEntry.KIND_MESSAGE,
        TEXT,
        announcement(id, ChangeType.CHANGE_TYPE_UPDATED),
        false,
        bytes(""));
  }

  private static Command delete(long id) {
    return new Command.DeleteEntry(
        ROOM, id, announcement(id, ChangeType.CHANGE_TYPE_DELETED), bytes(""));
  }

  private static Command.Announcement announcement(long id, ChangeType type) {
    return new Command.Announcement(StoredEntry.KIND_CHANGE, StoredEntry.ofChange(id, type));
  }

  private CommandResult load(List<LoadedPiece.Row> rows) throws IOException {
    LoadedPiece piece = new LoadedPiece(ROOM, List.of(), rows, null, null, false, List.of());
    return apply(List.of(new Command.Load(List.of(piece)))).getFirst();
  }

  private TimelineHead head() throws IOException {
    try (ReadView view = fixture.engine.view()) {
      return view.head(ROOM).orElseThrow();
    }
  }

  private List<LoadedPiece.Row> rows() throws IOException {
    List<LoadedPiece.Row> all = new ArrayList<>();
    try (ReadView view = fixture.engine.view();
        RowCursor rows = view.scan(ROOM, 1, Long.MAX_VALUE, Direction.FORWARD)) {
      while (rows.next()) {
        all.add(
            new LoadedPiece.Row(
                rows.sequenceId(), rows.timestampMillis(), rows.kind(), rows.value()));
      }
    }
    return all;
  }

  private static List<Long> ids(List<LoadedPiece.Row> rows) {
    return rows.stream().map(LoadedPiece.Row::sequenceId).toList();
  }

  private List<Long> messages() throws IOException {
    return messages(Long.MIN_VALUE, Long.MAX_VALUE, Direction.FORWARD, Integer.MAX_VALUE);
  }

  private List<Long> messages(long low, long high, Direction direction, int limit)
      throws IOException {
    List<Long> ids = new ArrayList<>();
    try (ReadView view = fixture.engine.view();
        RowCursor rows = MessageRows.scan(view, ROOM, low, high, direction)) {
      while (ids.size() < limit && rows.next()) {
        ids.add(rows.sequenceId());
      }
    }
    return ids;
  }

  private List<String> records() throws IOException {
    List<String> all = new ArrayList<>();
    try (ReadView view = fixture.engine.view();
        RecordCursor records = view.records(RecordTables.CHANGES, null, null)) {
      while (records.next()) {
        all.add(
            HexFormat.of().formatHex(records.key())
                + "="
                + HexFormat.of().formatHex(records.value()));
      }
    }
    return all;
  }

  /** Tombstones count too. */
  private static long rowsExamined(Callable<?> work) throws Exception {
    AtomicLong sum = new AtomicLong();
    ReadMeter meter =
        new ReadMeter() {
          @Override
          public void rowsExamined(long rows) {
            sum.addAndGet(rows);
          }
        };
    var _ = ScopedValue.where(ReadMeter.BOUND, meter).call(work::call);
    return sum.get();
  }
}
