package io.tideline.it.guides;

import static io.tideline.it.guides.Reader.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TlsOptions;
import io.tideline.it.guides.Processes.Served;
import io.tideline.it.guides.Tally.Outcome;
import io.tideline.server.node.TestCluster;
import io.tideline.server.tls.TestCertificates;
import io.tideline.tools.cli.ExitCode;
import java.io.IOException;
import java.io.UncheckedIOException;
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
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.function.Executable;

/**
 * Runs the commands of a page in its order. Its files are in a directory of the test, and its
 * addresses are those of the test's nodes: one in this process, unless the test has started others.
 *
 * <p>Ordinary commands go to the real command line in this process. Nodes, benchmarks and lines
 * with more of the shell's language are {@link Processes}; Maven runs in the {@link CheckoutCopy}.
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

  /** They leave a node behind, or never return. */
  private static final String NEED_A_SCENE = "tideline (demo|timeline tail) .*";

  private static final Pattern FILE =
      Pattern.compile(
          ".*\\.jsonl?(\\.gz)?|.*\\.(key|pem|token)|.*tideline-data|backups|certs/.*"
              + "|/var/lib/tideline|\\.\\./older/.*");

  private final Path directory;
  private final Shell shell;
  private final Processes processes;
  private final Map<String, Step> before = new LinkedHashMap<>();
  private final Map<String, Step> instead = new LinkedHashMap<>();
  private final Map<String, String> otherNames = new HashMap<>();
  private final Set<Step> taken = new HashSet<>();
  private final Map<String, String> environment = new HashMap<>();
  private final Tideline tideline = new Tideline(environment);
  private final List<AutoCloseable> opened = new ArrayList<>();

  /** Of node-1, node-2 and so on. */
  private final List<String> endpoints = new ArrayList<>();

  /** Whether node-1 is n1, as in a {@link TestCluster}. */
  private boolean shortNames = true;

  /** Whether the page gets {@link #startFive five nodes}, however many a scene asks for. */
  private boolean isWide;

  private @Nullable TestCertificates certificates;
  private String page = "";
  private int number;
  private boolean figures;

  /** Of the command that is being taken; null until something has been done with it. */
  private @Nullable Outcome outcome;

  Terminal(Path directory) {
    this.directory = directory;
    this.shell = new Shell(directory, environment);
    this.processes = new Processes(directory, shell, environment);
    environment.put("XDG_CONFIG_HOME", directory.resolve("config").toString());
  }

  /** Runs the page on five secured nodes. */
  void widen() {
    isWide = true;
  }

  boolean isWide() {
    return isWide;
  }

  /** Makes what the page presumes, before each try of a command that begins so. */
  void before(String beginning, Step step) {
    before.put(beginning, step);
  }

  /** Treats commands that begin so in another way; the first that fits counts. */
  void instead(String beginning, Step step) {
    instead.put(beginning, step);
  }

  /** Goes on after a command that fails, so that one run tells all that is wrong. */
  void follow(Page page, Tally tally) {
    this.page = page.name();
    List<Executable> steps = new ArrayList<>();
    for (Block block : page.blocks(Kind.COMMANDS, Kind.SESSION, Kind.FILE)) {
      if (Kind.of(block).orElseThrow() == Kind.FILE) {
        steps.add(() -> Files.writeString(directory.resolve(block.file()), block.text()));
      } else {
        Command.of(block).forEach(command -> steps.add(() -> take(command, block, tally)));
      }
    }
    Assertions.assertAll(page.name(), steps);
    for (Map<String, Step> expected : List.of(before, instead)) {
      expected.forEach(
          (beginning, step) ->
              assertThat(taken.contains(step)).as("%s has '%s'", page, beginning).isTrue());
    }
  }

  private void take(Command command, Block block, Tally tally) throws Exception {
    System.out.println("$ " + command);
    figures = block.marks().contains("figures");
    outcome = null;
    tally.add(page, ++number, command.toString(), Outcome.FAILED);
    if (!takeFirst(instead, command)) {
      takeAsUsual(command);
    }
    assertThat(outcome).as("Scenes has not run '%s'", command).isNotNull();
    tally.add(page, number, command.toString(), outcome);
  }

  private void takeAsUsual(Command command) throws Exception {
    String words = command + " ";
    if (words.matches("(mvn|java) .*")) {
      build(command);
    } else if (command.begins("cd")) {
      shell.keep(command.line(), CHECKOUT, Map.of());
      outcome = Outcome.RUN;
    } else if (command.begins("export")) {
      processes.export(here(command), endpoints);
      outcome = Outcome.RUN;
    } else if (words.matches("tideline (bench|torture|simulate) .*")) {
      measure(command, "\\S");
    } else if (words.matches("tideline (dev|server) .*")) {
      start(command);
    } else if (!words.matches("(tideline|curl|jq|printf) .*") || words.matches(NEED_A_SCENE)) {
      fail("No test runs '%s'. Say in Scenes how, or name a test with by=.", command);
    } else if (LOOKS.matcher(command.toString()).matches()) {
      await().pollInSameThread().atMost(PATIENCE).untilAsserted(() -> prepareAndRun(command));
    } else {
      prepareAndRun(command);
    }
  }

  private void build(Command command) throws IOException {
    Checkout.check(command);
    Checkout.check(Sizes.smaller(command));
    if (isChosen(command)) {
      CheckoutCopy.run(command, shell);
      outcome = Outcome.sized(command);
    } else {
      outcome = Outcome.TAKES_LONG;
    }
  }

  /**
   * Takes a benchmark or the like.
   *
   * @param result a pattern that is to be found in what it prints, if it is a long one and is run
   */
  void measure(Command command, String result) throws IOException {
    Command small = Sizes.smaller(command);
    parse(command);
    if (Sizes.of(command).isQuick()) {
      run(small);
      outcome = Outcome.sized(command);
      return;
    }
    if (command.begins("tideline bench")) {
      stopBeforeMeasuring(command);
    }
    if (isChosen(command)) {
      assertThat(processes.measure(here(small))).containsPattern(result);
      outcome = Outcome.sized(command);
    } else {
      leave(small);
    }
  }

  /**
   * The sizes of the page must be possible, too. With a directory that cannot be made a benchmark
   * ends after it has checked all its options and their ranges.
   */
  private void stopBeforeMeasuring(Command command) throws IOException {
    Path impossible = Files.writeString(file("a-file"), "").resolve("directory");
    boolean shortName =
        command.begins("tideline bench engine") || command.begins("tideline bench idle");
    Printed printed =
        attempt(command.with(shortName ? "--dir" : "--directory", impossible.toString()));
    assertThat(printed.exitCode())
        .as("%s%n%s", command, printed.both())
        .isIn(ExitCode.CANNOT_CREATE, ExitCode.IO);
    assertThat(printed.both()).contains("a-file");
  }

  /** What is started takes a write, and is stopped again unless it is in the background. */
  private void start(Command command) throws Exception {
    if (!isChosen(command)) {
      leave(command);
      return;
    }
    Served nodes = serve(command);
    use(nodes);
    String store = "started_" + number;
    given("store create " + store + " --id n:int64", "timeline append " + store + " 1 --field a=b");
    if (!command.isInBackground()) {
      nodes.close();
      endpoints.clear();
    }
  }

  /** Whether this run of the test has time for a command that takes long. */
  boolean isChosen(Command command) {
    return isWide || Choice.has(page, command.toString());
  }

  /** One that {@linkplain #isChosen is not chosen} is only parsed. */
  void leave(Command command) {
    if (command.program().equals("tideline")) {
      parse(command);
    }
    outcome = Outcome.TAKES_LONG;
  }

  /** Says what a scene has done with the command by itself. */
  void note(Outcome done) {
    outcome = done;
  }

  /** Starts {@code dev} or {@code server} as a process, which is stopped at the end. */
  Served serve(Command command) throws IOException {
    Served nodes = closedAtEnd(processes.serve(here(command)));
    outcome = Outcome.RUN;
    return nodes;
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
      Command.of("tideline " + line, "").forEach(own -> compare(own, attempt(own)));
    }
  }

  /** Runs it, compares with the page, and returns all that it has printed. */
  String run(Command command) {
    try {
      Printed printed;
      if (command.needsShell() || !command.program().equals("tideline")) {
        printed = processes.run(here(command), firstEndpoint());
      } else {
        printed = attempt(command);
        if (command.outputFile().isPresent()) {
          Files.writeString(file(command.outputFile().orElseThrow()), printed.out());
        }
      }
      compare(command, printed);
      outcome = Outcome.RUN;
      return printed.both();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String firstEndpoint() {
    if (endpoints.isEmpty()) {
      return "nowhere.invalid";
    }
    return isWide ? endpoints.getLast() : endpoints.getFirst();
  }

  Printed attempt(Command command) {
    return tideline.run(here(command), firstEndpoint());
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
    return command.map(this::here);
  }

  private String here(String word) {
    if (word.startsWith("conf/")) {
      assertThat(CHECKOUT.resolve(word)).exists();
      return CHECKOUT.resolve(word).toString();
    }
    if (FILE.matcher(word).matches() && !word.startsWith(directory.toString())) {
      return file(word).toString();
    }
    String local = node(word.replace("10.0.0.", "127.0.0."));
    int node = List.of(onPage(0), onPage(1), onPage(2)).indexOf(local);
    return node >= 0 && node < endpoints.size() ? endpoints.get(node) : local;
  }

  /** With the names that the test's nodes have for the page's. */
  String node(String text) {
    for (Map.Entry<String, String> name : otherNames.entrySet()) {
      text = text.replace(name.getKey(), name.getValue());
    }
    return shortNames ? text.replaceAll("node-(\\d)", "n$1") : text;
  }

  /** Gives one of the page's nodes another name. */
  void callNode(String onPage, String here) {
    otherNames.put(onPage, here);
  }

  private String asOnPage(String output) {
    String text = output.replaceAll("\\bn(\\d)\\b", "node-$1").replace(directory + "/", "");
    for (int i = 0; i < endpoints.size(); i++) {
      String port = endpoints.get(i).substring(endpoints.get(i).indexOf(':'));
      text = text.replaceAll("(localhost|127\\.0\\.0\\.1)" + port + "\\b", onPage(i));
    }
    return text;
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
    if (isWide) {
      return startFive(_ -> List.of(settings));
    }
    return use(
        TestCluster.start(Files.createTempDirectory(directory, "nodes"), count, null, settings),
        count);
  }

  /** The same with TLS; the folder {@code certs} has their certificates. */
  void startClosedNodes(int count) throws Exception {
    if (isWide) {
      startFive(_ -> List.of());
      return;
    }
    use(
        TestCluster.startSecure(
            Files.createTempDirectory(directory, "nodes"), count, certificates()),
        count);
    given("login " + String.join(",", endpoints) + " --certs certs/accounts/admin");
  }

  /**
   * Five secured nodes in three zones. Commands go to the fifth, which is drained, and so has no
   * replica of any store.
   *
   * @param settings of each node, by its index
   */
  TestCluster startFive(IntFunction<List<String>> settings) throws Exception {
    TestCertificates issuer = certificates();
    return startFive(i -> issuer.node("n" + (i + 1)), settings);
  }

  /** As above, with other folders of certificates. */
  TestCluster startFive(IntFunction<Path> tls, IntFunction<List<String>> settings)
      throws Exception {
    TestCluster nodes =
        TestCluster.startWith(
            Files.createTempDirectory(directory, "nodes"),
            5,
            null,
            i -> {
              List<String> all = new ArrayList<>(settings.apply(i));
              all.addAll(List.of("tls.directory=" + tls.apply(i), "node.zone=z" + i % 3));
              return all;
            });
    use(nodes, 5);
    given("login " + firstEndpoint() + " --certs certs/accounts/admin", "node drain node-5");
    return nodes;
  }

  private TestCertificates certificates() throws Exception {
    if (certificates == null) {
      certificates = new TestCertificates(file("certs"));
    }
    return certificates;
  }

  private TestCluster use(TestCluster nodes, int count) {
    closedAtEnd(nodes);
    shortNames = true;
    endpoints.clear();
    for (int i = 0; i < count; i++) {
      endpoints.add(nodes.grpcAddress(i));
    }
    return nodes;
  }

  /** Commands go to these nodes from now on. */
  void use(Served nodes) {
    shortNames = false;
    endpoints.clear();
    endpoints.addAll(nodes.endpoints());
  }

  /** Commands go to this node from now on. */
  void use(String endpoint) {
    endpoints.clear();
    endpoints.add(endpoint);
  }

  /** Of the node that commands go to, which is started if there is none. */
  String endpoint() throws Exception {
    if (endpoints.isEmpty()) {
      startNodes(1);
    }
    return firstEndpoint();
  }

  TidelineClient connect() throws Exception {
    TidelineClientBuilder client = TidelineClient.builder().addresses(endpoint());
    return (isWide ? client.tls(TlsOptions.folder(file("certs/accounts/admin"))) : client).build();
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
