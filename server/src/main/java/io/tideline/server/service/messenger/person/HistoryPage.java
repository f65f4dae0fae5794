package io.tideline.server.service.messenger.person;

import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ReadHistoryRequest;
import io.tideline.proto.v1.ReadHistoryResponse;
import io.tideline.proto.v1.ScanDirection;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.user.SightedPages;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Fills one page of a user's history, from its start in either direction or in both. A scan stays
 * within one period of membership, so a page may take several.
 *
 * <p>Lifetime: one attempt of a call.
 */
final class HistoryPage {

  /**
   * In one direction. A filter that matches little would else read a whole conversation in one
   * call.
   */
  private static final int FILTERED_SCANS_MAX = 16;

  private final ReadHistoryRequest request;
  private final SightedPages pages;
  private final Sight sight;
  private final long expiredMillis;

  /** Newest first. */
  private final Deque<Entry> entries = new ArrayDeque<>();

  private int bytes;

  /**
   * @param expiredMillis messages through this time have ended
   */
  HistoryPage(ReadHistoryRequest request, SightedPages pages, Sight sight, long expiredMillis) {
    this.request = request;
    this.pages = pages;
    this.sight = sight;
    this.expiredMillis = expiredMillis;
  }

  ReadHistoryResponse read() throws Exception {
    int limit = request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_DEFAULT;
    ReadHistoryResponse.Builder page =
        switch (request.getStartCase()) {
          case START_NOT_SET ->
              ReadHistoryResponse.newBuilder()
                  .setNextBeforeSequenceId(addOlder(request.getBeforeSequenceId(), limit));
          case FROM_SEQUENCE_ID ->
              ReadHistoryResponse.newBuilder()
                  .setNextFromSequenceId(
                      addNewer(request.getFromSequenceId(), limit, Limits.PAGE_BYTES_DEFAULT));
          case AROUND_SEQUENCE_ID -> around(request.getAroundSequenceId(), limit);
          case AROUND_TIME_MS -> around(firstIdSince(request.getAroundTimeMs()), limit);
        };
    boolean isAnchored =
        request.hasFilter() || request.getStartCase() != ReadHistoryRequest.StartCase.START_NOT_SET;
    return page.addAllEntries(entries).setIsAnchored(isAnchored).build();
  }

  private ReadHistoryResponse.Builder around(long id, int limit) throws Exception {
    return ReadHistoryResponse.newBuilder()
        .setNextFromSequenceId(addNewer(id, Math.ceilDiv(limit, 2), Limits.PAGE_BYTES_DEFAULT / 2))
        .setNextBeforeSequenceId(addOlder(id, limit));
  }

  private long firstIdSince(long timeMillis) throws Exception {
    ScanRequest.Builder ask =
        ScanRequest.newBuilder()
            .setTimeline(request.getTimeline())
            .setFromTimeMs(timeMillis)
            .setLimit(1);
    ask.getProjectionBuilder().setIdsOnly(true);
    ScanResponse first = pages.scan(ask.build(), sight);
    return first.getEntriesCount() > 0
        ? first.getEntries(0).getSequenceId()
        : Math.max(1, first.getCoverage().getNextSequenceId());
  }

  /** Returns the id from which the next page goes on; 0 at the end. */
  private long addNewer(long fromId, int limit, int bytesMax) throws Exception {
    long from = fromId;
    for (int scans = 0; from != 0 && hasRoom(limit, bytesMax, scans); scans++) {
      ScanResponse scanned =
          pages.scan(ask(limit, bytesMax).setFromSequenceId(from).build(), sight);
      for (Entry entry : scanned.getEntriesList()) {
        if (entry.getAppendTimeMs() > expiredMillis) {
          if (!fits(entry, bytesMax)) {
            return entry.getSequenceId();
          }
          entries.addFirst(entry);
        }
      }
      from = scanned.getCoverage().getHasMore() ? scanned.getCoverage().getNextSequenceId() : 0;
    }
    return from;
  }

  /**
   * Returns the id before which the next page goes on; 0 at the end.
   *
   * @param beforeId 0 for the newest
   */
  private long addOlder(long beforeId, int limit) throws Exception {
    int bytesMax = Limits.PAGE_BYTES_DEFAULT;
    long before = beforeId;
    for (int scans = 0; hasRoom(limit, bytesMax, scans); scans++) {
      ScanRequest.Builder ask =
          ask(limit, bytesMax).setDirection(ScanDirection.SCAN_DIRECTION_BACKWARD);
      ScanResponse scanned =
          pages.scan((before == 0 ? ask : ask.setToSequenceId(before)).build(), sight);
      for (Entry entry : scanned.getEntriesList()) {
        if (entry.getAppendTimeMs() <= expiredMillis) {
          return 0;
        }
        if (!fits(entry, bytesMax)) {
          return entry.getSequenceId() + 1;
        }
        entries.addLast(entry);
      }
      before =
          scanned.getCoverage().getHasMore() ? scanned.getCoverage().getNextSequenceId() + 1 : 0;
      if (before == 0) {
        break;
      }
    }
    return before;
  }

  private boolean hasRoom(int limit, int bytesMax, int scans) {
    return entries.size() < limit
        && bytes < bytesMax
        && (!request.hasFilter() || scans < FILTERED_SCANS_MAX);
  }

  /** Counts the entry if it does. The first always fits. */
  private boolean fits(Entry entry, int bytesMax) {
    boolean fits = entries.isEmpty() || bytes + entry.getSerializedSize() <= bytesMax;
    bytes += fits ? entry.getSerializedSize() : 0;
    return fits;
  }

  private ScanRequest.Builder ask(int limit, int bytesMax) {
    ScanRequest.Builder ask =
        ScanRequest.newBuilder()
            .setTimeline(request.getTimeline())
            .setMessagesOnly(true)
            .setLimit(limit - entries.size())
            .setLimitBytes(bytesMax - bytes);
    return request.hasFilter() ? ask.setFilter(request.getFilter()) : ask;
  }
}
