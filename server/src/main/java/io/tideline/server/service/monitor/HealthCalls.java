package io.tideline.server.service.monitor;

import static java.util.stream.Collectors.groupingBy;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.grpc.Context;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.GetHealthRequest;
import io.tideline.proto.v1.GetHealthResponse;
import io.tideline.proto.v1.HealthProblem;
import io.tideline.proto.v1.InterruptedRestore;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.NodeHealth;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.ReplicaState;
import io.tideline.server.access.Permit;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LastBackup;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.health.Diagnosis;
import io.tideline.server.health.PartitionState;
import io.tideline.server.health.RestoreProblems;
import io.tideline.server.health.ZoneLosses;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.StoreProtos;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** AdminService.GetHealth. */
public final class HealthCalls {

  private static final int AGE_MILLIS_MAX = 10_000;
  private static final long CURRENT_MILLIS_MAX = 2_000;
  private static final int RESTORES_MAX = 100;

  private record Verdict(GetHealthResponse reply, long lagMax, long doneMillis) {}

  private final Catalog catalog;
  private final StoreProtos protos;
  private final NodeReports reports;
  private final MonotonicClock monotonic;

  /** Guards {@link #last}. It is held while the nodes are asked, so that pollers ask only once. */
  private final ReentrantLock sharing = new ReentrantLock(true);

  private @Nullable Verdict last;

  public HealthCalls(
      Catalog catalog, StoreProtos protos, NodeReports reports, MonotonicClock monotonic) {
    this.catalog = catalog;
    this.protos = protos;
    this.reports = reports;
    this.monotonic = monotonic;
  }

  public Reply get(GetHealthRequest request, CallContext context) throws InterruptedException {
    long lagMax = request.hasLagMax() ? request.getLagMax() : Diagnosis.LAG_MAX_DEFAULT;
    int ageMillis = request.getMaxAgeMs();
    Check.range(FieldPath.of("lag_max"), lagMax, 0, Long.MAX_VALUE, "it counts log entries");
    Check.range(
        FieldPath.of("max_age_ms"), ageMillis, 0, AGE_MILLIS_MAX, "0 has all nodes asked now");
    if (request.getSelfOnly()) {
      return Reply.of(
          shownTo(context.permit(), reports.own().toReply())
              .addAllStoresNotInBackup(LastBackup.missingStores(catalog.image()))
              .build());
    }
    GetHealthResponse.Builder reply =
        shownTo(
            context.permit(), ageMillis == 0 ? judge(lagMax) : shared(lagMax, ageMillis, context));
    // Only now, because callers with different rights share a verdict.
    reply.getInterruptedRestoresList().forEach(one -> reply.addProblems(RestoreProblems.of(one)));
    return Reply.of(reply.setState(Diagnosis.state(reply.getProblemsList())).build());
  }

  /** Leaves out the names that the caller may not read. A node gathers them for its own caller. */
  private static GetHealthResponse.Builder shownTo(Permit permit, GetHealthResponse whole) {
    GetHealthResponse.Builder reply = whole.toBuilder().clearInterruptedRestores();
    for (InterruptedRestore restore : whole.getInterruptedRestoresList()) {
      boolean isShown = permit.isOfANode() || permit.allows(Need.NEED_READ, restore.getStore());
      reply.addInterruptedRestores(isShown ? restore : restore.toBuilder().clearTimeline().build());
    }
    return reply;
  }

  private GetHealthResponse shared(long lagMax, int ageMillis, CallContext context)
      throws InterruptedException {
    long oldestMillis = monotonic.millis() - ageMillis;
    sharing.lockInterruptibly();
    try {
      if (last == null || last.lagMax() != lagMax || last.doneMillis() < oldestMillis) {
        context.refuseIfExpired();
        GetHealthResponse reply = judge(lagMax);
        last = new Verdict(reply, lagMax, monotonic.millis());
      }
      return last.reply();
    } finally {
      sharing.unlock();
    }
  }

  private GetHealthResponse judge(long lagMax) throws InterruptedException {
    // Before the reports, which may take seconds: a newer partition would be in none of them.
    List<PartitionDescriptor> placed = placed();
    List<NodeReport> told = reports.all();
    Map<Long, List<ReplicaState>> replicas =
        told.stream()
            .flatMap(report -> report.replicas().stream())
            .collect(groupingBy(ReplicaState::getPartitionId));
    List<PartitionState> partitions =
        placed.stream()
            .map(p -> new PartitionState(p, replicas.getOrDefault(p.getPartitionId(), List.of())))
            .toList();
    CatalogImage image = catalog.image();
    List<NodeHealth> nodes = nodes(told, partitions, image);
    List<HealthProblem> problems = new ArrayList<>(Diagnosis.of(nodes, partitions, lagMax));
    problems.addAll(Diagnosis.ofHome(partitions, image.nodes()));
    if (problems.isEmpty() && !isCatalogCurrent()) {
      problems = List.of(Diagnosis.unconfirmed(reports.selfId()));
    }
    String active = image.activeVersion().toString();
    return GetHealthResponse.newBuilder()
        .addAllProblems(problems)
        .addAllNodes(nodes)
        .setPartitionCount(partitions.size())
        .addAllHome(image.nodes().getHomeList())
        .addAllZoneLosses(new ZoneLosses(image.nodes()).of(partitions, lagMax))
        .setClusterVersion(active)
        .setFinalizeDue(isFinalizeDue(nodes, active))
        .setLastBackupMs(image.nodes().getLastBackupMs())
        .addAllStoresNotInBackup(LastBackup.missingStores(image))
        .addAllInterruptedRestores(restores(told))
        .addAllStoresLoading(loadingStores())
        .build();
  }

  /** The oldest first. Two nodes may tell of one while its leader changes. */
  private static List<InterruptedRestore> restores(List<NodeReport> told) {
    Set<List<Object>> seen = new HashSet<>();
    return told.stream()
        .flatMap(report -> report.restores().stream())
        .sorted(Comparator.comparingLong(InterruptedRestore::getLastStepMs))
        .filter(one -> seen.add(List.of(one.getStore(), one.getTimeline())))
        .limit(RESTORES_MAX)
        .toList();
  }

  private List<String> loadingStores() {
    return catalog.list(false).stream()
        .filter(store -> !store.options().getLoading().isEmpty())
        .map(StoreDescriptor::name)
        .sorted()
        .toList();
  }

  /** A node without a vote does not notice that it is cut off, and so misses new partitions. */
  private boolean isCatalogCurrent() throws InterruptedException {
    CompletableFuture<Boolean> current;
    // Other calls share the result, so a caller who leaves must not cancel the question.
    Context detached = Context.current().fork();
    Context previous = detached.attach();
    try {
      current = catalog.current();
    } finally {
      detached.detach(previous);
    }
    try {
      return current.get(CURRENT_MILLIS_MAX, TimeUnit.MILLISECONDS);
    } catch (TimeoutException unconfirmed) {
      return false;
    } catch (ExecutionException e) {
      throw new IllegalStateException("a defect while reading the catalog", e.getCause());
    }
  }

  private List<PartitionDescriptor> placed() {
    List<PartitionDescriptor> all = new ArrayList<>(List.of(protos.catalogPartition()));
    catalog.list(false).forEach(store -> all.addAll(protos.partitions(store)));
    all.sort(Comparator.comparingLong(PartitionDescriptor::getPartitionId));
    return all;
  }

  private static List<NodeHealth> nodes(
      List<NodeReport> told, List<PartitionState> partitions, CatalogImage image) {
    Multiset<String> replicas = HashMultiset.create();
    Multiset<String> leaders = HashMultiset.create();
    for (PartitionState state : partitions) {
      if (state.partition().getPartitionId() != 0) {
        state.partition().getReplicasList().forEach(copy -> replicas.add(copy.getNodeId()));
        state.leader().ifPresent(leader -> leaders.add(leader.getNodeId()));
      }
    }
    return told.stream()
        .map(NodeReport::node)
        .map(
            node ->
                node.toBuilder()
                    .setDrained(image.drained().contains(node.getNodeId()))
                    .setReplicaCount(replicas.count(node.getNodeId()))
                    .setLeaderCount(leaders.count(node.getNodeId()))
                    .build())
        .toList();
  }

  private static boolean isFinalizeDue(List<NodeHealth> nodes, String active) {
    List<String> supported =
        nodes.stream().map(NodeHealth::getSupportedClusterVersion).distinct().toList();
    return supported.size() == 1 && !supported.contains(active);
  }
}
