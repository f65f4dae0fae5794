package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.search.AggregateSpec;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.GatedFileSystem;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;

/** Whatever a session was told by one replica, another one that lags does not take it back. */
@Tag("slow")
final class LaggingReplicaTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  /** Ample for a replica that answers from what it has. */
  private static final Duration SHORT = Duration.ofMillis(500);

  private static final String STORE = "im";
  private static final TimelineKey ROOM = TimelineKey.of(STORE, "room");
  private static final TimelineKey NONE = TimelineKey.of(STORE, "none");
  private static final Message HELLO = Message.of("text", "hello");
  private static final Message OTHER = Message.of("text", "other");

  @TempDir private Path directory;

  @Test
  void noKindOfAnswerLetsASessionGoBack() throws Throwable {
    List<GatedFileSystem> disks =
        IntStream.range(0, 3).mapToObj(_ -> new GatedFileSystem(new RealFileSystem())).toList();
    try (TestCluster cluster =
            TestCluster.start(
                    directory,
                    3,
                    i ->
                        new TestCluster.Machine(
                            InstantSource.system(), MonotonicClock.SYSTEM, disks.get(i)),
                    "reads.session_staleness_ms=60s")
                .manual();
        TidelineClient any = TidelineClient.connect(cluster.grpcAddress(0))) {

      fill(any);
      int late =
          IntStream.of(2, 1)
              .filter(i -> !cluster.node(i).partitions(STORE).getFirst().getRole().equals("LEADER"))
              .findFirst()
              .orElseThrow();
      try (TidelineClient behind = TidelineClient.connect(cluster.grpcAddress(late))) {
        assertThat(behind.get(ROOM, 1)).isPresent();
        awaitAnswersAlone(behind, cluster.node(late));
        try (GatedFileSystem.Gate gate =
            disks.get(late).holdNextForce(file -> file.toString().contains("/log/"))) {
          var _ = any.append(ROOM, HELLO);
          await().atMost(LONG).until(gate::isHolding);
          var _ = any.delete(ROOM, 1, false);
          var _ = any.append(AppendItem.of(ROOM, HELLO).withMessageKey("key"));
          // The node that is ahead may follow too, and a new session takes what it has applied.
          await().atMost(LONG).until(() -> any.withSession(new byte[0]).get(ROOM, 1).isEmpty());

          assertThat(goingBack(any, behind)).containsExactly("nothing");
        }
      }
    }
  }

  private static void fill(TidelineClient client) {
    var _ =
        client
            .stores()
            .create(
                StoreSpec.builder(STORE)
                    .identifierField("room", IdentifierType.STRING)
                    .messageIndex(IndexSchema.builder().text("text").build())
                    .build());
    var _ = client.append(ROOM, HELLO);
    var _ = client.meta().put(ROOM, HELLO);
    var _ = client.search().messages(SearchSpec.of(STORE, Query.all()));
  }

  /** A new follower asks its leader at each read, until a message has shown that it is current. */
  private static void awaitAnswersAlone(TidelineClient client, TestNode follower) {
    await()
        .atMost(LONG)
        .untilAsserted(
            () -> {
              assertThat(client.withSession(new byte[0]).get(ROOM, 1)).isPresent();
              assertThat(follower.metrics()).containsPattern("tideline_calls_at_once_total [1-9]");
            });
  }

  /** The answers after which a session is shown the deleted entry. */
  private static List<String> goingBack(TidelineClient ahead, TidelineClient behind)
      throws Throwable {
    Map<String, CompletableFuture<Optional<Entry>>> reads = new LinkedHashMap<>();
    for (var answer : answers().entrySet()) {
      TidelineClient session = ahead.withReadConsistency(ReadConsistency.SESSION);
      answer.getValue().accept(session);
      byte[] token = session.sessionToken();
      reads.put(
          answer.getKey(),
          behind
              .withSession(token)
              .withDeadline(token.length == 0 ? LONG : SHORT)
              .getAsync(ROOM, 1));
    }
    List<String> back = new ArrayList<>();
    reads.forEach(
        (answer, read) -> {
          // No answer is better than an old one.
          if (read.exceptionally(_ -> Optional.empty()).join().isPresent()) {
            back.add(answer);
          }
        });
    return back;
  }

  private static Map<String, ThrowingConsumer<TidelineClient>> answers() {
    AppendItem early = AppendItem.of(ROOM, HELLO).withExpectedLastSequenceId(1);
    AppendItem reused = AppendItem.of(ROOM, OTHER).withMessageKey("key");
    Map<String, ThrowingConsumer<TidelineClient>> all = new LinkedHashMap<>();
    // Shows that the replica lags, and would answer.
    all.put("nothing", _ -> {});
    all.put("no entry", s -> assertThat(s.get(ROOM, 1)).isEmpty());
    all.put("no meta", s -> assertThat(s.meta().get(NONE)).isEmpty());
    all.put("cursors", s -> assertThat(s.cursors().list(ROOM)).isEmpty());
    all.put("hits", s -> s.search().messages(SearchSpec.of(STORE, Query.all())));
    all.put("groups", s -> s.search().aggregate(AggregateSpec.builder(STORE, Query.all()).build()));
    all.put("tailed entries", s -> tail(s, 1, TailEvent.Entries.class));
    all.put("heartbeat", s -> tail(s, 4, TailEvent.Heartbeat.class));
    all.put("duplicate", s -> s.append(AppendItem.of(ROOM, HELLO).withMessageKey("key")));
    all.put("refused item", s -> s.appendAll(List.of(early, reused)));
    all.put(
        "refused inbox",
        s ->
            s.fanOut(
                FanOut.builder(OTHER)
                    .messageKey("key")
                    .inboxes(STORE, List.of(ROOM.identifier()))
                    .build()));
    all.put("sync", s -> s.sync(SyncSpec.builder(STORE).after(ROOM.identifier(), 0).build()));
    all.put("condition", refused(ErrorCode.CONDITION_FAILED, s -> s.append(early)));
    all.put("reused key", refused(ErrorCode.MESSAGE_KEY_REUSED, s -> s.append(reused)));
    all.put("recall", refused(ErrorCode.ENTRY_NOT_FOUND, s -> s.recall(ROOM, 1, false)));
    all.put("trim", refused(ErrorCode.OUT_OF_RANGE, s -> s.trim(ROOM, 99)));
    all.put("insert", refused(ErrorCode.META_ALREADY_EXISTS, s -> s.meta().insert(ROOM, HELLO)));
    all.put(
        "meta update",
        refused(
            ErrorCode.META_NOT_FOUND,
            s -> s.meta().update(NONE, MetaUpdate.builder().set("a", true).build())));
    return all;
  }

  private static ThrowingConsumer<TidelineClient> refused(
      ErrorCode code, ThrowingConsumer<TidelineClient> call) {
    return session ->
        assertThatThrownBy(() -> call.accept(session))
            .isInstanceOfSatisfying(
                TidelineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  private static void tail(TidelineClient session, long after, Class<? extends TailEvent> first)
      throws InterruptedException {
    try (Tail tail =
        session.tail(TailSpec.builder(STORE).after(ROOM.identifier(), after).build())) {
      assertThat(tail.next(LONG)).containsInstanceOf(first);
    }
  }
}
