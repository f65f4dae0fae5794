package io.tideline.server.service.multiplex;

import static io.tideline.server.service.multiplex.TestStream.append;
import static io.tideline.server.service.multiplex.TestStream.metric;
import static io.tideline.server.service.multiplex.TestStream.scan;
import static io.tideline.server.service.multiplex.TestStream.sync;
import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.tideline.proto.v1.MultiplexCall;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Streams to leaders, to followers, and to nodes without a replica. */
@Tag("slow")
final class MultiplexClusterTest {

  private static final int ROUNDS = 15;
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final String AT_ONCE = "tideline_calls_at_once_total ";

  @Test
  void everyNodeReadsWhatAnyHasAcknowledged(@TempDir Path directory) throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3).manual()) {
      cluster.node(0).createStore("three", replicas(3), "m");
      cluster.node(0).createStore("one", replicas(1));
      List<TestStream> streams =
          cluster.nodes().stream().map(node -> TestStream.open(node.channel())).toList();

      for (String store : List.of("three", "one")) {
        List<MultiplexReply> appended = new ArrayList<>();
        for (int id = 1; id <= ROUNDS; id++) {
          MultiplexCall.Builder keyed = append(store, "a", "m").toBuilder();
          keyed.getAppendBuilder().setMessageKey("key " + id);
          TestStream writer = streams.get(id % 3);
          appended.addAll(answered(() -> writer.callAll(List.of(keyed.build()))));
          assertThat(appended.getLast().getAppend().getSequenceId()).isEqualTo(id);
          for (TestStream reader : streams) {
            assertEntries(reader, store, id);
          }
        }
        assertThat(appended).anyMatch(reply -> !reply.getPassedOn() && !reply.hasRoute());
        assertThat(appended)
            .anyMatch(reply -> reply.getPassedOn() && reply.getRoute().getStore().equals(store));
      }

      for (int i = 0; i < streams.size(); i++) {
        awaitReadWithoutAThread(cluster.node(i), streams.get(i));
      }

      // Without a majority there is no read index, so none may be used again.
      // The leader has read ahead, and must not send that reply.
      int leader = leaderOf("three", streams);
      cluster.stop((leader + 1) % 3, (leader + 2) % 3);
      MultiplexCall hasty = scan("three", "a").toBuilder().setTimeoutMs(200).build();
      assertThat(streams.get(leader).callAll(nCopies(3, hasty))).allMatch(MultiplexReply::hasError);
      streams.forEach(TestStream::close);
    }
  }

  private static int leaderOf(String store, List<TestStream> streams) {
    MultiplexCall.Builder keyed = append(store, "a", "m").toBuilder();
    keyed.getAppendBuilder().setMessageKey("key 1");
    return await()
        .atMost(LONG)
        .pollInSameThread()
        .until(
            () ->
                IntStream.range(0, streams.size())
                    .filter(
                        i ->
                            !answered(() -> streams.get(i).callAll(List.of(keyed.build())))
                                .getFirst()
                                .getPassedOn())
                    .findFirst(),
            OptionalInt::isPresent)
        .orElseThrow();
  }

  private static void assertEntries(TestStream reader, String store, int count) {
    List<MultiplexCall> reads =
        List.of(scan(store, "a"), sync(store, List.of("a")), sync(store, List.of("a", "z")));

    List<MultiplexReply> replies = answered(() -> reader.callAll(reads));

    assertThat(replies.get(0).getScan().getEntriesCount()).isEqualTo(count);
    assertThat(replies.get(1).getSync().getResults(0).getEntriesCount()).isEqualTo(count);
    assertThat(replies.get(2).getSync().getResults(0).getEntriesCount()).isEqualTo(count);
  }

  /** Only a shared read index lets the network's thread answer where there are three replicas. */
  private static void awaitReadWithoutAThread(TestNode node, TestStream stream) throws Exception {
    double before = metric(node, AT_ONCE);
    await()
        .atMost(LONG)
        .pollDelay(Duration.ZERO)
        .pollInSameThread()
        .until(
            () -> {
              var _ = stream.callAll(nCopies(100, scan("three", "z")));
              return metric(node, AT_ONCE) >= before + 100;
            });
  }

  /** Repeats calls as a client does, for leaders may change. */
  private static List<MultiplexReply> answered(Supplier<List<MultiplexReply>> calls) {
    return await()
        .atMost(LONG)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(20))
        .pollInSameThread()
        .until(calls::get, replies -> replies.stream().noneMatch(MultiplexClusterTest::passes));
  }

  private static boolean passes(MultiplexReply reply) {
    int code =
        reply.hasSync()
            ? reply.getSync().getResults(0).getError().getCode()
            : reply.getError().getCode();
    return code == Status.Code.UNAVAILABLE.value()
        || code == Status.Code.UNKNOWN.value()
        || code == Status.Code.RESOURCE_EXHAUSTED.value();
  }

  private static StoreOptions replicas(int count) {
    return StoreOptions.newBuilder()
        .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
        .setReplicas(count)
        .build();
  }
}
