package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.AppendItem;
import io.tideline.client.ChangeEvent;
import io.tideline.client.ChangeJson;
import io.tideline.client.ChangeType;
import io.tideline.client.ChangeWorker;
import io.tideline.client.Entry;
import io.tideline.client.EntryUpdate;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreSpec;
import io.tideline.client.SyncResult;
import io.tideline.client.SyncSpec;
import io.tideline.client.Tail;
import io.tideline.client.TailEvent;
import io.tideline.client.TailSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.TailRequest;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What tails, syncs and change streams tell of removals, with no option given. Each store has one
 * replica on two nodes, so one of the two clients reads through a node without it.
 */
@Tag("slow")
final class PlainReadersTest {

  private static final Duration LONG = Duration.ofSeconds(30);
  private static final Identifier ROOM = Identifier.of("room");
  private static final Message HELLO = Message.of("text", "hello");

  private static TestCluster cluster;
  private static List<TidelineClient> clients;
  private static TidelineClient client;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = TestCluster.start(directory, 2).manual();
    clients =
        List.of(
            TidelineClient.connect(cluster.grpcAddress(0)),
            TidelineClient.connect(cluster.grpcAddress(1)));
    client = clients.getFirst();
  }

  @AfterAll
  static void stop() {
    clients.forEach(TidelineClient::close);
    cluster.close();
  }

  @Test
  void aTailHearsOfEveryChangeToWhatItHasPassed() throws Exception {
    for (TidelineClient reader : clients) {
      TimelineKey room = create(store("passed" + clients.indexOf(reader)), 4);
      try (Tail tail = reader.tail(TailSpec.builder(room.store()).fromFirst(ROOM).build())) {
        assertThat(next(tail).entries()).hasSize(4);

        client.update(room, 1, EntryUpdate.builder().set("text", "edited").build());
        assertChange(tail, 1, ChangeType.UPDATED);
        client.update(room, 2, EntryUpdate.builder().increment("likes", 1).build());
        assertChange(tail, 2, ChangeType.UPDATED);
        client.recall(room, 2);
        assertChange(tail, 2, ChangeType.RECALLED);
        client.delete(room, 3);
        assertChange(tail, 3, ChangeType.DELETED);

        assertThat(reader.latest(room.store(), List.of(ROOM)).getFirst().entry())
            .as("the newest message, behind four notices")
            .returns(4L, Entry::sequenceId);

        client.trim(room, 1);
        assertThat(next(tail).coverage().firstRetainedSequenceId()).isEqualTo(2);
        client.deleteTimeline(room);
        assertThat(next(tail).coverage().firstRetainedSequenceId()).isEqualTo(9);
      }
    }
  }

  @Test
  void aPositionOfAnEarlierStoreSkipsNoNewEntry() throws Exception {
    TimelineKey room = create(store("again"), 3);
    for (TidelineClient reader : clients) {
      try (Tail tail = reader.tail(TailSpec.builder("again").after(ROOM, 7).build())) {
        assertThat(next(tail).coverage().rewound()).isTrue();
        assertThat(next(tail).entries()).map(Entry::sequenceId).containsExactly(1L, 2L, 3L);
        assertThat(tail.positions()).containsEntry(room, 3L);
      }
      SyncSpec one = SyncSpec.builder("again").after(ROOM, 7).build();
      SyncSpec two =
          SyncSpec.builder("again").after(ROOM, 7).after(Identifier.of("new"), 0).build();
      for (SyncSpec spec : List.of(one, two)) {
        List<SyncResult> first = reader.sync(spec);
        assertThat(first.getFirst().coverage().rewound()).isTrue();
        assertThat(first.getFirst().coverage().hasMore()).isFalse();
        assertThat(reader.sync(spec.advancedBy(first)).getFirst().entries()).hasSize(3);
      }
    }
  }

  @Test
  void aTailIsNotResumedInAnotherStore() {
    create(store("resumed"), 1);
    TailRequest.Builder request =
        TailRequest.newBuilder()
            .setStore("resumed")
            .addPositions(SyncPosition.newBuilder().setTimeline(TestNode.timeline("room")));
    long storeId = cluster.node(0).timelines().tail(request.build()).next().getStoreId();

    TailRequest same = request.setStoreId(storeId).build();
    assertThat(cluster.node(1).timelines().tail(same).next().hasEntries()).isTrue();
    TailRequest earlier = request.setStoreId(storeId + 1_000).build();
    assertThatThrownBy(() -> cluster.node(1).timelines().tail(earlier).next())
        .hasMessageContainingAll("NOT_FOUND", "a new one has its name");
  }

  /** The entry is older than its store, and nothing is written after it. */
  @Test
  void aWorkerHearsOfExpiry() {
    Duration ttl = Duration.ofHours(1);
    TimelineKey room = create(store("brief").ttl(ttl).changes(ttl), 0);
    List<ChangeEvent> events = new CopyOnWriteArrayList<>();
    try (ChangeWorker _ =
        client.changes("brief").consume("mirror", page -> events.addAll(page.events()))) {
      client.append(
          AppendItem.of(room, HELLO).withAppendTime(Instant.now().minus(Duration.ofMinutes(30))));
      await().until(() -> !events.isEmpty());
      client.stores().alter("brief", StoreAlteration.builder().ttl(Duration.ofMinutes(10)).build());
      await().until(() -> events.size() > 1);
    }

    ChangeEvent expiry = events.get(1);
    assertThat(expiry.expires(ROOM, events.getFirst().entry().orElseThrow().appendTime())).isTrue();
    assertThat(expiry.expires(ROOM, Instant.now())).isFalse();
    assertThat(ChangeJson.write(expiry)).contains("\"kind\":\"expired\"", "\"before_time_ms\":");
  }

  private static StoreSpec.Builder store(String name) {
    return StoreSpec.builder(name).identifierField("name", IdentifierType.STRING).replicas(1);
  }

  private static TimelineKey create(StoreSpec.Builder store, int entries) {
    StoreSpec spec = store.build();
    client.stores().create(spec);
    TimelineKey room = new TimelineKey(spec.name(), ROOM);
    for (int i = 0; i < entries; i++) {
      client.append(room, HELLO);
    }
    return room;
  }

  private static void assertChange(Tail tail, long target, ChangeType type) throws Exception {
    Entry change = next(tail).entries().getFirst();
    assertThat(change.targetSequenceId()).isEqualTo(target);
    assertThat(change.changeType()).isEqualTo(type);
  }

  /** Fails at the third heartbeat. */
  private static SyncResult next(Tail tail) throws InterruptedException {
    for (int heartbeats = 0; heartbeats < 3; heartbeats++) {
      if (tail.next(LONG).orElseThrow() instanceof TailEvent.Entries news) {
        return news.result();
      }
    }
    throw new AssertionError("the tail has only heartbeats");
  }
}
