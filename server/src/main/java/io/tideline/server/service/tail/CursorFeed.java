package io.tideline.server.service.tail;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.tideline.proto.internal.v1.CursorPage;
import io.tideline.proto.internal.v1.CursorQuery;
import io.tideline.proto.internal.v1.ReadCursorsRequest;
import io.tideline.proto.internal.v1.ReadCursorsResponse;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.CursorsHeartbeat;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.MovedCursors;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.TailCursorsRequest;
import io.tideline.proto.v1.TailCursorsResponse;
import io.tideline.server.replica.TimelineWatchers;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.ObjectSize;
import io.tideline.server.service.error.Limits;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The cursors of a tail. It sends their state, and keeps no history.
 *
 * <p>A tail of all readers lists each timeline once, page by page. From then on news names the
 * readers that have moved, and only their cursors are read. So a move costs the same in a group of
 * any size. If more readers wait than it has room for, or news names none, it lists that timeline
 * again. A tail of one reader looks that cursor up, and sends it if it differs from the last.
 */
final class CursorFeed implements Feed {

  /** Readers that wait to be read, in all timelines together. */
  private static final int WAITING_MAX = TimelineWatchers.News.READERS_MAX;

  /** Heap of those: an entry of a set each. The names are shared by all tails. */
  static final long WAITING_BYTES = WAITING_MAX * 48L;

  /** Heap of a timeline here, with one cursor. */
  static final long TIMELINE_BYTES = 300;

  /** Moves in this time are read and sent together. Too short for people to notice. */
  private static final long REST_MILLIS = 100;

  /** Of each timeline in a read that lists many: the readers of a small conversation. */
  private static final int PAGE_CURSORS_MIN = 4;

  private static final ObjectSize PAGES = ObjectSize.of(ReadCursorsResponse.getDescriptor());

  private static final class Followed {
    /** Whether it is to be listed from its first reader, after the listing that is under way. */
    boolean isStale;

    /** The page token with which a listing goes on; null if none is under way. */
    @Nullable ByteString listing;

    Set<String> waiting = new HashSet<>();

    /** Readers of a read that was not taken yet. */
    Set<String> asked = Set.of();

    /** What was taken last, with its cursors only in a tail of one reader; null before. */
    @Nullable CursorPage last;
  }

  private final TailCursorsRequest request;
  private final Handler<ReadCursorsRequest> source;
  private final long storeId;
  private final boolean isOfAll;
  private final List<Followed> timelines = new ArrayList<>();
  private int waitingCount;

  /**
   * @param source reads as {@link CursorPages#read}
   */
  CursorFeed(TailCursorsRequest request, Handler<ReadCursorsRequest> source, long storeId) {
    this.request = request;
    this.source = source;
    this.storeId = storeId;
    this.isOfAll = request.getReader().isEmpty();
    for (int place = 0; place < request.getTimelinesCount(); place++) {
      Followed timeline = new Followed();
      timeline.isStale = isOfAll;
      timelines.add(timeline);
    }
  }

  @Override
  public void note(int place, List<String> readers) {
    Followed timeline = timelines.get(place);
    if (!isOfAll || timeline.isStale) {
      return;
    }
    for (String reader : readers) {
      waitingCount += timeline.waiting.add(reader) ? 1 : 0;
    }
    if (readers.isEmpty() || waitingCount > WAITING_MAX) {
      timeline.isStale = true;
      var _ = takeWaiting(timeline);
    }
  }

  private Set<String> takeWaiting(Followed timeline) {
    Set<String> taken = timeline.waiting;
    waitingCount -= taken.size();
    timeline.waiting = new HashSet<>();
    return taken;
  }

  @Override
  public Read next(List<Integer> places, ReadOptions options) {
    List<CursorQuery> queries = places.stream().map(this::query).toList();
    int listings = (int) queries.stream().filter(CursorQuery::hasPageToken).count();
    ReadCursorsRequest read =
        ReadCursorsRequest.newBuilder()
            .setStore(request.getStore())
            .setStoreId(storeId)
            .addAllQueries(queries)
            .setLimit(Math.max(PAGE_CURSORS_MIN, Limits.PAGE_ENTRIES_MAX / Math.max(1, listings)))
            .setRead(options)
            .build();
    return context ->
        new Found(
            places,
            Feed.parse(source.handle(read, context), ReadCursorsResponse.parser(), PAGES, context));
  }

  private CursorQuery query(int place) {
    CursorQuery.Builder query = CursorQuery.newBuilder().setTimeline(request.getTimelines(place));
    if (!isOfAll) {
      return query.addReaders(request.getReader()).build();
    }
    Followed timeline = timelines.get(place);
    if (timeline.listing == null && timeline.isStale) {
      timeline.isStale = false;
      timeline.listing = ByteString.EMPTY;
      timeline.asked = Set.of();
    }
    if (timeline.listing != null) {
      return query.setPageToken(timeline.listing).build();
    }
    if (timeline.asked.isEmpty()) {
      timeline.asked = takeWaiting(timeline);
    }
    return query.addAllReaders(timeline.asked).build();
  }

  private final class Found implements Page {
    private final List<Integer> places;
    private final ReadCursorsResponse response;

    Found(List<Integer> places, ReadCursorsResponse response) {
      this.places = places;
      this.response = response;
    }

    @Override
    public ByteString sessionToken() {
      return response.getSessionToken();
    }

    @Override
    public @Nullable ItemError error(int index) {
      CursorPage page = response.getPages(index);
      return page.hasError() ? page.getError() : null;
    }

    @Override
    public Message errorEvent(int index) {
      return TailCursorsResponse.newBuilder()
          .setMoved(event(index).setError(response.getPages(index).getError()))
          .build();
    }

    private MovedCursors.Builder event(int index) {
      return MovedCursors.newBuilder().setTimeline(request.getTimelines(places.get(index)));
    }

    @Override
    public Left take(int index, ByteString shown, Consumer<Reply> out) {
      Followed timeline = timelines.get(places.get(index));
      CursorPage page = response.getPages(index);
      CursorPage last = timeline.last;
      List<Cursor> cursors = page.getFound().getCursorsList();
      boolean isDeleted = last != null && hasLostCursors(last, page);
      boolean isReset = last == null || isDeleted;
      if (last == null
          || isDeleted
          || (!cursors.isEmpty() && !page.getFound().equals(last.getFound()))) {
        out.accept(
            Reply.of(
                TailCursorsResponse.newBuilder()
                    .setMoved(event(index).addAllCursors(cursors).setReset(isReset))
                    .setSessionToken(shown)
                    .build()));
      }
      if (isDeleted) {
        // The reset may have cost the reader new cursors that this page does not have.
        note(places.get(index), List.of());
      }
      ByteString next = page.getFound().getNextPageToken();
      timeline.listing = next.isEmpty() ? null : next;
      timeline.asked = Set.of();
      timeline.last = isOfAll ? page.toBuilder().clearFound().build() : page;
      boolean hasMore = timeline.listing != null || timeline.isStale || !timeline.waiting.isEmpty();
      return hasMore ? Left.MORE : Left.NOTHING;
    }
  }

  /** Whether the timeline was deleted between two reads, or followed cursors were removed. */
  private boolean hasLostCursors(CursorPage last, CursorPage page) {
    if (last.hasEpoch() && (!page.hasEpoch() || page.getEpoch() != last.getEpoch())) {
      return true;
    }
    return isOfAll
        ? page.getRemoval() != 0 && page.getRemoval() != last.getRemoval()
        : page.getFound().getCursorsCount() < last.getFound().getCursorsCount();
  }

  @Override
  public long restMillis(BitSet places) {
    boolean isListing =
        places.stream()
            .mapToObj(timelines::get)
            .anyMatch(one -> one.last == null || one.listing != null);
    return isListing ? 0 : REST_MILLIS;
  }

  @Override
  public Message heartbeat(long timeMillis, List<CoverageStatus> statuses, ByteString shown) {
    return TailCursorsResponse.newBuilder()
        .setHeartbeat(CursorsHeartbeat.newBuilder().setTimeMs(timeMillis).addAllStatuses(statuses))
        .setSessionToken(shown)
        .build();
  }
}
