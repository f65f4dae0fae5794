package io.tideline.server.service.rpc;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_WRONG_CLUSTER;

import com.google.common.primitives.Longs;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Refuses calls that are meant for another cluster, before anything of them is looked at: addresses
 * pass from one cluster to another, and both may have a store of the same name. Who does not say
 * which cluster it means is told which one this is. A member's call for another node of this
 * cluster is refused, too.
 *
 * <p>So is a caller who knows of a later unsafe recovery than this node, which may be fenced.
 */
public final class ClusterGuard implements ServerInterceptor {

  private final String clusterId;
  private final String nodeId;
  private final LongSupplier generation;

  /**
   * @param generation of the last unsafe recovery that this node knows of; 0 if there was none
   */
  public ClusterGuard(Members members, LongSupplier generation) {
    this.generation = generation;
    this.clusterId = members.clusterId();
    this.nodeId = members.self().nodeId();
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    @Nullable String meant = headers.get(PeerCalls.CLUSTER_ID);
    if (meant == null || meant.equals(clusterId)) {
      @Nullable String recipient = headers.get(PeerCalls.RECIPIENT);
      if (meant != null && recipient != null && !recipient.equals(nodeId)) {
        return refuse(call, forAnotherNode(recipient));
      }
      long own = generation.getAsLong();
      @Nullable String told = headers.get(PeerCalls.GENERATION);
      @Nullable Long known = told == null ? Long.valueOf(0) : Longs.tryParse(told);
      if (known == null || known > own) {
        return refuse(call, ofAnotherGeneration(String.valueOf(told), own));
      }
      return next.startCall(
          meant == null || known < own ? new Introducing<>(call, own) : call, headers);
    }
    return refuse(
        call,
        Failure.of(
                ERROR_REASON_WRONG_CLUSTER,
                "node "
                    + nodeId
                    + " is in cluster "
                    + clusterId
                    + ", but the call is for cluster "
                    + Texts.shorten(meant, Limits.ERROR_VALUE_CHARS_MAX)
                    + "; nothing was done. Another cluster now has this address: remove it from"
                    + " the client's or the nodes' settings")
            .withField("tideline-cluster-id")
            .withValue(clusterId));
  }

  private Failure ofAnotherGeneration(String told, long own) {
    return Failure.of(
            ERROR_REASON_WRONG_CLUSTER,
            "the call is for generation %s of the cluster, but node %s has generation %d; nothing was done. It may run on a disk that an unsafe recovery has fenced: use another node"
                .formatted(Texts.shorten(told, Limits.ERROR_VALUE_CHARS_MAX), nodeId, own))
        .withField(PeerCalls.GENERATION.name())
        .withValue(Long.toString(own));
  }

  /** With the reason on which members go on to another node, and know that nothing was done. */
  private Failure forAnotherNode(String recipient) {
    return Failure.of(
            ERROR_REASON_WRONG_CLUSTER,
            "the call is for node %s, but node %s now has its address; nothing was done. Start that node at another address, or remove it"
                .formatted(Texts.shorten(recipient, Limits.ERROR_VALUE_CHARS_MAX), nodeId))
        .withField(PeerCalls.RECIPIENT.name())
        .withValue(nodeId);
  }

  /** Ends a call whose request nobody has asked for. */
  static <Q> ServerCall.Listener<Q> refuse(ServerCall<Q, ?> call, Failure failure) {
    StatusRuntimeException refusal = ErrorMapper.toStatus(failure);
    call.close(
        refusal.getStatus(), Objects.requireNonNullElseGet(refusal.getTrailers(), Metadata::new));
    InboundBudget.Arriving arriving = InboundBudget.current();
    if (arriving != null) {
      arriving.endRefused();
    }
    return new ServerCall.Listener<>() {};
  }

  private final class Introducing<Q, R> extends SimpleForwardingServerCall<Q, R> {

    private final long ownGeneration;

    Introducing(ServerCall<Q, R> call, long ownGeneration) {
      super(call);
      this.ownGeneration = ownGeneration;
    }

    @Override
    public void sendHeaders(Metadata headers) {
      headers.put(PeerCalls.CLUSTER_ID, clusterId);
      if (ownGeneration > 0) {
        headers.put(PeerCalls.GENERATION, Long.toString(ownGeneration));
      }
      super.sendHeaders(headers);
    }
  }
}
