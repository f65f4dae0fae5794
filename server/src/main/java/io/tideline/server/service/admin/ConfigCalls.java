package io.tideline.server.service.admin;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Status;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.NodeReload;
import io.tideline.proto.v1.ReloadConfigRequest;
import io.tideline.proto.v1.ReloadConfigResponse;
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
import java.util.concurrent.ExecutionException;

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
    List<CompletableFuture<byte[]>> replies =
        nodes.stream().map(node -> send(node, isDryRun, millis)).toList();
    List<Member> answering = new ArrayList<>();
    for (int i = 0; i < nodes.size(); i++) {
      String nodeId = nodes.get(i).nodeId();
      try {
        results.put(nodeId, ReloadConfigResponse.parseFrom(replies.get(i).get()).getNodes(0));
        answering.add(nodes.get(i));
      } catch (ExecutionException | InvalidProtocolBufferException e) {
        results.put(nodeId, NodeReload.newBuilder().setNodeId(nodeId).setError(why(e)).build());
      }
    }
    return answering;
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

  private static String why(Exception failure) {
    Status.Code code = Status.fromThrowable(failure).getCode();
    return code == Status.Code.UNIMPLEMENTED
        ? "it runs a version without reloads; restart it instead"
        : "it does not answer (" + code + "); reload it later, unless it restarts";
  }
}
