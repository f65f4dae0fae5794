package io.tideline.server.service.messenger.signal;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.proto.internal.v1.SignalMark;
import io.tideline.proto.internal.v1.SignalQuery;
import io.tideline.proto.internal.v1.SignalWrite;
import io.tideline.proto.internal.v1.SignalWriteOrBuilder;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Periodic;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.replica.TimelineWatchers;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.tail.SignalFeed;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The signals that this node holds for its replicas. It wakes the tails of each change, and of each
 * expiry.
 *
 * <p>An erasure drops the signals of its whole partition. Their senders set them again.
 *
 * <p>Threading: safe for many threads; nothing blocks. Tails are woken without the lock.
 */
public final class SignalBoard {
  private static final int CONVERSATION_SIGNALS_MAX = 200;
  private static final int USER_SIGNALS_MAX = 4;

  /** How long a cleared signal is remembered: longer than any change is on its way. */
  private static final long CLEARED_MILLIS = 10_000;

  /** Tails hear of an expiry at least so late, when it has come on the other replicas too. */
  private static final long SWEEP_MILLIS = 200;

  /** Heap of a conversation with its watch, but for its identifier. */
  private static final int CONVERSATION_BYTES = 400;

  private static final long STAMPS_PER_MILLI = 1_000;
  private static final long RETRY_AFTER_MILLIS = 1_000;

  private record Key(long storeId, ByteString conversation) {
    long heapBytes() {
      return CONVERSATION_BYTES + 2L * conversation.size();
    }
  }

  private record Room(long number, Map<String, HeldSignal> signals, TimelineWatchers.Watch watch) {}

  private record Expiry(long endMillis, long roomNumber, String id, Key key) {}

  private final Catalog catalog;
  private final TimelineWatchers watchers;
  private final InstantSource clock;
  private final MonotonicClock monotonic;
  private final long bytesMax;

  // Guarded by this.
  private final Map<Key, Room> rooms = new HashMap<>();
  private final NavigableSet<Expiry> expiries =
      new TreeSet<>(
          Comparator.comparingLong(Expiry::endMillis)
              .thenComparingLong(Expiry::roomNumber)
              .thenComparing(Expiry::id));
  private long bytes;
  private long lastRoomNumber;

  public SignalBoard(
      Catalog catalog,
      TimelineWatchers watchers,
      InstantSource clock,
      MonotonicClock monotonic,
      long bytesMax) {
    this.catalog = catalog;
    this.watchers = watchers;
    this.clock = clock;
    this.monotonic = monotonic;
    this.bytesMax = bytesMax;
  }

  /** Drops what has expired, until the result is closed. */
  public Periodic sweepBy(Scheduler scheduler) {
    return scheduler.repeat(
        Thread.ofVirtual().name("signal-sweeps"), SWEEP_MILLIS, SWEEP_MILLIS, this::sweep);
  }

  public void bindTo(NodeMetrics metrics) {
    metrics.gauge("tideline.signals", "Heap of signals", "bytes", this::usedBytes);
    metrics.gauge("tideline.signals.limit", "Byte limit", "bytes", () -> bytesMax);
  }

  private synchronized long usedBytes() {
    return bytes;
  }

  long nowMillis() {
    return monotonic.millis();
  }

  /**
   * Takes a change whose sender this node has checked, or refuses it for a limit.
   *
   * @return the change with its stamp; empty if it is a piece that does not fit
   */
  Optional<SignalWrite> send(long partitionId, SignalWrite.Builder write) {
    Key key = new Key(write.getStoreId(), write.getConversation());
    String id = HeldSignal.idOf(write.getUser(), write.getName());
    long now = nowMillis();
    synchronized (this) {
      HeldSignal before = find(key, id);
      // Above the last, even if the clock of the replica that has stamped that is ahead.
      write.setStamp(
          Math.max(clock.millis() * STAMPS_PER_MILLI, before == null ? 0 : before.stamp() + 1));
      HeldSignal after = changed(id, before, write, now);
      if (after == null) {
        return Optional.empty();
      }
      if (after.isLive(now) && (before == null || !before.isLive(now))) {
        requireCounts(key, id, now);
      }
      if (!put(partitionId, key, before, after)) {
        throw full();
      }
    }
    wake(partitionId, key, id, write.getStamp());
    return Optional.of(write.build());
  }

  /** Takes a change from another replica, unless it is late, does not fit, or finds no room. */
  void take(long partitionId, SignalWrite write) {
    Key key = new Key(write.getStoreId(), write.getConversation());
    String id = HeldSignal.idOf(write.getUser(), write.getName());
    synchronized (this) {
      HeldSignal before = find(key, id);
      HeldSignal after = changed(id, before, write, nowMillis());
      if (after == null || !put(partitionId, key, before, after)) {
        return;
      }
    }
    wake(partitionId, key, id, write.getStamp());
  }

  /** What is held of the signals that a query asks for, by id. */
  synchronized Map<String, HeldSignal> find(long storeId, SignalQuery query) {
    Room room = rooms.get(new Key(storeId, query.getConversation()));
    if (room == null) {
      return Map.of();
    }
    if (query.getAsksForAll()) {
      return new HashMap<>(room.signals());
    }
    Map<String, HeldSignal> found = new HashMap<>();
    for (SignalMark mark : query.getMarksList()) {
      found.compute(mark.getId(), (id, _) -> room.signals().get(id));
    }
    return found;
  }

  private @Nullable HeldSignal find(Key key, String id) {
    Room room = rooms.get(key);
    return room == null ? null : room.signals().get(id);
  }

  /** Null if the change is to be ignored. */
  private static @Nullable HeldSignal changed(
      String id, @Nullable HeldSignal before, SignalWriteOrBuilder write, long now) {
    if (before != null && write.getStamp() <= before.stamp()) {
      return null;
    }
    if (write.getClear()) {
      return new HeldSignal(id, null, write.getStamp(), 0, now + CLEARED_MILLIS);
    }
    ByteString text = write.getTextBytes();
    long membersVersion = write.getMembersVersion();
    if (write.getOffset() > 0) {
      if (before == null || !before.isLive(now) || before.textBytes() != write.getOffset()) {
        return null;
      }
      // Flat, because a rope of small pieces takes several times its size.
      text =
          UnsafeByteOperations.unsafeWrap(
              Objects.requireNonNull(before.text()).concat(text).toByteArray());
      membersVersion = Math.max(membersVersion, before.membersVersion());
    }
    return new HeldSignal(id, text, write.getStamp(), membersVersion, now + write.getTtlMs());
  }

  private void requireCounts(Key key, String id, long now) {
    Room room = rooms.get(key);
    if (room == null) {
      return;
    }
    List<HeldSignal> live =
        room.signals().values().stream().filter(one -> one.isLive(now)).toList();
    if (live.stream().filter(one -> HeldSignal.haveOneUser(id, one.id())).count()
        >= USER_SIGNALS_MAX) {
      throw tooMany("the user has", USER_SIGNALS_MAX);
    }
    if (live.size() >= CONVERSATION_SIGNALS_MAX) {
      throw tooMany("all members have", CONVERSATION_SIGNALS_MAX);
    }
  }

  private static FailureException tooMany(String who, int limit) {
    return Check.refuse(
        ERROR_REASON_TOO_MANY,
        FieldPath.of("name"),
        (limit + 1) + " signals",
        limit + " signals",
        "names a further signal, but %s %d in this conversation; clear one, or let one expire"
            .formatted(who, limit));
  }

  private FailureException full() {
    return Failure.of(
            ERROR_REASON_IN_FLIGHT_BYTES,
            "signals hold all %d bytes that this node has for them; retry later, or give it more heap"
                .formatted(bytesMax))
        .withLimit(bytesMax + " bytes")
        .withRetryAfterMillis(RETRY_AFTER_MILLIS)
        .toException();
  }

  /** False if there is no room. */
  private boolean put(long partitionId, Key key, @Nullable HeldSignal before, HeldSignal after) {
    Room room = rooms.get(key);
    long growth =
        after.heapBytes()
            - (before == null ? 0 : before.heapBytes())
            + (room == null ? key.heapBytes() : 0);
    if (bytes + growth > bytesMax) {
      return false;
    }
    if (room == null) {
      byte[] erasures = TimelineWatchers.erasuresAround(key.conversation().toByteArray());
      room =
          new Room(
              ++lastRoomNumber,
              new HashMap<>(),
              watchers.watch(partitionId, erasures, _ -> drop(key), 0));
      rooms.put(key, room);
    }
    if (before != null) {
      expiries.remove(expiryOf(key, room, before));
    }
    room.signals().put(after.id(), after);
    expiries.add(expiryOf(key, room, after));
    bytes += growth;
    return true;
  }

  private static Expiry expiryOf(Key key, Room room, HeldSignal signal) {
    return new Expiry(signal.endMillis(), room.number(), signal.id(), key);
  }

  /** Returns the signal. */
  private HeldSignal remove(Key key, String id) {
    Room room = Objects.requireNonNull(rooms.get(key));
    HeldSignal gone = Objects.requireNonNull(room.signals().remove(id));
    expiries.remove(expiryOf(key, room, gone));
    bytes -= gone.heapBytes();
    if (room.signals().isEmpty()) {
      rooms.remove(key);
      room.watch().end();
      bytes -= key.heapBytes();
    }
    assert rooms.isEmpty() == (bytes == 0) : bytes + " bytes in " + rooms.size() + " conversations";
    return gone;
  }

  private void drop(Key key) {
    synchronized (this) {
      Room room = rooms.get(key);
      if (room == null) {
        return;
      }
      List.copyOf(room.signals().keySet()).forEach(id -> remove(key, id));
    }
    wake(key, List.of());
  }

  private void sweep() {
    Map<Key, List<String>> expired = new HashMap<>();
    synchronized (this) {
      long endMillis = nowMillis() - SWEEP_MILLIS;
      while (!expiries.isEmpty() && expiries.first().endMillis() <= endMillis) {
        Expiry due = expiries.first();
        if (remove(due.key(), due.id()).text() != null) {
          expired
              .computeIfAbsent(due.key(), _ -> new ArrayList<>())
              .add(SignalFeed.news(due.id(), 0));
        }
      }
    }
    expired.forEach(this::wake);
  }

  private void wake(Key key, List<String> news) {
    byte[] conversation = key.conversation().toByteArray();
    catalog
        .find(key.storeId())
        .ifPresent(
            store ->
                watchers.changedHere(
                    store.partitionOf(conversation).partitionId(),
                    TimelineWatchers.signalsOf(conversation),
                    news));
  }

  private void wake(long partitionId, Key key, String id, long stamp) {
    watchers.changedHere(
        partitionId,
        TimelineWatchers.signalsOf(key.conversation().toByteArray()),
        List.of(SignalFeed.news(id, stamp)));
  }
}
