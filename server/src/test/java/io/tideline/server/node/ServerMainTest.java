package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The process of a node from outside: its log, exit codes and signals. */
@Tag("long")
final class ServerMainTest {

  private static final Duration PATIENCE = Duration.ofSeconds(120);

  @TempDir private Path directory;

  private final List<Process> processes = new ArrayList<>();

  @AfterEach
  void endProcesses() {
    processes.forEach(Process::destroyForcibly);
  }

  @Test
  void misspeltKeyExitsWithItsCodeAndASuggestion() throws Exception {
    Process process = start("--set", "grpc.prot=1");
    assertThat(exitCode(process)).isEqualTo(ServerMain.EXIT_CONFIG);
    assertThat(output()).contains("unknown key \"grpc.prot\"", "did you mean \"grpc.port\"?");
  }

  @Test
  void directoryOfSomethingElseExitsWithItsCode() throws Exception {
    Path data = Files.createDirectories(directory.resolve("data"));
    Files.writeString(data.resolve("photo.jpg"), "x");
    Process process = start(node(data));
    assertThat(exitCode(process)).isEqualTo(ServerMain.EXIT_CONFIG);
    assertThat(output()).contains("cannot start", "photo.jpg").doesNotContain("\tat ");
  }

  @Test
  void s1OpenNodeOnAllAddressesExitsWith78AndNamesBothWaysOut() throws Exception {
    Path data = directory.resolve("data");
    Process process = start("--data", data.toString(), "--set", "network.bind_address=0.0.0.0");
    assertThat(exitCode(process)).isEqualTo(78);
    assertThat(output()).contains("tideline certs create", "security.mode: open");
  }

  @Test
  void startThatFailsUnforeseenIsNoOrderlyStop() throws Exception {
    Process process = start(FailingStart.class);
    assertThat(exitCode(process)).as(output()).isEqualTo(ServerMain.EXIT_FAILURE);
    assertThat(output()).contains("cannot start", "IllegalStateException: a defect");
  }

  /** A node whose start has a defect. */
  static final class FailingStart {
    public static void main(String[] args) throws Exception {
      ServerMain.Start start =
          _ -> {
            throw new IllegalStateException("a defect");
          };
      System.exit(ServerMain.run(ServerMain.parse(args), start));
    }
  }

  @Test
  void signalIsAnOrderlyStop() throws Exception {
    Path data = directory.resolve("data");
    Path ready = data.resolve(ReadyFile.NAME);
    Process process = start(node(data));
    await().atMost(PATIENCE).until(() -> Files.exists(ready) || !process.isAlive());
    assertThat(process.isAlive()).as(output()).isTrue();
    assertThat(Files.readString(ready)).contains("\"pid\":" + process.pid());
    process.destroy();
    assertThat(exitCode(process)).as(output()).isZero();
    assertThat(ready).doesNotExist();
    assertThat(output())
        .contains("memory: heap up to", "off-heap up to", "ready: gRPC 127.0.0.1:", "stopped");
  }

  @Test
  void logInJsonHasNoOtherLineFromStartToStop() throws Exception {
    Path data = directory.resolve("data");
    List<String> arguments = new ArrayList<>(List.of(node(data)));
    arguments.addAll(List.of("--set", "logging.format=json"));
    Process process = start(arguments.toArray(String[]::new));
    await().atMost(PATIENCE).until(() -> Files.exists(data.resolve(ReadyFile.NAME)));
    process.destroy();

    assertThat(exitCode(process)).as(output()).isZero();
    assertThat(output()).contains("\"message\":\"memory: heap up to", "\"message\":\"stopped\"");
    assertThat(output().lines())
        .allMatch(line -> line.matches("\\{\"time\":.*\"node\":\"node-1\".*}"));
  }

  @Test
  void hangupReloadsTheFileAndAMistakeLeavesTheNodeRunning() throws Exception {
    Path data = directory.resolve("data");
    Path file = Files.writeString(directory.resolve("node.yaml"), "logging.level: warn");
    List<String> arguments = new ArrayList<>(List.of(node(data)));
    arguments.addAll(List.of("--config", file.toString()));
    Process process = start(arguments.toArray(String[]::new));
    await().atMost(PATIENCE).until(() -> Files.exists(data.resolve(ReadyFile.NAME)));

    Files.writeString(file, "logging.level: info\npartition.split_bytes: large");
    hangUp(process, "nothing changed: " + file + " line 2: partition.split_bytes");
    assertThat(output()).doesNotContain("Z INFO");

    Files.writeString(file, "logging.level: info\nengine.compression: none");
    hangUp(process, "engine.compression stays \"lz4\"; \"none\" needs a restart");
    assertThat(output()).contains("logging.level was \"warn\" and is now \"info\"");
    assertThat(process.isAlive()).isTrue();
  }

  private void hangUp(Process process, String awaited) throws Exception {
    assertThat(exitCode(new ProcessBuilder("sh", "-c", "kill -HUP " + process.pid()).start()))
        .isZero();
    await().atMost(PATIENCE).untilAsserted(() -> assertThat(output()).contains(awaited));
  }

  private static String[] node(Path data) {
    return new String[] {
      "--data", data.toString(),
      "--set", "grpc.port=0",
      "--set", "raft.port=0",
      "--set", "http.port=0",
      "--set", "memory.off_heap_bytes=128MiB",
      "--set", "log.segment_bytes=4MiB"
    };
  }

  private Process start(String... args) throws IOException {
    return start(ServerMain.class, args);
  }

  private Process start(Class<?> main, String... args) throws IOException {
    // A build under nohup would pass on that SIGHUP is ignored.
    List<String> command = new ArrayList<>(List.of("env", "--default-signal=HUP"));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-Xmx256m",
            "-XX:TieredStopAtLevel=1",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-Dlogback.statusListenerClass=ch.qos.logback.core.status.NopStatusListener",
            "-cp",
            System.getProperty("java.class.path"),
            main.getName()));
    command.addAll(List.of(args));
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("output.txt").toFile())
            .start();
    processes.add(process);
    return process;
  }

  private static int exitCode(Process process) throws InterruptedException {
    assertThat(process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).as("ended").isTrue();
    return process.exitValue();
  }

  private String output() throws IOException {
    return Files.readString(directory.resolve("output.txt"));
  }
}
