package io.tideline.server.partition;

import static io.tideline.proto.v1.StorageType.STORAGE_TYPE_ANY;
import static io.tideline.proto.v1.StorageType.STORAGE_TYPE_HDD;
import static io.tideline.proto.v1.StorageType.STORAGE_TYPE_SSD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.WriteBatch;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.DelegatingFileSystem;
import io.tideline.proto.internal.v1.Medium;
import io.tideline.server.partition.PartitionDisks.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which partition goes to which disk, and where it is found again. */
final class PartitionDisksTest {

  private static final long SIZE = 1_000;
  private static final long RESERVE = 50;

  @TempDir Path directory;
  private Disk ssd;
  private Disk hdd;
  private Disk largeHdd;
  private final Map<Path, Long> free = new HashMap<>();

  @BeforeEach
  void mount() throws IOException {
    ssd = disk("partitions", Medium.SSD, 500);
    hdd = disk("hdd", Medium.HDD, 400);
    largeHdd = disk("large", Medium.HDD, 800);
  }

  private Disk disk(String name, Medium medium, long freeBytes) throws IOException {
    Path path = Files.createDirectory(directory.resolve(name));
    free.put(path, freeBytes);
    return new Disk(path, medium);
  }

  private PartitionDisks open() throws IOException {
    FileSystem real = new RealFileSystem();
    FileSystem sized =
        new DelegatingFileSystem() {
          @Override
          protected FileSystem delegate() {
            return real;
          }

          @Override
          public long usableBytes(Path path) {
            return free.getOrDefault(path, SIZE);
          }

          @Override
          public long totalBytes(Path path) {
            return SIZE;
          }
        };
    return new PartitionDisks(sized, List.of(ssd, hdd, largeHdd), RESERVE);
  }

  @Test
  void aNewCopyGoesToADiskThatItsStoreWantsInProportionToWhatIsFree() throws Exception {
    PartitionDisks disks = open();
    for (long id = 1; id <= 12; id++) {
      disks.place(id, STORAGE_TYPE_HDD);
    }
    assertThat(List.of(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L, 9L, 10L, 11L, 12L))
        .filteredOn(id -> disks.of(id).equals(largeHdd))
        .hasSize(8);
    disks.place(13, STORAGE_TYPE_SSD);
    assertThat(disks.of(13)).isEqualTo(ssd);
    disks.place(13, STORAGE_TYPE_HDD);
    assertThat(disks.of(13)).as("it is there").isEqualTo(ssd);
  }

  @Test
  void theDirectoriesOfPartitionsKeepTheirNames() {
    assertThat(ssd.path(26)).isEqualTo(ssd.directory().resolve("26"));
  }

  @Test
  void aStoreWithoutAWishIsOnSsdWhileThereIsRoom() throws Exception {
    PartitionDisks disks = open();
    disks.place(1, STORAGE_TYPE_ANY);
    assertThat(disks.of(1)).isEqualTo(ssd);
    free.put(ssd.directory(), SIZE / 10);
    disks.place(2, STORAGE_TYPE_ANY);
    assertThat(disks.of(2)).isEqualTo(largeHdd);
  }

  @Test
  void aCopyLeavesADiskThatItsStoreDoesNotWantIfThereIsRoomElsewhere() throws Exception {
    PartitionDisks disks = open();
    disks.place(1, STORAGE_TYPE_SSD);
    assertThat(disks.better(1, STORAGE_TYPE_SSD, 10)).isEmpty();
    assertThat(disks.better(1, STORAGE_TYPE_ANY, 10)).isEmpty();
    assertThat(disks.better(1, STORAGE_TYPE_HDD, 800 - RESERVE)).contains(largeHdd);
    assertThat(disks.better(1, STORAGE_TYPE_HDD, 800)).isEmpty();
  }

  @Test
  void aFullDiskGivesCopiesToAnotherOne() throws Exception {
    PartitionDisks disks = open();
    disks.place(1, STORAGE_TYPE_ANY);
    free.put(ssd.directory(), SIZE / 20);
    assertThat(disks.better(1, STORAGE_TYPE_ANY, 500)).contains(largeHdd);
    assertThat(disks.better(1, STORAGE_TYPE_ANY, 700)).as("it would be full then").isEmpty();
    assertThat(disks.better(1, STORAGE_TYPE_ANY, 0)).as("that is no relief").isEmpty();
    assertThat(disks.better(1, STORAGE_TYPE_SSD, 500)).isEmpty();
  }

  @Test
  void neighboursComeTogetherWhereThereIsRoom() throws Exception {
    PartitionDisks disks = open();
    disks.place(1, STORAGE_TYPE_SSD);
    disks.place(2, STORAGE_TYPE_HDD);
    assertThat(disks.common(1, 10, 2, 10)).isEqualTo(ssd);
    assertThat(disks.common(1, 10, 2, 500)).isEqualTo(largeHdd);
    assertThat(disks.common(2, 900, 2, 900)).isEqualTo(largeHdd);
    assertThatThrownBy(() -> disks.common(1, 800, 2, 500))
        .hasMessageContaining("partitions 1 and 2")
        .hasMessageContaining("has room for both");
  }

  /** As a crash leaves it while a copy goes from one to the other. */
  @Test
  void aCopyOnTwoDisksIsOnOneAfterTheStart() throws Exception {
    for (Path path :
        List.of(ssd.path(1), hdd.path(1), hdd.path(2), largeHdd.path(3), ssd.path(0))) {
      Files.createDirectories(path.resolve("quarantine"));
    }
    for (String name : List.of("2.left", "4.coming", "5.links", "5.links.building")) {
      Files.createDirectories(ssd.directory().resolve(name).resolve("x"));
    }
    PartitionDisks disks = open();
    assertThat(disks.stored()).containsExactly(1L, 2L, 3L);
    assertThat(disks.of(1)).isEqualTo(ssd);
    assertThat(disks.of(2)).isEqualTo(hdd);
    assertThat(disks.of(3)).isEqualTo(largeHdd);
    assertThat(hdd.path(1)).doesNotExist();
    try (var left = Files.list(ssd.directory())) {
      assertThat(left.map(path -> path.getFileName().toString()))
          .containsExactlyInAnyOrder("0", "1");
    }
  }

  /** As after a start without one of the disks, on which the partition was. */
  @Test
  void ofTwoCopiesThatDifferTheNewerOneIsUsedAndTheOtherOneIsNotDeleted() throws Exception {
    write(ssd.path(1), 0);
    write(hdd.path(1), 5);
    write(ssd.path(2), 5);
    write(hdd.path(2), 9);
    write(largeHdd.path(2), 7);
    PartitionDisks disks = open();
    assertThat(disks.of(1)).isEqualTo(hdd);
    assertThat(ssd.path(1)).as("it was empty").doesNotExist();
    assertThat(disks.of(2)).isEqualTo(hdd);
    assertThat(ssd.directory().resolve("set-aside-1/2")).isNotEmptyDirectory();
    assertThat(largeHdd.directory().resolve("set-aside-1/2")).isNotEmptyDirectory();
    assertThat(open().of(2)).isEqualTo(hdd);
  }

  /** An engine whose last entry has this index; 0 for none. */
  private static void write(Path path, long index) throws Exception {
    try (EngineResources resources =
            EngineResources.create(new RealFileSystem(), 16L << 20, 1L << 20, 1);
        Engine engine = Engine.open(path, EngineOptions.DEFAULTS, resources)) {
      if (index > 0) {
        engine.apply(new WriteBatch().clear(new LogPosition(index, 1)));
        engine.flush().get(30, TimeUnit.SECONDS);
      }
    }
  }
}
