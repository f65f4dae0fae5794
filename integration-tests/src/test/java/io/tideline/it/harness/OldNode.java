package io.tideline.it.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.server.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A node of version 0.1 on its own, in a JVM of its own. */
public final class OldNode implements AutoCloseable {

  private static final Duration READY_MAX = Duration.ofMinutes(2);

  private final Path data;
  private final int grpcPort;
  private final ChildProcess process;
  private final Wire wire;

  private OldNode(Path data, int grpcPort, ChildProcess process) {
    this.data = data;
    this.grpcPort = grpcPort;
    this.process = process;
    wire = new Wire(ServerProcess.HOST, grpcPort);
  }

  /** Returns when the node serves. Skips the test if the checkout lacks the history. */
  public static OldNode start(Path directory) throws IOException {
    Path data = Files.createDirectories(directory).resolve("data");
    int grpcPort = FreePorts.take();
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(NodeConfig.shortLived().jvmOptions());
    command.add("--enable-native-access=ALL-UNNAMED");
    command.add("--sun-misc-unsafe-memory-access=allow");
    // The server's jar comes first, because it replaces a class of JRaft.
    Path server = PreviousRelease.V0_1.jar("server");
    command.addAll(List.of("-cp", server + ":" + server.resolveSibling("*")));
    command.addAll(List.of("io.tideline.tools.Main", "server", "--data", data.toString()));
    for (String setting :
        List.of(
            "grpc.port=" + grpcPort,
            "raft.port=" + FreePorts.take(),
            "http.port=" + FreePorts.take(),
            "memory.off_heap_bytes=256MiB",
            "log.segment_bytes=4MiB")) {
      command.addAll(List.of("--set", setting));
    }
    ChildProcess process =
        ChildProcess.start("the node of 0.1", command, Map.of(), directory.resolve("node.log"));
    OldNode node = new OldNode(data, grpcPort, process);
    try {
      await()
          .atMost(READY_MAX)
          .failFast(() -> assertThat(process.isAlive()).as(process::output).isTrue())
          .until(node.wire::isServing);
    } catch (RuntimeException | AssertionError failure) {
      node.close();
      throw failure;
    }
    return node;
  }

  public String endpoint() {
    return ServerProcess.HOST + ":" + grpcPort;
  }

  /** Its messages are today's. Only {@code StoreOptions} means something else to this node. */
  public Wire wire() {
    return wire;
  }

  public Path dataDirectory() {
    return data;
  }

  @Override
  public void close() {
    process.close();
    wire.close();
  }
}
