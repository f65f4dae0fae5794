package io.tideline.it.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Entry;
import io.tideline.client.IdentifierType;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.it.harness.ChatLog;
import io.tideline.it.harness.Indexes;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.Seed;
import io.tideline.it.harness.ServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A node is killed again and again while it indexes all it can, flushes and commits. Its indexes go
 * on from their last commits, and in the end have each message once.
 */
@Tag("long")
class SearchKillIT {

  private static final boolean FULL = "full".equals(System.getProperty("tideline.scale"));

  /** {@code -Dtideline.kills=N} chooses. */
  private static final int KILLS = Integer.getInteger("tideline.kills", FULL ? 200 : 3);

  /** One kill in so many hits the start that follows another, when the log is replayed. */
  private static final int START_KILL_SHARE = 5;

  /** Longer than from one flush to the next, so that a kill falls into any phase. */
  private static final int OFFSET_MILLIS_MAX = 400;

  private static final int WRITERS = 4;
  private static final int LINES = 2_000;
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final String COMMITS = "tideline_index_commits_total";

  private static final NodeConfig CONFIG =
      NodeConfig.shortLived().with("engine.memtable_bytes", 64 << 10);

  private static final List<List<TimelineKey>> STORES =
      List.of(IndexingLoad.CONVERSATIONS, IndexingLoad.INBOXES);

  @RegisterExtension final Nodes nodes = new Nodes();

  private final Dice dice = new Dice(Seed.random("SearchKillIT"));
  private final List<IndexingLoad> writers = new ArrayList<>();
  private ServerProcess node;
  private int livesWithRebuild;
  private long commits;

  // Late commits of all lives before this one, and before the last one that has served.
  private int lateBeforeLife;
  private int lateBeforeLastCheckedLife;

  @Test
  void noMessageIsMissingFromTheIndexAndNoneIsThereTwice() throws Exception {
    start();
    for (int kills = 0; kills < KILLS; kills++) {
      if (kills % START_KILL_SHARE == 1) {
        killWhileStarting();
      } else {
        killUnderLoad();
      }
      lateBeforeLife = Indexes.lateCommits(node);
      node.relaunch();
    }
    node.awaitReady();
    try (TidelineClient client = client()) {
      assertRecovered(client);
      long messages = 0;
      for (List<TimelineKey> timelines : STORES) {
        messages += Indexes.assertAgreesWithRows(client, timelines);
        Indexes.assertFinds(
            client, timelines, Query.exists("edited"), row -> row.message().get("edited") != null);
        timelines.forEach(timeline -> assertNoKeyIsThereTwice(client, timeline));
      }
      report(messages);
    }
  }

  private void start() {
    node = nodes.launch(CONFIG);
    List<String> texts =
        ChatLog.slice(ChatLog.Source.KDCONV, LINES, nodes.directory()).messages().stream()
            .map(ChatLog.Message::text)
            .toList();
    for (int i = 0; i < WRITERS; i++) {
      writers.add(new IndexingLoad("w" + i, dice.split(), texts));
    }
    node.awaitReady();
    try (TidelineClient client = client()) {
      for (List<TimelineKey> timelines : STORES) {
        String store = timelines.getFirst().store();
        client
            .stores()
            .create(
                StoreSpec.builder(store)
                    .identifierField("name", IdentifierType.STRING)
                    .splitPoint(timelines.get(timelines.size() / 2).identifier())
                    .messageIndex(IndexingLoad.SCHEMA)
                    .build());
        Indexes.awaitReady(client, store);
      }
    }
  }

  /** With a client of its own: one that has lost its node would wait a second to connect again. */
  private void killUnderLoad() throws Exception {
    node.awaitReady();
    List<Future<?>> writing = new ArrayList<>();
    try (TidelineClient client = client();
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      assertRecovered(client);
      try {
        long before = acknowledged();
        long committed = node.counter(COMMITS);
        writers.forEach(writer -> writing.add(threads.submit(() -> writer.run(client))));
        await("writes, and a commit of an index")
            .atMost(PATIENCE)
            .pollInterval(Duration.ofMillis(50))
            .until(
                () ->
                    writing.stream().anyMatch(Future::isDone)
                        || (acknowledged() > before + 2 * WRITERS
                            && node.counter(COMMITS) > committed));
        commits += node.counter(COMMITS);
        pass(dice.below(OFFSET_MILLIS_MAX));
        node.kill9();
      } finally {
        threads.shutdownNow();
      }
    }
    for (Future<?> writer : writing) {
      writer.get();
    }
  }

  /** In the second half of a start: in the first the JVM loads its classes. */
  private void killWhileStarting() {
    int half = (int) node.startup().toMillis() / 2;
    pass(half + dice.below(half + 1));
    node.kill9();
  }

  /** The randomness of a kill, not a wait for anything. */
  private static void pass(int millis) {
    LockSupport.parkNanos(Duration.ofMillis(millis).toNanos());
  }

  /** After each kill, for a later rebuild would hide what this one has done. */
  private void assertRecovered(TidelineClient client) {
    STORES.forEach(timelines -> Indexes.awaitReady(client, timelines.getFirst().store()));
    Indexes.assertNoneHasFailed(node);
    if (Indexes.rebuilds(node) > 0) {
      livesWithRebuild++;
      assertThat(lateBeforeLife)
          .as("late commits so far; only a new one is a reason for a rebuild")
          .isGreaterThan(lateBeforeLastCheckedLife);
    }
    lateBeforeLastCheckedLife = lateBeforeLife;

    writers.forEach(writer -> writer.finish(client));
    long found = 0;
    for (List<TimelineKey> timelines : STORES) {
      SearchSpec.Builder all = SearchSpec.builder(timelines.getFirst().store(), Query.all());
      found += client.search().messages(all.limit(0).exactTotal().build()).total().orElseThrow();
    }
    assertThat(found).isEqualTo(writers.stream().mapToLong(IndexingLoad::messages).sum());
  }

  private static void assertNoKeyIsThereTwice(TidelineClient client, TimelineKey timeline) {
    List<String> keys = new ArrayList<>();
    for (Entry entry : client.scan(ScanSpec.of(timeline))) {
      entry.message().getString("key").ifPresent(keys::add);
    }
    assertThat(new HashSet<>(keys).size()).as("keys in %s", timeline).isEqualTo(keys.size());
  }

  private void report(long messages) {
    System.out.printf(
        "%d kills, %d of them led to a rebuild; %,d messages, at least %,d commits of which %d"
            + " late, %d fan-outs repeated%n",
        KILLS,
        livesWithRebuild,
        messages,
        commits,
        Indexes.lateCommits(node),
        writers.stream().mapToLong(IndexingLoad::repeatedFanOuts).sum());
  }

  private long acknowledged() {
    return writers.stream().mapToLong(IndexingLoad::acknowledged).sum();
  }

  private TidelineClient client() {
    return TidelineClient.builder().addresses(node.endpoint()).deadline(PATIENCE).build();
  }
}
