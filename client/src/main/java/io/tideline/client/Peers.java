package io.tideline.client;

import io.grpc.Attributes;
import io.grpc.Grpc;
import java.net.SocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The nodes at the other ends of the connections: which of them answer, and which are better left
 * alone for a while, because they are silent or of another cluster.
 *
 * <p><b>Silence.</b> A host that swallows packets, or a process that stands still, is noticed by
 * this alone in time for another attempt. How long a call takes says nothing: in a burst all take
 * long, and to repeat them then multiplies it. So an attempt is given up if its node has answered
 * nothing at all for as long as the attempt has patience, or has answered what was sent that much
 * later.
 *
 * <p>Thread-safe.
 */
final class Peers {

  /** How precisely patience is kept: the shortest deadlines in use are a few times this. */
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** So long that looking again costs little, so short that a node that is back is soon used. */
  private static final long AVOID_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final ClientClock clock;
  private final Map<SocketAddress, Peer> peers = new ConcurrentHashMap<>();

  /** Attempts that have patience and no answer. */
  private final Set<Attempt> waiting = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean looking = new AtomicBoolean();

  /**
   * Whether a node was to be avoided when that was asked last; spares calls a look at the clock.
   */
  private volatile boolean avoiding;

  Peers(ClientClock clock) {
    this.clock = clock;
  }

  /** One node. Written by whoever hears of it; a lost update is made up for by the next answer. */
  static final class Peer {
    private volatile long heardNanoTime;

    /** When the youngest of the calls that it has answered was sent. */
    private volatile long answeredNanoTime;

    private volatile boolean avoided;
    private volatile long avoidedUntilNanoTime;

    private Peer(long nanoTime) {
      heardNanoTime = nanoTime;
      answeredNanoTime = nanoTime;
    }

    /** It has answered a call that was sent then. */
    void answered(long sentNanoTime, long nowNanoTime) {
      heardNanoTime = nowNanoTime;
      if (sentNanoTime - answeredNanoTime > 0) {
        answeredNanoTime = sentNanoTime;
      }
    }

    boolean isSilent(long sentNanoTime, long patienceNanos, long nowNanoTime) {
      return nowNanoTime - sentNanoTime >= patienceNanos
          && nowNanoTime - heardNanoTime >= patienceNanos;
    }

    /** Whether it has left out a call that was sent then. */
    boolean hasPassedOver(long sentNanoTime, long patienceNanos) {
      return answeredNanoTime - sentNanoTime >= patienceNanos;
    }
  }

  ClientClock clock() {
    return clock;
  }

  /** The node at the other end of a connection; null if the connection does not tell. */
  @Nullable Peer at(Attributes connection) {
    SocketAddress address = connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    return address == null ? null : peers.computeIfAbsent(address, a -> new Peer(clock.nanoTime()));
  }

  void avoid(Peer peer) {
    peer.avoidedUntilNanoTime = clock.nanoTime() + AVOID_NANOS;
    peer.avoided = true;
    avoiding = true;
  }

  boolean isAvoided(@Nullable Peer peer) {
    if (peer == null || !peer.avoided) {
      return false;
    }
    if (clock.nanoTime() - peer.avoidedUntilNanoTime >= 0) {
      peer.avoided = false;
    }
    return peer.avoided;
  }

  /** Whether some node is to be avoided. */
  boolean isAvoidingAny() {
    if (avoiding) {
      avoiding = peers.values().stream().anyMatch(this::isAvoided);
    }
    return avoiding;
  }

  /**
   * Why an attempt counts as left alone; null if it does not. A silent node is avoided from now on.
   *
   * @param asked null if that is not known
   * @param takesLong whether later calls may well be answered before it
   */
  @Nullable String neglect(
      @Nullable Peer asked,
      long sentNanoTime,
      long patienceNanos,
      boolean takesLong,
      long nowNanoTime) {
    if (asked == null) {
      return null;
    }
    boolean isSilent = asked.isSilent(sentNanoTime, patienceNanos, nowNanoTime);
    if (isSilent) {
      avoid(asked);
    } else if (takesLong || !asked.hasPassedOver(sentNanoTime, patienceNanos)) {
      return null;
    }
    return "no answer within "
        + TimeUnit.NANOSECONDS.toMillis(nowNanoTime - sentNanoTime)
        + " ms; the node answers "
        + (isSilent ? "nothing" : "other calls");
  }

  /** Has the attempt given up when its patience ends, until {@link #ended}. */
  void watch(Attempt attempt) {
    waiting.add(attempt);
    lookLater();
  }

  void ended(Attempt attempt) {
    waiting.remove(attempt);
  }

  private void lookLater() {
    if (!waiting.isEmpty() && looking.compareAndSet(false, true)) {
      clock.schedule(LOOK_NANOS, this::look);
    }
  }

  private void look() {
    long now = clock.nanoTime();
    waiting.forEach(attempt -> attempt.giveUpIfLeftAlone(now));
    looking.set(false);
    lookLater();
  }
}
