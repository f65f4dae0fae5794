package io.tideline.it.guides;

import static io.tideline.it.guides.Reader.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.TidelineClient;
import io.tideline.server.node.TestCluster;
import io.tideline.server.tls.TestCertificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.function.Executable;

/**
 * Runs the commands of a page in its order. Its files are in a directory of the test, and its
 * addresses are those of the test's nodes: one in this process, unless the test has started others.
 */
final class Terminal implements AutoCloseable {

  /** What a test does with a command of the page. */
  interface Step {
    void take(Command command) throws Exception;
  }

  static final Duration PATIENCE = Duration.ofSeconds(60);

  /** Commands that only look at a cluster, which may need a moment to be as the page shows it. */
  private static final Pattern LOOKS =
      Pattern.compile("tideline (top|cluster (status|health)|(partition|operator) list).*");

  private static final Pattern FILE =
      Pattern.compile(
          ".*\\.jsonl?(\\.gz)?|.*tideline-data|certs/.*|/var/lib/tideline|\\.\\./older/.*");

  private final Path directory;
  private final Map<String, Step> before = new LinkedHashMap<>();
  private final Map<String, Step> instead = new LinkedHashMap<>();
  private final Set<Step> taken = new HashSet<>();
  private final Map<String, String> environment = new HashMap<>();
  private final Tideline tideline = new Tideline(environment);
  private final List<AutoCloseable> opened = new ArrayList<>();

  /** Of node-1, node-2 and so on. */
  private final List<String> endpoints = new ArrayList<>();

  private boolean figures;

  Terminal(Path directory) {
    this.directory = directory;
    environment.put("XDG_CONFIG_HOME", directory.resolve("config").toString());
  }

  /** Makes what the page presumes, before each try of a command that begins so. */
  void before(String beginning, Step step) {
    before.put(beginning, step);
  }

  /** Treats commands that begin so in another way; the first that fits counts. */
  void instead(String beginning, Step step) {
    instead.put(beginning, step);
  }

  /** Commands that begin so are only parsed. */
  void parseOnly(String beginning, String reason) {
    instead(
        beginning,
        command -> {
          System.out.println("  only parsed: " + reason);
          parse(command);
        });
  }

  /** Goes on after a command that fails, so that one run tells all that is wrong. */
  void follow(Page page) {
    List<Executable> steps = new ArrayList<>();
    for (Block block : page.blocks(Kind.COMMANDS, Kind.SESSION, Kind.FILE)) {
      if (Kind.of(block).orElseThrow() == Kind.FILE) {
        steps.add(() -> Files.writeString(directory.resolve(block.file()), block.text()));
      } else {
        Command.of(block).forEach(command -> steps.add(() -> take(command, block)));
      }
    }
    Assertions.assertAll(page.name(), steps);
    for (Map<String, Step> expected : List.of(before, instead)) {
      expected.forEach(
          (beginning, step) ->
              assertThat(taken.contains(step)).as("%s has '%s'", page, beginning).isTrue());
    }
  }

  private void take(Command command, Block block) throws Exception {
    System.out.println("$ " + command);
    figures = block.marks().contains("figures");
    if (takeFirst(instead, command)) {
      return;
    }
    if (!command.program().equals("tideline")) {
      Checkout.check(command);
    } else if (LOOKS.matcher(command.toString()).matches()) {
      await().pollInSameThread().atMost(PATIENCE).untilAsserted(() -> prepareAndRun(command));
    } else {
      // They would never return, or take minutes.
      assertThat(command.toString())
          .as("PagesIT must say what is to be done instead")
          .doesNotMatch("tideline (dev|server|demo|bench|torture|simulate|timeline tail).*");
      prepareAndRun(command);
    }
  }

  private void prepareAndRun(Command command) throws Exception {
    takeFirst(before, command);
    endpoint();
    run(command);
  }

  private boolean takeFirst(Map<String, Step> steps, Command command) throws Exception {
    for (Map.Entry<String, Step> step : steps.entrySet()) {
      if (command.begins(step.getKey())) {
        taken.add(step.getValue());
        step.getValue().take(command);
        return true;
      }
    }
    return false;
  }

  /** Runs commands of the test's own, which must succeed. */
  void given(String... lines) throws Exception {
    endpoint();
    for (String line : lines) {
      Command.of("tideline " + line, "").forEach(this::run);
    }
  }

  /** Runs it, compares with the page, and returns all that it has printed. */
  String run(Command command) {
    Printed printed = attempt(command);
    compare(command, printed);
    return printed.both();
  }

  Printed attempt(Command command) {
    return tideline.run(
        here(command), endpoints.isEmpty() ? "nowhere.invalid" : endpoints.getFirst());
  }

  void parse(Command command) {
    tideline.parse(here(command));
  }

  void compare(Command command, Printed printed) {
    System.out.print(printed.both());
    new Printed(printed.exitCode(), asOnPage(printed.out()), asOnPage(printed.both()))
        .isAsShown(command, figures);
  }

  /** With the files, addresses and names of nodes that the test has. */
  Command here(Command command) {
    return new Command(command.words().stream().map(this::here).toList(), command.shown());
  }

  private String here(String word) {
    if (word.startsWith("conf/")) {
      assertThat(CHECKOUT.resolve(word)).exists();
      return CHECKOUT.resolve(word).toString();
    }
    if (FILE.matcher(word).matches()) {
      return file(word).toString();
    }
    String local = word.replace("10.0.0.", "127.0.0.").replaceAll("node-(\\d)", "n$1");
    int node = List.of(onPage(0), onPage(1), onPage(2)).indexOf(local);
    return node >= 0 && node < endpoints.size() ? endpoints.get(node) : local;
  }

  private String asOnPage(String output) {
    String text = output.replaceAll("\\bn(\\d)\\b", "node-$1").replace(directory + "/", "");
    for (int i = 0; i < endpoints.size(); i++) {
      String port = endpoints.get(i).substring(endpoints.get(i).indexOf(':'));
      text = text.replaceAll("(localhost|127\\.0\\.0\\.1)" + port + "\\b", onPage(i));
    }
    // Hints name an endpoint only if it is not the usual one.
    return text.replace(" --endpoint " + onPage(0), "");
  }

  private static String onPage(int node) {
    return "127.0.0.1:" + (7420 + 10 * node);
  }

  /** Where the test has what a page calls so. */
  Path file(String name) {
    return directory.resolve(name.replaceFirst("^\\.*/", ""));
  }

  /** Of the commands that follow. */
  Map<String, String> environment() {
    return environment;
  }

  /** Commands go to these nodes from now on. */
  TestCluster startNodes(int count, String... settings) throws Exception {
    return use(
        TestCluster.start(Files.createTempDirectory(directory, "nodes"), count, null, settings),
        count);
  }

  /** The same with TLS; the folder {@code certs} has their certificates. */
  void startClosedNodes(int count) throws Exception {
    TestCertificates certificates = new TestCertificates(file("certs"));
    use(
        TestCluster.startSecure(Files.createTempDirectory(directory, "nodes"), count, certificates),
        count);
    given("login " + String.join(",", endpoints) + " --certs certs/accounts/admin");
  }

  private TestCluster use(TestCluster nodes, int count) {
    closedAtEnd(nodes);
    endpoints.clear();
    for (int i = 0; i < count; i++) {
      endpoints.add(nodes.grpcAddress(i));
    }
    return nodes;
  }

  /** Commands go to this node from now on. */
  void use(String endpoint) {
    endpoints.clear();
    endpoints.add(endpoint);
  }

  /** Of the first node, which is started if there is none. */
  String endpoint() throws Exception {
    if (endpoints.isEmpty()) {
      startNodes(1);
    }
    return endpoints.getFirst();
  }

  TidelineClient connect() throws Exception {
    return TidelineClient.connect(endpoint());
  }

  <T extends AutoCloseable> T closedAtEnd(T resource) {
    opened.add(resource);
    return resource;
  }

  @Override
  public void close() {
    Assertions.assertAll(opened.reversed().stream().map(resource -> resource::close));
  }
}
