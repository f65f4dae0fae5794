package io.tideline.server.cluster;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.JoinResponse;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.server.tls.PeerTransport;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks running nodes to be taken into their cluster, before this one knows any of them. */
public final class JoinCall {

  /** An election and what follows it. */
  private static final long ANSWER_MILLIS = 10_000;

  /** For a node that only asks: it is answered from memory, and others may not run yet. */
  private static final long QUESTION_MILLIS = 500;

  /** A new connection and a read of the catalog, also over a slow line. Nobody waits for it. */
  private static final long DISMISSAL_MILLIS = 3_000;

  /** Who starts the node wants to know soon that the addresses are wrong. */
  private static final long ROUNDS = 30;

  private static final long PAUSE_MILLIS = 1_000;
  private static final Logger LOG = LoggerFactory.getLogger(JoinCall.class);

  private final PeerTransport transport;

  public JoinCall(PeerTransport transport) {
    this.transport = transport;
  }

  /**
   * Asks one address after the other, again and again.
   *
   * @param addresses gRPC addresses, {@code host:port}
   * @throws IOException with a text for the operator if the node cannot join, or nobody answers
   */
  public JoinResponse ask(List<String> addresses, JoinRequest request)
      throws IOException, InterruptedException {
    String last = "";
    boolean lacksMajority = false;
    for (int round = 0; round < ROUNDS; round++) {
      for (String address : addresses) {
        try {
          return ask(address, request, ANSWER_MILLIS);
        } catch (StatusRuntimeException e) {
          Status status = e.getStatus();
          last = address + " says " + status.getCode() + ": " + status.getDescription();
          lacksMajority |= Joins.NO_LEADER.equals(status.getDescription());
          if (status.getCause() instanceof SSLException tls) {
            last += " (" + tls.getMessage() + ")";
          }
          if (status.getCode() == Status.Code.FAILED_PRECONDITION) {
            throw new IOException("cannot join the cluster: " + status.getDescription(), e);
          }
          LOG.info("not joined yet: {}", last);
        }
      }
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
    if (lacksMajority) {
      throw new IOException(
          "the cluster cannot accept this node, because its catalog has no majority. Start the"
              + " nodes that are down. "
              + Joins.IF_MOST_DISKS_ARE_LOST
              + "; then start this node again");
    }
    throw new IOException(
        "no node of the cluster accepted this node: "
            + last
            + ". Check that cluster.join names gRPC addresses of running nodes, and that all have certificates of one CA or none has any");
  }

  /**
   * Asks each address once whether nodes have joined the cluster or left it since it was
   * configured. Empty if nobody knows of any.
   */
  public Optional<JoinResponse> askOnce(List<String> addresses, JoinRequest request) {
    for (String address : addresses) {
      try {
        JoinResponse answer =
            ask(address, request.toBuilder().setConfigured(true).build(), QUESTION_MILLIS);
        if (answer.getNodesCount() > 0) {
          return Optional.of(answer);
        }
      } catch (StatusRuntimeException e) {
        LOG.debug("{} does not say who is in the cluster", address, e);
      }
    }
    return Optional.empty();
  }

  /** Asks each address once, until a node of its cluster says why the asking one must stop. */
  public Optional<String> dismissal(List<String> addresses, JoinRequest question) {
    String clusterId = question.getClusterId();
    for (String address : addresses) {
      try {
        JoinResponse answer = ask(address, question, DISMISSAL_MILLIS);
        if (answer.getClusterId().equals(clusterId) && !answer.getDismissal().isEmpty()) {
          return Optional.of(answer.getDismissal());
        }
      } catch (StatusRuntimeException e) {
        LOG.debug("{} does not say whether this node is a member", address, e);
      }
    }
    return Optional.empty();
  }

  /** The id of the cluster of each node that answers, by its address. */
  public Map<String, String> clustersOf(List<String> addresses) {
    JoinRequest question = JoinRequest.newBuilder().setConfigured(true).build();
    Map<String, String> clusters = new TreeMap<>();
    for (String address : addresses) {
      try {
        clusters.put(address, ask(address, question, QUESTION_MILLIS).getClusterId());
      } catch (StatusRuntimeException e) {
        LOG.debug("{} does not say of which cluster it is", address, e);
      }
    }
    return clusters;
  }

  private JoinResponse ask(String address, JoinRequest request, long millis) {
    ManagedChannel channel = transport.toAnyNode(address).build();
    try {
      return ReplicaServiceGrpc.newBlockingStub(channel)
          .withDeadlineAfter(millis + transport.handshakeMillis(), TimeUnit.MILLISECONDS)
          .join(request);
    } finally {
      channel.shutdownNow();
    }
  }
}
