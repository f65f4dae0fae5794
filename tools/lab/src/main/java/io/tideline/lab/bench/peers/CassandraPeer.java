package io.tideline.lab.bench.peers;

import io.tideline.lab.bench.Resources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Nodes of Cassandra 5, started from its jars with the files beside this class.
 *
 * @param jars the directory of its jars
 * @param agent the jar that measures objects for it
 */
record CassandraPeer(Path javaHome, Path jars, Path agent, String version) implements Peer {

  /** Where {@link #FETCH} puts the jars, from the root of a checkout. */
  static final String FETCHED = "tools/lab/cassandra/target/lib";

  static final String FETCH = "mvn -f tools/lab/cassandra package";

  /** As Maven Central names it, and as an installation does. */
  private static final Pattern SERVER_JAR =
      Pattern.compile("(?:cassandra-all|apache-cassandra)-(5\\..*)\\.jar");

  private static final Pattern AGENT_JAR = Pattern.compile("jamm-.*\\.jar");

  private static final String JEMALLOC = "libjemalloc.so.2";

  /** Those that Cassandra 5 runs on, the faster one first. */
  private static final List<String> JAVA_RELEASES = List.of("17", "11");

  /**
   * @param javaHomes where a JDK may be
   */
  static CassandraPeer find(Path jars, List<Path> javaHomes)
      throws IOException, NotInstalledException {
    Optional<Matcher> server = jar(jars, SERVER_JAR);
    Optional<Matcher> agent = jar(jars, AGENT_JAR);
    if (server.isEmpty() || agent.isEmpty()) {
      throw new NotInstalledException(
          "%s does not have the jars of Cassandra 5; fetch them with '%s', or name the lib directory of an installation with --cassandra"
              .formatted(jars, FETCH));
    }
    for (String release : JAVA_RELEASES) {
      for (Path home : javaHomes) {
        Path file = home.resolve("release");
        if (Files.isReadable(file)
            && Files.readString(file).matches("(?s).*JAVA_VERSION=\"" + release + "\\b.*")) {
          return new CassandraPeer(
              home, jars, jars.resolve(agent.get().group()), server.get().group(1));
        }
      }
    }
    throw new NotInstalledException(
        "Cassandra 5 needs Java 17 or 11, and there is none in %s; install one (Debian, Ubuntu: apt-get install openjdk-17-jre-headless), or name it with --cassandra-java"
            .formatted(javaHomes));
  }

  /** Where Linux distributions install JDKs. */
  static List<Path> installedJavaHomes() throws IOException {
    return files(Path.of("/usr/lib/jvm"));
  }

  private static Optional<Matcher> jar(Path directory, Pattern name) throws IOException {
    return files(directory).stream()
        .map(file -> name.matcher(String.valueOf(file.getFileName())))
        .filter(Matcher::matches)
        .findFirst();
  }

  private static List<Path> files(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }

  @Override
  public Started start(Site site, Rows rows, Shape shape) throws IOException, InterruptedException {
    Entrant.Sampler servers = site.run((node, directory) -> prepare(site, node, directory));
    return new Started(new CassandraContender(site, rows, shape), servers);
  }

  /** All nodes are seeds, with tokens at equal distances. So they can start together. */
  private List<String> prepare(Site site, int node, Path directory) throws IOException {
    String seeds =
        IntStream.range(0, site.nodes())
            .mapToObj(seed -> "127.0.0.1:" + site.otherPort(seed))
            .collect(Collectors.joining(","));
    String own =
        """
        native_transport_port: %s
        storage_port: %s
        initial_token: %s
        seed_provider:
          - class_name: org.apache.cassandra.locator.SimpleSeedProvider
            parameters:
              - seeds: "%s"
        """
            .formatted(
                site.port(node),
                site.otherPort(node),
                Long.divideUnsigned(-1L, site.nodes()) * node,
                seeds);
    Path yaml =
        Files.writeString(
            directory.resolve("cassandra.yaml"), Resources.text("peers/cassandra.yaml") + own);
    List<String> command = new ArrayList<>();
    for (Path libraries : files(Path.of("/usr/lib"))) {
      // As Cassandra's own script does.
      if (command.isEmpty() && Files.exists(libraries.resolve(JEMALLOC))) {
        command.addAll(List.of("env", "LD_PRELOAD=" + libraries.resolve(JEMALLOC)));
      }
    }
    command.add(javaHome.resolve("bin/java").toString());
    command.add("@" + copy("cassandra.options", directory));
    // Together they get the default heap of one JVM.
    command.add("-XX:MaxRAMPercentage=" + 25.0 / site.nodes());
    command.add("-javaagent:" + agent);
    command.add("-Dcassandra.config=" + yaml.toUri());
    command.add("-Dcassandra.storagedir=" + directory);
    // It unpacks native libraries there, and leaves them when it is killed.
    command.add("-Djava.io.tmpdir=" + directory);
    command.add("-Dlogback.configurationFile=" + copy("cassandra-logback.xml", directory));
    command.addAll(List.of("-cp", jars + "/*", "org.apache.cassandra.service.CassandraDaemon"));
    return command;
  }

  private static Path copy(String name, Path directory) throws IOException {
    return Files.writeString(directory.resolve(name), Resources.text("peers/" + name));
  }
}
