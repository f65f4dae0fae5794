package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.Direction;
import io.tideline.lsm.RangeHash;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.Changed;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.Replica;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;

/** What was acknowledged by a store: there must be all of it, once. */
final class WrittenRows {

  private static final Duration LONG = Duration.ofSeconds(60);

  private final ClusterFixture cluster;

  /** Rows by timeline. */
  private final Map<String, Integer> written = new TreeMap<>();

  private final String store;

  WrittenRows(ClusterFixture cluster) {
    this(cluster, "chat");
  }

  WrittenRows(ClusterFixture cluster, String store) {
    this.cluster = cluster;
    this.store = store;
  }

  /** Makes the store on three nodes; returns its only partition's id. */
  long create() throws Exception {
    return create(HostFixture.THREE);
  }

  long create(StoreOptions options) throws Exception {
    // Its id makes it safe to try again, whatever an election has made of it.
    CreateStore creation =
        HostFixture.creation(store, options).toBuilder().setRequestId(store).build();
    WriteOutcome<Changed> created =
        await()
            .atMost(LONG)
            .pollDelay(Duration.ZERO)
            .until(
                () -> cluster.host(0).controller().createStore(creation).get(1, TimeUnit.MINUTES),
                WriteOutcome.Applied.class::isInstance);
    PartitionDescriptor partition =
        HostFixture.done(CompletableFuture.completedFuture(created)).partitions().getFirst();
    // Two are enough to create it; the third takes part a moment later.
    for (int node = 0; node < cluster.size(); node++) {
      if (!cluster.runs(node)) {
        continue;
      }
      Catalog catalog = cluster.host(node).catalog();
      LocalReplicas replicas = cluster.host(node).localReplicas();
      await().atMost(LONG).until(() -> catalog.find(store).isPresent());
      if (partition.isOn(cluster.member(node).nodeId())) {
        await()
            .atMost(LONG)
            .until(
                () ->
                    replicas
                        .partition(partition.partitionId())
                        .filter(copy -> copy.status().appliedIndex() > 0)
                        .isPresent());
      }
    }
    return partition.partitionId();
  }

  StoreDescriptor store(int node) {
    return cluster.host(node).catalog().find(store).orElseThrow();
  }

  /** Writes through all nodes in turn until that is ended. */
  AutoCloseable keepWriting(String... timelines) {
    AtomicBoolean over = new AtomicBoolean();
    Thread writer =
        Thread.ofVirtual()
            .start(
                () -> {
                  for (int i = 0; !over.get(); i++) {
                    write(i % cluster.size(), timelines);
                  }
                });
    return () -> {
      over.set(true);
      writer.join();
    };
  }

  /** One more row to each; its key makes it safe to try again. */
  void write(int node, String... timelines) {
    write(timeline -> partition(node, timeline), timelines);
  }

  /** As above, to the partition that is named for a timeline at each attempt. */
  synchronized void write(Function<String, Partition> partitions, String... timelines) {
    for (String timeline : timelines) {
      int next = written.getOrDefault(timeline, 0) + 1;
      await()
          .atMost(LONG)
          .pollInterval(Duration.ofMillis(5))
          .until(
              () ->
                  partitions
                      .apply(timeline)
                      .write(HostFixture.append(timeline, timeline + next, "value " + next))
                      .get(30, TimeUnit.SECONDS),
              outcome ->
                  outcome instanceof WriteOutcome.Applied<AppendResult> applied
                      && applied.result() instanceof AppendResult.Appended appended
                      && appended.sequenceId() == next);
      written.put(timeline, next);
    }
  }

  private Partition partition(int node, String timeline) {
    return cluster
        .host(node)
        .router()
        .route(store(node), HostFixture.bytes(timeline))
        .orElseThrow();
  }

  /** Asks a node that has a copy. */
  void assertAllThere(int node) {
    assertAllThereOn(() -> List.of(node));
  }

  /** Asks the nodes that have a copy, which may become others meanwhile. */
  synchronized void assertAllThereOn(Supplier<List<Integer>> holders) {
    written.forEach(
        (timeline, count) ->
            await()
                .atMost(LONG)
                .ignoreException(NoSuchElementException.class)
                .untilAsserted(
                    () ->
                        assertThat(holders.get())
                            .allSatisfy(node -> assertThat(ids(node, timeline)).hasSize(count))));
  }

  /** All copies of each partition have the same content, once they have applied the same. */
  void assertCopiesEqual() {
    for (PartitionDescriptor partition : store(0).partitions()) {
      await()
          .atMost(LONG)
          .untilAsserted(
              () -> {
                List<RangeHash> hashes = new ArrayList<>();
                for (int node = 0; node < cluster.size(); node++) {
                  if (partition.isOn(cluster.member(node).nodeId())) {
                    hashes.add(hash(node, partition.partitionId()));
                  }
                }
                assertThat(hashes).allMatch(hashes.getFirst()::sameContent);
              });
    }
  }

  private RangeHash hash(int node, long partitionId) throws IOException {
    Replica replica = cluster.host(node).localReplicas().partition(partitionId).orElseThrow();
    return ((PartitionReplica) replica).contentHash();
  }

  private List<Long> ids(int node, String timeline) throws Exception {
    ReadOutcome outcome = partition(node, timeline).read().get(30, TimeUnit.SECONDS);
    assertThat(outcome).isInstanceOf(ReadOutcome.Ready.class);
    List<Long> ids = new ArrayList<>();
    try (ReadView view = ((ReadOutcome.Ready) outcome).view();
        RowCursor rows =
            view.scan(
                HostFixture.bytes(timeline), Long.MIN_VALUE, Long.MAX_VALUE, Direction.FORWARD)) {
      while (rows.next()) {
        ids.add(rows.sequenceId());
      }
    }
    return ids;
  }
}
