package io.tideline.lab.torture;

import java.util.List;
import java.util.Locale;

/**
 * What must not grow with time. Figures of a process are those of the first node, which is never
 * ended; figures of disks are of all nodes, for copies move.
 */
enum Measure {
  HEAP_MIB(4),
  /**
   * Resident memory outside the Java heap. The collector enlarges the heap as it sees fit, up to
   * its limit, also while what is live stays the same.
   */
  NATIVE_MIB(16),
  HANDLES(20),
  THREADS(5),
  MAPS(50),
  /** Of one node. It is cut by segments of 4 MiB. */
  LOG_MIB(8),
  /** Of one node, without the log. */
  FILES_MIB(4),
  /** With the log. */
  DISK_PER_LIVE_BYTE(2),
  /** With the Java heap, so its noise is the limit of that heap. */
  RESIDENT_MIB(384),
  /** The target of backups, with the archived log. */
  BACKUP_MIB(16);

  private static final double MIB = 1 << 20;

  private final double noise;

  Measure(double noise) {
    this.noise = noise;
  }

  /** By how much it differs with the partitions that a node happens to have, and their flushes. */
  double noise() {
    return noise;
  }

  double of(Sample sample) {
    return switch (this) {
      case HEAP_MIB -> sample.first().heapBytes() / MIB;
      case NATIVE_MIB -> sample.first().nativeBytes() / MIB;
      case HANDLES -> (double) sample.first().handles();
      case THREADS -> (double) sample.first().threads();
      case MAPS -> (double) sample.first().maps();
      case LOG_MIB -> sample.mean(Sample.Node::logBytes) / MIB;
      case FILES_MIB -> sample.mean(node -> node.diskBytes() - node.logBytes()) / MIB;
      case DISK_PER_LIVE_BYTE -> sample.perLiveByte(Sample.Node::diskBytes);
      case RESIDENT_MIB -> sample.first().residentBytes() / MIB;
      case BACKUP_MIB -> sample.backupBytes() / MIB;
    };
  }

  /** The middle value of some samples, which one peak does not move. */
  double median(List<Sample> samples) {
    double[] sorted = samples.stream().mapToDouble(this::of).sorted().toArray();
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
  }

  /** As in JSON. */
  String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
