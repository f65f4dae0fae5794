package io.tideline.server.backup.repository;

import static io.tideline.server.backup.repository.SampleBackups.START;
import static io.tideline.server.backup.repository.SampleBackups.lineage;
import static io.tideline.server.backup.repository.SampleBackups.manifest;
import static io.tideline.server.backup.repository.SampleBackups.partition;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.tideline.proto.internal.v1.ArchiveProgress;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.LogCursor;
import io.tideline.proto.internal.v1.PartitionLineage;
import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.server.backup.repository.Verification.Problem;
import io.tideline.server.backup.storage.TargetException.Kind;
import io.tideline.server.clock.MonotonicClock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class VerificationTest extends RepositoryFixture {

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFlippedBitInAnyObjectIsNamed(boolean isEncrypted) throws IOException {
    create(isEncrypted);
    samples.three();
    samples.table(99);
    repository.log().putLineage(lineage(1));
    repository.log().putProgress(ArchiveProgress.newBuilder().setCompleteThroughMs(1).build());
    repository.putErasure("one", new byte[] {1});
    assertThat(problems()).isEmpty();

    Random random = new Random(1);
    List<String> names = names().stream().filter(name -> !name.equals(Layout.MARKER)).toList();
    assertThat(Verification.run(repository, ProgressListener.NONE).objects())
        .isEqualTo(names.size());
    for (String name : names) {
      int bit = random.nextInt(8 * (int) Files.size(folder().resolve(name)));
      flip(name, bit);
      assertThat(problems()).as("bit %d", bit).map(Problem::object).containsExactly(name);
      flip(name, bit);
    }
  }

  @Test
  void eachProblemNamesTheBackupsThatSuffer() throws IOException {
    create(false);
    List<String> ids = samples.three();
    String damagedTable = Layout.table(samples.table(2));
    String missingTable = Layout.table(samples.table(4));
    String damagedChunk = Layout.chunk(samples.chunk(1, 11, 15));
    flip(damagedTable, 99);
    flip(damagedChunk, 99);
    Files.delete(folder().resolve(missingTable));
    Files.delete(folder().resolve(Layout.chunk(samples.chunk(1, 21, 25))));

    assertThat(problems())
        .map(Problem::object, Problem::kind, Problem::backups)
        .containsExactlyInAnyOrder(
            tuple(damagedTable, Kind.DAMAGED, ids.subList(0, 2)),
            tuple(missingTable, Kind.MISSING, List.of(ids.get(2))),
            tuple(damagedChunk, Kind.DAMAGED, List.of(ids.get(0))),
            tuple("log/1", Kind.MISSING, List.of(ids.get(1))));
  }

  @Test
  void aHoleInTheArchiveIsNamed() throws IOException {
    create(false);
    samples.three();
    repository
        .log()
        .putProgress(
            ArchiveProgress.newBuilder()
                .setCompleteThroughMs(START + 3 * SampleBackups.DAY)
                .addCursors(LogCursor.newBuilder().setLineage(lineage(1)).setIndex(40))
                .build());
    assertThat(problems()).isEmpty();
    Files.delete(folder().resolve(Layout.chunk(samples.chunk(1, 36, 40))));

    assertThat(problems())
        .map(Problem::message, Problem::backups)
        .containsExactly(tuple(folder() + "/log/1 lacks entry 36", List.of()));
  }

  @Test
  void theLogIsFollowedThroughSplits() throws IOException {
    create(false);
    PartitionLineage middle = lineage(2, 1L).toBuilder().addParentEndIndexes(12).build();
    PartitionLineage last = lineage(3, 2L).toBuilder().addParentEndIndexes(4).build();
    BackupManifest backup =
        manifest(START, partition(lineage(1), 10, 10, samples.table(1))).toBuilder()
            .addLogEnds(LogCursor.newBuilder().setLineage(last).setIndex(2))
            .build();
    try (Lease lease = repository.lease(Lease.Purpose.BACKUP, MonotonicClock.SYSTEM)) {
      repository.putBackup(backup, lease);
    }
    samples.chunk(3, 1, 2);
    assertThat(problems()).map(Problem::object).containsExactly("lineage/2");

    repository.log().putLineage(middle);
    assertThat(problems()).map(Problem::object).containsExactly("log/1", "log/2");

    samples.chunk(1, 11, 12);
    samples.chunk(2, 1, 4);
    assertThat(problems()).isEmpty();
  }

  @Test
  void aDiscardedTableIsSentAgainAndMendsOlderBackups() throws IOException {
    create(false);
    samples.three();
    String table = Layout.table(samples.table(1));
    flip(table, 99);

    Verification.Result result = Verification.run(repository, ProgressListener.NONE);
    assertThat(Verification.discardDamagedTables(repository, result)).containsExactly(table);
    samples.table(1);

    assertThat(problems()).isEmpty();
  }

  @Test
  void aMarkedTableIsNotReusedUntilItIsIntactAgain() throws IOException {
    create(false);
    samples.three();
    SnapshotFile table = samples.table(1);
    flip(Layout.table(table), 99);

    assertThat(verifyAndMark()).isEqualTo(1);
    assertThat(repository.tables().present()).rejects(table);
    // Backup targets have this name.
    assertThat(names()).contains(Layout.table(table), "damaged/" + Layout.table(table));

    flip(Layout.table(table), 99);
    assertThat(verifyAndMark()).isZero();
    assertThat(repository.tables().present()).accepts(table);
  }

  private int verifyAndMark() throws IOException {
    return Verification.markDamaged(
        repository,
        Verification.marked(repository),
        Verification.run(repository, ProgressListener.NONE));
  }

  @Test
  void whatAPruneRemovesMeanwhileIsNoProblem() throws IOException {
    create(false);
    List<String> ids = samples.three();

    Verification.Result result =
        Verification.run(
            repository,
            (_, _) -> {
              try {
                SampleBackups.prune(repository, Prune.Choice.keeping(1, Long.MAX_VALUE));
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            });

    assertThat(repository.backupIds()).containsExactly(ids.getLast());
    assertThat(result.problems()).isEmpty();
  }
}
