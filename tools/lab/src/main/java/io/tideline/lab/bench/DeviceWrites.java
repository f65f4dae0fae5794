package io.tideline.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Counts what all programs write to the block device of a directory. The counter of a process is no
 * substitute: Linux charges it a whole folio of up to megabytes for each small write.
 */
public final class DeviceWrites {
  /** The unit of Linux's statistics, whatever the device has. */
  private static final int SECTOR_BYTES = 512;

  private static final int WRITTEN_SECTORS_COLUMN = 6;

  private final Path directory;
  private final Path statistics;

  private DeviceWrites(Path directory, Path statistics) {
    this.directory = directory;
    this.statistics = statistics;
  }

  /** Empty if the file system names no block device, as tmpfs, overlays and Btrfs do. */
  public static Optional<DeviceWrites> of(Path directory) throws IOException {
    long device = (Long) Files.getAttribute(directory, "unix:dev");
    long major = (device >> 8) & 0xfff;
    long minor = (device & 0xff) | ((device >> 12) & 0xfff00);
    Path statistics = Path.of("/sys/dev/block", major + ":" + minor, "stat");
    return Files.isReadable(statistics)
        ? Optional.of(new DeviceWrites(directory, statistics))
        : Optional.empty();
  }

  /** Syncs the file system, and returns the bytes written since the machine has started. */
  public long bytes() throws IOException, InterruptedException {
    Process sync =
        new ProcessBuilder("sync", "-f", directory.toAbsolutePath().toString())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    if (sync.waitFor() != 0) {
      throw new IOException("sync -f " + directory + " has exited with " + sync.exitValue());
    }
    String[] columns = Files.readString(statistics).strip().split("\\s+", -1);
    return SECTOR_BYTES * Long.parseLong(columns[WRITTEN_SECTORS_COLUMN]);
  }
}
