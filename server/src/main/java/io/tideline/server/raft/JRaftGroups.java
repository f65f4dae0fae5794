package io.tideline.server.raft;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.option.ApplyTaskMode;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.option.ReadOnlyOption;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.alipay.sofa.jraft.rpc.impl.AbstractClientService;
import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.LogPosition;
import io.tideline.proto.internal.v1.HintBatch;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Periodic;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.log.GroupLog;
import io.tideline.server.log.GroupMeta;
import io.tideline.server.log.LogGroup;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.pacing.UnstoredEntries;
import io.tideline.server.raft.barrier.GroupBarrier;
import io.tideline.server.raft.barrier.ReadBarriers;
import io.tideline.server.raft.election.ApplyBacklog;
import io.tideline.server.raft.election.LeaderContact;
import io.tideline.server.raft.election.LeaderLease;
import io.tideline.server.raft.election.LeaderLoss;
import io.tideline.server.raft.election.MemberNode;
import io.tideline.server.raft.election.MemberProcessors;
import io.tideline.server.raft.election.OrderedAppendProcessor;
import io.tideline.server.raft.election.Rejoin;
import io.tideline.server.raft.election.SharedHeartbeats;
import io.tideline.server.raft.election.ShortLease;
import io.tideline.server.raft.jraft.AnswerExecutors;
import io.tideline.server.raft.jraft.JRaftProcess;
import io.tideline.server.raft.jraft.NodeFacts;
import io.tideline.server.raft.storage.EngineSnapshotStorage;
import io.tideline.server.raft.storage.GroupLogStorage;
import io.tideline.server.raft.storage.GroupMetaStorage;
import io.tideline.server.raft.storage.LogCut;
import io.tideline.server.raft.storage.Membership;
import io.tideline.server.raft.transport.ChannelSecurity;
import io.tideline.server.raft.transport.GroupNames;
import io.tideline.server.raft.transport.GroupServices;
import io.tideline.server.raft.transport.NodeName;
import io.tideline.server.raft.transport.PeerLinks;
import io.tideline.server.raft.transport.SharedClient;
import io.tideline.server.replica.GroupMembers;
import io.tideline.server.replica.RaftGroup;
import io.tideline.server.replica.RaftGroups;
import io.tideline.server.replica.ReplicatedState;
import io.tideline.server.tls.PeerTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The JRaft groups of one node, on one shared log and one listening port.
 *
 * <p>Lifetime: {@link #start} listens; every group is closed before {@link #close}.
 */
public final class JRaftGroups implements RaftGroups, AutoCloseable {

  /** Queue slots of each of a group's four stages; below 256 JRaft may block itself. */
  private static final int RING_SLOTS = 256;

  /** Part of the heap that entries of all groups may have which are taken and not applied yet. */
  private static final int BACKLOG_HEAP_SHARE = 8;

  /**
   * Soft limit of entries a group keeps in memory until they are on disk and applied. Two memtables
   * fit in: after a start a leader may commit nothing before a follower has all that it had not
   * flushed. What can be applied is limited by {@link ApplyBacklog}.
   */
  private static final long LOGS_IN_MEMORY_BYTES =
      Math.max(16L << 20, Runtime.getRuntime().maxMemory() / 4);

  /** Heartbeats in an election timeout: four may be lost before anybody stands for election. */
  private static final int HEARTBEATS = 5;

  /** A copy of a large partition over a slow network; JRaft would begin anew after it. */
  private static final int INSTALL_TIMEOUT_MILLIS = 3_600_000;

  /**
   * So many entries may a member lack when it becomes a voter. They are batches of up to a
   * megabyte, and a group of two waits for the newcomer.
   */
  private static final int CATCH_UP_ENTRIES = 16;

  /**
   * Unanswered requests to one member, each a copy of a megabyte of entries at worst. Twice the
   * entries that a leader proposes at a time.
   */
  private static final int REQUESTS_IN_FLIGHT = 8;

  /** For JRaft's own connection attempts; {@link SharedClient} answers without making any. */
  private static final int CONNECT_TIMEOUT_MILLIS = 300;

  /** How long another member may take for an answer from memory. */
  static final int QUESTION_MILLIS = 1_000;

  /** However short the election timeout: a busy disk that is well may take seconds for a sync. */
  private static final long HUNG_MILLIS_MIN = 5_000;

  private final GroupLog log;
  private final UnstoredEntries unstored;
  private final GroupNames names;
  private final PeerId self;
  private final Duration electionTimeout;
  private final boolean leaseReads;
  private volatile ToIntFunction<String> preference = _ -> 0;
  private final RaftPort port;
  private final GroupSupervisor supervisor;
  private final OpenGroups open;
  private final OrderedAppendProcessor append;
  private final PeerLinks links;
  private final SharedHeartbeats heartbeats;
  private final ReadBarriers barriers;
  private final LongAdder storedEntries = new LongAdder();
  private final Periodic heartbeatRounds;
  private final AtomicBoolean isClosed = new AtomicBoolean();
  private final MonotonicClock monotonic;

  private final ApplyBacklog backlog =
      new ApplyBacklog(Runtime.getRuntime().maxMemory() / BACKLOG_HEAP_SHARE);

  /** Asks other members; no group's. */
  private final SharedClient client;

  private JRaftGroups(
      GroupLog log,
      UnstoredEntries unstored,
      GroupNames names,
      PeerId self,
      Duration electionTimeout,
      boolean leaseReads,
      RaftPort port,
      OpenGroups open,
      OrderedAppendProcessor append,
      PeerLinks links,
      SharedHeartbeats heartbeats,
      SharedClient client,
      ReadBarriers barriers,
      MonotonicClock monotonic) {
    this.monotonic = monotonic;
    this.client = client;
    this.barriers = barriers;
    this.leaseReads = leaseReads;
    this.open = open;
    this.append = append;
    this.links = links;
    client.use(links);
    this.log = log;
    this.unstored = unstored;
    this.names = names;
    this.self = self;
    this.electionTimeout = electionTimeout;
    this.port = port;
    this.supervisor =
        new GroupSupervisor(electionTimeout.toMillis(), JRaftProcess.executor(), monotonic);
    this.heartbeats = heartbeats;
    this.heartbeatRounds =
        Scheduler.REAL.repeat(
            Thread.ofPlatform().name("raft-heartbeats").daemon(),
            heartbeats.intervalMillis(),
            heartbeats.intervalMillis(),
            () -> {
              heartbeats.sendRound(client);
              barriers.tick();
            });
  }

  /**
   * Listens for other members.
   *
   * @param unstored counts what is applied here before the log has it; while it is full, no entries
   *     are taken from leaders
   * @param clusterId whose groups these are: members of other clusters are strangers
   * @param nodeId this node's, which names it in its groups
   * @param addresses asked for where the node of an id can be reached now, {@code host:port}
   * @param address where to listen
   * @param transport whether by TLS
   * @param leaseReads whether leaders may answer reads by lease; the same on all members
   * @throws IOException if the port is in use
   */
  public static JRaftGroups start(
      GroupLog log,
      UnstoredEntries unstored,
      String clusterId,
      String nodeId,
      Function<String, Optional<String>> addresses,
      InetSocketAddress address,
      PeerTransport transport,
      Duration electionTimeout,
      boolean leaseReads,
      MonotonicClock monotonic)
      throws IOException {
    JRaftProcess.initialize();
    PeerId self = Membership.first(nodeId);
    ChannelSecurity security = ChannelSecurity.of(transport);
    GroupNames names = new GroupNames(clusterId);
    OpenGroups open = new OpenGroups(log, names, nodeId);
    SharedHeartbeats heartbeats =
        new SharedHeartbeats(nodeId, electionTimeout.toMillis() / HEARTBEATS, monotonic);
    SharedClient client = new SharedClient(monotonic);
    ReadBarriers barriers = new ReadBarriers(nodeId, client, Scheduler.REAL, monotonic);
    OrderedAppendProcessor append =
        new OrderedAppendProcessor(JRaftProcess.executor(), open::turnsAway, open::awaitStart);
    RaftPort port =
        new RaftPort(
            address,
            security,
            new NodeName(clusterId, nodeId),
            open,
            append,
            heartbeats,
            barriers,
            monotonic);
    NodeManager.getInstance().addAddress(self.getEndpoint());
    JRaftGroups groups =
        new JRaftGroups(
            log,
            unstored,
            names,
            self,
            electionTimeout,
            leaseReads,
            port,
            open,
            append,
            new PeerLinks(clusterId, addresses, security, monotonic),
            heartbeats,
            client,
            barriers,
            monotonic);
    groups.supervisor.start();
    return groups;
  }

  @Override
  public RaftGroup open(
      long partitionId, GroupMembers members, boolean isNew, ReplicatedState state)
      throws IOException {
    String groupId = names.of(partitionId);
    JRaftProcess.registerExecutor(groupId);
    PeerId member = Membership.peer(members.self());
    // One that is being added learns from the others who they are; until then it asks for nothing.
    List<PeerId> named = members.voters().stream().map(Membership::peer).toList();
    List<PeerId> voters = named.contains(member) ? named : List.of();
    SupervisedState supervised = new SupervisedState(state, monotonic);
    LogGroup logGroup = log.group(partitionId);
    LogCut logCut = new LogCut(log, logGroup);
    GroupMetaStorage meta = new GroupMetaStorage(logGroup, this::isLogHung, supervised::failed);
    requireFitting(logGroup, state);
    boolean isEmpty = logGroup.lastIndex() == 0 && state.durableState().position().index() == 0;
    Rejoin rejoin =
        new Rejoin(
            member,
            logGroup,
            meta,
            (other, index) -> ask(groupId, other, index),
            other -> askToCommit(groupId, other),
            voters.size() > 1 && (meta.isUnasked() || (isEmpty && !isNew)),
            members.trustsPair(),
            monotonic);
    // Nobody was promised anything by the first node of a new group.
    AtomicBoolean hasPast = new AtomicBoolean(!isNew || !isEmpty || logGroup.meta().term() > 0);
    open.add(groupId, rejoin);
    try {
      JRaftGroup group =
          new JRaftGroup(
              member,
              logGroup,
              logCut,
              supervised,
              () ->
                  startNode(
                      partitionId,
                      member,
                      voters,
                      supervised,
                      logCut,
                      meta,
                      rejoin,
                      hasPast.getAndSet(true)),
              supervisor,
              this::isLogLate,
              this::isLogHung,
              this::preference,
              rejoin,
              other -> runs(groupId, other),
              (other, index) -> ask(groupId, other, index),
              () -> forget(groupId, rejoin),
              monotonic);
      LeaderLoss loss = leaderLoss(partitionId, member, group, rejoin);
      supervised.onLeaderKnown(loss::leaderKnown);
      group.onMemberGone(loss);
      open.started(groupId, rejoin, group::lastLogIndex, group::commitEntry);
      group.rejoin();
      // Where nothing was ever written there is no leader whose heartbeats would have to be waited
      // for; an empty member withholds its vote until it knows that.
      loss.opened(
          isNew || isEmpty ? 0 : 2 * electionTimeout.toMillis() / HEARTBEATS,
          members.firstChoice(),
          () ->
              (isNew || !leaseReads)
                  && !rejoin.withholdsVotes()
                  && reachesMajority(voters, member));
      return group;
    } catch (IOException | RuntimeException e) {
      forget(groupId, rejoin);
      throw e;
    }
  }

  /**
   * A member saves its term before it takes an entry of it, and gives entries up only once the
   * state has them. Where that does not hold, one of the two is gone, or is an old copy.
   */
  private void requireFitting(LogGroup group, ReplicatedState state) throws CorruptionException {
    LogPosition durable = state.durableState().position();
    long term = group.meta().term();
    if (term < durable.term()) {
      throw new CorruptionException(
          log.directory(),
          -1,
          "a log of term " + durable.term() + " or newer for " + state.directory(),
          "one of term " + term + ": it is gone, or an old copy");
    }
    if (durable.index() < group.firstIndex() - 1) {
      throw new CorruptionException(
          state.directory(),
          -1,
          "entries up to " + (group.firstIndex() - 1) + ", which the log has no more",
          "entries up to " + durable.index() + ": the files are gone, or an old copy");
    }
  }

  /** The membership of a group with one voter and nobody else, as engines store it. */
  public static byte[] membershipOf(GroupMembers.Name only) {
    return membershipOf(List.of(only));
  }

  /** The same of several voters. */
  public static byte[] membershipOf(List<GroupMembers.Name> voters) {
    List<PeerId> peers = voters.stream().map(Membership::peer).toList();
    return new Membership(peers, List.of(), List.of(), List.of()).encode();
  }

  private void forget(String groupId, Rejoin rejoin) {
    if (open.remove(groupId, rejoin)) {
      append.forget(groupId);
    }
  }

  /**
   * For how long the log has waited for its disk, if that is more than an election timeout and more
   * than five seconds; else 0. As {@link GroupLog#busyMillis}.
   */
  public long logHungMillis() {
    long busy = log.busyMillis();
    return busy > Math.max(HUNG_MILLIS_MIN, electionTimeout.toMillis()) ? busy : 0;
  }

  private boolean isLogHung() {
    return logHungMillis() > 0;
  }

  /** True before a {@link GroupWatch} acts, which may be long before the disk counts as hung. */
  private boolean isLogLate() {
    return log.busyMillis() > Math.min(HUNG_MILLIS_MIN, electionTimeout.toMillis());
  }

  /**
   * Has members stand for election, and take over, in an order.
   *
   * @param ofNode by node id; the highest is first
   */
  public void prefer(ToIntFunction<String> ofNode) {
    preference = ofNode;
  }

  /**
   * Lets the links carry hints, which may be lost.
   *
   * @param receiver gets those for this node, mostly on a network thread; it must not block
   * @return sends to the node with an id, which may be this one, and does not block
   */
  public BiConsumer<String, HintBatch> exchangeHints(Consumer<HintBatch> receiver) {
    port.receiveHints(receiver);
    String sender = self.toString();
    return (nodeId, hints) -> {
      if (nodeId.equals(self.getIp())) {
        receiver.accept(hints);
      } else {
        links.hint(
            Membership.first(nodeId).getEndpoint(), hints.toBuilder().setSender(sender).build());
      }
    };
  }

  private int preference(PeerId member) {
    return preference.applyAsInt(member.getIp());
  }

  /** What is asked of the groups here. */
  MemberProcessors.Groups openGroups() {
    return open;
  }

  private LeaderLoss leaderLoss(long partitionId, PeerId member, JRaftGroup group, Rejoin rejoin) {
    int timeoutMillis = Math.toIntExact(electionTimeout.toMillis());
    return new LeaderLoss(
        "partition " + partitionId,
        member,
        () -> inLine(partitionId, group.votingPeers()),
        group::node,
        // With leases nobody may be elected before the old leader's has run out.
        () -> !leaseReads && !rejoin.withholdsVotes(),
        timeoutMillis,
        timeoutMillis,
        LeaderLoss.Delays.on(JRaftProcess.executor()));
  }

  private boolean reachesMajority(List<PeerId> voters, PeerId member) {
    long reached =
        voters.stream()
            .filter(voter -> voter.equals(member) || client.checkConnection(voter.getEndpoint()))
            .count();
    return reached > voters.size() / 2;
  }

  /** The line begins at another member for each group, so that no member takes over all of them. */
  private List<PeerId> inLine(long partitionId, List<PeerId> voters) {
    List<PeerId> inLine =
        new ArrayList<>(voters.stream().sorted(Comparator.comparing(PeerId::toString)).toList());
    Collections.rotate(inLine, Math.floorMod(partitionId, Math.max(1, inLine.size())));
    inLine.sort(Comparator.comparingInt(member -> -preference(member)));
    return inLine;
  }

  private Rejoin.Answer ask(String groupId, PeerId member, long index)
      throws IOException, InterruptedException {
    return ask(
        member, MemberProcessors.question(groupId, self.toString(), member.toString(), index));
  }

  /** As {@link Rejoin.Proof#ask}. */
  private OptionalLong askToCommit(String groupId, PeerId member)
      throws IOException, InterruptedException {
    Rejoin.Answer answer =
        ask(member, MemberProcessors.commitEntry(groupId, self.toString(), member.toString()));
    return answer.endsThere() ? OptionalLong.of(answer.term()) : OptionalLong.empty();
  }

  /** Whether another member runs the group; false also if it does not answer. */
  private boolean runs(String groupId, PeerId member) {
    try {
      return ask(
              member, MemberProcessors.whetherItRuns(groupId, self.toString(), member.toString()))
          .endsThere();
    } catch (IOException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private Rejoin.Answer ask(PeerId member, RequestVoteRequest question)
      throws IOException, InterruptedException {
    try {
      Object answer = client.invokeSync(member.getEndpoint(), question, null, QUESTION_MILLIS);
      if (answer instanceof RequestVoteResponse response && !response.hasErrorResponse()) {
        return new Rejoin.Answer(response.getTerm(), response.getGranted());
      }
      throw new IOException(member + " answers " + answer);
    } catch (RemotingException e) {
      throw new IOException(member + " does not answer", e);
    }
  }

  /**
   * @param hasPast whether an earlier node may have promised votes
   */
  private Incarnation startNode(
      long partitionId,
      PeerId member,
      List<PeerId> voters,
      SupervisedState state,
      LogCut logCut,
      GroupMetaStorage meta,
      Rejoin rejoin,
      boolean hasPast)
      throws IOException {
    AtomicReference<@Nullable Throwable> cause = new AtomicReference<>();
    Consumer<Throwable> failed =
        error -> {
          cause.compareAndSet(null, error);
          state.failed(error);
        };
    LogGroup logGroup = log.group(partitionId);
    GroupLogStorage logStorage = new GroupLogStorage(logGroup, failed);
    NodeOptions options = nodeOptions(voters);
    options.setServiceFactory(
        new GroupServices(
            logStorage,
            meta,
            new EngineSnapshotStorage(state, logCut, () -> logGroup.meta().term(), failed),
            links));
    MemberNode node =
        new MemberNode(
            names.of(partitionId),
            member,
            new LeaderContact(monotonic, electionTimeout.toMillis()),
            leaseReads ? new LeaderLease(monotonic, electionTimeout.toMillis()) : null,
            new ShortLease(monotonic, hasPast),
            monotonic,
            monotonic.millis() + (hasPast ? electionTimeout.toMillis() : 0),
            index -> {
              // The last entry that is durable in the state may be gone from the log.
              LogPosition durable = state.durableState().position();
              return durable.index() == index ? durable.term() : logStorage.termOf(index);
            },
            () -> state.durableState().position(),
            meta::isSaved,
            () -> logStorage.waitsForSpace() || !state.hasRoom() || unstored.isFull(),
            this::isLogHung,
            backlog);
    GroupStateMachine stateMachine =
        new GroupStateMachine(
            partitionId,
            state,
            index -> NodeFacts.membershipAt(node, index),
            logGroup,
            logCut,
            unstored.join(logGroup::lastIndex));
    options.setFsm(stateMachine);
    if (!node.init(options)) {
      node.shutdown();
      throw new IOException("partition " + partitionId + " cannot join its group", cause.get());
    }
    SharedClient client = client(node);
    client.withholdVotes(rejoin::withholdsVotes);
    client.sending(node);
    client.keepLinks();
    heartbeats.add(node, client);
    GroupBarrier barrier =
        barriers.add(node, state::ledTerm, rejoin::withholdsVotes, state::awaitsCommits);
    logStorage.onStored(
        (last, count) -> {
          storedEntries.add(count);
          barrier.stored(last);
        });
    return new Incarnation(node, client, logStorage, stateMachine, barrier);
  }

  public void bindTo(NodeMetrics metrics) {
    metrics.counter(
        "tideline.raft.requests",
        "Requests sent to other nodes' Raft ports; each has one answer",
        links::requests);
    metrics.counter(
        "tideline.raft.request.writes",
        "Writes to sockets that have carried Raft requests, often of many partitions",
        links::frameWrites);
    metrics.counter(
        "tideline.raft.barriers",
        "Those requests that confirm reads or announce commits of many partitions",
        barriers::messages);
    metrics.counter(
        "tideline.raft.read.fallbacks",
        "Rounds that confirmed the reads of a single partition",
        barriers::fallbacks);
    metrics.counter(
        "tideline.raft.entries",
        "Log entries that this node has stored, as leader or follower",
        storedEntries::sum);
  }

  /** As {@link SharedHeartbeats#stretchForLearners}; {@code rounds} must not block. */
  public void stretchLearnerHeartbeats(long partitionId, IntSupplier rounds) {
    heartbeats.stretchForLearners(names.of(partitionId), rounds);
  }

  private static SharedClient client(NodeImpl node) {
    if (node.getRpcService() instanceof AbstractClientService service
        && service.getRpcClient() instanceof SharedClient client) {
      return client;
    }
    throw new IllegalStateException("the node does not use our transport");
  }

  @Override
  public void adopt(long partitionId, LogPosition position) throws IOException {
    LogGroup group = log.group(partitionId);
    GroupMeta meta = group.meta();
    if (meta.term() == 0) {
      throw new IOException("group " + partitionId + " has not joined its other members yet");
    }
    if (position.index() < group.firstIndex() - 1) {
      throw new IOException(
          "group "
              + partitionId
              + ": the content ends at "
              + position.index()
              + " and the log begins only at "
              + group.firstIndex());
    }
    if (position.term() > meta.term()) {
      // This member has not seen that term, so it has not voted in it.
      GroupMetaStorage.raiseTerm(group, position.term());
    }
  }

  @Override
  public void begin(long partitionId, long term) throws IOException {
    if (!knows(partitionId)) {
      GroupMetaStorage.raiseTerm(log.group(partitionId), term);
    }
  }

  @Override
  public boolean knows(long partitionId) {
    return log.existing(partitionId)
        .filter(group -> group.meta().term() > 0 || group.lastIndex() > 0)
        .isPresent();
  }

  @Override
  public boolean hasEntries(long partitionId) {
    return log.existing(partitionId).filter(group -> group.lastIndex() > 0).isPresent();
  }

  @Override
  public void expectPast(long partitionId) throws IOException {
    GroupMetaStorage.expectPast(log.group(partitionId));
  }

  @Override
  public void destroy(long partitionId) throws IOException {
    GroupLog.await(log.group(partitionId).destroy());
  }

  @Override
  public String self() {
    return self.getIp();
  }

  private NodeOptions nodeOptions(List<PeerId> voters) {
    int electionMillis = Math.toIntExact(electionTimeout.toMillis());
    NodeOptions options = new PatientOptions(links);
    // Of a new group; configuration entries win over it.
    options.setInitialConf(new Configuration(voters));
    options.setRaftOptions(raftOptions(electionMillis));
    options.setElectionTimeoutMs(electionMillis);
    // Storages are handed over; JRaft only wants to see that the names are set.
    options.setLogUri("group-log");
    options.setRaftMetaUri("group-log");
    options.setSnapshotUri("engine");
    options.setSnapshotIntervalSecs(0);
    // Whatever is said here: all timers are of WheelTimers.
    options.setSharedElectionTimer(true);
    options.setSharedVoteTimer(true);
    options.setSharedStepDownTimer(true);
    options.setSharedSnapshotTimer(true);
    options.setSharedTimerPool(true);
    options.setAppendEntriesExecutors(new AnswerExecutors());
    options.setDisableCli(true);
    options.setCatchupMargin(CATCH_UP_ENTRIES);
    options.setEnableMetrics(false);
    options.setRpcProcessorThreadPoolSize(2);
    options.setRpcConnectTimeoutMs(CONNECT_TIMEOUT_MILLIS);
    options.setRpcInstallSnapshotTimeout(INSTALL_TIMEOUT_MILLIS);
    options.setApplyTaskMode(ApplyTaskMode.NonBlocking);
    return options;
  }

  private static RaftOptions raftOptions(int electionMillis) {
    RaftOptions options = new RaftOptions();
    options.setDisruptorBufferSize(RING_SLOTS);

    options.setApplyBatch(128);
    options.setMaxEntriesSize(1024);
    options.setMaxBodySize(1 << 20);
    options.setMaxAppendBufferSize(1 << 20);
    options.setMaxReplicatorInflightMsgs(REQUESTS_IN_FLIGHT);
    options.setElectionHeartbeatFactor(HEARTBEATS);
    options.setMaxElectionDelayMs(electionMillis);
    options.setMaxLogsInMemoryBytes(LOGS_IN_MEMORY_BYTES);
    options.setOpenStatistics(false);
    options.setSync(true);
    options.setSyncMeta(true);
    options.setReadOnlyOptions(ReadOnlyOption.ReadOnlySafe);
    return options;
  }

  @Override
  public void close() {
    if (isClosed.getAndSet(true)) {
      return;
    }
    heartbeatRounds.close();
    supervisor.close();
    links.close();
    port.close();
  }
}
