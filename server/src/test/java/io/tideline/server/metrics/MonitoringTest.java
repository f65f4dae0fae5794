package io.tideline.server.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import io.tideline.proto.v1.ChangeStreamOptions;
import io.tideline.proto.v1.ConsumerServiceGrpc;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.LeaseSharesRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.GeneratedPage;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.messenger.backlog.ChatStores;
import io.tideline.server.tls.CertifiedKey;
import io.tideline.server.tls.TestCertificates;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The alerts and the dashboard of {@code conf/monitoring} fit what a node tells. The tests that
 * need Prometheus' {@code promtool} are skipped unless it is on the path.
 */
final class MonitoringTest {

  private static final Path ALERTS = Path.of("..", "conf", "monitoring", "alerts.yaml");
  private static final Path DASHBOARD = Path.of("..", "conf", "monitoring", "dashboard.json");
  private static final Path DOCS = Path.of("..", "docs", "reference", "metrics.md");
  private static final Path GUIDE = Path.of("..", "docs", "operating", "monitoring.md");
  private static final Path ALERTS_TEST =
      Path.of("src/test/resources/io/tideline/server/metrics/alerts-test.yaml");

  /** Prometheus adds these to what it scrapes. */
  private static final List<String> TARGET_LABELS = List.of("job", "instance");

  /** A list of labels, as in {@code sum by (le)}. */
  private static final Pattern GROUPING =
      Pattern.compile("\\b(?:by|without|on|ignoring) \\(([^)]*)\\)");

  /** A metric with its matchers: a word that is no function, operator or variable. */
  private static final Pattern SELECTOR =
      Pattern.compile("(?<![\\w$])(?!(?:and|or|unless)\\b)([a-z]\\w*+)(?! *\\()(?:\\{([^}]*)})?");

  private static final Pattern MATCHER = Pattern.compile("(\\w+)[=!~]+\"([^\"]*)\"");

  /** Of a closed node, which has all metrics. */
  private static String page;

  @TempDir private Path directory;

  @BeforeAll
  static void scrape(@TempDir Path home) throws Exception {
    TestCertificates certificates = new TestCertificates(home.resolve("certs"));
    CertifiedKey admin = CertifiedKey.read(certificates.account("admin"));
    try (TestNode node =
            TestNode.start(
                TestNode.config(home.resolve("data"))
                    .with("tls.directory=" + certificates.node("node-1")),
                InstantSource.system());
        HttpClient client =
            HttpClient.newBuilder().sslContext(certificates.clientContext(admin)).build()) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      node.append("im", "c", "hello");
      ChatStores.create(node);
      ChatStores.join(node, "ana");
      URI uri = URI.create("https://" + node.server().info().address().httpAddress() + "/metrics");
      createConsumer(node);
      page =
          await()
              .atMost(Duration.ofMinutes(1))
              .pollInterval(Duration.ofSeconds(1))
              .until(
                  () ->
                      client
                          .send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString())
                          .body(),
                  text -> text.contains("tideline_consumer_lag_seconds{"));
    }
  }

  private static void createConsumer(TestNode node) {
    node.createStore(
        "posts",
        StoreOptions.newBuilder()
            .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
            .setChanges(ChangeStreamOptions.newBuilder().setRetentionMs(3_600_000))
            .build());
    var _ =
        ConsumerServiceGrpc.newBlockingStub(node.channel())
            .leaseShares(
                LeaseSharesRequest.newBuilder()
                    .setStore("posts")
                    .setConsumer("push")
                    .setWorker("w")
                    .build());
  }

  @Test
  void o1AlertsNameOnlyWhatANodeHas() throws IOException {
    List<String> summaries = values(ALERTS, "summary");
    List<String> expressions = values(ALERTS, "expr");
    assertThat(summaries).hasSameSizeAs(expressions);
    for (int i = 0; i < summaries.size(); i++) {
      requireKnown(expressions.get(i));
      requireLabels(expressions.get(i), found("\\$labels\\.(\\w+)", summaries.get(i)));
    }
  }

  @Test
  void o1TheDashboardNamesOnlyWhatANodeHas() throws IOException {
    List<String> expressions = values(DASHBOARD, "expr");
    List<String> legends = found("(?m)^ *\\{\"refId\"(.*)", Files.readString(DASHBOARD));
    assertThat(legends).as("queries, one a line").hasSameSizeAs(expressions);
    for (int i = 0; i < expressions.size(); i++) {
      requireKnown(expressions.get(i));
      requireLabels(expressions.get(i), found("\\{\\{(\\w+)}}", legends.get(i)));
    }
    List<String> variables =
        found("label_values\\((.*), \\w+\\)", String.join("\n", values(DASHBOARD, "query")));
    assertThat(variables).hasSize(2).allSatisfy(MonitoringTest::requireKnown);
  }

  @Test
  void o1AHealthyNodeSaysSo() {
    assertThat(page.lines())
        .contains(
            "tideline_partitions_leaderless 0.0",
            "tideline_partitions_catching_up 0.0",
            "tideline_replication_lag_seconds 0.0",
            "tideline_writes_stopped 0.0");
    assertThat(number("tideline_disk_free_bytes"))
        .isPositive()
        .isLessThan(number("tideline_disk_size_bytes"));
  }

  @Test
  void theReferenceHasEveryMetricAndAlert() throws IOException {
    GeneratedPage reference = new GeneratedPage("metrics.md", MonitoringTest.class);
    reference.add(
        """
        # Metrics and alerts

        A secured node has these metrics. [Monitoring](../operating/monitoring.md) says how to collect them.
        """);
    listMetrics(reference, found("(?m)^# HELP (tideline_\\w+) ", page));
    reference.add("## Alerts");
    listAlerts(reference);
    reference.assertIsCurrent();
  }

  private static void listMetrics(GeneratedPage reference, List<String> names) {
    reference.table(List.of("metric", "type", "labels", "meaning"));
    for (String name : names.stream().sorted().toList()) {
      String sample = series(name + "(?:_count)?").getFirst();
      reference.row(
          List.of(
              "`" + name + "`",
              found("# TYPE " + name + " (.*)", page).getFirst(),
              String.join(", ", found(MATCHER.pattern(), sample)),
              found("# HELP " + name + " (.*)", page).getFirst()));
    }
  }

  private static void listAlerts(GeneratedPage reference) throws IOException {
    List<String> rules = found("(?s)- alert: (.*?)annotations:", Files.readString(ALERTS));
    List<String> expressions = values(ALERTS, "expr");
    List<String> summaries = values(ALERTS, "summary");
    reference.table(List.of("alert", "severity", "condition", "for", "summary"));
    for (int i = 0; i < rules.size(); i++) {
      String rule = rules.get(i);
      reference.row(
          List.of(
              "`" + rule.lines().findFirst().orElseThrow() + "`",
              found("severity: (.*)", rule).getFirst(),
              "`" + expressions.get(i).strip().replaceAll("\\s+", " ") + "`",
              String.join("", found(" for: (.*)", rule)),
              summaries
                  .get(i)
                  .replaceAll("\\{\\{ \\$(?:labels\\.)?(\\w+).*?}}", "*$1*")
                  .replaceAll("'(tideline [a-z ]+)'", "`$1`")
                  .replaceAll("docs/([\\w/#.-]*\\w)", "[$1](../$1)")));
    }
  }

  @Test
  void o1EachAlertIsDocumentedAndHasACase() throws IOException {
    List<String> alerts = values(ALERTS, "alert");
    assertThat(found("(?m)^\\| `(Tideline\\w+)`", Files.readString(DOCS))).isEqualTo(alerts);
    assertThat(found("alertname=\"(\\w+)\"", Files.readString(ALERTS_TEST)))
        .hasSameElementsAs(alerts);
    values(ALERTS_TEST, "series").stream()
        .map(series -> series.replaceFirst(", directory=\"[^\"]*\"", ""))
        .forEach(MonitoringTest::requireKnown);
  }

  /** Commands that the docs name are known to exist: PagesTest parses them. */
  @Test
  void o1SummariesSendToCommandsAndSectionsThatExist() throws IOException {
    String summaries = String.join("\n", values(ALERTS, "summary"));
    assertThat(found("`(tideline [a-z ]+)`", Files.readString(DOCS)))
        .containsAll(found("'(tideline [a-z ]+)'", summaries));
    for (String link : found("(docs/[\\w/#.-]*\\w)", summaries)) {
      String[] pageAndSection = link.split("#", 2);
      assertThat(found("(?m)^#+ (.*)", Files.readString(Path.of("..", pageAndSection[0]))))
          .map(title -> title.toLowerCase(Locale.ROOT).replace(",", "").replace(' ', '-'))
          .as(link)
          .contains(pageAndSection[1]);
    }
  }

  @Test
  void o1PromtoolTakesTheMetrics() throws Exception {
    promtool(page, "check", "metrics");
  }

  @Test
  void o1EachAlertFiresForItsCauseAlone() throws Exception {
    Files.copy(ALERTS, directory.resolve("alerts.yaml"));
    Files.copy(ALERTS_TEST, directory.resolve("alerts-test.yaml"));
    promtool("", "check", "rules", "--lint-fatal", "alerts.yaml");
    promtool("", "test", "rules", "alerts-test.yaml");
  }

  @Test
  void o1PromtoolParsesTheQueriesOfTheDashboard() throws Exception {
    StringBuilder rules = new StringBuilder("groups:\n- name: dashboard\n  rules:\n");
    List<String> expressions = values(DASHBOARD, "expr");
    for (int i = 0; i < expressions.size(); i++) {
      String expression =
          expressions
              .get(i)
              .replace("$__rate_interval", "1m")
              .replace("$job", "tideline")
              .replace("$instance", ".*");
      assertThat(expression).doesNotContain("$");
      rules.append("  - record: query_" + i + "\n    expr: '" + expression + "'\n");
    }
    Files.writeString(directory.resolve("dashboard.yaml"), rules);
    promtool("", "check", "rules", "dashboard.yaml");
  }

  @Test
  void o1PromtoolTakesTheConfigurationOfTheDocs() throws Exception {
    List<String> blocks =
        found("(?s)`prometheus.yml`:\n\n```yaml[^\n]*\n(.*?)```", Files.readString(GUIDE));
    assertThat(blocks).hasSize(1);
    Files.writeString(directory.resolve("prometheus.yml"), blocks.getFirst());
    Files.copy(ALERTS, directory.resolve("alerts.yaml"));
    Files.createFile(directory.resolve("prometheus.token"));
    Files.createFile(directory.resolve("ca.crt"));
    promtool("", "check", "config", "prometheus.yml");
  }

  /** Its metrics are there, with the labels and values that it asks for. */
  private static void requireKnown(String expression) {
    assertThat(metrics(expression)).as("metrics of %s", expression).isNotEmpty();
    Matcher selector = SELECTOR.matcher(withoutGroupings(expression));
    while (selector.find()) {
      String name = selector.group(1);
      if (!name.equals("up")) {
        assertThat(series(name)).as("series of %s, in %s", name, expression).isNotEmpty();
      }
      Matcher matcher = MATCHER.matcher(selector.group());
      while (matcher.find()) {
        if (!TARGET_LABELS.contains(matcher.group(1))) {
          assertThat(labelValues(name, matcher.group(1)))
              .as("values of %s, in %s", matcher.group(1), expression)
              .contains(matcher.group(2).split("\\|", -1));
        }
      }
    }
    for (String labels : found(GROUPING.pattern(), expression)) {
      requireLabels(expression, List.of(labels.split(", ", -1)));
    }
  }

  /** One of its metrics has each. */
  private static void requireLabels(String expression, List<String> labels) {
    for (String label : labels) {
      if (!TARGET_LABELS.contains(label)) {
        assertThat(metrics(expression))
            .as("a metric with the label %s, in %s", label, expression)
            .anyMatch(name -> !labelValues(name, label).isEmpty());
      }
    }
  }

  private static List<String> metrics(String expression) {
    return found(SELECTOR.pattern(), withoutGroupings(expression));
  }

  private static String withoutGroupings(String expression) {
    return GROUPING.matcher(expression).replaceAll("");
  }

  private static List<String> series(String name) {
    return found("(?m)^(" + name + "[ {].*)", page);
  }

  /** A method has series only once it was called; those of timelines count all the same. */
  private static List<String> labelValues(String name, String label) {
    List<String> told = found("[{,]" + label + "=\"([^\"]*)\"", String.join("\n", series(name)));
    if (told.isEmpty() || !label.equals("method")) {
      return told;
    }
    assertThat(told).contains("TimelineService/Append");
    return Stream.of(
            TimelineServiceGrpc.getServiceDescriptor(), CursorServiceGrpc.getServiceDescriptor())
        .flatMap(service -> service.getMethods().stream())
        .map(method -> method.getFullMethodName().replace("tideline.v1.", ""))
        .toList();
  }

  private static double number(String name) {
    assertThat(series(name)).hasSize(1);
    return Double.parseDouble(series(name).getFirst().replaceFirst(".* ", ""));
  }

  /** The first group of each match. */
  private static List<String> found(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
  }

  /** The texts of all fields of this name, at any depth. */
  private static List<String> values(Path file, String field) throws IOException {
    JsonFactory format = file.toString().endsWith(".json") ? new JsonFactory() : new YAMLFactory();
    List<String> values = new ArrayList<>();
    try (JsonParser parser = format.createParser(file.toFile())) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (token == JsonToken.VALUE_STRING && field.equals(parser.currentName())) {
          values.add(parser.getText());
        }
      }
    }
    assertThat(values).as("%s of %s", field, file).isNotEmpty();
    return values;
  }

  /** It ends with 0. */
  private void promtool(String input, String... arguments) throws Exception {
    assumeTrue(
        Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
            .anyMatch(folder -> Files.isExecutable(Path.of(folder, "promtool"))),
        "needs promtool on the path");
    Process process =
        new ProcessBuilder(Stream.concat(Stream.of("promtool"), Stream.of(arguments)).toList())
            .directory(directory.toFile())
            .redirectInput(Files.writeString(directory.resolve("input"), input).toFile())
            .redirectErrorStream(true)
            .start();
    String said = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("promtool %s: %s", List.of(arguments), said).isZero();
  }
}
