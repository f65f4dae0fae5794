package io.tideline.server.service.rpc;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_WRONG_CLUSTER;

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
import org.jspecify.annotations.Nullable;

/**
 * Refuses calls that are meant for another cluster, before anything of them is looked at: addresses
 * pass from one cluster to another, and both may have a store of the same name. Who does not say
 * which cluster it means is told which one this is. A member's call for another node of this
 * cluster is refused, too.
 */
public final class ClusterGuard implements ServerInterceptor {

  private final String clusterId;
  private final String nodeId;

  public ClusterGuard(Members members) {
    this.clusterId = members.clusterId();
    this.nodeId = members.self().nodeId();
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    @Nullable String meant = headers.get(PeerCalls.CLUSTER_ID);
    if (meant == null) {
      return next.startCall(new Introducing<>(call), headers);
    }
    if (meant.equals(clusterId)) {
      @Nullable String recipient = headers.get(PeerCalls.RECIPIENT);
      return recipient == null || recipient.equals(nodeId)
          ? next.startCall(call, headers)
          : refuse(call, forAnotherNode(recipient));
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

    Introducing(ServerCall<Q, R> call) {
      super(call);
    }

    @Override
    public void sendHeaders(Metadata headers) {
      headers.put(PeerCalls.CLUSTER_ID, clusterId);
      super.sendHeaders(headers);
    }
  }
}
