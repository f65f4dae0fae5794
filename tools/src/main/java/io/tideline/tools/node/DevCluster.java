package io.tideline.tools.node;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.server.console.ConsoleAddress;
import io.tideline.server.tls.CertificateFolder;
import io.tideline.tools.certs.Issuing;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.FileTrees;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.PathHint;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** {@code tideline dev --nodes 3}: several nodes for development, each a process of its own. */
final class DevCluster {

  private static final String HEAP = "512m";

  private static final Duration STOP_MAX = Duration.ofSeconds(20);
  private static final long LOOK_MILLIS = 500;

  private final ToolContext context;
  private final Output output;
  private final Path directory;
  private final boolean ephemeral;
  private final boolean secure;
  private final LocalCluster cluster;

  DevCluster(
      ToolContext context,
      Output output,
      String mainClass,
      Path directory,
      boolean ephemeral,
      boolean secure,
      int nodes,
      List<String> settings)
      throws IOException {
    this.context = context;
    this.output = output;
    this.directory = directory.toAbsolutePath();
    this.ephemeral = ephemeral;
    this.secure = secure;
    Path certificates = DevDirectory.certificates(this.directory);
    if (secure) {
      Issuing.forLoopback(
          IntStream.range(0, nodes).mapToObj(LocalCluster::nodeId).toList(), certificates, context);
    }
    this.cluster =
        new LocalCluster(
            launch(mainClass, nodes),
            this.directory,
            LocalCluster.Hosts.loopback(nodes),
            NodePorts.kept(DevDirectory.portsFile(directory), nodes),
            settings,
            context.nanoClock());
    cluster.useGateways();
    if (secure) {
      cluster.useCertificates(certificates);
    }
  }

  /** Nodes that share processors start a third sooner if their JVMs do little beside them. */
  private static JavaLaunch launch(String mainClass, int nodes) {
    JavaLaunch launch = JavaLaunch.likeThisProcess(mainClass, HEAP);
    return nodes > Runtime.getRuntime().availableProcessors()
        ? launch.withQuickCompiler().withSerialCollector()
        : launch;
  }

  /** Runs until this process is told to stop, or no node is left. */
  void run() throws IOException, InterruptedException {
    try {
      output.note("Starting " + cluster.size() + " nodes; their logs are in " + directory + " ...");
      var _ = cluster.startAll(node -> output.note("  " + LocalCluster.nodeId(node) + " serves"));
    } catch (IOException | RuntimeException e) {
      cluster.close();
      throw e;
    }
    cluster.release();
    Runtime.getRuntime().addShutdownHook(new Thread(this::stop, "tideline-dev-stop"));
    greet();
    Set<Integer> told = new HashSet<>();
    while (told.size() < cluster.size()) {
      for (int node : cluster.dead()) {
        if (told.add(node)) {
          context
              .err()
              .println("node-" + (node + 1) + " has ended; its log is " + cluster.log(node) + ".");
        }
      }
      TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
    }
    throw new ToolException(
        ExitCode.SOFTWARE, "no node is left", "The logs in " + directory + " show why.");
  }

  /** All at once: a majority that stops leaves nobody to hand leaderships to. */
  private void stop() {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < cluster.size(); i++) {
        int node = i;
        threads.execute(
            () -> {
              try {
                cluster.stop(node, STOP_MAX);
              } catch (IOException e) {
                context.err().println("node-" + (node + 1) + " did not stop: " + e);
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            });
      }
    }
    if (ephemeral) {
      FileTrees.deleteTreeAtLast(directory, context);
    }
  }

  private String console(int node) {
    return ConsoleAddress.of(cluster.httpEndpoint(node), secure);
  }

  private void greet() throws IOException {
    ObjectNode json = Json.object();
    json.put("directory", directory.toString());
    ArrayNode nodes = json.putArray("nodes");
    StringBuilder text = new StringBuilder("A cluster of " + cluster.size() + " nodes serves:\n");
    List<String> gateways = new ArrayList<>();
    for (int i = 0; i < cluster.size(); i++) {
      ObjectNode node = nodes.addObject();
      node.put("node", "node-" + (i + 1))
          .put("endpoint", cluster.endpoint(i))
          .put("http", cluster.httpEndpoint(i))
          .put("console", console(i))
          .put("pid", cluster.pid(i))
          .put("data", cluster.data(i).toString())
          .put("log", cluster.log(i).toString());
      Optional<String> gateway =
          DevGateway.address(cluster.data(i)).map(it -> DevGateway.endpoint(it, secure));
      gateway.ifPresent(it -> node.put("tablestore", it));
      gateway.ifPresent(gateways::add);
      text.append(
          "  node-%d  %s  pid %d  data %s  log %s%n"
              .formatted(
                  i + 1, cluster.endpoint(i), cluster.pid(i), cluster.data(i), cluster.log(i)));
    }
    text.append("Console: " + console(0) + "\n")
        .append("  also on the other nodes: ")
        .append(
            IntStream.range(1, cluster.size())
                .mapToObj(this::console)
                .collect(Collectors.joining(" ")))
        .append('\n');
    if (!gateways.isEmpty()) {
      text.append(DevGateway.line(gateways, secure)).append('\n');
    }
    String first = EndpointHint.option(cluster.endpoint(0));
    String second = EndpointHint.option(cluster.endpoint(1));
    text.append("\nIn another terminal:\n");
    PathHint.lines().forEach(line -> text.append(line).append('\n'));
    EndpointHint.lines(context.environment()).forEach(line -> text.append(line).append('\n'));
    if (secure) {
      Path admin = CertificateFolder.adminFolder(DevDirectory.certificates(directory));
      json.put("certs", admin.toString());
      text.append(
          "  tideline login " + String.join(",", cluster.endpoints()) + " --certs " + admin + "\n");
    }
    text.append("  tideline store create inbox --id user:string --ttl 14d" + first + "\n")
        .append("  tideline timeline append inbox ana --field text=hello" + first + "\n")
        .append("  tideline timeline scan inbox ana" + second + "\n")
        .append("  tideline partition list" + second + "\n")
        .append("  kill -9 " + cluster.pid(0) + " && tideline cluster health" + second + "\n");
    if (secure) {
      ConsoleHint.signIn(second).forEach(line -> text.append(line).append('\n'));
    }
    text.append("\nCtrl-C stops all of them" + (ephemeral ? " and removes their data." : "."));
    output.done(text.toString().lines().toList(), json);
  }
}
