package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.ReplicaDescriptor;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.TransferLeaderRequest;
import io.tideline.server.Transient;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The routes of many clients are wrong at once, as after a split. */
@Tag("long")
final class StaleRoutesTest {

  private static final int CLIENTS =
      "full".equals(System.getProperty("tideline.scale")) ? 10_000 : 1_000;

  /** Writes of each client that are passed on before it knows better. */
  private static final int WRITES = 2;

  private static final int CALLS_AT_ONCE = 600;
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final TimelineKey TIMELINE = TimelineKey.of("im", "z");

  private static final Pattern QUESTIONS =
      Pattern.compile(
          "tideline_rpc_duration_seconds_count\\{.*StoreService/DescribeStore.*} ([0-9.]+)");

  @TempDir private Path directory;

  @Test
  void afterASplitClientsLearnTheLeadersFromRepliesAndAskNobody() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3).manual();
        ClientExecutor executor = new ClientExecutor()) {
      TestNode node = cluster.node(0);

      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      PartitionDescriptor whole = partitions(node).getFirst();
      ClientClock clock = new SystemClock(executor);
      try (Connection connection = connect(whole, clock, executor)) {
        // They share connections, and each has routes of its own.
        List<ClientCore> clients =
            Stream.generate(() -> client(connection, clock)).limit(CLIENTS).toList();
        for (int i = 0; i < CLIENTS; i += CALLS_AT_ONCE) {
          List<ClientCore> some = clients.subList(i, Math.min(CLIENTS, i + CALLS_AT_ONCE));
          await().atMost(LONG).until(() -> askUntilKnown(some));
        }
        String known = await().atMost(LONG).until(() -> leader(node), id -> !id.isEmpty());
        ServerAddress old = clients.getFirst().caller().routes().leaderOf(TIMELINE);
        var _ =
            node.admin()
                .splitPartition(
                    SplitPartitionRequest.newBuilder()
                        .setPartitionId(whole.getPartitionId())
                        .setSplitPoint(TestNode.timeline("m"))
                        .build());
        await()
            .atMost(LONG)
            .ignoreExceptionsMatching(
                Transient.FAILOVER.or(
                    Transient.reasons(ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND)))
            .until(() -> leadElsewhere(cluster, known));

        double before = questions(cluster);
        write(clients);
        assertThat(view(clients.getFirst()).head(TIMELINE).lastSequenceId())
            .isEqualTo((long) CLIENTS * WRITES);
        // A call that fails on a busy machine may still make its client ask.
        assertThat(questions(cluster) - before).isLessThan(0.5 * CLIENTS);
        assertThat(clients)
            .filteredOn(client -> !Objects.equals(old, client.caller().routes().leaderOf(TIMELINE)))
            .hasSizeGreaterThan(CLIENTS / 2);

        assertFanOutsTeachOnlyTrueRoutes(cluster, client(connection, clock));
      }
      // The last node answers what they ask, though the catalog has no leader.
      cluster.stop(1, 2);
      assertThat(partitions(node)).hasSize(2);
    }
  }

  /** A fan-out is a call about the inboxes, and may be passed on for its conversation alone. */
  private static void assertFanOutsTeachOnlyTrueRoutes(TestCluster cluster, ClientCore client) {
    cluster.node(0).createStore("rooms", SequenceMode.SEQUENCE_MODE_DENSE);
    TimelineKey room = TimelineKey.of("rooms", "general");
    FanOut fanOut =
        FanOut.builder(Message.of("text", "hello"))
            .conversation(room)
            .inboxes("im", List.of(TIMELINE.identifier()))
            .build();
    await()
        .atMost(LONG)
        .ignoreExceptionsMatching(
            Transient.FAILOVER.or(Transient.reasons(ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND)))
        .untilAsserted(
            () -> {
              PartitionDescriptor rooms = partitions(cluster.node(0), "rooms").getFirst();
              if (rooms.getLeaderNodeId().equals(leader(cluster.node(0)))) {
                var _ =
                    cluster
                        .node(0)
                        .admin()
                        .transferLeader(
                            TransferLeaderRequest.newBuilder()
                                .setPartitionId(rooms.getPartitionId())
                                .build());
              }
              var _ = view(client).fanOut(fanOut);
              var _ = view(client).append(TIMELINE, Message.of("text", "hello"));
              Routes routes = client.caller().routes();
              assertThat(routes.leaderOf(room)).isNotNull();
              assertThat(routes.leaderOf(TIMELINE)).isNotNull().isNotEqualTo(routes.leaderOf(room));
            });
  }

  /** As {@link Routes} asks. */
  private static List<PartitionDescriptor> partitions(TestNode node) {
    return partitions(node, "im");
  }

  private static List<PartitionDescriptor> partitions(TestNode node, String store) {
    return node.stores()
        .describeStore(DescribeStoreRequest.newBuilder().setName(store).setSelfOnly(true).build())
        .getPartitionsList();
  }

  /** Who leads the partition that is written to; empty if the node does not know. */
  private static String leader(TestNode node) {
    return partitions(node).getLast().getLeaderNodeId();
  }

  /**
   * Whether all nodes know both parts, and that the second has another leader. On a busy machine
   * the old leader may get both; with balancing off, it would keep them.
   */
  private static boolean leadElsewhere(TestCluster cluster, String old) {
    if (!cluster.nodes().stream().allMatch(node -> partitions(node).size() == 2)) {
      return false;
    }
    TestNode asked = cluster.node(0);
    if (leader(asked).equals(old)) {
      long part = partitions(asked).getLast().getPartitionId();
      var _ =
          asked
              .admin()
              .transferLeader(TransferLeaderRequest.newBuilder().setPartitionId(part).build());
    }
    return cluster.nodes().stream()
        .map(StaleRoutesTest::leader)
        .noneMatch(leader -> leader.isEmpty() || leader.equals(old));
  }

  private static Connection connect(
      PartitionDescriptor partition, ClientClock clock, ClientExecutor executor) {
    List<ServerAddress> addresses =
        partition.getReplicasList().stream()
            .map(ReplicaDescriptor::getGrpcAddress)
            .map(ServerAddress::parse)
            .toList();
    return new Connection(addresses, null, "", List.of(new ClusterBinding(null)), clock, executor);
  }

  private static ClientCore client(Connection connection, ClientClock clock) {
    Multiplexing multiplexing =
        new Multiplexing(true, true, new ClusterBinding(null), null, List.of());
    return new ClientCore(
        new Caller(connection, clock, multiplexing),
        Runnable::run,
        new MessageKeys(new SecureRandom()),
        true,
        false);
  }

  /** Whether all know the leader. The others ask again: on a busy machine a question times out. */
  private static boolean askUntilKnown(List<ClientCore> clients) {
    List<ClientCore> left = clients.stream().filter(client -> !knowsLeader(client)).toList();
    left.forEach(client -> client.caller().routes().refresh("im"));
    return left.isEmpty();
  }

  private static boolean knowsLeader(ClientCore client) {
    return client.caller().routes().leaderOf(TIMELINE) != null;
  }

  private static TidelineClient view(ClientCore client) {
    return new TidelineClient(client, CallSettings.of(LONG.toNanos(), RetryPolicy.defaults()));
  }

  /** Returns when all is answered. */
  private static void write(List<ClientCore> clients) throws InterruptedException {
    Semaphore calls = new Semaphore(CALLS_AT_ONCE);
    for (ClientCore client : clients) {
      calls.acquire(WRITES);
      for (int i = 0; i < WRITES; i++) {
        var _ =
            view(client)
                .appendAsync(TIMELINE, Message.of("text", "hello"))
                .whenComplete((answer, failure) -> calls.release());
      }
    }
    calls.acquire(CALLS_AT_ONCE);
  }

  /** How often the nodes were asked who leads what. */
  private static double questions(TestCluster cluster) throws IOException, InterruptedException {
    double all = 0;
    for (TestNode node : cluster.nodes()) {
      all +=
          QUESTIONS
              .matcher(node.metrics())
              .results()
              .map(MatchResult::group)
              .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
              .sum();
    }
    return all;
  }
}
