package io.tideline.server.service.user;

import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.Unread;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.Saturated;
import io.tideline.server.service.records.UnreadTally;

/**
 * Unread counts within what an end user may see. An account's count stands unless it may include a
 * hidden entry. Then the user's entries are scanned and counted again.
 *
 * @param timelines how many the call names
 * @param wantsIds whether the caller asks for a count of ids
 */
record SightedUnread(SightedPages pages, SequenceMode mode, int timelines, boolean wantsIds) {

  Unread cut(Unread whole, TimelineId timeline, Sight sight) throws Exception {
    if (sight.isWhole() || (whole.getCount() == 0 && whole.getLastSequenceId() == 0)) {
      return whole;
    }
    long first = whole.getFirstUnreadSequenceId();
    long last = sight.last(whole.getLastSequenceId());
    if (!whole.hasFirstUnreadSequenceId()) {
      // Ids were counted.
      long after = Saturated.minus(whole.getLastSequenceId(), whole.getCount());
      if (wantsIds) {
        long count = sight.count(after, whole.getLastSequenceId());
        return whole.toBuilder().setCount(count).setLastSequenceId(last).build();
      }
      first = after + 1;
    }
    if (whole.hasFirstUnreadSequenceId()
        && first > sight.ranges().getLast().after()
        && whole.getLastSequenceId() <= sight.top()) {
      return whole;
    }
    UnreadTally tally = new UnreadTally(mode, timelines, last, whole.getCursorSequenceId());
    long from = whole.getCount() == 0 ? last + 1 : sight.ceiling(first, last);
    while (from <= last) {
      ScanResponse page = page(timeline, sight, from, last, tally.entriesLeft() + 1);
      for (Entry entry : page.getEntriesList()) {
        long id = entry.getSequenceId();
        if (tally.isFull()) {
          // Ids that were skipped after a restore are no entries.
          return tally.cappedAt(id, Math.min(sight.count(id - 1, last), whole.getCount()));
        }
        tally.add(id, entry.getRecalled(), 0);
      }
      from = page.getCoverage().getHasMore() ? page.getCoverage().getNextSequenceId() : last + 1;
    }
    return tally.complete();
  }

  private ScanResponse page(TimelineId timeline, Sight sight, long from, long last, int limit)
      throws Exception {
    return pages.scan(
        ScanRequest.newBuilder()
            .setTimeline(timeline)
            .setFromSequenceId(from)
            .setToSequenceId(last + 1)
            .setProjection(SightedPages.IDS)
            .setMessagesOnly(true)
            // Not fewer: any number of hidden entries may come before the next that counts.
            .setLimit(Math.clamp(limit, Limits.PAGE_ENTRIES_DEFAULT, Limits.PAGE_ENTRIES_MAX))
            .build(),
        sight);
  }
}
