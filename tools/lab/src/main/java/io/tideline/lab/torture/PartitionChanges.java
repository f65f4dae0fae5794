package io.tideline.lab.torture;

import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.MergeState;
import io.tideline.client.PartitionInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.tools.node.LocalCluster;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/**
 * Splits, merges and moves of a store's partitions, asked of whoever answers. What is planned is
 * carried out or given up, whatever happens to the nodes meanwhile.
 *
 * <p>Threading: safe for many threads, which it blocks.
 */
final class PartitionChanges {

  private static final Duration CHANGE_MAX = Duration.ofSeconds(30);
  private static final long LOOK_MILLIS = 100;

  private final LocalCluster processes;
  private final String store;
  private final LongSupplier nanoClock;
  private final Consumer<String> diary;
  private final List<String> findings = new CopyOnWriteArrayList<>();

  /**
   * @param diary told how each change ended, for people
   */
  PartitionChanges(
      LocalCluster processes, String store, LongSupplier nanoClock, Consumer<String> diary) {
    this.store = store;
    this.processes = processes;
    this.nanoClock = nanoClock;
    this.diary = diary;
  }

  /** Answers that no trouble of nodes explains. */
  List<String> findings() {
    return List.copyOf(findings);
  }

  private interface Change {
    boolean carryOut(TidelineClient client) throws InterruptedException;
  }

  /** False also if nobody told how it ended. */
  private boolean carryOut(String what, Change change) throws InterruptedException {
    try (TidelineClient client = processes.connect(CHANGE_MAX)) {
      return change.carryOut(client);
    } catch (TidelineException notNow) {
      if (notNow.code() == ErrorCode.INTERNAL) {
        findings.add(what + ": " + notNow.getMessage());
      }
      diary.accept("no " + what + ", as far as is known: " + notNow.getMessage());
      return false;
    }
  }

  private List<PartitionInfo> partitions(TidelineClient client) {
    return client.stores().describe(store).partitions().stream()
        .sorted(Comparator.comparing(PartitionInfo::startKey))
        .toList();
  }

  /**
   * Splits the partition that has a timeline inside, before it.
   *
   * @return whether it was done
   */
  boolean split(Identifier point) throws InterruptedException {
    return carryOut(
        "split",
        client ->
            // The others refuse the point.
            partitions(client).stream()
                .anyMatch(one -> splitIfInside(client, one.partitionId(), point)));
  }

  private boolean splitIfInside(TidelineClient client, long id, Identifier point) {
    try {
      List<PartitionInfo> parts = client.admin().splitPartition(id, point);
      diary.accept("partition " + id + " was split into " + parts.size());
      return true;
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.OUT_OF_RANGE) {
        throw refused;
      }
      return false;
    }
  }

  /**
   * Merges two neighbours.
   *
   * @param dice chooses them
   * @return whether it was done
   */
  boolean merge(int dice) throws InterruptedException {
    return carryOut("merge", client -> merge(client, dice));
  }

  private boolean merge(TidelineClient client, int dice) throws InterruptedException {
    List<PartitionInfo> partitions = partitions(client);
    if (partitions.size() == 1) {
      diary.accept("there is a single partition, and nothing to merge");
      return false;
    }
    int place = Math.floorMod(dice, partitions.size() - 1);
    long left = partitions.get(place).partitionId();
    long right = partitions.get(place + 1).partitionId();
    long end = nanoClock.getAsLong() + CHANGE_MAX.toNanos();
    MergeState state = client.admin().mergePartitions(left, right);
    while (state.merged() == null && nanoClock.getAsLong() < end) {
      Thread.sleep(LOOK_MILLIS);
      state = client.admin().mergePartitions(left, right);
    }
    PartitionInfo merged = state.merged();
    diary.accept(
        "partitions "
            + left
            + " and "
            + right
            + (merged == null
                ? " still wait: " + state.waitsFor()
                : " were merged into " + merged.partitionId()));
    return merged != null;
  }

  /**
   * Moves a copy of a partition to a node without one.
   *
   * @param dice chooses partition and nodes
   * @return whether it has arrived, and the old one is gone
   */
  boolean move(int dice) throws InterruptedException {
    return carryOut("move", client -> move(client, dice));
  }

  private boolean move(TidelineClient client, int dice) throws InterruptedException {
    List<PartitionInfo> partitions = partitions(client);
    PartitionInfo one = partitions.get(Math.floorMod(dice, partitions.size()));
    List<String> holders = one.replicas().stream().map(PartitionInfo.Replica::nodeId).toList();
    List<String> free =
        IntStream.range(0, processes.size())
            .mapToObj(LocalCluster::nodeId)
            .filter(node -> !holders.contains(node))
            .toList();
    String from = holders.get(Math.floorMod(dice >> 8, holders.size()));
    String to = free.get(Math.floorMod(dice >> 16, free.size()));
    PartitionInfo moving = client.admin().moveReplica(one.partitionId(), from, to);
    long end = nanoClock.getAsLong() + CHANGE_MAX.toNanos();
    while ((isOn(moving, from) || !isOn(moving, to)) && nanoClock.getAsLong() < end) {
      Thread.sleep(LOOK_MILLIS);
      moving =
          partitions(client).stream()
              .filter(partition -> partition.partitionId() == one.partitionId())
              .findFirst()
              .orElse(moving);
    }
    boolean arrived = !isOn(moving, from) && isOn(moving, to);
    diary.accept(
        "a copy of partition "
            + one.partitionId()
            + (arrived ? " went from " : " is still on its way from ")
            + from
            + " to "
            + to);
    return arrived;
  }

  private static boolean isOn(PartitionInfo partition, String node) {
    return partition.replicas().stream()
        .anyMatch(copy -> copy.nodeId().equals(node) && !copy.learner());
  }
}
