package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.AppendResult;
import io.tideline.client.BatchingAppender;
import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.FanOut;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.Page;
import io.tideline.client.ScanSpec;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.it.harness.ClosedNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Entries with their own times, on a secured node whose clock moves only when a test says so. */
@Tag("slow")
class OwnTimesTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final Duration TTL = Duration.ofDays(30);
  private static final Instant OLD = Instant.parse("2019-10-22T08:00:00.123Z");
  private static final Message HELLO = Message.of("text", "hello");

  /** Certificates are made for the real time. */
  private static final AtomicReference<Instant> now =
      new AtomicReference<>(Instant.now().truncatedTo(ChronoUnit.MILLIS));

  private static ClosedNode node;
  private static TidelineClient client;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    node = new ClosedNode(directory, now::get);
    client = connect("root", "admin");
  }

  @AfterAll
  static void stop() {
    client.close();
    node.close();
  }

  @Test
  void everyKindOfAppendKeepsItsTimeForScansAndSearches() {
    create(spec("chat").splitPoint(Identifier.of("m")));
    TimelineKey timeline = TimelineKey.of("chat", "a");
    TimelineKey inbox = TimelineKey.of("chat", "z");
    TimelineKey live = TimelineKey.of("chat", "b");
    var _ = client.append(live, HELLO);

    assertThat(client.append(at(timeline, OLD)).appendTime()).isEqualTo(OLD);
    assertThat(node.tideline("timeline append chat a --field text=hello --time " + day(1)))
        .isEqualTo("Appended with id 2 at " + day(1) + ".");
    try (BatchingAppender appender = client.batchingAppender()) {
      assertThat(appender.add(at(timeline, day(20))).join().appendTime()).isEqualTo(day(20));
    }
    var _ = client.fanOut(fanOut(timeline, inbox, day(21))).orThrow();

    for (int round = 0; round < 2; round++) {
      assertThat(times(ScanSpec.of(timeline))).containsExactly(OLD, day(1), day(20), day(21));
      assertThat(times(ScanSpec.builder(timeline).fromTime(day(2)).build()))
          .containsExactly(day(20), day(21));
      assertThat(client.head(inbox).lastAppendTime()).isEqualTo(day(21));
      assertThat(
              node.tideline("search chat time:2019-10 --output json")
                  .lines()
                  .filter(line -> line.contains("append_time_ms")))
          .satisfiesExactly(
              hit -> assertThat(hit).contains(":" + day(1).toEpochMilli()),
              hit -> assertThat(hit).contains(":" + OLD.toEpochMilli()));
      assertThat(found("chat", "hello"))
          .containsExactly(now.get(), day(21), day(21), day(20), day(1), OLD);
      var _ = client.admin().compact("chat");
    }
  }

  @Test
  void timesNeverFallWithinATimelineAndNeverPassThePresent() {
    create(spec("order"));
    TimelineKey timeline = TimelineKey.of("order", "a");
    List<AppendItem> items =
        List.of(
            at(timeline, day(1)),
            at(timeline, OLD),
            at(TimelineKey.of("order", "b"), OLD),
            AppendItem.of(timeline, HELLO),
            at(timeline, day(2)),
            at(timeline, now.get().plusSeconds(60)));

    assertThat(client.appendAll(items))
        .map(outcome -> outcome.orThrow().appendTime())
        .containsExactly(day(1), day(1), OLD, now.get(), now.get(), now.get());

    Instant future = now.get().plusSeconds(61);
    List<AppendOutcome> refused =
        client.appendAll(List.of(at(timeline, OLD), at(timeline, future)));
    assertRefused(
        ErrorCode.OUT_OF_RANGE,
        "items[1].timed_message.append_time_ms is " + future,
        refused.getFirst()::orThrow);
    assertRefused(ErrorCode.OUT_OF_RANGE, "ahead", () -> client.append(at(timeline, future)));
    assertRefused(
        ErrorCode.OUT_OF_RANGE,
        "ahead",
        () -> client.fanOut(fanOut(timeline, timeline, future)).orThrow());
    assertThat(times(ScanSpec.of(timeline)))
        .containsExactly(day(1), day(1), now.get(), now.get(), now.get());
    assertThatThrownBy(() -> at(timeline, Instant.EPOCH))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @ParameterizedTest
  @EnumSource(names = {"DENSE", "MONOTONIC"})
  void theTtlCountsFromTheOwnTimeAndTheDedupWindowFromThePresent(SequenceMode mode) {
    String store = "brief" + mode.ordinal();
    create(spec(store).sequenceMode(mode).ttl(TTL));
    TimelineKey timeline = TimelineKey.of(store, "a");
    TimelineKey whole = TimelineKey.of(store, "b");
    Instant nearlyExpired = now.get().minus(TTL).plusSeconds(60);
    Instant recent = now.get().minusSeconds(60);
    AppendItem expired = at(timeline, OLD).withMessageKey("first");
    AppendResult first = client.append(expired);
    var _ = client.append(at(timeline, nearlyExpired));
    var _ = client.append(at(timeline, recent));
    var _ = client.append(at(whole, recent));

    Page page = client.scanPage(ScanSpec.builder(timeline).from(1).build());
    assertThat(page.entries()).map(Entry::appendTime).containsExactly(nearlyExpired, recent);
    assertThat(page.coverage().isTrimmed()).isTrue();
    assertThat(client.scanPage(ScanSpec.builder(whole).from(1).build()).coverage().isTrimmed())
        .isFalse();
    assertThat(found(store, "hello")).containsExactly(recent, recent, nearlyExpired);

    now.updateAndGet(time -> time.plusSeconds(120));
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(times(ScanSpec.of(timeline))).containsExactly(recent));
    var _ = client.admin().compact(store);
    assertThat(found(store, "hello")).containsExactly(recent, recent);
    AppendResult again = client.append(expired.withAppendTime(day(1)));
    assertThat(again.duplicate()).isTrue();
    assertThat(again.sequenceId()).isEqualTo(first.sequenceId());
    assertThat(again.appendTime()).isEqualTo(OLD);
  }

  @Test
  void whatAnEarlierTtlHasExpiredIsRefused() {
    create(spec("longer").ttl(TTL));
    node.tideline("store alter longer --ttl 0s");
    TimelineKey timeline = TimelineKey.of("longer", "a");
    Instant oldest = now.get().minus(TTL);

    assertRefused(ErrorCode.NOT_RETAINED, "new store", () -> client.append(at(timeline, OLD)));
    assertRefused(
        ErrorCode.NOT_RETAINED,
        "new store",
        client.appendAll(List.of(at(timeline, oldest.minusMillis(1)))).getFirst()::orThrow);

    assertThat(client.append(at(timeline, oldest)).sequenceId()).isEqualTo(1);
    assertThat(times(ScanSpec.of(timeline))).containsExactly(oldest);
  }

  @Test
  void itNeedsTheRightToManageEachStore() {
    create(spec("managed"));
    create(spec("written"));
    TimelineKey managed = TimelineKey.of("managed", "a");
    TimelineKey written = TimelineKey.of("written", "a");
    try (TidelineClient other = connect("other", "owner:managed writer:written")) {
      for (ThrowingCallable call :
          List.<ThrowingCallable>of(
              () -> other.append(at(written, OLD)),
              () ->
                  other
                      .appendAll(List.of(AppendItem.of(written, HELLO), at(written, OLD)))
                      .getFirst()
                      .orThrow(),
              () -> other.fanOut(fanOut(managed, written, OLD)).orThrow(),
              () -> other.fanOut(fanOut(written, managed, OLD)).orThrow())) {
        assertRefused(ErrorCode.PERMISSION_DENIED, "manage on store \"written\"", call);
      }

      assertThat(other.append(written, HELLO).sequenceId()).isEqualTo(1);
      assertThat(other.append(at(managed, OLD)).sequenceId()).isEqualTo(1);
    }
  }

  private static TidelineClient connect(String account, String grants) {
    node.tideline("account create " + account + " " + grants + " --service");
    return node.client().token(node.tideline("token create " + account)).deadline(PATIENCE).build();
  }

  private static StoreSpec.Builder spec(String name) {
    return StoreSpec.builder(name)
        .identifierField("c", IdentifierType.STRING)
        .messageIndex(IndexSchema.builder().text("text").build());
  }

  private static void create(StoreSpec.Builder store) {
    var _ = client.stores().create(store.build());
  }

  private static Instant day(int day) {
    return OLD.plus(Duration.ofDays(day));
  }

  private static AppendItem at(TimelineKey timeline, Instant time) {
    return AppendItem.of(timeline, HELLO).withAppendTime(time);
  }

  private static FanOut fanOut(TimelineKey conversation, TimelineKey inbox, Instant time) {
    return FanOut.builder(HELLO)
        .conversation(conversation)
        .inboxes(inbox.store(), List.of(inbox.identifier()))
        .appendTime(time)
        .build();
  }

  private static List<Instant> times(ScanSpec scan) {
    return client.scanPage(scan).entries().stream().map(Entry::appendTime).toList();
  }

  private static List<Instant> found(String store, String text) {
    return client
        .search()
        .messages(SearchSpec.builder(store, Query.searchBox("text", text)).build())
        .hits()
        .stream()
        .map(hit -> hit.entry().appendTime())
        .toList();
  }

  private static void assertRefused(ErrorCode code, String text, ThrowingCallable call) {
    assertThatThrownBy(call)
        .hasMessageContaining(text)
        .isInstanceOfSatisfying(TidelineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }
}
