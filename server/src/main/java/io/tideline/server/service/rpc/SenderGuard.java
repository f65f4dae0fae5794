package io.tideline.server.service.rpc;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.NodeReport;
import io.tideline.proto.internal.v1.TellTimeRequest;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import io.tideline.server.tls.CertificateIdentity;
import io.tideline.server.tls.Certificates;
import io.tideline.server.tls.NodeTls;
import io.tideline.server.tls.RemovedNodes;
import javax.net.ssl.SSLSession;

/**
 * Refuses a request of {@code ReplicaService} that names another sender than the caller's
 * certificate does. Else one node could move another's address, replace its data or tell its load.
 */
public final class SenderGuard implements ServerInterceptor {

  private final NodeTls tls;

  public SenderGuard(NodeTls tls) {
    this.tls = tls;
  }

  /** Empty if it names none. */
  private static String senderOf(Object request) {
    return switch (request) {
      case TellTimeRequest time -> time.getNodeId();
      case JoinRequest join -> join.getNode().getNodeId();
      case NodeReport report -> report.getNodeId();
      default -> "";
    };
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      private boolean isRefused;

      @Override
      public void onMessage(Q request) {
        if (!isRefused) {
          isRefused = refuses(call, senderOf(request)) || refusesReturn(call, request);
        }
        if (!isRefused) {
          super.onMessage(request);
        }
      }

      @Override
      public void onHalfClose() {
        if (!isRefused) {
          super.onHalfClose();
        }
      }
    };
  }

  /** A removed node may ask whether it is a member, but not become one again with its old key. */
  private boolean refusesReturn(ServerCall<?, ?> call, Object request) {
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    if (!(request instanceof JoinRequest join)
        || join.getServing()
        || join.getStarting()
        || join.getConfigured()
        || session == null
        || !(CertificateIdentity.of(session).orElseThrow()
            instanceof CertificateIdentity.Node holder)) {
      return false;
    }
    long issued = Certificates.issueTimeMillis(Certificates.ofPeer(session));
    if (!tls.removed().cover(holder.nodeId(), issued)) {
      return false;
    }
    call.close(
        Status.FAILED_PRECONDITION.withDescription(RemovedNodes.refusal(holder.nodeId())),
        new Metadata());
    return true;
  }

  /** A call without TLS has come so far only as that of a node that is still open. */
  private boolean refuses(ServerCall<?, ?> call, String sender) {
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    if (sender.isEmpty()
        || session == null
        || !(CertificateIdentity.of(session).orElseThrow()
            instanceof CertificateIdentity.Node holder)
        || holder.covers(sender)) {
      return false;
    }
    String claimed = Texts.shorten(sender, Limits.ERROR_VALUE_CHARS_MAX);
    tls.posed(holder, claimed);
    call.close(
        Status.PERMISSION_DENIED.withDescription(
            "the request is from %s, but the certificate is of %s; give each node its own folder as tls.directory"
                .formatted(claimed, holder)),
        new Metadata());
    return true;
  }
}
