package io.tideline.server.access;

import static io.tideline.proto.v1.ComparisonOperator.COMPARISON_OPERATOR_EQUAL;
import static io.tideline.proto.v1.CoverageStatus.COVERAGE_STATUS_TRIMMED;
import static io.tideline.proto.v1.ScanDirection.SCAN_DIRECTION_BACKWARD;
import static io.tideline.proto.v1.ScanDirection.SCAN_DIRECTION_FORWARD;
import static io.tideline.server.access.Callers.timelines;
import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CountUnreadRequest;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.GetRequest;
import io.tideline.proto.v1.GetResponse;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.LatestRequest;
import io.tideline.proto.v1.LatestResult;
import io.tideline.proto.v1.ListTimelinesRequest;
import io.tideline.proto.v1.PutRequest;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.SyncResult;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TailResponse;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.Unread;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestNode;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Random timelines and memberships of one store, and random reads of them by a user. He must get
 * what the administrator gets, less what is not his.
 *
 * <p>A timeline of which he has one range has a twin that really ends there and is really trimmed.
 * Of these, his answers must equal the administrator's about the twin, coverage and all.
 */
final class UserModel {
  static final String USER = "model";

  private static final int TIMELINES = 9;
  private static final int IDS = 14;
  private static final long OPEN = Long.MAX_VALUE;

  /**
   * @param bounds after and through of each range
   * @param visible by the administrator's scan
   * @param lostTime of the user's newest entry that was trimmed, 0 if none
   */
  private record Talk(
      String name,
      List<Long> bounds,
      List<Entry> visible,
      long last,
      long lostTime,
      boolean hasTwin,
      boolean hasChanges) {
    TimelineId id() {
      return timeline(name);
    }

    TimelineId twin() {
      return timeline(name + "-twin");
    }

    boolean has(long id) {
      return UserModel.has(bounds, id);
    }

    List<Entry> where(Predicate<Entry> condition) {
      return visible.stream().filter(condition).toList();
    }
  }

  private final TestNode node;
  private final String store;
  private final boolean isManual;
  private final SplittableRandom random;
  private final List<Talk> talks = new ArrayList<>();

  UserModel(TestNode node, String store, SequenceMode mode, SplittableRandom random) {
    this.node = node;
    this.store = store;
    this.isManual = mode == SequenceMode.SEQUENCE_MODE_MANUAL;
    this.random = random;
    for (int i = 0; i < TIMELINES; i++) {
      talks.add(create(store + i, 1 + i % 3));
    }
  }

  private static boolean has(List<Long> bounds, long id) {
    return IntStream.range(0, bounds.size() / 2)
        .anyMatch(i -> bounds.get(2 * i) < id && id <= bounds.get(2 * i + 1));
  }

  private Talk create(String name, int ranges) {
    List<Long> bounds =
        new ArrayList<>(random.longs(2L * ranges, 0, IDS + 1).sorted().boxed().toList());
    if (random.nextBoolean()) {
      bounds.set(bounds.size() - 1, OPEN);
    }
    long through = bounds.getLast();
    boolean hasTwin = ranges == 1 && bounds.getFirst() > 0;
    boolean hasChanges = !hasTwin && !isManual && random.nextBoolean();
    for (long id = 1; id <= IDS; id++) {
      if (hasChanges && id > 2 && random.nextInt(3) == 0) {
        announce(name, id);
      } else {
        write(name, id);
      }
      if (hasTwin && id <= through) {
        write(name + "-twin", id);
      }
    }
    long trimmed = random.nextInt(3) == 0 ? random.nextLong(1, IDS / 2) : 0;
    long lostTime =
        node.timelines().scan(scanning(timeline(name)).build()).getEntriesList().stream()
            .filter(entry -> entry.getSequenceId() <= trimmed && has(bounds, entry.getSequenceId()))
            .mapToLong(Entry::getAppendTimeMs)
            .max()
            .orElse(0);
    trim(name, trimmed);
    if (hasTwin) {
      trim(name + "-twin", Math.min(through, Math.max(trimmed, bounds.getFirst())));
    }
    String[] earlier =
        IntStream.range(0, ranges - 1)
            .mapToObj(i -> bounds.get(2 * i) + "-" + bounds.get(2 * i + 1))
            .toArray(String[]::new);
    TestIssuer.join(
        node, USER, name, bounds.get(bounds.size() - 2), through == OPEN ? null : through, earlier);
    List<Entry> visible =
        node.timelines().scan(scanning(timeline(name)).build()).getEntriesList().stream()
            .filter(entry -> has(bounds, entry.getSequenceId()))
            .filter(
                entry ->
                    entry.getTargetSequenceId() == 0 || has(bounds, entry.getTargetSequenceId()))
            .toList();
    return new Talk(name, bounds, visible, Math.min(IDS, through), lostTime, hasTwin, hasChanges);
  }

  private void write(String name, long id) {
    if (isManual) {
      var _ =
          node.timelines()
              .put(
                  PutRequest.newBuilder()
                      .setStore(store)
                      .setTimeline(timeline(name))
                      .setSequenceId(id)
                      .setMessage(TestNode.message("m" + id % 2))
                      .build());
    } else {
      node.append(store, name, "m" + id % 2);
    }
  }

  /** Appends a CHANGE of one of the first two entries, or of the one before it. */
  private void announce(String name, long id) {
    Entry before = node.timelines().get(getting(timeline(name), id - 1)).getEntry();
    boolean isNear = before.getKind() == EntryKind.ENTRY_KIND_MESSAGE && random.nextBoolean();
    var _ =
        node.timelines()
            .update(
                UpdateRequest.newBuilder()
                    .setStore(store)
                    .setTimeline(timeline(name))
                    .setSequenceId(isNear ? id - 1 : random.nextLong(1, 3))
                    .putSetFields("edited", Value.newBuilder().setInt64Value(id).build())
                    .setAnnounce(true)
                    .build());
  }

  private void trim(String name, long through) {
    if (through > 0) {
      var _ =
          node.timelines()
              .trim(
                  TrimRequest.newBuilder()
                      .setStore(store)
                      .setTimeline(timeline(name))
                      .setThroughSequenceId(through)
                      .build());
    }
  }

  private ScanRequest.Builder scanning(TimelineId timeline) {
    return ScanRequest.newBuilder().setStore(store).setTimeline(timeline);
  }

  private GetRequest getting(TimelineId timeline, long id) {
    return GetRequest.newBuilder().setStore(store).setTimeline(timeline).setSequenceId(id).build();
  }

  private Talk anyTalk() {
    return talks.get(random.nextInt(TIMELINES));
  }

  private long anyId() {
    return random.nextLong(1, IDS + 3);
  }

  /** One read of each kind. */
  void check(Channel user) {
    for (int i = 0; i < 3; i++) {
      scan(user, anyTalk());
    }
    get(user, anyTalk());
    sync(user);
    tail(user, anyTalk());
    newest(user, anyTalk());
  }

  private void scan(Channel user, Talk talk) {
    boolean isBackward = random.nextBoolean();
    ScanRequest.Builder ask = scanning(talk.id()).setLimit(1 + random.nextInt(6));
    ask.setDirection(isBackward ? SCAN_DIRECTION_BACKWARD : SCAN_DIRECTION_FORWARD);
    long from = random.nextBoolean() ? anyId() : 0;
    long to = random.nextBoolean() ? Math.max(from, anyId()) : OPEN;
    long since =
        from == 0 && !isManual && !talk.visible().isEmpty() && random.nextBoolean()
            ? talk.visible().get(random.nextInt(talk.visible().size())).getAppendTimeMs()
                - random.nextInt(20)
            : 0;
    boolean isFiltered = random.nextInt(3) == 0;
    if (from > 0) {
      ask.setFromSequenceId(from);
    } else if (since > 0) {
      ask.setFromTimeMs(since);
    }
    if (to < OPEN) {
      ask.setToSequenceId(to);
    }
    Value odd = Value.newBuilder().setStringValue("m1").build();
    if (isFiltered) {
      ask.getFilterBuilder()
          .getComparisonBuilder()
          .setFieldName("text")
          .setOperator(COMPARISON_OPERATOR_EQUAL)
          .setValue(odd);
    }
    String what = talk.bounds() + " " + ask;
    List<Entry> got = new ArrayList<>();
    for (int pages = 0; ; pages++) {
      assertThat(pages).as(what).isLessThan(2 * IDS);
      ScanResponse page = timelines(user).scan(ask.build());
      got.addAll(page.getEntriesList());
      assertWithin(talk, page.getCoverage());
      if (talk.hasTwin() && since == 0) {
        ScanResponse twin = node.timelines().scan(ask.clone().setTimeline(talk.twin()).build());
        assertThat(page.getCoverage())
            .as("%s %s", talk.bounds(), ask)
            .isEqualTo(twin.getCoverage());
      }
      if (ask.hasFromSequenceId()) {
        assertToldOfHidden(talk, ask.build(), page);
      }
      if (ask.hasFromTimeMs() && since <= talk.lostTime() && !isBackward && to == OPEN) {
        assertThat(page.getCoverage().getStatus())
            .as(what)
            .isEqualTo(CoverageStatus.COVERAGE_STATUS_TRIMMED);
      }
      if (ask.hasFromTimeMs() && since > talk.lostTime() && !talk.hasChanges()) {
        // Times between his entries, where hidden ones lie, are all the same to him.
        long his =
            talk.where(entry -> entry.getAppendTimeMs() >= since).getFirst().getAppendTimeMs();
        assertThat(page.getCoverage())
            .as(what)
            .isEqualTo(timelines(user).scan(ask.clone().setFromTimeMs(his).build()).getCoverage());
      }
      if (!page.getCoverage().getHasMore()) {
        break;
      }
      long next = page.getCoverage().getNextSequenceId();
      var _ =
          isBackward
              ? ask.setToSequenceId(next + 1)
              : ask.clearFromTimeMs().setFromSequenceId(next);
    }
    assertThat(isBackward ? got.reversed() : got)
        .as(what)
        .isEqualTo(
            talk.where(
                entry ->
                    entry.getSequenceId() >= from
                        && entry.getSequenceId() < to
                        && entry.getAppendTimeMs() >= since
                        && (!isFiltered
                            || odd.equals(entry.getMessage().getFieldsMap().get("text")))));
  }

  /** What is gone lies below the first retained id, and what a page has does not. */
  private static void assertToldOfHidden(Talk talk, ScanRequest ask, ScanResponse page) {
    Coverage coverage = page.getCoverage();
    long end = Math.min(ask.hasToSequenceId() ? ask.getToSequenceId() : OPEN, talk.last() + 1);
    LongStream covered =
        ask.getDirection() == SCAN_DIRECTION_BACKWARD
            ? LongStream.range(coverage.getNextSequenceId() + 1, end)
            : LongStream.range(ask.getFromSequenceId(), coverage.getNextSequenceId());
    String what = talk.bounds() + " " + ask + coverage;
    long first = coverage.getFirstRetainedSequenceId();
    boolean isTrimmed = coverage.getStatus() == COVERAGE_STATUS_TRIMMED;
    assertThat(covered.filter(id -> !talk.has(id)))
        .as(what)
        .allMatch(id -> isTrimmed && id < first);
    if (isTrimmed) {
      assertThat(first).as(what).isGreaterThan(ask.getFromSequenceId());
      assertThat(page.getEntriesList()).as(what).allMatch(entry -> entry.getSequenceId() >= first);
    }
  }

  private static void assertWithin(Talk talk, Coverage coverage) {
    long first = coverage.getFirstRetainedSequenceId();
    assertThat(coverage.getLastSequenceId()).as("%s", talk.bounds()).isEqualTo(talk.last());
    assertThat(talk.has(first) || first == talk.last() + 1)
        .as("%s %s", talk.bounds(), coverage)
        .isTrue();
  }

  private void get(Channel user, Talk talk) {
    long id = anyId();
    List<Entry> due = talk.where(entry -> entry.getSequenceId() == id);
    try {
      GetResponse got = timelines(user).get(getting(talk.id(), id));
      assertThat(due).containsExactly(got.getEntry());
      assertWithin(talk, got.getCoverage());
    } catch (StatusRuntimeException missing) {
      assertThat(due).as("%s", missing).isEmpty();
      assertThat(missing.getMessage().replaceFirst("entry " + id, ""))
          .doesNotContainPattern("[0-9]");
      if (talk.hasTwin()) {
        Callers.assertRefused(
            Callers.detail(missing).getReason(),
            () -> node.timelines().get(getting(talk.twin(), id)));
      }
    }
  }

  private void sync(Channel user) {
    int limit = 1 + random.nextInt(20);
    SyncRequest.Builder ask =
        SyncRequest.newBuilder()
            .setStore(store)
            .setLimit(limit)
            .setLimitPerTimeline(1 + random.nextInt(8));
    if (random.nextInt(4) == 0) {
      ask.setLimitBytes(1 + random.nextInt(200));
    }
    List<List<Entry>> due = new ArrayList<>();
    for (Talk talk : talks) {
      long after = anyId() - 1;
      ask.addPositionsBuilder().setTimeline(talk.id()).setAfterSequenceId(after);
      due.add(new ArrayList<>(talk.where(entry -> entry.getSequenceId() > after)));
    }
    boolean hasMore = true;
    for (int calls = 0; hasMore; calls++) {
      assertThat(calls).isLessThan(2 * IDS * TIMELINES);
      List<SyncResult> results = timelines(user).sync(ask.build()).getResultsList();
      assertThat(results.stream().mapToInt(SyncResult::getEntriesCount).sum())
          .isLessThanOrEqualTo(limit);
      for (int i = 0; i < TIMELINES; i++) {
        follow(talks.get(i), ask.getPositionsBuilder(i), results.get(i), due.get(i));
      }
      hasMore = results.stream().anyMatch(result -> result.getCoverage().getHasMore());
    }
    assertThat(due).allMatch(List::isEmpty);
  }

  /** Takes the entries from those that are due; whoever passes ids that are hidden is told so. */
  private static void follow(
      Talk talk, SyncPosition.Builder position, SyncResult result, List<Entry> due) {
    Coverage coverage = result.getCoverage();
    assertWithin(talk, coverage);
    result.getEntriesList().forEach(entry -> assertThat(entry).isEqualTo(due.removeFirst()));
    if (!LongStream.range(position.getAfterSequenceId() + 1, coverage.getNextSequenceId())
        .allMatch(talk::has)) {
      assertThat(coverage.getStatus())
          .as("%s %s %s", talk.bounds(), position, coverage)
          .isEqualTo(COVERAGE_STATUS_TRIMMED);
    }
    position.setAfterSequenceId(coverage.getNextSequenceId() - 1);
  }

  private void tail(Channel user, Talk talk) {
    long after = anyId() - 1;
    SyncPosition.Builder position =
        SyncPosition.newBuilder().setTimeline(talk.id()).setAfterSequenceId(after);
    boolean isStale = !isManual && talk.bounds().getLast() == OPEN && after > talk.last();
    List<Entry> due =
        new ArrayList<>(talk.where(entry -> isStale || entry.getSequenceId() > after));
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      call.run(
          () -> {
            Iterator<TailResponse> tail =
                timelines(user)
                    .tail(TailRequest.newBuilder().setStore(store).addPositions(position).build());
            TailResponse event = tail.next();
            assertThat(event.getEntries().getCoverage().getRewound()).isEqualTo(isStale);
            for (; event.hasEntries(); event = tail.next()) {
              follow(talk, position, event.getEntries(), due);
            }
            assertWithin(talk, event.getHeartbeat().getCoverages(0));
          });
    }
    assertThat(due).isEmpty();
  }

  /** Latest, Heads, ListTimelines and CountUnread. */
  private void newest(Channel user, Talk talk) {
    LatestRequest.Builder latest =
        LatestRequest.newBuilder().setStore(store).addTimelines(talk.id());
    HeadsRequest.Builder heads = HeadsRequest.newBuilder().setStore(store).addTimelines(talk.id());
    LatestResult newest = timelines(user).latest(latest.build()).getResults(0);
    TimelineHead head = timelines(user).heads(heads.build()).getResults(0).getHead();
    Entry due = talk.visible().isEmpty() ? Entry.getDefaultInstance() : talk.visible().getLast();

    assertThat(newest.getEntry())
        .isEqualTo(
            talk.visible().reversed().stream()
                .filter(entry -> entry.getKind() == EntryKind.ENTRY_KIND_MESSAGE)
                .findFirst()
                .orElse(Entry.getDefaultInstance()));
    assertWithin(talk, newest.getCoverage());
    assertThat(head.getLastSequenceId()).isEqualTo(talk.last());
    assertThat(head.getFirstRetainedSequenceId())
        .isEqualTo(newest.getCoverage().getFirstRetainedSequenceId());
    assertThat(head.getAppendedCount()).isEqualTo(isManual ? 0 : talk.last());
    if (!talk.has(IDS)) {
      assertThat(head.getLastAppendTimeMs()).isEqualTo(due.getAppendTimeMs());
    }
    if (talk.hasTwin()) {
      assertThat(newest.getCoverage())
          .isEqualTo(
              node.timelines()
                  .latest(latest.setTimelines(0, talk.twin()).build())
                  .getResults(0)
                  .getCoverage());
      TimelineHead twin =
          node.timelines()
              .heads(heads.setTimelines(0, talk.twin()).build())
              .getResults(0)
              .getHead();
      assertThat(head.getTrimmedThroughSequenceId()).isEqualTo(twin.getTrimmedThroughSequenceId());
    }
    if (talk.bounds().getLast() == OPEN) {
      ListTimelinesRequest list =
          ListTimelinesRequest.newBuilder()
              .setStore(store)
              .addAllPrefix(talk.id().getFieldsList())
              .build();
      assertThat(timelines(user).listTimelines(list).getHeadsList()).containsExactly(head);
    }
    unread(user, talk);
  }

  private void unread(Channel user, Talk talk) {
    var cursors = CursorServiceGrpc.newBlockingStub(user);
    String reader = USER + "/" + random.nextLong();
    long cursor = random.nextLong(talk.last() + 1);
    if (cursor > 0) {
      Cursor.Builder move =
          Cursor.newBuilder().setTimeline(talk.id()).setReader(reader).setSequenceId(cursor);
      var _ =
          cursors.commitCursors(
              CommitCursorsRequest.newBuilder().setStore(store).addCursors(move).build());
    }
    CountUnreadRequest count =
        CountUnreadRequest.newBuilder()
            .setStore(store)
            .setReader(reader)
            .addTimelines(talk.id())
            .build();
    List<Entry> left =
        talk.where(
            entry ->
                entry.getSequenceId() > cursor && entry.getKind() != EntryKind.ENTRY_KIND_CHANGE);
    Unread.Builder due =
        Unread.newBuilder()
            .setCount(left.size())
            .setLastSequenceId(talk.last())
            .setCursorSequenceId(cursor);
    if (!left.isEmpty()) {
      due.setFirstUnreadSequenceId(left.getFirst().getSequenceId());
    }
    assertThat(cursors.countUnread(count).getResults(0).getUnread())
        .as("%s after %d", talk.bounds(), cursor)
        .isEqualTo(due.build());
  }
}
