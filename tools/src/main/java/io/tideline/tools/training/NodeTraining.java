package io.tideline.tools.training;

import static io.tideline.tools.training.CommandTraining.command;

import io.tideline.client.AppendItem;
import io.tideline.client.Message;
import io.tideline.client.PartitionInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TidelineServer;
import io.tideline.tools.chat.ChatGenerator;
import io.tideline.tools.chat.ChatShape;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** A node on its own and a cluster, in this process, with what is done to them. */
final class NodeTraining {

  /** Enough to take the usual paths of an import; a second or two. */
  private static final int MESSAGES = 3_000;

  private static final ChatShape CHAT = new ChatShape(50, 40, 0.5, 5);

  private static final int NODES = 3;

  /** Ten times what a slow machine needs. */
  static final Duration START_MAX = Duration.ofMinutes(1);

  private static final String STORE = "replicated";

  private NodeTraining() {}

  static void run(Path directory) throws Exception {
    alone(directory);
    together(directory);
  }

  private static void alone(Path directory) throws Exception {
    try (TidelineServer server =
        TidelineServer.start(TrainingNode.config(directory.resolve("data"), 0))) {
      String endpoint = server.info().address().grpcAddress();
      command(endpoint, "import", chat(directory).toString());
      CommandTraining.useEveryDay(endpoint);
      MessengerTraining.run(endpoint);
    }
  }

  private static Path chat(Path directory) throws IOException {
    ChatGenerator generator = new ChatGenerator(1, CHAT);
    List<String> lines = new ArrayList<>();
    for (int i = 0; i < MESSAGES; i++) {
      lines.add(generator.next().toJson());
    }
    return Files.write(directory.resolve("chat.jsonl"), lines);
  }

  private static void together(Path directory) throws Exception {
    LocalCluster.Hosts hosts = LocalCluster.Hosts.loopback(NODES);
    List<NodePorts> ports = NodePorts.free(NODES);
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("training-", 0).factory())) {
      // Each start waits for a majority.
      List<Future<TidelineServer>> starts = new ArrayList<>();
      for (int i = 0; i < NODES; i++) {
        NodeConfig config =
            NodeConfig.defaults()
                .with(LocalCluster.place(i, hosts, ports).toArray(String[]::new))
                .with("node.data_directory=" + directory.resolve(LocalCluster.nodeId(i)));
        starts.add(threads.submit(() -> TidelineServer.start(config)));
      }
      List<TidelineServer> servers = new ArrayList<>();
      try {
        for (Future<TidelineServer> start : starts) {
          servers.add(start.get(START_MAX.toSeconds(), TimeUnit.SECONDS));
        }
        reshape(servers.getFirst().info().address().grpcAddress(), threads);
      } finally {
        starts.forEach(start -> start.cancel(true));
        // All at once: a majority that stops leaves nobody to hand leaderships to.
        servers.forEach(server -> threads.execute(server::close));
      }
    }
  }

  /** Writers wait during a split or a merge, also for the classes that a node's first one loads. */
  private static void reshape(String endpoint, ExecutorService threads) throws Exception {
    command(endpoint, "store", "create", STORE, "--id", "user:string", "--replicas", "3");
    AtomicBoolean writing = new AtomicBoolean(true);
    try (TidelineClient client = TidelineClient.builder().addresses(endpoint).build()) {
      List<Future<?>> writers = new ArrayList<>();
      for (String user : List.of("ana", "bob", "yan", "zoe")) {
        writers.add(threads.submit(() -> write(client, user, writing)));
      }
      try {
        command(endpoint, "partition", "split", partitions(client).getFirst(), "--at", "m");
        List<String> parts = partitions(client);
        command(endpoint, "partition", "transfer-leader", parts.getFirst());
        command(endpoint, "partition", "merge", parts.getFirst(), parts.getLast());
      } finally {
        writing.set(false);
      }
      for (Future<?> writer : writers) {
        writer.get();
      }
    }
  }

  private static List<String> partitions(TidelineClient client) {
    return client.stores().describe(STORE).partitions().stream()
        .map(PartitionInfo::partitionId)
        .map(String::valueOf)
        .toList();
  }

  private static void write(TidelineClient client, String user, AtomicBoolean writing) {
    AppendItem item =
        AppendItem.of(TimelineKey.of(STORE, user), Message.builder().put("text", "hi").build());
    for (long number = 1; writing.get(); number++) {
      var _ = client.append(item.withMessageKey(Long.toString(number)));
    }
  }
}
