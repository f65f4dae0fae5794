package io.tideline.it.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The distribution of an earlier version. It is built from the checkout's history once, and kept in
 * the user's cache, by commit and JDK. Other checkouts share it, so tests must not change it. A
 * system property names one that is unpacked elsewhere.
 */
public enum PreviousRelease {
  V0_1("0.1.0-SNAPSHOT", "17b7109fca181e8d2a62dcf34ca886ee7578b02d", "tideline.release.0.1.0"),
  V0_2("0.2.0", "448ef821f471944c137293943684cb10b2a339ec", "tideline.previous"),

  /** Release 0.4.0 calls itself 0.2.0, also in the names of its jars. */
  V0_4("0.2.0", "ad21fb41e734db3b861c89ce84fce6ab8433edd0", "tideline.release.0.4.0"),

  V0_5("0.5.0", "7d3e3d8b59c22c7640da581f2551a7f6ebba4fc6", "tideline.release.0.5.0");

  private static final Duration BUILD_MAX = Duration.ofMinutes(30);

  /**
   * The name that a run finds is given last, so half a build is never taken for a whole one. Error
   * Prone and the tests are left out, because they change no class and take much of the time.
   */
  private static final String BUILD =
      """
      cd "$0"
      rm -rf source && mkdir source
      git -C "$1" archive --output "$PWD/source.tar" "$2"
      tar -xf source.tar -C source
      rm -rf source/*/src/test
      if grep -q '<id>launcher</id>' source/pom.xml; then
        options=-Plauncher
      else
        sed -i '/<arg>-Xplugin:ErrorProne -XepDisableAllWarnings .*<.arg>/d' source/pom.xml
        options='-DskipTests -Dtideline.dist.keep=true'
      fi
      (cd source && mvn -B -q $options package -pl tools -am)
      mv source/tools/target/dist dist
      rm -rf source source.tar
      """;

  private final String version;
  private final String commit;
  private final String property;

  PreviousRelease(String version, String commit, String property) {
    this.version = version;
    this.commit = commit;
    this.property = property;
  }

  public static PreviousRelease newest() {
    return List.of(values()).getLast();
  }

  /** Skips the test if the checkout lacks the release's commit, as a shallow clone does. */
  public synchronized Path distribution() throws IOException {
    String given = System.getProperty(property, "");
    if (!given.isEmpty()) {
      return Path.of(given);
    }
    Path cache = Files.createDirectories(cache());
    Path distribution = cache.resolve("dist");
    // Tests run in several processes. One builds, and the others wait.
    try (FileChannel channel =
            FileChannel.open(
                cache.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock _ = channel.lock()) {
      if (!Files.isDirectory(distribution)) {
        build(cache);
      }
    }
    return distribution;
  }

  /** The jar that names all others. */
  public Path toolsJar() throws IOException {
    return jar("tools");
  }

  /** The jar of a module, such as {@code client}. */
  public Path jar(String module) throws IOException {
    return distribution().resolve("lib/tideline-" + module + "-" + version + ".jar");
  }

  private Path cache() {
    String given = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
    Path caches =
        given.isEmpty() ? Path.of(System.getProperty("user.home"), ".cache") : Path.of(given);
    String name = commit + "-jdk" + Runtime.version().feature();
    return caches.resolve("tideline-ci/releases").resolve(name).toAbsolutePath();
  }

  private void build(Path cache) throws IOException {
    String checkout = Path.of("..").toAbsolutePath().normalize().toString();
    var _ =
        new Programs(cache)
            .require(
                "The history back to commit " + commit + " (git fetch --unshallow)",
                "git -C '%s' cat-file -e '%s^{commit}'".formatted(checkout, commit));
    Path log = cache.resolve("build.log");
    Files.deleteIfExists(log);
    try (ChildProcess maven =
        ChildProcess.start(
            "the build of " + this,
            List.of("sh", "-ec", BUILD, cache.toString(), checkout, commit),
            Map.of("JAVA_HOME", System.getProperty("java.home")),
            log)) {
      assertThat(maven.awaitExit(BUILD_MAX)).as(maven.output()).isZero();
    }
  }
}
