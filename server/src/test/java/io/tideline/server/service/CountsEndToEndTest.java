package io.tideline.server.service;

import static io.tideline.proto.v1.CoverageStatus.COVERAGE_STATUS_COMPLETE;
import static io.tideline.proto.v1.CoverageStatus.COVERAGE_STATUS_TRIMMED;
import static io.tideline.server.node.TestNode.message;
import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.BatchAppendResult;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CountUnreadRequest;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.DeleteTimelineRequest;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.PutRequest;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.ScanDirection;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.Unread;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a node counts and covers where ids have gaps and entries are gone. */
final class CountsEndToEndTest {

  private static final long TTL_MILLIS = 600_000;
  private static final AtomicLong NOW = new AtomicLong(1_700_000_000_000L);

  @TempDir private static Path directory;
  private static TestNode node;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(TestNode.config(directory), () -> Instant.ofEpochMilli(NOW.get()));
    create("dense", SequenceMode.SEQUENCE_MODE_DENSE);
    create("monotonic", SequenceMode.SEQUENCE_MODE_MONOTONIC);
    create("manual", SequenceMode.SEQUENCE_MODE_MANUAL);
  }

  private static void create(String store, SequenceMode mode) {
    node.createStore(
        store, StoreOptions.newBuilder().setSequenceMode(mode).setTtlMs(TTL_MILLIS).build());
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"dense", "monotonic", "manual"})
  void onlyEntriesThatCanBeReadAreUnread(String store) {
    List<Long> ids = write(store, "mixed", 6);
    assertThat(unread(store, "mixed").getCount()).isEqualTo(6);
    commit(store, "mixed", ids.get(0));
    assertThat(unread(store, "mixed").getCount()).isEqualTo(5);
    trim(store, "mixed", ids.get(1));
    assertThat(unread(store, "mixed").getCount()).as("trimmed").isEqualTo(4);
    recall(store, "mixed", ids.get(2), false);
    assertThat(unread(store, "mixed").getCount()).as("recalled").isEqualTo(3);
    long change =
        node.timelines()
            .delete(
                DeleteRequest.newBuilder()
                    .setStore(store)
                    .setTimeline(timeline("mixed"))
                    .setSequenceId(ids.get(5))
                    .build())
            .getChangeSequenceId();
    assertThat(unread(store, "mixed"))
        .isEqualTo(
            Unread.newBuilder()
                .setCount(2)
                .setFirstUnreadSequenceId(ids.get(3))
                .setCursorSequenceId(ids.get(0))
                .setLastSequenceId(store.equals("manual") ? ids.get(5) : change)
                .build());
    deleteTimeline(store, "mixed");
    assertThat(unread(store, "mixed").getCount()).as("timeline deleted").isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"dense", "monotonic", "manual"})
  void expiredEntriesAreNotUnread(String store) {
    write(store, "old", 3);
    NOW.addAndGet(TTL_MILLIS + 1);
    write(store, "new", 1); // The partition learns the time with a write.

    assertThat(unread(store, "old").getCount()).isZero();
  }

  @Test
  void changeEntriesAreNotUnread() {
    recall("dense", "announced", write("dense", "announced", 2).getFirst(), true);

    assertThat(unread("dense", "announced"))
        .extracting(Unread::getCount, Unread::getChangeCount)
        .containsExactly(1L, 0L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"dense", "monotonic"})
  void theReplySaysWhenCountingReachedItsCap(String store) {
    write(store, "long", 1_000);
    assertThat(unread(store, "long"))
        .extracting(Unread::getCount, Unread::getUncheckedCount)
        .containsExactly(1_000L, 0L);

    write(store, "long", 50);
    boolean isDense = store.equals("dense");
    assertThat(unread(store, "long"))
        .extracting(Unread::getCount, Unread::getUncheckedCount)
        .containsExactly(isDense ? 1_050L : 1_001L, isDense ? 50L : 1L);
    Unread amongMany = unread(store, "long", 999);
    assertThat(amongMany.getCount() - amongMany.getUncheckedCount()).isEqualTo(100);
  }

  @Test
  void scansAndCountsOfMessagesLeaveChangesOut() {
    recall("dense", "plain", write("dense", "plain", 1_000).getFirst(), true);
    recall("dense", "plain", write("dense", "plain", 5).getLast(), true);

    ScanResponse page =
        node.timelines()
            .scan(
                ScanRequest.newBuilder()
                    .setStore("dense")
                    .setTimeline(timeline("plain"))
                    .setDirection(ScanDirection.SCAN_DIRECTION_BACKWARD)
                    .setLimit(6)
                    .setMessagesOnly(true)
                    .build());
    assertThat(page.getMessagesOnly()).isTrue();
    assertThat(page.getEntriesList())
        .extracting(Entry::getSequenceId)
        .containsExactly(1_006L, 1_005L, 1_004L, 1_003L, 1_002L, 1_000L);
    CountUnreadRequest count =
        CountUnreadRequest.newBuilder()
            .setStore("dense")
            .setReader("ana")
            .addTimelines(timeline("plain"))
            .build();
    assertThat(
            CursorServiceGrpc.newBlockingStub(node.channel())
                .countUnread(count)
                .getResults(0)
                .getUnread())
        .extracting(Unread::getCount, Unread::getUncheckedCount, Unread::getChangeCount)
        .containsExactly(1_004L, 5L, 0L);
  }

  @Test
  void largeEntriesReachTheCapSooner() {
    for (int i = 0; i < 3; i++) {
      node.append("dense", "large", "x".repeat(40_000));
    }

    assertThat(unread("dense", "large").getUncheckedCount()).isZero();
    assertThat(unread("dense", "large", 999))
        .extracting(Unread::getCount, Unread::getUncheckedCount)
        .containsExactly(3L, 1L);
  }

  @Test
  void putsCountAsAppendedInAnyOrderUnlessTheyReplace() {
    put("falling", 3);
    put("falling", 2);
    var _ = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
    put("falling", 1);
    put("falling", 2);

    HeadsRequest heads =
        HeadsRequest.newBuilder().setStore("manual").addTimelines(timeline("falling")).build();
    assertThat(node.timelines().heads(heads).getResults(0).getHead().getAppendedCount())
        .isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"dense", "monotonic"})
  void aScanByTimeMissesOnlyWhatWasTrimmedSinceThatTime(String store) {
    long first = NOW.get();
    long id = write(store, "timed", 2).getLast();
    long second = NOW.addAndGet(1_000);
    long next = write(store, "timed", 1).getFirst();
    trim(store, "timed", id);
    trim(store, "timed", next - 1); // It removes nothing more.
    assertThat(statusFrom(store, "timed", first)).isEqualTo(COVERAGE_STATUS_TRIMMED);
    assertThat(statusFrom(store, "timed", first + 1)).isEqualTo(COVERAGE_STATUS_COMPLETE);

    deleteTimeline(store, "timed");
    NOW.addAndGet(1_000);
    write(store, "timed", 1);
    assertThat(statusFrom(store, "timed", second)).isEqualTo(COVERAGE_STATUS_TRIMMED);
    assertThat(statusFrom(store, "timed", second + 1)).isEqualTo(COVERAGE_STATUS_COMPLETE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"dense", "monotonic"})
  void aScanFromAfterTheLastEntryMissesNothingThatHasExpired(String store) {
    long written = NOW.get();
    write(store, "ended", 1);
    NOW.addAndGet(2 * TTL_MILLIS);
    write(store, "later", 1);

    assertThat(statusFrom(store, "ended", written)).isEqualTo(COVERAGE_STATUS_TRIMMED);
    assertThat(statusFrom(store, "ended", written + 1)).isEqualTo(COVERAGE_STATUS_COMPLETE);
  }

  /** The ids of new entries. In the MANUAL store they are far apart, and begin below 0. */
  private static List<Long> write(String store, String name, int count) {
    if (store.equals("manual")) {
      List<Long> ids = LongStream.range(-2, count - 2).map(n -> 1_000 * n).boxed().toList();
      ids.forEach(id -> put(name, id));
      return ids;
    }
    BatchAppendItem item =
        BatchAppendItem.newBuilder().setTimeline(timeline(name)).setMessage(message("hi")).build();
    List<BatchAppendResult> results =
        node.timelines()
            .batchAppend(
                BatchAppendRequest.newBuilder()
                    .setStore(store)
                    .addAllItems(Collections.nCopies(count, item))
                    .build())
            .getResultsList();
    assertThat(results).allMatch(BatchAppendResult::hasOk);
    return results.stream().map(result -> result.getOk().getSequenceId()).toList();
  }

  private static void put(String name, long id) {
    var _ =
        node.timelines()
            .put(
                PutRequest.newBuilder()
                    .setStore("manual")
                    .setTimeline(timeline(name))
                    .setSequenceId(id)
                    .setMessage(message("hi"))
                    .setOverwrite(true)
                    .build());
  }

  private static void trim(String store, String name, long through) {
    var _ =
        node.timelines()
            .trim(
                TrimRequest.newBuilder()
                    .setStore(store)
                    .setTimeline(timeline(name))
                    .setThroughSequenceId(through)
                    .build());
  }

  private static void recall(String store, String name, long id, boolean announce) {
    var _ =
        node.timelines()
            .recall(
                RecallRequest.newBuilder()
                    .setStore(store)
                    .setTimeline(timeline(name))
                    .setSequenceId(id)
                    .setAnnounce(announce)
                    .build());
  }

  private static void deleteTimeline(String store, String name) {
    var _ =
        node.timelines()
            .deleteTimeline(
                DeleteTimelineRequest.newBuilder()
                    .setStore(store)
                    .setTimeline(timeline(name))
                    .build());
  }

  private static void commit(String store, String name, long id) {
    Cursor.Builder cursor =
        Cursor.newBuilder().setTimeline(timeline(name)).setReader("ana").setSequenceId(id);
    var _ =
        CursorServiceGrpc.newBlockingStub(node.channel())
            .commitCursors(
                CommitCursorsRequest.newBuilder().setStore(store).addCursors(cursor).build());
  }

  private static Unread unread(String store, String name) {
    return unread(store, name, 0);
  }

  /** In a call that also names so many empty timelines. */
  private static Unread unread(String store, String name, int others) {
    CountUnreadRequest.Builder request =
        CountUnreadRequest.newBuilder()
            .setStore(store)
            .setReader("ana")
            .addTimelines(timeline(name));
    IntStream.range(0, others).forEach(i -> request.addTimelines(timeline("empty " + i)));
    var result =
        CursorServiceGrpc.newBlockingStub(node.channel())
            .countUnread(request.build())
            .getResults(0);
    assertThat(result.hasUnread()).as("%s", result).isTrue();
    return result.getUnread();
  }

  private static CoverageStatus statusFrom(String store, String name, long timeMillis) {
    ScanRequest.Builder scan = ScanRequest.newBuilder().setStore(store).setTimeline(timeline(name));
    return node.timelines().scan(scan.setFromTimeMs(timeMillis).build()).getCoverage().getStatus();
  }
}
