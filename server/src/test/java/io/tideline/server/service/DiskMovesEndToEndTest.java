package io.tideline.server.service;

import static io.tideline.server.service.Refusals.retried;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.DelegatingFileSystem;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.ListOperatorsRequest;
import io.tideline.proto.v1.Operator;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.PlanClusterRequest;
import io.tideline.proto.v1.StorageType;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.Transient;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every node tells of the copies that go from one disk of a node to another. */
@Tag("long")
final class DiskMovesEndToEndTest {

  private static final Duration LONG = Duration.ofMinutes(1);

  @TempDir private Path directory;
  private final CountDownLatch mayCopy = new CountDownLatch(1);
  private volatile boolean isHddFull;

  @Test
  void movesFromSsdToHddAreListedAndPlannedUntilTheyAreDone() throws Exception {
    TestCluster.Machine machine =
        new TestCluster.Machine(InstantSource.system(), MonotonicClock.SYSTEM, new Disks());
    try (TestCluster cluster = TestCluster.start(directory, 3, _ -> machine)) {
      cluster.stop(0, 1, 2);
      for (int i = 0; i < 3; i++) {
        cluster.configure(i, "node.disks=hdd=" + directory.resolve("hdd").resolve("of-" + i));
      }
      cluster.start(0, 1, 2);
      TestNode first = cluster.node(0);
      first.createStore("im", on(StorageType.STORAGE_TYPE_SSD).setReplicas(3).build(), "m");
      isHddFull = true;
      AlterStoreRequest toHdd =
          AlterStoreRequest.newBuilder()
              .setName("im")
              .setOptions(on(StorageType.STORAGE_TYPE_HDD))
              .addUpdateFields("storage_type")
              .build();
      // The nodes tell the catalog of their disks soon after they start.
      await()
          .atMost(LONG)
          .ignoreExceptionsMatching(
              Transient.FAILOVER.or(Transient.reasons(ErrorReason.ERROR_REASON_OUT_OF_RANGE)))
          .until(() -> first.stores().alterStore(toHdd) != null);

      try {
        String noRoom = ": store im asks for HDD, and no HDD of n. has room for .*";
        onEach(
            cluster,
            node -> {
              assertThat(plan(node))
                  .hasSize(6)
                  .allMatch(move -> move.matches("STATE_BLOCKED [12] n(.) n\\1" + noRoom));
              assertThat(operators(node)).isEmpty();
            });

        isHddFull = false;
        onEach(
            cluster,
            node -> {
              assertThat(plan(node).stream().map(move -> move.split(" ", 2)[0]))
                  .containsExactly(
                      "STATE_MOVING",
                      "STATE_MOVING",
                      "STATE_MOVING",
                      "STATE_NEXT",
                      "STATE_NEXT",
                      "STATE_NEXT");
              assertThat(plan(node))
                  .allMatch(move -> move.matches(".* from SSD .* to HDD .*store im asks for HDD"));
              assertThat(operators(node))
                  .containsExactly(
                      "disk-1-n1", "disk-1-n2", "disk-1-n3", "disk-2-n1", "disk-2-n2", "disk-2-n3");
            });
      } finally {
        mayCopy.countDown();
      }

      onEach(
          cluster,
          node -> {
            assertThat(operators(node)).isEmpty();
            assertThat(plan(node)).isEmpty();
            assertThat(node.partitions("im"))
                .extracting(PartitionStatus::getMedium)
                .containsOnly(StorageType.STORAGE_TYPE_HDD);
          });
    }
  }

  private static StoreOptions.Builder on(StorageType type) {
    return StoreOptions.newBuilder().setStorageType(type);
  }

  private static void onEach(TestCluster cluster, Consumer<TestNode> assertion) {
    await().atMost(LONG).untilAsserted(() -> cluster.nodes().forEach(assertion));
  }

  private static List<String> plan(TestNode node) {
    return retried(() -> node.admin().planCluster(PlanClusterRequest.getDefaultInstance()))
        .getMovesList()
        .stream()
        .map(
            move ->
                "%s %d %s %s: %s"
                    .formatted(
                        move.getState(),
                        move.getPartitionId(),
                        move.getFromNodeId(),
                        move.getToNodeId(),
                        move.getReason()))
        .toList();
  }

  private static List<String> operators(TestNode node) {
    return retried(() -> node.admin().listOperators(ListOperatorsRequest.getDefaultInstance()))
        .getOperatorsList()
        .stream()
        .map(Operator::getId)
        .toList();
  }

  /** The HDDs may be full, and a copy to one waits for the test. */
  private final class Disks extends DelegatingFileSystem {
    private final FileSystem real = new RealFileSystem();

    @Override
    protected FileSystem delegate() {
      return real;
    }

    @Override
    public long usableBytes(Path path) throws IOException {
      return isHddFull && path.startsWith(directory.resolve("hdd")) ? 0 : real.usableBytes(path);
    }

    @Override
    public void createDirectories(Path path) throws IOException {
      if (path.toString().endsWith(".coming")) {
        Uninterruptibles.awaitUninterruptibly(mayCopy);
      }
      real.createDirectories(path);
    }
  }
}
