package io.tideline.server.cluster;

import com.google.common.net.InetAddresses;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.channel.ConnectTimeoutException;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.JoinResponse;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.server.tls.PeerTransport;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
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
      for (String address : expanded(addresses)) {
        try {
          return ask(address, request, ANSWER_MILLIS);
        } catch (StatusRuntimeException e) {
          Status status = e.getStatus();
          last = failure(address, status);
          lacksMajority |= Joins.NO_LEADER.equals(status.getDescription());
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
            + ". Check that cluster.join names gRPC addresses of running nodes, and that all have certificates of one CA or none has any."
            + " The first nodes of a new cluster need cluster.members, and the file BOOTSTRAP in their data directories or a time in cluster.bootstrap."
            + " Give that permission only if no cluster exists: nodes whose disks are not mounted would found a second one");
  }

  /**
   * Whether a node at these addresses has a catalog that lists the cluster's nodes. Without such a
   * list there are only founders, and Raft makes an empty one wait for the others.
   *
   * <p>The answer is no only once every address has said so or has refused the connection. A silent
   * one, or a name without an address, may hide the nodes that have the data.
   *
   * @throws IOException with a text for the operator if that stays unknown
   */
  public boolean findsCluster(List<String> addresses, JoinRequest request)
      throws IOException, InterruptedException {
    JoinRequest question = request.toBuilder().setConfigured(true).build();
    for (int round = 1; ; round++) {
      List<String> unknown = new ArrayList<>();
      for (String address : expanded(addresses)) {
        try {
          if (ask(address, question, ANSWER_MILLIS).getNodesCount() > 0) {
            return true;
          }
        } catch (StatusRuntimeException e) {
          if (!isRefused(e.getStatus())) {
            unknown.add(failure(address, e.getStatus()));
          }
        }
      }
      if (unknown.isEmpty()) {
        return false;
      }
      String why = "cannot tell whether the cluster exists already: " + String.join("; ", unknown);
      if (round == ROUNDS) {
        throw new IOException(
            why
                + ". This node founds none until each address of cluster.join answers or refuses"
                + " the connection");
      }
      LOG.info("{}", why);
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
  }

  private static boolean isRefused(Status status) {
    return status.getCause() instanceof ConnectException failure
        && !(failure instanceof ConnectTimeoutException);
  }

  /** A name may stand for many nodes, and a channel would reach only the first that listens. */
  private static List<String> expanded(List<String> addresses) {
    return addresses.stream().flatMap(JoinCall::behind).distinct().toList();
  }

  private static Stream<String> behind(String address) {
    int colon = address.lastIndexOf(':');
    try {
      InetAddress[] hosts = InetAddress.getAllByName(address.substring(0, colon));
      return hosts.length == 1
          ? Stream.of(address)
          : Stream.of(hosts)
              .map(host -> InetAddresses.toUriString(host) + address.substring(colon));
    } catch (UnknownHostException reportedByTheCall) {
      return Stream.of(address);
    }
  }

  private static String failure(String address, Status status) {
    String text = address + " says " + status.getCode() + ": " + status.getDescription();
    return status.getCause() instanceof SSLException tls
        ? text + " (" + tls.getMessage() + ")"
        : text;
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
