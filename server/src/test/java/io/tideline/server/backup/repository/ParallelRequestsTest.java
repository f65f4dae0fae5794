package io.tideline.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** A distant target answers slowly, so many requests must be in flight, but not all. */
final class ParallelRequestsTest extends RepositoryFixture {

  @Test
  void aPruneDeletesManyObjectsAtOnce() throws IOException {
    fill();
    RequestsInFlight deletions = new RequestsInFlight("delete", "log/", 64);

    Prune.Result result =
        SampleBackups.prune(deletions.of(repository), Prune.Choice.keeping(1, Long.MAX_VALUE));

    assertThat(deletions.most()).isEqualTo(64);
    assertThat(result.sweptObjects()).isEqualTo(80);
    assertThat(repository.log().partitionIds()).isEmpty();
  }

  @Test
  void aVerificationReadsManyObjectsAtOnce() throws IOException {
    fill();
    RequestsInFlight reads = new RequestsInFlight("read", "log/", 64);

    assertThat(Verification.run(reads.of(repository), ProgressListener.NONE).problems()).isEmpty();
    assertThat(reads.most()).isEqualTo(64);
  }

  @Test
  void largeObjectsAreNotReadFarAhead() throws IOException {
    long half = ReadAhead.BYTES_MAX / 2;
    List<Long> read = new CopyOnWriteArrayList<>();
    try (ReadAhead<Long, Boolean> objects =
        new ReadAhead<>(List.of(3 * half, half, half - 1, 2L), size -> size, read::add)) {
      objects.next();
      assertThat(read).containsExactly(3 * half);
      objects.next();
    }
    assertThat(read).containsExactlyInAnyOrder(3 * half, half, half - 1);
  }

  /** A backup, and 80 chunks that it does not need. */
  private void fill() throws IOException {
    create(false);
    for (long index = 1; index <= 80; index++) {
      samples.chunk(1, index, index);
    }
    samples.backup(
        SampleBackups.START,
        SampleBackups.partition(SampleBackups.lineage(1), 80, 80, samples.table(1)));
  }
}
