package io.tideline.server.service.search;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;
import static io.tideline.server.service.Refusals.assertRefused;
import static io.tideline.server.service.search.Searches.ALL;
import static io.tideline.server.service.search.Searches.CHAT;
import static io.tideline.server.service.search.Searches.message;
import static io.tideline.server.service.search.Searches.term;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.base.Stopwatch;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchMessagesResponse;
import io.tideline.proto.v1.SearchPage;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.node.TestNode;
import io.tideline.server.search.query.SearchLimits;
import io.tideline.server.service.Refusals;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.LongAccumulator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a search keeps of the hits that it only passes, where each has an identifier of 4 KB. */
@Tag("long")
final class SearchMemoryTest {
  private static final String LONG_NAME = "n".repeat(4_000);

  @TempDir private static Path directory;
  private static TestNode node;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(TestNode.config(directory.resolve("data")), InstantSource.system());
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void metaScopeIsFoundInSeveralPagesAndGivenUpAtItsLimit() throws Exception {
    Searches store =
        Searches.create(
            node, "rooms", StoreOptions.newBuilder().setMessageIndex(CHAT).setMetaIndex(CHAT));
    try (ExecutorService threads = Executors.newFixedThreadPool(16)) {
      List<Future<?>> puts = new ArrayList<>();
      for (int i = 1_000; i < 2_100; i++) {
        PutMetaRequest put =
            PutMetaRequest.newBuilder()
                .setStore("rooms")
                .setTimeline(TestNode.timeline(i + LONG_NAME))
                .setFields(message("sender", i < 1_300 ? "some" : "others"))
                .build();
        puts.add(threads.submit(() -> Refusals.paced(() -> node.metas().putMeta(put))));
      }
      for (Future<?> put : puts) {
        var _ = put.get();
      }
    }
    store.appendMany(3, i -> List.of(1_000, 1_299, 1_300).get(i) + LONG_NAME, i -> message("a", 1));
    SearchMessagesRequest.Builder request = store.request(ALL);

    request.getScopeBuilder().getMetaBuilder().setQuery(term("sender", "some"));
    assertThat(store.names(request))
        .containsExactlyInAnyOrder(1_000 + LONG_NAME + 1, 1_299 + LONG_NAME + 1);

    request.getScopeBuilder().getMetaBuilder().setQuery(ALL);
    ErrorDetail told = assertRefused(ERROR_REASON_TOO_LARGE, () -> store.search(request));
    assertThat(told.getField()).isEqualTo("scope.meta");
    assertThat(told.getValue()).as("it has not read on").isEqualTo("more than 4194304 bytes");
  }

  @Test
  void offsetSkipsSeveralPages() {
    Searches store = messages("pages", 600);

    assertThat(idsAfter(store, 599)).containsExactly(600L);
    assertThat(idsAfter(store, 600)).isEmpty();
    assertThat(idsAfter(store, 601)).isEmpty();
  }

  @Test
  void skippedHitsAreNotKept() {
    Searches store = messages("window", SearchLimits.WINDOW_MAX);
    // The index is written, and has given back its buffers.
    assertThat(idsAfter(store, 1)).containsExactly(2L);
    long before = liveHeap();
    Stopwatch collection = Stopwatch.createStarted();
    var _ = liveHeap();
    // Collections must leave the search most of its ten seconds.
    Duration pause = collection.elapsed().multipliedBy(3);
    LongAccumulator most = new LongAccumulator(Math::max, 0);

    CompletableFuture<List<Long>> last =
        CompletableFuture.supplyAsync(() -> idsAfter(store, SearchLimits.WINDOW_MAX - 1));
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(pause)
        .until(
            () -> {
              most.accumulate(liveHeap());
              return last.isDone();
            });

    assertThat(last.join()).containsExactly((long) SearchLimits.WINDOW_MAX);
    assertThat(most.get() - before).as("all hits would be 40 MB").isLessThan(16 << 20);
  }

  private static Searches messages(String name, int count) {
    Searches store = Searches.create(node, name, CHAT);
    for (int left = count; left > 0; left -= 500) {
      store.appendMany(Math.min(left, 500), i -> LONG_NAME, i -> message("text", "hello"));
    }
    return store;
  }

  private static List<Long> idsAfter(Searches store, int offset) {
    SearchPage.Builder page = SearchPage.newBuilder().setOffset(offset).setLimit(1);
    page.addSortBuilder().setField("_id");
    SearchMessagesResponse found = store.search(store.request(ALL).setPage(page));
    return found.getHitsList().stream().map(hit -> hit.getEntry().getSequenceId()).toList();
  }

  private static long liveHeap() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }
}
