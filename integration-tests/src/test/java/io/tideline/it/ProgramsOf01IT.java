package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.StorageType;
import io.tideline.client.StoreOptions;
import io.tideline.client.TidelineClient;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.it.harness.Programs;
import io.tideline.server.node.TestCluster;
import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The jars of version 0.1, against today's client and nodes. */
@Tag("slow")
final class ProgramsOf01IT {

  @TempDir private Path directory;

  @Test
  void compiledProgramsLinkToAllButOneMethod() throws Exception {
    Path jar = PreviousRelease.V0_1.jar("client");
    List<URL> path = new ArrayList<>();
    try (Stream<Path> libraries = Files.list(jar.getParent())) {
      for (Path library : libraries.toList()) {
        path.add(library.toUri().toURL());
      }
    }
    List<String> old = new ArrayList<>();
    List<String> current = new ArrayList<>();
    try (JarFile classes = new JarFile(jar.toFile());
        URLClassLoader loader =
            new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      for (String file :
          classes.stream()
              .map(JarEntry::getName)
              .filter(name -> name.endsWith(".class"))
              .toList()) {
        String name = file.replace(".class", "").replace('/', '.');
        Class<?> type = Class.forName(name, false, loader);
        if (isVisible(type)) {
          old.addAll(publicMembers(type));
          current.addAll(publicMembers(Class.forName(name)));
        }
      }
    }

    assertThat(old).hasSizeGreaterThan(500);
    old.removeAll(current);
    assertThat(old)
        .containsExactly("io.grpc.Status$Code io.tideline.client.TidelineException.status()");
  }

  @Test
  void itsCommandLineGetsTheStoreThatItAsksFor() throws Exception {
    String jars = PreviousRelease.V0_1.distribution().resolve("lib") + "/*";
    try (TestCluster cluster = TestCluster.start(directory.resolve("cluster"), 3);
        TidelineClient client = TidelineClient.connect(cluster.grpcAddress(0))) {
      Programs.Ran ran =
          new Programs(directory)
              .run(
                  """
                  old() {
                    "$JAVA" -XX:TieredStopAtLevel=1 -cp "$JARS" io.tideline.tools.Main "$@" --timeout 60s --output json
                  }
                  old store create inbox --id user:string --storage any
                  old store alter inbox --storage ssd --dedup-window 1h
                  old store describe inbox
                  """,
                  Map.of(
                      "JAVA", Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                      "JARS", jars,
                      "TIDELINE_ENDPOINT", cluster.grpcAddress(0)));

      assertThat(ran.exit()).as(ran.output()).isZero();
      String altered = "\"storage_type\":\"ssd\",\"replicas\":3,\"dedup_window_ms\":3600000,";
      assertThat(ran.output())
          .containsSubsequence(
              "\"storage_type\":\"any\",\"replicas\":3,\"dedup_window_ms\":86400000,",
              altered,
              altered);
      StoreOptions options = client.stores().describe("inbox").store().options();
      assertThat(options.replicas()).isEqualTo(3);
      assertThat(options.storageType()).isEqualTo(StorageType.SSD);
      assertThat(options.dedupWindow()).isEqualTo(Duration.ofHours(1));
    }
  }

  private static boolean isVisible(Class<?> type) {
    return Modifier.isPublic(type.getModifiers())
        && (type.getEnclosingClass() == null || isVisible(type.getEnclosingClass()));
  }

  /** By their erased signatures, as the JVM links them. */
  private static List<String> publicMembers(Class<?> type) {
    return Stream.<Member[]>of(
            type.getDeclaredConstructors(), type.getDeclaredMethods(), type.getDeclaredFields())
        .flatMap(Stream::of)
        .filter(member -> Modifier.isPublic(member.getModifiers()))
        .map(
            member ->
                member
                    .toString()
                    .replaceAll("\\b(public|final|abstract|default|synchronized) ", ""))
        .toList();
  }
}
