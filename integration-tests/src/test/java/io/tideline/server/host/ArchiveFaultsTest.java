package io.tideline.server.host;

import static io.tideline.server.host.ArchivedCluster.applied;
import static io.tideline.server.host.ArchivedCluster.soon;
import static io.tideline.server.host.HostFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.lsm.KeyRange;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.proto.internal.v1.RecoverStore;
import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.server.backup.archive.ArchiveStatus;
import io.tideline.server.backup.replay.Drill;
import io.tideline.server.backup.replay.NotCoveredException;
import io.tideline.server.backup.replay.Replay;
import io.tideline.server.backup.repository.ProgressListener;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.repository.Verification;
import io.tideline.server.backup.storage.ObjectStore;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetSettings;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The archive of one node with a target that is away or damaged, and replays of one timeline. */
@Tag("slow")
class ArchiveFaultsTest {

  private static final long BACKLOG_BYTES = 32L << 20;
  private static final String CHAT = "chat";

  @TempDir Path directory;
  private ArchivedCluster node;
  private final Random random = new Random(Long.getLong("seed", 50));

  @BeforeEach
  void start() throws Exception {
    node = new ArchivedCluster(directory, 1, BACKLOG_BYTES);
    node.create(CHAT);
    node.append(CHAT, "a", "first");
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void aTargetThatIsAwayCostsAGapAndNoWrite() throws Exception {
    node.create("quiet");
    node.append("quiet", "a", "only");
    node.startArchive(100);
    soon().until(() -> node.backupsWanted.get() > 0);
    node.backUp(() -> {});
    long before = node.awaitArchived();

    Path away = takeTargetAway();
    // Twice what the log may hold: each append is acknowledged only if the hold lets go.
    fill("bulk", 2 * BACKLOG_BYTES, 256 << 10);
    long during = node.now();
    node.backupsWanted.set(0);
    Files.delete(node.target);
    Files.move(away, node.target);

    ArchiveStatus status = soon().until(node::status, ArchiveStatus::needsBase);
    assertThat(status.gaps()).isEqualTo(1);
    assertThat(node.backupsWanted).hasPositiveValue();
    long after = node.backUp(() -> node.append(CHAT, "a", "during the new backup"));
    soon().until(() -> !node.status().needsBase());
    node.append(CHAT, "a", "last");
    long end = node.awaitArchived();

    node.assertReplays(CHAT, before);
    node.assertReplays(CHAT, end);
    node.assertReplays("quiet", during);
    assertThatThrownBy(() -> node.replayed(CHAT, during))
        .isInstanceOf(NotCoveredException.class)
        .hasMessageContainingAll(
            "store chat", "gap: partition", "any time from " + Instant.ofEpochMilli(after));
  }

  @Test
  void aShortOutageAndARestartCostNothing() throws Exception {
    node.backUp(() -> {});
    node.startArchive(100);
    node.awaitArchived();

    Path away = takeTargetAway();
    fill("bulk", BACKLOG_BYTES / 8, 256 << 10);
    node.split(CHAT, "c");
    Files.delete(node.target);
    Files.move(away, node.target);
    node.awaitArchived();
    node.stopArchive();
    node.append(CHAT, "z", "before the restart");
    node.cluster.stop(0);
    node.cluster.start(0);
    node.startArchive(100);

    node.assertReplays(CHAT, node.awaitArchived());
    assertThat(node.status().gaps()).isZero();
  }

  /** As when a disk is unmounted for a while, and the node sees the empty folder below it. */
  @Test
  void aTargetThatComesBackIsContinuedWhereItWasLeft() throws Exception {
    node.backUp(() -> {});
    node.startArchive(100);
    node.append(CHAT, "a", "before");
    long before = node.awaitArchived();

    Path disk = node.betweenRounds(() -> Files.move(node.target, node.newPath()));
    soon().until(() -> node.backupsWanted.get() > 0);
    node.backUp(() -> node.append(CHAT, "a", "to the other folder"));
    node.awaitArchived();
    node.betweenRounds(
        () -> {
          Files.move(node.target, node.newPath());
          return Files.move(disk, node.target);
        });
    node.append(CHAT, "a", "after");
    long end = node.awaitArchived();

    node.assertReplays(CHAT, before);
    node.assertReplays(CHAT, end);
  }

  @Test
  void damagedProgressIsReplacedAlsoAfterARestart() throws Exception {
    Path progress = node.target.resolve("archive/progress");
    node.backUp(() -> {});
    node.startArchive(100);
    node.append(CHAT, "a", "second");
    long early = node.awaitArchived();
    node.backUp(() -> {});
    node.betweenRounds(() -> Files.writeString(progress, "damaged"));
    node.awaitArchived();
    node.assertReplays(CHAT, early);

    node.stopArchive();
    Files.writeString(progress, "damaged");
    node.append(CHAT, "a", "third");
    node.startArchive(100);
    soon().until(node::status, s -> s.completeThroughMillis() > 0 || !s.failure().isEmpty());
    assertThat(node.status().failure()).doesNotContain("damaged");
    node.assertReplays(CHAT, node.awaitArchived());
  }

  @Test
  void aRecoveredStoreGetsANewBackupOnlyIfTheNewestLacksIt() throws Exception {
    node.backUp(() -> {});
    node.startArchive(100);
    dropAndRecover(() -> {});
    node.append(CHAT, "a", "after the first recovery");
    long first = node.awaitArchived();
    assertThat(node.status().gaps()).isZero();

    // A backup would follow a store that was just dropped from its first partition on.
    node.split(CHAT, "m");
    soon().until(() -> node.store(CHAT).allPartitions().count() == 2);
    dropAndRecover(() -> node.backUp(() -> {}));
    node.append(CHAT, "a", "after the second recovery");
    node.awaitArchived();
    assertThat(node.status().needsBase()).as("a prune may delete its only backup").isTrue();
    node.backUp(() -> {});
    soon().until(() -> !node.status().needsBase());
    node.append(CHAT, "a", "last");

    node.assertReplays(CHAT, node.awaitArchived());
    node.assertReplays(CHAT, first);
  }

  @Test
  void aStoreThatIsRecoveredWhileABackupLeavesItOutGetsANewBackup() throws Exception {
    node.split(CHAT, "m");
    soon().until(() -> node.store(CHAT).allPartitions().count() == 2);
    node.backUp(() -> {});
    node.startArchive(100);
    long beforeDrop = node.awaitArchived();
    RecoverStore recovery = drop();

    node.backUp(
        () -> {},
        () -> {
          applied(() -> node.host().controller().recoverStore(recovery).get());
          node.append(CHAT, "a", "after the recovery");
          node.awaitArchived();
        });

    node.awaitArchived();
    assertThat(node.status().needsBase()).as("a prune may delete its only backup").isTrue();
    node.backUp(() -> {});
    soon().until(() -> !node.status().needsBase());
    node.append(CHAT, "a", "last");
    node.assertReplays(CHAT, node.awaitArchived());
    node.assertReplays(CHAT, beforeDrop);
  }

  @Test
  void thePlanOfAStoreThatIsOnlyInTheLogHasItsSize() throws Exception {
    node.backUp(() -> {});
    node.startArchive(100);
    node.create("new");
    node.append("new", "a", "x".repeat(50_000));
    long time = node.awaitArchived();
    node.awaitArchived();
    node.append("new", "a", "x".repeat(50_000));
    node.awaitArchived();

    try (Repository repository = node.open();
        Replay replay = node.replay(repository, OptionalLong.of(time))) {
      Replay.Part part = replay.plan(node.store("new").storeId()).parts().getFirst();
      assertThat(part.bytes()).isZero();
      assertThat(part.logBytes()).isBetween(50_000L, 52_000L);
    }
  }

  private void dropAndRecover(ArchivedCluster.Meanwhile whileDropped) throws Exception {
    RecoverStore recovery = drop();
    whileDropped.run();
    applied(() -> node.host().controller().recoverStore(recovery).get());
  }

  /** Returns the request that undoes it. */
  private RecoverStore drop() {
    RecoverStore recovery =
        RecoverStore.newBuilder().setStoreId(node.store(CHAT).storeId()).build();
    var drop = HostFixture.dropping(CHAT).toBuilder().setRequestId("drop " + node.now()).build();
    applied(() -> node.host().controller().dropStore(drop).get());
    node.awaitArchived();
    return recovery;
  }

  @Test
  void muchLogIsArchivedBeforeTheInterval() throws Exception {
    node.backUp(() -> {});
    long begin = node.now();
    node.startArchive(3_600_000);
    soon().until(() -> node.status().completeThroughMillis() >= begin);
    long idle = node.now();

    fill("bulk", 9 << 20, 256 << 10);

    soon().until(() -> node.status().completeThroughMillis() >= idle);
  }

  @Test
  void aNodeThatWasPutBackBeginsAnotherHistory() throws Exception {
    node.backUp(() -> {});
    node.cluster.stop(0);
    Path copy = copyOf(node.cluster.data(0));
    node.cluster.start(0);
    node.startArchive(100);
    fill("lost", 20_000, 1_000);
    long before = node.awaitArchived();
    node.stopArchive();
    node.cluster.stop(0);
    Files.move(node.cluster.data(0), node.newPath());
    Files.move(copy, node.cluster.data(0));
    node.cluster.start(0);

    node.startArchive(100);
    soon().until(() -> node.status().needsBase());
    node.backUp(() -> node.append(CHAT, "new", "during the backup"));
    soon().until(() -> !node.status().needsBase());
    node.append(CHAT, "new", "after it");
    long end = node.awaitArchived();

    node.assertReplays(CHAT, before);
    Map<String, List<String>> expected = node.model(CHAT, end);
    expected.keySet().removeIf(timeline -> timeline.startsWith("lost"));
    assertThat(node.replayed(CHAT, end)).isEqualTo(expected);
  }

  @Test
  void noDamagedOrMissingObjectIsUsed() throws Exception {
    node.backUp(() -> {});
    node.startArchive(3_600_000);
    node.split(CHAT, "m");
    node.append(CHAT, "b", "between the splits");
    node.split(CHAT, "f");
    node.append(CHAT, "z", "last");
    long end = node.now();
    node.stopArchive();
    Map<String, List<String>> expected = node.model(CHAT, end);

    Set<String> refusedKinds = new HashSet<>();
    for (Path object : objects()) {
      byte[] sound = Files.readAllBytes(object);
      byte[] damaged = sound.clone();
      damaged[random.nextInt(damaged.length)] ^= (byte) (1 << random.nextInt(8));
      Files.write(object, damaged);
      if (isRefused(end, expected)) {
        refusedKinds.add(node.target.relativize(object).getName(0).toString());
      }
      Files.delete(object);
      var _ = isRefused(end, expected);
      Files.write(object, sound);
    }

    assertThat(refusedKinds).contains("backups", "tables", "log", "lineage", "archive");
    assertThat(isRefused(end, expected)).isFalse();
    Path work = node.newPath();
    try (Repository repository = node.open()) {
      assertThat(Drill.run(repository, new RealFileSystem(), work).stores())
          .containsExactly(new Drill.Store(CHAT, 3, 3));
    }
    assertThat(work).doesNotExist();
  }

  @Test
  void verifyNamesMissingLogOfAStoreThatNoBackupHasYet() throws Exception {
    node.backUp(() -> {});
    node.startArchive(100);
    node.create("late");
    node.append("late", "a", "only in the log");
    node.awaitArchived();
    node.stopArchive();
    String log = "log/" + node.store("late").partitions().getFirst().partitionId();

    try (Repository repository = node.open()) {
      assertThat(Verification.run(repository, ProgressListener.NONE).problems()).isEmpty();
      Files.move(node.target.resolve(log), node.newPath());
      assertThat(Verification.run(repository, ProgressListener.NONE).problems())
          .extracting(Verification.Problem::object)
          .containsExactly(log);
    }
  }

  @Test
  void oneTimelineIsMadeOfItsOwnBlocks() throws Exception {
    fill("t", 16 << 20, 16 << 10);
    node.compactsSnapshots = true;
    node.backUp(() -> {});
    node.startArchive(3_600_000);
    node.split(CHAT, "t0400");
    node.append(CHAT, "t0500", "after the backup");
    node.append(CHAT, "t0501", "a neighbour");
    long end = node.now();
    node.stopArchive();
    AtomicLong fetched = new AtomicLong();

    try (Repository repository = Repository.open(counting(fetched), null, null);
        Replay replay = node.replay(repository, OptionalLong.of(end))) {
      Replay.Part part = replay.plan(node.store(CHAT).storeId()).parts().getLast();
      List<KeyRange> one = List.of(new KeyRange(bytes("t0500"), bytes("t0501")));
      Path made = replay.make(part, one);

      assertThat(node.content(made))
          .isEqualTo(Map.of("t0500", node.model(CHAT, end).get("t0500")))
          .allSatisfy((_, rows) -> assertThat(rows).hasSize(2));
      List<SnapshotFile> tables = replay.backup().getPartitions(1).getFilesList();
      long largest = tables.stream().mapToLong(SnapshotFile::getSize).max().orElseThrow();
      assertThat(fetched.get()).isLessThan(largest / 10);
    }
  }

  /** A replay fails with a text for users, or gives the right content. */
  private boolean isRefused(long timeMillis, Map<String, List<String>> expected)
      throws IOException {
    try {
      assertThat(node.replayed(CHAT, timeMillis)).isEqualTo(expected);
      return false;
    } catch (TargetException | NotCoveredException e) {
      assertThat(e).hasMessageContaining(node.target.toString());
      return true;
    }
  }

  /** One row each to timelines with rising names. */
  private void fill(String prefix, long bytes, int rowBytes) {
    byte[] noise = new byte[rowBytes / 4 * 3];
    for (int i = 0; i < bytes / rowBytes; i++) {
      random.nextBytes(noise);
      node.append(CHAT, prefix + "%04d".formatted(i), Base64.getEncoder().encodeToString(noise));
    }
  }

  /** Leaves a file in its place, and returns where the folder is now. */
  private Path takeTargetAway() throws IOException {
    node.stopArchive();
    Path away = Files.move(node.target, node.newPath());
    Files.createFile(node.target);
    node.startArchive(100);
    soon().until(() -> node.status().failure().contains(node.target.toString()));
    return away;
  }

  private List<Path> objects() throws IOException {
    try (Stream<Path> all = Files.walk(node.target)) {
      return all.filter(Files::isRegularFile).sorted(Comparator.naturalOrder()).toList();
    }
  }

  private Path copyOf(Path tree) throws IOException {
    Path copy = node.newPath();
    try (Stream<Path> all = Files.walk(tree)) {
      for (Path path : all.toList()) {
        Files.copy(path, copy.resolve(tree.relativize(path)));
      }
    }
    return copy;
  }

  /** The target, counting the bytes that are read of it. */
  private ObjectStore counting(AtomicLong bytes) throws IOException {
    ObjectStore store = ObjectStore.of(node.target.toString(), TargetSettings.DEFAULTS);
    return (ObjectStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {ObjectStore.class},
            (_, method, arguments) -> {
              Object result = method.invoke(store, arguments);
              if (!(result instanceof InputStream stream)) {
                return result;
              }
              try (stream) {
                byte[] content = stream.readAllBytes();
                bytes.addAndGet(content.length);
                return new ByteArrayInputStream(content);
              }
            });
  }
}
