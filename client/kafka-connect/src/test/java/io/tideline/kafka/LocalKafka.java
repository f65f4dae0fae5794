package io.tideline.kafka;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/** A broker and distributed Connect workers on loopback, each in a process of its own. */
final class LocalKafka implements AutoCloseable {

  static final Duration PATIENCE = Duration.ofMinutes(10);
  static final ObjectMapper JSON = new ObjectMapper();

  private final Path directory;
  private final List<Process> processes = new ArrayList<>();
  private final HttpClient http = HttpClient.newHttpClient();
  private final String address = freeAddress();

  record Worker(Process process, String address) {}

  LocalKafka(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
  }

  String address() {
    return address;
  }

  /** A later call starts the same broker again. */
  Process startBroker() throws IOException, InterruptedException {
    Path settings = directory.resolve("broker.properties");
    if (!Files.exists(settings)) {
      Files.writeString(
          settings,
          """
          process.roles=broker,controller
          node.id=1
          listeners=PLAINTEXT://%1$s,CONTROLLER://%2$s
          advertised.listeners=PLAINTEXT://%1$s
          controller.listener.names=CONTROLLER
          controller.quorum.voters=1@%2$s
          log.dirs=%3$s
          num.partitions=3
          offsets.topic.replication.factor=1
          offsets.topic.num.partitions=1
          transaction.state.log.replication.factor=1
          transaction.state.log.min.isr=1
          transaction.state.log.num.partitions=1
          group.initial.rebalance.delay.ms=0
          log.cleaner.dedupe.buffer.size=2097152
          """
              .formatted(address, freeAddress(), directory.resolve("data")));
      String id = Uuid.randomUuid().toString();
      Process format =
          java("kafka.tools.StorageTool", "format", "-t", id, "-c", settings.toString());
      assertThat(format.waitFor()).as("formatting, see %s", directory).isZero();
    }
    return java("kafka.Kafka", settings.toString());
  }

  Worker startWorker(String... more) throws IOException {
    String rest = freeAddress();
    Path settings = Files.createTempFile(directory, "worker", ".properties");
    Files.writeString(
        settings,
        """
        bootstrap.servers=%s
        listeners=http://%s
        plugin.path=%s
        plugin.discovery=service_load
        group.id=connect
        key.converter=org.apache.kafka.connect.storage.StringConverter
        value.converter=org.apache.kafka.connect.storage.StringConverter
        config.storage.topic=configs
        config.storage.replication.factor=1
        offset.storage.topic=offsets
        offset.storage.replication.factor=1
        offset.storage.partitions=1
        offset.flush.interval.ms=2000
        status.storage.topic=statuses
        status.storage.replication.factor=1
        status.storage.partitions=1
        scheduled.rebalance.max.delay.ms=0
        """
                .formatted(address, rest, Path.of("target", "plugin").toAbsolutePath())
            + String.join("\n", more));
    return new Worker(
        java("org.apache.kafka.connect.cli.ConnectDistributed", settings.toString()), rest);
  }

  void awaitReady(Worker worker) {
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofSeconds(1))
        .failFast("the worker has ended, see " + directory, () -> !worker.process().isAlive())
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> send(request(worker, "/health")).statusCode() == 200);
  }

  HttpResponse<String> configure(Worker worker, Map<String, String> settings)
      throws IOException, InterruptedException {
    return send(
        request(worker, "/connectors/source/config")
            .header("Content-Type", "application/json")
            .PUT(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(settings))));
  }

  /** For each task that runs, its worker's address. */
  List<String> runningTasks(Worker worker) throws IOException, InterruptedException {
    List<String> workers = new ArrayList<>();
    String status = send(request(worker, "/connectors/source/status")).body();
    for (JsonNode task : JSON.readTree(status).path("tasks")) {
      assertThat(task.path("state").asText()).as(status).isNotEqualTo("FAILED");
      if (task.path("state").asText().equals("RUNNING")) {
        workers.add(task.path("worker_id").asText());
      }
    }
    return workers;
  }

  private static HttpRequest.Builder request(Worker worker, String path) {
    return HttpRequest.newBuilder(URI.create("http://" + worker.address() + path))
        .timeout(PATIENCE);
  }

  private HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  /** Without our own classes, so that a worker must find the connector in its plugin path. */
  private Process java(String... arguments) throws IOException {
    String classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(
                entry ->
                    entry.endsWith(".jar") && !new File(entry).getName().startsWith("tideline-"))
            .collect(joining(File.pathSeparator));
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", classPath));
    command.addAll(List.of(arguments));
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(processes.size() + ".log").toFile())
            .start();
    processes.add(process);
    return process;
  }

  private static String freeAddress() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      return "127.0.0.1:" + socket.getLocalPort();
    }
  }

  @Override
  public void close() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }
}
