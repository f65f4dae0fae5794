package io.tideline.server.node;

import com.google.common.net.HostAndPort;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.NodeDescriptor;
import io.tideline.proto.v1.SetBalanceRequest;
import io.tideline.server.FreePorts;
import io.tideline.server.Transient;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.courier.Courier;
import io.tideline.server.tls.TestCertificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * Whole nodes of one cluster in this process; node i is named {@code n} and i + 1.
 *
 * <p>They have the election timeout of production, so a pause of the machine costs no leader. New
 * groups elect at once, and a node that is stopped hands over. Only a leader that has lost its
 * majority stays for the whole timeout.
 */
public final class TestCluster implements AutoCloseable {

  /** What a node runs on. */
  public record Machine(InstantSource clock, MonotonicClock monotonic, FileSystem disk) {}

  private static final long START_SECONDS = 60;

  /** Few, so that whatever keeps a place for ever on a connection that others need is found. */
  private static final int CALLS_PER_CONNECTION = 100;

  private final Path directory;
  private final List<NodeConfig> configs = new CopyOnWriteArrayList<>();
  private final Map<Integer, TestNode> nodes = new ConcurrentHashMap<>();
  private final Map<Integer, AtomicLong> clocksAhead = new ConcurrentHashMap<>();

  /** Virtual threads that initialise the same classes can pin all carriers, and deadlock. */
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofPlatform().daemon().factory());

  private final IntFunction<Machine> machines;
  private final boolean isOnThisMachine;
  private UnaryOperator<Courier> couriers = UnaryOperator.identity();

  private TestCluster(
      Path directory, int size, @Nullable IntFunction<Machine> machines, String... settings)
      throws Exception {
    this.directory = directory;
    this.isOnThisMachine = machines == null;
    this.machines = isOnThisMachine ? this::thisMachine : machines;
    List<Integer> ports = new ArrayList<>();
    List<String> members = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      int raft = FreePorts.take();
      int grpc = FreePorts.take();
      ports.addAll(List.of(raft, grpc));
      String host = i == 0 ? "127.0.0.1" : "localhost";
      members.add("n" + (i + 1) + "=" + host + ":" + raft + "/" + grpc);
    }
    for (int i = 0; i < size; i++) {
      String name = "n" + (i + 1);
      configs.add(
          TestNode.config(directory.resolve(name))
              .with(
                  "node.id=" + name,
                  "cluster.members=" + String.join(",", members),
                  "raft.port=" + ports.get(2 * i),
                  "grpc.port=" + ports.get(2 * i + 1),
                  // Clients are told what cluster.members says, by every node alike.
                  "network.advertised_address=not-told.invalid",
                  "grpc.calls_per_connection_max=" + CALLS_PER_CONNECTION)
              .with(settings));
    }
  }

  /** Starts no node yet. */
  static TestCluster stopped(Path directory, int size, String... settings) throws Exception {
    return new TestCluster(directory, size, null, settings);
  }

  /** Starts no node yet, on machines of the test's own. */
  public static TestCluster stoppedOn(
      Path directory, int size, IntFunction<Machine> machines, String... settings)
      throws Exception {
    return new TestCluster(directory, size, machines, settings);
  }

  /** Starts all nodes at once, for a start waits for a majority. */
  public static TestCluster start(Path directory, int size) throws Exception {
    return start(directory, size, null);
  }

  /**
   * As above, on machines of the test's own.
   *
   * @param machines asked whenever a node starts; null for this one
   */
  public static TestCluster start(
      Path directory, int size, @Nullable IntFunction<Machine> machines, String... settings)
      throws Exception {
    return started(new TestCluster(directory, size, machines, settings));
  }

  /** As above, with other settings for each node. */
  public static TestCluster startWith(
      Path directory, int size, IntFunction<Machine> machines, IntFunction<List<String>> settings)
      throws Exception {
    TestCluster cluster = new TestCluster(directory, size, machines);
    for (int i = 0; i < size; i++) {
      cluster.configure(i, settings.apply(i).toArray(String[]::new));
    }
    return started(cluster);
  }

  /** As above, with TLS; the stubs of its nodes call as the administrator. */
  public static TestCluster startSecure(
      Path directory, int size, TestCertificates certificates, String... settings)
      throws Exception {
    return startSecure(directory, size, certificates, UnaryOperator.identity(), settings);
  }

  /** As above, with what a test makes of each node's courier. */
  public static TestCluster startSecure(
      Path directory,
      int size,
      TestCertificates certificates,
      UnaryOperator<Courier> couriers,
      String... settings)
      throws Exception {
    TestCluster cluster = new TestCluster(directory, size, null, settings);
    cluster.couriers = couriers;
    for (int i = 0; i < size; i++) {
      cluster.configs.set(
          i, cluster.config(i).with("tls.directory=" + certificates.node("n" + (i + 1))));
    }
    if (size == 1) { // With a certificate, a lone member must have begun on its own.
      TidelineServer.start(cluster.config(0).with("cluster.members=")).close();
    }
    return started(cluster);
  }

  private static TestCluster started(TestCluster cluster) throws Exception {
    boolean finalizesItself =
        cluster.isOnThisMachine
            && Files.notExists(cluster.directory.resolve("n1"))
            && Boolean.parseBoolean(cluster.config(0).text(ConfigKey.CLUSTER_AUTO_FINALIZE));
    cluster.start(IntStream.range(0, cluster.configs.size()).toArray());
    for (TestNode node : cluster.nodes()) { // Else new stores would not be placed on all of them.
      Awaitility.await()
          .until(
              () ->
                  node
                      .admin()
                      .listNodes(ListNodesRequest.getDefaultInstance())
                      .getNodesList()
                      .stream()
                      .allMatch(NodeDescriptor::getAlive));
    }
    if (finalizesItself) {
      cluster.awaitNewestVersion();
    }
    return cluster;
  }

  /** Waits until every node has heard that the newest version is active. */
  public void awaitNewestVersion() {
    for (TestNode node : nodes()) {
      Awaitility.await("the newest version is active")
          .pollDelay(Duration.ZERO)
          .until(
              () ->
                  node.admin().listNodes(ListNodesRequest.getDefaultInstance()).getClusterVersion(),
              ClusterVersion.NEWEST.toString()::equals);
    }
  }

  /**
   * Switches balancing off, and waits until the cluster has settled. From now on a leader or a
   * replica moves only if the test asks for it, or causes a failure. Closes the cluster if that
   * fails.
   */
  public TestCluster manual() {
    try {
      Awaitility.await("balancing is off")
          .ignoreExceptionsMatching(Transient.FAILOVER)
          .untilAsserted(() -> node(0).admin().setBalance(SetBalanceRequest.getDefaultInstance()));
      awaitSettled();
      return this;
    } catch (RuntimeException | AssertionError e) {
      try (TestCluster _ = this) {
        throw e;
      }
    }
  }

  /**
   * Waits until the running nodes reach each other, have the current catalog, and follow one leader
   * in each partition of which a majority runs. The catalog must have its majority.
   */
  public void awaitSettled() {
    Awaitility.await("the cluster has settled")
        .ignoreExceptionsMatching(Transient.FAILOVER)
        .untilAsserted(() -> SettledCluster.check(nodes()));
  }

  /**
   * Starts a node that asks another one to join; returns when it serves.
   *
   * @param settings of the new node, beside its ports
   */
  public TestNode join(int asked, String... settings) throws Exception {
    String name = "n" + (configs.size() + 1);
    configs.add(
        TestNode.config(directory.resolve(name))
            .with(
                "node.id=" + name,
                "cluster.join=" + grpcAddress(asked),
                "raft.port=" + FreePorts.take(),
                "grpc.port=" + FreePorts.take())
            .with(settings));
    return beginStart(configs.size() - 1).get(START_SECONDS, TimeUnit.SECONDS);
  }

  /** Starts nodes that are stopped, all at once; returns when they serve. */
  public void start(int... which) throws Exception {
    List<Future<TestNode>> started = IntStream.of(which).mapToObj(this::beginStart).toList();
    for (Future<TestNode> one : started) {
      one.get(START_SECONDS, TimeUnit.SECONDS);
    }
  }

  /** Starts a node that is stopped; the future completes when it serves. */
  public Future<TestNode> beginStart(int i) {
    return beginStart(i, Recovery.NONE);
  }

  /** As above, also if something of its data is gone. */
  public Future<TestNode> beginStart(int i, Recovery recovery) {
    return threads.submit(
        () -> {
          TestNode node = TestNode.start(configs.get(i), machines.apply(i), recovery, couriers);
          nodes.put(i, node);
          return node;
        });
  }

  private Machine thisMachine(int i) {
    AtomicLong ahead = clockAhead(i);
    return new Machine(
        () -> InstantSource.system().instant().plusMillis(ahead.get()),
        MonotonicClock.SYSTEM,
        new HalfEmptyDisk());
  }

  /** Changes what a node is started with from now on. */
  public void configure(int i, String... settings) throws Exception {
    configs.set(i, configs.get(i).with(settings));
  }

  /** Stops nodes in order, one after the other. */
  public void stop(int... which) {
    for (int i : which) {
      TestNode node = nodes.remove(i);
      if (node != null) {
        String address = node.server().info().address().grpcAddress();
        node.close();
        FreePorts.awaitReleased(HostAndPort.fromString(address).getPort());
      }
    }
  }

  /** How far a node's clock is ahead of the right time, milliseconds; may be set at any time. */
  AtomicLong clockAhead(int i) {
    return clocksAhead.computeIfAbsent(i, node -> new AtomicLong());
  }

  /** What a node is started with, whether it runs or not. */
  public NodeConfig config(int i) {
    return configs.get(i);
  }

  /** Where a node serves gRPC, whether it runs or not. */
  public String grpcAddress(int i) {
    return "127.0.0.1:" + configs.get(i).count(ConfigKey.GRPC_PORT);
  }

  /** Those that run, in order. */
  public List<TestNode> nodes() {
    return nodes.entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .map(Map.Entry::getValue)
        .toList();
  }

  public TestNode node(int i) {
    TestNode node = nodes.get(i);
    if (node == null) {
      throw new IllegalStateException("node " + i + " is stopped");
    }
    return node;
  }

  @Override
  public void close() {
    threads.shutdownNow(); // What is still starting gives up.
    try {
      if (!threads.awaitTermination(START_SECONDS, TimeUnit.SECONDS)) {
        throw new IllegalStateException("a node neither starts nor stops");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    nodes().parallelStream().forEach(TestNode::close);
  }
}
