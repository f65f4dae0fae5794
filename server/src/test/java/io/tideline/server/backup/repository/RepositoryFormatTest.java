package io.tideline.server.backup.repository;

import static io.tideline.server.backup.repository.SampleBackups.START;
import static io.tideline.server.backup.repository.SampleBackups.lineage;
import static io.tideline.server.backup.repository.SampleBackups.manifest;
import static io.tideline.server.backup.repository.SampleBackups.partition;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.testing.Golden;
import io.tideline.proto.internal.v1.ArchiveProgress;
import io.tideline.proto.internal.v1.PartitionBackup;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Pins the names and bytes of a repository with one object of each kind. */
final class RepositoryFormatTest extends RepositoryFixture {
  private static final ArchiveProgress PROGRESS =
      ArchiveProgress.newBuilder().setCompleteThroughMs(START + 9).build();

  @Test
  void aPlainRepositoryHasTheGoldenBytes() throws IOException {
    create(false);
    fill(20);

    Golden.assertSame("repository-v1", packed());
  }

  /** Salts are random, so it is reading that must stay. Its table has two chunks. */
  @Test
  void theGoldenEncryptedRepositoryIsRead() throws IOException {
    create(true);
    int tableBytes = ObjectFormat.CHUNK_BYTES + 1;
    PartitionBackup partition = fill(tableBytes);
    Path golden = directory.resolve("golden");
    unpack(Golden.read("repository-encrypted-v1", packed()), golden);

    try (Repository read = Repository.open(golden.toString(), settings(true))) {
      assertThat(read.clusterId()).isEqualTo(SampleBackups.CLUSTER);
      assertThat(read.backups()).containsExactly(manifest(START, partition));
      assertThat(read.tables().ranges(partition.getFiles(0)).read(0, tableBytes))
          .isEqualTo(SampleBackups.content(1, tableBytes));
      ChunkInfo chunk = repository.log().chunks(3).getFirst();
      assertThat(read.log().chunks(3)).containsExactly(chunk);
      assertThat(read.log().get(chunk)).isEqualTo(repository.log().get(chunk));
      assertThat(read.log().lineages()).containsExactly(lineage(3, 1L, 2L));
      assertThat(read.log().progress()).contains(PROGRESS);
      assertThat(read.erasure("one")).asString(UTF_8).isEqualTo("hi");
    }
  }

  private PartitionBackup fill(int tableBytes) throws IOException {
    PartitionBackup partition = partition(lineage(3, 1L, 2L), 4, 6, samples.table(1, tableBytes));
    samples.chunk(3, 5, 6);
    samples.backup(START, partition);
    repository.log().putLineage(partition.getLineage());
    repository.log().putProgress(PROGRESS);
    repository.putErasure("one", "hi".getBytes(UTF_8));
    return partition;
  }

  private byte[] packed() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    for (String name : names()) {
      byte[] object = Files.readAllBytes(folder().resolve(name));
      out.writeUTF(name);
      out.writeInt(object.length);
      out.write(object);
    }
    return bytes.toByteArray();
  }

  private static void unpack(byte[] packed, Path folder) throws IOException {
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(packed));
    while (in.available() > 0) {
      Path file = folder.resolve(in.readUTF());
      Files.createDirectories(file.getParent());
      Files.write(file, in.readNBytes(in.readInt()));
    }
  }
}
