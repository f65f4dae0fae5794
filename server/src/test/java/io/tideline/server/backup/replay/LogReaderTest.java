package io.tideline.server.backup.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.proto.internal.v1.ArchivedEntry;
import io.tideline.proto.internal.v1.LogChunk;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.repository.RequestsInFlight;
import io.tideline.server.backup.repository.SampleBackups;
import io.tideline.server.backup.storage.TargetSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LogReaderTest {
  @TempDir private Path folder;

  @Test
  void manyChunksAreReadAtOnceAndReturnedInOrder() throws IOException {
    RequestsInFlight reads = new RequestsInFlight("read", "log/", 64);
    try (Repository repository = reads.of(withChunks(80));
        LogReader log = new LogReader(repository, 1, 0, 80, 0)) {
      for (long index = 1; index <= 80; index++) {
        assertThat(log.next().getIndex()).isEqualTo(index);
      }
      assertThat(log.next()).isNull();
    }
    assertThat(reads.most()).isEqualTo(64);
  }

  @Test
  void damageAndHolesDoNotHarmTheEntriesBeforeThem() throws IOException {
    try (Repository repository = withChunks(3)) {
      Path second = Files.writeString(folder.resolve("log/1/2-2-0-0"), "no chunk");
      assertSecondEntryFails(repository, "is damaged");
      Files.delete(second);
      assertSecondEntryFails(repository, "lacks entry 2");
    }
  }

  private static void assertSecondEntryFails(Repository repository, String why) throws IOException {
    try (LogReader log = new LogReader(repository, 1, 0, 3, 0)) {
      assertThat(log.next().getIndex()).isOne();
      assertThatThrownBy(log::next).hasMessageContaining(why);
    }
  }

  private Repository withChunks(int count) throws IOException {
    Repository repository =
        Repository.openOrCreate(folder.toString(), TargetSettings.DEFAULTS, SampleBackups.CLUSTER);
    for (long index = 1; index <= count; index++) {
      LogChunk chunk =
          LogChunk.newBuilder()
              .setPartitionId(1)
              .setFirstIndex(index)
              .setLastIndex(index)
              .addEntries(ArchivedEntry.newBuilder().setIndex(index))
              .build();
      repository.log().put(chunk);
    }
    return repository;
  }
}
