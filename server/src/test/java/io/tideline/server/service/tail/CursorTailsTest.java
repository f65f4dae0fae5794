package io.tideline.server.service.tail;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.Refusals.retried;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Maps;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.CursorResult;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.DeleteTimelineRequest;
import io.tideline.proto.v1.RemoveCursorsRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SetCursorsRequest;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TailCursorsRequest;
import io.tideline.proto.v1.TailCursorsResponse;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tails of cursors on three nodes, of which one has the only replica. */
@Tag("slow")
final class CursorTailsTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final int GROUP = 5_000;

  @TempDir private static Path directory;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = TestCluster.start(directory, 3).manual();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void aMoveInALargeGroupSendsOneCursorThroughEveryNode() {
    create("large", "group");
    Map<String, Long> expected = new HashMap<>();
    for (int from = 0; from < GROUP; from += 1_000) {
      List<Cursor> moves =
          IntStream.range(from, from + 1_000).mapToObj(i -> cursor("group", "r" + i, 1)).toList();
      move("large", moves, false);
      moves.forEach(move -> expected.put("group " + move.getReader(), 1L));
    }
    for (TestNode node : cluster.nodes()) {
      try (Follower follower = new Follower(node, "large", "", "group")) {
        await().atMost(PATIENCE).until(() -> follower.atFirstHeartbeat() != null);
        assertThat(follower.atFirstHeartbeat()).isEqualTo(expected);
        // A node without a replica lists the group again whenever it begins to hear of it.
        await().atMost(PATIENCE).until(() -> countSentForOneMove(follower, expected) == 1);
      }
    }
  }

  @Test
  void tailsForgetAReaderThatIsRemovedThroughAnyNode() {
    create("leaving", "group");
    RemoveCursorsRequest removal =
        RemoveCursorsRequest.newBuilder()
            .setStore("leaving")
            .setReader("ana")
            .setWithDevices(true)
            .setAllTimelines(true)
            .build();
    for (TestNode node : cluster.nodes()) {
      move(
          "leaving",
          Stream.of("ana", "ana/phone", "bob").map(reader -> cursor("group", reader, 1)).toList(),
          false);
      try (Follower ofAll = new Follower(node, "leaving", "", "group");
          Follower ofAna = new Follower(node, "leaving", "ana", "group")) {
        ofAll.awaitState(Map.of("group ana", 1L, "group ana/phone", 1L, "group bob", 1L));
        ofAna.awaitState(Map.of("group ana", 1L));

        var _ =
            retried(() -> CursorServiceGrpc.newBlockingStub(node.channel()).removeCursors(removal));

        ofAll.awaitState(Map.of("group bob", 1L));
        ofAna.awaitState(Map.of());
      }
    }
  }

  private static long countSentForOneMove(Follower follower, Map<String, Long> expected) {
    long id = 3 - expected.get("group r7");
    long before = follower.count();
    move("large", List.of(cursor("group", "r7", id)), true);
    expected.put("group r7", id);
    follower.awaitState(expected);
    return follower.count() - before;
  }

  @Test
  void tailsAgreeWithAModelThroughBurstsSetsDeletionsAndASplit() {
    long seed = Long.getLong("seed", 53);
    Random random = new Random(seed);
    String[] names = {"a", "b", "x", "y"};
    create("model", names);
    Map<String, Long> model = new HashMap<>();
    List<Follower> ofAll = new ArrayList<>();
    List<Follower> ofOne = new ArrayList<>();
    try {
      for (TestNode node : cluster.nodes()) {
        ofAll.add(new Follower(node, "model", "", names));
        ofOne.add(new Follower(node, "model", "r1", names));
      }
      for (int step = 0; step < 40; step++) {
        if (step == 20) {
          split("model");
        }
        boolean sets = random.nextBoolean();
        // More readers than news can name, now and then.
        int readers = random.nextInt(8) == 0 ? 600 : 1 + random.nextInt(4);
        String name = names[random.nextInt(names.length)];
        List<Cursor> moves =
            IntStream.range(0, readers)
                .mapToObj(i -> cursor(name, "r" + i, 1 + random.nextInt(3)))
                .toList();
        move("model", moves, sets);
        for (Cursor move : moves) {
          model.merge(
              name + " " + move.getReader(),
              move.getSequenceId(),
              (old, id) -> sets ? id : Math.max(old, id));
        }
        if (step % 10 == 9) {
          ofAll.forEach(follower -> follower.awaitState(model));
          ofOne.forEach(
              follower -> follower.awaitState(Maps.filterKeys(model, key -> key.endsWith(" r1"))));
        }
      }
      var delete =
          DeleteTimelineRequest.newBuilder().setStore("model").setTimeline(timeline("x")).build();
      var _ = retried(() -> cluster.node(0).timelines().deleteTimeline(delete));
      assertThat(model.keySet().removeIf(key -> key.startsWith("x "))).as("seed %d", seed).isTrue();
      ofAll.forEach(follower -> follower.awaitState(model));
    } finally {
      ofAll.forEach(Follower::close);
      ofOne.forEach(Follower::close);
    }
  }

  /** Each timeline gets three entries. */
  private static void create(String store, String... names) {
    cluster
        .node(0)
        .createStore(
            store,
            StoreOptions.newBuilder()
                .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
                .setReplicas(1)
                .build());
    for (String name : names) {
      for (int i = 0; i < 3; i++) {
        cluster.node(0).append(store, name, "text");
      }
    }
  }

  private static void split(String store) {
    long id =
        cluster.nodes().stream()
            .flatMap(node -> node.partitions(store).stream())
            .findFirst()
            .orElseThrow()
            .getPartition()
            .getPartitionId();
    var request =
        SplitPartitionRequest.newBuilder().setPartitionId(id).setSplitPoint(timeline("m")).build();
    var _ = retried(() -> cluster.node(0).admin().splitPartition(request));
  }

  private static Cursor cursor(String name, String reader, long id) {
    return Cursor.newBuilder()
        .setTimeline(timeline(name))
        .setReader(reader)
        .setSequenceId(id)
        .build();
  }

  private static void move(String store, List<Cursor> moves, boolean sets) {
    var cursors = CursorServiceGrpc.newBlockingStub(cluster.node(1).channel());
    var set = SetCursorsRequest.newBuilder().setStore(store).addAllCursors(moves).build();
    var commit = CommitCursorsRequest.newBuilder().setStore(store).addAllCursors(moves).build();
    await()
        .pollDelay(Duration.ZERO)
        .atMost(PATIENCE)
        .until(
            () ->
                retried(() -> sets ? cursors.setCursors(set) : cursors.commitCursors(commit))
                    .getResultsList()
                    .stream()
                    .allMatch(CursorResult::hasCursor));
  }

  /** Keeps what a tail has told, by "TIMELINE READER". */
  private static final class Follower
      implements StreamObserver<TailCursorsResponse>, AutoCloseable {
    private final Context.CancellableContext call = Context.current().withCancellation();
    private final Map<String, Long> state = new HashMap<>();
    private Map<String, Long> atFirstHeartbeat;
    private long count;
    private Throwable failure;

    Follower(TestNode node, String store, String reader, String... names) {
      TailCursorsRequest request =
          TailCursorsRequest.newBuilder()
              .setStore(store)
              .setReader(reader)
              .addAllTimelines(Stream.of(names).map(TestNode::timeline).toList())
              .build();
      call.run(() -> CursorServiceGrpc.newStub(node.channel()).tailCursors(request, this));
    }

    @Override
    public synchronized void onNext(TailCursorsResponse event) {
      if (event.hasHeartbeat()) {
        boolean isWhole =
            !event.getHeartbeat().getStatusesList().contains(CoverageStatus.COVERAGE_STATUS_ERROR);
        if (isWhole && atFirstHeartbeat == null) {
          atFirstHeartbeat = Map.copyOf(state);
        }
        return;
      }
      String prefix = event.getMoved().getTimeline().getFields(0).getStringValue() + " ";
      if (event.getMoved().getReset()) {
        state.keySet().removeIf(key -> key.startsWith(prefix));
      }
      for (Cursor cursor : event.getMoved().getCursorsList()) {
        state.put(prefix + cursor.getReader(), cursor.getSequenceId());
        count++;
      }
    }

    @Override
    public synchronized void onError(Throwable error) {
      failure = error;
    }

    @Override
    public void onCompleted() {
      onError(new AssertionError("a tail has ended by itself"));
    }

    synchronized Map<String, Long> atFirstHeartbeat() {
      assertThat(failure).isNull();
      return atFirstHeartbeat;
    }

    synchronized long count() {
      return count;
    }

    private synchronized boolean has(Map<String, Long> expected) {
      assertThat(failure).isNull();
      return state.equals(expected);
    }

    void awaitState(Map<String, Long> expected) {
      await().pollDelay(Duration.ZERO).atMost(PATIENCE).until(() -> has(expected));
    }

    @Override
    public void close() {
      call.cancel(null);
    }
  }
}
