package io.tideline.server.courier.hint;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.AddressedHint;
import io.tideline.proto.internal.v1.Hint;
import io.tideline.proto.internal.v1.HintBatch;
import io.tideline.proto.internal.v1.InboxMark;
import io.tideline.proto.internal.v1.IndexEntry;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Periodic;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.command.delivery.UserIndex;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.replica.TimelineWatchers;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The hints that this node holds for the users of its inboxes, bounded in time and in bytes.
 *
 * <p>Threading: safe for many threads. Nothing here waits, except for the view that is given.
 */
public final class HeldHints {
  /** Several windows of delivery. */
  public static final long HOLD_MILLIS = 3_000;

  /**
   * The newest are kept. Each read passes them all, and with the largest copies they take 2 MiB.
   */
  static final int USER_HINTS_MAX = 128;

  private static final long SWEEP_MILLIS = 1_000;
  private static final int HEAP_SHARE = 64;

  // What they take of the heap beside their encoding.
  private static final int HINT_BYTES = 400;
  private static final int USER_BYTES = 160;

  /** Times never fall in a conversation, so its ids ascend. A cursor has neither. */
  private static final Comparator<Hint> ORDER =
      Comparator.comparingLong((Hint hint) -> hint.getMessage().getTimeMs())
          .thenComparingLong(hint -> hint.getMessage().getSequenceId())
          .thenComparing(Hint::getConversation, ByteString.unsignedLexicographicalComparator());

  private record Key(long stamp, ByteString user) implements Comparable<Key> {
    /** For the map, where a caller has chosen names with one hash. */
    @Override
    public int compareTo(Key other) {
      int order = Long.compare(stamp, other.stamp);
      return order != 0
          ? order
          : ByteString.unsignedLexicographicalComparator().compare(user, other.user);
    }
  }

  /** Equal only to itself. */
  private static final class Held {
    final long stamp;
    final AddressedHint sent;
    final long untilMillis;

    Held(long stamp, AddressedHint sent, long untilMillis) {
      this.stamp = stamp;
      this.sent = sent;
      this.untilMillis = untilMillis;
    }

    long bytes() {
      return HINT_BYTES + sent.getSerializedSize() + (long) USER_BYTES * sent.getUsersCount();
    }
  }

  private final TimelineWatchers watchers;
  private final MonotonicClock clock;
  private final long bytesMax;
  private final LongAdder received = new LongAdder();

  /** The oldest is first. Each queue is guarded by its key's lock in the map, and never empty. */
  private final ConcurrentHashMap<Key, ArrayDeque<Held>> byUser = new ConcurrentHashMap<>();

  // Guarded by this.
  private final ArrayDeque<Held> byAge = new ArrayDeque<>();
  private long bytes;

  private volatile Consumer<HintBatch> entrance = this::hold;

  public HeldHints(TimelineWatchers watchers, MonotonicClock clock) {
    this(watchers, clock, Runtime.getRuntime().maxMemory() / HEAP_SHARE);
  }

  HeldHints(TimelineWatchers watchers, MonotonicClock clock, long bytesMax) {
    this.watchers = watchers;
    this.clock = clock;
    this.bytesMax = bytesMax;
  }

  /**
   * Changes when a store or a conversation is restored, so earlier hints are not found. Never 0.
   */
  public static long stampOf(StoreDescriptor conversations, StoreDescriptor inboxes) {
    return Hashing.murmur3_128()
            .newHasher()
            .putLong(conversations.storeId())
            .putLong(inboxes.storeId())
            .putLong(conversations.facts().getConversationRestores())
            .hash()
            .asLong()
        | 1;
  }

  /** Has old hints leave memory although no new ones come. */
  public Periodic sweep(Scheduler scheduler) {
    return scheduler.repeat(
        Thread.ofVirtual().name("hint-sweeper"), SWEEP_MILLIS, SWEEP_MILLIS, this::dropOldest);
  }

  /** Takes the hints of this node or another, and wakes the tails of their users. */
  public void receive(HintBatch batch) {
    entrance.accept(batch);
  }

  /**
   * For tests, which put a network of their own before it.
   *
   * @return where that network's hints arrive
   */
  public Consumer<HintBatch> divert(Consumer<HintBatch> network) {
    entrance = network;
    return this::hold;
  }

  private void hold(HintBatch batch) {
    add(batch);
    received.add(batch.getHintsCount());
    for (AddressedHint sent : batch.getHintsList()) {
      for (int i = 0; i < sent.getUsersCount(); i++) {
        long partitionId = sent.getPartitionIds(i);
        if (watchers.isWatching(partitionId)) {
          // Only the tails of devices watch this key. A plain tail of the inbox gets no hints.
          watchers.changedHere(
              partitionId, TimelineWatchers.stateOf(sent.getUsers(i).toByteArray()), List.of());
        }
      }
    }
  }

  private synchronized void add(HintBatch batch) {
    long untilMillis = clock.millis() + HOLD_MILLIS;
    for (AddressedHint sent : batch.getHintsList()) {
      Held held = new Held(batch.getStamp(), sent, untilMillis);
      byAge.addLast(held);
      bytes += held.bytes();
      for (ByteString user : sent.getUsersList()) {
        byUser.compute(
            new Key(held.stamp, user),
            (_, known) -> {
              ArrayDeque<Held> queue = known == null ? new ArrayDeque<>(2) : known;
              if (queue.size() == USER_HINTS_MAX) {
                queue.removeFirst();
              }
              queue.addLast(held);
              return queue;
            });
      }
    }
    dropOldest();
  }

  synchronized void dropOldest() {
    long nowMillis = clock.millis();
    while (!byAge.isEmpty() && (bytes > bytesMax || byAge.getFirst().untilMillis <= nowMillis)) {
      Held oldest = byAge.removeFirst();
      bytes -= oldest.bytes();
      for (ByteString user : oldest.sent.getUsersList()) {
        byUser.computeIfPresent(
            new Key(oldest.stamp, user),
            (_, queue) -> {
              if (queue.getFirst().equals(oldest)) {
                queue.removeFirst();
              }
              return queue.isEmpty() ? null : queue;
            });
      }
    }
  }

  /**
   * The hints that count for a user: the last cursor of each conversation, and then messages by
   * time. Ids may have gaps, and a TTL may have ended a message.
   *
   * @param stamp as {@link #stampOf}
   * @param view of the partition with the user's inbox
   */
  public List<Hint> of(long stamp, byte[] user, ReadView view) throws IOException {
    Key key = new Key(stamp, UnsafeByteOperations.unsafeWrap(user));
    if (!byUser.containsKey(key)) {
      return List.of();
    }
    List<Held> all = new ArrayList<>();
    byUser.computeIfPresent(
        key,
        (_, queue) -> {
          all.addAll(queue);
          return queue;
        });
    long nowMillis = clock.millis();
    UserIndex index = new UserIndex(user);
    Map<ByteString, InboxMark> marks = new HashMap<>();
    Map<Hint, Hint> counted = new TreeMap<>(ORDER);
    Set<Held> delivered = new HashSet<>();
    for (Held held : all) {
      Hint hint = held.sent.getHint();
      InboxMark mark = marks.get(hint.getConversation());
      if (mark == null) {
        mark =
            index.mark(
                view, TaggedKeys.hash(hint.getDeliveryId(), hint.getConversation().toByteArray()));
        marks.put(hint.getConversation(), mark);
      }
      if (isOvertaken(hint, mark)) {
        delivered.add(held);
      } else if (held.untilMillis > nowMillis && isListed(mark.getIndex())) {
        counted.merge(hint, hint, (a, b) -> a.getVersion() > b.getVersion() ? a : b);
      }
    }
    if (!delivered.isEmpty()) {
      drop(key, delivered::contains); // Later reads need not look at their marks.
    }
    return List.copyOf(counted.values());
  }

  private static boolean isOvertaken(Hint hint, InboxMark mark) {
    return hint.getVersion() <= mark.getIndex().getVersion()
        || (hint.hasMessage() && hint.getMessage().getSequenceId() <= mark.getThrough());
  }

  private static boolean isListed(IndexEntry entry) {
    return !entry.getConversation().isEmpty() && !entry.getForgotten();
  }

  private void drop(Key key, Predicate<Held> which) {
    byUser.computeIfPresent(
        key,
        (_, queue) -> {
          queue.removeIf(which);
          return queue.isEmpty() ? null : queue;
        });
  }

  synchronized long bytes() {
    return bytes;
  }

  int userCount() {
    return byUser.size();
  }

  public void bindTo(NodeMetrics metrics) {
    metrics.counter(
        "tideline.delivery.hints",
        "Messages and read marks that this node has heard of ahead of their delivery",
        received::sum);
    metrics.gauge(
        "tideline.delivery.hints.held", "Memory of the hints that it holds", "bytes", this::bytes);
  }
}
