package io.tideline.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.ChangeEvent;
import io.tideline.client.ChangeWorker;
import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceTail;
import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.Messenger;
import io.tideline.client.StoreAlteration;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.ServerProcess;
import io.tideline.tools.cli.ExitCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Three regions, of which the home is frozen: a lost region is silent, and refuses nothing. */
@Tag("long")
final class RegionLossIT {

  private static final List<String> ZONES = List.of("east", "west", "north");

  @RegisterExtension final Nodes nodes = new Nodes();

  private final List<Traffic> traffic = new ArrayList<>();

  @AfterEach
  void close() {
    traffic.forEach(Traffic::close);
  }

  @Test
  void clientsTailsAndAConsumerGoOnAndLeadersReturnHome() throws Exception {
    List<ServerProcess> cluster =
        nodes.startCluster(
            ZONES.stream().map(zone -> NodeConfig.defaults().with("node.zone", zone)).toList(),
            ZONES.stream().map(nodes.directory()::resolve).toList());
    String[] addresses = cluster.stream().map(ServerProcess::endpoint).toArray(String[]::new);
    try (TidelineClient client =
            TidelineClient.builder().addresses(addresses).deadline(Driver.PATIENCE).build();
        TidelineClient west = TidelineClient.connect(addresses[1])) {
      await()
          .untilAsserted(
              () ->
                  assertThat(
                          InProcessCli.run(
                              ExitCode.OK,
                              "cluster home east,west,north --endpoint " + addresses[0]))
                      .contains("The loss of east would cost nothing."));
      Messenger chat = client.messenger("chat").createStores();
      client
          .stores()
          .alter(chat.store(), StoreAlteration.builder().changes(Duration.ofDays(1)).build());
      client
          .admin()
          .splitPartition(
              client.admin().replicas(chat.store()).replicas().getFirst().partition().partitionId(),
              Identifier.of("k"));
      Traffic.CLIENTS.forEach(name -> chat.join(name, "ana", "bob"));
      awaitLeaders(west, "node-1");
      Set<String> consumed = ConcurrentHashMap.newKeySet();
      ObjectNode connect = Trees.object().put("timeoutMs", 20_000);
      Arrays.stream(addresses).forEach(connect.putArray("addresses")::add);
      try (ChangeWorker _ =
              client
                  .changes(chat.store())
                  .consume(
                      "audit",
                      page ->
                          page.events().stream()
                              .filter(event -> event.kind() == ChangeEvent.Kind.APPENDED)
                              .forEach(
                                  event ->
                                      consumed.add(
                                          event.timeline().orElseThrow()
                                              + "/"
                                              + event.sequenceId())));
          DeviceTail device = chat.tail("bob", DevicePosition.START)) {
        for (String name : Traffic.CLIENTS) {
          traffic.add(new Traffic(name, connect, chat.store(), nodes.directory()));
        }
        Traffic.awaitRounds(traffic, 20, "at home");

        signal(cluster.getFirst(), "STOP");
        Traffic.awaitRounds(traffic, 20, "with home frozen");
        awaitLeaders(west, "node-2");
        int soFar = consumed.size();
        await("the consumer goes on").atMost(Driver.PATIENCE).until(() -> consumed.size() > soFar);

        assertThatThrownBy(
                () -> west.withDeadline(Driver.PATIENCE).messenger("chat").eraseUser("ana", false))
            .isInstanceOfSatisfying(
                TidelineException.class,
                e -> assertThat(e.code()).isEqualTo(ErrorCode.ERASURE_BLOCKED))
            .hasMessageContaining("node-1");

        signal(cluster.getFirst(), "CONT");
        awaitLeaders(west, "node-1");
        Traffic.awaitRounds(traffic, 20, "with home back");

        List<String> sent = new ArrayList<>();
        for (Traffic one : traffic) {
          IntStream.rangeClosed(1, one.stop()).forEach(id -> sent.add(one.client() + "/" + id));
        }
        await()
            .atMost(Driver.PATIENCE)
            .untilAsserted(() -> assertThat(consumed).hasSameSizeAs(sent));
        List<String> received = new ArrayList<>();
        while (received.size() < sent.size()) {
          device
              .next(Driver.PATIENCE)
              .orElseThrow()
              .events()
              .forEach(event -> received.add(event.conversation() + "/" + event.sequenceId()));
        }
        assertThat(received).containsExactlyInAnyOrderElementsOf(sent);
      }
    }
  }

  /** Of all partitions, and of the catalog. */
  private static void awaitLeaders(TidelineClient client, String node) {
    await()
        .atMost(Driver.PATIENCE.multipliedBy(2))
        .untilAsserted(
            () ->
                assertThat(client.admin().replicas("").replicas())
                    .isNotEmpty()
                    .allMatch(replica -> replica.partition().leaderNodeId().equals(node)));
  }

  private static void signal(ServerProcess node, String signal) throws Exception {
    assertThat(
            new ProcessBuilder("/bin/sh", "-c", "kill -s " + signal + " " + node.process().pid())
                .start()
                .waitFor())
        .isZero();
  }
}
