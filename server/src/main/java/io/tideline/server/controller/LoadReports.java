package io.tideline.server.controller;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.LoadHistory;
import io.tideline.manager.balance.ClusterLoad;
import io.tideline.proto.internal.v1.NodeReport;
import io.tideline.proto.internal.v1.PartitionReport;
import io.tideline.proto.internal.v1.ReportAnswer;
import io.tideline.proto.v1.FileSizes;
import io.tideline.server.catalog.CatalogReplica;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.CallPeriod;
import io.tideline.server.cluster.LoadReceiver;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Peers;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.PartitionLoad;
import io.tideline.server.replica.PartitionReplica;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the leader of the catalog each second which partitions this node leads, and what that
 * costs. Where this node is that leader, it keeps what all tell. None of it is stored: a new leader
 * has heard everything after a second. Without news it reports once in a {@link CallPeriod}.
 *
 * <p>Threading: safe for many threads; one report is under way at a time.
 */
final class LoadReports implements LoadReceiver {

  /** Looks between those for partitions that are gone; they only take a little memory. */
  private static final int LOOKS_PER_SWEEP = 60;

  /** With less load, a timeline that has most of it is not worth a word: it moves nothing. */
  private static final long BUSY_LOAD = 50;

  private static final Logger LOG = LoggerFactory.getLogger(LoadReports.class);

  private final CatalogReplica catalog;
  private final PartitionHost partitions;
  private final Peers peers;
  private final MonotonicClock monotonic;
  private final ClusterLoad load = new ClusterLoad();

  /** Partitions that {@link #load} may know. */
  private final Set<Long> known = ConcurrentHashMap.newKeySet();

  private final NodeReports own;

  /** What the partitions led here cost, by the last look at each. Guarded by this. */
  private final SortedMap<Long, PartitionReport> led = new TreeMap<>();

  /** All of them, as of the last that has changed. */
  private volatile List<PartitionReport> costs = List.of();

  /** Whether a report is being made or waits for its answer; guards what follows. */
  private final AtomicBoolean telling = new AtomicBoolean();

  private String toldTo = "";
  private int looks;

  LoadReports(
      CatalogReplica catalog, PartitionHost partitions, Peers peers, MonotonicClock monotonic) {
    this.catalog = catalog;
    this.partitions = partitions;
    this.peers = peers;
    this.monotonic = monotonic;
    this.own =
        new NodeReports(
            peers.members().self().nodeId(), UUID.randomUUID().getMostSignificantBits());
  }

  /** What all nodes have told; nothing where the catalog is not led. */
  ClusterLoad load() {
    return load;
  }

  /** Forgets what the nodes have told: they tell it to another leader now. */
  void stopLeading() {
    load.clear();
    known.clear();
  }

  /**
   * Reports, if somebody leads the catalog. Called every second or so; returns at once.
   *
   * @param awake all partitions here that were used or have changed since the last call
   */
  void look(CatalogImage image, Collection<PartitionReplica> awake) {
    note(image, awake);
    Optional<Member> leader =
        catalog.replica().flatMap(PartitionReplica::leader).flatMap(peers.members()::byId);
    if (leader.isEmpty() || !telling.compareAndSet(false, true)) {
      return;
    }
    if (++looks % LOOKS_PER_SWEEP == 0) {
      sweep(image);
    }
    if (leader.get().nodeId().equals(toldTo)
        && own.skip(costs, CallPeriod.factor(peers.members()))) {
      telling.set(false);
      return;
    }
    CompletableFuture<ReportAnswer> answer;
    try {
      answer = tell(leader.get());
    } catch (IOException e) {
      answer = CompletableFuture.failedFuture(e);
    } catch (RuntimeException defect) {
      telling.set(false);
      throw defect;
    }
    var _ =
        answer.whenComplete(
            (told, error) -> {
              if (error != null) {
                LOG.debug("cannot report this node's load to {}", leader.get(), error);
              }
              if (error != null || told.getFull()) {
                own.tellAll();
              }
              telling.set(false);
            });
  }

  private synchronized void note(CatalogImage image, Collection<PartitionReplica> awake) {
    boolean isOther = led.keySet().removeIf(id -> partitions.find(id).isEmpty());
    for (PartitionReplica replica : awake) {
      long id = replica.partitionId();
      PartitionReport now = replica.leads() && !replica.isSplit() ? report(image, replica) : null;
      PartitionReport before = now == null ? led.remove(id) : led.put(id, now);
      isOther |= !Objects.equals(before, now);
    }
    if (isOther) {
      costs = List.copyOf(led.values());
    }
  }

  private static PartitionReport report(CatalogImage image, PartitionReplica replica) {
    LoadHistory.Second cost = replica.load().recent();
    PartitionReport.Builder report = PartitionReport.newBuilder();
    if (cost.writes() + cost.reads() >= BUSY_LOAD) {
      replica.load().hottest(1).stream()
          .filter(hottest -> hottest.share() >= PartitionLoad.HOT_TIMELINE_SHARE)
          .forEach(
              hot ->
                  report
                      .setHotTimeline(IdentifierCodec.describe(hot.timeline()))
                      .setHotTimelinePercent((int) Math.round(100 * hot.share())));
    }
    FileSizes files = replica.fileSizes();
    return report
        .addAllAbsentMembers(absent(image, replica))
        .setPartitionId(replica.partitionId())
        .setTerm(replica.ledTerm())
        .setBytes(files.getHotTableBytes() + files.getColdTableBytes())
        .setIndexBytes(files.getHotIndexBytes() + files.getColdIndexBytes())
        .setColdBytes(files.getColdTableBytes() + files.getColdIndexBytes())
        .setWriteLoad(cost.writes())
        .setReadLoad(cost.reads())
        .build();
  }

  private static List<String> absent(CatalogImage image, PartitionReplica replica) {
    List<String> answering = replica.aliveMembers();
    if (answering.isEmpty()) {
      return List.of(); // It has just ceased to lead.
    }
    return image.partition(replica.partitionId()).stream()
        .flatMap(partition -> partition.replicas().stream())
        .filter(node -> !answering.contains(node))
        .toList();
  }

  private CompletableFuture<ReportAnswer> tell(Member leader) throws IOException {
    if (!leader.nodeId().equals(toldTo)) {
      own.tellAll();
      toldTo = leader.nodeId();
    }
    NodeReport report = own.next(costs, partitions.disks().spaces());
    return leader.equals(peers.members().self())
        ? CompletableFuture.completedFuture(
            // It may have ceased to lead a moment ago.
            report(report).orElse(ReportAnswer.newBuilder().setFull(true).build()))
        : peers.report(leader, report);
  }

  @Override
  public Optional<ReportAnswer> report(NodeReport report) {
    if (!catalog.leads()) {
      return Optional.empty();
    }
    if (peers.members().byId(report.getNodeId()).isEmpty()) {
      // It has left, or has just come: then it soon tells again.
      return Optional.of(ReportAnswer.newBuilder().setFull(true).build());
    }
    report.getPartitionsList().forEach(partition -> known.add(partition.getPartitionId()));
    boolean isComplete = load.accept(report, monotonic.millis());
    return Optional.of(ReportAnswer.newBuilder().setFull(!isComplete).build());
  }

  /** Forgets partitions that were split or whose stores are gone. */
  private void sweep(CatalogImage image) {
    known.removeIf(
        id -> {
          boolean isGone = image.storeOf(id).isEmpty();
          if (isGone) {
            load.forget(id);
          }
          return isGone;
        });
  }
}
