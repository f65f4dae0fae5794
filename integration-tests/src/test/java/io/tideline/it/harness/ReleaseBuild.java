package io.tideline.it.harness;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * Builds a release from the checkout's history once, and keeps it in the user's cache, by commit
 * and JDK. It needs only the JDK, so that the gate can run it ahead of the tests.
 */
final class ReleaseBuild {

  /**
   * The name that a run finds is given last, so half a build is never taken for a whole one. Error
   * Prone and the tests are left out, because they change no class and take much of the time. The
   * compiler needs a quarter less CPU with the serial collector and a large heap.
   */
  private static final String BUILD =
      """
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
      case ${MAVEN_OPTS:-} in
        *-XX:+Use*GC* | *-Xm[sx]*) ;;
        *) export MAVEN_OPTS="-XX:+UseSerialGC -Xms1g -XX:MetaspaceSize=256m ${MAVEN_OPTS:-}" ;;
      esac
      (cd source && mvn -B -q $options package -pl tools -am)
      mv source/tools/target/dist dist
      rm -rf source source.tar
      """;

  private ReleaseBuild() {}

  /**
   * Builds the releases that the gate runs, at the top of a checkout: the one that is upgraded
   * while it serves, one that is upgraded after a full stop, and the one that is copied.
   */
  public static void main(String[] unused) throws IOException {
    Path checkout = Path.of("").toAbsolutePath();
    for (PreviousRelease release :
        List.of(PreviousRelease.newest(), PreviousRelease.V0_5, PreviousRelease.V0_1)) {
      System.out.println(distribution(checkout, release.commit()));
    }
  }

  /** Whether {@link #distribution} has nothing to build. */
  static boolean isDone(String commit) {
    return Files.isDirectory(cache(commit).resolve("dist"));
  }

  static Path distribution(Path checkout, String commit) throws IOException {
    Path cache = Files.createDirectories(cache(commit));
    // Tests run in several processes. One builds, and the others wait.
    try (FileChannel channel =
            FileChannel.open(
                cache.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock _ = channel.lock()) {
      if (!isDone(commit)) {
        BuildScript.run(commit, cache, BUILD, checkout.toString(), commit);
      }
    }
    return cache.resolve("dist");
  }

  static Path cache(String commit) {
    String given = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
    Path caches =
        given.isEmpty() ? Path.of(System.getProperty("user.home"), ".cache") : Path.of(given);
    String name = commit + "-jdk" + Runtime.version().feature();
    return caches.resolve("tideline-ci/releases").resolve(name).toAbsolutePath();
  }
}
