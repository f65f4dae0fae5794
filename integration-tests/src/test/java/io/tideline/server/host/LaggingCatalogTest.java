package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.stub.StreamObserver;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.RecoverRequest;
import io.tideline.proto.internal.v1.RecoverResponse;
import io.tideline.proto.internal.v1.StoreLoss;
import io.tideline.server.cluster.RoutedPartition;
import io.tideline.server.command.Command;
import io.tideline.server.controller.MergeSteps;
import io.tideline.server.partition.CatalogFollower;
import io.tideline.server.recovery.RecoveryCalls;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.WriteOutcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An unsafe recovery from a node whose replicas are ahead of its catalog. The tests leave out the
 * catalog's changes, and so the survivor is like one that has not received them.
 */
@Tag("long")
class LaggingCatalogTest {

  private static final Duration LONG = Duration.ofSeconds(60);
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  @TempDir Path directory;
  private ClusterFixture cluster;
  private WrittenRows rows;

  @BeforeEach
  void start() throws Exception {
    cluster = ClusterFixture.withShortElections(directory, 3, new RealFileSystem());
    rows = new WrittenRows(cluster);
  }

  @AfterEach
  void stop() {
    cluster.close();
    assertThat(cluster.fatal).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void writesAfterSplitsThatTheCatalogLacksAreKept(boolean restarts) throws Exception {
    long whole = rows.create();
    rows.write(0, "a", "g", "z");
    // The gaps stand for ids that other lost changes have taken.
    split(whole, "m", whole + 3);
    write(whole + 3, "a", "g");
    write(whole + 4, "z");
    split(whole + 3, "f", whole + 7);
    write(whole + 7, "a");
    write(whole + 8, "g");

    cluster.stop(1);
    cluster.stop(2);
    FutureTask<Boolean> serving =
        new FutureTask<>(
            () -> {
              if (restarts) {
                cluster.start(0);
              }
              return true;
            });
    if (restarts) {
      cluster.stop(0);
    }
    Thread.ofPlatform().daemon().start(serving);
    RecoverResponse plan = recover();

    assertThat(serving).succeedsWithin(LONG);
    rows.assertAllThere(0);
    assertThat(plan.getUnknownPartitionsList()).isEmpty();
    assertThat(plan.getStoresList())
        .flatExtracting(StoreLoss::getForcedPartitionsList)
        .containsExactly(whole + 7, whole + 8, whole + 4);
    assertThat(rows.store(0).partitions())
        .extracting(PartitionDescriptor::partitionId)
        .containsExactly(whole + 7, whole + 8, whole + 4);
  }

  @Test
  void writesToAStoreThatTheCatalogHasNotSeenGoLiveAreKept() throws Exception {
    CreateStore creation =
        HostFixture.creation("chat", HostFixture.THREE).toBuilder()
            .setRequestId("chat")
            .addAllNodes(NODES)
            .build();
    StoreDescriptor store = MergeSteps.register(cluster.host(0), creation);
    long partition = store.partitions().getFirst().partitionId();
    Command options = new Command.SetOptions(CatalogFollower.optionsOf(store));
    await()
        .atMost(LONG)
        .until(() -> routed(partition).execute(options).get() instanceof WriteOutcome.Applied);
    write(partition, "a");
    cluster.stop(1);
    cluster.stop(2);

    assertThat(recover().getStoresList()).extracting(StoreLoss::getStore).containsExactly("chat");

    var _ = HostFixture.done(() -> cluster.host(0).controller().createStore(creation));
    rows.assertAllThere(0);
  }

  /** Returns when the survivor has the successors. */
  private void split(long partitionId, String point, long firstId) {
    Command split = new Command.Split(List.of(HostFixture.bytes(point)), firstId);
    await()
        .atMost(LONG)
        .ignoreException(NoSuchElementException.class)
        .until(
            () -> {
              var _ = routed(partitionId).execute(split).get();
              return replica(0, partitionId).isSplit();
            });
  }

  /** Returns when the survivor has the rows. */
  private void write(long partitionId, String... timelines) {
    rows.write(_ -> routed(partitionId), timelines);
    long written =
        IntStream.range(0, 3)
            .mapToLong(node -> appliedIndex(node, partitionId))
            .max()
            .orElseThrow();
    await().atMost(LONG).until(() -> appliedIndex(0, partitionId) >= written);
  }

  private long appliedIndex(int node, long partitionId) {
    return cluster
        .host(node)
        .localReplicas()
        .partition(partitionId)
        .map(replica -> replica.status().appliedIndex())
        .orElse(0L);
  }

  /** Also one that the catalog does not know. */
  private RoutedPartition routed(long partitionId) {
    byte[] open = {};
    return cluster
        .host(0)
        .router()
        .routed(new PartitionDescriptor(partitionId, 1, open, open, NODES, 1, 1));
  }

  private PartitionReplica replica(int node, long partitionId) {
    return (PartitionReplica)
        cluster.host(node).localReplicas().partition(partitionId).orElseThrow();
  }

  private RecoverResponse recover() throws Exception {
    await().atMost(LONG).until(() -> cluster.runs(0));
    CompletableFuture<RecoverResponse> plan = new CompletableFuture<>();
    ((RecoveryCalls) cluster.host(0).recoveryService())
        .recover(
            RecoverRequest.newBuilder()
                .addAllLostNodes(List.of("n2", "n3"))
                .setConfirmed(true)
                .build(),
            new StreamObserver<>() {
              @Override
              public void onNext(RecoverResponse answer) {
                plan.complete(answer);
              }

              @Override
              public void onError(Throwable error) {
                plan.completeExceptionally(error);
              }

              @Override
              public void onCompleted() {}
            });
    return plan.get(LONG.toSeconds(), TimeUnit.SECONDS);
  }
}
