package io.tideline.server.host;

import static io.tideline.server.host.ArchivedCluster.applied;
import static io.tideline.server.host.ArchivedCluster.soon;
import static io.tideline.server.host.HostFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.lsm.Engine;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.RangeHash;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.BeginMerge;
import io.tideline.proto.internal.v1.BeginMove;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.backup.replay.NotCoveredException;
import io.tideline.server.backup.replay.Replay;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.controller.MergeSteps;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.WriteOutcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replay gives what three nodes had at any time, whatever their partitions went through. */
@Tag("slow")
class PointInTimeTest {

  private static final long SEED = Long.getLong("seed", 50);
  private static final String CHAT = "chat";

  /** The hashes of the live partitions at a time, by id. */
  private record Checkpoint(long timeMillis, Map<Long, RangeHash> hashes) {}

  @TempDir Path directory;
  private ArchivedCluster nodes;
  private final Random random = new Random(SEED);
  private final List<Checkpoint> checkpoints = new ArrayList<>();

  @BeforeEach
  void start() throws Exception {
    nodes = new ArchivedCluster(directory, 3, 1L << 30);
    nodes.create(CHAT);
  }

  @AfterEach
  void stop() {
    nodes.close();
  }

  @Test
  void anyTimeAfterABackupIsReplayed() throws Exception {
    underLoad(() -> {});
    long backup =
        nodes.backUp(
            () -> {
              underLoad(() -> nodes.split(CHAT, "m"));
              nodes.create("born");
              nodes.append("born", "a", "during the backup");
            });
    nodes.assertReplays(CHAT, backup);
    nodes.assertReplays("born", backup);
    assertThatThrownBy(() -> nodes.replayed(CHAT, backup + 1))
        .isInstanceOf(NotCoveredException.class)
        .hasMessageContainingAll("can restore " + Instant.ofEpochMilli(backup), "backup.archive");

    nodes.startArchive(200);
    nodes.awaitArchived();
    underLoad(() -> nodes.split(CHAT, "f"));
    underLoad(this::sealAndGiveUp);
    long beforeStores = nodes.now();
    nodes.create("late", "k");
    nodes.append("late", "z", "after the backup");
    nodes.append("born", "a", "before the drop");
    long beforeDrop = nodes.now();
    applied(() -> nodes.host().controller().dropStore(HostFixture.dropping("born")).get());
    var longer = HostFixture.THREE.toBuilder().setTtlMs(86_400_000).build();
    var alteration = HostFixture.alteration(CHAT, longer, "ttl_ms");
    underLoad(() -> applied(() -> nodes.host().controller().alterStore(alteration).get()));

    // Nobody archives during this merge: the hold keeps the deleted partitions for the next node.
    nodes.stopArchive();
    underLoad(() -> nodes.merge(CHAT, "g", "n"));
    nodes.node = 1;
    underLoad(
        () -> {
          nodes.cluster.stop(0);
          nodes.startArchive(200);
          nodes.awaitArchived();
        });
    long end = nodes.awaitArchived();
    assertThat(nodes.status().gaps()).isZero();
    nodes.stopArchive();

    for (Checkpoint checkpoint : checkpoints.subList(2, checkpoints.size())) {
      assertHashesEqual(checkpoint);
    }
    for (int i = 0; i < 8; i++) {
      nodes.assertReplays(CHAT, random.nextLong(backup, end));
    }
    nodes.assertReplays("late", end);
    nodes.assertReplays("born", beforeDrop);
    try (Repository repository = nodes.open();
        Replay early = nodes.replay(repository, OptionalLong.of(beforeStores));
        Replay newest = nodes.replay(repository, OptionalLong.empty())) {
      assertThat(early.catalog().find("late")).isEmpty();
      assertThat(early.catalog().find(CHAT).orElseThrow().options().getTtlMs()).isZero();
      assertThat(newest.timeMillis()).isGreaterThanOrEqualTo(end);
      assertThat(newest.catalog().find(CHAT).orElseThrow().options()).isEqualTo(longer);
      assertThat(newest.catalog().find("born").orElseThrow().state()).isEqualTo(StoreState.DROPPED);
    }
  }

  /** The new replica begins with a snapshot, so only the deleted one had the early entries. */
  @Test
  void theLogOfASoleReplicaIsFollowedThroughAMove() throws Exception {
    soon()
        .until(
            () -> nodes.host().controller().balance(false).get() instanceof WriteOutcome.Applied);
    nodes.backUp(() -> {});
    nodes.startArchive(200);
    nodes.create("sole", 1);
    nodes.awaitArchived();
    nodes.stopArchive();

    nodes.append("sole", "a", "before the move");
    long before = nodes.now();
    PartitionDescriptor partition = nodes.store("sole").partitions().getFirst();
    int from = 0;
    while (!partition.isOn(nodes.cluster.member(from).nodeId())) {
      from++;
    }
    BeginMove move =
        BeginMove.newBuilder()
            .setPartitionId(partition.partitionId())
            .setFrom(nodes.cluster.member(from).nodeId())
            .setTo(nodes.cluster.member((from + 1) % 3).nodeId())
            .build();
    applied(() -> nodes.host().controller().moveReplica(move).get());
    nodes.append("sole", "a", "during the move");
    Path old = nodes.cluster.data(from).resolve("partitions/" + partition.partitionId());
    soon().until(() -> !Files.exists(old));
    nodes.append("sole", "a", "after the move");
    nodes.startArchive(200);
    long end = nodes.awaitArchived();

    assertThat(nodes.status().gaps()).isZero();
    nodes.assertReplays("sole", before);
    nodes.assertReplays("sole", end);
  }

  @Tag("long")
  @Test
  void aBackupFollowsAMergeWhoseSealsAreInItsSnapshots() throws Exception {
    nodes.split(CHAT, "m");
    underLoad(() -> {});
    BeginMerge both = nodes.neighbours(CHAT, "a", "z");
    MergeSteps merge = MergeSteps.plan(nodes.host(), both);
    for (long id : List.of(both.getLeftPartitionId(), both.getRightPartitionId())) {
      assertThat(merge.seal(id)).isEqualTo(CommandResult.Done.INSTANCE);
      soon().until(() -> nodes.replica(id).seal().isInForce());
    }

    long backup =
        nodes.backUp(
            () -> {
              merge.end();
              underLoad(() -> nodes.awaitDeleted(both.getLeftPartitionId()));
            });

    assertHashesEqual(new Checkpoint(backup, checkpoints.getLast().hashes()));
    nodes.assertReplays(CHAT, backup);
  }

  /** Writes that meet the seal are passed over in the log, and repeated after the merge ends. */
  private void sealAndGiveUp() throws Exception {
    BeginMerge both = nodes.neighbours(CHAT, "a", "g");
    MergeSteps merge = MergeSteps.plan(nodes.host(), both);
    var _ = merge.seal(both.getLeftPartitionId());
    soon().until(() -> nodes.store(CHAT).partitions().stream().allMatch(p -> p.merge() == null));
  }

  /** Appends and changes meta during a step, and notes a checkpoint after it. */
  private void underLoad(ArchivedCluster.Meanwhile step) throws Exception {
    AtomicBoolean isOver = new AtomicBoolean();
    Random values = new Random(random.nextLong());
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(
            () -> {
              for (int after = 0; after < 20; after += isOver.get() ? 1 : 0) {
                String timeline = Character.toString('a' + values.nextInt(26));
                nodes.append(CHAT, timeline, ("value " + values.nextLong()).repeat(20));
                var meta =
                    new Command.PutMeta(bytes(timeline), Command.PutMeta.ANY_VERSION, bytes("m"));
                // Only the hashes check meta, so its outcome may be any.
                nodes
                    .host()
                    .router()
                    .route(nodes.store(CHAT), bytes(timeline))
                    .ifPresent(partition -> partition.write(meta).join());
              }
            },
            Thread.ofVirtual()::start);
    try {
      step.run();
    } finally {
      isOver.set(true);
      writer.join();
    }
    Map<Long, RangeHash> hashes = new HashMap<>();
    for (PartitionDescriptor partition : nodes.store(CHAT).partitions()) {
      var routed = nodes.host().router().route(partition).orElseThrow();
      ReadOutcome read =
          soon().until(() -> routed.read().get(), ReadOutcome.Ready.class::isInstance);
      ((ReadOutcome.Ready) read).view().close();
      hashes.put(partition.partitionId(), nodes.replica(partition.partitionId()).contentHash());
    }
    checkpoints.add(new Checkpoint(nodes.now(), hashes));
  }

  private void assertHashesEqual(Checkpoint checkpoint) throws Exception {
    try (Repository repository = nodes.open();
        Replay replay = nodes.replay(repository, OptionalLong.of(checkpoint.timeMillis()))) {
      List<Replay.Part> parts = replay.plan(nodes.store(CHAT).storeId()).parts();
      assertThat(parts.stream().map(Replay.Part::partitionId))
          .containsExactlyInAnyOrderElementsOf(checkpoint.hashes().keySet());
      for (Replay.Part part : parts) {
        try (Engine engine = nodes.engine(replay.make(part))) {
          RangeHash live = checkpoint.hashes().get(part.partitionId());
          RangeHash replayed = engine.rangeHash(KeyRange.ALL);
          assertThat(replayed.rows()).isPositive();
          assertThat(replayed).as("seed %d, live %s", SEED, live).matches(live::sameContent);
        }
      }
    }
  }
}
