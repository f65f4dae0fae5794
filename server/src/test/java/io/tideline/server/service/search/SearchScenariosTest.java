package io.tideline.server.service.search;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_NOT_INDEXED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INDEX_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INDEX_REBUILDING;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEARCH_BUSY;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;
import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.Refusals.assertRefused;
import static io.tideline.server.service.search.Searches.ALL;
import static io.tideline.server.service.search.Searches.CHAT;
import static io.tideline.server.service.search.Searches.field;
import static io.tideline.server.service.search.Searches.match;
import static io.tideline.server.service.search.Searches.message;
import static io.tideline.server.service.search.Searches.metric;
import static io.tideline.server.service.search.Searches.term;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.tideline.proto.v1.AggregateRequest;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.BoolQuery;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.DeleteTimelineRequest;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.FanOutRequest;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.IndexReplica;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.IndexState;
import io.tideline.proto.v1.MergePartitionsRequest;
import io.tideline.proto.v1.MergePartitionsResponse;
import io.tideline.proto.v1.MetricFunction;
import io.tideline.proto.v1.MetricValue;
import io.tideline.proto.v1.PartitionAnswer;
import io.tideline.proto.v1.PartitionCoverage;
import io.tideline.proto.v1.PutRequest;
import io.tideline.proto.v1.Query;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.ReloadConfigRequest;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchMessagesResponse;
import io.tideline.proto.v1.SearchPage;
import io.tideline.proto.v1.SearchServiceGrpc;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.SplitPartitionResponse;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.server.Transient;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Search follows whatever happens to the entries and to the store, on one node. */
final class SearchScenariosTest {

  private static final AtomicLong CLOCK_AHEAD = new AtomicLong();
  private static final boolean FULL = "full".equals(System.getProperty("tideline.scale"));

  @TempDir private static Path directory;

  private static TestNode node;

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            TestNode.config(directory.resolve("data")),
            () -> Instant.now().plusMillis(CLOCK_AHEAD.get()));
  }

  @AfterAll
  static void stop() throws Exception {
    try (TestNode stopping = node) {
      assertThat(metric(stopping, "tideline_index_failures_total")).isZero();
    }
  }

  private static void update(
      String store, String conversation, long id, String text, boolean announce) {
    var _ =
        node.timelines()
            .update(
                UpdateRequest.newBuilder()
                    .setStore(store)
                    .setTimeline(timeline(conversation))
                    .setSequenceId(id)
                    .putSetFields("text", Searches.value(text))
                    .setAnnounce(announce)
                    .build());
  }

  private static void delete(String store, String conversation, long id) {
    var _ =
        node.timelines()
            .delete(
                DeleteRequest.newBuilder()
                    .setStore(store)
                    .setTimeline(timeline(conversation))
                    .setSequenceId(id)
                    .build());
  }

  @Test
  void editsRecallsAndDeletionsShowAtOnce() {
    Searches store = Searches.create(node, "edits", CHAT);
    IntStream.range(0, 5).forEach(i -> store.append("a", "text", "foo"));

    update("edits", "a", 1, "bar", false);
    assertThat(store.names(match("foo"))).containsExactly("a5", "a4", "a3", "a2");
    assertThat(store.names(match("bar"))).containsExactly("a1");
    update("edits", "a", 2, "bar", true);
    assertThat(store.names(match("bar"))).containsExactly("a2", "a1");
    var _ =
        node.timelines()
            .recall(
                RecallRequest.newBuilder()
                    .setStore("edits")
                    .setTimeline(timeline("a"))
                    .setSequenceId(3)
                    .setAnnounce(true)
                    .build());
    delete("edits", "a", 4);
    assertThat(store.names(ALL)).containsExactly("a5", "a2", "a1");
    var _ =
        node.timelines()
            .trim(
                TrimRequest.newBuilder()
                    .setStore("edits")
                    .setTimeline(timeline("a"))
                    .setThroughSequenceId(1)
                    .build());
    assertThat(store.names(ALL)).containsExactly("a5", "a2");
    var _ =
        node.timelines()
            .deleteTimeline(
                DeleteTimelineRequest.newBuilder()
                    .setStore("edits")
                    .setTimeline(timeline("a"))
                    .build());
    long again = store.append("a", "text", "foo");
    assertThat(store.names(ALL)).containsExactly("a" + again);
  }

  @Test
  void aRepeatedMessageKeyOrFanOutGivesOneHitInEachTimeline() {
    Searches store = Searches.create(node, "repeated", CHAT, "m");
    for (int i = 0; i < 2; i++) {
      var _ =
          node.timelines()
              .append(
                  TestNode.appending("repeated", "c", "once").toBuilder()
                      .setMessageKey("k")
                      .build());
      var _ =
          node.timelines()
              .fanOut(
                  FanOutRequest.newBuilder()
                      .setMessageKey("f")
                      .setMessage(message("text", "once"))
                      .setInboxStore("repeated")
                      .addInboxes(timeline("a"))
                      .addInboxes(timeline("z"))
                      .build());
    }

    assertThat(store.names(match("once"))).containsExactlyInAnyOrder("a1", "c1", "z1");
  }

  @Test
  void aPutReplacesTheDocumentOfItsId() {
    Searches store =
        Searches.create(
            node,
            "manual",
            StoreOptions.newBuilder()
                .setSequenceMode(SequenceMode.SEQUENCE_MODE_MANUAL)
                .setMessageIndex(CHAT));
    for (String text : List.of("foo", "bar")) {
      var _ =
          node.timelines()
              .put(
                  PutRequest.newBuilder()
                      .setStore("manual")
                      .setTimeline(timeline("a"))
                      .setSequenceId(-5)
                      .setOverwrite(true)
                      .setMessage(message("text", text))
                      .build());
    }

    assertThat(store.names(match("foo"))).isEmpty();
    assertThat(store.names(match("bar"))).containsExactly("a-5");
  }

  @Test
  void retentionHidesWhatItTrims() {
    int appends = FULL ? 1_000_000 : 3_000;
    Searches store =
        Searches.create(
            node,
            "kept",
            StoreOptions.newBuilder().setRetentionMaxEntries(100).setMessageIndex(CHAT));
    // No timeline may get more than 20,000 entries a second: those above are sent again.
    store.appendMany(appends, i -> "a", i -> message("text", "news"));

    assertThat(store.total(match("news"))).isEqualTo(100);
    assertThat(store.names(match("news"))).hasSize(100).endsWith("a" + (appends - 99));
  }

  @Test
  void hitsAndTotalsVanishWithTheRowsWhenTimePassesWithoutWrites() {
    Searches store =
        Searches.create(
            node, "inbox", StoreOptions.newBuilder().setTtlMs(3_600_000).setMessageIndex(CHAT));
    store.append("a", "text", "old");
    assertThat(store.total(ALL)).isEqualTo(1);
    CLOCK_AHEAD.addAndGet(7_200_000);

    await().atMost(Duration.ofMinutes(1)).until(() -> node.scanned("inbox", "a") == 0);
    assertThat(store.total(ALL)).isZero();
    assertThat(store.names(ALL)).isEmpty();
  }

  @Test
  void pagesHaveNoHitTwiceAndMissNoneWhileOthersArriveChangeAndGo() {
    int count = FULL ? 10_000 : 1_000;
    Searches store = Searches.create(node, "paged", CHAT, "c3", "c6");
    store.appendMany(count, i -> "c" + (i % 10), i -> message("text", "hit"));
    Set<String> throughout =
        new HashSet<>(
            store.names(store.request(ALL).setPage(SearchPage.newBuilder().setLimit(1_000))));
    assertThat(throughout).hasSize(count);
    List<String> seen = new ArrayList<>();
    SearchMessagesRequest.Builder request = store.request(match("hit"));
    request.getPageBuilder().setLimit(37);
    for (int page = 1; page == 1 || !request.getPage().getPageToken().isEmpty(); page++) {
      SearchMessagesResponse reply = store.search(request);
      reply.getHitsList().forEach(hit -> seen.add(Searches.name(hit)));
      request.getPageBuilder().setPageToken(reply.getNextPageToken());
      store.appendMany(20, i -> "c" + (i % 10), i -> message("text", "hit"));
      update("paged", "c1", page, "hit again", false);
      delete("paged", "c7", page);
      throughout.remove("c7" + page);
    }

    assertThat(seen).doesNotHaveDuplicates();
    throughout.removeAll(new HashSet<>(seen));
    assertThat(throughout).isEmpty();
  }

  @Test
  void aPageEndsAtAMebibyteAndTheNextOneGoesOnThere() {
    Searches store = Searches.create(node, "large", CHAT, "m");
    for (String conversation : List.of("a", "z", "a", "a", "z", "z", "a")) {
      store.append(
          conversation, "text", "hit", "blob", "x".repeat(conversation.equals("a") ? 600_000 : 1));
    }
    SearchMessagesRequest.Builder request = store.request(ALL).setEntriesBefore(1);
    request.getPageBuilder().addSortBuilder().setField("_id");

    SearchMessagesResponse first = store.search(request);
    assertThat(first.getSerializedSize()).isLessThan(1 << 20);
    assertThat(store.names(request))
        .containsExactlyInAnyOrder("a1", "a2", "a3", "a4", "z1", "z2", "z3");
    assertThat(store.search(store.request(ALL).setEntriesBefore(1)).getHitsList())
        .anyMatch(hit -> hit.getNeighboursCut() && hit.getBeforeCount() == 0);
  }

  @Test
  void aTokenThatIsAlteredOfAnotherSearchOrOfAnOlderSchemaIsRefusedAsThat() {
    Searches store = Searches.create(node, "tokens", CHAT);
    store.appendMany(2, i -> "a", i -> message("text", "hit"));
    SearchMessagesRequest.Builder next =
        store.request(ALL).setPage(SearchPage.newBuilder().setLimit(1));
    ByteString token = store.search(next).getNextPageToken();
    next.getPageBuilder().setPageToken(token);

    assertInvalid(
        "altered", next.clone().setPage(SearchPage.newBuilder().setPageToken(token.substring(1))));
    assertInvalid("of another search", next.clone().setQuery(match("hit")));
    assertInvalid("of another search", next.clone().setScope(Searches.in("a")));
    store.alter(CHAT.toBuilder().setGeneration(1).build());
    assertThat(store.names(next.clone())).containsExactly("a1");
    store.alter(CHAT.toBuilder().removeFields(1).build());
    assertInvalid("of another schema", next);
  }

  private static void assertInvalid(String which, SearchMessagesRequest.Builder request) {
    assertThat(
            assertRefused(
                    ERROR_REASON_INVALID_TOKEN, () -> node.search().searchMessages(request.build()))
                .getValue())
        .isEqualTo(which);
  }

  @Test
  void anIndexIsAddedWidenedAndDroppedWhileTheStoreServes() {
    node.createStore("online", SequenceMode.SEQUENCE_MODE_DENSE, "m");
    Searches store = new Searches(node, "online");
    store.append("a", "text", "before", "likes", 1);
    assertRefused(ERROR_REASON_INDEX_NOT_FOUND, () -> store.names(ALL));
    assertThat(store.replicas()).isEmpty();

    store.alter(CHAT);
    store.append("z", "text", "after", "likes", 1);
    store.awaitReady();
    assertThat(store.names(ALL)).containsExactlyInAnyOrder("a1", "z1");
    assertRefused(ERROR_REASON_FIELD_NOT_INDEXED, () -> store.names(term("likes", 1)));
    store.alter(
        CHAT.toBuilder().addFields(field("likes", IndexFieldType.INDEX_FIELD_TYPE_LONG)).build());
    store.awaitReady();
    assertThat(store.total(term("likes", 1))).isEqualTo(2);
    assertThat(store.replicas()).map(IndexReplica::getDocuments).containsExactly(1L, 1L);

    store.alter(null);
    assertRefused(ERROR_REASON_INDEX_NOT_FOUND, () -> store.names(ALL));
    assertThat(
            node.stores()
                .describeStore(DescribeStoreRequest.newBuilder().setName("online").build())
                .getStore()
                .getOptions()
                .hasMessageIndex())
        .isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"message_index", "meta_index"})
  void aSchemaIsNotSetOverOneThatItsAuthorHasNotSeen(String option) {
    node.createStore(option, SequenceMode.SEQUENCE_MODE_DENSE);
    IndexSchema none = IndexSchema.getDefaultInstance();
    IndexSchema narrow = CHAT.toBuilder().removeFields(1).build();

    assertThat(alter(option, none, narrow)).isEqualTo(narrow);
    assertThat(alter(option, none, narrow)).as("repeated").isEqualTo(narrow);
    assertThat(
            assertRefused(ERROR_REASON_CONDITION_FAILED, () -> alter(option, none, CHAT))
                .getField())
        .isEqualTo("expected_" + option);
    assertThat(alter(option, narrow, CHAT)).isEqualTo(CHAT);
  }

  /** Sets an index of the store that has the option's name; returns the one that it has then. */
  private static Object alter(String option, IndexSchema expected, IndexSchema schema) {
    FieldDescriptor index = StoreOptions.getDescriptor().findFieldByName(option);
    AlterStoreRequest.Builder alter =
        AlterStoreRequest.newBuilder()
            .setName(option)
            .addUpdateFields(option)
            .setOptions(StoreOptions.newBuilder().setField(index, schema))
            .setField(
                AlterStoreRequest.getDescriptor().findFieldByName("expected_" + option), expected);
    return node.stores().alterStore(alter.build()).getStore().getOptions().getField(index);
  }

  @Test
  void anIndexThatCannotBeBuiltFailsTheSearchOrIsNamedInItsCoverage() throws Exception {
    Path data = directory.resolve("broken");
    try (TestNode own = TestNode.start(data)) {
      own.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE, "m");
      long right = own.partitions("im").getLast().getPartition().getPartitionId();
      Path inTheWay = Files.createFile(data.resolve("partitions/" + right + "/index"));
      Searches store = new Searches(own, "im");
      store.alter(CHAT);
      store.append("a", "text", "left");
      store.append("z", "text", "right");
      await()
          .until(
              () -> store.replicas().stream().map(IndexReplica::getState).toList(),
              List.of(IndexState.INDEX_STATE_READY, IndexState.INDEX_STATE_FAILED)::equals);

      assertThat(assertRefused(ERROR_REASON_INDEX_REBUILDING, () -> store.names(ALL)).getValue())
          .startsWith("failed");
      SearchMessagesResponse partial = store.search(store.request(ALL).setAllowPartial(true));
      assertThat(partial.getHitsList()).map(Searches::name).containsExactly("a1");
      assertThat(partial.getCoverage().getPartial()).isTrue();
      assertThat(partial.getCoverage().getPartitionsList())
          .map(PartitionCoverage::getAnswer)
          .containsExactly(
              PartitionAnswer.PARTITION_ANSWER_COMPLETE,
              PartitionAnswer.PARTITION_ANSWER_REBUILDING);

      assertThat(
              store
                  .search(
                      store
                          .request(ALL)
                          .setAllowPartial(true)
                          .setPage(SearchPage.newBuilder().setOffset(1)))
                  .getCoverage()
                  .getPartial())
          .isTrue();

      Files.delete(inTheWay);
      store.awaitReady();
      assertThat(store.total(ALL)).isEqualTo(2);
    }
  }

  @Test
  void callersWhoGoAwayDuringRefreshesLeaveTheIndexWell() throws Exception {
    Searches store = Searches.create(node, "impatient", CHAT);
    for (int i = 0; i < 60; i++) {
      store.appendMany(50, n -> "a", n -> message("text", "hit"));
      Future<?> search =
          SearchServiceGrpc.newFutureStub(node.channel())
              .withDeadlineAfter(200L * i, TimeUnit.MICROSECONDS)
              .searchMessages(store.request(ALL).build());
      if (i % 2 == 0) {
        search.cancel(true);
      }
    }

    assertThat(store.total(match("hit"))).isEqualTo(3_000);
  }

  /** In the default order the first hit is found at once, and marking its matches takes long. */
  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"scores", "highlights"})
  void longSearchesHoldNoShortOneUpAndEndWithTheirCallers(String work, @TempDir Path own)
      throws Exception {
    Path settings = Files.writeString(own.resolve("node.yaml"), "limits.search_ms_max: 10m");
    NodeConfig config =
        TestNode.small(
            NodeConfig.load(settings, Map.of(), List.of("grpc.wait_ms_max=10m")),
            own.resolve("data"));
    try (TestNode patient = TestNode.start(config, InstantSource.system())) {
      searchBesideLongOnes(patient, settings, work);
    }
  }

  private static void searchBesideLongOnes(TestNode node, Path settings, String work)
      throws Exception {
    Searches store = Searches.create(node, work, CHAT);
    for (int i = 0; i < 20; i++) {
      store.append("a", "text", "a ".repeat(50_000));
    }
    store.append("b", "text", "quick");
    BoolQuery.Builder phrases = BoolQuery.newBuilder();
    IntStream.range(1, 30)
        .forEach(
            slop ->
                phrases
                    .addShouldBuilder()
                    .getPhraseBuilder()
                    .setField("text")
                    .setText("a ".repeat(32))
                    .setSlop(slop));
    SearchMessagesRequest.Builder slow = store.request(Query.newBuilder().setBool(phrases).build());
    if (work.equals("scores")) {
      slow.getPageBuilder().addSortBuilder().setField("_score");
    } else {
      slow.getPageBuilder().setHighlight(true).setLimit(1);
    }
    int processors = Runtime.getRuntime().availableProcessors();
    List<Future<?>> running = new ArrayList<>(begin(node, slow.build(), Math.max(4, processors)));
    try {
      await().until(() -> metric(node, "tideline_search_waiting") > 0);

      assertThat(store.names(match("quick"))).containsExactly("b1");
      assertThat(running).noneMatch(Future::isDone);
      Files.writeString(settings, "limits.search_ms_max: 8s");
      var _ = node.admin().reloadConfig(ReloadConfigRequest.getDefaultInstance());
      // Far more than the node has threads, so some still wait when their time is nearly up.
      running.addAll(begin(node, slow.build(), 2 * running.size()));
      await().until(() -> running.stream().anyMatch(SearchScenariosTest::isRefusedAsBusy));
      long unanswered = running.stream().filter(search -> !search.isDone()).count();
      assertThat(metric(node, "tideline_search_waiting"))
          .as("the refused ones have left, with their memory")
          .isLessThanOrEqualTo(unanswered)
          .isLessThan(running.size() - Math.max(1, processors / 2));
    } finally {
      running.forEach(search -> search.cancel(true));
    }
    await().until(() -> metric(node, "tideline_search_waiting") == 0);
  }

  /** They have no deadline of their own, which could pass before a refusal arrives. */
  private static List<Future<?>> begin(TestNode node, SearchMessagesRequest search, int count) {
    var stub = SearchServiceGrpc.newFutureStub(node.channel());
    return Stream.<Future<?>>generate(() -> stub.searchMessages(search)).limit(count).toList();
  }

  private static boolean isRefusedAsBusy(Future<?> search) {
    return search.state() == Future.State.FAILED
        && Transient.reasons(ERROR_REASON_SEARCH_BUSY).test(search.exceptionNow());
  }

  /** A start has a new leader, whose first entry has no command. */
  @Test
  void afterAStopDuringSearchesTheFirstSearchAnswersWithoutAWriteOrARebuild() throws Exception {
    Path data = directory.resolve("stopped");
    try (TestNode own = TestNode.start(data)) {
      Searches store = Searches.create(own, "im", CHAT);
      store.appendMany(3_000, i -> "a", i -> message("text", "hit"));
      for (int i = 0; i < 10; i++) {
        var _ =
            SearchServiceGrpc.newFutureStub(own.channel())
                .searchMessages(store.request(ALL).build());
      }
    }
    try (TestNode own = TestNode.start(data)) {
      assertThat(new Searches(own, "im").total(match("hit"))).isEqualTo(3_000);
      assertThat(metric(own, "tideline_index_rebuilds_total")).isZero();
    }
  }

  @Test
  void searchesDuringASplitAndAMergeBackFindEverythingOnce() throws Exception {
    Searches store = Searches.create(node, "reshaped", CHAT);
    store.appendMany(2_000, i -> "c" + (i % 10), i -> message("text", "hit"));
    long rebuilds = metric(node, "tideline_index_rebuilds_total");
    long whole = node.partitions("reshaped").getFirst().getPartition().getPartitionId();
    CompletableFuture<?> changes =
        CompletableFuture.runAsync(
            () -> {
              SplitPartitionResponse parts =
                  node.admin()
                      .splitPartition(
                          SplitPartitionRequest.newBuilder()
                              .setPartitionId(whole)
                              .setSplitPoint(timeline("c5"))
                              .build());
              assertThat(store.search(store.request(ALL)).getCoverage().getPartitionsCount())
                  .isEqualTo(2);
              await()
                  .atMost(Duration.ofMinutes(1))
                  .ignoreExceptionsMatching(Transient.RESHAPING)
                  .until(
                      () ->
                          node.admin()
                              .mergePartitions(
                                  MergePartitionsRequest.newBuilder()
                                      .setLeftPartitionId(parts.getLeft().getPartitionId())
                                      .setRightPartitionId(parts.getRight().getPartitionId())
                                      .build()),
                      MergePartitionsResponse::hasMerged);
            });
    long count = 2_000;
    for (boolean isLast = false; !isLast; ) {
      isLast = changes.isDone();
      store.append("c" + (count++ % 10), "text", "hit");
      assertThat(store.total(match("hit"))).isEqualTo(count);
    }

    changes.get();
    assertThat(store.search(store.request(ALL)).getCoverage().getPartitionsCount()).isEqualTo(1);
    assertThat(metric(node, "tideline_index_rebuilds_total")).isEqualTo(rebuilds);
  }

  @Test
  void manyDifferentValuesAreEstimatedAndTooManyGroupsAreRefused() {
    Searches store = Searches.create(node, "many", CHAT, "m");
    store.appendMany(
        24_000,
        i -> i % 2 == 0 ? "a" : "z",
        i -> message("sender", "u" + (i / 2), "text", i < 20_000 ? "few" : "more"));
    AggregateRequest.Builder distinct = AggregateRequest.newBuilder().setStore("many");
    distinct
        .addMetricsBuilder()
        .setFunction(MetricFunction.METRIC_FUNCTION_DISTINCT)
        .setField("sender");

    MetricValue estimate = node.search().aggregate(distinct.build()).getGroups(0).getMetrics(0);
    assertThat(estimate.getApproximate()).isTrue();
    assertThat(estimate.getValue().getInt64Value()).isBetween(11_700L, 12_300L);
    MetricValue exact =
        node.search().aggregate(distinct.setQuery(match("few")).build()).getGroups(0).getMetrics(0);
    assertThat(exact).isEqualTo(MetricValue.newBuilder().setValue(Searches.value(10_000)).build());
    distinct.addGroupByBuilder().setField("sender");
    assertThat(node.search().aggregate(distinct.build()).getGroupsCount()).isEqualTo(10_000);
    assertRefused(
        ERROR_REASON_TOO_MANY, () -> node.search().aggregate(distinct.clearQuery().build()));
  }
}
