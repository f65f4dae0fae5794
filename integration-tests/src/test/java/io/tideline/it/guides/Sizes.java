package io.tideline.it.guides;

import java.util.List;
import java.util.Optional;

/**
 * All that is changed in commands of the pages that would take minutes or hours. Their other
 * options stay. The JVMs of such short runs do without the optimising compiler.
 */
final class Sizes {

  /**
   * @param of words of the commands, in their order
   * @param sizes options that are added, or take the place of the page's of the same name
   * @param isQuick whether it then takes so little that it is run at every size of the test
   */
  record Row(String of, String sizes, boolean isQuick) {}

  private static final String ENGINE =
      "--rows 2048 --timelines 200 --reads 200 --rounds 1 --warm-up 0";

  private static final String ONE_TEST =
      "-Dtest=DiagnosisTest -Dit.test=None -Dfailsafe.failIfNoSpecifiedTests=false";

  /** The first row that fits counts. */
  private static final List<Row> TABLE =
      List.of(
          quick("tideline demo", "--messages 200"),
          quick("tideline bench compaction-model", "--flushes 16"),
          row("tideline simulate hot-range measured.json", "--runs 5"),
          quick("tideline simulate hot-range", "--runs 1"),
          quick("tideline simulate", "--nodes 9 --partitions 180"),
          row("tideline torture", "--seconds 5"),
          // Each of its twenty cases would start six JVMs.
          row("--workload all", ENGINE + " --peer-config skiplist+tiered"),
          row("tideline bench engine", ENGINE),
          row("tideline bench create", "--stores 2"),
          row("tideline bench idle", "--partitions 3 --seconds 5"),
          row("tideline bench cluster", "--seconds 1 --warm-up 0 --in-flight 500"),
          row("tideline bench fanout", "--seconds 1 --warm-up 0 --users 2000"),
          row("tideline bench sync", "--seconds 1 --warm-up 0 --users 50 --tails 50 --rate 50"),
          row(
              "tideline bench devices",
              "--nodes 3 --partitions 2 --heap 512 --devices 20 --rate 20 --seconds 1 --warm-up 0"),
          row("tideline bench conversations", "--conversations 20 --calls 10 --warm-up 0"),
          row("tideline bench tablestore", "--calls 20 --rounds 1 --warm-up 0"),
          row("tideline bench messenger", "--seconds 0.1 --rounds 1 --first-minute 0 --scale 0.05"),
          row("tideline bench history", "--stores tiered --messages 40000 --seconds 1 --rounds 1"),
          // Three nodes of Cassandra take a minute to start.
          row("--core-job", "--seconds 0.1 --rounds 1 --warm-up 0 --timelines 50 --peers postgres"),
          row("tideline bench peers", "--seconds 0.1 --rounds 1 --warm-up 0 --timelines 50"),
          row("tideline bench security", "--calls 100 --warm-up 0 --seconds 1 --flood-seconds 1"),
          row(
              "tideline bench search",
              "--messages 1000 --seconds 0.5 --idle-partitions 2 --idle-seconds 0"),
          row(
              "tideline bench failover",
              "--kills 1 --transfers 1 --warm-up 0 --partitions 3 --writers 3"),
          row(
              "tideline bench split",
              "--splits 1 --moves 1 --warm-up 0 --writers 4 --hot-ranges 1"),
          row("tideline bench hot-range", "--ranges 1 --seconds 5"),
          row("tideline bench hot-timeline", "--seconds 1 --writers 1"),
          row("tideline bench regions", "--round-trip-ms 1"),
          row("tideline bench catch-up", "--gib 0.005 --before 1"),
          row("tideline bench restart", "--log-mib 1"),
          row("tideline bench backup", "--mib 2 --rounds 1 --warm-up 0"),
          // Without -foe JMH ends with 0 whatever a benchmark throws.
          row("org.openjdk.jmh.Main", "-wi 0 -i 1 -r 100ms -foe true"),
          row("-Dtideline.worlds.seconds=3600", "-Dtideline.worlds.seconds=1"),
          row("-Dit.test=PagesIT", ""),
          row("-Djazzer.hooks=true", "-Djazzer.max_duration=3s"),
          // Continuous integration runs it whole.
          row("mvn verify", ONE_TEST),
          row("test-compile", ""),
          row("-DskipTests", ""));

  private Sizes() {}

  private static Row row(String of, String sizes) {
    return new Row(of, sizes, false);
  }

  private static Row quick(String of, String sizes) {
    return new Row(of, sizes, true);
  }

  /** Fails if there is none: nobody knows how long that command takes. */
  static Row of(Command command) {
    Optional<Row> found =
        TABLE.stream()
            .filter(row -> (" " + command + " ").contains(" " + row.of + " "))
            .findFirst();
    return found.orElseThrow(
        () ->
            new AssertionError(
                "'%s' may take long. Give it a row in Sizes, with options that make it take seconds."
                    .formatted(command)));
  }

  /** The same command if it needs no other sizes. */
  static Command smaller(Command command) {
    String sizes = of(command).sizes;
    return sizes.isEmpty() ? command : command.with(sizes.split(" "));
  }
}
