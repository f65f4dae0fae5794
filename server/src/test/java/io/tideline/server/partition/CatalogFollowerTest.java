package io.tideline.server.partition;

import static io.tideline.server.partition.PartitionFixture.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.testing.FaultRule;
import io.tideline.lsm.testing.FaultRule.Fault;
import io.tideline.lsm.testing.FaultRule.Operation;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.health.FailingWork;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How a node's partitions become what the catalog says. */
class CatalogFollowerTest {

  private static final ClusterNodes NODES = ClusterNodes.getDefaultInstance();

  @TempDir Path directory;
  private PartitionFixture fixture;

  /** How often the log was asked what it holds, which is once for each image that is followed. */
  private final AtomicInteger followed = new AtomicInteger();

  private final CountDownLatch firstMayEnd = new CountDownLatch(1);
  private CatalogFollower follower;

  @BeforeEach
  void start() throws Exception {
    fixture = new PartitionFixture(directory);
    follower =
        new CatalogFollower("n1", fixture.partitions, this::logged, new FailingWork(() -> 0));
  }

  @AfterEach
  void stop() throws Exception {
    firstMayEnd.countDown();
    follower.stop();
    fixture.close();
  }

  private List<Long> logged() {
    followed.incrementAndGet();
    try {
      assertThat(firstMayEnd.await(30, TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return List.of();
  }

  @Test
  void whatWasDamagedOfADroppedStoreIsNotRepairedAnyMore() throws Exception {
    fixture.openDamaged();
    assertThat(fixture.partitions.damagedCopies()).hasSize(1);
    follower.close(PartitionFixture.store(StoreState.DROPPED));
    assertThat(fixture.partitions.damagedCopies()).isEmpty();
    assertThat(fixture.partitions.failure(PARTITION)).isEmpty();
  }

  @Test
  void whileOneImageIsFollowedTheNewestAloneWaits() {
    follower.follow(image());
    await().until(() -> followed.get() == 1);
    for (int i = 0; i < 20; i++) {
      follower.follow(image());
    }
    StoreDescriptor live = PartitionFixture.store(StoreState.LIVE);
    follower.follow(CatalogImage.of(List.of(live), 4, PARTITION + 1, Set.of(), NODES));
    firstMayEnd.countDown();
    await().until(() -> fixture.partitions.find(PARTITION).isPresent());
    assertThat(followed).hasValue(2);
  }

  /** Somebody else's file may be in it. */
  @Test
  void aDirectoryThatCannotBeDeletedHoldsUpNothingElse() throws Exception {
    firstMayEnd.countDown();
    Path partitions = directory.resolve("partitions");
    Path stuck = Files.createDirectories(partitions.resolve("2").resolve("theirs")).getParent();
    Path next = Files.createDirectories(partitions.resolve("3"));
    fixture.disk.arm(
        FaultRule.always(Fault.IO_ERROR, Set.of(Operation.DELETE), path -> path.startsWith(stuck)));
    CatalogImage image =
        CatalogImage.of(
            List.of(PartitionFixture.store(StoreState.LIVE)), 4, PARTITION + 1, Set.of(), NODES);
    follower.follow(image);
    await().until(() -> fixture.partitions.find(PARTITION).isPresent());
    await().until(() -> !Files.exists(next));
    assertThat(stuck).exists();
    fixture.disk.disarm();
    await()
        .until(
            () -> {
              follower.follow(image);
              return !Files.exists(stuck);
            });
  }

  @Test
  void onlyAStoreWhoseCreationBeganAfterTheStartIsTakenForNew() throws Exception {
    List<Boolean> isNew = Collections.synchronizedList(new ArrayList<>());
    StoreDescriptor creating = PartitionFixture.store(StoreState.CREATING);
    follower.open(List.of(creating), (partition, options, fresh) -> isNew.add(fresh));
    follower.startWith(CatalogImage.of(List.of(creating), 4, PARTITION + 1, Set.of(), NODES));
    follower.open(List.of(creating), (partition, options, fresh) -> isNew.add(fresh));
    assertThat(isNew).containsExactly(true, false);
    // The other members may have made it live before this one looked.
    follower.startWith(CatalogImage.of(List.of(), 3, PARTITION, Set.of(), NODES));
    StoreDescriptor live = PartitionFixture.store(StoreState.LIVE);
    follower.open(List.of(live), (partition, options, fresh) -> isNew.add(fresh));
    assertThat(isNew).containsExactly(true, false, true);
  }

  private static CatalogImage image() {
    return CatalogImage.of(List.of(), 1, 1, Set.of(), NODES);
  }
}
