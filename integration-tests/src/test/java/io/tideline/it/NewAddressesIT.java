package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.NodeDescriptor;
import io.tideline.server.FreePorts;
import io.tideline.server.Transient;
import io.tideline.server.node.TestNode;
import io.tideline.server.node.TidelineServer;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Nodes restart one by one onto new IP addresses, under the same names and ports. */
@Tag("long")
class NewAddressesIT {

  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final List<String> NAMES = List.of("alpha", "bravo", "charlie");
  private static final String STORE = "chats";

  @RegisterExtension final Nodes nodes = new Nodes();

  private final int raftPort = FreePorts.take();
  private final int grpcPort = FreePorts.take();
  private final Map<String, String> dns = new TreeMap<>();
  private final Map<String, ChildProcess> running = new TreeMap<>();

  /** An application with the JVM's default cache of names. It ends at its first failed append. */
  static final class Writer {
    private Writer() {}

    public static void main(String[] addresses) throws InterruptedException {
      try (TidelineClient client =
          TidelineClient.builder().addresses(addresses).deadline(Duration.ofSeconds(90)).build()) {
        client
            .stores()
            .create(
                StoreSpec.builder(STORE).identifierField("name", IdentifierType.STRING).build());
        for (int i = 0; i < 20_000; i++) {
          long start = System.nanoTime();
          client.append(TimelineKey.of(STORE, "room"), Message.of("text", "hello"));
          System.out.println("appended in ms: " + (System.nanoTime() - start) / 1_000_000);
          Thread.sleep(30);
        }
      }
    }
  }

  @AfterEach
  void endProcesses() {
    running.values().forEach(ChildProcess::close);
  }

  @Test
  void noAppendFailsWhateverBecomesOfTheOldAddresses() throws Exception {
    Files.createFile(hosts()); // No name has an address yet.
    for (int i = 0; i < NAMES.size(); i++) {
      start(NAMES.get(i), "127.0.0.1" + i);
    }
    for (int i = 0; i < NAMES.size(); i++) {
      publish(NAMES.get(i), "127.0.0.1" + i);
    }
    startWriter();
    awaitWhole();

    stop("alpha");
    InetAddress silent = InetAddress.ofLiteral("127.0.0.10");
    try (var _ = new ServerSocket(raftPort, 50, silent);
        var _ = new ServerSocket(grpcPort, 50, silent)) {
      move("alpha", "127.0.0.20");
      stop("bravo");
      try (var _ =
          TidelineServer.start(
              TestNode.config(nodes.directory().resolve("stranger"))
                  .with(settings("bravo", "127.0.0.11").toArray(String[]::new)))) {
        move("bravo", "127.0.0.21");
        stop("charlie");
        awaitAppends(); // Only nodes at new addresses are left.
        move("charlie", "127.0.0.22");
      }
    }
    System.out.println(
        "append times in ms: " + times().stream().mapToLong(t -> t).summaryStatistics());
  }

  private void move(String name, String address) throws IOException {
    start(name, address);
    publish(name, address);
    awaitWhole();
  }

  private List<String> settings(String name, String address) {
    return List.of(
        "node.id=" + name,
        "network.bind_address=" + address,
        "raft.port=" + raftPort,
        "grpc.port=" + grpcPort,
        "http.port=0");
  }

  private void start(String name, String address) {
    String members =
        NAMES.stream()
            .map(each -> "%s=%s:%d/%d".formatted(each, each, raftPort, grpcPort))
            .collect(Collectors.joining(",", "cluster.members=", ""));
    String data = nodes.directory().resolve(name).toString();
    List<String> arguments = new ArrayList<>(List.of("server", "--data", data, "--set", members));
    settings(name, address).forEach(setting -> arguments.addAll(List.of("--set", setting)));
    running.put(
        name, nodes.cli().startWith(List.of(hostsOption()), arguments.toArray(String[]::new)));
  }

  private void stop(String name) {
    running.get(name).terminate();
    assertThat(running.get(name).awaitExit(PATIENCE)).isZero();
  }

  /** As in Kubernetes, a name gets its address only after the node has begun to listen there. */
  private void publish(String name, String address) throws IOException {
    await(name + " listens")
        .atMost(PATIENCE)
        .ignoreException(ConnectException.class)
        .untilAsserted(() -> new Socket(InetAddress.ofLiteral(address), raftPort).close());
    dns.put(name, address);
    Path next = nodes.directory().resolve("hosts.next");
    Files.write(next, dns.keySet().stream().map(each -> dns.get(each) + " " + each).toList());
    Files.move(next, hosts(), StandardCopyOption.ATOMIC_MOVE);
  }

  private void startWriter() {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                hostsOption(),
                "-cp",
                System.getProperty("java.class.path"),
                Writer.class.getName()));
    NAMES.forEach(name -> command.add(name + ":" + grpcPort));
    running.put(
        "writer",
        ChildProcess.start("writer", command, Map.of(), nodes.directory().resolve("writer.out")));
  }

  /** Every node sees the others, passes a write on, and has it in its own replica. */
  private void awaitWhole() {
    awaitAppends();
    for (String address : dns.values()) {
      try (Wire wire = new Wire(address, grpcPort)) {
        await(address + " serves").atMost(PATIENCE).until(wire::isServing);
        await(address + " is in touch")
            .atMost(PATIENCE)
            .ignoreExceptionsMatching(Transient.FAILOVER)
            .untilAsserted(
                () -> {
                  assertThat(
                          wire.admin()
                              .listNodes(ListNodesRequest.getDefaultInstance())
                              .getNodesList())
                      .allMatch(NodeDescriptor::getAlive);
                  wire.append(STORE, Wire.id(address), Wire.text("here"));
                  assertThat(wire.scanAll(STORE, Wire.id(address))).isNotEmpty();
                });
      }
    }
  }

  private void awaitAppends() {
    ChildProcess writer = running.get("writer");
    int before = times().size();
    await("appends go on")
        .atMost(PATIENCE)
        .failFast(() -> assertThat(writer.isAlive()).as(() -> writer.tail(30)).isTrue())
        .until(() -> times().size() > before + 5);
  }

  private List<Long> times() {
    return running
        .get("writer")
        .output()
        .lines()
        .filter(line -> line.matches("appended in ms: [0-9]+"))
        .map(line -> Long.valueOf(line.replaceAll("[^0-9]", "")))
        .toList();
  }

  private Path hosts() {
    return nodes.directory().resolve("hosts");
  }

  private String hostsOption() {
    return "-Djdk.net.hosts.file=" + hosts();
  }
}
