package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.AppendResult;
import io.tideline.client.BatchingAppender;
import io.tideline.client.Entry;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.RetryPolicy;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.ServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A timeline that gets more than one may: its messages arrive all the same, once and in order, only
 * later. Nobody else notices.
 */
class HotTimelineIT {

  /** So few that a busy machine reaches more. */
  private static final int ENTRIES_MAX = 500;

  /** What waits for its turn, ten seconds of the above. */
  private static final int BACKLOG = 10 * ENTRIES_MAX;

  private static final TimelineKey HOT = TimelineKey.of("im", "hot");

  /** Timelines beside the hot one. */
  private static final int OTHERS = 20;

  @RegisterExtension final Nodes nodes = new Nodes();

  @Tag("long")
  @Test
  void itsMessagesArriveOnceAndInOrderAndOthersDoNotWait() throws Exception {
    ServerProcess node =
        nodes.start(NodeConfig.defaults().with("partition.timeline_entries_max", ENTRIES_MAX));
    try (TidelineClient client = TidelineClient.connect(node.endpoint());
        BatchingAppender appender = client.batchingAppender()) {
      client
          .stores()
          .create(StoreSpec.builder("im").identifierField("name", IdentifierType.STRING).build());
      List<CompletableFuture<AppendResult>> hot = new ArrayList<>();
      await("the limit holds")
          .atMost(Duration.ofSeconds(60))
          .pollInterval(Duration.ofMillis(100))
          .until(
              () -> {
                for (int i = 0; i < ENTRIES_MAX; i++) {
                  hot.add(appender.add(HOT, numbered(hot.size())));
                }
                return client.admin().hotTimelines(0, 1).stream()
                    .anyMatch(timeline -> timeline.refusedPerSecond() > 0);
              });
      long taken = hot.stream().filter(CompletableFuture::isDone).count();
      long begun = System.nanoTime();
      while (hot.size() < taken + BACKLOG) {
        hot.add(appender.add(HOT, numbered(hot.size())));
      }
      CompletableFuture<Integer> overtaking =
          CompletableFuture.supplyAsync(() -> appendToOthers(client, hot.getLast()));
      for (CompletableFuture<AppendResult> one : hot) {
        assertThat(one.get(2, TimeUnit.MINUTES).duplicate()).isFalse();
      }
      double perSecond = (hot.size() - taken) / ((System.nanoTime() - begun) / 1e9);

      // A machine that stalls for some seconds takes fewer, and never more.
      assertThat(perSecond).isBetween(0.4 * ENTRIES_MAX, 1.3 * ENTRIES_MAX);
      assertThat(overtaking.join()).as("appends that overtook the backlog").isGreaterThan(OTHERS);
      long expected = 0;
      for (Entry entry : client.scan(ScanSpec.of(HOT))) {
        assertThat(entry.message().getLong("n")).hasValue(expected);
        expected++;
      }
      assertThat(expected).isEqualTo(hot.size());
    }
  }

  private static Message numbered(long number) {
    return Message.builder().put("n", number).build();
  }

  /**
   * Appends to other timelines of the same partition until the backlog is written, and returns how
   * often. Nothing is retried, so one refusal fails the test.
   */
  private static int appendToOthers(TidelineClient client, CompletableFuture<?> backlog) {
    TidelineClient once = client.withRetryPolicy(RetryPolicy.never());
    int count = 0;
    for (; !backlog.isDone(); count++) {
      once.append(TimelineKey.of("im", "other" + count % OTHERS), numbered(count));
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
    }
    return count;
  }
}
