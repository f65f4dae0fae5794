package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.BeginMerge;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.proto.internal.v1.Medium;
import io.tideline.proto.v1.StorageType;
import io.tideline.proto.v1.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Copies go from disk to disk of three nodes while their store is written to. */
class DiskMoveTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir Path directory;
  private ClusterFixture cluster;
  private WrittenRows rows;

  @BeforeEach
  void start() throws Exception {
    cluster = ClusterFixture.withHdds(directory, 3, new RealFileSystem());
    rows = new WrittenRows(cluster);
    rows.create();
    rows.write(0, "a", "m", "z");
  }

  @AfterEach
  void stop() {
    cluster.close();
    assertThat(cluster.fatal).isEmpty();
  }

  @Tag("long")
  @Test
  void nothingIsLostWhenAStoreGoesToOtherDisksAndBack() throws Exception {
    try (var _ = rows.keepWriting("b", "n")) {
      alter(StorageType.STORAGE_TYPE_HDD);
      awaitOn(Medium.HDD);
      split();
      assertThat(partitions()).hasSize(2);
      alter(StorageType.STORAGE_TYPE_SSD);
      awaitOn(Medium.SSD);
    }
    assertAllThere();
    restart(node -> {});
    rows.write(1, "a", "b", "n");
    awaitOn(Medium.SSD);
    assertAllThere();
  }

  /** Links do not lead from one disk to the other. */
  @Tag("long")
  @Test
  void neighboursOnDifferentDisksAreMerged() throws Exception {
    split();
    List<Long> ids = partitions().stream().map(PartitionDescriptor::partitionId).toList();
    rows.write(0, "b", "n");
    restart(
        node -> {
          String right = Long.toString(ids.getLast());
          Files.move(
              cluster.data(node).resolve("partitions").resolve(right),
              cluster.hdd(node).resolve(right));
        });
    assertThat(cluster.host(0).localReplicas().disks().of(ids.getLast()).medium())
        .isEqualTo(Medium.HDD);
    try (var _ = rows.keepWriting("b", "n")) {
      BeginMerge merge =
          BeginMerge.newBuilder()
              .setLeftPartitionId(ids.getFirst())
              .setRightPartitionId(ids.getLast())
              .build();
      // It needs all copies, some of which may still start, and all parts of the split.
      await()
          .atMost(LONG)
          .untilAsserted(
              () -> HostFixture.done(cluster.host(0).controller().mergePartitions(merge)));
      await().atMost(LONG).until(() -> partitions().size() == 1);
      awaitOn(Medium.SSD);
    }
    assertAllThere();
  }

  @Tag("long")
  @Test
  void whatWasOnALostDiskIsCopiedFromOtherNodes() throws Exception {
    alter(StorageType.STORAGE_TYPE_HDD);
    awaitOn(Medium.HDD);
    rows.write(1, "a", "b");
    long id = partitions().getFirst().partitionId();
    for (int round = 0; round < 2; round++) { // So that the log has nothing from before.
      cluster.host(2).localReplicas().partition(id).orElseThrow().flushAndCutLog().get();
      rows.write(1, "a");
    }
    cluster.stop(2);
    Files.move(cluster.hdd(2), directory.resolve("lost"));
    rows.write(0, "a", "m");
    cluster.start(2);
    rows.write(2, "a", "z");
    rows.assertAllThere(2);
    awaitOn(Medium.HDD);
  }

  /** What is done to a node while all are stopped. */
  private interface Mishap {
    void befall(int node) throws IOException;
  }

  private void restart(Mishap mishap) throws Exception {
    for (int node = 0; node < cluster.size(); node++) {
      cluster.stop(node);
    }
    for (int node = 0; node < cluster.size(); node++) {
      mishap.befall(node);
    }
    cluster.startAll();
  }

  private void assertAllThere() {
    for (int node = 0; node < cluster.size(); node++) {
      rows.assertAllThere(node);
    }
  }

  private List<PartitionDescriptor> partitions() {
    return List.copyOf(rows.store(0).partitions());
  }

  private void alter(StorageType type) throws Exception {
    StoreOptions options = StoreOptions.newBuilder().setStorageType(type).build();
    HostFixture.done(
        () ->
            cluster
                .host(0)
                .controller()
                .alterStore(HostFixture.alteration("chat", options, "storage_type")));
  }

  private void split() throws Exception {
    long id = partitions().getFirst().partitionId();
    HostFixture.done(
        () ->
            cluster
                .host(0)
                .controller()
                .splitPartition(
                    BeginSplit.newBuilder()
                        .setPartitionId(id)
                        .addSplitPoints(ByteString.copyFrom(HostFixture.bytes("m")))
                        .build()));
  }

  /** Returns once all copies are on such a disk, and their files nowhere else. */
  private void awaitOn(Medium medium) {
    for (int i = 0; i < cluster.size(); i++) {
      int node = i;
      await()
          .atMost(LONG)
          .untilAsserted(
              () -> {
                for (PartitionDescriptor partition : partitions()) {
                  String id = Long.toString(partition.partitionId());
                  Path ssd = cluster.data(node).resolve("partitions").resolve(id);
                  Path hdd = cluster.hdd(node).resolve(id);
                  assertThat(medium == Medium.SSD ? ssd : hdd).exists();
                  assertThat(medium == Medium.SSD ? hdd : ssd).doesNotExist();
                  assertThat(cluster.host(node).localReplicas().partition(partition.partitionId()))
                      .isPresent();
                }
              });
    }
  }
}
