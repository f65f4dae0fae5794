package io.tideline.lab.bench;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The heap of a Java process on this machine, reached through the JDK's {@code jcmd}. */
public final class JavaHeap {

  private static final Pattern ADDRESS = Pattern.compile("0x(\\p{XDigit}+)");
  private static final Pattern MAPPING = Pattern.compile("(\\p{XDigit}+)-\\p{XDigit}+ .*");
  private static final Pattern RESIDENT = Pattern.compile("Rss: +(\\d+) kB");
  private static final int HEX = 16;
  private static final long KIBIBYTE = 1_024;

  private JavaHeap() {}

  /** The bytes of reachable objects. They are counted in one pause, so the process may be busy. */
  public static long liveBytes(long pid) throws IOException, InterruptedException {
    String total = Shell.jcmd(pid, "GC.class_histogram").strip().lines().toList().getLast();
    return Long.parseLong(total.substring(total.lastIndexOf(' ') + 1));
  }

  /** Returns after a full collection. */
  static void collectGarbage(long pid) throws IOException, InterruptedException {
    var _ = Shell.jcmd(pid, "GC.run");
  }

  /**
   * The bytes of a process that are resident and no part of its heap. Needs Linux.
   *
   * @throws IOException also if its collector does not tell the heap's addresses; G1 and the serial
   *     one do
   */
  public static long residentBytesOutside(long pid) throws IOException, InterruptedException {
    Path smaps = ProcessSample.PROCESSES.resolve(Long.toString(pid)).resolve("smaps");
    return residentBytesOutside(
        Shell.jcmd(pid, "GC.heap_info"), Files.readAllLines(smaps, StandardCharsets.ISO_8859_1));
  }

  /** As above, from what {@code GC.heap_info} prints and the lines of {@code /proc/PID/smaps}. */
  static long residentBytesOutside(String heapInfo, List<String> smaps) throws IOException {
    LongSummaryStatistics heap =
        ADDRESS
            .matcher(heapInfo)
            .results()
            .mapToLong(address -> Long.parseUnsignedLong(address.group(1), HEX))
            .summaryStatistics();
    if (heap.getCount() < 2) {
      throw new IOException("the addresses of the heap are not in: " + heapInfo.strip());
    }
    long bytes = 0;
    boolean isHeap = false;
    for (String line : smaps) {
      Matcher mapping = MAPPING.matcher(line);
      Matcher resident = RESIDENT.matcher(line);
      if (mapping.matches()) {
        long start = Long.parseUnsignedLong(mapping.group(1), HEX);
        isHeap = heap.getMin() <= start && start < heap.getMax();
      } else if (!isHeap && resident.matches()) {
        bytes += Long.parseLong(resident.group(1)) * KIBIBYTE;
      }
    }
    return bytes;
  }
}
