package io.tideline.client;

import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.CompactStoreRequest;
import io.tideline.proto.v1.CompactStoreResponse;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Repeats CompactStore until no node works any more. Each call waits a moment on the nodes. */
final class StoreCompaction {

  private StoreCompaction() {}

  static List<NodeCompaction> run(
      Caller caller, CallSettings settings, String store, Consumer<List<NodeCompaction>> progress) {
    CompactStoreRequest.Builder request = CompactStoreRequest.newBuilder().setStore(store);
    Map<String, NodeCompaction> done = new TreeMap<>();
    while (true) {
      CompactStoreResponse reply =
          Caller.await(
              caller.call(
                  AdminServiceGrpc.getCompactStoreMethod(),
                  request.build(),
                  WriteKind.READ,
                  "",
                  settings),
              false);
      request.setRequestId(reply.getRequestId());
      // A node that was done stays so, whatever becomes of it afterwards.
      List<NodeCompaction> nodes =
          reply.getNodesList().stream()
              .map(node -> done.getOrDefault(node.getNodeId(), fromWire(node)))
              .toList();
      nodes.stream()
          .filter(node -> node.state() == NodeCompaction.State.DONE)
          .forEach(node -> done.put(node.nodeId(), node));
      progress.accept(nodes);
      if (nodes.stream().noneMatch(node -> node.state() == NodeCompaction.State.RUNNING)) {
        return nodes;
      }
    }
  }

  private static NodeCompaction fromWire(io.tideline.proto.v1.NodeCompaction node) {
    NodeCompaction.State state =
        switch (node.getState()) {
          case STATE_RUNNING -> NodeCompaction.State.RUNNING;
          case STATE_DONE -> NodeCompaction.State.DONE;
          case STATE_NOT_REACHED, STATE_UNSPECIFIED, UNRECOGNIZED ->
              NodeCompaction.State.NOT_REACHED;
        };
    return new NodeCompaction(
        node.getNodeId(),
        state,
        node.getPartitionIdsList(),
        node.getReplicas(),
        node.getReplicasDone(),
        node.getBytesFreed(),
        node.getBytesWritten(),
        node.getDetail());
  }
}
