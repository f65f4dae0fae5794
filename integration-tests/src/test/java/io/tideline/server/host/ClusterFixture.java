package io.tideline.server.host;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.manager.NodePlace;
import io.tideline.proto.internal.v1.Medium;
import io.tideline.server.FreePorts;
import io.tideline.server.catalog.Changed;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.ClusterClock;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.controller.Controller;
import io.tideline.server.controller.Thresholds;
import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.replica.ReadSettings;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The replicas of several nodes in this process, each with its directory, ports and peer calls. */
final class ClusterFixture implements AutoCloseable {

  /** How long a node is silent before its copies are made elsewhere, where there is a free node. */
  private static final Duration REPLACE_AFTER = Duration.ofSeconds(3);

  private static final Duration SHORT_ELECTION_TIMEOUT = Duration.ofSeconds(1);

  private static final Duration MERGE_ABANDONED_AFTER = Duration.ofSeconds(4);

  /** Longer than any test. */
  private static final Duration NEVER = Duration.ofDays(1);

  private static final long LOG_BACKLOG_BYTES_MAX = 1L << 30;

  private final Path directory;
  private final FileSystem files;
  private final ReadSettings reads;
  private final long logBacklogBytesMax;
  private final long splitLoad;
  private final Duration electionTimeout;

  /** Whether each node has an HDD beside its SSD. */
  private final boolean hasHdds;

  private final List<Member> members = new ArrayList<>();
  private final List<InetSocketAddress> raftAddresses = new ArrayList<>();
  private final Node[] nodes;

  /** The name of each node's data, from its first start on it. */
  final Map<Integer, String> dataIds = new ConcurrentHashMap<>();

  final List<Throwable> fatal = Collections.synchronizedList(new ArrayList<>());

  /** By how much the clocks of all nodes are ahead. */
  final AtomicLong clocksAheadMillis = new AtomicLong();

  private volatile Duration mergeAbandonedAfter = MERGE_ABANDONED_AFTER;

  private volatile Duration replaceAfter = REPLACE_AFTER;

  private record Node(ReplicaHost host, EngineResources resources, Server server) {}

  ClusterFixture(Path directory, int size, FileSystem files) throws Exception {
    this(directory, size, files, ReadSettings.DEFAULTS);
  }

  ClusterFixture(Path directory, int size, FileSystem files, ReadSettings reads) throws Exception {
    this(directory, size, files, reads, LOG_BACKLOG_BYTES_MAX);
  }

  ClusterFixture(
      Path directory, int size, FileSystem files, ReadSettings reads, long logBacklogBytesMax)
      throws Exception {
    this(directory, size, files, reads, logBacklogBytesMax, 0, false, HostFixture.ELECTION_TIMEOUT);
  }

  /**
   * With an election timeout below {@link #REPLACE_AFTER}: a leader without a majority steps down
   * before a lost copy is replaced. The test must bear an election at any moment.
   */
  static ClusterFixture withShortElections(Path directory, int size, FileSystem files)
      throws Exception {
    return new ClusterFixture(
        directory,
        size,
        files,
        ReadSettings.DEFAULTS,
        LOG_BACKLOG_BYTES_MAX,
        0,
        false,
        SHORT_ELECTION_TIMEOUT);
  }

  /** With partitions that are split by load. */
  static ClusterFixture splitting(Path directory, int size, FileSystem files, long splitLoad)
      throws Exception {
    return new ClusterFixture(
        directory,
        size,
        files,
        ReadSettings.DEFAULTS,
        LOG_BACKLOG_BYTES_MAX,
        splitLoad,
        false,
        HostFixture.ELECTION_TIMEOUT);
  }

  /** With an HDD beside the SSD of each node. */
  static ClusterFixture withHdds(Path directory, int size, FileSystem files) throws Exception {
    return new ClusterFixture(
        directory,
        size,
        files,
        ReadSettings.DEFAULTS,
        LOG_BACKLOG_BYTES_MAX,
        0,
        true,
        HostFixture.ELECTION_TIMEOUT);
  }

  private ClusterFixture(
      Path directory,
      int size,
      FileSystem files,
      ReadSettings reads,
      long logBacklogBytesMax,
      long splitLoad,
      boolean hasHdds,
      Duration electionTimeout)
      throws Exception {
    this.splitLoad = splitLoad;
    this.hasHdds = hasHdds;
    this.electionTimeout = electionTimeout;
    this.directory = directory;
    this.files = files;
    this.reads = reads;
    this.logBacklogBytesMax = logBacklogBytesMax;
    this.nodes = new Node[size];
    for (int i = 0; i < size; i++) {
      InetSocketAddress raft = FreePorts.takeAddress();
      raftAddresses.add(raft);
      members.add(
          new Member(
              "n" + (i + 1), "127.0.0.1:" + raft.getPort(), "127.0.0.1:" + FreePorts.take()));
    }
    try {
      startAll();
      awaitLeadersAnswer();
    } catch (Exception | AssertionError e) {
      try (ClusterFixture _ = this) {
        throw e;
      }
    }
  }

  /**
   * Returns once every running node changes the catalog: a connection that was tried before its
   * other end listened is tried again a second later.
   */
  void awaitLeadersAnswer() {
    for (int i : running()) {
      Controller controller = host(i).controller();
      await()
          .atMost(Duration.ofSeconds(60))
          .until(
              () ->
                  controller.dropStore(HostFixture.dropping("none")).get()
                      instanceof WriteOutcome.Applied<Changed>);
    }
  }

  /**
   * Switches off balancing, the return of leaders and the takeover of merges, and waits until the
   * cluster has settled. Closes the cluster if that fails.
   */
  ClusterFixture manual() {
    takeOverMerges(false);
    try {
      await("balancing is off")
          .until(
              () -> host(0).controller().balance(false).get(),
              WriteOutcome.Applied.class::isInstance);
      awaitSettled();
      return this;
    } catch (RuntimeException | AssertionError e) {
      try (ClusterFixture _ = this) {
        throw e;
      }
    }
  }

  /** From now on a stopped node never counts as lost, however long it is away. */
  void waitForStoppedNodes() {
    replaceAfter = NEVER;
  }

  /** Sets whether the catalog's leader carries out, or gives up, a merge that stays undecided. */
  void takeOverMerges(boolean isOn) {
    mergeAbandonedAfter = isOn ? MERGE_ABANDONED_AFTER : NEVER;
  }

  /**
   * Waits until the running nodes have the current catalog and can change it, and each of their
   * open replicas knows a leader that runs. Every such partition must have its majority.
   */
  void awaitSettled() {
    awaitLeadersAnswer();
    List<String> ids = running().stream().map(i -> member(i).nodeId()).toList();
    for (int i : running()) {
      ReplicaHost host = host(i);
      await("node " + i + " has the current catalog").until(() -> host.catalog().current().get());
      await("node " + i + " knows its leaders")
          .until(
              () ->
                  host.localReplicas().partitions().stream()
                      .allMatch(replica -> replica.leader().filter(ids::contains).isPresent()));
    }
  }

  private List<Integer> running() {
    return IntStream.range(0, size()).filter(this::runs).boxed().toList();
  }

  int size() {
    return nodes.length;
  }

  Member member(int i) {
    return members.get(i);
  }

  ReplicaHost host(int i) {
    Node node = nodes[i];
    if (node == null) {
      throw new IllegalStateException("node " + i + " is stopped");
    }
    return node.host();
  }

  /** A node's data directory. */
  Path data(int i) {
    return directory.resolve(members.get(i).nodeId());
  }

  /** Where a node has partitions, if it has an HDD. */
  Path hdd(int i) {
    return directory.resolve(members.get(i).nodeId() + "-hdd");
  }

  /** Deletes all data of a node that is stopped. */
  void wipe(int node) throws IOException {
    dataIds.remove(node);
    List<Path> files;
    try (Stream<Path> walk = Files.walk(data(node))) {
      files = walk.sorted(Comparator.reverseOrder()).toList();
    }
    for (Path file : files) {
      Files.delete(file);
    }
  }

  boolean runs(int i) {
    return nodes[i] != null;
  }

  /**
   * A start waits for a majority, so all begin at once. They run on platform threads, like a node's
   * main thread: virtual ones hold their carriers while they wait for each other's class loading.
   */
  void startAll() throws Exception {
    List<Callable<Void>> starts = new ArrayList<>();
    for (int i = 0; i < nodes.length; i++) {
      int n = i;
      if (nodes[n] == null) {
        starts.add(
            () -> {
              start(n);
              return null;
            });
      }
    }
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      // The limit interrupts those that wait for a majority whose start has failed.
      for (Future<Void> started : threads.invokeAll(starts, 60, TimeUnit.SECONDS)) {
        started.get();
      }
    }
  }

  void start(int i) throws Exception {
    Path data = data(i);
    files.createDirectories(data);
    HostSettings settings =
        new HostSettings(
            data,
            raftAddresses.get(i),
            new Members("cluster", members.get(i), members, new IncarnationBook()),
            electionTimeout,
            EngineOptions.DEFAULTS
                .withMemtableBytes(256 << 10)
                .withFlushLogBytes(logBacklogBytesMax / 8),
            1 << 20,
            16L << 20,
            1 << 20,
            logBacklogBytesMax,
            reads,
            () ->
                new Thresholds(
                    Duration.ofDays(3),
                    0,
                    splitLoad,
                    0,
                    20,
                    replaceAfter,
                    Duration.ZERO,
                    mergeAbandonedAfter),
            dataIds.computeIfAbsent(i, node -> UUID.randomUUID().toString()),
            List.of());
    if (hasHdds) {
      files.createDirectories(hdd(i));
      settings =
          settings.withDisks(
              List.of(settings.disks().getFirst(), new PartitionDisks.Disk(hdd(i), Medium.HDD)));
    }
    EngineResources resources = EngineResources.create(files, 64L << 20, 16L << 20, 1);
    ReplicaHost host =
        ReplicaHost.open(
            settings,
            resources,
            new ClusterClock(
                () -> InstantSource.system().instant().plusMillis(clocksAheadMillis.get()),
                MonotonicClock.SYSTEM,
                () -> false),
            fatal::add);
    String grpc = members.get(i).grpcAddress();
    Server server =
        NettyServerBuilder.forAddress(
                new InetSocketAddress(
                    "127.0.0.1", Integer.parseInt(grpc.substring(grpc.indexOf(':') + 1))))
            .addService(host.peerService())
            .addService(host.snapshotService())
            .addService(host.logs().service())
            .build()
            .start();
    nodes[i] = new Node(host, resources, server);
    host.serve();
    if (hasHdds) {
      host.controller().standsAt(NodePlace.UNKNOWN); // With that it tells of its disks.
    }
  }

  void stop(int i) {
    @Nullable Node node = nodes[i];
    if (node != null) {
      nodes[i] = null;
      int port = node.server().getPort();
      node.server().shutdownNow();
      node.host().close();
      node.resources().close();
      FreePorts.awaitReleased(port);
    }
  }

  /** Stops all nodes, also after a failure: the next cluster of this JVM has the same names. */
  @Override
  public void close() {
    assertAll(IntStream.range(0, nodes.length).mapToObj(i -> () -> stop(i)));
  }
}
