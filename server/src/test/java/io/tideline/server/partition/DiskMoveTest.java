package io.tideline.server.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.RangeHash;
import io.tideline.lsm.WriteBatch;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.FaultFileSystem;
import io.tideline.lsm.testing.FaultRule;
import io.tideline.proto.internal.v1.Medium;
import io.tideline.server.partition.PartitionDisks.Disk;
import io.tideline.server.search.index.IndexFiles;
import io.tideline.server.transfer.SnapshotTransfers;
import io.tideline.server.transfer.TransferLimits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The end of a partition's way to another disk, with a disk that fails at each step. */
final class DiskMoveTest {

  private static final long PARTITION = 7;

  @TempDir Path directory;

  private final FileSystem real = new RealFileSystem();
  private EngineResources resources;
  private SnapshotTransfers transfers;

  @BeforeEach
  void open() throws IOException {
    resources = EngineResources.create(real, 16L << 20, 1L << 20, 1);
    transfers =
        new SnapshotTransfers(
            real, directory.resolve("t"), "127.0.0.1:1", any -> true, TransferLimits.DEFAULTS);
  }

  @AfterEach
  void close() throws IOException {
    transfers.close();
    resources.close();
  }

  @Test
  void whateverFailsThePartitionIsWholeOnOneDiskAfterwards() throws Exception {
    for (int n = 1; ; n++) {
      Disk from = disk(n + "-ssd", Medium.SSD);
      Disk to = disk(n + "-hdd", Medium.HDD);
      RangeHash before = write(from.path(PARTITION));
      FaultFileSystem faulty = new FaultFileSystem(real, 1);
      DiskMove move = new DiskMove(faulty, transfers, from.path(PARTITION), to.path(PARTITION));
      Files.createDirectory(to.directory().resolve(PARTITION + ".coming"));
      faulty.arm(FaultRule.nth(n, FaultRule.Fault.IO_ERROR));
      boolean isThere = false;
      try {
        move.finish();
        isThere = true;
      } catch (IOException failed) {
        assertThat(faulty.faultsFired()).isPositive();
      }
      if (!move.isOnBoth()) {
        // It would be opened now, and changed.
        assertThat(Files.exists(from.path(PARTITION))).as("%d", n).isNotEqualTo(isThere);
        assertThat(Files.exists(to.path(PARTITION))).as("%d", n).isEqualTo(isThere);
      }
      PartitionDisks found = new PartitionDisks(real, List.of(from, to), 0);
      assertThat(found.stored()).containsExactly(PARTITION);
      assertThat(hash(found.path(PARTITION)).sameContent(before)).isTrue();
      if (faulty.faultsFired() == 0) {
        assertThat(found.of(PARTITION)).isEqualTo(to);
        return;
      }
    }
  }

  /** It would be closed for as long as copying takes. */
  @Test
  void aPartitionThatHasChangedTooMuchStaysWhereItIs() throws Exception {
    Path from = disk("ssd", Medium.SSD).path(PARTITION);
    Path to = disk("hdd", Medium.HDD).path(PARTITION);
    write(from);
    DiskMove move = new DiskMove(real, transfers, from, to, 10);
    assertThatThrownBy(move::finish).hasMessageContaining("bytes have changed");
    assertThat(from).exists();
    assertThat(to).doesNotExist();
  }

  @Test
  void indexesGoAlongUnlessTheyWouldUseUpTheReserveOfTheOtherDisk() throws Exception {
    String segment = IndexFiles.DIRECTORY + "/messages-1/_0.cfs";
    Path first = disk("ssd", Medium.SSD).path(PARTITION);
    Path second = disk("hdd", Medium.HDD).path(PARTITION);
    write(first);
    Files.createDirectories(first.resolve(segment).getParent());
    Files.write(first.resolve(segment), new byte[100]);

    new IndexCopy(transfers, first, second).finish(Long.MAX_VALUE);
    assertThat(second.resolve(segment)).hasSize(100);

    Path third = disk("full", Medium.HDD).path(PARTITION);
    try (SnapshotTransfers tight =
        new SnapshotTransfers(
            real,
            directory.resolve("tight"),
            "127.0.0.1:1",
            any -> true,
            TransferLimits.DEFAULTS.withReserveBytes(Long.MAX_VALUE))) {
      IndexCopy copy = new IndexCopy(tight, first, third);
      assertThat(copy.copyWhileOpen()).isZero();
      copy.finish(Long.MAX_VALUE);
    }
    assertThat(third.resolve(IndexFiles.DIRECTORY)).doesNotExist();
  }

  private Disk disk(String name, Medium medium) throws IOException {
    return new Disk(Files.createDirectory(directory.resolve(name)), medium);
  }

  private RangeHash write(Path path) throws Exception {
    try (Engine engine = Engine.open(path, EngineOptions.DEFAULTS, resources)) {
      engine.apply(
          new WriteBatch()
              .clear(new LogPosition(1, 1))
              .append("t".getBytes(StandardCharsets.UTF_8), 1, 1, 1, new byte[100]));
      engine.flush().get(30, TimeUnit.SECONDS);
      return engine.rangeHash(KeyRange.ALL);
    }
  }

  private RangeHash hash(Path path) throws IOException {
    try (Engine engine = Engine.open(path, EngineOptions.DEFAULTS, resources)) {
      return engine.rangeHash(KeyRange.ALL);
    }
  }
}
