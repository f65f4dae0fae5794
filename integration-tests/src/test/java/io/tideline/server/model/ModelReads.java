package io.tideline.server.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CountUnreadRequest;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.CursorResult;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.GetCursorsRequest;
import io.tideline.proto.v1.GetRequest;
import io.tideline.proto.v1.GetResponse;
import io.tideline.proto.v1.HeadResult;
import io.tideline.proto.v1.LatestRequest;
import io.tideline.proto.v1.LatestResult;
import io.tideline.proto.v1.RemoveCursorsRequest;
import io.tideline.proto.v1.ScanDirection;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.SyncResult;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TailResponse;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.proto.v1.Unread;
import io.tideline.proto.v1.UnreadResult;
import io.tideline.server.model.Node.Answer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Random reads, continued until they are through, as a client would. */
final class ModelReads {

  /** The largest page there is: more than fits into a reply, were it taken literally. */
  private static final int BYTES_MAX = 4 << 20;

  /** Pages grow with a timeline, so that a storm does not multiply the calls of later reads. */
  private static final int PAGES_MAX = 10;

  private final Consumer<String> tell;

  ModelReads(Consumer<String> tell) {
    this.tell = tell;
  }

  /** What is at an id. */
  static Answer<GetResponse> entry(Node node, ModelStore store, ModelTimeline timeline, long id) {
    GetRequest request =
        GetRequest.newBuilder()
            .setStore(store.name())
            .setTimeline(timeline.id)
            .setSequenceId(id)
            .build();
    return Answer.of(() -> node.timelines().get(request));
  }

  void get(Node node, ModelStore store, ModelTimeline timeline, long id) {
    tell.accept("get " + id);
    Answer<GetResponse> answer = entry(node, store, timeline, id);
    Entry present = timeline.entries.get(id);
    if (present == null) {
      timeline.missing(answer, id);
    } else {
      assertThat(answer.due().getEntry()).as("entry %d", id).isEqualTo(present);
      timeline.checkHead(answer.due().getCoverage());
    }
  }

  /** A range in pages, forward or backward. */
  void scan(Node node, ModelStore store, ModelTimeline timeline, Random random) {
    long a = timeline.anId(random);
    long b = timeline.anId(random);
    boolean backward = random.nextBoolean();
    @Nullable Long from = random.nextInt(4) == 0 ? null : (Long) Math.min(a, b);
    @Nullable Long to = random.nextInt(2) == 0 ? null : (Long) Math.max(a, b);
    boolean messagesOnly = messagesOnly(random);
    NavigableMap<Long, Entry> shown = timeline.shown(messagesOnly);
    int limit = 1 + random.nextInt(random.nextBoolean() ? 2 : 30) + shown.size() / PAGES_MAX;
    tell.accept("scan [%s, %s)%s by %d".formatted(from, to, backward ? " backward" : "", limit));
    int pagesMax = shown.size() + 1;
    while (true) {
      assertThat(pagesMax--).as("pages left, at %s to %s", from, to).isPositive();
      ScanRequest.Builder request =
          ScanRequest.newBuilder()
              .setStore(store.name())
              .setTimeline(timeline.id)
              .setLimit(limit)
              .setMessagesOnly(messagesOnly)
              .setDirection(
                  backward
                      ? ScanDirection.SCAN_DIRECTION_BACKWARD
                      : ScanDirection.SCAN_DIRECTION_FORWARD);
      if (from != null) {
        request.setFromSequenceId(from);
      }
      if (to != null) {
        request.setToSequenceId(to);
      }
      ScanResponse page = node.timelines().scan(request.build());
      long end = to == null ? Long.MAX_VALUE : to;
      Long next =
          backward
              ? timeline.checkBackward(
                  shown, from, end, page.getEntriesList(), page.getCoverage(), limit)
              : timeline.checkForward(
                  shown, from, end, page.getEntriesList(), page.getCoverage(), limit);
      if (next == null) {
        return;
      } else if (backward) {
        to = next + 1;
      } else {
        from = next;
      }
    }
  }

  private boolean messagesOnly(Random random) {
    boolean only = random.nextBoolean();
    tell.accept(only ? "messages only" : "all entries");
    return only;
  }

  /** The first page from the time of an entry that is there or gone, or from just beside it. */
  void scanByTime(Node node, ModelStore store, ModelTimeline timeline) {
    for (long time : timeline.times()) {
      tell.accept("scan from time " + time);
      ScanRequest request =
          ScanRequest.newBuilder()
              .setStore(store.name())
              .setTimeline(timeline.id)
              .setFromTimeMs(time)
              .setLimit(1)
              .build();
      ScanResponse page = node.timelines().scan(request);
      timeline.checkFromTime(time, page.getEntriesList(), page.getCoverage());
    }
  }

  /** The entries that match a random filter. */
  void filter(Node node, ModelStore store, ModelTimeline timeline, Random random) {
    Filter filter = new Contents(random).filter();
    boolean messagesOnly = messagesOnly(random);
    NavigableMap<Long, Entry> shown = timeline.shown(messagesOnly);
    int limit = 1 + random.nextInt(5) + shown.size() / PAGES_MAX;
    tell.accept("scan for %s by %d".formatted(filter, limit));
    ScanRequest.Builder page =
        ScanRequest.newBuilder()
            .setStore(store.name())
            .setTimeline(timeline.id)
            .setLimit(limit)
            .setMessagesOnly(messagesOnly)
            .setFilter(filter);
    List<Entry> found = new ArrayList<>();
    Coverage coverage;
    do {
      ScanResponse got = node.timelines().scan(page.build());
      assertThat(got.getEntriesCount()).isLessThanOrEqualTo(limit);
      found.addAll(got.getEntriesList());
      coverage = got.getCoverage();
      timeline.checkHead(coverage);
      if (coverage.getHasMore() && page.hasFromSequenceId()) {
        assertThat(coverage.getNextSequenceId()).isGreaterThan(page.getFromSequenceId());
      }
      page.setFromSequenceId(coverage.getNextSequenceId());
    } while (coverage.getHasMore());
    assertThat(found)
        .as("matches")
        .isEqualTo(
            shown.values().stream()
                .filter(entry -> ModelFilter.holds(filter, entry.getMessage()))
                .toList());
  }

  /** All that is new in some timelines, until nothing is. */
  void sync(Node node, ModelStore store, Random random) {
    Map<ModelTimeline, @Nullable Long> positions = positions(store, random);
    int entries = positions.keySet().stream().mapToInt(t -> t.entries.size()).sum();
    int least = 1 + Math.min(entries / PAGES_MAX / 2, 500);
    int limit = least + random.nextInt(random.nextBoolean() ? 3 : 100) + positions.size() / 10;
    int perTimeline = least + random.nextInt(random.nextBoolean() ? 2 : 50);
    tell.accept("sync %s by %d and %d".formatted(ids(positions), limit, perTimeline));
    int roundsMax = 3 + entries;
    boolean more = true;
    while (more) {
      assertThat(roundsMax--).as("rounds left, at %s", ids(positions)).isPositive();
      SyncRequest.Builder request =
          SyncRequest.newBuilder()
              .setStore(store.name())
              .addAllPositions(wire(positions))
              .setLimit(limit)
              .setLimitPerTimeline(perTimeline);
      if (random.nextInt(3) > 0) {
        request.setLimitBytes(random.nextInt(3) == 0 ? 1 : BYTES_MAX);
      }
      List<SyncResult> results =
          Node.whole(
              () -> node.timelines().sync(request.build()).getResultsList(), SyncResult::getError);
      assertThat(results).hasSameSizeAs(positions.keySet());
      assertThat(results.stream().mapToInt(SyncResult::getEntriesCount).sum())
          .as("entries of all timelines")
          .isLessThanOrEqualTo(limit);
      more = false;
      for (SyncResult result : results) {
        more |= take(positions, store.of(result.getTimeline()), result, perTimeline);
      }
    }
  }

  /** Checks what is new in a timeline and moves the position on; whether there is more. */
  private static boolean take(
      Map<ModelTimeline, @Nullable Long> positions,
      ModelTimeline timeline,
      SyncResult result,
      int limit) {
    Long after = positions.get(timeline);
    long from = after == null ? Long.MIN_VALUE : after + 1;
    Coverage coverage = result.getCoverage();
    if (isStale(timeline, after)) {
      assertThat(coverage.getRewound()).as("rewound from %s", after).isTrue();
      assertThat(coverage.getNextSequenceId()).isEqualTo(1);
      assertThat(result.getEntriesList()).isEmpty();
      positions.put(timeline, 0L);
      return timeline.exists;
    }
    timeline.checkForward(
        timeline.entries, from, Long.MAX_VALUE, result.getEntriesList(), coverage, limit);
    if (coverage.getTimelineExists()) {
      positions.put(timeline, coverage.getNextSequenceId() - 1);
    }
    return coverage.getHasMore();
  }

  private static boolean isStale(ModelTimeline timeline, @Nullable Long after) {
    return after != null
        && timeline.mode != SequenceMode.SEQUENCE_MODE_MANUAL
        && after > (timeline.exists ? timeline.last : 0);
  }

  /** History to the first heartbeat, which says that all of it was sent. */
  void tail(Node node, ModelStore store, Random random) {
    Map<ModelTimeline, @Nullable Long> positions = positions(store, random);
    tell.accept("tail " + ids(positions));
    Map<ModelTimeline, List<Entry>> due = new HashMap<>();
    positions.forEach(
        (timeline, after) ->
            due.put(
                timeline,
                List.copyOf(
                    after == null || isStale(timeline, after)
                        ? timeline.entries.values()
                        : timeline.entries.tailMap(after, false).values())));
    Map<ModelTimeline, List<Entry>> sent = new HashMap<>();
    boolean whole;
    do {
      whole = tail(node, store, positions, sent);
    } while (!whole);
    due.forEach(
        (timeline, entries) ->
            assertThat(sent.getOrDefault(timeline, List.of()))
                .as("sent of %s", timeline)
                .isEqualTo(entries));
  }

  /** One stream; false if it ended early since a replica is gone, so that one reads on. */
  private static boolean tail(
      Node node,
      ModelStore store,
      Map<ModelTimeline, @Nullable Long> positions,
      Map<ModelTimeline, List<Entry>> sent) {
    int entriesMax = store.timelines().stream().mapToInt(one -> one.entries.size()).sum();
    int messagesMax = entriesMax + 2 * positions.size() + 1;
    Context.CancellableContext call = Context.current().withCancellation();
    Context before = call.attach();
    try {
      Iterator<TailResponse> events =
          node.timelines()
              .tail(
                  TailRequest.newBuilder()
                      .setStore(store.name())
                      .addAllPositions(wire(positions))
                      .build());
      while (true) {
        assertThat(messagesMax--).as("messages left").isPositive();
        TailResponse event = events.next();
        if (event.hasHeartbeat()) {
          return isWhole(positions, event.getHeartbeat().getCoveragesList());
        }
        assertThat(event.hasEntries()).isTrue();
        ModelTimeline timeline = store.of(event.getEntries().getTimeline());
        take(positions, timeline, event.getEntries(), Integer.MAX_VALUE);
        sent.computeIfAbsent(timeline, t -> new ArrayList<>())
            .addAll(event.getEntries().getEntriesList());
      }
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
        throw e;
      }
      return false;
    } finally {
      call.detach(before);
      call.cancel(new CancellationException("has seen enough"));
    }
  }

  /** Checks where the stream stands; false if a timeline is away or being read. */
  private static boolean isWhole(
      Map<ModelTimeline, @Nullable Long> positions, List<Coverage> coverages) {
    if (coverages.stream()
        .map(Coverage::getStatus)
        .anyMatch(
            status ->
                status == CoverageStatus.COVERAGE_STATUS_ERROR
                    || status == CoverageStatus.COVERAGE_STATUS_MORE)) {
      return false;
    }
    int place = 0;
    for (Map.Entry<ModelTimeline, @Nullable Long> position : positions.entrySet()) {
      ModelTimeline timeline = position.getKey();
      Coverage coverage = coverages.get(place++);
      assertThat(coverage.getTimelineExists()).isEqualTo(timeline.exists);
      if (timeline.exists) {
        assertThat(coverage.getLastSequenceId()).isEqualTo(timeline.last);
        assertThat(coverage.getNextSequenceId())
            .as("where the stream stands")
            .isGreaterThan(timeline.last);
      }
    }
    return true;
  }

  /** Some timelines in some order, from positions that were or might be a device's. */
  private static Map<ModelTimeline, @Nullable Long> positions(ModelStore store, Random random) {
    Map<ModelTimeline, @Nullable Long> positions = new LinkedHashMap<>();
    for (ModelTimeline timeline : store.timelines()) {
      if (random.nextInt(3) > 0 || positions.isEmpty()) {
        positions.put(timeline, random.nextBoolean() ? null : (Long) timeline.anId(random));
      }
    }
    return positions;
  }

  private static String ids(Map<ModelTimeline, @Nullable Long> positions) {
    return positions.entrySet().stream()
        .map(one -> one.getKey().name + ">" + one.getValue())
        .toList()
        .toString();
  }

  private static List<SyncPosition> wire(Map<ModelTimeline, @Nullable Long> positions) {
    return positions.entrySet().stream()
        .map(
            position -> {
              SyncPosition.Builder wire =
                  SyncPosition.newBuilder().setTimeline(position.getKey().id);
              if (position.getValue() != null) {
                wire.setAfterSequenceId(position.getValue());
              }
              return wire.build();
            })
        .toList();
  }

  void latestAndHeads(Node node, ModelStore store) {
    tell.accept("latest and heads");
    List<ModelTimeline> all = List.copyOf(store.timelines());
    LatestRequest latest =
        LatestRequest.newBuilder()
            .setStore(store.name())
            .addAllTimelines(all.stream().map(t -> t.id).toList())
            .build();
    List<LatestResult> newests =
        Node.whole(() -> node.timelines().latest(latest).getResultsList(), LatestResult::getError);
    List<HeadResult> heads = store.heads(node, all);
    for (int i = 0; i < all.size(); i++) {
      ModelTimeline timeline = all.get(i);
      LatestResult newest = newests.get(i);
      timeline.checkHead(newest.getCoverage());
      List<Entry> messages =
          timeline.entries.values().stream()
              .filter(entry -> entry.getKind() == EntryKind.ENTRY_KIND_MESSAGE)
              .toList();
      if (newest.getCoverage().getStatus() == CoverageStatus.COVERAGE_STATUS_MORE) {
        // It had no room in the reply.
        assertThat(newest.hasEntry()).isFalse();
      } else {
        assertThat(newest.hasEntry()).isEqualTo(!messages.isEmpty());
      }
      if (newest.hasEntry()) {
        assertThat(newest.getEntry()).isEqualTo(messages.getLast());
      } else if (timeline.exists && timeline.entries.isEmpty()) {
        assertThat(newest.getCoverage().getStatus())
            .as("what Latest and Sync say of the empty %s", timeline.name)
            .isEqualTo(statusOfSync(node, store, timeline));
      }
      TimelineHead head = heads.get(i).getHead();
      assertThat(head.getExists()).isEqualTo(timeline.exists);
      if (timeline.exists) {
        assertThat(head.getLastSequenceId()).isEqualTo(timeline.last);
        assertThat(head.getFirstRetainedSequenceId()).isEqualTo(timeline.firstRetained());
        assertThat(head.getEpoch()).isEqualTo(timeline.epoch);
        assertThat(head.getAppendedCount()).as("appended_count").isEqualTo(timeline.appended);
        if (!store.isManual()) {
          assertThat(head.getLastAppendTimeMs()).isEqualTo(timeline.lastTime);
        }
      }
    }
  }

  private static CoverageStatus statusOfSync(Node node, ModelStore store, ModelTimeline timeline) {
    SyncRequest all =
        SyncRequest.newBuilder()
            .setStore(store.name())
            .addPositions(SyncPosition.newBuilder().setTimeline(timeline.id))
            .build();
    return Node.whole(() -> node.timelines().sync(all).getResultsList(), SyncResult::getError)
        .getFirst()
        .getCoverage()
        .getStatus();
  }

  /** Commits a reader's cursor, then asks for it in each way. */
  void cursors(Node node, ModelStore store, ModelTimeline timeline, Random random, long now) {
    long id = timeline.anId(random);
    String reader = "r" + random.nextInt(2);
    tell.accept("cursor of " + reader + " to " + id);
    ModelTimeline.Consumed present = timeline.cursors.get(reader);
    CommitCursorsRequest commit =
        CommitCursorsRequest.newBuilder()
            .setStore(store.name())
            .addCursors(
                Cursor.newBuilder().setTimeline(timeline.id).setReader(reader).setSequenceId(id))
            .build();
    CursorResult committed =
        Node.whole(
                () -> node.cursors().commitCursors(commit).getResultsList(), CursorResult::getError)
            .getFirst();
    boolean nothing = id == 0 && !timeline.exists;
    if (!nothing && (present == null || id > present.id())) {
      if (!timeline.exists || id > timeline.last) {
        assertThat(committed.getError().getDetail().getReason())
            .isEqualTo(ErrorReason.ERROR_REASON_OUT_OF_RANGE);
      } else {
        present = new ModelTimeline.Consumed(id, now);
        timeline.cursors.put(reader, present);
      }
    }
    Cursor.Builder due = Cursor.newBuilder().setTimeline(timeline.id).setReader(reader);
    if (present != null) {
      due.setSequenceId(present.id()).setUpdateTimeMs(present.time());
    }
    if (!committed.hasError()) {
      assertThat(committed.getCursor()).isEqualTo(due.build());
    }
    GetCursorsRequest ask =
        GetCursorsRequest.newBuilder()
            .setStore(store.name())
            .setReader(reader)
            .addTimelines(timeline.id)
            .build();
    assertThat(
            Node.whole(
                () -> node.cursors().getCursors(ask).getResultsList(), CursorResult::getError))
        .extracting(CursorResult::getCursor)
        .containsExactly(due.build());
    unread(node, store, reader);
  }

  /** Removes a reader's cursor of one timeline, or those of all. */
  void removeCursors(Node node, ModelStore store, ModelTimeline timeline, Random random) {
    String reader = "r" + random.nextInt(2);
    RemoveCursorsRequest.Builder request =
        RemoveCursorsRequest.newBuilder().setStore(store.name()).setReader(reader);
    if (random.nextBoolean()) {
      request.setAllTimelines(true);
      store.timelines().forEach(one -> one.cursors.remove(reader));
    } else {
      request.addTimelines(timeline.id);
      timeline.cursors.remove(reader);
    }
    tell.accept(
        "remove the cursor of " + reader + (request.getAllTimelines() ? " everywhere" : ""));
    do {
      request.setPageToken(
          Answer.of(() -> node.cursors().removeCursors(request.build())).due().getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    unread(node, store, reader);
  }

  /** What a reader has left in each timeline, with or without a cursor there. */
  void unread(Node node, ModelStore store, String reader) {
    tell.accept("unread of " + reader);
    CountUnreadRequest count =
        CountUnreadRequest.newBuilder()
            .setStore(store.name())
            .setReader(reader)
            .addAllTimelines(store.timelines().stream().map(timeline -> timeline.id).toList())
            .build();
    Iterator<UnreadResult> results =
        Node.whole(() -> node.cursors().countUnread(count).getResultsList(), UnreadResult::getError)
            .iterator();
    int cap = Math.min(1_000, 100_000 / store.timelines().size());
    for (ModelTimeline timeline : store.timelines()) {
      Unread found = results.next().getUnread();
      Unread due = timeline.unread(reader);
      if (found.getUncheckedCount() > 0 && timeline.messages().size() >= cap) {
        assertThat(found.getCount() - found.getUncheckedCount())
            .as("certainly unread of %s", timeline)
            .isLessThanOrEqualTo(due.getCount());
      } else {
        assertThat(found).as("unread of %s", timeline).isEqualTo(due);
      }
    }
  }
}
