package io.tideline.lab.bench.peers;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Another system: how its servers are started on this machine, and called. */
interface Peer {

  /** What a peer needs is not on this machine; the message says how to get it. */
  final class NotInstalledException extends Exception {
    private static final long serialVersionUID = 1L;

    NotInstalledException(String message) {
      super(message);
    }
  }

  /** As the server itself, or the name of its files, tells it. */
  String version();

  /** A system that answers. */
  record Started(Contender client, Entrant.Sampler servers) {}

  /** Runs its servers on loopback, and connects. The caller closes the client. */
  Started start(Site site, Rows rows, Shape shape) throws IOException, InterruptedException;

  /**
   * @param path directories, as the variable PATH has them
   * @param install says how to get it
   */
  static Path findProgram(String name, String path, String install) throws NotInstalledException {
    return Stream.of(path.split(File.pathSeparator))
        .filter(directory -> !directory.isEmpty())
        .map(directory -> Path.of(directory, name))
        .filter(Files::isExecutable)
        .findFirst()
        .orElseThrow(
            () -> new NotInstalledException("there is no " + name + " on the PATH; " + install));
  }
}
