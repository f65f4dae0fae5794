package io.tideline.server.service.admin;

import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.NodeReload;
import io.tideline.proto.v1.ReloadConfigRequest;
import io.tideline.proto.v1.ReloadConfigResponse;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * AdminService.ReloadConfig. All nodes check their files before any applies one. A node that does
 * not answer holds up no other: it reads its file when it starts.
 */
public final class ConfigCalls {

  /** For each of the two rounds. */
  private static final long PEER_MILLIS_MAX = 5_000;

  /** Reloads this node. */
  public interface Reloader {
    /** What is wrong with the configuration is the result's error; nothing has changed then. */
    NodeReload reload(boolean isDryRun);
  }

  private final Members members;
  private final ClusterNodes cluster;
  private final PeerCalls calls;
  private final Reloader own;

  public ConfigCalls(Members members, ClusterNodes cluster, PeerCalls calls, Reloader own) {
    this.cluster = cluster;
    this.members = members;
    this.calls = calls;
    this.own = own;
  }

  public Reply reload(ReloadConfigRequest request, CallContext context)
      throws InterruptedException {
    if (context.isForwarded()) {
      return Reply.of(
          ReloadConfigResponse.newBuilder().addNodes(own.reload(request.getDryRun())).build());
    }
    Map<String, NodeReload> results = new TreeMap<>();
    List<Member> answering = ask(chosen(request.getNodeId()), true, context, results);
    List<String> mistakes = new ArrayList<>();
    for (NodeReload node : results.values()) {
      if (!node.getError().isEmpty()
          && answering.stream().anyMatch(member -> member.nodeId().equals(node.getNodeId()))) {
        mistakes.add(node.getNodeId() + ": " + node.getError());
      }
    }
    if (!mistakes.isEmpty()) {
      throw Failure.of(
              ErrorReason.ERROR_REASON_CONDITION_FAILED,
              "no node has reloaded, because a configuration is wrong. "
                  + String.join(". ", mistakes))
          .toException();
    }
    if (!request.getDryRun()) {
      ask(answering, false, context, results);
    }
    return Reply.of(ReloadConfigResponse.newBuilder().addAllNodes(results.values()).build());
  }

  private List<Member> chosen(String nodeId) {
    return nodeId.isEmpty() ? members.all() : List.of(cluster.requireNode("node_id", nodeId));
  }

  /** Asks nodes at once, and returns those that answered. */
  private List<Member> ask(
      List<Member> nodes, boolean isDryRun, CallContext context, Map<String, NodeReload> results)
      throws InterruptedException {
    long millis = Math.min(PEER_MILLIS_MAX, context.millisLeft() / 2);
    Broadcast.Outcomes<NodeReload> told =
        Broadcast.ask(nodes, node -> send(node, isDryRun, millis))
            .await()
            .parse(reply -> ReloadConfigResponse.parseFrom(reply).getNodes(0));
    Map<String, NodeReload> answers = told.answers();
    results.putAll(answers);
    for (Broadcast.Failed<?> failed : told.failures()) {
      String nodeId = failed.node().nodeId();
      results.put(nodeId, NodeReload.newBuilder().setNodeId(nodeId).setError(why(failed)).build());
    }
    return nodes.stream().filter(node -> answers.containsKey(node.nodeId())).toList();
  }

  private CompletableFuture<byte[]> send(Member node, boolean isDryRun, long millis) {
    if (node.nodeId().equals(members.self().nodeId())) {
      return CompletableFuture.completedFuture(
          ReloadConfigResponse.newBuilder().addNodes(own.reload(isDryRun)).build().toByteArray());
    }
    return calls.call(
        node,
        AdminServiceGrpc.getReloadConfigMethod(),
        ReloadConfigRequest.newBuilder().setDryRun(isDryRun).build().toByteArray(),
        millis,
        PeerCalls.NO_LIMIT);
  }

  private static String why(Broadcast.Failed<?> failed) {
    return "%s (%s); reload it later, unless it restarts"
        .formatted(failed.why(), failed.status().getCode());
  }
}
