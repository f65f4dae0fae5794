package io.tideline.server.service.messenger.device;

import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_DELETED;
import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_MESSAGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.OriginKind.ORIGIN_KIND_CHANGES;
import static io.tideline.proto.v1.OriginKind.ORIGIN_KIND_COPY;
import static io.tideline.proto.v1.OriginKind.ORIGIN_KIND_FOLLOW;
import static io.tideline.proto.v1.OriginKind.ORIGIN_KIND_REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.tideline.lsm.testing.Seeds;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.Hint;
import io.tideline.proto.internal.v1.MemberEvent;
import io.tideline.proto.internal.v1.MemberPage;
import io.tideline.proto.internal.v1.MemberRead;
import io.tideline.proto.internal.v1.ReadUserIndexRequest;
import io.tideline.proto.internal.v1.UserIndexPage;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.DeviceEventKind;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.OriginKind;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.proto.v1.SyncResult;
import io.tideline.server.command.format.WireFields;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.Samples;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.validate.Identifiers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Pulls from an inbox whose rows the test writes, beside conversations that can be away. */
final class PullTest {
  private static final long NOW_MILLIS = 5_000;
  private static final Device DEVICE =
      new Device(
          new DeliveryStores(store(1), store(1), store(2)),
          key("ana").toByteArray(),
          true,
          NOW_MILLIS);

  private final FakeSources sources = new FakeSources();
  private ByteString position = ByteString.EMPTY;
  private boolean hasMore;
  private boolean tellsRemovals;

  @BeforeEach
  void begin() throws Exception {
    assertThat(pull(10)).isEmpty();
  }

  @Test
  void consecutiveCopiesNeedNoConversation() throws Exception {
    sources.away.add(key("a"));
    deliver(ORIGIN_KIND_COPY, "a", 1);
    deliver(ORIGIN_KIND_COPY, "a", 2);
    deliver(ORIGIN_KIND_COPY, "a", 1);
    deliver(ORIGIN_KIND_COPY, "a", 3);

    assertThat(pull(10))
        .containsExactly("a 1 MESSAGE copy", "a 2 MESSAGE copy", "a 3 MESSAGE copy");
    assertThat(hasMore).isFalse();
  }

  @Test
  void aDeviceThatIsAheadOfALaggingInboxGoesOnWithoutFallingBack() throws Exception {
    sources.memberships.add(key("a"));
    sources.away.add(key("a"));
    deliver(ORIGIN_KIND_COPY, "a", 1);
    deliver(ORIGIN_KIND_COPY, "a", 2);
    assertThat(pull(10)).hasSize(2);
    deliver(ORIGIN_KIND_COPY, "a", 3);

    sources.laggingRows = 2;
    assertThat(pull(10)).as("only lags").isEmpty();
    sources.laggingRows = 1;
    assertThat(pull(10)).containsExactly("a 3 MESSAGE copy");
    assertThat(hasMore).isFalse();
  }

  @Test
  void aCopyBecomesItsOriginalAgain() throws Exception {
    long seed = Seeds.seedOr(65);
    SplittableRandom random = new SplittableRandom(seed);
    List<DeviceEvent> expected = new ArrayList<>();
    for (long id = 1; id <= 100; id++) {
      Message.Builder message = Message.newBuilder();
      for (String name : List.of("a", "conversation_", "conversation_sequence_ie", "text", "名字")) {
        if (random.nextBoolean()) {
          message.putFields(name, Samples.text("x".repeat(random.nextInt(100))));
        }
      }
      Entry stored =
          Entry.newBuilder()
              .setKind(EntryKind.ENTRY_KIND_MESSAGE)
              .setMessage(message)
              .setRevision(random.nextInt(2))
              .build();
      Origin origin =
          origin(ORIGIN_KIND_COPY, "a", id)
              .setExpireTimeMs(random.nextInt(2) * 2L * NOW_MILLIS)
              .build();
      sources.rows.add(
          Entry.newBuilder()
              .mergeFrom(DEVICE.stores().rows().ofMessage(stored, origin))
              .setSequenceId(id)
              .setAppendTimeMs(NOW_MILLIS)
              .build());
      expected.add(
          DeviceEvent.newBuilder()
              .setKind(DEVICE_EVENT_KIND_MESSAGE)
              .setConversation(Samples.timeline("a"))
              .setSequenceId(id)
              .setEntry(stored.toBuilder().setSequenceId(id).setAppendTimeMs(id))
              .setExpireTimeMs(origin.getExpireTimeMs())
              .build());
    }

    byte[] reply = new Pull(DEVICE, sources, position).next(new Room(100, 1 << 20)).encode();

    assertThat(SyncInboxResponse.parseFrom(reply).getEventsList())
        .as(Seeds.describe(seed))
        .isEqualTo(expected);
  }

  @Test
  void theConversationDecidesWhetherAMessageHasExpired() throws Exception {
    deliver(origin(ORIGIN_KIND_COPY, "a", 1).setExpireTimeMs(NOW_MILLIS));

    assertThat(pull(10)).containsExactly("a 1 MESSAGE");
  }

  @Test
  void aFallBackInTheSameInboxRepeatsNoDirectEvent() throws Exception {
    sources.rows.add(Entry.newBuilder().setSequenceId(1).build());
    assertThat(pull(10)).containsExactly("1 DIRECT");
    StoreDescriptor restored =
        store(2).with(store(2).facts().toBuilder().setCreateTimeMs(2_000).build());
    Device later =
        new Device(
            new DeliveryStores(store(1), store(1), restored), DEVICE.user(), true, NOW_MILLIS);

    assertThat(new Pull(later, sources, position).next(new Room(10, 1 << 20)).events()).isEmpty();
  }

  @Test
  void aGapIsReadFromTheConversationAndNeverSkipped() throws Exception {
    deliver(ORIGIN_KIND_COPY, "a", 1);
    deliver(ORIGIN_KIND_COPY, "a", 3);
    sources.away.add(key("a"));

    assertThat(pull(10)).containsExactly("a 1 MESSAGE copy");
    assertThat(hasMore).isTrue();
    assertThatThrownBy(() -> pull(10))
        .hasMessageContaining("a conversation of the user cannot be read");
    sources.away.clear();
    assertThat(pull(10)).containsExactly("a 2 MESSAGE", "a 3 MESSAGE");
  }

  @Test
  void aGroupThatIsAwayWaitsAloneAndTheOthersTakeTurns() throws Exception {
    sources.away.add(key("g"));
    List.of("g", "h", "i").forEach(group -> deliver(ORIGIN_KIND_FOLLOW, group, 0));
    assertThat(pull(3)).containsExactly("h 1 MESSAGE", "h 2 MESSAGE", "h 3 MESSAGE");
    deliver(ORIGIN_KIND_COPY, "a", 1);
    deliver(ORIGIN_KIND_COPY, "a", 2);

    assertThat(pull(2)).containsExactly("i 1 MESSAGE", "a 1 MESSAGE copy");
    assertThat(pull(2)).containsExactly("a 2 MESSAGE copy", "h 4 MESSAGE");
  }

  @Test
  void whatFollowsALeavingSpansPages() throws Exception {
    deliver(ORIGIN_KIND_REFERENCE, "a", FakeSources.LAST_ID);
    assertThat(pull(10)).hasSize(FakeSources.LAST_ID);
    sources.deletedAfterLeaving.addAll(List.of(4L, 1L, 2L));
    deliver(ORIGIN_KIND_CHANGES, "a", FakeSources.LAST_ID + 3);

    assertThat(pull(2)).containsExactly("a 4 DELETED", "a 1 DELETED");
    assertThat(pull(2)).containsExactly("a 2 DELETED");
    assertThat(hasMore).isFalse();
  }

  @Test
  void aPositionThatKeepsRemovalsKeepsItsBytes() throws Exception {
    tellsRemovals = true;
    sources.memberships.add(key("a"));
    assertThat(pull(10)).hasSize(FakeSources.LAST_ID);

    assertThat(HexFormat.of().formatHex(position.toByteArray()))
        .isEqualTo(
            "090ac09c6b4e72f533112bd38fef8e1c70c82a2051e993233240eab952e993233240eab954e9"
                + "93233240eab957e993233240eab932040302010958e80782011409597fdcdfae7cef1a2924f3"
                + "506eb630601840018a01050a030261006bb8d1e6");

    // Without is_at_end.
    position =
        ByteString.fromHex(
            "090ac09c6b4e72f533112bd38fef8e1c70c82a2051e993233240eab952e993233240eab954e9"
                + "93233240eab957e993233240eab932040302010958e80782011209597fdcdfae7cef1a2924f3"
                + "506eb63060188a01050a03026100d8642734");
    assertThat(pull(10)).isEmpty();
  }

  @Test
  void namesThatDoNotFitThePositionMakeAnErasureRewindAll() throws Exception {
    tellsRemovals = true;
    for (int i = 100; i < 400; i++) {
      sources.memberships.add(key(i + "x".repeat(1_000)));
    }
    assertThat(pullAll()).hasSize(300 * FakeSources.LAST_ID);
    assertThat(position.size()).isLessThan(270 << 10);
    assertThat(pullAll()).isEmpty();

    sources.memberships.removeLast();
    sources.erasedNumber++;

    assertThat(pullAll()).containsExactly("0 REWOUND");
    assertThat(sources.lastRewinds).isEqualTo(1);
    assertThat(pullAll()).isEmpty();
  }

  @Test
  void aTailWhosePositionIsAdoptedIsNotRewoundForAQuietLargeGroup() throws Exception {
    deliver(ORIGIN_KIND_FOLLOW, "g", 0);
    assertThat(pull(10)).hasSize(FakeSources.LAST_ID);

    Pull tail = Pull.resume(DEVICE, sources, position, null, _ -> List.of());
    tail.tellRemovals(true);

    assertThat(tail.next(new Room(10, 1 << 20)).events()).isEmpty();
  }

  @Test
  void aTailThatOnlyAHintHasWokenReadsNeitherLogNorInbox() throws Exception {
    sources.memberships.add(key("a"));
    tellsRemovals = true;
    pullAll();
    long next = FakeSources.LAST_ID + 1;
    deliver(ORIGIN_KIND_COPY, "a", next);
    Hint.Builder hint = Hint.newBuilder().setConversation(key("a"));
    hint.getMessageBuilder().setSequenceId(next).setEntry(sources.rows.removeLast().toByteString());
    sources.hints.add(hint.build());
    sources.away.add(key("a"));
    deliver(ORIGIN_KIND_FOLLOW, "g", 0);
    sources.erasedNumber++;

    Pull tail = Pull.resume(DEVICE, sources, position, null, _ -> List.of());
    tail.tellRemovals(true);
    tail.skipInboxOnce();
    SyncInboxResponse reply =
        SyncInboxResponse.parseFrom(tail.next(new Room(10, 1 << 20)).encode());

    assertThat(Chat.describe(reply)).containsExactly("a " + next + " MESSAGE copy");
    assertThat(reply.getHasMore()).isFalse();
    assertThat(sources.hints).isEmpty();
  }

  private List<String> pullAll() throws Exception {
    List<String> events = new ArrayList<>();
    do {
      events.addAll(pull(1_000));
    } while (hasMore);
    return events;
  }

  @Test
  void positionsKeepTheirBytesAndRefuseDamage() throws Exception {
    deliver(ORIGIN_KIND_COPY, "a", 1);
    deliver(ORIGIN_KIND_FOLLOW, "g", 0);
    assertThat(pull(3)).hasSize(3);
    byte[] sound = position.toByteArray();

    assertThat(HexFormat.of().formatHex(sound))
        .isEqualTo(
            "090ac09c6b4e72f533112bd38fef8e1c70c818042a1057e993233240eab909cc4be851bca9c1"
                + "320201023a0302670058e807c7482297");
    for (int i = 0; i < sound.length; i++) {
      byte[] damaged = sound.clone();
      damaged[i] ^= 1;
      for (ByteString wrong :
          List.of(ByteString.copyFrom(damaged), ByteString.copyFrom(sound, 0, Math.max(1, i)))) {
        assertThatThrownBy(() -> new Pull(DEVICE, sources, wrong))
            .hasMessageContaining("position is damaged");
      }
    }
  }

  private List<String> pull(int limit) throws Exception {
    Pull pull = new Pull(DEVICE, sources, position);
    pull.tellRemovals(tellsRemovals);
    SyncInboxResponse page =
        SyncInboxResponse.parseFrom(pull.next(new Room(limit, 1 << 20)).encode());
    position = page.getPosition();
    hasMore = page.getHasMore();
    return Chat.describe(page);
  }

  private void deliver(OriginKind kind, String conversation, long id) {
    deliver(origin(kind, conversation, id));
  }

  private void deliver(Origin.Builder origin) {
    sources.rows.add(
        Entry.newBuilder()
            .setSequenceId(sources.rows.size() + 1L)
            .setMessage(Samples.message("copy"))
            .setOrigin(origin)
            .build());
  }

  private static Origin.Builder origin(OriginKind kind, String conversation, long id) {
    return Origin.newBuilder()
        .setKind(kind)
        .setConversation(key(conversation))
        .setSequenceId(id)
        .setAppendTimeMs(id);
  }

  private static ByteString key(String name) {
    return ByteString.copyFrom(IdentifierCodec.encode(Samples.timeline(name).getFieldsList()));
  }

  private static StoreDescriptor store(int fields) {
    StoreDescriptor store = Samples.store(SequenceMode.SEQUENCE_MODE_DENSE);
    return store.with(
        store.facts().toBuilder()
            .addAllIdentifierSchema(Collections.nCopies(fields - 1, store.schema().getFirst()))
            .build());
  }

  /** Each conversation has some messages, whose times are their ids. */
  private static final class FakeSources implements Sources {
    /** How many of the rows a read sees until {@link #endLag}; null for all. */
    @Nullable Integer laggingRows;

    @Override
    public boolean endLag() {
      boolean hasLagged = laggingRows != null;
      laggingRows = null;
      return hasLagged;
    }

    @Override
    public UserIndexPage index(ReadUserIndexRequest.Builder asked) {
      return UserIndexPage.newBuilder().setErasedNumber(erasedNumber).build();
    }

    @Override
    public List<Meta> records(List<ByteString> conversations) {
      throw new AssertionError("only a device with state asks");
    }

    final List<Hint> hints = new ArrayList<>();

    @Override
    public List<Hint> newHints() {
      return List.copyOf(hints);
    }

    @Override
    public void passHints() {
      hints.clear();
    }

    @Override
    public long repairStamp() {
      return 0;
    }

    @Override
    public boolean isRepaired() {
      return true;
    }

    static final int LAST_ID = 9;

    final List<Entry> rows = new ArrayList<>();
    final Set<ByteString> away = new HashSet<>();

    /** Ascending. */
    final List<ByteString> memberships = new ArrayList<>();

    /** The targets of the ids that follow the last. */
    final List<Long> deletedAfterLeaving = new ArrayList<>();

    long erasedNumber;
    int lastRewinds;

    @Override
    public InboxPage inbox(long after, int limit, int bytesMax) throws IOException {
      List<Entry> rows = laggingRows == null ? this.rows : this.rows.subList(0, laggingRows);
      int end = Math.min(rows.size(), (int) after + limit);
      SyncResult result =
          SyncResult.newBuilder()
              .addAllEntries(rows.subList(Math.min((int) after, end), end))
              .setCoverage(
                  Coverage.newBuilder()
                      .setFirstRetainedSequenceId(1)
                      .setLastSequenceId(rows.size())
                      .setNextSequenceId(end + 1L)
                      .setHasMore(end < rows.size()))
              .build();
      return InboxPage.of(new WireFields(result.toByteArray()));
    }

    @Override
    public List<ByteString> memberships(ByteString from, int limit) {
      return memberships.stream()
          .filter(it -> ByteString.unsignedLexicographicalComparator().compare(it, from) >= 0)
          .limit(limit)
          .toList();
    }

    @Override
    public List<MemberPage> conversations(List<MemberRead> reads, Room room) {
      return reads.stream().map(this::read).toList();
    }

    private MemberPage read(MemberRead read) {
      if (away.contains(read.getConversation())) {
        return MemberReads.failed(Failure.of(ERROR_REASON_PARTITION_UNAVAILABLE, "it is away"));
      }
      long end = Math.min(read.getThrough(), LAST_ID);
      MemberPage.Builder page =
          MemberPage.newBuilder().setKnown(true).setLastSequenceId(LAST_ID).setCoveredThrough(end);
      for (long id = read.getAfter() + 1; id <= end; id++) {
        page.addEvents(event(read, DEVICE_EVENT_KIND_MESSAGE, id));
      }
      for (int i = 0; i < deletedAfterLeaving.size(); i++) {
        long id = LAST_ID + 1L + i;
        if (read.getThrough() == Long.MAX_VALUE && id > read.getRemovalsAfter()) {
          page.addEvents(
              event(read, DEVICE_EVENT_KIND_DELETED, deletedAfterLeaving.get(i)).toBuilder()
                  .setSequenceId(id));
        }
      }
      if (read.hasDropped()) {
        page.getDroppedBuilder().setThrough(1).setHiddenHash(2).setHiddenAfter(3);
      }
      lastRewinds = read.getRewinds();
      return page.build();
    }

    private static MemberEvent event(MemberRead read, DeviceEventKind kind, long id) {
      return MemberEvent.newBuilder()
          .setSequenceId(id)
          .setTimeMs(id)
          .setEvent(
              DeviceEvent.newBuilder()
                  .setKind(kind)
                  .setSequenceId(id)
                  .setConversation(Identifiers.decode(read.getConversation().toByteArray())))
          .build();
    }
  }
}
