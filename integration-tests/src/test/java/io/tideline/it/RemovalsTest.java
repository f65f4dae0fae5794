package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.Entry;
import io.tideline.client.EntryUpdate;
import io.tideline.client.ErrorCode;
import io.tideline.client.Filter;
import io.tideline.client.Message;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.InProcessCli;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.node.TestCluster;
import io.tideline.tools.cli.ExitCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who has removed an entry, and what a recall keeps. */
@Tag("slow")
final class RemovalsTest {

  private static final int CALLERS = 40;
  private static final Message TEXT = Message.of("text", "lunch?");
  private static final EntryUpdate REPLY = EntryUpdate.builder().increment("replies", 1).build();

  private static TestCluster cluster;
  private static TidelineClient client;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = TestCluster.start(directory, 1);
    client = connect(cluster);
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void concurrentPopsGiveEachItemOnce() throws Exception {
    TimelineKey stack = TimelineKey.of("chat", "stack");
    List<Long> ids =
        IntStream.range(0, CALLERS).mapToObj(_ -> client.append(stack, TEXT).sequenceId()).toList();
    Callable<Long> pop =
        () -> {
          for (Entry entry :
              client.scan(ScanSpec.builder(stack).backward().messagesOnly().build())) {
            if (client.tryDelete(stack, entry.sequenceId(), false).changed()) {
              return entry.sequenceId();
            }
          }
          return 0L;
        };

    try (ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor()) {
      assertThat(
              callers.invokeAll(Collections.nCopies(CALLERS, pop)).stream().map(Future::resultNow))
          .containsExactlyInAnyOrderElementsOf(ids);
    }
  }

  @Test
  void aThreadCountsEveryReplyThroughTheRecallOfItsRoot() {
    TimelineKey room = withRoot("chat", "thread");

    List<CompletableFuture<?>> calls =
        IntStream.range(0, CALLERS)
            .<CompletableFuture<?>>mapToObj(
                call ->
                    call == CALLERS / 2
                        ? client.tryRecallAsync(room, 1, false, "replies", "thread")
                        : client.updateAsync(room, 1, REPLY))
            .toList();
    calls.forEach(CompletableFuture::join);

    assertThat(client.updateAndGet(room, 1, REPLY).values().getLong("replies"))
        .hasValue(CALLERS + 1);
    Entry root = client.get(room, 1).orElseThrow();
    assertThat(root.recalled()).isTrue();
    assertThat(root.message().fields()).containsOnlyKeys("replies");
    assertThat(client.scan(ScanSpec.builder(room).where(Filter.exists("replies")).build()))
        .containsExactly(root);
    assertThat(
            client
                .cursors()
                .unread("chat", "ana", List.of(room.identifier()))
                .getFirst()
                .orThrow()
                .count())
        .isZero();
    EntryUpdate.Builder text = EntryUpdate.builder().set("text", "back");
    assertFails(ErrorCode.CONDITION_FAILED, () -> client.update(room, 1, text.build()));
    assertFails(
        ErrorCode.CONDITION_FAILED,
        () -> client.update(room, 1, text.increment("replies", 1).build()));
    assertFails(ErrorCode.INVALID_NAME, () -> client.tryRecall(room, 1, false, ""));
    assertFails(ErrorCode.ENTRY_NOT_FOUND, () -> client.tryRecall(room, 9_999, false, "replies"));
  }

  @Test
  void aRecallThatRemovesMoreIsAnnouncedAgain() {
    TimelineKey room = withRoot("chat", "twice");

    assertThat(
            Stream.of(
                    client.tryRecall(room, 1, true, "replies"),
                    client.tryRecall(room, 1, true, "replies", "text"),
                    client.tryRecall(room, 1, true),
                    client.tryRecall(room, 1, true))
                .map(recall -> recall.changed() + " " + recall.changeSequenceId().orElseThrow()))
        .containsExactly("true 3", "false 3", "true 4", "false 4");
    assertThat(client.get(room, 1).orElseThrow().message().fields()).isEmpty();
    assertFails(ErrorCode.CONDITION_FAILED, () -> client.tryRecall(room, 2, false, "replies"));
  }

  @Test
  void aJsonFieldIsKeptWholeOrTheRecallIsRefused() {
    TimelineKey room = TimelineKey.of("chat", "json");
    var _ = client.append(room, TEXT.toBuilder().putJson("thread", "{\"replies\":1}").build());

    assertFails(ErrorCode.FIELD_TYPE, () -> client.tryRecall(room, 1, false, "thread.replies"));
    var _ = client.tryRecall(room, 1, false, "thread");
    var _ = client.update(room, 1, EntryUpdate.builder().increment("thread.replies", 1).build());

    assertThat(client.get(room, 1).orElseThrow().message())
        .isEqualTo(Message.builder().putJson("thread", "{\"replies\":2}").build());
  }

  @Test
  void copiesFollowTheKeptFields() {
    cluster.node(0).createStore("source", SequenceMode.SEQUENCE_MODE_DENSE);
    TimelineKey room = withRoot("source", "room");
    var _ = client.tryRecall(room, 1, true, "replies");

    for (int pass = 0; pass < 2; pass++) {
      var _ =
          client.update(room, 1, EntryUpdate.builder().increment("replies", 1).announced().build());
      InProcessCli.run(
          ExitCode.OK,
          "store copy source --from %1$s --as copy --timeout 60s --endpoint %1$s"
              .formatted(cluster.grpcAddress(0)));
      assertThat(client.get(TimelineKey.of("copy", "room"), 1)).isEqualTo(client.get(room, 1));
    }
  }

  private static TimelineKey withRoot(String store, String name) {
    TimelineKey room = TimelineKey.of(store, name);
    var _ = client.update(room, client.append(room, TEXT).sequenceId(), REPLY);
    return room;
  }

  private static TidelineClient connect(TestCluster nodes) {
    nodes.node(0).createStore("chat", SequenceMode.SEQUENCE_MODE_DENSE);
    return TidelineClient.builder()
        .addresses(nodes.grpcAddress(0))
        .deadline(Duration.ofSeconds(60))
        .build();
  }

  private static void assertFails(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(TidelineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }
}
