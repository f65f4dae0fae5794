package io.tideline.it.clients;

import io.tideline.it.harness.ServerProcess;
import io.tideline.server.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Every client passes every case of the table, against real nodes. {@code
 * -Dtideline.clients=java,python} chooses clients, and {@code -Dtideline.cases=PATTERN} cases.
 */
@Tag("slow")
class ClientBehavioursIT {

  private static final String CLIENTS = "java,typescript,python,asyncio";

  private static final Map<String, Driver> DRIVERS = new HashMap<>();

  @TempDir static Path directory;
  private static OpenNode open;
  private static SecuredNode secured;
  private static int runs;

  @BeforeAll
  static void start() throws Exception {
    open = new OpenNode(directory.resolve("open"));
    secured = new SecuredNode(directory.resolve("secured"));
  }

  @AfterAll
  static void stop() {
    DRIVERS.values().forEach(Driver::close);
    secured.close();
    open.close();
  }

  private static List<Behaviour> cases() throws IOException {
    Pattern chosen = Pattern.compile(System.getProperty("tideline.cases", ""));
    return Behaviour.readTable().stream().filter(it -> chosen.matcher(it.name()).find()).toList();
  }

  private static Stream<Arguments> pairs(String clients, List<Behaviour> cases) {
    return Stream.of(clients.split(",", -1))
        .flatMap(client -> cases.stream().map(behaviour -> Arguments.of(client, behaviour)));
  }

  static Stream<Arguments> table() throws IOException {
    return pairs(System.getProperty("tideline.clients", CLIENTS), cases());
  }

  /** This transport has no shared streams. */
  static Stream<Arguments> tableOfSockets() throws IOException {
    return pairs(
        "python-sockets,asyncio-sockets",
        cases().stream()
            .filter(it -> it.steps().stream().noneMatch(step -> step.has("untilOnStream")))
            .toList());
  }

  @Tag("long")
  @ParameterizedTest(name = "{0}, {1}", quoteTextArguments = false)
  @MethodSource("tableOfSockets")
  void behavesOnPythonsSockets(String client, Behaviour behaviour) throws Exception {
    behaves(client, behaviour);
  }

  @ParameterizedTest(name = "{0}, {1}", quoteTextArguments = false)
  @MethodSource("table")
  void behaves(String client, Behaviour behaviour) throws Exception {
    Driver driver = DRIVERS.computeIfAbsent(client, name -> Driver.of(name, directory));
    // New ones for each case: a gRPC server may hold its port for a moment after it has terminated.
    List<Integer> ports = List.of(FreePorts.take(), FreePorts.take());
    Placeholders placeholders = new Placeholders("-" + ++runs);
    placeholders.define("<first>", address(ports.get(0)));
    placeholders.define("<second>", address(ports.get(1)));
    placeholders.define("<dead>", address(FreePorts.take()));
    secured.placeholders().forEach(placeholders::define);
    try (FaultProxy proxy = new FaultProxy(open.channel(), ports)) {
      new Steps(driver, open, secured, proxy, placeholders).run(behaviour.steps());
    }
  }

  private static String address(int port) {
    return ServerProcess.HOST + ":" + port;
  }
}
