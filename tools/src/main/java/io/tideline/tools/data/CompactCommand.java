package io.tideline.tools.data;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.NodeCompaction;
import io.tideline.client.NodeCompaction.State;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Takes a store's removed data off the disks of all nodes. */
@Command(
    name = "compact",
    description = {
      "Take recalled, deleted, trimmed and expired data off the disks of all nodes now.",
      "The store serves meanwhile. If you interrupt the command, the nodes go on."
    },
    footer = {
      "",
      "Examples:",
      "  tideline store compact inbox",
    })
public final class CompactCommand implements Callable<Integer> {

  /** Most waits are shorter, and not worth a line. */
  private static final long WAIT_TOLD_NANOS = 3_000_000_000L;

  /** What a node has been waiting for, and since when. */
  private record Wait(String detail, long sinceNanos, boolean isTold) {}

  private final ToolContext context;
  private final Map<String, Wait> waits = new HashMap<>();

  @Mixin private StoreTarget target;

  public CompactCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    Output output = target.output(context);
    List<NodeCompaction> nodes;
    try (TidelineClient client = target.connect();
        Progress progress = new Progress(context, "compact", "replicas")) {
      nodes = client.admin().compact(target.store(), now -> show(now, progress, output));
    }
    List<NodeCompaction> missed = nodes.stream().filter(n -> n.state() != State.DONE).toList();
    output.done(lines(nodes, missed), json(nodes, missed.isEmpty()));
    return ExitCode.okIf(missed.isEmpty());
  }

  private void show(List<NodeCompaction> nodes, Progress progress, Output output) {
    long now = context.nanoClock().getAsLong();
    int done = 0;
    int all = 0;
    for (NodeCompaction node : nodes) {
      if (node.state() != State.NOT_REACHED) {
        done += node.replicasDone();
        all += node.replicas();
      }
      Wait wait = waits.get(node.nodeId());
      if (node.state() != State.RUNNING || node.detail().isEmpty()) {
        waits.remove(node.nodeId());
      } else if (wait == null || !wait.detail.equals(node.detail())) {
        waits.put(node.nodeId(), new Wait(node.detail(), now, false));
      } else if (!wait.isTold && now - wait.sinceNanos >= WAIT_TOLD_NANOS) {
        waits.put(node.nodeId(), new Wait(wait.detail, wait.sinceNanos, true));
        progress.interject(() -> output.warn(node.nodeId() + " waits: " + node.detail() + "."));
      }
    }
    progress.update(done, all == 0 ? -1 : (double) done / all);
  }

  private List<String> lines(List<NodeCompaction> nodes, List<NodeCompaction> missed) {
    List<String> lines = new ArrayList<>();
    int reached = nodes.size() - missed.size();
    lines.add(
        "Compacted store %s on %s: %s freed, %s written."
            .formatted(
                target.store(),
                (missed.isEmpty() ? "" : reached + " of ")
                    + nodes.size()
                    + (nodes.size() == 1 ? " node" : " nodes"),
                Humans.size(nodes.stream().mapToLong(NodeCompaction::bytesFreed).sum()),
                Humans.size(nodes.stream().mapToLong(NodeCompaction::bytesWritten).sum())));
    for (NodeCompaction node : missed) {
      lines.add(
          "Not reached: %s, with %s: %s."
              .formatted(
                  node.nodeId(),
                  node.partitionIds().isEmpty()
                      ? "no replica"
                      : "replicas of partitions " + node.partitionIds(),
                  node.detail()));
    }
    if (!missed.isEmpty()) {
      lines.add("Removed data may remain there. Run the command again when all nodes serve.");
    }
    return lines;
  }

  private ObjectNode json(List<NodeCompaction> nodes, boolean isComplete) {
    ObjectNode json =
        Json.object()
            .put("name", target.store())
            .put("complete", isComplete)
            .put("bytes_freed", nodes.stream().mapToLong(NodeCompaction::bytesFreed).sum())
            .put("bytes_written", nodes.stream().mapToLong(NodeCompaction::bytesWritten).sum());
    ArrayNode all = json.putArray("nodes");
    for (NodeCompaction node : nodes) {
      ObjectNode one =
          all.addObject()
              .put("node_id", node.nodeId())
              .put("state", node.state().name())
              .put("bytes_freed", node.bytesFreed())
              .put("bytes_written", node.bytesWritten())
              .put("detail", node.detail());
      node.partitionIds().forEach(one.putArray("partition_ids")::add);
    }
    return json;
  }
}
