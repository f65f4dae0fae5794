package io.tideline.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.ClusterHealth;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.Grant;
import io.tideline.client.access.Role;
import io.tideline.it.Relay;
import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.ServerProcess;
import io.tideline.server.FreePorts;
import io.tideline.server.node.PortBlock;
import io.tideline.server.tls.TestCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Every client knows one address: that of a real proxy, with TLS, before three nodes. */
@Tag("long")
final class BehindProxyIT {

  /** Where the nodes listen. They reach the first one, and it reaches them, through relays. */
  private static final String DIRECT = "127.0.0.2";

  /** Ends TLS, and gives each request to the next node. */
  private static final String NGINX =
      """
      daemon off; master_process off; pid nginx.pid; error_log stderr warn;
      events {}
      http {
        access_log off;
        client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi;
        uwsgi_temp_path uwsgi; scgi_temp_path scgi;
        upstream tideline { server <1>; server <2>; server <3>; }
        server {
          listen <address> ssl http2;
          ssl_certificate <certs>/tls.crt; ssl_certificate_key <certs>/tls.key;
          location / { grpc_pass grpcs://tideline; }
        }
      }
      """;

  /** Passes TLS through, and checks nothing, like a Service whose probes have not noticed yet. */
  private static final String HAPROXY =
      """
      defaults
        mode tcp
        timeout connect 5s
        timeout client 60s
        timeout server 60s
        option redispatch
      listen tideline
        bind <address>
        balance roundrobin
        server one <1>
        server two <2>
        server three <3>
      """;

  @RegisterExtension final Nodes nodes = new Nodes();

  private final List<Relay> relays = new ArrayList<>();
  private final List<Traffic> traffic = new ArrayList<>();

  @AfterEach
  void close() throws IOException {
    traffic.forEach(Traffic::close);
    for (Relay relay : relays) {
      relay.close();
    }
  }

  @Test
  void nginx() throws Exception {
    goOnThroughACutOffNodeAndARollingRestart("nginx");
  }

  @Test
  void haproxy() throws Exception {
    goOnThroughACutOffNodeAndARollingRestart("haproxy");
  }

  private void goOnThroughACutOffNodeAndARollingRestart(String kind) throws Exception {
    TestCertificates certificates = new TestCertificates(nodes.directory().resolve("certs"));
    List<ServerProcess> cluster = startCluster(certificates);
    int port = FreePorts.take();
    try (ChildProcess _ =
            startProxy(
                kind,
                port,
                cluster.stream().map(node -> DIRECT + ":" + node.grpcPort()).toList(),
                certificates);
        TidelineClient admin =
            TidelineClient.builder()
                .addresses(cluster.stream().map(ServerProcess::endpoint).toArray(String[]::new))
                .tls(TlsOptions.folder(certificates.account("admin")))
                .deadline(Driver.PATIENCE)
                .build()) {
      await()
          .until(
              () ->
                  admin.admin().health(Long.MAX_VALUE).state() == ClusterHealth.State.HEALTHY
                      && !PortBlock.isFree(port));
      admin
          .stores()
          .create(
              StoreSpec.builder("chat")
                  .identifierField("name", IdentifierType.STRING)
                  .replicas(3)
                  .splitPoint(Identifier.of("k"))
                  .splitPoint(Identifier.of("q"))
                  .build());
      var _ =
          admin
              .access()
              .createAccount("app", AccountKind.SERVICE, List.of(Grant.on("chat", Role.EDITOR)));
      ObjectNode connect =
          Trees.object()
              .put("ca", certificates.ca().toString())
              .put("timeoutMs", 10_000)
              .put("token", admin.access().createToken("app", "", Duration.ofHours(1)).token());
      connect.putArray("addresses").add(ServerProcess.HOST + ":" + port);
      for (String client : Traffic.CLIENTS) {
        traffic.add(new Traffic(client, connect, "chat", nodes.directory()));
      }
      Traffic.awaitRounds(traffic, 5, kind + " at the start");

      for (int round = 0; round < 2; round++) {
        relays.forEach(Relay::hold);
        Traffic.awaitRounds(traffic, 10, kind + " with a node cut off");
        relays.forEach(Relay::release);
        awaitHealthy(admin);
        // Its connections go to the other nodes, so more of them are on the first.
        for (ServerProcess node : round == 0 ? cluster.subList(1, 3) : cluster.subList(0, 1)) {
          node.stop();
          node.restart();
          Traffic.awaitRounds(traffic, 5, kind + " with a node restarted");
          awaitHealthy(admin);
        }
      }

      for (Traffic one : traffic) {
        int acknowledged = one.stop();
        assertThat(admin.scan(ScanSpec.of(TimelineKey.of("chat", one.client()))))
            .hasSize(acknowledged);
      }
    }
  }

  @Test
  void callsThatAreTogetherLargerThanNginxTakesInOneRequestSucceed() throws Exception {
    int port = FreePorts.take();
    try (SecuredNode node = new SecuredNode(nodes.directory().resolve("node"));
        ChildProcess proxy =
            startProxy(
                "nginx",
                port,
                Collections.nCopies(3, node.placeholders().get("<secured>")),
                node.certificates())) {
      await().until(() -> !PortBlock.isFree(port));
      ObjectNode connect =
          Trees.object()
              .put("op", "connect")
              .put("ca", node.certificates().ca().toString())
              .put("timeoutMs", 50_000)
              .put("token", node.accountToken(Role.EDITOR));
      connect.putArray("addresses").add(ServerProcess.HOST + ":" + port);
      for (String client : Traffic.CLIENTS) {
        try (Driver driver = Driver.of(client, nodes.directory())) {
          driver.call(connect);
          long before = node.callsOnStreams();
          await()
              .atMost(Driver.PATIENCE)
              .until(() -> driver.call(puts(24, 1)).has("ok") && node.callsOnStreams() > before);

          JsonNode reply = driver.call(puts(600, 8_000));

          assertThat(reply.has("ok")).as("%s: %s", client, reply).isTrue();
        }
      }
      assertThat(proxy.output()).doesNotContain("too large");
    }
  }

  private static ObjectNode puts(int count, int bytes) {
    ObjectNode parallel = Trees.object().put("op", "parallel");
    ArrayNode calls = parallel.putArray("calls");
    for (int i = 0; i < count; i++) {
      ObjectNode put = calls.addObject().put("op", "putMeta").put("store", "chat");
      put.putArray("timeline").add("room" + i);
      put.putObject("fields").put("text", "x".repeat(bytes));
    }
    return parallel;
  }

  private static void awaitHealthy(TidelineClient admin) {
    await()
        .atMost(Driver.PATIENCE)
        .until(() -> admin.admin().health(100).state() == ClusterHealth.State.HEALTHY);
  }

  private List<ServerProcess> startCluster(TestCertificates certificates) throws IOException {
    List<String> members =
        Nodes.members(3).stream()
            .map(one -> one.replaceFirst("^(.*)=[^:]*", "$1=$1.localhost"))
            .toList();
    List<ServerProcess> cluster = new ArrayList<>();
    for (int node = 0; node < 3; node++) {
      List<String> hosts = new ArrayList<>(List.of("127.0.0.1 localhost"));
      for (int other = 0; other < 3; other++) {
        hosts.add(
            ((node == 0) == (other == 0) ? DIRECT : ServerProcess.HOST)
                + " node-"
                + (other + 1)
                + ".localhost");
      }
      List<String> options = new ArrayList<>(NodeConfig.defaults().jvmOptions());
      options.add(
          "-Djdk.net.hosts.file=" + Files.write(nodes.directory().resolve("hosts-" + node), hosts));
      String[] parts = members.get(node).split("[:/]", -1);
      relays.add(new Relay(Integer.parseInt(parts[1]), DIRECT));
      relays.add(new Relay(Integer.parseInt(parts[2]), DIRECT));
      NodeConfig config =
          new NodeConfig(options, NodeConfig.defaults().settings())
              .with("network.bind_address", DIRECT)
              .with("tls.directory", certificates.node("node-" + (node + 1)).toString());
      cluster.add(
          nodes.launchMember(node, members, config, nodes.directory().resolve("data-" + node)));
    }
    cluster.forEach(ServerProcess::awaitReady);
    return cluster;
  }

  private ChildProcess startProxy(
      String kind, int port, List<String> upstream, TestCertificates certificates)
      throws IOException {
    String text =
        (kind.equals("nginx") ? NGINX : HAPROXY)
            .replace("<address>", ServerProcess.HOST + ":" + port)
            .replace("<certs>", certificates.node("proxy").toString());
    for (int node = 0; node < 3; node++) {
      text = text.replace("<" + (node + 1) + ">", upstream.get(node));
    }
    String file = Files.writeString(nodes.directory().resolve("proxy.conf"), text).toString();
    List<String> command =
        kind.equals("nginx")
            ? List.of(
                "/usr/sbin/nginx", "-p", nodes.directory().toString(), "-e", "stderr", "-c", file)
            : List.of("/usr/sbin/haproxy", "-db", "-n", "1000", "-f", file);
    return ChildProcess.start(kind, command, Map.of(), nodes.directory().resolve("proxy.out"));
  }
}
