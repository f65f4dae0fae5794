package io.tideline.lab.torture;

import io.tideline.client.ClusterVersions;
import io.tideline.client.ErrorCode;
import io.tideline.client.PartitionInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TidelineException;
import io.tideline.lab.LabMain;
import io.tideline.lab.bench.JitOption;
import io.tideline.lab.bench.Shell;
import io.tideline.server.tls.CertificateAuthority;
import io.tideline.server.tls.CertificateFolder;
import io.tideline.server.tls.NodeMaterial;
import io.tideline.server.tls.NodeTls;
import io.tideline.server.tls.PeerTransport;
import io.tideline.server.tls.PlainNodes;
import io.tideline.server.tls.TlsException;
import io.tideline.tools.cli.FileTrees;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import io.tideline.tools.node.ReplicaWatch;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of server processes and what can be done to them.
 *
 * <p>Threading: confined, but for what names nodes or makes clients. Lifetime: {@link #close} kills
 * what runs and removes disks and networks.
 */
final class TortureCluster implements AutoCloseable {

  /** The id in the certificate of the checks. No member has it, so it is never removed. */
  private static final String CHECKER = "checker";

  /**
   * A certificate must be younger than its node's removal, by a clock that a fault may have moved.
   * It is valid from an hour before its date.
   */
  private static final Duration POSTDATED = Duration.ofMinutes(30);

  /** Small, so that flushes, merges and log deletion happen within seconds. */
  private static final List<String> SETTINGS =
      List.of(
          "memory.off_heap_bytes=256MiB",
          "engine.memtable_bytes=1MiB",
          "log.segment_bytes=4MiB",
          "log.backlog_bytes_max=64MiB",
          "disk.reserve_bytes=16MiB",
          "grpc.stop_grace_ms=1s");

  /** Of a node's own disk, where it has one: some segments, tables, and room to fill. */
  private static final String DISK_SIZE = "512m";

  /** What a node logs when it has built an index from rows. */
  private static final Pattern INDEX_BUILT = Pattern.compile("index of partition \\d+ is built");

  private static final Duration LEAVE_MAX = Duration.ofSeconds(30);
  private static final long LOOK_MILLIS = 200;
  private static final Duration CATCH_UP_MAX = Duration.ofSeconds(120);
  private static final Duration RECONNECT_MAX = Duration.ofSeconds(30);
  private static final String BALLAST = "ballast";
  private static final int BALLAST_CHUNK_BYTES = 1 << 20;

  private final LocalCluster processes;
  private final LongSupplier nanoClock;
  private final Network network;
  private final boolean ownDisks;
  private final Clocks clocks;
  private final Path certificates;

  /** The nodes that have joined and are not told to leave, oldest first. */
  private final List<Integer> members = new CopyOnWriteArrayList<>();

  private boolean isSecured;

  /** Null until {@link #peerTransport} needs it. */
  private @Nullable NodeTls nodeTls;

  /** Null unless a fault needs them. */
  private final @Nullable Relays relays;

  /**
   * @param faults what the nodes must be ready for: a small disk of its own for each, which only
   *     root can make, a clock that can be set, or a relay
   * @param further settings of the nodes, each "key=value"
   * @param pace whether the nodes are to save processor time
   */
  TortureCluster(
      Path directory,
      Layout layout,
      Network network,
      List<Fault> faults,
      List<String> further,
      Pace pace,
      LongSupplier nanoClock)
      throws IOException, InterruptedException {
    int nodes = layout.machines();
    this.certificates = directory.toAbsolutePath().resolve("certs");
    this.nanoClock = nanoClock;
    this.network = network;
    this.ownDisks = faults.contains(Fault.FULL_DISK);
    List<String> settings = new ArrayList<>(SETTINGS);
    settings.addAll(further);
    Class<?> main = faults.contains(Fault.CLOCK) ? SteeredNode.class : LabMain.class;
    JavaLaunch launch = JavaLaunch.likeThisProcess(main.getName(), layout.heapMebibytes() + "m");
    List<NodePorts> ports = NodePorts.free(nodes);
    IntFunction<String> address = network::address;
    if (faults.stream().anyMatch(Fault::needsRelays)) {
      launch = Relays.bypassedBy(launch, directory);
      address = _ -> Relays.NODES_ADDRESS;
      this.relays = new Relays(ports);
      settings.add(relays.members());
    } else {
      this.relays = null;
    }
    LocalCluster.Hosts hosts =
        new LocalCluster.Hosts(
            IntStream.range(0, nodes).mapToObj(address).toList(),
            IntStream.range(0, nodes).mapToObj(node -> prefix(network, node, pace)).toList());
    if (layout.founders() < nodes) {
      settings.add("cluster.members=" + LocalCluster.members(layout.founders(), hosts, ports));
    }
    this.processes =
        new LocalCluster(
            pace.isForHours() || JitOption.isQuickByDefault(nodes)
                ? launch.withQuickCompiler()
                : launch,
            directory,
            hosts,
            ports,
            settings,
            nanoClock);
    IntStream.range(0, layout.founders()).forEach(members::add);
    for (int node = 0; node < nodes && layout.zones() > 0; node++) {
      processes.set(node, "node.zone", "z" + (node % layout.zones() + 1));
    }
    this.clocks = new Clocks(IntStream.range(0, nodes).mapToObj(processes::data).toList());
    for (int i = 0; i < nodes && ownDisks; i++) {
      Shell.run("mount", "-t", "tmpfs", "-o", "size=" + DISK_SIZE, "tmpfs", disk(i).toString());
    }
  }

  /** In a session of its own a node gets no Ctrl-C, after which a long run is still judged. */
  private static List<String> prefix(Network network, int node, Pace pace) {
    return pace.isForHours()
        ? Stream.concat(Stream.of("setsid"), network.prefix(node).stream()).toList()
        : network.prefix(node);
  }

  /** They matter only to nodes that are ready for {@link Fault#CLOCK}. */
  Clocks clocks() {
    return clocks;
  }

  /** To look at. */
  LocalCluster processes() {
    return processes;
  }

  int size() {
    return members.size();
  }

  /** The nodes that have joined and are not told to leave, oldest first. */
  List<Integer> members() {
    return List.copyOf(members);
  }

  /** How many nodes there are in all, with those that have left or will join. */
  int machines() {
    return processes.size();
  }

  /** Of the {@link #members}. */
  List<String> endpoints() {
    return members.stream().map(this::endpoint).toList();
  }

  /** Where the clients of the workload call: all {@link #machines}. */
  List<String> clientEndpoints() {
    return relays == null ? processes.endpoints() : relays.endpoints();
  }

  /** A client of these nodes, which calls as the administrator. */
  TidelineClientBuilder client(List<String> endpoints) {
    return processes.client().addresses(endpoints.toArray(String[]::new));
  }

  TidelineClientBuilder client(String endpoint) {
    return client(List.of(endpoint));
  }

  /** Gives the nodes certificates, and has them enforce access. Before they start. */
  void secure(Instant now) throws IOException {
    Duration life = CertificateAuthority.CERTIFICATE_LIFE;
    try {
      CertificateFolder folder =
          CertificateFolder.create(certificates, UUID.randomUUID().toString(), now);
      var _ = folder.issue(folder.account(CertificateFolder.ADMIN), List.of(), now, life);
      var _ = folder.issue(folder.node(CHECKER), List.of(), now, life);
      for (int node = 0; node < machines(); node++) {
        certify(folder, node, now);
        processes.set(node, "security.mode", "enforce");
      }
    } catch (TlsException e) {
      throw new IOException("no certificates can be made in " + certificates, e);
    }
    processes.useCertificates(certificates);
    isSecured = true;
  }

  private void certify(CertificateFolder folder, int node, Instant now) throws IOException {
    List<String> hosts = List.of(network.address(node), Relays.NODES_ADDRESS, "localhost");
    var _ =
        folder.issue(
            folder.node(LocalCluster.nodeId(node)),
            hosts,
            now,
            CertificateAuthority.CERTIFICATE_LIFE);
  }

  /** The administrator's certificates; empty if the nodes are open. */
  Optional<Path> adminFolder() {
    return isSecured ? Optional.of(CertificateFolder.adminFolder(certificates)) : Optional.empty();
  }

  /** For calls that only a node may make. */
  PeerTransport peerTransport() {
    if (isSecured && nodeTls == null) {
      Path folder = CertificateFolder.nodeFolder(certificates, CHECKER);
      try {
        nodeTls =
            NodeTls.open(
                new NodeMaterial.Source(folder, Optional.empty(), CHECKER, false),
                Duration.ofDays(1),
                InstantSource.system());
      } catch (TlsException e) {
        throw new IllegalStateException("the certificates in " + folder + " cannot be used", e);
      }
    }
    return new PeerTransport(Optional.ofNullable(nodeTls), PlainNodes.NEVER);
  }

  /** Asks another member than this one. */
  ReplicaWatch watchBeside(int node) {
    int other = members.get((members.indexOf(node) + 1) % size());
    return new ReplicaWatch(client(endpoint(other)), nanoClock);
  }

  Optional<Relays> relays() {
    return Optional.ofNullable(relays);
  }

  String endpoint(int node) {
    return processes.endpoint(node);
  }

  private Path disk(int node) {
    return processes.home(node);
  }

  /** Gives each node a second disk, which it takes for an HDD. Before they start. */
  void addHdds() throws IOException {
    for (int node = 0; node < machines(); node++) {
      Files.createDirectories(hdd(node));
      processes.set(node, "node.disks", "hdd=" + hdd(node).toAbsolutePath());
    }
  }

  /** It exists after {@link #addHdds}. */
  Path hdd(int node) {
    return disk(node).resolve("hdd");
  }

  void start(int node) throws IOException {
    processes.start(node);
  }

  void startAll() throws IOException {
    for (int node : members) {
      start(node);
    }
    for (int node : members) {
      awaitServing(node);
    }
  }

  void awaitServing(int node) throws IOException {
    processes.awaitServing(node);
  }

  /**
   * Returns once a node's replicas vote and have caught up; see {@link ReplicaWatch}.
   *
   * @throws ToolException if it does not come that far in time
   */
  void awaitCaughtUp(int node) throws InterruptedException {
    try (ReplicaWatch watch = watchBeside(node)) {
      var _ = watch.awaitCaughtUp(LocalCluster.nodeId(node), CATCH_UP_MAX);
    }
  }

  /**
   * Asks until all nodes answer, or else returns the last reply. A node that has just started looks
   * silent until the asked node has reconnected, which it tries once a second.
   */
  ClusterVersions awaitAllVersions(TidelineClient client) throws InterruptedException {
    long start = nanoClock.getAsLong();
    ClusterVersions versions = client.admin().versions();
    while (versions.nodes().stream().anyMatch(node -> node.supported().isEmpty())
        && nanoClock.getAsLong() - start < RECONNECT_MAX.toNanos()) {
      Thread.sleep(LOOK_MILLIS);
      versions = client.admin().versions();
    }
    return versions;
  }

  /** Members whose process has ended by itself. */
  List<Integer> dead() {
    return processes.dead().stream().filter(members::contains).toList();
  }

  void kill(int node) throws IOException, InterruptedException {
    processes.kill(node);
  }

  void pause(int node) throws IOException, InterruptedException {
    Shell.signal(processes.pid(node), "STOP");
  }

  void resume(int node) throws IOException, InterruptedException {
    Shell.signal(processes.pid(node), "CONT");
  }

  /**
   * What can be done to a store's partitions.
   *
   * @param diary told how each change ended, for people
   */
  PartitionChanges changes(String store, Consumer<String> diary) {
    return new PartitionChanges(processes, store, nanoClock, diary);
  }

  /**
   * Has a node leave the cluster; ends when it has.
   *
   * @param diary told how far it is, for people
   */
  Thread beginLeave(int node, Consumer<String> diary) {
    String id = LocalCluster.nodeId(node);
    return Thread.ofVirtual()
        .start(
            () -> {
              try (TidelineClient client = processes.connect(LEAVE_MAX)) {
                while (!hasLeft(client, id, diary)) {
                  Thread.sleep(LOOK_MILLIS);
                }
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            });
  }

  private static boolean hasLeft(TidelineClient client, String id, Consumer<String> diary) {
    try {
      if (client.admin().drainNode(id).replicasLeft() > 0) {
        return false;
      }
      diary.accept(id + " has left; there are " + client.admin().removeNode(id));
      return true;
    } catch (TidelineException notNow) {
      // A repeated removal may find the node gone, which drains nothing any more.
      boolean isGone =
          notNow.code() == ErrorCode.OUT_OF_RANGE
              && client.admin().nodes().stream().noneMatch(one -> one.nodeId().equals(id));
      diary.accept(isGone ? id + " has left" : id + " stays for now: " + notNow.getMessage());
      return isGone;
    }
  }

  /** Starts a node that has left, and has no data: it joins the others, with a new key. */
  void join(int node) throws IOException {
    if (isSecured) {
      try {
        Instant now = InstantSource.system().instant();
        certify(CertificateFolder.open(certificates), node, now.plus(POSTDATED));
      } catch (TlsException e) {
        throw new IOException("no certificate can be made in " + certificates, e);
      }
    }
    processes.join(node);
  }

  /** Has new nodes join at once, and returns when they serve. */
  void add(List<Integer> nodes) throws IOException {
    for (int node : nodes) {
      processes.join(node);
    }
    for (int node : nodes) {
      awaitServing(node);
    }
    members.addAll(nodes);
  }

  /** As {@link #beginLeave}, but the node does not come back. */
  Thread beginRemoval(int node, Consumer<String> diary) {
    members.remove(Integer.valueOf(node));
    return beginLeave(node, diary);
  }

  /** Where the nodes of a partition's copies take calls. */
  List<String> endpoints(PartitionInfo partition) {
    return IntStream.range(0, machines())
        .filter(
            node ->
                partition.replicas().stream()
                    .anyMatch(copy -> copy.nodeId().equals(LocalCluster.nodeId(node))))
        .mapToObj(this::endpoint)
        .toList();
  }

  /** Deletes all data of a node that does not run. */
  void wipe(int node) throws IOException {
    FileTrees.deleteTree(processes.data(node));
    if (Files.exists(hdd(node))) {
      FileTrees.deleteTree(hdd(node));
      Files.createDirectory(hdd(node));
    }
  }

  /** Leaves no room on a node's disk. */
  void fill(int node) throws IOException {
    byte[] chunk = new byte[BALLAST_CHUNK_BYTES];
    try (var out = Files.newOutputStream(disk(node).resolve(BALLAST))) {
      while (Files.getFileStore(disk(node)).getUsableSpace() > 0) {
        out.write(chunk);
      }
    } catch (IOException full) {
      // Which is what it is for.
      if (!Files.exists(disk(node).resolve(BALLAST))) {
        throw full;
      }
    }
  }

  void unfill(int node) throws IOException {
    Files.deleteIfExists(disk(node).resolve(BALLAST));
  }

  /** Indexes that were built from rows, by the nodes' logs: their metrics end with each kill. */
  long indexRebuilds() throws IOException {
    long rebuilds = 0;
    for (int node : members) {
      // A kill may have cut a character in two.
      try (Stream<String> lines = Files.lines(processes.log(node), StandardCharsets.ISO_8859_1)) {
        rebuilds += lines.filter(INDEX_BUILT.asPredicate()).count();
      }
    }
    return rebuilds;
  }

  LeaderCut leaderCut() {
    return new LeaderCut(this, nanoClock);
  }

  Network network() {
    return network;
  }

  /**
   * Saves the stacks of the nodes, ends them, and copies their data beside their logs, from disks
   * that {@link #close} ends.
   */
  void keepData() throws IOException, InterruptedException {
    for (int node = 0; node < machines(); node++) {
      if (processes.isAlive(node)) {
        ThreadDumps.save(
            processes.pid(node), processes.log(node).resolveSibling(LocalCluster.nodeId(node)));
      }
    }
    processes.close();
    for (int i : ownDisks ? members : List.<Integer>of()) {
      Path kept = processes.log(i).resolveSibling(LocalCluster.nodeId(i) + ".data");
      Shell.run("cp", "-a", processes.data(i).toString(), kept.toString());
      if (Files.exists(hdd(i))) {
        Shell.run("cp", "-a", hdd(i).toString(), kept + "-hdd");
      }
    }
  }

  @Override
  public void close() throws IOException {
    processes.close();
    for (int i = 0; i < machines() && ownDisks; i++) {
      // The process is gone, but the kernel may still be tidying up after it.
      var _ = Shell.succeeds("umount", "--lazy", disk(i).toString());
    }
    network.close();
    if (nodeTls != null) {
      nodeTls.close();
    }
    if (relays != null) {
      relays.close();
    }
  }
}
