package io.tideline.lab.bench.peers;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** {@code redis-server}, set to acknowledge only what is on disk. */
record RedisPeer(Path program, String version) implements Peer {

  /** The first that numbers the entries of a stream 1, 2, 3 if asked to. */
  private static final int RELEASE_MIN = 7;

  private static final Pattern VERSION = Pattern.compile("v=((\\d+)\\S*)");

  private static final String INSTALL =
      "install Redis " + RELEASE_MIN + " or newer (Debian, Ubuntu: apt-get install redis-server)";

  /**
   * @param path directories, as the variable PATH has them
   */
  static RedisPeer find(String path) throws IOException, NotInstalledException {
    Path program = Peer.findProgram("redis-server", path, INSTALL);
    Process asked =
        new ProcessBuilder(program.toString(), "--version").redirectErrorStream(true).start();
    String said;
    try (BufferedReader output = asked.inputReader(StandardCharsets.UTF_8)) {
      said = Objects.requireNonNullElse(output.readLine(), "");
    }
    Matcher version = VERSION.matcher(said);
    if (!version.find() || Integer.parseInt(version.group(2)) < RELEASE_MIN) {
      throw new NotInstalledException(program + " says that it is '" + said + "'; " + INSTALL);
    }
    return new RedisPeer(program, version.group(1));
  }

  @Override
  public Started start(Site site, Rows rows, Shape shape) throws IOException, InterruptedException {
    Entrant.Sampler server = site.run((node, directory) -> prepare(directory, site.port(node)));
    return new Started(new RedisContender(site.port(0), rows, shape), server);
  }

  private List<String> prepare(Path directory, int port) throws IOException {
    // No snapshots, and no rewriting of a log in which all is still needed: both would only cost.
    Path configuration =
        Files.writeString(
            directory.resolve("redis.conf"),
            """
            bind 127.0.0.1
            port %s
            dir "%s"
            appendonly yes
            appendfsync always
            auto-aof-rewrite-percentage 0
            save ""
            """
                .formatted(port, directory));
    return List.of(program.toString(), configuration.toString());
  }
}
