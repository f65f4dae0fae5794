package io.tideline.server.courier.hint;

import com.google.common.hash.HashCode;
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
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The hints that this node holds for the users of its inboxes, bounded in time and in bytes.
 *
 * <p>Threading: safe for many threads. Nothing here waits, except for the view that is given.
 */
public final class HeldHints {
  /** Several windows of delivery. */
  public static final long HOLD_MILLIS = 3_000;

  /** A read passes only the newest. With the largest copies they take 2 MiB. */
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

  /** One hint, for all its users. */
  private static final class Held {
    final Hint hint;
    final long untilMillis;
    final long bytes;
    final List<Link> links;

    /** Null until a read needs it. Racing reads find the same. */
    private volatile @Nullable HashCode conversation;

    Held(AddressedHint sent, long untilMillis) {
      this.hint = sent.getHint();
      this.untilMillis = untilMillis;
      this.bytes = HINT_BYTES + sent.getSerializedSize() + (long) USER_BYTES * sent.getUsersCount();
      this.links = new ArrayList<>(sent.getUsersCount());
    }

    HashCode conversation() {
      HashCode hash = conversation;
      if (hash == null) {
        hash = TaggedKeys.hash(hint.getDeliveryId(), hint.getConversation().toByteArray());
        conversation = hash;
      }
      return hash;
    }
  }

  /** A user's hints. Changed under the lock of {@link HeldHints}, and read without it. */
  private static final class Chain {
    final Key key;
    volatile @Nullable Link newest;

    Chain(Key key) {
      this.key = key;
    }
  }

  /** A hint in a chain. Hints leave by age, so those that are left are the chain's first. */
  private static final class Link {
    final Chain chain;
    final long number;
    final boolean isMessage;

    // Both null once it has left.
    volatile @Nullable Held held;
    volatile @Nullable Link older;

    /**
     * The log index of a view in which delivery had overtaken it. Later views need not look at the
     * mark. An earlier one still does, because it may lack the copy.
     */
    volatile long overtakenAt = Long.MAX_VALUE;

    Link(Chain chain, long number, Held held) {
      this.chain = chain;
      this.number = number;
      this.isMessage = held.hint.hasMessage();
      this.held = held;
      this.older = chain.newest;
    }
  }

  private final TimelineWatchers watchers;
  private final MonotonicClock clock;
  private final long bytesMax;
  private final LongAdder received = new LongAdder();

  /** No chain is empty. Changed under the lock of this. */
  private final ConcurrentHashMap<Key, Chain> byUser = new ConcurrentHashMap<>();

  // Guarded by this.
  private final ArrayDeque<Held> byAge = new ArrayDeque<>();
  private long lastNumber;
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
    if (watchers.count() > 0) {
      batch.getHintsList().forEach(this::wakeTails);
    }
  }

  /** Only the tails of devices watch these keys. A plain tail of the inbox gets no hints. */
  private void wakeTails(AddressedHint sent) {
    for (int i = 0; i < sent.getUsersCount(); i++) {
      byte[] user = sent.getUsers(i).toByteArray();
      watchers.changedHere(
          sent.getPartitionIds(i),
          sent.getHint().hasMessage()
              ? TimelineWatchers.hintsOf(user)
              : TimelineWatchers.readMarksOf(user),
          List.of());
    }
  }

  private synchronized void add(HintBatch batch) {
    long untilMillis = clock.millis() + HOLD_MILLIS;
    for (AddressedHint sent : batch.getHintsList()) {
      Held held = new Held(sent, untilMillis);
      byAge.addLast(held);
      bytes += held.bytes;
      lastNumber++;
      for (ByteString user : sent.getUsersList()) {
        Chain chain = byUser.computeIfAbsent(new Key(batch.getStamp(), user), Chain::new);
        Link link = new Link(chain, lastNumber, held);
        held.links.add(link);
        chain.newest = link;
      }
    }
    dropOldest();
  }

  synchronized void dropOldest() {
    long nowMillis = clock.millis();
    while (!byAge.isEmpty() && (bytes > bytesMax || byAge.getFirst().untilMillis <= nowMillis)) {
      Held oldest = byAge.removeFirst();
      bytes -= oldest.bytes;
      for (Link link : oldest.links) {
        link.held = null;
        link.older = null;
        if (link.equals(link.chain.newest)) {
          byUser.remove(link.chain.key);
        }
      }
    }
  }

  /**
   * The number of a user's newest hint; 0 for none. Numbers rise as hints arrive at this node, and
   * mean nothing on another.
   */
  public long lastNumber(long stamp, byte[] user) {
    Link newest = newest(stamp, user);
    return newest == null ? 0 : newest.number;
  }

  private @Nullable Link newest(long stamp, byte[] user) {
    Chain chain = byUser.get(new Key(stamp, UnsafeByteOperations.unsafeWrap(user)));
    return chain == null ? null : chain.newest;
  }

  /**
   * The hints that count for a user: the last cursor of each conversation, and then messages by
   * time. Ids may have gaps, and a TTL may have ended a message.
   *
   * @param stamp as {@link #stampOf}
   * @param view of the partition with the user's inbox
   */
  public List<Hint> of(long stamp, byte[] user, ReadView view) throws IOException {
    return after(0, true, stamp, user, view);
  }

  /** As {@link #of}, of the hints above a {@linkplain #lastNumber number}. */
  public List<Hint> after(long number, boolean withCursors, long stamp, byte[] user, ReadView view)
      throws IOException {
    long nowMillis = clock.millis();
    long viewIndex = view.state().position().index();
    UserIndex index = new UserIndex(user);
    Map<ByteString, InboxMark> marks = new HashMap<>();
    Map<Hint, Hint> counted = new TreeMap<>(ORDER);
    int left = USER_HINTS_MAX;
    for (Link link = newest(stamp, user);
        link != null && link.number > number && left-- > 0;
        link = link.older) {
      Held held = link.held;
      if (link.overtakenAt <= viewIndex
          || !(link.isMessage || withCursors)
          || held == null
          || held.untilMillis <= nowMillis) {
        continue;
      }
      Hint hint = held.hint;
      InboxMark mark = marks.get(hint.getConversation());
      if (mark == null) {
        mark = index.mark(view, held.conversation());
        marks.put(hint.getConversation(), mark);
      }
      if (isOvertaken(hint, mark)) {
        link.overtakenAt = viewIndex;
      } else if (isListed(mark.getIndex())) {
        counted.merge(hint, hint, (a, b) -> a.getVersion() >= b.getVersion() ? a : b);
      }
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
