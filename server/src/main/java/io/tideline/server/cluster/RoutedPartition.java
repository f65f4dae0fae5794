package io.tideline.server.cluster;

import io.tideline.lsm.disk.WatchedDisk;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Timeout;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.pacing.WriteClass;
import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.slowlog.CallWatch;
import io.tideline.server.slowlog.Phase;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A partition as callers on this node see it, wherever its replicas are: writes go to the replica
 * that leads, reads to the one on this node, which asks the leader how far it must have come.
 */
public final class RoutedPartition implements Partition {

  /**
   * A leader that just lost its office knows its successor; who does not know either is asked no
   * more.
   */
  private static final int HOPS_MAX = 2;

  private static final long RETRY_AFTER_MILLIS = 100;

  /** A part of what a planned hand-over takes; callers wait longer each time they come back. */
  private static final long NO_LEADER_RETRY_AFTER_MILLIS = 20;

  /** After so long without an answer a member is asked last: others know by then who leads now. */
  private static final long SILENCE_MILLIS_MAX = 1_000;

  /**
   * @param partition null until the catalog has been asked, and of the catalog itself
   * @param holders the nodes that have a replica, the one that should lead first
   */
  private record Placement(
      String store, @Nullable PartitionDescriptor partition, List<Member> holders) {

    long version() {
      return partition == null ? 0 : partition.membershipVersion();
    }
  }

  private final long partitionId;
  private final Supplier<Optional<PartitionReplica>> local;
  private final Members members;
  private final RemoteWrites remote;
  private final SplitWatch splits;

  /** Whether all nodes have a replica, also those that join later. */
  private final boolean isEverywhere;

  /** Where the replicas are, as the newest descriptor says that was seen here. */
  private volatile Placement placement;

  /** The node without a copy asks this one first; null before it has written. */
  private volatile @Nullable Member lastWriter;

  /** Members that owe an answer, with when they were asked first since their last one. */
  private final Map<Member, Timeout> silent = new ConcurrentHashMap<>();

  /** Starts an entry of {@link #silent}. A field, so that a write allocates no lambda. */
  private final Function<Member, Timeout> silenceTimeout;

  /**
   * @param local the replica on this node, asked per call
   * @param nodeIds of the nodes that have a replica, the one that should lead first; empty for all
   */
  RoutedPartition(
      long partitionId,
      Supplier<Optional<PartitionReplica>> local,
      List<String> nodeIds,
      Members members,
      RemoteWrites remote,
      SplitWatch splits,
      MonotonicClock monotonic) {
    this.silenceTimeout = asked -> monotonic.after(SILENCE_MILLIS_MAX, TimeUnit.MILLISECONDS);
    this.partitionId = partitionId;
    this.local = local;
    this.members = members;
    this.remote = remote;
    this.splits = splits;
    this.placement = new Placement("", null, members.of(nodeIds));
    this.isEverywhere = nodeIds.isEmpty();
  }

  /**
   * Takes note of where the replicas are, unless something newer is known.
   *
   * @param storeNames by the stores' ids
   */
  public RoutedPartition placed(PartitionDescriptor partition, LongFunction<String> storeNames) {
    if (partition.membershipVersion() > placement.version()) {
      placement =
          new Placement(
              storeNames.apply(partition.storeId()), partition, members.of(partition.replicas()));
    }
    return this;
  }

  private List<Member> holders() {
    return isEverywhere ? members.all() : placement.holders();
  }

  /** Whether a replica here serves: it is neither still being copied nor being moved away. */
  private boolean isServedHere() {
    return holders().contains(members.self());
  }

  @Override
  public long partitionId() {
    return partitionId;
  }

  @Override
  public boolean leads() {
    return local.get().map(PartitionReplica::leads).orElse(false);
  }

  @Override
  public boolean writesAtOnce() {
    return local.get().map(PartitionReplica::writesAtOnce).orElse(false)
        && splits.whenLed(partitionId).isDone();
  }

  @Override
  public Optional<Route> route() {
    Placement known = placement;
    PartitionDescriptor partition = known.partition();
    if (partition == null) {
      return Optional.empty();
    }
    return local
        .get()
        .flatMap(PartitionReplica::leader)
        .flatMap(members::byId)
        .or(() -> Optional.ofNullable(lastWriter).map(Member::nodeId).flatMap(members::byId))
        .filter(leader -> !leader.equals(members.self()))
        .map(leader -> new Route(known.store(), partition, leader.nodeId(), leader.grpcAddress()));
  }

  @Override
  public <R extends CommandResult> CompletableFuture<WriteOutcome<R>> write(
      Command.Write<R> command) {
    return write(
        List.of(command),
        WriteClass.ORDINARY,
        results -> RoutedPartition.<R>typed(results).getFirst());
  }

  @Override
  public <R extends CommandResult> CompletableFuture<WriteOutcome<List<R>>> writeAll(
      List<? extends Command.Write<R>> commands) {
    return writeAll(commands, WriteClass.ORDINARY);
  }

  @Override
  public <R extends CommandResult> CompletableFuture<WriteOutcome<List<R>>> writeGathered(
      List<? extends Command.Write<R>> commands) {
    return writeAll(commands, WriteClass.GATHERED);
  }

  @Override
  public void releaseGathered() {
    Optional<PartitionReplica> here = local.get();
    if (here.isPresent() && here.get().leads()) {
      here.get().releaseGathered();
    } else {
      targets(here.filter(replica -> replica.isServing() && isServedHere())).stream()
          .findFirst()
          .ifPresent(leader -> remote.releaseGathered(leader, partitionId));
    }
  }

  private <R extends CommandResult> CompletableFuture<WriteOutcome<List<R>>> writeAll(
      List<? extends Command.Write<R>> commands, WriteClass kind) {
    if (commands.isEmpty() || commands.size() > CommandBatch.COMMANDS_MAX) {
      throw new IllegalArgumentException(
          commands.size() + " commands, allowed are 1.." + CommandBatch.COMMANDS_MAX);
    }
    return write(List.<Command>copyOf(commands), kind, RoutedPartition::<R>typed);
  }

  @SuppressWarnings("unchecked") // The state machine answers each command with the type it names.
  private static <R extends CommandResult> List<R> typed(List<CommandResult> results) {
    return (List<R>) Collections.unmodifiableList(results);
  }

  /** A command of the cluster itself: passes admission. */
  public CompletableFuture<WriteOutcome<CommandResult>> execute(Command command) {
    return write(List.of(command), WriteClass.INTERNAL, List::getFirst);
  }

  /** As an only copy is for a moment that has come from another node. */
  private boolean isLedElsewhere(PartitionReplica here) {
    return here.leader().filter(id -> !id.equals(members.self().nodeId())).isPresent();
  }

  private <R> CompletableFuture<WriteOutcome<R>> write(
      List<Command> commands, WriteClass kind, Function<List<CommandResult>, R> toResult) {
    CallWatch watch = CallWatch.current();
    watch.usesPartition(partitionId);
    return HeldWrite.after(
        splits.whenLed(partitionId), watch, () -> writeNow(commands, kind, watch, toResult));
  }

  private <R> CompletableFuture<WriteOutcome<R>> writeNow(
      List<Command> commands,
      WriteClass kind,
      CallWatch watch,
      Function<List<CommandResult>, R> toResult) {
    Optional<PartitionReplica> here = local.get();
    if (here.isPresent()
        && (here.get().leads()
            || here.get().isSplit()
            || (isHereOnly() && !isLedElsewhere(here.get())))) {
      return here.get()
          .write(commands, kind, watch)
          .thenApply(outcome -> map(retryable(outcome), toResult));
    }
    List<Member> targets = targets(here.filter(replica -> replica.isServing() && isServedHere()));
    if (targets.isEmpty()) {
      return CompletableFuture.completedFuture(new WriteOutcome.Refused<>(nobody()));
    }
    return watch
        .during(Phase.FORWARDING, pass(targets, commands, kind, HOPS_MAX))
        .thenApply(outcome -> map(outcome, toResult));
  }

  /**
   * Whom to ask, in turn: the leader if the replica here knows it; without one, whoever wrote last,
   * then all others that have one. Who has been silent comes last: it hangs, or is cut off.
   */
  private List<Member> targets(Optional<PartitionReplica> here) {
    if (here.isPresent()) {
      return here
          .flatMap(PartitionReplica::leader)
          .flatMap(members::byId)
          .filter(member -> !member.equals(members.self()))
          .stream()
          .toList();
    }
    return Stream.concat(Stream.ofNullable(lastWriter), holders().stream())
        .filter(member -> !member.equals(members.self()))
        .distinct()
        .sorted(Comparator.comparing(this::isSilent))
        .toList();
  }

  private boolean isSilent(Member member) {
    Timeout end = silent.get(member);
    return end != null && end.isExpired();
  }

  /**
   * @param targets not empty; the next is asked only if the one before has surely not written
   * @param hops how many may be asked for which of them leads
   */
  private CompletableFuture<WriteOutcome<List<CommandResult>>> pass(
      List<Member> targets, List<Command> commands, WriteClass kind, int hops) {
    Member target = targets.getFirst();
    silent.computeIfAbsent(target, silenceTimeout);
    return remote
        .write(target, partitionId, commands, kind)
        .thenCompose(
            answer -> {
              if (answer.isOfNode()) {
                silent.remove(target);
              }
              if (answer.outcome() instanceof WriteOutcome.Applied) {
                lastWriter = target;
              }
              Optional<Member> leader =
                  members
                      .byId(answer.leaderNodeId())
                      .filter(member -> !member.equals(target) && hops > 1);
              if (leader.isPresent()) {
                Optional<PartitionReplica> here = local.get();
                return leader.get().equals(members.self()) && here.isPresent()
                    ? here.get().write(commands, kind, CallWatch.OFF).thenApply(this::retryable)
                    : pass(List.of(leader.get()), commands, kind, hops - 1);
              }
              List<Member> others = targets.subList(1, targets.size());
              return isForAnother(answer.outcome()) && !others.isEmpty()
                  ? pass(others, commands, kind, hops)
                  : CompletableFuture.completedFuture(retryable(answer.outcome()));
            });
  }

  /** Whether nothing was written, for a reason that another node may not have. */
  private static boolean isForAnother(WriteOutcome<List<CommandResult>> outcome) {
    return outcome instanceof WriteOutcome.Refused<List<CommandResult>>(Refusal refusal)
        && (refusal.reason() == Refusal.Reason.NOT_LEADER
            || refusal.reason() == Refusal.Reason.UNAVAILABLE
            || refusal.reason() == Refusal.Reason.SHUTTING_DOWN
            || refusal.reason() == Refusal.Reason.REPLICA_FAILED);
  }

  /** Who leads is this node's business; callers only need to know that they may try again. */
  private WriteOutcome<List<CommandResult>> retryable(WriteOutcome<List<CommandResult>> outcome) {
    if (outcome instanceof WriteOutcome.Refused<List<CommandResult>>(Refusal refusal)) {
      noteIfSplit(refusal);
    }
    return outcome instanceof WriteOutcome.Refused<List<CommandResult>>(Refusal refusal)
            && refusal.reason() == Refusal.Reason.NOT_LEADER
        ? new WriteOutcome.Refused<>(
            Refusal.of(Refusal.Reason.UNAVAILABLE, refusal.detail(), refusal.retryAfterMillis()))
        : outcome;
  }

  private static <R> WriteOutcome<R> map(
      WriteOutcome<List<CommandResult>> outcome, Function<List<CommandResult>, R> toResult) {
    return switch (outcome) {
      case WriteOutcome.Applied<List<CommandResult>> applied ->
          new WriteOutcome.Applied<>(toResult.apply(applied.result()), applied.position());
      case WriteOutcome.Refused<List<CommandResult>> refused ->
          new WriteOutcome.Refused<>(refused.refusal());
      case WriteOutcome.Unknown<List<CommandResult>> unknown ->
          new WriteOutcome.Unknown<>(unknown.why());
    };
  }

  /** Callers that try again are led to the successors then. */
  private void noteIfSplit(Refusal refusal) {
    if (refusal.reason() == Refusal.Reason.SPLIT) {
      splits.noteSplit(partitionId);
    }
  }

  @Override
  public boolean leadsIn(long term) {
    return local.get().filter(replica -> replica.leads() && replica.ledTerm() == term).isPresent();
  }

  @Override
  public long termIfCurrent() {
    Optional<PartitionReplica> replica = local.get();
    return replica.isPresent() ? replica.get().termIfCurrent() : 0;
  }

  @Override
  public boolean isBehind(SortedMap<Long, Long> seen) {
    return splits.isAhead(seen, partitionId);
  }

  @Override
  public CompletableFuture<ReadOutcome> read(Freshness freshness, @Nullable Executor reader) {
    return local
        .get()
        .filter(replica -> isServedHere())
        .map(replica -> readUnlessHanging(replica, freshness, reader))
        .map(
            read ->
                read.whenComplete(
                    (outcome, defect) -> {
                      if (outcome instanceof ReadOutcome.Refused(Refusal refusal)) {
                        noteIfSplit(refusal);
                      }
                    }))
        .orElseGet(
            () -> CompletableFuture.completedFuture(new ReadOutcome.Refused(notReadableHere())));
  }

  /** Reads that wait for a disk would use up the memory of all calls. The catalog is in memory. */
  private CompletableFuture<ReadOutcome> readUnlessHanging(
      PartitionReplica replica, Freshness freshness, @Nullable Executor reader) {
    WatchedDisk disk = replica.engine().disk();
    return disk.hangs() && !isEverywhere
        ? CompletableFuture.completedFuture(
            new ReadOutcome.Refused(
                Refusal.of(Refusal.Reason.UNAVAILABLE, disk.describeHang(), RETRY_AFTER_MILLIS)))
        : replica.read(freshness, reader);
  }

  private Refusal nobody() {
    return isHereOnly()
        ? closed()
        : Refusal.of(
            Refusal.Reason.UNAVAILABLE,
            "partition " + partitionId + " has no leader at the moment",
            NO_LEADER_RETRY_AFTER_MILLIS);
  }

  private Refusal notReadableHere() {
    return isHereOnly()
        ? closed()
        : Refusal.of(
            Refusal.Reason.UNAVAILABLE,
            "partition "
                + partitionId
                + " has no replica on this node; read it on "
                + holders().stream().map(Member::nodeId).toList(),
            RETRY_AFTER_MILLIS);
  }

  /** Whether no other node has a replica. */
  public boolean isHereOnly() {
    return holders().equals(List.of(members.self()));
  }

  private Refusal closed() {
    return Refusal.of(
        Refusal.Reason.SHUTTING_DOWN,
        "partition " + partitionId + " is closed: the node is stopping or the store was dropped",
        RETRY_AFTER_MILLIS);
  }
}
