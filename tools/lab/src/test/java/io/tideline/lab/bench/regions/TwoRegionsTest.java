package io.tideline.lab.bench.regions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.AdminClient;
import io.tideline.client.ClusterHealth;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceState;
import io.tideline.client.Entry;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.RetryPolicy;
import io.tideline.client.TidelineClient;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.Grant;
import io.tideline.client.access.Role;
import io.tideline.server.tls.CertificateFolder;
import io.tideline.tools.Main;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.FileTrees;
import io.tideline.tools.cli.TestSurroundings;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Four processes in two regions, with the home in the east. */
@Tag("long")
final class TwoRegionsTest {

  private static final List<String> ZONES = List.of("east", "east", "west", "west");
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @Test
  void homeAnswersWhileTheLinkIsHeldAndHealthShowsTheCut() throws Exception {
    try (RegionCluster cluster = new RegionCluster(directory, ZONES, List.of(), System::nanoTime);
        TidelineClient client = cluster.clientIn("east").build()) {
      cluster.processes.startAll();
      Messenger chat = client.messenger("chat").createStores();
      chat.join("team", "ana", "bob");
      client
          .admin()
          .splitPartition(
              client.admin().replicas(chat.store()).replicas().getFirst().partition().partitionId(),
              Identifier.of("m"));
      cluster.setHome(client.admin(), "east", "west");
      cluster.awaitHome(client.admin(), "east");
      String health = "cluster health --endpoint " + cluster.processes.endpoint(0);
      assertThat(run(ExitCode.OK, health))
          .contains("Home: east, then west.", "The loss of west would cost nothing.")
          .containsPattern(
              "The loss of east would cost a recovery of 5 partitions, with the writes of about \\d+ s");

      cluster.link.hold(true);

      // One attempt each, in less time than any election takes.
      Messenger once =
          client
              .withRetryPolicy(RetryPolicy.never())
              .withDeadline(Duration.ofSeconds(4))
              .messenger("chat");
      AtomicInteger sent = new AtomicInteger();
      await()
          .atMost(PATIENCE)
          .until(
              () -> {
                long id =
                    once.send("team", "ana", Message.of("text", "word" + sent.incrementAndGet()))
                        .sequenceId();
                once.awaitDelivery("team", id);
                assertThat(texts(once.sync("bob", DevicePosition.START, 1_000)))
                    .hasSize(sent.get());
                assertThat(once.conversations("bob")).hasSize(1);
                assertThat(once.search("bob", "word" + sent.get()).hits()).hasSize(1);
                return lagSeconds(cluster, 2) > 15;
              });
      assertThat(run(ExitCode.FAILED, health))
          .contains("DEGRADED: 2 of 4", "all writes that no other zone has received");

      cluster.link.hold(false);
      cluster.awaitHome(client.admin(), "east");
    }
  }

  @Test
  void oneCommandRecoversFromTheLossOfHomeAndTheReturnLosesNothing() throws Exception {
    Path certs = directory.resolve("certs");
    run(
        ExitCode.OK,
        "certs create --dir "
            + certs
            + " node-1=127.0.0.1 node-2=127.0.0.1 node-3=127.0.0.1 node-4=127.0.0.1");
    try (RegionCluster cluster = new RegionCluster(directory, ZONES, List.of(), System::nanoTime)) {
      LocalCluster nodes = cluster.processes;
      nodes.useCertificates(certs);
      nodes.startAll();
      TlsOptions asAdmin = TlsOptions.folder(CertificateFolder.adminFolder(certs));
      try (TidelineClient east = cluster.clientIn("east").tls(asAdmin).build();
          TidelineClient west = cluster.clientIn("west").tls(asAdmin).build()) {
        cluster.setHome(east.admin(), "east", "west");
        Messenger home = east.messenger("chat").createStores();
        var _ =
            east.access()
                .createAccount("app", AccountKind.SERVICE, List.of(Grant.on("*", Role.EDITOR)));
        String token = east.access().createToken("app", "", Duration.ofHours(1)).token();
        home.join("team", "ana", "bob");
        home.send("team", "ana", Message.of("text", "kept"), "first");
        home.awaitDelivery("team");
        cluster.awaitHome(east.admin(), "east");
        awaitCopied(east.admin());

        cluster.link.hold(true);
        long lostId = home.send("team", "ana", Message.of("text", "lost")).sequenceId();
        home.awaitDelivery("team");
        DeviceState phone = new DeviceState("bob");
        DevicePosition position = sync(home, phone, DevicePosition.START);
        assertThat(texts(phone)).containsExactly("kept", "lost");
        nodes.kill(0);
        nodes.kill(1);

        String recover =
            "cluster unsafe-recover --set tls.directory=%s --set node.id=node-3 --set grpc.port=%d --lost-zone "
                .formatted(
                    CertificateFolder.nodeFolder(certs, "node-3"), cluster.ports.get(2).grpc());
        assertThat(run(ExitCode.FAILED, recover + "south"))
            .contains("the cluster's zones are [east, west]");
        assertThat(run(ExitCode.OK, recover + "east --yes"))
            .contains(
                "Fenced: node-1, node-2",
                "RECALL",
                "The home zones become west,east.",
                "Recovered.");

        try (TidelineClient app =
            TidelineClient.builder()
                .addresses(nodes.endpoints().toArray(String[]::new))
                .tls(TlsOptions.trusting(certs.resolve("ca.crt")))
                .token(token)
                .deadline(PATIENCE)
                .build()) {
          Messenger chat = app.messenger("chat");
          assertThat(chat.send("team", "ana", Message.of("text", "kept"), "first").duplicate())
              .isTrue();
          assertThat(chat.send("team", "ana", Message.of("text", "after")).sequenceId())
              .isGreaterThan(lostId);
          chat.awaitDelivery("team");
          position = sync(chat, phone, position);
          assertThat(texts(phone)).containsExactly("kept", "after");

          cluster.link.hold(false);
          assertFencedAndRenew(nodes);
          List<String> all = new ArrayList<>(List.of("kept", "after"));
          all.addAll(
              sendWhile(
                  chat,
                  () -> {
                    cluster.awaitHome(west.admin(), "west");
                    west.admin().setHome(List.of("east", "west"));
                    cluster.awaitHome(west.admin(), "east");
                    return true;
                  }));
          chat.awaitDelivery("team");
          sync(chat, phone, position);
          assertThat(texts(phone)).isEqualTo(all);
        }
      }
    }
  }

  private static void assertFencedAndRenew(LocalCluster nodes) throws IOException {
    for (int old : List.of(0, 1)) {
      nodes.start(old);
      await().atMost(PATIENCE).until(() -> nodes.dead().contains(old));
      assertThat(Files.readString(nodes.log(old))).contains("fenced");
      FileTrees.deleteTree(nodes.data(old));
      nodes.start(old);
    }
    nodes.awaitServing(0);
    nodes.awaitServing(1);
  }

  /** Returns the texts that were acknowledged; no send may fail. */
  private static List<String> sendWhile(Messenger chat, Callable<Boolean> work) throws Exception {
    List<String> sent = new ArrayList<>();
    FutureTask<Boolean> working = new FutureTask<>(work);
    Thread.ofPlatform().daemon().start(working);
    await()
        .atMost(PATIENCE.multipliedBy(3))
        .until(
            () -> {
              String text = "busy " + sent.size();
              chat.send("team", "ana", Message.of("text", text));
              sent.add(text);
              return working.isDone();
            });
    assertThat(working.get()).isTrue();
    return sent;
  }

  private static void awaitCopied(AdminClient admin) {
    await().atMost(PATIENCE).until(() -> admin.health(0).state() == ClusterHealth.State.HEALTHY);
  }

  private static DevicePosition sync(Messenger chat, DeviceState phone, DevicePosition from) {
    DevicePage page = chat.sync("bob", from, DeviceOptions.defaults().withState());
    page.events().forEach(phone::apply);
    return page.hasMore() ? sync(chat, phone, page.position()) : page.position();
  }

  private static List<String> texts(DeviceState phone) {
    return phone.messages("team").stream()
        .flatMap(entry -> entry.message().getString("text").stream())
        .toList();
  }

  private static List<Entry> texts(DevicePage page) {
    return page.events().stream().flatMap(event -> event.entry().stream()).toList();
  }

  private static double lagSeconds(RegionCluster cluster, int node) throws IOException {
    String name = "tideline_replication_lag_seconds ";
    try (InputStream metrics =
        URI.create("http://" + cluster.processes.httpEndpoint(node) + "/metrics")
            .toURL()
            .openStream()) {
      return new String(metrics.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith(name))
          .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
          .findAny()
          .orElseThrow();
    }
  }

  private static String run(int exitCode, String command) {
    TestSurroundings surroundings = new TestSurroundings();
    int ended = Main.execute(surroundings.contextWithRunningClock(), command.split(" "));
    String told = surroundings.out() + surroundings.err();
    assertThat(ended).as(told).isEqualTo(exitCode);
    return told;
  }
}
