package io.tideline.server.host;

import io.grpc.BindableService;
import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.HintBatch;
import io.tideline.server.backup.restore.RestoreParts;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.CatalogParts;
import io.tideline.server.catalog.CatalogReplica;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.catalog.PartitionRouter;
import io.tideline.server.catalog.VersionFloor;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.CallPeriod;
import io.tideline.server.cluster.ClusterClock;
import io.tideline.server.cluster.ClusterLogs;
import io.tideline.server.cluster.Joins;
import io.tideline.server.cluster.LocalLogs;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.NodeHeartbeat;
import io.tideline.server.cluster.PeerAdmin;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.cluster.PeerClocks;
import io.tideline.server.cluster.Peers;
import io.tideline.server.cluster.ReplicaWrites;
import io.tideline.server.cold.ColdPool;
import io.tideline.server.controller.ControlPlane;
import io.tideline.server.controller.Controller;
import io.tideline.server.controller.ControllerSettings;
import io.tideline.server.event.EventLog;
import io.tideline.server.health.FailingWork;
import io.tideline.server.health.Work;
import io.tideline.server.log.GroupLog;
import io.tideline.server.log.GroupLogListener;
import io.tideline.server.log.GroupLogStats;
import io.tideline.server.metrics.IndexMetrics;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.metrics.WrittenEntries;
import io.tideline.server.pacing.ApplyShares;
import io.tideline.server.partition.CatalogFollower;
import io.tideline.server.partition.DamageLog;
import io.tideline.server.partition.DamagedCopy;
import io.tideline.server.partition.HandOver;
import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.partition.ReplicaFailures;
import io.tideline.server.partition.ReplicaRepair;
import io.tideline.server.raft.JRaftGroups;
import io.tideline.server.reclaim.NodeFiles;
import io.tideline.server.reclaim.ReclaimSchedule;
import io.tideline.server.reclaim.Reclaimer;
import io.tideline.server.recovery.ForcedGroups;
import io.tideline.server.recovery.GenerationWatch;
import io.tideline.server.recovery.LocalCopies;
import io.tideline.server.recovery.RecoveryCalls;
import io.tideline.server.recovery.RecoveryCoordinator;
import io.tideline.server.replica.Admission;
import io.tideline.server.replica.ChangeListener;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.Replica;
import io.tideline.server.replica.ReplicaContext;
import io.tideline.server.replica.TimelineWatchers;
import io.tideline.server.search.index.NodeIndexes;
import io.tideline.server.transfer.SnapshotTransfers;
import io.tideline.server.transfer.TransferLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the replicas of one node: the shared log, the Raft transport, partition 0 and every
 * partition of every store placed here.
 *
 * <p>Lifetime: {@link #open} joins the catalog's group, {@link #serve} returns once the catalog and
 * all partitions of live stores serve; {@link #close} refuses new writes, lets proposed ones
 * finish, stops the groups and closes engines and log. The caller closes the {@link
 * EngineResources} afterwards.
 *
 * <p>Threading: safe for many threads.
 */
public final class ReplicaHost implements AutoCloseable {

  /** Directory of the data directory: one engine for each partition. */
  public static final String PARTITIONS = "partitions";

  /** Directory of the data directory: the shared log. */
  public static final String LOG_DIRECTORY = "log";

  /** How often disk space is sampled and partitions are looked after. */
  private static final long MAINTENANCE_MILLIS = 1_000;

  /** How often a node that finds no majority says so. */
  private static final long WAITING_TOLD_SECONDS = 10;

  private static final long CATALOG_RETRY_MILLIS = 5;

  /** Between attempts to tell of a new disk: an election is over, or a connection made. */
  private static final long DISK_RETRY_MILLIS = 100;

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaHost.class);

  private final HostSettings settings;
  private final Consumer<Throwable> fatal;
  private final Scheduler monotonic = Scheduler.REAL;
  private final FailingWork failing = new FailingWork(monotonic::millis);

  /** After what the node must not go on; null while it may. */
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

  private final AtomicBoolean closed = new AtomicBoolean();
  private final AtomicBoolean logSpaceLow = new AtomicBoolean();

  /** Set once it serves: the log's threads may ask before. */
  private final AtomicReference<@Nullable LocalReplicas> served = new AtomicReference<>();

  /** Set once, by {@link #serve}: partitions that are opened later do not count. */
  private volatile long replayedEntries;

  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("replica-timer").daemon().factory());
  private final ExecutorService answers =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("replica-answer").factory());
  private final Admission admission;
  private final GroupLog log;
  private final long putBackMillis;
  private final JRaftGroups groups;
  private final Peers peers;
  private final ClusterClock clock;
  private final NodeHeartbeat heartbeat;
  private final PeerClocks clocks;
  private final ColdPool coldPool;
  private final SnapshotTransfers transfers;
  private final TimelineWatchers watchers = new TimelineWatchers();
  private final ChangeListeners listeners = new ChangeListeners(watchers);
  private final WrittenEntries written = new WrittenEntries();
  private final EventLog events;
  private final NodeIndexes indexes;
  private final PartitionHost partitions;
  private final CatalogReplica catalogReplica;
  private final CatalogParts metadata;
  private final ControlPlane control;
  private final ReplicaUpkeep upkeep;
  private final CatalogReconciler reconciler;
  private final NodeListInquiry inquiry;
  private final MembershipWatch membership;
  private final GenerationWatch generations;
  private final RecoveryCalls recovery;
  private final ReplicaRepair repair;
  private final VersionFloor floor;
  private final HostWarnings warnings;
  private final LogWatch logWatch;
  private final RestoreParts restoreParts;
  private final Reclaimer reclaimer;
  private final ReclaimSchedule reclaimSchedule;

  /** Whether it was told to get over a loss, and has found none so far. */
  private volatile boolean isLossExpected;

  /**
   * @param opened gets what has to be closed if a later step fails
   */
  private ReplicaHost(
      HostSettings settings,
      EngineResources resources,
      ClusterClock clock,
      Consumer<Throwable> fatal,
      ClosingStack opened)
      throws IOException {
    this.settings = settings;
    this.fatal = fatal;
    this.indexes =
        new NodeIndexes(
            NodeIndexes.Budget.of(Runtime.getRuntime().maxMemory(), settings.diskReserveBytes()),
            monotonic,
            settings.indexDisks(resources));
    indexes.reportTo(failing);
    opened.push("threads", this::stopThreads);
    this.peers = new Peers(settings.members());
    opened.push("connections to other nodes", peers::close);
    requireNoNamesake(peers);
    this.clock = clock;
    this.events = new EventLog(settings.members().self().nodeId(), clock);
    listeners.add(new ElectionEvents(events, settings.members(), this::catalog));
    this.heartbeat = peers.heartbeat(settings.dataId());
    this.clocks = peers.clocks(clock, heartbeat, monotonic);
    // Before this node can lead: a wrong clock must not stamp a single entry.
    clocks.askFirst().join();
    HandOver handOver = new HandOver(peers, answers, monotonic);
    this.admission =
        new Admission(
            settings.inFlightBytesMax(),
            settings.diskReserveBytes(),
            settings.logBacklogBytesMax());
    Path partitionsDirectory = settings.dataDirectory().resolve(PARTITIONS);
    FileSystem fileSystem = resources.fileSystem();
    fileSystem.createDirectories(partitionsDirectory);
    fileSystem.syncDirectory(settings.dataDirectory());
    this.coldPool = settings.openColdPool(resources);
    this.transfers = openTransfers(fileSystem);
    opened.push("snapshot transfers", transfers::close);
    requireNewestData();
    this.putBackMillis = PutBack.timeMillis(settings.dataDirectory());
    this.log = SharedLog.open(settings, fileSystem, new LogListener(), monotonic);
    opened.addToBottom("log", this::closeLog);
    this.groups =
        JRaftGroups.start(
            log,
            admission.unstored(),
            settings.members().clusterId(),
            settings.members().self().nodeId(),
            id -> settings.members().byId(id).map(Member::raftAddress),
            settings.raftAddress(),
            settings.members().transport(),
            settings.electionTimeout(),
            settings.reads().leaseReads(),
            monotonic);
    opened.push("Raft port", groups);
    groups.prefer(node -> settings.members().zones().preference(node));
    ReplicaContext context =
        new ReplicaContext(
            groups,
            admission,
            new ApplyShares(
                () -> settings.thresholds().get().costlyWritesPercent(),
                Runtime.getRuntime().availableProcessors(),
                MonotonicClock.SYSTEM),
            transfers,
            clock,
            clock::passed,
            timer,
            answers,
            settings.engineOptions().flushLogBytes(),
            () -> settings.thresholds().get().timelineEntriesMax(),
            settings.reads(),
            listeners,
            written,
            this::replicaFailed,
            monotonic,
            putBackMillis);
    this.partitions =
        new PartitionHost(
            new PartitionDisks(
                fileSystem, resources.diskWatch(), settings.disks(), settings.diskReserveBytes()),
            settings.engineOptions(),
            resources,
            indexes,
            context,
            settings.members());
    this.catalogReplica =
        CatalogReplica.open(partitions, settings.members(), context, this::followSoon, events);
    this.repair =
        new ReplicaRepair(this::damagedCopies, peers, handOver, transfers, answers, monotonic);
    CatalogFollower follower =
        new CatalogFollower(settings.members().self().nodeId(), partitions, log::groups, failing);
    this.metadata = CatalogParts.of(catalogReplica, partitions, peers, monotonic);
    this.control =
        new ControlPlane(
            new ControllerSettings(settings.dataId(), settings.thresholds()),
            metadata,
            partitions,
            follower,
            peers,
            admission,
            failing,
            clock::passed,
            monotonic);
    Catalog catalog = metadata.catalog();
    groups.stretchLearnerHeartbeats(
        PartitionHost.CATALOG_PARTITION, () -> CallPeriod.factor(settings.members()));
    this.upkeep =
        new ReplicaUpkeep(
            settings,
            resources,
            admission,
            log,
            partitions,
            catalogReplica,
            catalog,
            metadata.replicas(),
            handOver,
            new DamageLog(settings.dataDirectory()),
            new DiskEvents(events));
    NodeFiles files =
        new NodeFiles(fileSystem, catalog, catalogReplica, partitions, log, transfers, failing);
    this.reclaimer = new Reclaimer(files, monotonic);
    this.reclaimSchedule =
        new ReclaimSchedule(reclaimer, files, settings.dataDirectory(), clock::passed, monotonic);
    this.reconciler = new CatalogReconciler(catalog, control.loop(), partitions, upkeep, timer);
    follower.onFollowed(() -> upkeep.handOverToFirsts(partitions.replicas()));
    this.restoreParts =
        new RestoreParts(
            catalog,
            control.restores(),
            partitions.seeded(),
            transfers,
            settings.members(),
            peers.calls(),
            resources,
            settings.engineOptions(),
            partitionsDirectory.resolve(PartitionHost.TRANSFER).resolve("restore"),
            clock,
            monotonic);
    this.logWatch = new LogWatch(admission, groups::logHungMillis, upkeep::handOverIfRoomLacks);
    this.inquiry =
        new NodeListInquiry(settings.members(), settings.dataId(), catalog::image, answers);
    this.membership = new MembershipWatch(settings, catalog, control.joins(), answers, fatal);
    LocalCopies copies =
        new LocalCopies(
            settings.members(), settings.dataId(), log, fileSystem, partitions, catalogReplica);
    partitions.onOpening(new ForcedGroups(copies));
    this.generations = new GenerationWatch(copies, peers.recovery(), answers);
    this.recovery =
        new RecoveryCalls(
            copies, new RecoveryCoordinator(copies, metadata.log(), peers.recovery(), clock));
    this.floor = new VersionFloor(catalog);
    this.warnings =
        new HostWarnings(
            resources,
            admission,
            log,
            settings.logBacklogBytesMax(),
            partitions,
            catalog,
            settings.members(),
            clock);
  }

  /**
   * Waits until this node knows every store there is, and opens its partitions; returns when those
   * of live stores serve.
   *
   * <p>Other nodes must be able to call {@link #peerService} and {@link #snapshotService} by then:
   * a majority may need a snapshot of this node's catalog before there is one.
   *
   * @throws OnlyCopiesException if that would give up partitions on the member's last disk
   * @throws IOException if files are damaged; {@link #close} is still to be called
   */
  public void serve() throws IOException, InterruptedException {
    serve(false);
  }

  /**
   * As {@link #serve()}.
   *
   * @param givesUpOnlyCopies whether a member on a new disk goes on without what only its last had
   */
  public void serve(boolean givesUpOnlyCopies) throws IOException, InterruptedException {
    logWatch.start(monotonic);
    upkeep.sampleDisk(logSpaceLow.get());
    if (givesUpOnlyCopies && !settings.members().isAlone()) {
      LOG.warn(
          "--accept-loss gives up only sole replicas on this node's lost disk. It cannot replace a"
              + " majority. {}",
          Joins.IF_MOST_DISKS_ARE_LOST);
    }
    awaitCatalog();
    // Fenced nodes may have a majority among themselves.
    generations.askAll().join();
    requireNotFenced();
    // Before anybody takes this data for the node's newest, and so refuses the right disk.
    List<PartitionDescriptor> lost = control.disk().lostWithDisk();
    if (!lost.isEmpty() && !givesUpOnlyCopies) {
      throw new OnlyCopiesException(settings.dataDirectory(), lost, catalog().image());
    }
    requireNewestData();
    control.disk().requireNotOld();
    heartbeat.takePart();
    // When all start at once, nobody could tell before.
    clocks.awaitAnswer();
    requireNewestData();
    while (!control.disk().tellIfNew()) {
      monotonic.sleep(DISK_RETRY_MILLIS);
      awaitCatalog();
    }
    coldPool.collectRegularly(monotonic);
    control.loop().resume();
    controller().raiseVersion().join();
    floor.obstacle().ifPresent(why -> LOG.warn("this node {}", why));
    if (givesUpOnlyCopies && lost.isEmpty() && !settings.members().isAlone()) {
      LOG.info("--accept-loss has found no sole replica to give up");
    }
    if (isLossExpected) {
      LOG.info("the data is complete: no need to rejoin, nothing is lost");
    }
    replayedEntries =
        localReplicas().partitions().stream().mapToLong(p -> p.status().replayedEntries()).sum();
    served.set(localReplicas());
    var _ =
        timer.scheduleWithFixedDelay(
            this::maintain, MAINTENANCE_MILLIS, MAINTENANCE_MILLIS, TimeUnit.MILLISECONDS);
  }

  /**
   * Whether what {@link #serve} has met is of the log. It may be only a store's partition that
   * shows the log to be old; {@link LossRecovery} has to be told of that.
   */
  public boolean isOfLog(CorruptionException damage) {
    return damage.file().toAbsolutePath().startsWith(log.directory());
  }

  private List<DamagedCopy> damagedCopies() {
    List<DamagedCopy> copies = new ArrayList<>(partitions.damagedCopies());
    catalogReplica.damagedCopy().ifPresent(copies::add);
    return copies;
  }

  /** Returns once this node knows every store there is; a damaged catalog is repaired first. */
  private void awaitCatalog() throws IOException, InterruptedException {
    Timeout tell = monotonic.after(WAITING_TOLD_SECONDS, TimeUnit.SECONDS);
    Timeout look = monotonic.after(MAINTENANCE_MILLIS, TimeUnit.MILLISECONDS);
    while (true) {
      Throwable cause = failure.get();
      if (cause != null) {
        throw new IOException("the node failed while it started: " + cause.getMessage(), cause);
      }
      requireNotFenced();
      if (catalogReplica.isReady() && isCurrent()) {
        // A removed node that has called meanwhile may have told of itself.
        settings.members().settle(catalog().image().nodes());
        return;
      }
      repair.look();
      if (look.isExpired()) {
        // A member that knows an old address of this one cannot help it before it is told.
        look = monotonic.after(MAINTENANCE_MILLIS, TimeUnit.MILLISECONDS);
        clocks.look();
        inquiry.meetStranger();
        generations.look();
      }
      if (tell.isExpired()) {
        tell = monotonic.after(WAITING_TOLD_SECONDS, TimeUnit.SECONDS);
        LOG.info(
            "waiting for a majority of the members {}; start the others. {}",
            settings.members().all(),
            Joins.IF_MOST_DISKS_ARE_LOST);
        inquiry.requireMember();
      }
      monotonic.sleep(CATALOG_RETRY_MILLIS);
    }
  }

  private void requireNotFenced() throws NotAMemberException {
    Optional<String> why = generations.dismissal();
    if (why.isPresent()) {
      throw new NotAMemberException(why.get());
    }
  }

  private boolean isCurrent() throws InterruptedException {
    try {
      return catalog().current().get();
    } catch (ExecutionException e) {
      throw new IllegalStateException("a defect while reading the catalog", e.getCause());
    }
  }

  private SnapshotTransfers openTransfers(FileSystem fileSystem) throws IOException {
    Members members = settings.members();
    return new SnapshotTransfers(
        fileSystem,
        coldPool,
        settings.disks().stream()
            .map(disk -> disk.directory().resolve(PartitionHost.TRANSFER))
            .toList(),
        members.self().grpcAddress(),
        address -> members.others().stream().anyMatch(m -> m.grpcAddress().equals(address)),
        members.transport(),
        TransferLimits.DEFAULTS.withReserveBytes(settings.diskReserveBytes()));
  }

  /**
   * Opens the log and the catalog in the data directory, or begins there; {@link #serve} comes
   * next.
   *
   * @param resources memory, threads and disk shared by the engines
   * @param clock stamps proposals, and is judged by those of the other members; never read while
   *     applying
   * @param fatal told, by any thread, of an error after which this node must not go on (a failed
   *     sync, a corrupt log, its removal from the cluster; not damage in one partition's files):
   *     the process should stop. Must not call {@link #close} on the calling thread
   * @throws IOException if files are damaged, of a newer format, or the Raft port is in use
   */
  public static ReplicaHost open(
      HostSettings settings,
      EngineResources resources,
      ClusterClock clock,
      Consumer<Throwable> fatal)
      throws IOException {
    ClosingStack opened = new ClosingStack();
    try {
      return new ReplicaHost(settings, resources, clock, fatal, opened);
    } catch (IOException | RuntimeException e) {
      opened.closeAll();
      throw e;
    }
  }

  /** Has {@link #serve} say that nothing is lost, if it finds the data complete. */
  void expectLoss() {
    isLossExpected = true;
  }

  /** Shows what is known of the stores; before {@link #serve} returns, maybe not all of them. */
  public Catalog catalog() {
    return metadata.catalog();
  }

  public VersionFloor floor() {
    return floor;
  }

  /** Leads from keys to partitions, wherever their replicas are. */
  public PartitionRouter router() {
    return metadata.router();
  }

  /** The replicas and disks of this node. */
  public LocalReplicas localReplicas() {
    return metadata.replicas();
  }

  /** Changes stores, partitions, nodes and accounts. */
  public Controller controller() {
    return control.controller();
  }

  /** Takes removed data off this node's disks now. */
  public Reclaimer reclaimer() {
    return reclaimer;
  }

  /** As {@link ReclaimSchedule#limitBy}. */
  public void reclaimWithin(LongSupplier millis, LongSupplier coldMillis) {
    reclaimSchedule.limitBy(millis, coldMillis);
  }

  /** What all background work of this node tells of its failures. */
  public FailingWork failingWork() {
    return failing;
  }

  /** What restores use of this node. */
  public RestoreParts restoreParts() {
    return restoreParts;
  }

  /** The nodes of the cluster. */
  public Members members() {
    return settings.members();
  }

  /** Log entries applied again at start, over all partitions. */
  public long replayedEntries() {
    return replayedEntries;
  }

  /** Passes calls on to the other nodes. */
  public PeerCalls peerCalls() {
    return peers.calls();
  }

  /** Who waits for news in timelines of this node's replicas. */
  public TimelineWatchers watchers() {
    return watchers;
  }

  /** As {@link JRaftGroups#exchangeHints}. */
  public BiConsumer<String, HintBatch> exchangeHints(Consumer<HintBatch> receiver) {
    return groups.exchangeHints(receiver);
  }

  /** From now on the listener hears of what this node's replicas apply. */
  public void addListener(ChangeListener listener) {
    listeners.add(listener);
  }

  /** Has the elections and the catalog's changes; the node adds its other events. */
  public EventLog events() {
    return events;
  }

  /** What the other nodes tell. */
  public PeerAdmin peerAdmin() {
    return peers.admin();
  }

  /**
   * Hands every leadership to another member that can take it, so that a stop that follows costs
   * writers a moment and not an election. Returns when that is done or did not succeed; what could
   * not be handed over is elected anew.
   */
  public void handOver() throws InterruptedException {
    upkeep.handOverAll();
  }

  /** By which entries are stamped, whatever this machine's shows. */
  public ClusterClock clock() {
    return clock;
  }

  /** What other nodes may call on this one. */
  public BindableService peerService() {
    return peers.service(
        this::replica,
        replicaWrites(),
        clock,
        control.joins(),
        control.reports(),
        control::makeMerged);
  }

  /** Carries out the writes that other nodes pass on. */
  public ReplicaWrites replicaWrites() {
    return new ReplicaWrites(this::replica, partitions.young()::whenLed, partitions::lostOnlyCopy);
  }

  /** What an unsafe recovery calls; answers also before {@link #serve} returns. */
  public BindableService recoveryService() {
    return recovery;
  }

  /** That of the last unsafe recovery which this node has applied; 0 if there was none. */
  public long generation() {
    return catalogReplica.image().nodes().getRecovery().getGeneration();
  }

  /** What other nodes read snapshots of partitions from. */
  public BindableService snapshotService() {
    return transfers.service();
  }

  /** When the node's files were put in place as a copy; 0 if it has made them. */
  public long putBackMillis() {
    return putBackMillis;
  }

  /** Holds and reads the logs of all nodes, for backups. */
  public ClusterLogs logs() {
    return peers.logs(new LocalLogs(log, this::replica, monotonic));
  }

  /** Sends and receives snapshots; for its figures. */
  public SnapshotTransfers transfers() {
    return transfers;
  }

  private Optional<PartitionReplica> replica(long partitionId) {
    return partitionId == PartitionHost.CATALOG_PARTITION
        ? catalogReplica.replica()
        : partitions.find(partitionId);
  }

  /** Bytes of log segments on disk. */
  public long logBytes() {
    return log.stats().logBytes();
  }

  /** Bytes of the log that cannot be deleted because of the partition that holds the most back. */
  public long logBytesHeld() {
    return log.longestHolder().map(GroupLog.Holder::bytes).orElse(0L);
  }

  /** What an operator should see to on this node: what is wrong, and what to do. */
  public List<String> warnings() {
    List<String> all = new ArrayList<>();
    floor.obstacle().ifPresent(all::add);
    all.addAll(warnings.all());
    reclaimSchedule.warning().ifPresent(all::add);
    all.addAll(failing.warnings());
    return all;
  }

  public long writtenEntries() {
    return written.total();
  }

  /** Counters of the shared log. */
  public GroupLogStats logStats() {
    return log.stats();
  }

  /** Bytes of writes between admission and answer. */
  public long inFlightBytes() {
    return admission.inFlightBytes();
  }

  /** Registers the metrics of partitions, disks, log and writes. */
  public void bindTo(NodeMetrics metrics, EngineResources resources) {
    IndexMetrics.bind(indexes, metrics);
    reclaimSchedule.bindTo(metrics);
    groups.bindTo(metrics);
    metrics.gauge(
        "tideline.jobs.failing",
        "Background tasks that keep failing for longer than health.patience_ms",
        "",
        failing::count);
    metrics.counter(
        "tideline.entries.written",
        "Entries written by the partitions that this node leads",
        written::total);
    HealthMetrics.bindReplicas(this::allReplicas, metrics);
    HealthMetrics.bindCluster(partitions::replicas, catalog(), clock, metrics);
    HealthMetrics.bindDisks(partitions.disks().all(), resources, metrics);
    metrics.gauge(
        "tideline.writes.stopped",
        "1 while the node, a disk or a partition that it leads refuses all writes, else 0",
        "",
        () -> warnings.refusals().isEmpty() ? 0 : 1);
    metrics.gauge(
        "tideline.cooling.paused",
        "1 while a full or missing disk keeps rows from changing their medium, else 0",
        "",
        () -> warnings.pausedCooling().isPresent() ? 1 : 0);
    metrics.gauge(
        "tideline.partitions.not.opened",
        "Partitions whose files were found damaged at start",
        "",
        () -> localReplicas().failures().size());
    metrics.gauge("tideline.log.size", "Bytes of log segments", "bytes", this::logBytes);
    metrics.gauge(
        "tideline.log.held",
        "Bytes of the log that cannot be deleted because of one partition",
        "bytes",
        this::logBytesHeld);
    metrics.counter("tideline.log.syncs", "Forces of log segments", () -> logStats().syncs());
    metrics.counter(
        "tideline.log.written.bytes",
        "Bytes written to log segments",
        () -> logStats().writtenBytes());
    metrics.gauge(
        "tideline.log.replayed", "Log entries applied again at start", "", this::replayedEntries);
    metrics.gauge(
        "tideline.writes.in.flight", "Bytes of writes in flight", "bytes", this::inFlightBytes);
  }

  private List<PartitionReplica> allReplicas() {
    return Stream.concat(catalogReplica.replica().stream(), partitions.replicas().stream())
        .toList();
  }

  static void requireNoNamesake(Peers peers) throws NotAMemberException {
    Optional<String> why = peers.namesake();
    if (why.isPresent()) {
      throw new NotAMemberException(why.get());
    }
  }

  /** As of a disk that was not mounted while this member began anew, voted and acknowledged. */
  private void requireNewestData() throws CorruptionException {
    if (heartbeat.isDiskStale()) {
      throw new CorruptionException(
          settings.dataDirectory().resolve(LOG_DIRECTORY),
          -1,
          "this member's newest data",
          "an old copy; the other members know newer data. If another machine has this id now, do"
              + " not start this one again. Was a disk not mounted for a while? Then "
              + RecoveryAdvice.startWith("--rejoin", settings.dataDirectory()));
    }
  }

  private void maintain() {
    Work.Task task = Work.UPKEEP.of("its replicas");
    try {
      failing.forgetUndue();
      upkeep.sampleDisk(logSpaceLow.get());
      clocks.look();
      inquiry.meetStranger();
      membership.look();
      generations
          .dismissal()
          .map(NotAMemberException::new)
          .ifPresentOrElse(fatal, generations::look);
      List<PartitionReplica> due = upkeep.look(closed::get);
      due.forEach(this::noteCompaction);
      repair.look();
      control.loop().tick(due);
      reclaimSchedule.look();
      failing.ended(task);
    } catch (IOException | RuntimeException e) {
      LOG.error("maintenance failed and will be tried again", e);
      failing.failed(task, e.toString(), () -> true);
    }
  }

  private void noteCompaction(PartitionReplica replica) {
    Engine engine = replica.engine();
    engine
        .compactionFailure()
        .ifPresent(
            cause ->
                failing.failedWith(
                    Work.COMPACTION.ofPartition(replica.partitionId()),
                    cause,
                    () -> engine.compactionFailure().isPresent()));
  }

  /** The catalog has changed: what it asks for need not wait for the next maintenance. */
  private void followSoon() {
    if (served.get() != null) {
      reconciler.changed();
    }
  }

  private void replicaFailed(Throwable cause) {
    if (!ReplicaFailures.isOfOnePartition(cause, settings.disks(), settings.members().isAlone())) {
      fail(cause);
    }
  }

  private void fail(Throwable cause) {
    if (failure.compareAndSet(null, cause)) {
      LOG.error("the node cannot go on", cause);
      fatal.accept(cause);
    }
  }

  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    membership.close();
    logWatch.close();
    reclaimer.close();
    coldPool.close();
    partitions.stopOpening();
    control.stop();
    repair.close();
    closeReplicas();
    peers.close();
    transfers.close();
    groups.close();
    stopThreads();
    closeLog();
  }

  /**
   * Closes all replicas at once, for each waits for its own writes; the catalog last. The threads
   * are platform threads. Closing loads new classes, and a virtual thread holds its carrier while
   * it does. With all carriers held so, the thread that they wait for might never get one.
   */
  private void closeReplicas() {
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(
            Thread.ofPlatform().daemon().name("replica-close-", 0).factory())) {
      for (PartitionReplica replica : partitions.replicas()) {
        threads.execute(() -> partitions.close(replica.partitionId()));
      }
    }
    catalogReplica.close();
  }

  private void stopThreads() {
    timer.shutdownNow();
    answers.shutdown();
    indexes.close();
  }

  private void closeLog() {
    try {
      log.close();
    } catch (IOException e) {
      LOG.warn("the log did not close cleanly; it is recovered at the next start", e);
    }
  }

  /** Called on the log's threads: hands everything that may wait to other threads. */
  private final class LogListener implements GroupLogListener {

    @Override
    public void failed(Throwable cause) {
      fail(cause);
    }

    @Override
    public void pinned(List<Long> pinning, long segment, long logBytes) {
      LocalReplicas serving = served.get();
      if (serving == null || closed.get()) {
        return;
      }
      List<Replica> toFlush = new ArrayList<>();
      pinning.forEach(id -> serving.partition(id).ifPresent(toFlush::add));
      answers.execute(() -> toFlush.forEach(upkeep::flush));
    }

    @Override
    public void spaceLow(boolean low) {
      logSpaceLow.set(low);
      if (low) {
        LOG.warn("the disk has no room for the next log segment: writes are refused");
      }
    }
  }
}
