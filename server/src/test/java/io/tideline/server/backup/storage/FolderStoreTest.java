package io.tideline.server.backup.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.lsm.testing.DelegatingFileSystem;
import io.tideline.lsm.testing.FaultFileSystem;
import io.tideline.lsm.testing.FaultRule;
import io.tideline.lsm.testing.FaultRule.Fault;
import io.tideline.lsm.testing.FaultRule.Operation;
import io.tideline.server.backup.storage.TargetException.Kind;
import io.tideline.server.clock.MonotonicClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FolderStoreTest extends ObjectStoreContract {
  @TempDir Path root;

  private final FaultFileSystem disk = new FaultFileSystem(new RealFileSystem(), 1);
  private final AtomicLong nowMillis = new AtomicLong();
  private final MonotonicClock clock = nowMillis::get;

  @Override
  ObjectStore store() {
    return new FolderStore(disk, root, clock);
  }

  @Test
  void contentAndFoldersAreDurableBeforeACommitReturns() throws IOException {
    List<String> steps = new ArrayList<>();

    put(new FolderStore(watched(steps), root, clock), "log/7/1", bytes(3));

    assertThat(steps).containsExactly("force", "sync /", "sync /log", "rename", "sync /log/7");
  }

  @Test
  void anUploadSyncsAfterEachPauseAndElseEveryFourMebibytes() throws IOException {
    List<String> steps = new ArrayList<>();
    byte[] chunk = bytes(64 << 10);
    try (ObjectStore.Upload upload =
        new FolderStore(watched(steps), root, clock).upload("table", 131L * chunk.length)) {
      for (int i = 0; i < 128; i++) {
        upload.write(chunk, 0, chunk.length);
      }
      assertThat(steps).containsExactly("force", "force");

      for (int i = 0; i < 3; i++) {
        nowMillis.addAndGet(4);
        upload.write(chunk, 0, chunk.length);
      }
      assertThat(steps).hasSize(5).containsOnly("force");
    }
  }

  private FileSystem watched(List<String> steps) {
    return new DelegatingFileSystem() {
      @Override
      protected FileSystem delegate() {
        return disk;
      }

      @Override
      public StorageFile open(Path path, Mode mode) throws IOException {
        return new DelegatingFile(super.open(path, mode)) {
          @Override
          public void force() throws IOException {
            steps.add("force");
            super.force();
          }
        };
      }

      @Override
      public void rename(Path from, Path to) throws IOException {
        steps.add("rename");
        super.rename(from, to);
      }

      @Override
      public void syncDirectory(Path directory) throws IOException {
        steps.add("sync /" + root.relativize(directory));
        super.syncDirectory(directory);
      }
    };
  }

  @Test
  void aFullDiskIsNamedAndKeepsTheOldObject() throws IOException {
    put(store(), "object", bytes(3));
    for (Operation full :
        List.of(Operation.OPEN, Operation.WRITE, Operation.FORCE, Operation.RENAME)) {
      disk.arm(FaultRule.nth(1, Fault.SHORT_WRITE_NO_SPACE, Set.of(full)));

      assertFails(Kind.FULL, () -> put(store(), "object", bytes(9_000)))
          .hasMessageContainingAll(root + "/object", "the disk is full", "backup prune");

      disk.disarm();
      assertThat(disk.list(root)).containsExactly("object");
      assertThat(get(store(), "object", 0, Long.MAX_VALUE)).isEqualTo(bytes(3));
    }
  }

  @Test
  void aFolderThatIsGoneIsNeitherEmptyNorMadeAgain() throws IOException {
    Path folder = root.resolve("backups");
    ObjectStore store = ObjectStore.of(folder.toString(), TargetSettings.DEFAULTS);
    store.create();
    assertThat(Files.getPosixFilePermissions(folder))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    Files.delete(folder);

    assertFails(Kind.MISSING, () -> put(store, "a/b", bytes(1))).hasMessageContaining("mount");
    assertFails(Kind.MISSING, () -> store.list("a"));
    assertFails(Kind.MISSING, () -> new FolderStore(disk, folder.resolve("below"), clock).create())
        .hasMessageContaining(folder + " does not exist");
    assertThat(folder).doesNotExist();

    Files.createFile(folder);
    assertFails(Kind.INVALID, store::create).hasMessageContaining("is a file");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "s3:/bucket",
        "s3:bucket",
        "s3://",
        "gs://bucket",
        "s3://b1/../x",
        "s3://id:secret@b1"
      })
  void aMistypedUrlIsNoFolder(String target) {
    assertFails(Kind.INVALID, () -> ObjectStore.of(target, TargetSettings.DEFAULTS))
        .hasMessageContaining("must be a folder or s3://BUCKET[/PREFIX]")
        .hasMessageNotContaining("secret");
  }
}
