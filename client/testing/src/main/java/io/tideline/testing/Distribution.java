package io.tideline.testing;

import java.io.IOException;
import java.io.InputStream;
import java.net.JarURLConnection;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;

/**
 * The node's files inside this jar, and their copy in the user's cache. Safe for many processes.
 */
final class Distribution {

  private static final String INSIDE = "tideline-node/";
  private static final String LAUNCHER = "bin/tideline";

  private Distribution() {}

  /** The script that starts it; unpacked at the first use of each build. */
  static Path launcher() throws IOException {
    URL inside = Distribution.class.getResource("/" + INSIDE + LAUNCHER);
    if (inside == null || !(inside.openConnection() instanceof JarURLConnection connection)) {
      throw new IOException("tideline-testing must be on the class path as the jar that was built");
    }
    connection.setUseCaches(false);
    try (JarFile jar = connection.getJarFile()) {
      List<JarEntry> files =
          jar.stream()
              .filter(entry -> entry.getName().startsWith(INSIDE) && !entry.isDirectory())
              .toList();
      long checksum = files.stream().mapToLong(JarEntry::getCrc).reduce(0, (a, b) -> (31 * a) + b);
      Path home = cache().resolve("node-" + Long.toHexString(checksum));
      if (!Files.isDirectory(home)) {
        unpack(jar, files, home);
      }
      return home.resolve(LAUNCHER);
    }
  }

  private static Path cache() throws IOException {
    String named = System.getenv("XDG_CACHE_HOME");
    Path all =
        named == null || named.isEmpty()
            ? Path.of(System.getProperty("user.home"), ".cache")
            : Path.of(named);
    try {
      return Files.createDirectories(all.resolve("tideline"));
    } catch (IOException e) {
      throw new IOException("cannot write to " + all + "; name another place in XDG_CACHE_HOME", e);
    }
  }

  /** All of it appears at once, or nothing. */
  private static void unpack(JarFile jar, List<JarEntry> files, Path home) throws IOException {
    Path staged = Files.createTempDirectory(cache(), "unpacking-");
    try {
      for (JarEntry file : files) {
        Path target = staged.resolve(file.getName().substring(INSIDE.length()));
        Files.createDirectories(target.getParent());
        try (InputStream content = jar.getInputStream(file)) {
          Files.copy(content, target);
        }
      }
      Files.move(staged, home, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      delete(staged);
      if (!Files.isDirectory(home)) { // Else another process was faster.
        throw e;
      }
    }
  }

  static void delete(Path directory) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
