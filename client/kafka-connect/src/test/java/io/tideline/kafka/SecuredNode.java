package io.tideline.kafka;

import static io.tideline.kafka.LocalKafka.JSON;
import static io.tideline.kafka.LocalKafka.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.TidelineClient;
import io.tideline.client.TlsOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A node of the checkout's last build that serves only by TLS, and only callers with rights. */
final class SecuredNode implements AutoCloseable {

  private final Path directory;
  private final Process process;
  private final String endpoint;

  SecuredNode(Path directory) throws IOException, InterruptedException {
    this.directory = directory;
    makeCertificates(directory);
    List<String> arguments = new ArrayList<>(List.of("server"));
    for (String setting :
        List.of(
            "node.data_directory=" + directory.resolve("data"),
            "tls.directory=" + directory.resolve("certs/nodes/node-1"),
            "security.mode=enforce",
            "grpc.port=0",
            "raft.port=0",
            "http.port=0")) {
      arguments.addAll(List.of("--set", setting));
    }
    process = tideline(directory, arguments);
    Path ready = directory.resolve("data/tideline.ready");
    await().atMost(PATIENCE).until(() -> Files.exists(ready) || !process.isAlive());
    assertThat(ready).as(Files.readString(directory.resolve("server.log"))).exists();
    endpoint = JSON.readTree(ready.toFile()).path("grpc").asText();
  }

  /** Returns a folder that has only the new CA's certificate. */
  static Path makeCertificates(Path directory) throws IOException, InterruptedException {
    Path alone = Files.createDirectories(directory.resolve("ca-alone"));
    Process made = tideline(directory, List.of("certs", "create", "node-1=127.0.0.1"));
    assertThat(made.waitFor()).as(Files.readString(directory.resolve("certs.log"))).isZero();
    Files.copy(directory.resolve("certs/accounts/admin/ca.crt"), alone.resolve("ca.crt"));
    return alone;
  }

  String endpoint() {
    return endpoint;
  }

  Path caAlone() {
    return directory.resolve("ca-alone");
  }

  TidelineClient connectAsAdmin() {
    return TidelineClient.builder()
        .addresses(endpoint)
        .tls(TlsOptions.folder(directory.resolve("certs/accounts/admin")))
        .build();
  }

  private static Process tideline(Path directory, List<String> arguments) throws IOException {
    List<String> command = new ArrayList<>(arguments);
    command.add(0, Path.of("../../tools/bin/tideline").toRealPath().toString());
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(arguments.get(0) + ".log").toFile());
    builder.environment().put("TIDELINE_NO_BUILD", "1");
    builder.environment().put("TIDELINE_JAVA_OPTS", "-Xmx512m -XX:TieredStopAtLevel=1");
    return builder.start();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
