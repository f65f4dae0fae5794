package io.tideline.it.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexReplica;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.MessageHit;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Checks of search indexes for tests that break things.
 *
 * <p>An index that is lost builds itself again, and then answers as if nothing had happened. So a
 * test that means an index to survive must also {@link #assertNoneWasBuilt}.
 */
public final class Indexes {

  /** For messages with a field "text". */
  public static final IndexSchema OF_TEXT = IndexSchema.builder().text("text").build();

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(25);
  private static final int PAGE_HITS = 1_000;

  private Indexes() {}

  /** Waits until every replica can be reached and has its indexes. */
  public static void awaitReady(TidelineClient client, String store) {
    await("the indexes of " + store)
        .atMost(PATIENCE)
        .pollInterval(POLL_INTERVAL)
        .untilAsserted(
            () ->
                assertThat(client.stores().describeIndexes(store).replicas())
                    .isNotEmpty()
                    .allMatch(replica -> replica.state() == IndexReplica.State.READY));
  }

  /** Indexes that the node has built from rows since its start. Empty ones do not count. */
  public static long rebuilds(ServerProcess node) {
    return node.counter("tideline_index_rebuilds_total");
  }

  /** Since the node's start. */
  public static void assertNoneHasFailed(ServerProcess node) {
    assertThat(node.counter("tideline_index_failures_total"))
        .as("indexes that failed on %s", node.name())
        .isZero();
  }

  /**
   * Since the start of each node. A build counts at its end: {@link #awaitReady} first. The one
   * excuse is a machine so busy that a commit was late: that may cost any copy its index.
   */
  public static void assertNoneWasBuilt(List<ServerProcess> cluster) {
    cluster.forEach(Indexes::assertNoneHasFailed);
    for (ServerProcess node : cluster) {
      long rebuilds = rebuilds(node);
      if (rebuilds > 0) {
        String built = node.name() + " has built " + rebuilds + " indexes from rows";
        assertThat(cluster).as("%s: a late commit", built).anyMatch(any -> lateCommits(any) > 0);
        System.out.println(built + ", after a late commit");
      }
    }
  }

  /** In all its lives. By the log, for the metric ends with the life that it would excuse. */
  public static int lateCommits(ServerProcess node) {
    return node.log().split("does not wait any longer for its index", -1).length - 1;
  }

  /**
   * The index has each message that scans show, once, and no other. Nobody may write meanwhile.
   *
   * @param timelines all that the store has
   * @return how many messages that are
   */
  public static long assertAgreesWithRows(TidelineClient client, List<TimelineKey> timelines) {
    return assertFinds(client, timelines, Query.all(), entry -> true);
  }

  /** As {@link #assertAgreesWithRows}, for a query and the messages that it means. */
  public static long assertFinds(
      TidelineClient client, List<TimelineKey> timelines, Query query, Predicate<Entry> isMeant) {
    Map<TimelineKey, List<Long>> found = new HashMap<>();
    SearchSpec.Builder search = SearchSpec.builder(timelines.getFirst().store(), query);
    for (MessageHit hit : client.search().allMessages(search.limit(PAGE_HITS).build())) {
      found.computeIfAbsent(hit.timeline(), _ -> new ArrayList<>()).add(hit.entry().sequenceId());
    }
    long messages = 0;
    for (TimelineKey timeline : timelines) {
      List<Long> scanned = new ArrayList<>();
      for (Entry entry : client.scan(ScanSpec.of(timeline))) {
        if (isMessage(entry) && isMeant.test(entry)) {
          scanned.add(entry.sequenceId());
        }
      }
      assertThat(found.getOrDefault(timeline, List.of()).reversed())
          .as("hits of %s in %s", query, timeline)
          .isEqualTo(scanned);
      messages += scanned.size();
    }
    // A page token would pass over the second of two equal documents.
    assertThat(client.search().messages(search.limit(0).exactTotal().build()).total())
        .as("total of %s", query)
        .hasValue(messages);
    return messages;
  }

  /** Whether an index has a document for it. */
  public static boolean isMessage(Entry entry) {
    return entry.kind() == EntryKind.MESSAGE && !entry.recalled();
  }
}
