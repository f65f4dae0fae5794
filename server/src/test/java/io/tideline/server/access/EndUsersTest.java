package io.tideline.server.access;

import static io.tideline.proto.v1.CoverageStatus.COVERAGE_STATUS_TRIMMED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ENTRY_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_QUOTA_EXCEEDED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_RATE_LIMITED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STALE_EPOCH;
import static io.tideline.server.access.Callers.access;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.timelines;
import static io.tideline.server.access.TestIssuer.MEMBERSHIPS;
import static io.tideline.server.access.TestIssuer.join;
import static io.tideline.server.access.TestIssuer.member;
import static io.tideline.server.access.TestIssuer.own;
import static io.tideline.server.access.TestIssuer.pair;
import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.JsonFormat;
import io.grpc.Channel;
import io.grpc.Context;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CountUnreadRequest;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.DeleteMetaRequest;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.DescribeCallerRequest;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.DescribeStoreResponse;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.GetCursorsRequest;
import io.tideline.proto.v1.GetMetaRequest;
import io.tideline.proto.v1.GetRequest;
import io.tideline.proto.v1.HeadResult;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.LatestRequest;
import io.tideline.proto.v1.ListCursorsRequest;
import io.tideline.proto.v1.ListCursorsResponse;
import io.tideline.proto.v1.ListMetaRequest;
import io.tideline.proto.v1.ListMetaResponse;
import io.tideline.proto.v1.ListTimelinesRequest;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.RouteHint;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SessionToken;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.SyncResponse;
import io.tideline.proto.v1.SyncResult;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TailResponse;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.UserLimits;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestNode;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What end users see of a messenger's stores. */
final class EndUsersTest {
  private static final String INBOXES = "inboxes";
  private static final String TALKS = "talks";
  private static final String MEMBERS = "members";
  private static final AtomicLong AHEAD_MILLIS = new AtomicLong();
  private static final InstantSource CLOCK =
      () -> InstantSource.system().instant().plusMillis(AHEAD_MILLIS.get());

  @TempDir private static Path directory;
  private static Callers callers;
  private static TestNode node;
  private static TestIssuer app;
  private static Channel ana;

  @BeforeAll
  static void start() throws Exception {
    callers = new Callers(directory);
    node = callers.start(directory.resolve("data"), CLOCK);
    node.createStore(INBOXES, SequenceMode.SEQUENCE_MODE_DENSE, "bob");
    node.createStore(TALKS, SequenceMode.SEQUENCE_MODE_DENSE);
    TestIssuer.createPairs(node, MEMBERSHIPS, StoreOptions.getDefaultInstance());
    TestIssuer.createPairs(node, MEMBERS, StoreOptions.getDefaultInstance());
    app =
        TestIssuer.create(
            node,
            "app",
            CLOCK,
            own(INBOXES),
            own(MEMBERSHIPS).toBuilder().clearCommitCursors().build(),
            member(TALKS),
            member(MEMBERS),
            own("numbered"));
    ana = user("ana");
  }

  @AfterAll
  static void stop() {
    callers.close();
    node.close();
  }

  private static Channel user(String name) {
    return callers.bearer(node, app.token(name));
  }

  private static void say(String talk, int count) {
    for (int i = 0; i < count; i++) {
      node.append(TALKS, talk, "words");
    }
  }

  private static ScanRequest.Builder scanning(String store, String name) {
    return ScanRequest.newBuilder()
        .setStore(store)
        .setTimeline(timeline(name))
        .setFromSequenceId(1);
  }

  private static ScanResponse scan(Channel user, String store, String name) {
    return timelines(user).scan(scanning(store, name).build());
  }

  private static List<Long> ids(List<Entry> entries) {
    return entries.stream().map(Entry::getSequenceId).toList();
  }

  private static void assertDenied(Runnable call) {
    assertRefused(ERROR_REASON_PERMISSION_DENIED, call);
  }

  @Test
  void s13AnaReadsHerInboxAndOfAGroupWhatWasSaidWhileSheWasIn() throws Exception {
    node.append(INBOXES, "ana", "for ana");
    node.append(INBOXES, "bob", "for bob");
    say("group", 9);

    assertThat(scan(ana, INBOXES, "ana").getEntriesCount()).isOne();
    assertDenied(() -> scan(ana, INBOXES, "bob"));
    assertDenied(() -> scan(ana, TALKS, "group"));

    join(node, "ana", "group", 3, 6L);
    ScanResponse left = scan(ana, TALKS, "group");
    assertThat(ids(left.getEntriesList())).containsExactly(4L, 5L, 6L);
    assertThat(left.getCoverage())
        .isEqualTo(
            Coverage.newBuilder()
                .setStatus(COVERAGE_STATUS_TRIMMED)
                .setFirstRetainedSequenceId(4)
                .setLastSequenceId(6)
                .setNextSequenceId(7)
                .setTimelineExists(true)
                .build());
    Visitor.Answer byHttp =
        callers
            .visitor(node, app.token("ana"))
            .call(
                Visitor.Way.CONNECT,
                TimelineServiceGrpc.getScanMethod(),
                scanning(TALKS, "group").build());
    assertThat(
            Pattern.compile("\"sequenceId\":\"(\\d)\"")
                .matcher(byHttp.text())
                .results()
                .map(id -> id.group(1)))
        .containsExactly("4", "5", "6");

    // She need not wait when she comes back.
    join(node, "ana", "group", 8, null, "3-6");
    assertThat(
            ids(
                timelines(ana)
                    .scan(scanning(TALKS, "group").setFromSequenceId(7).build())
                    .getEntriesList()))
        .containsExactly(9L);
  }

  @Test
  void s13EventStreamHasHerRangeOnly() throws Exception {
    say("streamed", 6);
    join(node, "ana", "streamed", 2, 4L);
    String json = JsonFormat.printer().print(tailing("streamed"));
    HttpRequest request =
        callers
            .visitor(node, app.token("ana"))
            .to("/tideline.v1.TimelineService/Tail")
            .header("Content-Type", "application/json")
            .header("Accept", "text/event-stream")
            .POST(HttpRequest.BodyPublishers.ofString(json))
            .build();

    try (Stream<String> lines = callers.visitor(node, null).lines(request)) {
      String history =
          lines.takeWhile(line -> !line.contains("heartbeat")).collect(Collectors.joining("\n"));
      assertThat(
              Pattern.compile("\"sequenceId\":\"(\\d)\"")
                  .matcher(history)
                  .results()
                  .map(id -> id.group(1)))
          .containsExactly("3", "4");
      assertThat(history).contains("id: 4", "\"lastSequenceId\":\"4\"");
    }
  }

  @Test
  void s14MembersWhoSyncOneGroupAtOnceEachGetTheirOwnRange() throws Exception {
    say("shared", 8);
    join(node, "early", "shared", 0, 3L);
    join(node, "late", "shared", 5, null);
    SyncRequest sync =
        SyncRequest.newBuilder()
            .setStore(TALKS)
            .addAllPositions(tailing("shared").getPositionsList())
            .build();
    Map<Channel, List<Long>> due =
        Map.of(user("early"), List.of(1L, 2L, 3L), user("late"), List.of(6L, 7L, 8L));

    List<Map.Entry<Future<SyncResponse>, List<Long>>> calls = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      due.forEach(
          (user, ids) ->
              calls.add(Map.entry(TimelineServiceGrpc.newFutureStub(user).sync(sync), ids)));
    }

    for (var call : calls) {
      assertThat(ids(call.getKey().get(30, TimeUnit.SECONDS).getResults(0).getEntriesList()))
          .isEqualTo(call.getValue());
    }
  }

  private static TailRequest tailing(String talk) {
    return TailRequest.newBuilder()
        .setStore(TALKS)
        .addPositions(SyncPosition.newBuilder().setTimeline(timeline(talk)))
        .setHeartbeatIntervalMs(1_000)
        .build();
  }

  private static SyncResult nextEntries(Iterator<TailResponse> tail) {
    TailResponse next = tail.next();
    return next.hasEntries() ? next.getEntries() : nextEntries(tail);
  }

  @Test
  void s15TailGetsNothingNewerTenSecondsAfterSheHasLeftAndGoesOnWhenSheIsBack() {
    join(node, "ana", "tailed", 0, null);
    Iterator<TailResponse> tail = timelines(ana).tail(tailing("tailed"));
    say("tailed", 1);
    assertThat(ids(nextEntries(tail).getEntriesList())).containsExactly(1L);

    join(node, "ana", "tailed", 0, 1L);
    AHEAD_MILLIS.addAndGet(10_000);
    say("tailed", 2);
    long saidMillis = CLOCK.millis();
    TailResponse next;
    do {
      next = tail.next();
      assertThat(next.getHeartbeat().getCoveragesList())
          .extracting(Coverage::getLastSequenceId)
          .containsExactly(1L);
    } while (next.getHeartbeat().getTimeMs() < saidMillis + 200);

    join(node, "ana", "tailed", 3, null, "0-1");
    say("tailed", 1);
    List<Long> later = new ArrayList<>();
    while (later.isEmpty()) {
      later.addAll(ids(nextEntries(tail).getEntriesList()));
    }
    assertThat(later).containsExactly(4L);
  }

  @Test
  void s15TailEndsWhenHerMembershipIsDeleted() {
    join(node, "ana", "banned", 0, null);
    Iterator<TailResponse> tail = Callers.tail(ana, TALKS, "banned");

    var _ =
        node.metas()
            .deleteMeta(
                DeleteMetaRequest.newBuilder()
                    .setStore(MEMBERSHIPS)
                    .setTimeline(pair("ana", "banned"))
                    .build());
    AHEAD_MILLIS.addAndGet(10_000);
    say("banned", 1);

    assertDenied(tail::next);
    assertDenied(() -> Callers.tail(ana, TALKS, "banned"));
  }

  @Test
  void oneTimelineThatIsNotHersRefusesEveryKindOfCall() {
    join(node, "ana", "hers", 0, null);
    join(node, "bob", "bob", 0, null);
    var metas = MetaServiceGrpc.newBlockingStub(ana);
    var cursors = CursorServiceGrpc.newBlockingStub(ana);
    TimelineId his = timeline("bob");
    for (String store : List.of(INBOXES, TALKS)) {
      List<TimelineId> both = List.of(timeline(store.equals(TALKS) ? "hers" : "ana"), his);
      List<SyncPosition> positions =
          both.stream().map(id -> SyncPosition.newBuilder().setTimeline(id).build()).toList();
      List<Cursor> moves =
          both.stream()
              .map(id -> Cursor.newBuilder().setTimeline(id).setReader("ana").build())
              .toList();

      assertDenied(
          () ->
              timelines(ana)
                  .get(
                      GetRequest.newBuilder()
                          .setStore(store)
                          .setTimeline(his)
                          .setSequenceId(1)
                          .build()));
      assertDenied(() -> scan(ana, store, "bob"));
      assertDenied(
          () ->
              timelines(ana)
                  .latest(
                      LatestRequest.newBuilder().setStore(store).addAllTimelines(both).build()));
      assertDenied(
          () ->
              timelines(ana)
                  .heads(HeadsRequest.newBuilder().setStore(store).addAllTimelines(both).build()));
      assertDenied(
          () ->
              timelines(ana)
                  .sync(
                      SyncRequest.newBuilder().setStore(store).addAllPositions(positions).build()));
      assertDenied(
          () ->
              timelines(ana)
                  .tail(TailRequest.newBuilder().setStore(store).addAllPositions(positions).build())
                  .next());
      assertDenied(
          () ->
              timelines(ana)
                  .listTimelines(
                      ListTimelinesRequest.newBuilder()
                          .setStore(store)
                          .addPrefix(his.getFields(0))
                          .build()));
      assertDenied(
          () ->
              metas.getMeta(GetMetaRequest.newBuilder().setStore(store).setTimeline(his).build()));
      assertDenied(
          () ->
              metas.listMeta(
                  ListMetaRequest.newBuilder()
                      .setStore(store)
                      .addPrefix(his.getFields(0))
                      .build()));
      assertDenied(
          () ->
              cursors.commitCursors(
                  CommitCursorsRequest.newBuilder().setStore(store).addAllCursors(moves).build()));
      assertDenied(
          () ->
              cursors.getCursors(
                  GetCursorsRequest.newBuilder()
                      .setStore(store)
                      .setReader("ana")
                      .addAllTimelines(both)
                      .build()));
      assertDenied(
          () ->
              cursors.countUnread(
                  CountUnreadRequest.newBuilder()
                      .setStore(store)
                      .setReader("ana")
                      .addAllTimelines(both)
                      .build()));
      assertDenied(
          () ->
              cursors.listCursors(
                  ListCursorsRequest.newBuilder().setStore(store).setTimeline(his).build()));
    }
    assertDenied(
        () ->
            timelines(ana)
                .listTimelines(ListTimelinesRequest.newBuilder().setStore(TALKS).build()));
  }

  @Test
  void listingsStayWithinHerTimelinesAndMetaIsForPresentMembers() {
    join(node, "cy", "in", 0, null);
    join(node, "cy", "out", 0, 5L);
    join(node, "cyd", "in", 0, null);
    for (String talk : List.of("in", "out")) {
      TestIssuer.putMeta(node, TALKS, timeline(talk), TestNode.message("title"));
      TestIssuer.putMeta(node, MEMBERS, pair(talk, "dan"), TestNode.message("since"));
    }
    var metas = MetaServiceGrpc.newBlockingStub(user("cy"));
    ListMetaRequest own = ListMetaRequest.newBuilder().setStore(MEMBERSHIPS).setLimit(2).build();
    ListMetaRequest.Builder members = ListMetaRequest.newBuilder().setStore(MEMBERS);
    GetMetaRequest.Builder title = GetMetaRequest.newBuilder().setStore(TALKS);

    ListMetaResponse listed = metas.listMeta(own);
    assertThat(listed.getMetasList())
        .extracting(Meta::getTimeline)
        .containsExactly(pair("cy", "in"), pair("cy", "out"));
    assertThat(listed.getNextPageToken()).isEmpty();
    assertThat(metas.listMeta(own.toBuilder().setStart(pair("cyd", "in")).build()).getMetasList())
        .isEmpty();
    assertThat(
            metas.listMeta(members.addPrefix(timeline("in").getFields(0)).build()).getMetasCount())
        .isOne();
    assertDenied(() -> metas.listMeta(members.setPrefix(0, timeline("out").getFields(0)).build()));
    assertThat(metas.getMeta(title.setTimeline(timeline("in")).build()).hasMeta()).isTrue();
    assertDenied(() -> metas.getMeta(title.setTimeline(timeline("out")).build()));
  }

  @Test
  void sheKnowsAndMovesHerOwnCursorsOnly() {
    say("read", 9);
    join(node, "ana", "read", 2, 6L);
    var hers = CursorServiceGrpc.newBlockingStub(ana);
    for (String reader : List.of("an", "ana", "ana-2", "ana/pad", "ana/phone", "anab", "bob")) {
      var _ =
          CursorServiceGrpc.newBlockingStub(node.channel()).commitCursors(moving(TALKS, reader, 1));
    }

    for (int limit = 1; limit <= 4; limit++) {
      ListCursorsRequest.Builder list =
          ListCursorsRequest.newBuilder()
              .setStore(TALKS)
              .setTimeline(timeline("read"))
              .setLimit(limit);
      List<String> readers = new ArrayList<>();
      do {
        ListCursorsResponse page = hers.listCursors(list.build());
        assertThat(page.getCursorsCount()).isBetween(1, limit);
        page.getCursorsList().forEach(cursor -> readers.add(cursor.getReader()));
        list.setPageToken(page.getNextPageToken());
      } while (!list.getPageToken().isEmpty());
      assertThat(readers).containsExactly("ana", "ana/pad", "ana/phone");
      assertRefused(
          ERROR_REASON_INVALID_TOKEN,
          () -> hers.listCursors(list.setPageToken(ByteString.copyFromUtf8("\1bob")).build()));
    }
    assertThat(
            hers.commitCursors(moving(TALKS, "ana/pad", 6))
                .getResults(0)
                .getCursor()
                .getSequenceId())
        .isEqualTo(6);
    for (long id : List.of(7L, 10L)) {
      ErrorDetail beyond =
          hers.commitCursors(moving(TALKS, "ana", id)).getResults(0).getError().getDetail();
      assertThat(List.of(beyond.getValue(), beyond.getLimit()))
          .containsExactly("" + id, "at most 6");
    }
    GetCursorsRequest.Builder get =
        GetCursorsRequest.newBuilder().setStore(TALKS).addTimelines(timeline("read"));
    assertThat(
            hers.getCursors(get.setReader("ana").build()).getResults(0).getCursor().getSequenceId())
        .isOne();
    assertDenied(() -> hers.getCursors(get.setReader("anab").build()));
    assertDenied(() -> hers.commitCursors(moving(TALKS, "bob", 3)));
    assertDenied(
        () ->
            hers.countUnread(
                CountUnreadRequest.newBuilder()
                    .setStore(TALKS)
                    .setReader("bob")
                    .addTimelines(timeline("read"))
                    .build()));
    assertThat(
            assertRefused(
                    ERROR_REASON_PERMISSION_DENIED,
                    () -> hers.commitCursors(moving(MEMBERSHIPS, "ana", 0)))
                .getLimit())
        .isEqualTo("commit_cursors");
  }

  private static CommitCursorsRequest moving(String store, String reader, long id) {
    return CommitCursorsRequest.newBuilder()
        .setStore(store)
        .addCursors(
            Cursor.newBuilder().setTimeline(timeline("read")).setReader(reader).setSequenceId(id))
        .build();
  }

  @Test
  void boundsOfPartitionsAreNotTold() {
    DescribeStoreResponse described =
        StoreServiceGrpc.newBlockingStub(ana)
            .describeStore(DescribeStoreRequest.newBuilder().setName(INBOXES).build());
    ScanRequest stale =
        scanning(INBOXES, "ana").setRoute(RouteHint.newBuilder().setPartitionId(999)).build();

    assertThat(described.getStore().getIdentifierSchemaCount()).isOne();
    assertThat(described.getPartitionsList()).isEmpty();
    assertRefused(ERROR_REASON_STALE_EPOCH, () -> node.timelines().scan(stale));
    assertThat(timelines(ana).scan(stale).hasCoverage()).isTrue();
    assertThat(access(ana).describeCaller(DescribeCallerRequest.getDefaultInstance()).getName())
        .isEqualTo("user:app/ana");
  }

  @Test
  void s18CallThatTakesManyReadsCountsAsSeveral() {
    TestIssuer slow = TestIssuer.create(node, "slow", CLOCK, member(TALKS));
    var _ =
        access(node.channel())
            .alterIssuer(
                slow.alter()
                    .setLimits(UserLimits.newBuilder().setCallsPerSecond(1).setBurst(5))
                    .build());
    say("former", 2);
    join(node, "ana", "former", 0, 1L);
    Channel user = callers.bearer(node, slow.token("ana"));
    HeadsRequest heads =
        HeadsRequest.newBuilder()
            .setStore(TALKS)
            .addAllTimelines(Collections.nCopies(1_000, timeline("former")))
            .build();

    assertThat(timelines(user).heads(heads).getResultsList()).allMatch(HeadResult::hasHead);

    assertThat(
            assertRefused(ERROR_REASON_RATE_LIMITED, () -> timelines(user).heads(heads))
                .getRetryAfterMs())
        .isGreaterThan(60_000);
  }

  @Test
  void sheHasFewDevicesAlsoIfTheyComeAtOnce() {
    say("devices", 1);
    join(node, "ana", "devices", 0, null);
    IntFunction<CommitCursorsRequest> commit =
        device -> {
          CommitCursorsRequest.Builder request = moving(TALKS, "ana/" + device, 1).toBuilder();
          request.getCursorsBuilder(0).setTimeline(timeline("devices"));
          return request.build();
        };
    var hers = CursorServiceGrpc.newBlockingStub(ana);
    var _ = hers.commitCursors(commit.apply(0));

    var calls =
        IntStream.range(1, 50)
            .mapToObj(i -> CursorServiceGrpc.newFutureStub(ana).commitCursors(commit.apply(i)))
            .toList();
    await().until(() -> calls.stream().allMatch(Future::isDone));

    assertThat(
            hers.listCursors(
                    ListCursorsRequest.newBuilder()
                        .setStore(TALKS)
                        .setTimeline(timeline("devices"))
                        .build())
                .getCursorsCount())
        .isEqualTo(32);
    assertRefused(ERROR_REASON_QUOTA_EXCEEDED, () -> hers.commitCursors(commit.apply(99)));
    assertThat(hers.commitCursors(commit.apply(0)).getResults(0).hasCursor()).isTrue();
  }

  @Test
  void sizeOfHiddenEntriesDoesNotShowInLatest() {
    say("large", 1);
    node.append(TALKS, "large", "x".repeat(500_000));
    say("small", 1);
    join(node, "ana", "large", 0, 1L);
    join(node, "ana", "small", 0, null);
    LatestRequest.Builder latest =
        LatestRequest.newBuilder()
            .setStore(TALKS)
            .addAllTimelines(Collections.nCopies(10, timeline("large")));

    assertThat(
            timelines(ana).latest(latest.addTimelines(timeline("small")).build()).getResultsList())
        .allMatch(result -> result.getEntry().getMessage().equals(TestNode.message("words")));
  }

  /** She may have got entries beyond her end before the node heard of it. */
  @Test
  void aTailBeyondAnEndedMembershipDoesNotBeginAgain() throws Exception {
    say("overrun", 8);
    join(node, "ana", "overrun", 0, 5L);
    TailRequest.Builder tail = TailRequest.newBuilder().setStore(TALKS);
    tail.addPositionsBuilder().setTimeline(timeline("overrun")).setAfterSequenceId(8);

    try (Context.CancellableContext call = Context.current().withCancellation()) {
      assertThat(call.call(() -> timelines(ana).tail(tail.build()).next()).hasHeartbeat()).isTrue();
    }
  }

  @Test
  void hiddenChangeIsRefusedLikeADeletedEntryWhateverTokenSheSends() throws Exception {
    say("changed", 2);
    DeleteRequest.Builder delete =
        DeleteRequest.newBuilder().setStore(TALKS).setTimeline(timeline("changed"));
    var admin = timelines(node.channel());
    long change =
        admin.delete(delete.setSequenceId(1).setAnnounce(true).build()).getChangeSequenceId();
    ByteString real =
        admin.delete(delete.setSequenceId(2).setAnnounce(false).build()).getSessionToken();
    join(node, "ana", "changed", 1, null);
    SessionToken ahead = SessionToken.parseFrom(real).toBuilder().setSeen(1, 1L << 40).build();
    // Of too many partitions, a token forgets those with the smallest ids.
    SessionToken.Builder crowded = SessionToken.newBuilder();
    IntStream.range(1 << 20, (1 << 20) + 1_000).forEach(id -> crowded.addSeen(id).addSeen(1));

    for (SessionToken sent : List.of(ahead, crowded.build())) {
      GetRequest.Builder get =
          GetRequest.newBuilder().setStore(TALKS).setTimeline(timeline("changed"));
      get.getReadBuilder().setSessionToken(sent.toByteString());
      LongFunction<ByteString> told =
          id ->
              assertRefused(
                      ERROR_REASON_ENTRY_NOT_FOUND,
                      () -> timelines(ana).get(get.setSequenceId(id).build()))
                  .getSessionToken();
      assertThat(told.apply(change)).isEqualTo(told.apply(2));
    }
  }

  @Test
  void lastIdBeforeHerRangeIsNotTold() {
    say("quiet", 2);
    join(node, "ana", "quiet", 50, null);

    assertThat(scan(ana, TALKS, "quiet").getCoverage().getLastSequenceId()).isEqualTo(50);
  }

  @Test
  @Tag("long")
  void tailFindsOutWithoutNewsThatHerMembershipWasWidened() {
    say("widened", 2);
    join(node, "ana", "widened", 0, 1L);
    Iterator<TailResponse> tail = timelines(ana).tail(tailing("widened"));
    assertThat(ids(nextEntries(tail).getEntriesList())).containsExactly(1L);

    join(node, "ana", "widened", 0, null);

    assertThat(ids(nextEntries(tail).getEntriesList())).containsExactly(2L);
  }

  @Test
  void membershipThatCannotBeReadAllowsNothing() {
    Value text = Value.newBuilder().setStringValue("3").build();
    for (String field : List.of("after", "through", "earlier")) {
      TestIssuer.putMeta(
          node,
          MEMBERSHIPS,
          pair("ana", "odd"),
          Message.newBuilder().putFields(field, text).build());
      assertDenied(() -> scan(ana, TALKS, "odd"));
    }
    join(node, "ana", "odd", 5, null, "1 to 3");
    assertDenied(() -> scan(ana, TALKS, "odd"));
  }

  /** A record that names only the user would stand for every timeline. */
  @Test
  void aStoreOfUsersIsNoMembershipStore() throws Exception {
    node.createStore("profiles", SequenceMode.SEQUENCE_MODE_DENSE);
    TestIssuer.putMeta(node, "profiles", TestNode.timeline("ana"), TestNode.message("a profile"));
    say("of others", 1);
    TestIssuer mistaken =
        TestIssuer.create(
            node,
            "mistaken",
            CLOCK,
            member(TALKS).toBuilder().setMembershipStore("profiles").build());
    assertDenied(() -> scan(callers.bearer(node, mistaken.token("ana")), TALKS, "of others"));
  }

  @Test
  void numberIsTheUserWhoseSubSpellsIt() {
    var _ =
        node.stores()
            .createStore(
                CreateStoreRequest.newBuilder()
                    .setName("numbered")
                    .addIdentifierSchema(
                        IdentifierField.newBuilder()
                            .setName("user")
                            .setType(IdentifierType.IDENTIFIER_TYPE_INT64))
                    .build());
    ScanRequest seven =
        ScanRequest.newBuilder()
            .setStore("numbered")
            .setTimeline(
                TimelineId.newBuilder().addFields(IdentifierValue.newBuilder().setInt64Value(7)))
            .build();
    ListMetaRequest list = ListMetaRequest.newBuilder().setStore("numbered").build();

    assertThat(timelines(user("7")).scan(seven).hasCoverage()).isTrue();
    assertThat(MetaServiceGrpc.newBlockingStub(user("7")).listMeta(list).getMetasList()).isEmpty();
    for (String other : List.of("07", "+7", "ana")) {
      assertDenied(() -> timelines(user(other)).scan(seven));
      assertDenied(() -> MetaServiceGrpc.newBlockingStub(user(other)).listMeta(list));
    }
  }
}
