package io.tideline.it.tablestore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.alicloud.openservices.tablestore.SyncClient;
import com.alicloud.openservices.tablestore.timeline.TimelineCallback;
import com.alicloud.openservices.tablestore.timeline.TimelineQueue;
import com.alicloud.openservices.tablestore.timeline.TimelineStore;
import com.alicloud.openservices.tablestore.timeline.core.TimelineStoreFactoryImpl;
import com.alicloud.openservices.tablestore.timeline.model.TimelineEntry;
import com.alicloud.openservices.tablestore.timeline.model.TimelineIdentifier;
import com.alicloud.openservices.tablestore.timeline.model.TimelineIdentifierSchema;
import com.alicloud.openservices.tablestore.timeline.model.TimelineMessage;
import com.alicloud.openservices.tablestore.timeline.model.TimelineSchema;
import com.alicloud.openservices.tablestore.writer.WriterConfig;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.ServerProcess;
import io.tideline.server.FreePorts;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The Timeline library's batch writer, while one of three processes is killed. */
@Tag("long")
@Tag("tablestore-writer")
class BatchStoreKillIT {

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final int TIMELINES = 5;
  private static final int BATCH_ROWS = 20;

  /** Enough to keep several requests in flight at any moment. */
  private static final int UNANSWERED_MAX = 10 * BATCH_ROWS;

  @RegisterExtension static final Nodes NODES = new Nodes();

  private static List<Integer> ports;
  private static List<ServerProcess> cluster;
  private static TidelineClient natively;

  @BeforeAll
  static void start() {
    ports = Stream.generate(FreePorts::take).limit(3).toList();
    cluster =
        NODES.startCluster(
            ports.stream()
                .map(port -> NodeConfig.shortLived().with("tablestore.port", port))
                .toList(),
            Stream.of("a", "b", "c").map(NODES.directory()::resolve).toList());
    natively =
        TidelineClient.builder()
            .addresses(cluster.stream().map(ServerProcess::endpoint).toArray(String[]::new))
            .deadline(PATIENCE)
            .build();
  }

  @AfterAll
  static void closeClient() {
    natively.close();
  }

  @Test
  void eachMessageIsStoredOnceThroughTheDeathOfTheLeader() {
    int leader = createTable("leader");
    try (Sender sender = new Sender("leader", (leader + 1) % 3)) {
      sender.sendUntilAcknowledged(300);
      var killed = CompletableFuture.runAsync(cluster.get(leader)::kill9);
      sender.sendUntil(killed::isDone);
      sender.sendUntilAcknowledged(sender.sent + 300);
      sender.finish();

      assertThat(sender.failed).isEmpty();
      assertThat(stored("leader")).isEqualTo(sender.acknowledged).hasSize(sender.sent);
    } finally {
      restartIfKilled(leader);
    }
  }

  @Test
  void nothingIsDoubledOrLostThroughTheDeathOfTheClientsNode() {
    int own = createTable("own");
    try (Sender sender = new Sender("own", own)) {
      sender.sendUntilAcknowledged(300);
      var killed = CompletableFuture.runAsync(cluster.get(own)::kill9);
      sender.sendUntil(() -> killed.isDone() && !sender.failed.isEmpty());
      cluster.get(own).restart();
      sender.sendUntilAcknowledged(sender.acknowledged.size() + 300);
      sender.finish();

      assertThat(stored("own")).containsAllEntriesOf(sender.acknowledged);
    } finally {
      restartIfKilled(own);
    }
  }

  private static void restartIfKilled(int node) {
    if (!cluster.get(node).isAlive()) {
      cluster.get(node).restart();
    }
  }

  /** Returns the node that leads its partition. */
  private static int createTable(String table) {
    SyncClient client = client(0);
    try {
      new TimelineStoreFactoryImpl(client).createTimelineStore(schema(table)).prepareTables();
    } finally {
      client.shutdown();
    }
    String leader =
        await()
            .atMost(PATIENCE)
            .until(
                () ->
                    natively.stores().describe(store(table)).partitions().getFirst().leaderNodeId(),
                id -> !id.isEmpty());
    return cluster.stream().map(ServerProcess::name).toList().indexOf(leader);
  }

  /** The id of each message, by its number. It fails for a message that is there twice. */
  private static Map<Long, Long> stored(String table) {
    Map<Long, Long> ids = new HashMap<>();
    for (int i = 0; i < TIMELINES; i++) {
      for (var entry : natively.scan(ScanSpec.of(TimelineKey.of(store(table), "t" + i)))) {
        long number = entry.message().getLong("number").orElseThrow();
        assertThat(ids.put(number, entry.sequenceId())).as("a copy of message %d", number).isNull();
      }
    }
    return ids;
  }

  private static String store(String table) {
    return GatewayNodes.INSTANCE + "-" + table;
  }

  private static SyncClient client(int node) {
    return new SyncClient(
        "http://" + ServerProcess.HOST + ":" + ports.get(node),
        GatewayNodes.KEY,
        GatewayNodes.KEY,
        GatewayNodes.INSTANCE,
        GatewayNodes.configuration());
  }

  private static TimelineSchema schema(String table) {
    WriterConfig writer = new WriterConfig();
    writer.setMaxBatchRowsCount(BATCH_ROWS);
    writer.setFlushInterval(50);
    return new TimelineSchema(
            table, new TimelineIdentifierSchema.Builder().addStringField("id").build())
        .withWriterConfig(writer);
  }

  /** Stores numbered messages through one node. */
  private static final class Sender implements TimelineCallback, AutoCloseable {
    final Map<Long, Long> acknowledged = new ConcurrentHashMap<>();
    final Map<Long, Exception> failed = new ConcurrentHashMap<>();
    int sent;

    private final SyncClient client;
    private final TimelineStore store;

    Sender(String table, int node) {
      client = client(node);
      store = new TimelineStoreFactoryImpl(client).createTimelineStore(schema(table));
    }

    void sendUntilAcknowledged(int count) {
      sendUntil(() -> acknowledged.size() >= count);
    }

    void sendUntil(Callable<Boolean> isEnough) {
      await()
          .atMost(PATIENCE)
          .pollInSameThread()
          .pollInterval(Duration.ofMillis(1))
          .until(
              () -> {
                for (int room = UNANSWERED_MAX - unanswered(); room > 0; room--) {
                  send();
                }
                return isEnough.call();
              });
    }

    void finish() {
      store.flush();
      await().atMost(PATIENCE).until(() -> unanswered() == 0);
    }

    private int unanswered() {
      return sent - acknowledged.size() - failed.size();
    }

    private void send() {
      TimelineQueue queue =
          store.createTimelineQueue(
              new TimelineIdentifier.Builder().addField("id", "t" + (sent % TIMELINES)).build());
      var _ = queue.batchStore(new TimelineMessage().setField("number", (long) sent++), this);
    }

    @Override
    public void onCompleted(
        TimelineIdentifier timeline, TimelineMessage message, TimelineEntry entry) {
      acknowledged.put(message.getLong("number"), entry.getSequenceID());
    }

    @Override
    public void onFailed(TimelineIdentifier timeline, TimelineMessage message, Exception failure) {
      failed.put(message.getLong("number"), failure);
    }

    @Override
    public void close() {
      store.close();
      client.shutdown();
    }
  }
}
