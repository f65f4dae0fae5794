package io.tideline.server.service.messenger.signal;

import io.grpc.Context;
import io.tideline.proto.internal.v1.NodeSignalServiceGrpc;
import io.tideline.proto.internal.v1.SignalWrite;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.service.routing.Forwarding;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands signals to the other replicas. Nobody waits for that, and nothing is repeated. A replica
 * that hangs misses signals, and collects no queue.
 *
 * <p>Threading: safe for many threads; nothing blocks.
 */
public final class SignalSpread {
  private static final Logger log = LoggerFactory.getLogger(SignalSpread.class);

  /** By then a draft's sender has sent the whole text again. */
  private static final long CALL_MILLIS = 2_000;

  /** Of the unanswered calls to one node. */
  private static final long PENDING_BYTES_MAX = 2 << 20;

  /** What a call counts beside its request, so that about 500 small ones may be unanswered. */
  private static final int CALL_BYTES = 4 << 10;

  private final Forwarding.Peer peers;
  private final Map<String, AtomicLong> pendingBytes = new ConcurrentHashMap<>();
  private final LongAdder missed = new LongAdder();

  public SignalSpread(Forwarding.Peer peers) {
    this.peers = peers;
  }

  public void bindTo(NodeMetrics metrics) {
    metrics.counter(
        "tideline.signals.missed",
        "Signals that another replica has not taken in time",
        missed::sum);
  }

  void spread(SignalWrite write, List<Member> replicas) {
    byte[] request = write.toByteArray();
    // In the context of the sender's call, they would end with it.
    Context.ROOT.run(() -> replicas.forEach(replica -> hand(request, replica)));
  }

  private void hand(byte[] request, Member replica) {
    long bytes = (long) CALL_BYTES + request.length;
    AtomicLong pending = pendingBytes.computeIfAbsent(replica.nodeId(), _ -> new AtomicLong());
    if (pending.addAndGet(bytes) > PENDING_BYTES_MAX) {
      pending.addAndGet(-bytes);
      missed.increment();
      return;
    }
    var _ =
        peers
            .call(
                replica,
                NodeSignalServiceGrpc.getPutSignalMethod(),
                request,
                CALL_MILLIS,
                PeerCalls.NO_LIMIT,
                List.of())
            .whenComplete(
                (_, failure) -> {
                  pending.addAndGet(-bytes);
                  if (failure != null) {
                    missed.increment();
                    log.debug("node {} has missed a signal", replica.nodeId(), failure);
                  }
                });
  }
}
