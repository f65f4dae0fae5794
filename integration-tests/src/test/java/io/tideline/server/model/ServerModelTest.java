package io.tideline.server.model;

import io.tideline.lsm.testing.Seeds;
import io.tideline.lsm.testing.Shrinker;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Random calls through gRPC beside the model, on one node, on three and on four; what fails is
 * repeated with ever fewer calls. With {@code -Dtideline.worlds.seconds=N} goes on for so long,
 * printing what it finds.
 */
final class ServerModelTest {

  private static final long SECONDS = Long.getLong("tideline.worlds.seconds", 0);
  private static final boolean LONG = SECONDS > 0 || Seeds.isFullScale();

  /** How long fewer calls are looked for. */
  private static final long SHRINK_MILLIS = Long.getLong("tideline.worlds.shrinkMillis", 30_000);

  /** Only these calls: what a failure tells to repeat. */
  private static final String CALLS = System.getProperty("tideline.worlds.calls", "");

  @TempDir private Path directory;

  @Test
  void oneNodeAnswersAsTheContractSays() throws Exception {
    check(1, LONG ? 2_000 : 400);
  }

  @Tag("slow")
  @Test
  void threeNodesDoToo() throws Exception {
    check(3, LONG ? 1_000 : 150);
  }

  /** With three copies of each partition, which move between them. */
  @Tag("long")
  @Test
  void fourNodesDoToo() throws Exception {
    check(4, LONG ? 1_000 : 150);
  }

  @Test
  void repliesAboutManyTimelinesFitAnyClient() throws Exception {
    long seed = Seeds.seedOr(1);
    try (Cluster cluster = new Cluster(directory, 1)) {
      for (int i = 0; i < (Seeds.isFullScale() ? 20 : 1); i++) {
        WideWorld world = new WideWorld(cluster, seed + i);
        try {
          world.check();
        } catch (AssertionError | RuntimeException e) {
          throw new AssertionError(Seeds.describe(seed + i) + ": " + world, e);
        }
      }
    }
  }

  /** Worlds of consecutive seeds, as many as there is time for. */
  private void check(int nodes, int steps) throws Exception {
    long begin = System.nanoTime();
    long end = begin + SECONDS * 1_000_000_000;
    AssertionError found = null;
    long seed = Seeds.seedOr(1);
    do {
      Failed failed = check(nodes, seed, calls(steps));
      if (failed != null) {
        found = failed.describe(nodes, seed);
        System.out.printf("after %d s: ", (System.nanoTime() - begin) / 1_000_000_000);
        found.printStackTrace(System.out);
      }
      seed++;
    } while (System.nanoTime() < end);
    if (found != null) {
      throw found;
    }
  }

  private static List<Integer> calls(int count) {
    return CALLS.isEmpty()
        ? IntStream.range(0, count).boxed().toList()
        : Stream.of(CALLS.split(",")).map(Integer::valueOf).toList();
  }

  /** Which step of which was not done as it should be, what was done, and why it is wrong. */
  private record Failed(List<Integer> steps, List<String> told, Throwable why) {

    AssertionError describe(int nodes, long seed) {
      return new AssertionError(
          "%s -Dtideline.worlds.calls=%s; on %d nodes:\n%s"
              .formatted(
                  Seeds.describe(seed),
                  steps.stream().map(String::valueOf).collect(Collectors.joining(",")),
                  nodes,
                  String.join("\n", told)),
          why);
    }
  }

  /** What the fewest steps that fail tell; null if none does. */
  private @Nullable Failed check(int nodes, long seed, List<Integer> steps) throws Exception {
    Failed[] fewest = {run(nodes, seed, steps)};
    if (fewest[0] != null) {
      var unused =
          new Shrinker(SHRINK_MILLIS)
              .shrink(
                  fewest[0].steps(),
                  fewer -> {
                    Failed again = run(nodes, seed, fewer);
                    fewest[0] = again == null ? fewest[0] : again;
                    return again != null;
                  });
    }
    return fewest[0];
  }

  /** Each run has nodes of its own, for nobody knows in what state the last one left them. */
  private @Nullable Failed run(int nodes, long seed, List<Integer> steps) {
    List<String> told = new ArrayList<>();
    try (Cluster cluster = new Cluster(Files.createTempDirectory(directory, "run"), nodes)) {
      ServerWorld world = new ServerWorld(cluster, seed);
      for (int step : steps) {
        try {
          world.step(step);
        } catch (Node.UndecidedException e) {
          return null;
        } catch (Exception | AssertionError e) {
          told.add(world.told());
          return new Failed(steps.subList(0, steps.indexOf(step) + 1), told, e);
        }
        told.add(world.told());
      }
      return null;
    } catch (Exception e) {
      return new Failed(List.of(), told, e);
    }
  }
}
