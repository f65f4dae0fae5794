package io.tideline.server.backup.repository;

import static io.tideline.server.backup.repository.SampleBackups.DAY;
import static io.tideline.server.backup.repository.SampleBackups.START;
import static io.tideline.server.backup.repository.SampleBackups.lineage;
import static io.tideline.server.backup.repository.SampleBackups.manifest;
import static io.tideline.server.backup.repository.SampleBackups.partition;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.server.backup.repository.Prune.Choice;
import io.tideline.server.backup.storage.TargetException.Kind;
import io.tideline.server.clock.MonotonicClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PruneTest extends RepositoryFixture {
  private static final Choice NEWEST = Choice.keeping(1, Long.MAX_VALUE);
  private static final Choice ALL = Choice.keeping(0, Long.MAX_VALUE);

  private List<String> ids;

  @BeforeEach
  void fill() throws IOException {
    create(false);
    ids = samples.three();
  }

  @ParameterizedTest
  @CsvSource({"0, 4, 21", "1, 3, 11", "2, 3, 11"})
  void anyBackupCanGoAndTheOthersVerify(int which, int tablesLeft, long firstIndexLeft)
      throws IOException {
    Prune.Result result = prune(Choice.deleting(Set.of(ids.get(which))));

    assertThat(result.deleted()).containsExactly(ids.get(which));
    assertThat(repository.backupIds()).hasSize(2).isEqualTo(result.kept());
    assertThat(problems()).isEmpty();
    assertThat(names()).filteredOn(name -> name.startsWith("tables/")).hasSize(tablesLeft);
    assertThat(repository.log().chunks(1).getFirst().firstIndex()).isEqualTo(firstIndexLeft);
    assertThat(ArchivedLog.reach(repository.log().chunks(1), firstIndexLeft - 1)).isEqualTo(40);
  }

  @Test
  void aBackupStaysIfEitherRuleKeepsItAndADryRunChangesNothing() throws IOException {
    List<String> before = names();

    assertThat(dryRun(ALL).kept()).isEqualTo(ids);
    assertThat(dryRun(Choice.keeping(2, START + 9 * DAY)).kept()).isEqualTo(ids.subList(1, 3));
    assertThat(dryRun(Choice.keeping(1, START + DAY)).kept()).isEqualTo(ids.subList(1, 3));
    assertThat(dryRun(Choice.keeping(0, START + 9 * DAY)).kept()).containsExactly(ids.getLast());
    Prune.Result told = dryRun(NEWEST);

    assertThat(names()).isEqualTo(before);
    assertThat(prune(NEWEST)).isEqualTo(told);
  }

  @Test
  void theLastUsableBackupStays() throws IOException {
    List<String> before = names();
    assertFails(Kind.INVALID, () -> prune(Choice.deleting(Set.copyOf(ids))))
        .hasMessageContaining("last usable backup");
    assertFails(Kind.MISSING, () -> prune(Choice.deleting(Set.of(ids.getFirst(), "../typo"))));
    assertThat(names()).isEqualTo(before);

    Files.delete(folder().resolve(Layout.table(samples.table(4))));
    assertFails(Kind.INVALID, () -> prune(Choice.deleting(Set.copyOf(ids.subList(0, 2)))));
    assertThat(prune(NEWEST).kept()).isEqualTo(ids.subList(1, 3));
  }

  @Test
  void nothingIsSweptWhileAManifestCannotBeRead() throws IOException {
    flip(Layout.backup(ids.get(1)), 99);

    Prune.Result blind = prune(NEWEST);
    assertThat(blind.kept()).isEqualTo(ids.subList(1, 3));
    assertThat(blind.sweptObjects()).isZero();
    assertThat(blind.whyNotSwept()).contains(ids.get(1));

    assertThat(prune(Choice.deleting(Set.of(ids.get(1)))).sweptObjects()).isEqualTo(6);
    assertThat(problems()).isEmpty();
  }

  @Test
  void aRunningBackupKeepsWhatItHasSentAndWhatItReuses() throws IOException {
    try (Lease lease = repository.lease(Lease.Purpose.BACKUP, MonotonicClock.SYSTEM)) {
      SnapshotFile reused = samples.table(3);
      SnapshotFile sent = samples.table(5);

      Prune.Result beside = prune(NEWEST);
      assertThat(beside.deleted()).isEqualTo(ids.subList(0, 2));
      assertThat(beside.whyNotSwept()).contains("is running");

      repository.putBackup(
          manifest(START + 3 * DAY, partition(lineage(1), 25, 40, reused, sent)), lease);
    }

    assertThat(prune(ALL).sweptObjects()).isEqualTo(4);
    assertThat(problems()).isEmpty();
  }

  @Test
  void aBackupWaitsForARunningPruneAndASecondPruneIsRefused() throws Exception {
    FutureTask<Lease> backup =
        new FutureTask<>(() -> repository.lease(Lease.Purpose.BACKUP, MonotonicClock.SYSTEM));
    try (Lease _ = Lease.announce(repository.store(), MonotonicClock.SYSTEM, Lease.Purpose.PRUNE)) {
      assertFails(Kind.UNAVAILABLE, () -> prune(NEWEST)).hasMessageContaining("another prune");
      Thread waiting = Thread.ofPlatform().name("backup").start(backup);
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> waiting.getState() == Thread.State.TIMED_WAITING);
      assertThat(backup).isNotDone();
    }
    backup.get().close();
  }

  @Test
  void whatAKilledBackupLeftGoesOnceItsLeaseHasLapsedAndOtherFilesStay() throws IOException {
    repository.putErasure("one", new byte[] {1});
    Files.writeString(folder().resolve("tables/notes.txt"), "mine");
    List<String> before = names();
    samples.table(5);
    Path lease = Files.createFile(folder().resolve("leases/backup-killed"));
    Path upload = Files.createFile(folder().resolve(".upload-killed"));
    assertThat(prune(ALL).sweptObjects()).isZero();

    Files.setLastModifiedTime(lease, FileTime.fromMillis(0));
    Files.setLastModifiedTime(upload, FileTime.fromMillis(0));

    assertThat(prune(ALL).sweptObjects()).isOne();
    assertThat(names()).isEqualTo(before);
  }

  @Test
  void theLogOfPartitionsThatHadEndedGoesAndThatOfLaterOnesStays() throws IOException {
    // 1 was split into 2 and 3, and 3 later into 4. The store of 7 was gone, that of 8 is new.
    long time = START + 3 * DAY;
    repository.log().putLineage(lineage(4, 3L));
    SnapshotFile table = samples.table(1);
    samples.backup(
        time, partition(lineage(2, 1L), 5, 5, table), partition(lineage(3, 1L), 5, 5, table));
    samples.chunk(2, 1, 5);
    List<ChunkInfo> needed =
        List.of(samples.chunk(2, 4, 9), samples.chunk(4, 1, 2), samples.chunk(8, 1, 2));
    for (ChunkInfo chunk : List.of(needed.get(1), samples.chunk(7, 1, 2))) {
      Files.setLastModifiedTime(folder().resolve(Layout.chunk(chunk)), FileTime.fromMillis(START));
    }
    Files.setLastModifiedTime(
        folder().resolve(Layout.chunk(needed.get(2))), FileTime.fromMillis(time));

    prune(Choice.keeping(2, Long.MAX_VALUE));
    assertThat(repository.log().chunks(1)).hasSize(2);
    assertThat(repository.log().chunks(2)).hasSize(2);

    prune(NEWEST);
    assertThat(repository.log().partitionIds()).containsExactly(2L, 4L, 8L);
    for (ChunkInfo chunk : needed) {
      assertThat(repository.log().chunks(chunk.partitionId())).containsExactly(chunk);
    }
    assertThat(folder().resolve("log/1")).doesNotExist();
  }

  private Prune.Result prune(Choice choice) throws IOException {
    return SampleBackups.prune(repository, choice);
  }

  private Prune.Result dryRun(Choice choice) throws IOException {
    return Prune.run(repository, choice, true, MonotonicClock.SYSTEM, ProgressListener.NONE);
  }
}
