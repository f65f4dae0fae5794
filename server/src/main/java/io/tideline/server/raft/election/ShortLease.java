package io.tideline.server.raft.election;

import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.google.protobuf.UnknownFieldSet;
import io.tideline.server.clock.MonotonicClock;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One member's part in the lease that every group has, and that only reads of delivered data trust.
 * It is so short that an election after a kill can wait for its end.
 *
 * <p>A member that takes entries, a heartbeat or a barrier of its leader promises to give no vote
 * for {@link #PROMISE_MILLIS}, not even to itself. A member that has just started may have promised
 * the same. The leader counts these promises in a {@link LeaderLease}.
 *
 * <p>A promise binds only against a candidate that has {@linkplain #marked marked} its request. One
 * that takes over does not, because its leader has given the lease up. Nor does a node of 0.7, so
 * nothing may rest on this lease before cluster version 0.8.
 *
 * <p>Threading: safe for many threads.
 */
public final class ShortLease {
  /** Makes a lease of 300 ms. A killed leader is replaced no sooner. */
  static final long PROMISE_MILLIS = 375;

  /** Of a request for votes; {@link MemberNode} and {@link PairVotes} have the two before. */
  private static final int BOUND_FIELD = 1_002;

  private static final UnknownFieldSet BOUND =
      UnknownFieldSet.newBuilder()
          .addField(BOUND_FIELD, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();

  private final MonotonicClock clock;
  private final LeaderLease asLeader;
  private final AtomicLong promisedUntilMillis = new AtomicLong(Long.MIN_VALUE);

  /**
   * @param hasPast whether an earlier node of this member may have promised
   */
  public ShortLease(MonotonicClock clock, boolean hasPast) {
    this.clock = clock;
    this.asLeader = new LeaderLease(clock, PROMISE_MILLIS);
    if (hasPast) {
      promise();
    }
  }

  /** What the other members have promised to this one. */
  LeaderLease asLeader() {
    return asLeader;
  }

  /** Before a message of the leader is answered. */
  void promise() {
    promisedUntilMillis.accumulateAndGet(clock.millis() + PROMISE_MILLIS, Math::max);
  }

  /** Whether a promise of this member is in the way of a request, its own or another's. */
  boolean forbids(RequestVoteRequest request) {
    return request.getUnknownFields().hasField(BOUND_FIELD)
        && clock.millis() < promisedUntilMillis.get();
  }

  static RequestVoteRequest marked(RequestVoteRequest request) {
    return request.toBuilder().mergeUnknownFields(BOUND).build();
  }
}
