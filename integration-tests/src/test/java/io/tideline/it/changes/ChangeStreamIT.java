package io.tideline.it.changes;

import static io.tideline.it.changes.MixedWrites.STORE;
import static io.tideline.it.changes.MixedWrites.TIMELINES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.tideline.client.ChangeClient;
import io.tideline.client.ChangePosition;
import io.tideline.client.ChangeWorker;
import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.Meta;
import io.tideline.client.NodeCompaction;
import io.tideline.client.PartitionInfo;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.ClientFailures;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.Seed;
import io.tideline.it.harness.ServerProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Named consumers copy a store of three processes, whose partitions and replicas change. */
@Tag("long")
final class ChangeStreamIT {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int ROUNDS = 10;

  @RegisterExtension final Nodes nodes = new Nodes();

  private final SplittableRandom random = Seed.random("ChangeStreamIT");
  private final List<ChangeWorker> workers = new ArrayList<>();
  private List<ServerProcess> cluster;
  private TidelineClient client;
  private MixedWrites writes;

  @BeforeEach
  void start() {
    cluster =
        nodes.startCluster(
            Collections.nCopies(3, NodeConfig.shortLived()),
            IntStream.range(0, 3).mapToObj(i -> nodes.directory().resolve("data" + i)).toList());
    client = connect(cluster);
    client.admin().setBalance(false);
    StoreSpec store =
        StoreSpec.builder(STORE)
            .identifierField("name", IdentifierType.STRING)
            .replicas(3)
            .changes(Duration.ofHours(1))
            .build();
    // A new cluster activates its version shortly after it serves.
    patiently("the store exists")
        .ignoreExceptionsMatching(ClientFailures.failoverOr(ErrorCode.FEATURE_NOT_ACTIVE))
        .untilAsserted(() -> client.stores().create(store));
    writes = new MixedWrites(client, random.split());
  }

  @AfterEach
  void stop() {
    if (client != null) {
      client.close();
    }
  }

  @Test
  void copiesEqualTheStoreAfterTwentySplitsTwentyMergesAndTenKills() {
    StoreCopy whole = new StoreCopy();
    StoreCopy late = new StoreCopy();
    ChangeClient changes = client.changes(STORE);
    workers.add(changes.consume("whole", whole));
    workers.add(changes.consume("whole", whole));
    int half = TIMELINES.size() / 2;
    for (int round = 0; round < ROUNDS; round++) {
      if (round == ROUNDS / 2) {
        workers.add(changes.consume("late", ChangePosition.SNAPSHOT, late));
      }
      underLoad(() -> splitLastAt(random.nextInt(1, half)));
      underLoad(() -> splitLastAt(half + random.nextInt(half)));
      underLoad(() -> killLeaderOf(random.nextInt(3)));
      underLoad(() -> mergeWithNext(random.nextInt(2)));
      underLoad(() -> mergeWithNext(0));
    }
    assertThat(writes.count()).isEqualTo(200_000);
    awaitEqual(whole, late);
  }

  @Test
  void aPausedConsumerMissesNothingOnAReplacedReplica() throws IOException {
    StoreCopy copy = new StoreCopy();
    try (ChangeWorker worker = client.changes(STORE).consume("paused", copy)) {
      workers.add(worker);
      writes.writeThousands(1);
      awaitEqual(copy);
    }
    underLoad(() -> splitLastAt(TIMELINES.size() / 2));
    // This also cuts the log, so the new replicas get their notes in tables.
    assertThat(client.admin().compact(STORE))
        .extracting(NodeCompaction::state)
        .containsOnly(NodeCompaction.State.DONE);
    ServerProcess replaced = cluster.getLast();
    replaced.kill9();
    MoreFiles.deleteDirectoryContents(
        replaced.dataDirectory(), RecursiveDeleteOption.ALLOW_INSECURE);
    underLoad(replaced::restart);
    underLoad(() -> mergeWithNext(0));

    long merged = partitions().getFirst().partitionId();
    patiently("the new replica leads")
        .ignoreExceptionsMatching(ClientFailures.failoverOr())
        .until(() -> client.admin().transferLeader(merged, "node-3"), "node-3"::equals);
    try (TidelineClient local = connect(List.of(replaced))) {
      workers.add(local.changes(STORE).consume("paused", copy));
      awaitEqual(copy);
    }
  }

  /** Begins a step in the middle of 4,000 writes. */
  private void underLoad(Runnable step) {
    int before = writes.count();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      CompletableFuture<Void> load =
          CompletableFuture.runAsync(() -> writes.writeThousands(4), threads);
      patiently("writes have begun").until(() -> writes.count() > before || load.isDone());
      step.run();
      load.join();
    }
  }

  private void splitLastAt(int timeline) {
    long id = partitions().getLast().partitionId();
    reshape(1, () -> client.admin().splitPartition(id, TIMELINES.get(timeline).identifier()));
  }

  private void mergeWithNext(int place) {
    List<PartitionInfo> all = partitions();
    reshape(
        -1,
        () ->
            client
                .admin()
                .mergePartitions(all.get(place).partitionId(), all.get(place + 1).partitionId()));
  }

  /** A request is refused until the last change has ended, and once its partitions are gone. */
  private void reshape(int added, Runnable request) {
    int wanted = partitions().size() + added;
    patiently("the store has " + wanted + " partitions")
        .ignoreExceptionsMatching(
            ClientFailures.failoverOr(ErrorCode.OUT_OF_RANGE, ErrorCode.PARTITION_NOT_FOUND))
        .until(
            () -> {
              if (partitions().size() == wanted) {
                return true;
              }
              request.run();
              return false;
            });
  }

  private void killLeaderOf(int place) {
    List<String> ids = List.of("node-1", "node-2", "node-3");
    String leader =
        patiently("a leader is known")
            .until(() -> partitions().get(place).leaderNodeId(), ids::contains);
    ServerProcess node = cluster.get(ids.indexOf(leader));
    node.kill9();
    node.restart();
  }

  private void awaitEqual(StoreCopy... copies) {
    for (TimelineKey key : TIMELINES) {
      List<Entry> entries = new ArrayList<>();
      client.scan(ScanSpec.builder(key).pageSize(1_000).build()).forEach(entries::add);
      Message meta = client.meta().get(key).map(Meta::fields).orElse(null);
      Map<String, Long> cursors = new HashMap<>();
      client
          .cursors()
          .list(key)
          .forEach(cursor -> cursors.put(cursor.reader(), cursor.sequenceId()));
      for (StoreCopy copy : copies) {
        patiently("the copy has caught up")
            .untilAsserted(
                () -> {
                  workers.forEach(worker -> worker.done().getNow(null)); // Throws what ended it.
                  copy.assertHas(key, entries, meta, cursors);
                });
      }
    }
  }

  private List<PartitionInfo> partitions() {
    return client.stores().describe(STORE).partitions();
  }

  private static ConditionFactory patiently(String what) {
    return await(what)
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(50));
  }

  private static TidelineClient connect(List<ServerProcess> servers) {
    return TidelineClient.builder()
        .addresses(servers.stream().map(ServerProcess::endpoint).toArray(String[]::new))
        .deadline(PATIENCE)
        .build();
  }
}
