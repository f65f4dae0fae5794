package io.tideline.server.backup.restore;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;

import io.tideline.lsm.Engine;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.SeedReplicaRequest;
import io.tideline.proto.internal.v1.SeedReplicaResponse;
import io.tideline.proto.internal.v1.SeedServiceGrpc;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.clock.Backoff;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Member;
import io.tideline.server.partition.SeededPartitions.Seed;
import io.tideline.server.transfer.SnapshotOffer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives all replicas of a restored partition the same files: sends them, and receives those of
 * other nodes' restores.
 *
 * <p>Threading: safe for many threads, which it blocks.
 */
public final class ReplicaSeeds {

  /** A large partition over a slow network, as for any other snapshot. */
  private static final long COPY_MILLIS_MAX = 3_600_000;

  /** For a node that restarts, or that receives as many snapshots as it may. */
  private static final long PATIENCE_SECONDS = 60;

  private static final long RETRY_MILLIS = 250;

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaSeeds.class);

  private final RestoreParts node;

  /** Partitions that are arriving. A sender who has lost its connection asks again. */
  private final Set<Long> arriving = ConcurrentHashMap.newKeySet();

  ReplicaSeeds(RestoreParts node) {
    this.node = node;
  }

  /**
   * Returns when all replicas run.
   *
   * @param files a closed engine, which may be moved away
   */
  void send(StoreDescriptor store, PartitionDescriptor partition, Path files)
      throws IOException, InterruptedException {
    Member self = node.members().self();
    List<Member> lacking = new ArrayList<>(node.members().of(partition.replicas()));
    boolean isHere = lacking.remove(self);
    Optional<String> problem = offer(store, partition.partitionId(), files, lacking);
    Timeout patience = node.monotonic().after(PATIENCE_SECONDS, TimeUnit.SECONDS);
    Backoff backoff = Backoff.fixed(node.monotonic(), RETRY_MILLIS);
    while (problem.isPresent()) {
      if (patience.isExpired() || !isRestoring(store)) {
        throw new RestoreException(
            ERROR_REASON_PARTITION_UNAVAILABLE,
            store.name(),
            "a replica of store \"%s\" could not be made: %s"
                .formatted(store.name(), problem.get()));
      }
      backoff.pause();
      problem = offer(store, partition.partitionId(), files, lacking);
    }
    if (isHere) {
      node.seeded().take(seed(store, partition), files);
    }
  }

  /** Takes the nodes off the list that have got their replica; tells why one has not. */
  private Optional<String> offer(
      StoreDescriptor store, long partitionId, Path files, List<Member> lacking)
      throws IOException, InterruptedException {
    if (lacking.isEmpty()) {
      return Optional.empty();
    }
    SnapshotOffer offer;
    try (Engine engine = node.seeded().openEngine(files, store)) {
      try {
        offer = node.transfers().offer(partitionId, engine);
      } catch (IOException e) {
        return Optional.of(String.valueOf(e.getMessage()));
      }
    }
    try (offer) {
      return ask(lacking, partitionId, offer.uri());
    }
  }

  private Optional<String> ask(List<Member> lacking, long partitionId, String uri)
      throws InterruptedException {
    SeedReplicaRequest request =
        SeedReplicaRequest.newBuilder().setPartitionId(partitionId).setUri(uri).build();
    Broadcast.Outcomes<SeedReplicaResponse> outcomes =
        Broadcast.call(
                lacking,
                node.peers(),
                SeedServiceGrpc.getSeedReplicaMethod(),
                request,
                COPY_MILLIS_MAX)
            .await()
            .parse(SeedReplicaResponse::parseFrom);
    Optional<String> last = Optional.empty();
    for (Broadcast.Outcome<SeedReplicaResponse> outcome : outcomes.all()) {
      String problem =
          switch (outcome) {
            case Broadcast.Answered<SeedReplicaResponse> answered -> answered.answer().getProblem();
            case Broadcast.Failed<SeedReplicaResponse> failed ->
                failed.why() + " (" + failed.status().getCode() + ")";
          };
      if (problem.isEmpty()) {
        lacking.remove(outcome.node());
      } else {
        last = Optional.of("node " + outcome.node().nodeId() + ": " + problem);
      }
    }
    return last;
  }

  /** SeedService.SeedReplica, on a node that knows the catalog's newest change. */
  public SeedReplicaResponse receive(SeedReplicaRequest request) throws InterruptedException {
    long id = request.getPartitionId();
    Optional<StoreDescriptor> store = node.catalog().storeOf(id).filter(this::isRestoring);
    Optional<PartitionDescriptor> partition =
        store
            .flatMap(known -> known.partition(id))
            .filter(known -> known.isOn(node.members().self().nodeId()));
    if (partition.isEmpty()) {
      return problem("partition " + id + " is not being restored to it");
    }
    if (!arriving.add(id)) {
      return problem("partition " + id + " is arriving already");
    }
    try {
      node.seeded().fetch(seed(store.orElseThrow(), partition.get()), request.getUri());
      return SeedReplicaResponse.getDefaultInstance();
    } catch (IOException e) {
      LOG.debug("partition {} is not seeded here yet", id, e);
      return problem(String.valueOf(e.getMessage()));
    } finally {
      arriving.remove(id);
    }
  }

  private static SeedReplicaResponse problem(String why) {
    return SeedReplicaResponse.newBuilder().setProblem(why).build();
  }

  private Seed seed(StoreDescriptor store, PartitionDescriptor partition) {
    return new Seed(store, partition, () -> isRestoring(store));
  }

  private boolean isRestoring(StoreDescriptor store) {
    return node.catalog()
        .find(store.storeId())
        .filter(now -> now.state() == StoreState.RESTORING)
        .isPresent();
  }
}
