package io.tideline.server.node;

import static io.tideline.proto.v1.ClusterEventKind.CLUSTER_EVENT_KIND_DISK;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.disk.DiskWatch;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.table.ZstdLibrary;
import io.tideline.proto.net.HostNames;
import io.tideline.server.access.Doorkeeper;
import io.tideline.server.backup.restore.Restores;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.cluster.ClusterClock;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.config.ClusterMember;
import io.tideline.server.config.ConfigException;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.DataDisk;
import io.tideline.server.config.LiveConfig;
import io.tideline.server.config.MemoryPlan;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.config.SecurityMode;
import io.tideline.server.console.ConsoleAddress;
import io.tideline.server.controller.Controller;
import io.tideline.server.courier.Courier;
import io.tideline.server.courier.HintSender;
import io.tideline.server.courier.hint.HeldHints;
import io.tideline.server.erasure.Eraser;
import io.tideline.server.erasure.ErasureJobs;
import io.tideline.server.event.EventKeeper;
import io.tideline.server.event.JobEvents;
import io.tideline.server.host.ClosingStack;
import io.tideline.server.host.HostSettings;
import io.tideline.server.host.NotAMemberException;
import io.tideline.server.host.OnlyCopiesException;
import io.tideline.server.host.Readiness;
import io.tideline.server.host.ReplicaHost;
import io.tideline.server.host.ReplicaMetrics;
import io.tideline.server.http.HttpPort;
import io.tideline.server.job.Jobs;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.partition.PartitionFailure;
import io.tideline.server.replica.TimelineWatchers;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.local.LocalDoor;
import io.tideline.server.service.routing.NodeAddress;
import io.tideline.server.service.routing.NodeInfo;
import io.tideline.server.service.rpc.CallRunner;
import io.tideline.server.service.rpc.InboundBudget;
import io.tideline.server.slowlog.SlowLog;
import io.tideline.server.slowlog.SlowLogWriter;
import io.tideline.server.tls.NodeTls;
import io.tideline.server.tls.PeerTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One node: everything wired by hand, from the data directory up to the ports.
 *
 * <p>Lifetime: {@link #start} returns a node that serves; until then its gRPC port serves the other
 * members alone and refuses clients as PARTITION_UNAVAILABLE. {@link #stop} ends calls in flight,
 * then closes everything in the reverse order of its start. Acknowledged writes are in the log;
 * they are flushed first only to make the next start short.
 *
 * <p>Threading: safe for many threads; {@link #stop} may be called again, and by another thread
 * while it runs, and returns when the node has stopped.
 */
public final class TidelineServer implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(TidelineServer.class);

  /** As it was at the start. */
  private final NodeConfig config;

  private final LiveConfig live;
  private final InstantSource clock;

  /** The real one, unless a test's {@link #expiryTimer} is a scheduler itself. */
  private final Scheduler monotonic;

  /** What {@link ClusterClock} measures with. A test may advance it without firing any timeout. */
  private final MonotonicClock expiryTimer;

  private final FileSystem files;
  private final RecoveryChoice recovery;
  private final UnaryOperator<Courier> couriers;
  private final long startTimeMillis;
  private final boolean mayBootstrap;

  private final ClosingStack parts = new ClosingStack();

  /** Set once the node serves; asked by calls. */
  private final CompletableFuture<NodeInfo> info = new CompletableFuture<>();

  private final CompletableFuture<Reloads> reloader = new CompletableFuture<>();
  private final CompletableFuture<LocalDoor> localDoor = new CompletableFuture<>();
  private final CompletableFuture<TimelineWatchers> watchers = new CompletableFuture<>();
  private final CompletableFuture<HeldHints> hints = new CompletableFuture<>();
  private final CompletableFuture<LocalReplicas> replicas = new CompletableFuture<>();
  private final CompletableFuture<Controller> controller = new CompletableFuture<>();

  /** Completes with the error that ends this node, if one does. */
  private final CompletableFuture<Throwable> fatal = new CompletableFuture<>();

  private volatile boolean serving;
  private volatile Optional<Readiness> readiness = Optional.empty();
  private volatile Optional<String> tablestoreAddress = Optional.empty();

  /** Whether this start was refused on a new disk; of the thread that starts the node. */
  private boolean isDiskRefused;

  private TidelineServer(
      NodeConfig config,
      InstantSource clock,
      MonotonicClock expiryTimer,
      FileSystem files,
      RecoveryChoice recovery,
      UnaryOperator<Courier> couriers) {
    this.config = config;
    this.live = new LiveConfig(config);
    this.clock = clock;
    this.monotonic = expiryTimer instanceof Scheduler its ? its : Scheduler.REAL;
    this.expiryTimer = expiryTimer;
    this.files = files;
    this.recovery = recovery;
    this.couriers = couriers;
    this.startTimeMillis = clock.millis();
    this.mayBootstrap = Bootstrap.isAllowed(config, files, Instant.ofEpochMilli(startTimeMillis));
  }

  /** Starts a node on the machine's clock. */
  public static TidelineServer start(NodeConfig config)
      throws ConfigException, StartException, IOException, InterruptedException {
    return start(config, InstantSource.system());
  }

  /**
   * Starts a node.
   *
   * @throws ConfigException if the configuration does not fit the machine
   * @throws StartException if the data directory or a port cannot be used
   * @throws IOException if stored data is damaged or the disk fails
   */
  public static TidelineServer start(NodeConfig config, InstantSource clock)
      throws ConfigException, StartException, IOException, InterruptedException {
    return start(config, clock, new RealFileSystem());
  }

  /**
   * As {@link #start(NodeConfig)}, but also if the log is damaged in the middle or a part of the
   * data is gone.
   *
   * @throws StartException also if this recovery is not for such a node, or no node has used the
   *     data directory
   * @throws IOException also if the other members do not answer or are not well, or nothing was
   *     flushed; nothing was changed then
   */
  public static TidelineServer start(NodeConfig config, Recovery recovery)
      throws ConfigException, StartException, IOException, InterruptedException {
    return start(
        config, InstantSource.system(), MonotonicClock.SYSTEM, new RealFileSystem(), recovery);
  }

  /** As above, on a given disk: tests pass one that fails. */
  static TidelineServer start(NodeConfig config, InstantSource clock, FileSystem files)
      throws ConfigException, StartException, IOException, InterruptedException {
    return start(config, clock, MonotonicClock.SYSTEM, files, Recovery.NONE);
  }

  /** As above, on a machine whose time, too, passes as a test likes. */
  static TidelineServer start(
      NodeConfig config,
      InstantSource clock,
      MonotonicClock expiryTimer,
      FileSystem files,
      Recovery recovery)
      throws ConfigException, StartException, IOException, InterruptedException {
    return start(config, clock, expiryTimer, files, recovery, UnaryOperator.identity());
  }

  /** As above, with what a simulation makes of the node's courier. */
  static TidelineServer start(
      NodeConfig config,
      InstantSource clock,
      MonotonicClock expiryTimer,
      FileSystem files,
      Recovery recovery,
      UnaryOperator<Courier> couriers)
      throws ConfigException, StartException, IOException, InterruptedException {
    RecoveryChoice first = new RecoveryChoice(recovery);
    try {
      return new TidelineServer(config, clock, expiryTimer, files, first, couriers).started();
    } catch (CorruptionException e) {
      RecoveryChoice second = first.afterDamage(e);
      return new TidelineServer(config, clock, expiryTimer, files, second, couriers).started();
    }
  }

  private TidelineServer started()
      throws ConfigException, StartException, IOException, InterruptedException {
    try {
      open();
      return this;
    } catch (Throwable e) {
      stop();
      throw e;
    }
  }

  // --- Start, top to bottom ---

  private void open() throws ConfigException, StartException, IOException, InterruptedException {
    recovery.requireDataToRecover(files, config.dataDirectory());
    MemoryPlan memory = MemoryPlan.of(config, Machine.heapLimitBytes(), Machine.memoryBytes());
    config.requireConsistent();
    requireCodecs();
    Machine.limitNetworkMemory(memory.networkBytes());
    Machine.stopLeakDetection();
    ServerLogging.follow(live);
    log.info(
        "starting Tideline {} on Java {}, {} processors, pid {}",
        Machine.version(),
        Runtime.version(),
        Runtime.getRuntime().availableProcessors(),
        ProcessHandle.current().pid());
    log.info("memory: {}", memory.describe());
    memory
        .excess(Machine.memoryBytes())
        .ifPresent(
            it -> log.warn("{}. The system may kill the node; lower -Xmx or add memory", it));

    Optional<NodeTls> tls = SecuritySetup.open(config, files).map(it -> opened("certificates", it));
    Reloads reloads = new Reloads(live, tls);
    reloader.complete(reloads);
    Closing closing = new Closing(config, files);
    PeerTransport transport = new PeerTransport(tls, closing.plainNodes());
    NodeMetrics metrics = opened("metrics", new NodeMetrics());
    ReplicaMetrics replicaMetrics = ReplicaMetrics.bind(metrics);
    tls.ifPresent(it -> it.bindTo(metrics));
    metrics.tellVersion(Machine.version());
    HttpPort http = openHttp(tls, memory, metrics);
    Optional<TablestorePort> tablestore = openTablestore(http, metrics);
    InetSocketAddress grpcAddress = bindAddress(ConfigKey.GRPC_PORT);
    if (grpcAddress.getPort() != 0) {
      Ports.requireFree(grpcAddress, ConfigKey.GRPC_PORT);
    }

    DataDirectory directory = opened("data directory", openDirectory(transport));
    opened("new disk", () -> forgetIfRefused(directory));
    ReadyFile ready = new ReadyFile(directory.path());
    ready.delete();
    opened("watch of open members", closing).noteStart();
    DiskWatch disks = opened("disk watch", HostSetup.diskWatch(config, directory, files));
    disks.start();
    EngineResources resources =
        opened(
            "engine resources",
            EngineResources.create(
                disks.watch(files),
                memory.memtablePoolBytes(),
                memory.blockCacheBytes(),
                config.count(ConfigKey.ENGINE_COMPACTION_THREADS)));
    resources.setDiskWatch(disks);
    resources.setHeadCacheBytes(memory.headCacheBytes());
    live.follow(
        now -> {
          resources.setCompactionBytesPerSecond(now.number(ConfigKey.ENGINE_COMPACTION_RATE));
          resources.setScrubPeriodMillis(now.number(ConfigKey.ENGINE_SCRUB_PERIOD));
          long scrubRate = now.number(ConfigKey.ENGINE_SCRUB_RATE);
          if (scrubRate == 0) {
            resources.deriveScrubRates();
          } else {
            resources.setBackgroundReadBytesPerSecond(scrubRate);
          }
        });
    List<String> missing = directory.problems();
    ReplicaHost host = openHost(directory, resources, memory, transport);
    controller.complete(host.controller());
    replicas.complete(host.localReplicas());
    for (String loss : missing) {
      host.events()
          .add(
              host.events()
                  .now(CLUSTER_EVENT_KIND_DISK, "went on after a loss: " + loss)
                  .setFailure(true));
    }
    EventKeeper events = EventSetup.start(host.events(), directory.path(), live, monotonic);
    opened("events", () -> EventSetup.stop(events, fatal));
    host.failingWork().bePatientFor(live.number(ConfigKey.HEALTH_PATIENCE));
    host.reclaimWithin(
        live.number(ConfigKey.RECLAIM_WITHIN), live.number(ConfigKey.RECLAIM_COLD_WITHIN));
    opened("flush before the stop", () -> flush(host, directory));
    tls.ifPresent(it -> closing.watch(host.catalog(), host.members(), it));

    SlowLog slowLog = openSlowLog(directory, metrics);
    CallMemory callMemory = new CallMemory(memory.callBytes(), monotonic);
    CallRunner runner =
        new CallRunner(
            callMemory,
            metrics.rpc(),
            slowLog,
            live.number(ConfigKey.GRPC_WAIT),
            memory.networkBytes(),
            host.floor()::obstacle,
            monotonic);
    if (Boolean.parseBoolean(config.text(ConfigKey.READS_BY_LEASE))) {
      runner.allowLeases();
    }
    runner.refuseUntilStarted();
    Doorkeeper door =
        AccessSetup.doorkeeper(
            config,
            host.catalog(),
            host.controller(),
            host.members(),
            host.clock(),
            memory,
            audit -> opened("audit log", audit),
            monotonic);
    Eraser eraser = opened("eraser", ErasureSetup.eraser(live, host, door, slowLog, monotonic));
    Courier courier =
        opened(
            "courier",
            couriers.apply(
                new Courier(
                    host.catalog(),
                    host.router(),
                    host.localReplicas(),
                    host.clock()::passed,
                    host.failingWork(),
                    monotonic)));
    host.addListener(courier.listener());
    hints.complete(openHints(host, metrics));
    watchers.complete(host.watchers());
    InboundBudget inbound = new InboundBudget(memory.networkBytes(), monotonic);
    Jobs jobs =
        new Jobs(
            host.members().self().nodeId(),
            host.clock(),
            () -> ErasureJobs.list(host.catalog().image(), eraser),
            job -> JobEvents.record(job, host.events()));
    BackupSetup backups = new BackupSetup(live, host, jobs, monotonic);
    // Before the host serves: other members may need its snapshots to make a majority with it.
    GrpcPort grpc =
        new GrpcPort(
            config,
            live.number(ConfigKey.SEARCH_MILLIS_MAX),
            grpcAddress,
            http,
            host,
            jobs,
            new Restores(
                host.restoreParts(),
                () -> live.current().backupTarget().orElse(""),
                () -> live.current().targetSettings()),
            backups,
            door,
            reloads,
            eraser,
            courier,
            hints(),
            runner,
            inbound,
            metrics,
            clock,
            monotonic,
            info::join);
    opened("gRPC port", grpc::close);
    localDoor.complete(grpc.localDoor());
    if (Boolean.parseBoolean(config.text(ConfigKey.CLUSTER_AUTO_FINALIZE))) {
      host.controller().autoFinalize();
    }
    try {
      recovery.serve(host);
    } catch (OnlyCopiesException e) {
      isDiskRefused = true;
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
    Bootstrap.end(config, files);
    closing.noteServing();
    host.controller().standsAt(ClusterBook.place(config));

    eraser.start();
    courier.start(this::onFatal);
    metrics.observe(resources);
    memory.bindTo(metrics);
    replicaMetrics.observe(host.localReplicas()::partitions);
    host.bindTo(metrics, resources);
    inbound.bindTo(metrics);
    callMemory.bindTo(metrics);
    runner.bindTo(metrics);
    door.bindTo(metrics);
    courier.bindTo(metrics);
    NodeInfo node = describe(host.members(), grpc.port(), http.port(), memory);
    if (tablestore.isPresent()) {
      TablestorePort port = tablestore.get();
      opened("Tablestore requests", () -> port.stopCalls(config.number(ConfigKey.GRPC_STOP_GRACE)));
      tablestoreAddress = Optional.of(HostNames.withPort(advertisedHost(), port.port()));
    }
    events.serve();
    info.complete(node);
    try {
      ready.write(node.address(), node.version(), tablestoreAddress);
    } catch (IOException e) {
      // On a full disk a node still serves reads, and the deletions that make room.
      log.warn(
          "{} cannot be written: {}. The node serves, but scripts that wait for that file and"
              + " `tideline doctor` do not see it. Check the disk and its free space",
          ReadyFile.NAME,
          e.toString());
    }
    opened("ready file", ready::delete);
    opened("leaderships", host::handOver);
    opened("backups", backups::close);
    backups.start(metrics);
    serving = true;
    runner.started();
    tablestore.ifPresent(it -> it.serve(grpc.localDoor(), door.accessKeys()));
    Readiness watched =
        Readiness.of(host, config.number(ConfigKey.RAFT_ELECTION_TIMEOUT), monotonic);
    readiness = Optional.of(watched);
    opened("readiness watch", ReadinessWatch.start(watched, grpc, monotonic)::cancel);
    grpc.markServing();
    log.info(
        "ready: gRPC {}, Raft {}, HTTP {}; {} partitions, {} log entries applied again, {} ms",
        node.address().grpcAddress(),
        node.address().raftAddress(),
        node.address().httpAddress(),
        host.localReplicas().partitions().size(),
        host.replayedEntries(),
        node.startupMillis());
    log.info("console: {}", ConsoleAddress.of(node.address().httpAddress(), tls.isPresent()));
    tablestoreAddress.ifPresent(
        it -> log.info("Tablestore endpoint: {}://{}", tls.isPresent() ? "https" : "http", it));
    List<PartitionFailure> failures = host.localReplicas().failures();
    if (!failures.isEmpty()) {
      log.error(
          "{} partitions COULD NOT BE OPENED and are not served: {}",
          failures.size(),
          failures.stream().map(f -> f.partitionId() + " (" + f.place() + ")").toList());
    }
  }

  private SlowLog openSlowLog(DataDirectory directory, NodeMetrics metrics) {
    SlowLog slowLog =
        new SlowLog(
            directory.identity().nodeId(),
            live.number(ConfigKey.SLOW_READ),
            live.number(ConfigKey.SLOW_WRITE),
            clock,
            monotonic);
    slowLog.bindTo(metrics);
    opened(
        "slow log",
        SlowLogWriter.start(slowLog, directory.path().resolve(SlowLogWriter.DIRECTORY)));
    return slowLog;
  }

  /** After the replicas are closed. */
  private void forgetIfRefused(DataDirectory directory) throws IOException {
    if (isDiskRefused) {
      directory.forgetCatalog();
    }
  }

  private void requireCodecs() throws StartException {
    try {
      ZstdLibrary.loadIfWritten(config.engineOptions());
    } catch (IOException e) {
      throw new StartException(
          "engine.compression or engine.cold_after_ms asks for zstd, but "
              + e.getMessage()
              + ". Name a directory that can be written, has room and is not mounted noexec:"
              + " TIDELINE_JAVA_OPTS=-Djava.io.tmpdir=DIRECTORY",
          e);
    }
  }

  private HttpPort openHttp(Optional<NodeTls> tls, MemoryPlan memory, NodeMetrics metrics)
      throws ConfigException, StartException {
    InetSocketAddress address = bindAddress(ConfigKey.HTTP_PORT);
    HttpPort.Settings settings =
        new HttpPort.Settings(
            address,
            tls.orElse(null),
            config.securityMode() != SecurityMode.ENFORCE,
            advertisedHost(),
            live.derived(NodeConfig::httpOrigins),
            memory.httpBytes(),
            config.tablestorePort().isPresent());
    try {
      return opened(
          "HTTP port",
          HttpPort.open(settings, metrics, () -> serving, this::whyUnready, monotonic));
    } catch (IOException e) {
      throw Ports.inUse(address, ConfigKey.HTTP_PORT, e);
    }
  }

  private Optional<TablestorePort> openTablestore(HttpPort http, NodeMetrics metrics)
      throws StartException {
    Optional<Integer> port = config.tablestorePort();
    if (port.isEmpty()) {
      return Optional.empty();
    }
    InetSocketAddress address = Ports.address(config.text(ConfigKey.BIND_ADDRESS), port.get());
    return Optional.of(
        opened("Tablestore port", new TablestorePort(address, http, metrics, clock, monotonic)));
  }

  private DataDirectory openDirectory(PeerTransport transport)
      throws ConfigException, StartException, InterruptedException {
    List<Member> members = ClusterSetup.members(config);
    DataDirectory directory =
        DataDirectory.open(
            files,
            config.dataDirectory(),
            config.text(ConfigKey.NODE_ID),
            config.clusterId(),
            config.disks().stream().map(DataDisk::directory).toList(),
            () -> ClusterSetup.begin(config, members, mayBootstrap, transport));
    try {
      requireSameCluster(directory, members);
      directory.configured(members);
      return directory;
    } catch (IOException e) {
      opened("data directory", directory);
      throw new StartException("data directory " + directory.path() + " cannot be used: " + e, e);
    } catch (StartException e) {
      opened("data directory", directory);
      throw e;
    }
  }

  /** Whether the configuration still names the members that the data knows. */
  private void requireSameCluster(DataDirectory directory, List<Member> members)
      throws StartException {
    NodeIdentity identity = directory.identity();
    log.info(
        "data directory {} ({}): cluster {}, node {}",
        directory.path(),
        directory.isNew() ? "new" : "existing",
        identity.clusterId(),
        identity.nodeId());
    if (directory.isNew() && !members.isEmpty()) {
      log.warn(
          "this member starts with an empty data directory. If its disk is just not mounted, stop"
              + " the node now. Once it has joined, the data on that disk is outdated and must be"
              + " deleted before it is used again");
      if (config.clusterId().isEmpty() && mayBootstrap && config.tlsDirectory().isEmpty()) {
        log.warn(
            "the cluster's id is derived from cluster.members. Set cluster.id if a member has moved"
                + " since the others started, or if another cluster has or had the same members:"
                + " clients could write to the wrong cluster");
      }
    }
    Optional<String> changed = ClusterSetup.changed(identity, directory.path(), members);
    if (changed.isPresent()) {
      throw new StartException(changed.get());
    }
  }

  private HeldHints openHints(ReplicaHost host, NodeMetrics metrics) {
    HeldHints held = new HeldHints(host.watchers(), expiryTimer);
    opened("hints", held.sweep(monotonic));
    held.bindTo(metrics);
    host.addListener(
        new HintSender(host.catalog(), host.localReplicas(), host.exchangeHints(held::receive)));
    return held;
  }

  /** Public for tests, which lose and delay hints. */
  public HeldHints hints() {
    return hints.join();
  }

  /** For tests, which break leases. */
  public LocalReplicas replicas() {
    return replicas.join();
  }

  private ReplicaHost openHost(
      DataDirectory directory,
      EngineResources resources,
      MemoryPlan memory,
      PeerTransport transport)
      throws InterruptedException, ConfigException, StartException, IOException {
    // The claim keeps others from the chosen port until the host listens on it.
    try (PortBlock block = config.count(ConfigKey.RAFT_PORT) == 0 ? Ports.claimBlock() : null) {
      HostSettings settings =
          HostSetup.settings(live, directory, mayBootstrap, memory, transport, block);
      ClusterClock stamps = new ClusterClock(clock, expiryTimer, settings.members()::isAlone);
      return opened(
          "replicas", recovery.openHost(directory, settings, resources, stamps, this::onFatal));
    }
  }

  /** Before the replicas close, and only if the node served and is sound: see {@link StopFlush}. */
  private void flush(ReplicaHost host, DataDirectory directory)
      throws ConfigException, IOException, InterruptedException {
    if (info.isDone() && !fatal.isDone()) {
      long freeBytes = Long.MAX_VALUE;
      for (PartitionDisks.Disk disk : HostSetup.disks(config, directory)) {
        freeBytes = Math.min(freeBytes, files.usableBytes(disk.directory()));
      }
      StopFlush.run(
          host.localReplicas().partitions(),
          freeBytes - config.number(ConfigKey.DISK_RESERVE_BYTES));
    }
  }

  /** As the other members tell it. */
  private String advertisedHost() throws ConfigException {
    return ClusterSetup.self(config, config.members())
        .map(ClusterMember::host)
        .orElseGet(config::advertisedAddress);
  }

  private NodeInfo describe(Members members, int grpcPort, int httpPort, MemoryPlan memory)
      throws ConfigException {
    String host = advertisedHost();
    return new NodeInfo(
        new NodeAddress(
            members.self().nodeId(),
            HostNames.withPort(host, grpcPort),
            members.self().raftAddress(),
            HostNames.withPort(host, httpPort)),
        members.clusterId(),
        Machine.version(),
        startTimeMillis,
        clock.millis() - startTimeMillis,
        memory.heapLimitBytes(),
        memory.memtablePoolBytes(),
        memory.blockCacheBytes(),
        memory.networkBytes());
  }

  // --- While it runs ---

  /** Addresses with the ports that were chosen, and what else the node tells of itself. */
  public NodeInfo info() {
    return info.join();
  }

  /** The {@code host:port} of the Tablestore gateway; empty if it is off. */
  public Optional<String> tablestoreAddress() {
    return tablestoreAddress;
  }

  /** Of a node that has started. A watcher that blocks holds its replica back, as tests need. */
  TimelineWatchers watchers() {
    return watchers.join();
  }

  /** Of a node that has started. Tests make with it what only earlier releases could store. */
  Controller controller() {
    return controller.join();
  }

  /** The node's services, for callers in this process. */
  public LocalDoor localDoor() {
    return localDoor.join();
  }

  /** Reads the configuration again, as for a signal: only the log tells the result. */
  void reload() {
    var _ = reloader.join().reload(false);
  }

  /** Waits for an error after which the node must not go on. */
  public Throwable awaitFatal() throws InterruptedException {
    try {
      return fatal.get();
    } catch (java.util.concurrent.ExecutionException e) {
      throw new AssertionError("fatal never fails", e);
    }
  }

  /** As {@link #awaitFatal}, but as a future. */
  public CompletableFuture<Throwable> whenFatal() {
    return fatal.copy();
  }

  private Optional<String> whyUnready() {
    if (readiness.isEmpty()) {
      return Optional.of("starting: opening the data, or waiting for a majority");
    }
    return serving ? readiness.get().obstacle() : Optional.of("stopping");
  }

  private void onFatal(Throwable error) {
    serving = false;
    if (fatal.complete(error)) {
      log.atError()
          .setCause(error instanceof NotAMemberException ? null : error)
          .log("this node must stop: {}", String.valueOf(error.getMessage()));
    }
  }

  // --- Stop ---

  /** Stops the node; returns when everything is closed. */
  public synchronized void stop() {
    serving = false;
    if (parts.closeAll()) {
      log.info("stopped");
    }
  }

  @Override
  public void close() {
    stop();
  }

  private <T extends AutoCloseable> T opened(String name, T part) {
    return parts.push(name, part);
  }

  private InetSocketAddress bindAddress(ConfigKey port) throws StartException {
    return Ports.address(config.text(ConfigKey.BIND_ADDRESS), config.count(port));
  }
}
