package io.tideline.server.cluster;

import io.grpc.BindableService;
import io.tideline.proto.internal.v1.NodeReport;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.ReportAnswer;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.replica.PartitionReplica;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/**
 * The other nodes of the cluster, ready to be called, and what they may call here.
 *
 * <p>Lifetime: {@link #close} ends calls under way; their writes have unknown outcomes.
 */
public final class Peers implements AutoCloseable {

  /** A report is taken note of in memory, and the next one is due a second later. */
  private static final long REPORT_MILLIS = 1_000;

  private final Members members;
  private final PeerChannels channels;
  private final RemoteWrites writes;
  private final PeerCalls calls;
  private final PeerAdmin admin;
  private final ReplicaOffers offers;
  private final PeerMerges merges;

  public Peers(Members members) {
    this.members = members;
    this.channels = new PeerChannels(members);
    PeerStreams streams = new PeerStreams(channels, members.self().nodeId());
    this.writes = new RemoteWrites(streams);
    this.calls = new PeerCalls(channels, streams);
    this.admin = new PeerAdmin(channels);
    this.offers = new ReplicaOffers(channels);
    this.merges = new PeerMerges(channels);
  }

  public Members members() {
    return members;
  }

  /**
   * A partition that callers on this node may use wherever its replicas are.
   *
   * @param holders ids of the nodes that have a replica, as in its descriptor
   * @param replicas the replicas on this node, by partition
   * @param splits told if the partition was split
   */
  public RoutedPartition route(
      long partitionId,
      List<String> holders,
      LongFunction<Optional<PartitionReplica>> replicas,
      SplitWatch splits,
      MonotonicClock monotonic) {
    return new RoutedPartition(
        partitionId,
        () -> replicas.apply(partitionId),
        holders,
        members,
        writes,
        splits,
        monotonic);
  }

  /** Passes calls on to other nodes. */
  public PeerCalls calls() {
    return calls;
  }

  /** What other nodes tell operators. */
  public PeerAdmin admin() {
    return admin;
  }

  /** Which cluster versions other nodes support. */
  public PeerVersions versions() {
    return new PeerVersions(members, channels);
  }

  /** What other nodes know for an unsafe recovery, and of one. */
  public PeerRecovery recovery() {
    return new PeerRecovery(members, channels);
  }

  /** Copies of other nodes' replicas. */
  public ReplicaOffers offers() {
    return offers;
  }

  /** The logs of all nodes. */
  public ClusterLogs logs(LocalLogs local) {
    return new ClusterLogs(members, channels, local);
  }

  /** Merges of partitions, as far as other nodes carry them out. */
  public PeerMerges merges() {
    return merges;
  }

  /**
   * Tells another node what this one has to do; as {@link LoadReceiver}.
   *
   * @return fails with what gRPC says
   */
  public CompletableFuture<ReportAnswer> report(Member leader, NodeReport report) {
    return Answers.of(
        ReplicaServiceGrpc.newFutureStub(channels.to(leader))
            .withDeadlineAfter(REPORT_MILLIS, TimeUnit.MILLISECONDS)
            .report(report),
        answer -> answer);
  }

  /**
   * What other nodes may call on this one.
   *
   * @param replicas the replicas on this node, by partition
   * @param clock this node's
   * @param joins takes nodes into the cluster
   * @param load hears what nodes have to do
   * @param made makes partitions of two that were merged
   */
  public BindableService service(
      LongFunction<Optional<PartitionReplica>> replicas,
      ReplicaWrites forwarded,
      ClusterClock clock,
      Joins joins,
      LoadReceiver load,
      Merges made) {
    return new ReplicaCalls(replicas, forwarded, members, clock, joins, load, made);
  }

  /**
   * Why this node must not start: another one with its id runs. Empty also if no member answers
   * within some seconds, for all may be starting.
   */
  public Optional<String> namesake() {
    return Namesakes.ask(members, channels);
  }

  /** Whether a member answers where it is known to be, also if it does not serve yet. Blocks. */
  public boolean runs(Member member) {
    return member.equals(members.self()) || Namesakes.runs(member, members, channels);
  }

  /**
   * Tells the other nodes where this one is, and which data it has.
   *
   * @param dataId names this node's data; empty if it has no name
   */
  public NodeHeartbeat heartbeat(String dataId) {
    return new NodeHeartbeat(members.self(), dataId, channels);
  }

  /** Has a clock judged by those of the other nodes. */
  public PeerClocks clocks(ClusterClock clock, NodeHeartbeat heartbeat, Scheduler scheduler) {
    return new PeerClocks(members, heartbeat, clock, scheduler);
  }

  @Override
  public void close() {
    channels.close();
  }
}
