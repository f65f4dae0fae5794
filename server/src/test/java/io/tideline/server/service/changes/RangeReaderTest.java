package io.tideline.server.service.changes;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_POSITION_EXPIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_POSITION_RESET;
import static io.tideline.server.node.TestNode.message;
import static io.tideline.server.node.TestNode.timeline;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ChangePosition;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.internal.v1.SnapshotPlace;
import io.tideline.proto.v1.ChangeEvent;
import io.tideline.proto.v1.ChangeStreamOptions;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.ReadChangesResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.command.Command;
import io.tideline.server.command.PartitionOptions;
import io.tideline.server.command.PartitionedStore;
import io.tideline.server.command.changes.RecentChanges;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.validate.Identifiers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The stream of real state machines that split and merge, without nodes. */
final class RangeReaderTest {

  private static final long RETENTION_MILLIS = 100_000;
  private static final long START_MILLIS = 1_000_000;
  private static final int TIMELINES = 12;
  private static final byte[] NONE = {};

  private final Random random = new Random(Long.getLong("seed", 1));
  private final CallMemory memory = new CallMemory(1 << 30, MonotonicClock.SYSTEM);
  private final PartitionedStore store;
  private long now = START_MILLIS;

  RangeReaderTest() throws IOException {
    store = new PartitionedStore();
  }

  @AfterEach
  void close() throws IOException {
    store.close();
  }

  /** Follows the whole store. */
  private final class Follower {
    final Copy copy = new Copy();
    final List<ChangeEvent> events = new ArrayList<>();
    ChangePosition position;

    Follower(boolean fromSnapshot) throws Exception {
      ChangeRange.Builder all = ChangeRange.newBuilder();
      if (fromSnapshot) {
        all.setSnapshot(SnapshotPlace.getDefaultInstance());
      }
      position = ChangePosition.newBuilder().setStreamId(7).addRanges(all).build();
      read(1);
    }

    /** One page of each partition; returns whether it has caught up. */
    boolean read(int limit) throws Exception {
      NavigableSet<ByteString> boundaries = new TreeSet<>(Ranges.ORDER);
      store.boundaries().forEach(key -> boundaries.add(ByteString.copyFrom(key)));
      List<ChangePosition> parts = Ranges.divide(position, boundaries);
      ChangePosition.Builder next = position.toBuilder().clearRanges();
      boolean isCaughtUp = true;
      for (int i = 0; i < parts.size(); i++) {
        EventPage page = new EventPage(limit, new CallContext(null, 60_000, memory));
        RecentChanges recent = random.nextBoolean() ? store.recentChanges(i) : new RecentChanges();
        try (ReadView view = store.view(i)) {
          RangeReader.Progress progress =
              new RangeReader(view, recent, page, now, START_MILLIS).read(parts.get(i));
          next.addAllRanges(progress.position().getRangesList());
          isCaughtUp &= progress.isCaughtUp();
        }
        List<ChangeEvent> sent =
            ReadChangesResponse.parseFrom(page.toReply().build().toByteString()).getEventsList();
        assertThat(sent).hasSizeLessThanOrEqualTo(limit);
        sent.forEach(copy::apply);
        events.addAll(sent);
      }
      position = Positions.decode(Positions.POSITION, Positions.encode(next.build()));
      return isCaughtUp;
    }

    void catchUp(int limit) throws Exception {
      for (int pages = 0; !read(limit); pages++) {
        assertThat(pages).isLessThan(100_000);
      }
      assertThat(copy.content).isEqualTo(content());
      assertThat(position.getRangesCount()).isLessThanOrEqualTo(store.partitionCount());
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource(names = {"SEQUENCE_MODE_DENSE", "SEQUENCE_MODE_MONOTONIC", "SEQUENCE_MODE_MANUAL"})
  void copiesEqualTheStoreThroughSplitsAndMerges(SequenceMode mode) throws Exception {
    followRandomWrites(mode, 200);
  }

  @Tag("long")
  @Test
  void copiesEqualTheStoreAfterManyWrites() throws Exception {
    followRandomWrites(SequenceMode.SEQUENCE_MODE_DENSE, 4_000);
  }

  private void followRandomWrites(SequenceMode mode, int steps) throws Exception {
    setOptions(
        options(mode).setRetentionMaxEntries(mode == SequenceMode.SEQUENCE_MODE_MANUAL ? 0 : 20));
    Follower paused = new Follower(false);
    Follower live = new Follower(false);
    Follower fromSnapshot = new Follower(true);
    for (int step = 1; step <= steps; step++) {
      List<Command> commands = new ArrayList<>();
      for (int i = random.nextInt(10); i >= 0; i--) {
        commands.add(randomWrite(mode));
      }
      store.apply(++now, commands);
      if (step % 8 == 0) {
        reshape();
      }
      live.read(1 + random.nextInt(6));
      ChangePosition kept = fromSnapshot.position;
      fromSnapshot.read(1 + random.nextInt(12));
      if (random.nextInt(5) == 0) {
        fromSnapshot.position = kept; // It crashes after it has handled the page.
      }
      if (step % 25 == 0) {
        live.catchUp(7);
        fromSnapshot.catchUp(3);
        fromSnapshot = new Follower(true);
      }
    }
    paused.catchUp(50);
    assertThat(live.events).hasSameSizeAs(paused.events);
  }

  private Command randomWrite(SequenceMode mode) throws IOException {
    byte[] key = key(random.nextInt(TIMELINES));
    long id = 1;
    for (int i = 0; i < store.partitionCount(); i++) {
      try (ReadView view = store.view(i)) {
        id =
            Math.max(
                id,
                view.head(key).map(TimelineHead::lastSequenceId).orElse(0L) - random.nextInt(3));
      }
    }
    Message text = message("m" + random.nextInt());
    return switch (random.nextInt(30)) {
      case 0 -> random.nextBoolean() ? new Command.DeleteTimeline(key) : new Command.Trim(key, id);
      case 1, 2 -> new Command.DeleteEntry(key, id, null, NONE);
      case 3, 4 -> new Command.PutMeta(key, Command.PutMeta.ANY_VERSION, text.toByteArray());
      case 5 -> new Command.DeleteMeta(key);
      case 6, 7, 8 -> new Command.CommitCursors(List.of(new Command.CursorMove(key, reader(), id)));
      case 9 -> new Command.RemoveCursors(reader(), false, List.of(key));
      default ->
          mode == SequenceMode.SEQUENCE_MODE_MANUAL
              ? new Command.Put(key, id + random.nextInt(4), true, 1, StoredEntry.ofMessage(text))
              : append(key, text);
    };
  }

  private byte[] reader() {
    return "r".repeat(1 + random.nextInt(3)).getBytes(UTF_8);
  }

  private void reshape() throws IOException {
    int count = store.partitionCount();
    if (random.nextInt(5) == 0) {
      store.restart(random.nextInt(count));
    } else if (random.nextInt(4) + 1 < count) {
      store.merge(random.nextInt(count - 1), now);
    } else {
      store.split(key(random.nextInt(TIMELINES)));
    }
  }

  @Test
  void aSnapshotMayOutlastTheRetentionButAPauseMayNot() throws Exception {
    setOptions(options(SequenceMode.SEQUENCE_MODE_DENSE));
    fill();
    Follower paused = new Follower(false);
    Follower slow = new Follower(true);
    for (int i = 0; i < 6; i++) {
      now += RETENTION_MILLIS / 2;
      store.apply(now, List.of(append(key(0), message("later"))));
      assertThat(slow.read(2)).isFalse();
    }
    slow.catchUp(2);
    assertFails(paused, ERROR_REASON_POSITION_EXPIRED);
    assertThat(store.records(RecordTables.TAGGED)).as("notes that have not expired").isEqualTo(4);

    StoreOptions.Builder longer = options(SequenceMode.SEQUENCE_MODE_DENSE);
    longer
        .getChangesBuilder()
        .setRetentionMs(100 * RETENTION_MILLIS)
        .setAlteredTimeMs(now)
        .setEarlierRetentionMs(RETENTION_MILLIS);
    setOptions(longer);
    assertFails(paused, ERROR_REASON_POSITION_EXPIRED);
  }

  @Test
  void copiesLoseWhatTheTtlRemovesThroughSplitsAndMerges() throws Exception {
    setOptions(options(SequenceMode.SEQUENCE_MODE_DENSE).setTtlMs(10_000));
    Follower follower = new Follower(true);
    fill();
    follower.catchUp(5);
    assertThat(follower.events).noneMatch(ChangeEvent::hasExpired);

    for (int step = 0; step < 15; step++) {
      now += 3_000; // What expires is then older than the pause between two events.
      reshape();
      fill();
      follower.catchUp(1 + random.nextInt(20));
    }
    assertThat(follower.copy.content).hasSize(4 * TIMELINES);

    letTimePass(11_000);
    follower.catchUp(1);
    assertThat(follower.copy.content).isEmpty();
    follower.events.clear();
    letTimePass(11_000);
    follower.catchUp(1);
    assertThat(follower.events).as("with nothing left to expire").isEmpty();
  }

  @Test
  void aPositionFromBeforeExpiryEventsHearsOfAllThatHasExpired() throws Exception {
    setOptions(options(SequenceMode.SEQUENCE_MODE_DENSE).setTtlMs(10_000));
    Follower follower = new Follower(false);
    fill();
    follower.catchUp(100);
    ChangePosition.Builder old = follower.position.toBuilder();
    old.getRangesBuilder(0).clearHeld();
    follower.position = old.build();

    letTimePass(11_000);
    follower.catchUp(100);

    assertThat(follower.copy.content).isEmpty();
  }

  /** Every partition gets a log entry that changes no timeline. */
  private void letTimePass(long millis) throws IOException {
    now += millis;
    setOptions(options(SequenceMode.SEQUENCE_MODE_DENSE).setTtlMs(10_000));
  }

  @Test
  void lostWritesAndSwitchingOffResetAPosition() throws Exception {
    setOptions(options(SequenceMode.SEQUENCE_MODE_DENSE));
    Follower before = new Follower(false);
    store.apply(++now, List.of(new Command.RaiseIdFloor(now)));
    assertFails(before, ERROR_REASON_POSITION_RESET);

    Follower after = new Follower(false);
    after.catchUp(1);
    setOptions(options(SequenceMode.SEQUENCE_MODE_DENSE).clearChanges());
    fill();
    assertThat(store.records(RecordTables.TAGGED)).as("notes while off").isZero();
    assertFails(after, ERROR_REASON_POSITION_RESET);
  }

  @Test
  void erasuresComeOnceAndBeforeWhatIsWrittenAgain() throws Exception {
    setOptions(options(SequenceMode.SEQUENCE_MODE_DENSE));
    Follower follower = new Follower(false);
    fill();
    follower.read(3);
    store.apply(
        ++now, List.of(new Command.Erase(now, new byte[] {1}, List.of(key(0), key(1), key(3)))));
    fill();
    follower.catchUp(2);
    assertThat(follower.events).filteredOn(ChangeEvent::hasErased).hasSize(3);
  }

  @Test
  void anErasureSparesWhatWasWrittenAgainBeforeASplitOrMerge() throws Exception {
    setOptions(options(SequenceMode.SEQUENCE_MODE_DENSE));
    Follower follower = new Follower(false);
    store.apply(++now, List.of(new Command.Erase(now, new byte[] {1}, List.of(key(0)))));
    fill();
    store.split(key(5));
    follower.catchUp(100);

    // Only the right partition's time is ahead, so its mark is the later one.
    store.apply(now + 10, List.of(append(key(9), message("ahead"))));
    store.apply(++now, List.of(new Command.Erase(now, new byte[] {1}, List.of(key(0)))));
    now += 20;
    fill();
    follower.catchUp(100);
    store.merge(0, now);
    follower.catchUp(100);
  }

  @Test
  void aPageEndsAtAMebibyteButTakesOneLargerEntry() throws Exception {
    setOptions(options(SequenceMode.SEQUENCE_MODE_DENSE));
    Follower follower = new Follower(false);
    store.apply(
        ++now, List.of(append(key(0), message("x".repeat(1 << 20))), append(key(0), message("y"))));
    assertThat(follower.read(10)).isFalse();
    assertThat(follower.events).hasSize(1);
    follower.catchUp(10);
  }

  @Tag("slow")
  @Test
  void aLongSearchForFewChangesGoesOnOverPages() throws Exception {
    setOptions(options(SequenceMode.SEQUENCE_MODE_DENSE));
    List<Command> many =
        IntStream.range(1_000, 8_000).mapToObj(i -> append(key(i), message("old"))).toList();
    for (int i = 0; i < 10; i++) {
      store.apply(++now, many);
    }
    Follower follower = new Follower(false);
    store.apply(++now, List.of(append(key(99), message("new"))));
    store.restart(0);

    assertThat(follower.read(10)).isFalse();
    assertThat(follower.events).isEmpty();
    assertThat(follower.read(10)).isTrue();
    assertThat(follower.events)
        .extracting(ChangeEvent::getTimeline)
        .containsExactly(timeline("t99"));
  }

  private static void assertFails(Follower follower, ErrorReason reason) {
    assertThatThrownBy(() -> follower.read(1))
        .isInstanceOfSatisfying(
            FailureException.class, e -> assertThat(e.failure().reason()).isEqualTo(reason));
  }

  private Map<Copy.Key, Object> content() throws IOException {
    Map<Copy.Key, Object> content = new HashMap<>();
    for (int i = 0; i < store.partitionCount(); i++) {
      try (ReadView view = store.view(i)) {
        for (int timeline = 0; timeline < TIMELINES; timeline++) {
          addContent(view, key(timeline), content);
        }
      }
    }
    return content;
  }

  private static void addContent(ReadView view, byte[] key, Map<Copy.Key, Object> content)
      throws IOException {
    TimelineId id = Identifiers.decode(key);
    try (RowCursor rows = view.scan(key, Long.MIN_VALUE, Long.MAX_VALUE, Direction.FORWARD);
        RecordCursor cursors = view.records(RecordTables.CURSOR, key, CursorRecord.end(key))) {
      while (rows.next()) {
        content.put(
            new Copy.Key(id, Copy.ENTRY, rows.sequenceId()),
            Entry.parseFrom(rows.value()).toBuilder()
                .setSequenceId(rows.sequenceId())
                .setAppendTimeMs(rows.timestampMillis())
                .build());
      }
      while (cursors.next()) {
        CursorRecord cursor = CursorRecord.decode(cursors.value());
        if (cursor.epoch() == view.head(key).orElseThrow().epoch()) {
          content.put(
              new Copy.Key(id, CursorRecord.reader(key, cursors.key()), 0), cursor.sequenceId());
        }
      }
    }
    Optional<byte[]> meta = view.record(RecordTables.META, key);
    if (meta.isPresent()) {
      content.put(
          new Copy.Key(id, Copy.META, 0), Message.parseFrom(MetaRecord.decode(meta.get()).value()));
    }
  }

  private void fill() throws IOException {
    store.apply(
        ++now, IntStream.range(0, TIMELINES).mapToObj(i -> append(key(i), message("hi"))).toList());
  }

  private static StoreOptions.Builder options(SequenceMode mode) {
    return StoreOptions.newBuilder()
        .setSequenceMode(mode)
        .setDedupWindowMs(1_000)
        .setChanges(
            ChangeStreamOptions.newBuilder().setStreamId(7).setRetentionMs(RETENTION_MILLIS));
  }

  private void setOptions(StoreOptions.Builder options) throws IOException {
    store.apply(
        ++now,
        List.of(
            new Command.SetOptions(
                new PartitionOptions(options.build(), now, ClusterVersion.NEWEST))));
  }

  private static Command append(byte[] key, Message message) {
    return new Command.Append(
        key, NONE, OptionalLong.empty(), 0, 1, StoredEntry.ofMessage(message));
  }

  private static byte[] key(int timeline) {
    return IdentifierCodec.encode(timeline("t%02d".formatted(timeline)).getFieldsList());
  }
}
