package io.tideline.it.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The distribution of the previous release. It is built from the checkout's history once, and kept
 * in {@code target}. {@code -Dtideline.previous=DIR} names one that is unpacked elsewhere.
 */
public final class PreviousRelease {

  private static final String VERSION = "0.2.0";
  private static final String COMMIT = "448ef821f471944c137293943684cb10b2a339ec";
  private static final Duration BUILD_MAX = Duration.ofMinutes(30);

  /** The name that a run finds is given last, so half a build is never taken for a whole one. */
  private static final String BUILD =
      """
      cd "$0"
      rm -rf source && mkdir source
      git -C "$1" archive --output "$PWD/source.tar" "$2"
      tar -xf source.tar -C source
      (cd source && mvn -B -q -DskipTests -Dtideline.dist.keep=true package -pl tools -am)
      mv source/tools/target/dist dist
      rm -rf source source.tar
      """;

  private PreviousRelease() {}

  /** Skips the test if the checkout lacks the release's commit, as a shallow clone does. */
  public static Path distribution() throws IOException {
    String given = System.getProperty("tideline.previous", "");
    if (!given.isEmpty()) {
      return Path.of(given);
    }
    Path cache = Files.createDirectories(Path.of("target", "release-" + VERSION).toAbsolutePath());
    Path distribution = cache.resolve("dist");
    if (!Files.isDirectory(distribution)) {
      build(cache);
    }
    return distribution;
  }

  /** The jar that names all others. */
  public static Path toolsJar() throws IOException {
    return distribution().resolve("lib/tideline-tools-" + VERSION + ".jar");
  }

  private static void build(Path cache) throws IOException {
    String checkout = Path.of("..").toAbsolutePath().normalize().toString();
    var _ =
        new Programs(cache)
            .require(
                "The history back to release " + VERSION + " (git fetch --unshallow)",
                "git cat-file -e " + COMMIT + "^{commit}");
    Path log = cache.resolve("build.log");
    Files.deleteIfExists(log);
    try (ChildProcess maven =
        ChildProcess.start(
            "the build of " + VERSION,
            List.of("sh", "-ec", BUILD, cache.toString(), checkout, COMMIT),
            Map.of("JAVA_HOME", System.getProperty("java.home")),
            log)) {
      assertThat(maven.awaitExit(BUILD_MAX)).as(maven.output()).isZero();
    }
  }
}
