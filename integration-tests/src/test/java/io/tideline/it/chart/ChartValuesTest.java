package io.tideline.it.chart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.tideline.server.config.ConfigException;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.config.SecurityMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the chart makes of its values, without running pods. */
@Tag("long")
final class ChartValuesTest {

  private static final String CHART =
      " conf/helm/tideline --set image.repository=tideline,tls.secret=tls ";
  private static final String OPEN = "--set tls.secret=,tls.disabled=true";
  private static final String ALERTS = "conf/monitoring/alerts.yaml";
  private static final String MONITORED =
      "--set monitoring.podMonitor=true,monitoring.tokenSecret=token,monitoring.labels.team=chat --set-file monitoring.alerts="
          + ALERTS;
  private static final ObjectMapper YAML = new YAMLMapper();

  @TempDir Path directory;
  private Workstation shell;

  @BeforeEach
  void writeValues() throws IOException {
    shell = new Workstation(directory);
    Files.writeString(
        directory.resolve("many.yaml"),
        """
        image: {tag: "7", pullPolicy: Always, pullSecrets: [{name: registry}]}
        tls: {publicSecret: public}
        storage: {size: 1.5Ti, className: fast}
        onePodPerMachine: false
        backup: {claim: backups, keySecret: key, credentialsSecret: s3}
        settings:
          backup: {start_time: 02:30, target: ""}
          http: {origins: ["https://a.example.org", "https://b.example.org"]}
          partition: {split_bytes: 17179869184}
          tablestore: {port: 7423}
        bindAddress: "::"
        serviceType: LoadBalancer
        serviceAnnotations: {internal: "true"}
        serviceAccountAnnotations: {role: backups}
        podAnnotations: {owner: chat}
        podLabels: {team: chat}
        nodeSelector: {disk: ssd}
        tolerations: [{key: databases, operator: Exists}]
        priorityClassName: high
        env: [{name: AWS_PROFILE, value: backups}]
        coldStorage: {size: 4Ti, className: slow}
        networkPolicy: {enabled: true}
        extraVolumes: [{name: ca, configMap: {name: ca}}]
        extraVolumeMounts: [{name: ca, mountPath: /ca}]
        """);
  }

  @Test
  void theLinterAndAnApiServerAcceptIt() throws Exception {
    shell.run("helm lint --strict conf/helm/tideline");
    shell.run("helm lint --strict" + CHART + MONITORED);
    try (ControlPlane api = new ControlPlane(directory)) {
      api.start();
      shell.run("kubectl label namespace default pod-security.kubernetes.io/warn=restricted");
      for (String values : List.of("", OPEN, "--values many.yaml")) {
        shell.run("helm lint --strict" + CHART + values);
        shell.run("helm template chat" + CHART + values + " >all.yaml");
        assertThat(shell.run("kubectl create --dry-run=server --warnings-as-errors -f all.yaml"))
            .contains("statefulset.apps/chat created");
      }
    }
  }

  @Test
  void settingsReachTheNode() throws Exception {
    NodeConfig config = configuration("--values many.yaml");
    assertThat(config.number(ConfigKey.find("partition.split_bytes").orElseThrow()))
        .isEqualTo(16L << 30);
    assertThat(config.httpOrigins()).hasSize(2);
    assertThat(config.publicTlsDirectory()).hasValue(Path.of("/secrets/public-tls"));
    assertThat(config.securityMode()).isEqualTo(SecurityMode.ENFORCE);
    assertThat(render("Service", "--values many.yaml").findValuesAsText("port")).contains("7423");
  }

  @Test
  void onlyAnInstallationMayFoundAClusterAndNotForLong() throws Exception {
    String settings = "kubectl get configmap chat -o jsonpath='{.data.tideline\\.yaml}'";
    try (ControlPlane api = new ControlPlane(directory)) {
      api.start();
      Instant before = Instant.now();

      shell.run("helm install chat" + CHART);
      assertThat(
              Instant.parse(YAML.readTree(shell.run(settings)).path("cluster.bootstrap").asText()))
          .isBetween(before, Instant.now().plus(Duration.ofMinutes(30)));

      shell.run("helm upgrade chat" + CHART + "--set bootstrap=true");
      assertThat(shell.run(settings)).contains("cluster.join").doesNotContain("cluster.bootstrap");
    }
  }

  @Test
  void renderedTemplatesNeverRenewThePermissionToFoundACluster() throws Exception {
    String time = "2027-03-10T12:00:00Z";

    assertThat(configuration("").text(ConfigKey.CLUSTER_BOOTSTRAP)).isEqualTo("false");
    assertThat(configuration("--set bootstrapUntil=" + time).text(ConfigKey.CLUSTER_BOOTSTRAP))
        .isEqualTo(time);
  }

  @Test
  void coldVolumesMountsAndThePolicyAreThere() throws Exception {
    JsonNode pods = render("StatefulSet", "--values many.yaml");

    assertThat(pods.findValuesAsText("mountPath")).contains("/cold", "/ca");
    assertThat(pods.findValuesAsText("storage")).containsExactly("1.5Ti", "4Ti");
    assertThat(configuration("--values many.yaml").text(ConfigKey.NODE_DISKS))
        .isEqualTo("hdd=/cold");
    assertThat(
            render("NetworkPolicy", "--values many.yaml")
                .at("/spec/ingress/1")
                .findValuesAsText("port"))
        .containsExactlyInAnyOrder("grpc", "http", "tablestore");
  }

  @Test
  void twoClustersAreSubchartsOfOneRelease() throws IOException {
    shell.run("mkdir -p app/charts && cp -rL conf/helm/tideline app/charts/");
    Files.writeString(
        directory.resolve("app/Chart.yaml"),
        """
        apiVersion: v2
        name: app
        version: 1.0.0
        dependencies:
          - {name: tideline, alias: one, version: ">0.0.0", condition: one.enabled}
          - {name: tideline, alias: two, version: ">0.0.0", condition: two.enabled}
        """);
    Files.writeString(
        directory.resolve("app/values.yaml"),
        """
        global: {team: chat}
        one: &one {enabled: true, fullnameOverride: "{{ .Release.Name }}-one", image: {repository: t}, tls: {secret: s}}
        two: {<<: *one, fullnameOverride: "{{ .Release.Name }}-two"}
        """);

    List<JsonNode> all =
        YAML.readerFor(JsonNode.class)
            .<JsonNode>readValues(shell.run("helm template shop app"))
            .readAll();

    assertThat(all)
        .map(one -> one.path("kind").asText() + " " + one.at("/metadata/name").asText())
        .doesNotHaveDuplicates()
        .contains("StatefulSet shop-one", "Service shop-two-nodes")
        .noneMatch(one -> one.endsWith(" shop"));
    assertThat(all)
        .filteredOn(one -> one.path("kind").asText().equals("StatefulSet"))
        .map(one -> one.at("/spec/selector"))
        .doesNotHaveDuplicates();
  }

  @Test
  void withoutTlsNodesAndProbesUsePlainText() throws Exception {
    assertThat(configuration(OPEN).securityMode()).isEqualTo(SecurityMode.OPEN);
    assertThat(render("StatefulSet", OPEN).findValuesAsText("scheme")).containsOnly("HTTP");
    assertThat(render("PodMonitor", OPEN + ",monitoring.podMonitor=true").findValues("scheme"))
        .isEmpty();
  }

  @Test
  void aPodWithoutARequiredZoneDoesNotStart() {
    assertThatThrownBy(() -> configuration("--set requireZones=true"))
        .hasMessageContaining("POD_ZONE is not set");
  }

  @Test
  void theAlertsArriveUnchangedAndSelectTheJob() throws IOException {
    JsonNode rule = render("PrometheusRule", MONITORED);
    assertThat(rule.path("spec")).isEqualTo(YAML.readTree(directory.resolve(ALERTS).toFile()));
    assertThat(rule.at("/metadata/labels/team").asText()).isEqualTo("chat");
    assertThat(render("PodMonitor", MONITORED).findValuesAsText("replacement"))
        .containsExactly("tideline/default/chat");
  }

  @ParameterizedTest
  @CsvSource({
    "chat.eu, replicas=3, the release is named chat.eu",
    "chat, replicas=2, /replicas",
    "chat, replica=5, properties 'replica' not allowed",
    "chat, storage.size=10GB, /storage/size",
    "chat, image.repository=, image.repository is empty",
    "chat, tls.secret=, tls.secret is empty",
    "chat, tls.disabled=true, tls names the secret tls",
    "chat, monitoring.podMonitor=true, monitoring.tokenSecret is empty",
    "chat, monitoring.alerts=alerts.yaml, --set-file",
    "chat, settings.grpc.port=1, settings.grpc.port is 1",
    "chat, settings.node.data_directory=/tmp, the chart sets it",
    "chat, settings.backup.target=/tmp/backups, lost with its pod"
  })
  void aMistakeIsNamed(String release, String value, String message) {
    assertThat(shell.refused("helm template " + release + CHART + "--set " + value))
        .contains(message);
  }

  /** As a pod without a zone reads it. */
  private NodeConfig configuration(String values) throws IOException, ConfigException {
    String text = render("ConfigMap", values).at("/data/tideline.yaml").asText();
    Path file = Files.writeString(directory.resolve("tideline.yaml"), text);
    return NodeConfig.load(file, Map.of("POD_NAME", "chat-0", "POD_ZONE", ""), List.of());
  }

  private JsonNode render(String kind, String values) throws IOException {
    String all = shell.run("helm template chat" + CHART + values);
    return YAML.readerFor(JsonNode.class).<JsonNode>readValues(all).readAll().stream()
        .filter(object -> object.path("kind").asText().equals(kind))
        .findFirst()
        .orElseThrow();
  }
}
