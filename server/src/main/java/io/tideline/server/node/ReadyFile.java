package io.tideline.server.node;

import io.tideline.server.service.routing.NodeAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;

/**
 * The file {@code tideline.ready} in the data directory: there while the node serves, so that
 * scripts and tests can wait for it and find the ports. One JSON object:
 *
 * <pre>
 *   {"pid":4711,"version":"0.2.0","node":"node-1","grpc":"127.0.0.1:7420","raft":"127.0.0.1:7421",
 *    "http":"127.0.0.1:7422"}
 * </pre>
 *
 * A node with a {@code tablestore.port} adds {@code "tablestore":"127.0.0.1:7423"}.
 *
 * <p>A killed node leaves it behind: check that the process lives, too. The next start deletes it
 * first. A node that cannot write it, as on a full disk, serves without it.
 */
final class ReadyFile {

  static final String NAME = "tideline.ready";

  private final Path file;

  ReadyFile(Path dataDirectory) {
    this.file = dataDirectory.resolve(NAME);
  }

  void delete() throws IOException {
    Files.deleteIfExists(file);
  }

  /**
   * Appears whole. Not synced: it tells of a process, which does not outlive the machine either.
   */
  void write(NodeAddress address, String version, Optional<String> tablestore) throws IOException {
    String json =
        "{\"pid\":%d,\"version\":\"%s\",\"node\":\"%s\",\"grpc\":\"%s\",\"raft\":\"%s\",\"http\":\"%s\"%s}\n"
            .formatted(
                ProcessHandle.current().pid(),
                version,
                address.nodeId(),
                address.grpcAddress(),
                address.raftAddress(),
                address.httpAddress(),
                tablestore.map(",\"tablestore\":\"%s\""::formatted).orElse(""));
    Path temporary = file.resolveSibling(NAME + ".new");
    Files.writeString(temporary, json);
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
  }
}
