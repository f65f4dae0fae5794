package io.tideline.server.erasure;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.ErasureImage;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BeginMerge;
import io.tideline.proto.internal.v1.ClearFilesRequest;
import io.tideline.proto.internal.v1.ClearFilesResponse;
import io.tideline.proto.internal.v1.EndErasures;
import io.tideline.proto.internal.v1.ErasureChange;
import io.tideline.proto.internal.v1.NodeErasureServiceGrpc;
import io.tideline.proto.internal.v1.OpenErasure;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.Changed;
import io.tideline.server.catalog.PartitionRouter;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.controller.Controller;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the open erasures of one store as far as they can go, round by round.
 *
 * <p>One answer of each node proves nothing, for files travel: a node that is clean may be sent a
 * snapshot by one that is not clean yet. So an erasure ends only after two rounds in a row in which
 * all nodes were clean, and between which none of them got files. Then all were clean at once.
 *
 * <p>Threading: confined to one thread, which it blocks.
 */
public final class ErasureRounds {

  /** A node answers within {@link OwnFiles#WAIT_MILLIS} and a look at the catalog. */
  private static final long ANSWER_MILLIS = 15_000;

  /** For a write to a log; it is repeated in the next round. */
  private static final long WRITE_MILLIS = 10_000;

  /** A node that misses fewer rounds may just be starting, or have lost a connection. */
  private static final int ROUNDS_UNTIL_BLOCKED = 3;

  private static final Logger LOG = LoggerFactory.getLogger(ErasureRounds.class);

  /** The cluster as erasures use it. */
  public record Cluster(
      Catalog catalog,
      Controller controller,
      PartitionRouter router,
      Members members,
      PeerCalls peers) {}

  private final long storeId;
  private final Cluster cluster;
  private final OwnFiles files;

  /** The answers of the last round by node, if it was about a store that had nothing else to do. */
  private Map<String, ClearFilesResponse> before = Map.of();

  /** By erasure: the partitions that have taken it, so that no round writes it to them again. */
  private final Map<Long, Set<Long>> delivered = new HashMap<>();

  private int blockedRounds;

  /** Which write has failed in the last round, and why; empty if none has. */
  private String failure = "";

  /** Whether a node has let the last round wait in vain, for longer than any start takes. */
  private boolean metSilence;

  ErasureRounds(long storeId, Cluster cluster, OwnFiles files) {
    this.storeId = storeId;
    this.cluster = cluster;
    this.files = files;
  }

  String failure() {
    return failure;
  }

  private String failed(String why) {
    failure = why;
    return why;
  }

  Progress run() throws InterruptedException {
    failure = "";
    List<String> obstacles = new ArrayList<>();
    List<String> waits = new ArrayList<>();
    deliver(waits, obstacles);
    if (store().filter(store -> store.state() == StoreState.DROPPED).isPresent()) {
      obstacles.add("the store is dropped and still has its data; purge or recover it");
    }
    // Before the nodes are asked: what they clear includes the catalog's record of the boundary.
    List<OpenErasure> ready = mergeAtBoundaries(waits);
    Map<String, ClearFilesResponse> answers = askNodes(waits, obstacles);
    boolean isWorking = answers.values().stream().anyMatch(ClearFilesResponse::getIsRewriting);
    Set<Long> cleared = obstacles.isEmpty() ? cleared(ready, answers) : Set.of();
    before = obstacles.isEmpty() ? answers : Map.of();
    if (!cleared.isEmpty()) {
      end(cleared, answers, waits, obstacles);
    }
    blockedRounds =
        obstacles.isEmpty() || isWorking
            ? 0
            : blockedRounds + (metSilence ? ROUNDS_UNTIL_BLOCKED : 1);
    return new Progress(
        waits.isEmpty() && obstacles.isEmpty() ? List.of("the nodes confirm it") : waits,
        obstacles,
        blockedRounds >= ROUNDS_UNTIL_BLOCKED,
        cleared);
  }

  private Optional<StoreDescriptor> store() {
    return cluster.catalog.find(storeId);
  }

  private List<OpenErasure> open() {
    return cluster.catalog.image().erasures().open(storeId);
  }

  /** Brings each erasure into the logs of its partitions; returns whether all have them. */
  boolean deliver() throws InterruptedException {
    List<String> lacking = new ArrayList<>();
    deliver(lacking, lacking);
    return lacking.isEmpty();
  }

  private void deliver(List<String> waits, List<String> obstacles) throws InterruptedException {
    Map<Long, WriteOutcome<CommandResult>> missing = new TreeMap<>();
    for (OpenErasure open : open()) {
      if (open.getKeysCount() > 0 && isDelivered(open, missing)) {
        Failpoint.ERASURE_DELIVERED.pass();
        long id = ErasureImage.idOf(open);
        change(ErasureChange.newBuilder().setApplied(id), waits);
        delivered.remove(id);
      }
    }
    missing.forEach(
        (id, outcome) ->
            (isLasting(outcome) ? obstacles : waits)
                .add(
                    failed(
                        "partition "
                            + id
                            + " has not taken it, and may still be read: "
                            + why(outcome))));
  }

  private static boolean isLasting(WriteOutcome<CommandResult> outcome) {
    return outcome instanceof WriteOutcome.Refused<CommandResult>(Refusal refusal)
        && (refusal.reason() == Refusal.Reason.DAMAGED
            || refusal.reason() == Refusal.Reason.DISK_FULL);
  }

  /**
   * @param missing by partition, why it has taken nothing in this round
   */
  private boolean isDelivered(OpenErasure open, Map<Long, WriteOutcome<CommandResult>> missing)
      throws InterruptedException {
    Optional<StoreDescriptor> store = store();
    if (store.isEmpty() || store.get().state() != StoreState.LIVE) {
      return store.isEmpty();
    }
    long id = ErasureImage.idOf(open);
    Set<Long> done = delivered.computeIfAbsent(id, _ -> new TreeSet<>());
    List<byte[]> all = open.getKeysList().stream().map(ByteString::toByteArray).toList();
    Map<Long, CompletableFuture<WriteOutcome<CommandResult>>> writes = new TreeMap<>();
    boolean isWhole = true;
    for (PartitionDescriptor partition : store.get().partitions()) {
      List<byte[]> keys = all.stream().filter(key -> reaches(key, partition)).toList();
      if (keys.isEmpty() || done.contains(partition.partitionId())) {
        continue;
      }
      if (missing.containsKey(partition.partitionId())) {
        isWhole = false;
      } else {
        Command erase = new Command.Erase(id, open.getErasure().getSalt().toByteArray(), keys);
        writes.put(partition.partitionId(), cluster.router.routed(partition).execute(erase));
      }
    }
    for (Map.Entry<Long, CompletableFuture<WriteOutcome<CommandResult>>> write :
        writes.entrySet()) {
      WriteOutcome<CommandResult> outcome = outcome(write.getValue());
      if (outcome instanceof WriteOutcome.Applied) {
        done.add(write.getKey());
      } else {
        if (outcome instanceof WriteOutcome.Refused<CommandResult>(Refusal refusal)
            && refusal.reason() == Refusal.Reason.SPLIT) {
          cluster.router.noteSplit(write.getKey());
        }
        missing.put(write.getKey(), outcome);
        isWhole = false;
      }
    }
    return isWhole;
  }

  /** Whether some identifier of a partition may begin with a prefix. */
  private static boolean reaches(byte[] prefix, PartitionDescriptor partition) {
    byte[] start = partition.start();
    return partition.contains(prefix)
        || (start.length > prefix.length
            && Arrays.equals(start, 0, prefix.length, prefix, 0, prefix.length));
  }

  /**
   * A boundary is an identifier in plain text. Moving it to a harmless key would move timelines
   * between partitions, so it is removed. Returns the erasures that only need files cleared.
   */
  private List<OpenErasure> mergeAtBoundaries(List<String> waits) throws InterruptedException {
    List<OpenErasure> applied = open().stream().filter(open -> open.getKeysCount() == 0).toList();
    Optional<StoreDescriptor> store = store().filter(known -> known.state() == StoreState.LIVE);
    if (store.isEmpty() || applied.isEmpty()) {
      return applied;
    }
    Erasures erased = Erasures.of(applied.stream().map(OpenErasure::getErasure).toList());
    List<byte[]> boundaries =
        store
            .get()
            .allPartitions()
            .map(PartitionDescriptor::start)
            .filter(start -> erased.prefixOf(start).isPresent())
            .toList();
    if (boundaries.isEmpty()) {
      return applied;
    }
    PartitionDescriptor left = store.get().partitions().getFirst();
    boolean mayMerge = false;
    for (PartitionDescriptor right : store.get().partitions()) {
      boolean merges = mayMerge && erased.prefixOf(right.start()).isPresent();
      if (merges) {
        waits.add(merge(left, right));
      }
      mayMerge = !merges;
      left = right;
    }
    return applied.stream()
        .filter(
            open -> {
              Erasures one = Erasures.of(List.of(open.getErasure()));
              return boundaries.stream().allMatch(start -> one.prefixOf(start).isEmpty());
            })
        .toList();
  }

  private String merge(PartitionDescriptor left, PartitionDescriptor right)
      throws InterruptedException {
    String what =
        "partitions %d and %d are merged, because their boundary is an erased identifier"
            .formatted(left.partitionId(), right.partitionId());
    if (left.merge() != null || right.merge() != null) {
      return what;
    }
    WriteOutcome<Changed> outcome =
        outcome(
            cluster.controller.mergePartitions(
                BeginMerge.newBuilder()
                    .setLeftPartitionId(left.partitionId())
                    .setRightPartitionId(right.partitionId())
                    .build()));
    if (outcome instanceof WriteOutcome.Applied<Changed> applied) {
      return applied.result().outcome().hasInvalid()
          ? failed(what + ", but one " + applied.result().outcome().getInvalid().getProblem())
          : what;
    }
    return failed(what + ": " + why(outcome));
  }

  private Map<String, ClearFilesResponse> askNodes(List<String> waits, List<String> obstacles)
      throws InterruptedException {
    Broadcast<byte[]> asked =
        Broadcast.call(
            cluster.members.others(),
            cluster.peers,
            NodeErasureServiceGrpc.getClearFilesMethod(),
            ClearFilesRequest.newBuilder().setStoreId(storeId).build(),
            ANSWER_MILLIS);
    Map<String, ClearFilesResponse> answers = new TreeMap<>();
    answers.put(cluster.members.self().nodeId(), files.answer(storeId));
    Broadcast.Outcomes<ClearFilesResponse> others =
        asked.await().parse(ClearFilesResponse::parseFrom);
    answers.putAll(others.answers());
    metSilence =
        others.failures().stream()
            .anyMatch(failed -> failed.status().getCode() == Status.Code.DEADLINE_EXCEEDED);
    for (Broadcast.Failed<?> failed : others.failures()) {
      obstacles.add(failed.node().nodeId() + " is away; it erases before it serves again");
    }
    answers.forEach(
        (node, answer) -> {
          if (!answer.getFailure().isEmpty()) {
            obstacles.add(node + ": " + answer.getFailure());
          } else if (!answer.getWaitsFor().isEmpty()) {
            waits.add(node + " " + answer.getWaitsFor());
          }
        });
    return answers;
  }

  /** The ids of those of which all nodes were clean in this round and the one before. */
  private Set<Long> cleared(List<OpenErasure> ready, Map<String, ClearFilesResponse> answers) {
    Set<Long> ids = new TreeSet<>();
    ready.forEach(open -> ids.add(ErasureImage.idOf(open)));
    answers.forEach(
        (node, now) -> {
          ClearFilesResponse earlier =
              before.getOrDefault(node, ClearFilesResponse.getDefaultInstance());
          ids.retainAll(Set.copyOf(now.getErasureIdsList()));
          ids.retainAll(
              now.getState().equals(earlier.getState())
                  ? Set.copyOf(earlier.getErasureIdsList())
                  : Set.of());
        });
    return ids;
  }

  private void end(
      Set<Long> ids,
      Map<String, ClearFilesResponse> answers,
      List<String> waits,
      List<String> obstacles)
      throws InterruptedException {
    Failpoint.ERASURE_CLEARED.pass();
    CatalogImage image = cluster.catalog.image();
    UsedTargets.Outcome targets =
        UsedTargets.ofCluster(image.erasures().settings().getUsedTargetsList(), answers.values());
    // Before that version no target can be forgotten, so the erasure ends and its call fails.
    if (!targets.missed().isEmpty() && image.activeVersion().isAtLeast(ClusterVersion.V0_8)) {
      obstacles.add(UsedTargets.describeMissed(targets.missed()));
      return;
    }
    EndErasures.Builder end =
        EndErasures.newBuilder()
            .addAllErasureIds(ids)
            .addAllBackupTargets(targets.updated())
            .putAllMissedTargets(targets.missed());
    if (change(ErasureChange.newBuilder().setEnd(end), waits)) {
      LOG.info("{} erasures in store {} are complete", ids.size(), storeId);
    }
  }

  private boolean change(ErasureChange.Builder change, List<String> waits)
      throws InterruptedException {
    WriteOutcome<Changed> outcome = outcome(cluster.controller.changeErasures(change));
    if (outcome instanceof WriteOutcome.Applied) {
      return true;
    }
    waits.add(failed("the catalog takes no change: " + why(outcome)));
    return false;
  }

  private static <R> WriteOutcome<R> outcome(CompletableFuture<WriteOutcome<R>> write)
      throws InterruptedException {
    try {
      return write.get(WRITE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      return new WriteOutcome.Unknown<>("no answer within " + WRITE_MILLIS + " ms");
    } catch (ExecutionException e) {
      throw new IllegalStateException("a defect while erasing", e.getCause());
    }
  }

  private static <R> String why(WriteOutcome<R> outcome) {
    return switch (outcome) {
      case WriteOutcome.Applied<R> _ -> "done";
      case WriteOutcome.Refused<R> refused -> refused.refusal().detail();
      case WriteOutcome.Unknown<R> unknown -> unknown.why();
    };
  }
}
