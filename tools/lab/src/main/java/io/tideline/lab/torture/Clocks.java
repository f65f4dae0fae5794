package io.tideline.lab.torture;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/**
 * The times of day of {@link SteeredNode}s: a file for each says by how many milliseconds it is
 * ahead of the machine's. Monotonic clocks are left alone.
 *
 * <p>Threading: confined, but any thread may read a {@link #right} clock.
 */
final class Clocks {

  private final List<Path> files;

  /** How far the right time is ahead of the machine's. */
  private volatile Duration skipped = Duration.ZERO;

  /**
   * @param dataDirectories one for each node
   */
  Clocks(List<Path> dataDirectories) {
    this.files = dataDirectories.stream().map(Clocks::file).toList();
  }

  /** Beside the node's disk, which may be full or wiped. */
  private static Path file(Path dataDirectory) {
    return Path.of(dataDirectory.toAbsolutePath().getParent() + ".clock");
  }

  /** How far the clock of the node with this data directory is ahead of the machine's. */
  static long aheadMillis(Path dataDirectory) throws IOException {
    Path file = file(dataDirectory);
    return Files.exists(file) ? Long.parseLong(Files.readString(file)) : 0;
  }

  /** Has one node's clock be wrong by so much. */
  void setError(int node, Duration error) throws IOException {
    Path next = Path.of(files.get(node) + ".new");
    Files.writeString(next, Long.toString(skipped.plus(error).toMillis()));
    Files.move(next, files.get(node), StandardCopyOption.ATOMIC_MOVE);
  }

  /** The time of a node whose clock is not wrong. */
  InstantSource right(InstantSource machine) {
    return () -> machine.instant().plus(skipped);
  }

  /** Has time pass for all nodes. */
  void skip(Duration time) throws IOException {
    skipped = skipped.plus(time);
    for (int node = 0; node < files.size(); node++) {
      setError(node, Duration.ZERO);
    }
  }
}
