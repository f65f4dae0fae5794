package io.tideline.tools.node;

import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TlsOptions;
import io.tideline.lsm.fs.OwnerOnly;
import io.tideline.server.tls.CertificateFolder;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Server processes on this machine that are one cluster, or one node on its own: {@code node-1}
 * with its data in {@code DIR/node-1/data} and its output in {@code DIR/node-1.log}, and so on.
 *
 * <p>Threading: confined, but for what only reads. Lifetime: {@link #close} kills what runs.
 */
public final class LocalCluster implements AutoCloseable {

  /**
   * Where the nodes' processes run.
   *
   * @param addresses one per node; the IP address that it listens on
   * @param prefixes one per node; what its command line begins with, often nothing
   */
  public record Hosts(List<String> addresses, List<List<String>> prefixes) {

    public Hosts {
      addresses = List.copyOf(addresses);
      prefixes = List.copyOf(prefixes);
    }

    /** All on loopback. */
    public static Hosts loopback(int nodes) {
      return new Hosts(
          IntStream.range(0, nodes).mapToObj(i -> "127.0.0.1").toList(),
          IntStream.range(0, nodes).mapToObj(i -> List.<String>of()).toList());
    }
  }

  /**
   * Starts wait for a majority, elections and replay: seconds; with a thousand partitions on a busy
   * machine a minute or two.
   */
  private static final Duration READY_MAX = Duration.ofMinutes(5);

  private final JavaLaunch launch;
  private final Path directory;
  private final Hosts hosts;
  private final List<String> settings;
  private final LongSupplier nanoClock;
  private final List<NodePorts> ports;
  private final @Nullable NodeProcess[] processes;
  private final long[] startNanos;

  /** Whether each node is to join the others if it has no data. */
  private final boolean[] joins;

  /** Of the nodes that run another program than {@link #launch}. */
  private final Map<Integer, JavaLaunch> installed = new HashMap<>();

  /** The folder of {@code tideline certs}; null for open nodes. */
  private @Nullable Path certificates;

  /** Settings of single nodes, by node and key. */
  private final Map<Integer, Map<String, String>> ownSettings = new HashMap<>();

  private boolean hasGateways;

  /**
   * @param ports one triple per node; must stay the same over the life of the directory
   * @param settings of every node, each "key=value", beside identity, members and ports
   */
  public LocalCluster(
      JavaLaunch launch,
      Path directory,
      Hosts hosts,
      List<NodePorts> ports,
      List<String> settings,
      LongSupplier nanoClock)
      throws IOException {
    this.launch = launch;
    this.directory = directory;
    this.hosts = hosts;
    this.ports = List.copyOf(ports);
    this.settings = List.copyOf(settings);
    this.nanoClock = nanoClock;
    this.processes = new NodeProcess[hosts.addresses().size()];
    this.startNanos = new long[processes.length];
    this.joins = new boolean[processes.length];
    for (int i = 0; i < size(); i++) {
      OwnerOnly.close(Files.createDirectories(home(i)));
    }
  }

  /**
   * Has nodes that start from now on use TLS, and clients call as the administrator.
   *
   * @param folder of {@code tideline certs}, with those of all nodes
   */
  public void useCertificates(Path folder) {
    certificates = folder;
  }

  /** Has nodes that start from now on open a Tablestore port. */
  void useGateways() {
    hasGateways = true;
  }

  /** How nodes are started, unless another program is installed on them. */
  public JavaLaunch launch() {
    return launch;
  }

  /** Has a node run this program from its next start on. */
  public void install(int node, JavaLaunch program) {
    installed.put(node, program);
  }

  /** Gives one node a setting from its next start on. */
  public void set(int node, String key, String value) {
    ownSettings.computeIfAbsent(node, _ -> new HashMap<>()).put(key, value);
  }

  /** A client that has no address yet, with the credentials that the nodes need. */
  public TidelineClientBuilder client() {
    TidelineClientBuilder client = TidelineClient.builder();
    return certificates == null
        ? client
        : client.tls(TlsOptions.folder(CertificateFolder.adminFolder(certificates)));
  }

  public int size() {
    return processes.length;
  }

  /** Where each node takes calls. */
  public List<String> endpoints() {
    return IntStream.range(0, size()).mapToObj(this::endpoint).toList();
  }

  /** A client of all nodes; the caller closes it. */
  public TidelineClient connect(Duration deadline) {
    return client().addresses(endpoints().toArray(String[]::new)).deadline(deadline).build();
  }

  /** Where a node takes calls. */
  public String endpoint(int node) {
    return hosts.addresses().get(node) + ":" + ports.get(node).grpc();
  }

  /** Where a node tells its metrics. */
  public String httpEndpoint(int node) {
    return hosts.addresses().get(node) + ":" + ports.get(node).http();
  }

  /** What the cluster calls a node. */
  public static String nodeId(int node) {
    return "node-" + (node + 1);
  }

  /** A node's directory. */
  public Path home(int node) {
    return directory.resolve(nodeId(node));
  }

  /** A node's data directory. */
  public Path data(int node) {
    return home(node).resolve("data");
  }

  /** A node's output. */
  public Path log(int node) {
    return directory.resolve(nodeId(node) + ".log");
  }

  /** Process id of a node that was started. */
  public long pid(int node) {
    return running(node).pid();
  }

  /** Begins to start a node without data, which has left the cluster and is to join it again. */
  public void join(int node) throws IOException {
    joins[node] = true;
    start(node);
  }

  /** Begins to start a node. */
  public void start(int node) throws IOException {
    List<String> arguments = new ArrayList<>(List.of("server", "--data", data(node).toString()));
    arguments.add("--parent");
    arguments.add(Long.toString(ProcessHandle.current().pid()));
    List<String> all = new ArrayList<>(place(node, hosts, ports));
    if (joins[node]) {
      all.add(
          "cluster.join="
              + endpoints().stream()
                  .filter(other -> !other.equals(endpoint(node)))
                  .collect(Collectors.joining(",")));
    }
    if (certificates != null) {
      all.add("tls.directory=" + CertificateFolder.nodeFolder(certificates, nodeId(node)));
    }
    if (hasGateways) {
      all.add(DevGateway.setting(node, ports.get(node).grpc()));
    }
    ownSettings.getOrDefault(node, Map.of()).forEach((key, value) -> all.add(key + "=" + value));
    all.addAll(settings);
    for (String setting : all) {
      arguments.add("--set");
      arguments.add(setting);
    }
    startNanos[node] = nanoClock.getAsLong();
    processes[node] = NodeProcess.start(launchOf(node), arguments, log(node));
  }

  /** The settings, each "key=value", that tell a node who and where it is, and the others are. */
  public static List<String> place(int node, Hosts hosts, List<NodePorts> ports) {
    List<String> settings = new ArrayList<>();
    settings.add("node.id=" + nodeId(node));
    if (hosts.addresses().size() > 1) {
      settings.add("cluster.members=" + members(hosts.addresses().size(), hosts, ports));
    }
    settings.add("network.bind_address=" + hosts.addresses().get(node));
    if (!InetAddress.ofLiteral(hosts.addresses().get(node)).isLoopbackAddress()) {
      // Other addresses are those of a private network here.
      settings.add("security.mode=open");
    }
    settings.add("grpc.port=" + ports.get(node).grpc());
    settings.add("raft.port=" + ports.get(node).raft());
    settings.add("http.port=" + ports.get(node).http());
    return settings;
  }

  /** The value of {@code cluster.members} that names the first so many nodes. */
  public static String members(int count, Hosts hosts, List<NodePorts> ports) {
    return IntStream.range(0, count)
        .mapToObj(
            i ->
                "node-%d=%s:%d/%d"
                    .formatted(
                        i + 1, hosts.addresses().get(i), ports.get(i).raft(), ports.get(i).grpc()))
        .collect(Collectors.joining(","));
  }

  private JavaLaunch launchOf(int node) {
    JavaLaunch program = installed.getOrDefault(node, launch);
    List<String> prefix = hosts.prefixes().get(node);
    if (prefix.isEmpty()) {
      return program;
    }
    List<String> options = new ArrayList<>(prefix.subList(1, prefix.size()));
    options.add(program.java().toString());
    options.addAll(program.jvmOptions());
    return new JavaLaunch(
        Path.of(prefix.getFirst()), options, program.classPath(), program.mainClass());
  }

  /** Starts all nodes at once; returns once each answers, with how long the last one took. */
  public Duration startAll() throws IOException {
    return startAll(node -> {});
  }

  /** The same, and tells of each node that answers. */
  Duration startAll(IntConsumer serves) throws IOException {
    for (int i = 0; i < size(); i++) {
      start(i);
    }
    Duration longest = Duration.ZERO;
    for (int i = 0; i < size(); i++) {
      Duration took = awaitServing(i);
      serves.accept(i);
      longest = took.compareTo(longest) > 0 ? took : longest;
    }
    return longest;
  }

  /**
   * Returns once a node answers, which it does when its partitions have been opened.
   *
   * @return how long that took, from the start of its process
   * @throws ToolException if it ends or does not answer in time
   */
  public Duration awaitServing(int node) throws IOException {
    NodeProcess process = running(node);
    // Not from its start: it may have run for hours, and been cut off a moment ago.
    long due = nanoClock.getAsLong() + READY_MAX.toNanos();
    if (!process.awaitAnswer(client(), endpoint(node), () -> nanoClock.getAsLong() - due > 0)) {
      throw notReady(node, process);
    }
    return sinceStart(node);
  }

  private Duration sinceStart(int node) {
    return Duration.ofNanos(nanoClock.getAsLong() - startNanos[node]);
  }

  private ToolException notReady(int node, NodeProcess process) throws IOException {
    return new ToolException(
            ExitCode.FAILED,
            nodeId(node)
                + (process.isAlive()
                    ? " does not serve within " + READY_MAX.toSeconds() + " s"
                    : " ended with exit code " + process.exitCode())
                + process.endOfLog(),
            "Its log is " + log(node) + "; 'tideline doctor' checks this machine.")
        .inLines();
  }

  private NodeProcess running(int node) {
    NodeProcess process = processes[node];
    if (process == null) {
      throw new IllegalStateException("node " + node + " was not started");
    }
    return process;
  }

  public boolean isAlive(int node) {
    return processes[node] != null && running(node).isAlive();
  }

  /** Nodes that were started, and whose process has ended. */
  public List<Integer> dead() {
    return IntStream.range(0, size())
        .filter(i -> processes[i] != null && !running(i).isAlive())
        .boxed()
        .toList();
  }

  /** Leaves the nodes running when this process ends, unless they are stopped before. */
  public void release() {
    for (int i = 0; i < size(); i++) {
      running(i).release();
    }
  }

  /** As {@code kill -9}; returns when the process is gone. */
  public void kill(int node) throws IOException, InterruptedException {
    running(node).kill();
  }

  /** Asks a node to stop; returns when it has, or was killed after {@code timeout}. */
  public void stop(int node, Duration timeout) throws IOException, InterruptedException {
    var _ = running(node).stop(timeout);
  }

  @Override
  public void close() throws IOException {
    try {
      for (NodeProcess process : processes) {
        if (process != null && process.isAlive()) {
          process.kill();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
