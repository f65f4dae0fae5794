package io.tideline.lab.bench.peers;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Another system: how its server is started on this machine, and called. */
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

  /** Whether the server runs on a JVM. */
  boolean compiles();

  /**
   * Writes what files the server needs, and returns the command that runs it on loopback.
   *
   * @param directory empty; for all its files
   * @param port for clients
   * @param otherPort free, if it needs another
   */
  List<String> prepare(Path directory, int port, int otherPort) throws IOException;

  /** Connects to a server that listens; the caller closes it. */
  Contender connect(int port, Rows rows, Shape shape);
}
