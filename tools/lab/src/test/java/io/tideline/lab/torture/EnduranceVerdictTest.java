package io.tideline.lab.torture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class EnduranceVerdictTest {

  private static final long MIB = 1 << 20;
  private static final int ROUNDS = 40;

  private static Sample.Node node(long heapMib, long handles, long diskMib) {
    return new Sample.Node(
        heapMib * MIB, 300 * MIB, 220 * MIB, handles, 80, 500, 8 * MIB, diskMib * MIB, 0);
  }

  private static Sample.Node resident(long heapPagesMib, long nativeMib) {
    long all = (heapPagesMib + nativeMib) * MIB;
    return new Sample.Node(40 * MIB, all, nativeMib * MIB, 200, 80, 500, 8 * MIB, 12 * MIB, 0);
  }

  /** Of three nodes, of which only the first changes. */
  private static List<Measure> growing(IntFunction<Sample.Node> first) {
    Sample.Node other = node(40, 200, 12);
    List<Trend> trends =
        Trend.of(
            IntStream.range(0, ROUNDS)
                .mapToObj(i -> new Sample(i, 4 * MIB, 0, List.of(first.apply(i), other, other)))
                .toList());
    assertThat(trends).hasSize(Measure.values().length);
    return trends.stream().filter(trend -> !trend.isFlat()).map(Trend::measure).toList();
  }

  @Test
  void warmingUpAndOnePeakAreFlat() {
    assertThat(growing(i -> node(Math.min(40, 4L * i), i == ROUNDS - 1 ? 2_000 : 200, 12)))
        .isEmpty();
  }

  @Test
  void aHeapThatIsEnlargedAroundTheSameLiveDataIsFlat() {
    assertThat(growing(i -> resident(80 + 6L * i, 220))).isEmpty();
  }

  @Test
  void aLeakShowsInItsMeasure() {
    assertThat(growing(i -> resident(80, 220 + 4L * i))).containsExactly(Measure.NATIVE_MIB);
    assertThat(growing(i -> node(40L + i, 200, 12))).containsExactly(Measure.HEAP_MIB);
    assertThat(growing(i -> node(40, 200 + 4L * i, 12))).containsExactly(Measure.HANDLES);
    assertThat(growing(i -> node(40, 200, 12 + 3L * i)))
        .containsExactly(Measure.FILES_MIB, Measure.DISK_PER_LIVE_BYTE);
  }

  @Test
  void backupsThatAreNeverPrunedShowInTheirMeasure() {
    List<Sample> samples =
        IntStream.range(0, ROUNDS)
            .mapToObj(i -> new Sample(i, 4 * MIB, 5 * MIB * i, List.of(node(40, 200, 12))))
            .toList();

    assertThat(Trend.of(samples))
        .filteredOn(trend -> !trend.isFlat())
        .extracting(Trend::measure)
        .containsExactly(Measure.BACKUP_MIB);
  }

  @Test
  void tooFewSamplesAreNotJudged() {
    Sample sample = new Sample(0, MIB, 0, List.of(node(40, 200, 12)));

    assertThat(Trend.of(Collections.nCopies(Trend.SAMPLES_MIN - 1, sample))).isEmpty();
  }

  @Test
  void bytesPerLiveByteAreOfOneCopy() {
    Sample fiveNodes = new Sample(0, 10 * MIB, 0, Collections.nCopies(5, node(40, 200, 12)));

    assertThat(Measure.DISK_PER_LIVE_BYTE.of(fiveNodes)).isEqualTo(2.0);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aSampleCountsFilesAndWhatTheProcessHolds(@TempDir Path data) throws Exception {
    Files.write(data.resolve("a"), new byte[100]);
    Files.write(Files.createDirectory(data.resolve("below")).resolve("b"), new byte[23]);

    Sample.Node node = Sample.Node.of(ProcessHandle.current().pid(), data, 0, 0);

    assertThat(node.diskBytes()).isEqualTo(123);
    assertThat(node.handles()).isGreaterThanOrEqualTo(3);
    assertThat(node.maps()).isGreaterThan(node.threads());
    assertThat(node.residentBytes()).isGreaterThan(MIB);
    assertThat(node.nativeBytes()).isGreaterThan(MIB);
  }

  @Test
  void workThatStandsStillIsFoundOnceForEachStall() {
    Tally tally = new Tally(_ -> {});
    Stalls stalls = new Stalls(tally, List.of("acked", "merges", "moves"));

    for (int minute = 1; minute <= 29; minute++) {
      tally.add("acked", minute <= 5 ? 1 : 0);
      tally.add("merges", minute % 14 == 0 ? 1 : 0);
      stalls.look(Duration.ofMinutes(minute));
    }

    assertThat(tally.examples())
        .containsExactly(
            "moves has stayed at 0 for 15 minutes", "acked has stayed at 5 for 15 minutes");
  }

  @Test
  void aFullDiskDoesNotExcuseACrashOfTheJvm() {
    String output =
        """
        2026-01-01T00:00:01.000Z ERROR [log] Log: No space left on device
        # A fatal error has been detected by the Java Runtime Environment:
        """;

    assertThat(LoggedErrors.in(output)).hasSize(1);
  }

  @Test
  void errorsCountUnlessAFaultExplainsThem() {
    String output =
        """
        2026-01-01T00:00:00.000Z WARN  [main] Peers: node-2 is away
        2026-01-01T00:00:01.000Z ERROR [log] Log: the log has failed
        java.io.IOException: No space left on device
        2026-01-01T00:00:02.000Z ERROR [apply-1] Replica: partition 7 failed and stops
        2026-01-01T00:00:03.000Z ERROR [apply-2] Replica: partition 12 failed and stops
        2026-01-01T00:00:04.000Z ERROR [clock] Clock: THE CLOCK OF THIS MACHINE IS OFF by 9 ms
        Terminating due to java.lang.OutOfMemoryError: Java heap space
        """;

    assertThat(LoggedErrors.in(output))
        .isEqualTo(
            Map.of(
                "Replica: partition N failed and stops",
                2,
                "OutOfMemoryError: Java heap space",
                1));
  }

  @Test
  void aGroupThatEndsExcusesOnlyWhatItsElectionThrows() {
    String output =
        """
        2026-01-01T00:00:00.000Z ERROR [raft-closure] RepeatedTimer: Run timer failed.
        java.lang.IllegalStateException: Client service is uninitialized.
            at com.alipay.sofa.jraft.rpc.impl.AbstractClientService.connect(AbstractClientService.java:139)
            at com.alipay.sofa.jraft.core.NodeImpl.preVote(NodeImpl.java:2821)
        """;

    assertThat(LoggedErrors.in(output)).isEmpty();
    assertThat(LoggedErrors.in(output.replace("preVote", "becomeLeader"))).hasSize(1);
    assertThat(LoggedErrors.in(output.replace("is uninitialized", "is broken"))).hasSize(1);
  }

  @Test
  void aClockThatIsSetRightKeepsTheIdleHours(@TempDir Path directory) throws IOException {
    Path first = directory.resolve("node-1/data");
    Path second = directory.resolve("node-2/data");
    Clocks clocks = new Clocks(List.of(first, second));
    assertThat(Clocks.aheadMillis(first)).isZero();

    clocks.skip(Duration.ofSeconds(5));
    clocks.setError(1, Duration.ofSeconds(-7));
    assertThat(Clocks.aheadMillis(first)).isEqualTo(5_000);
    assertThat(Clocks.aheadMillis(second)).isEqualTo(-2_000);

    clocks.setError(1, Duration.ZERO);
    assertThat(Clocks.aheadMillis(second)).isEqualTo(5_000);
  }
}
