package io.tideline.server.service.user;

import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.read.PageReader;
import io.tideline.server.service.read.Saturated;
import org.jspecify.annotations.Nullable;

/**
 * The ids {@code [from, to)} that a user asks for, and what a page of them covers for him: as
 * {@link PageReader} would say if all that he may not see were trimmed.
 *
 * @param isFromGiven whether he has named {@code from}, so that he misses what is hidden after it
 */
record Span(long from, boolean isFromGiven, long to) {

  /**
   * @param read of what the span has of his first range at or after {@code from}
   */
  Coverage forward(Coverage read, Sight sight) {
    Coverage.Builder cut = sight.cut(read, from);
    Sight.Range range = sight.atOrAfter(from);
    long end = Math.min(to, cut.getLastSequenceId() + 1);
    if (range == null || !read.getTimelineExists() || from >= end) {
      return covering(cut, false, false, from);
    }
    if (read.getHasMore() && read.getNextSequenceId() <= Math.max(from, range.start())) {
      // A Sync had no room for it. What is gone is told with the first entries.
      return covering(cut, false, true, from);
    }
    boolean isTrimmed = isFromGiven && (from < range.start() || isTrimmed(read));
    if (read.getHasMore()) {
      return covering(cut, isTrimmed, true, read.getNextSequenceId());
    }
    return covering(cut, isTrimmed, range.end() < end, Math.min(range.end(), end));
  }

  /**
   * The range of a backward page. If the span ends among hidden ids and he is to be told of them,
   * it is the one above: the page has no entries then, for none may lie below its first retained
   * id.
   */
  Sight.@Nullable Range highest(Sight sight) {
    Sight.Range above = isFromGiven ? sight.atOrAfter(to - 1) : null;
    return above == null ? sight.before(to) : above;
  }

  /**
   * @param read of what the span has of its {@link #highest} range
   */
  Coverage backward(Coverage read, Sight sight) {
    Coverage.Builder cut = sight.cut(read);
    if (read.getHasMore()) {
      return covering(cut, false, true, read.getNextSequenceId());
    }
    long first = cut.getFirstRetainedSequenceId();
    long bottom = Math.min(isFromGiven ? from : first, to) - 1;
    if (!read.getTimelineExists() || from >= to || from > cut.getLastSequenceId()) {
      return covering(cut, false, false, bottom);
    }
    Sight.Range range = highest(sight);
    Sight.Range earlier = range == null ? null : sight.before(range.start());
    if (earlier != null && earlier.through() >= Math.max(from, first)) {
      long next = earlier.through();
      boolean isTrimmed = passesHidden(sight, next, cut);
      return covering(isTrimmed ? sight.cut(read, next + 1) : cut, isTrimmed, true, next);
    }
    boolean beganBelow = to <= first && (range == null || from < range.start());
    boolean isGone = (isFromGiven || to <= first) && isTrimmed(read);
    boolean isTrimmed = beganBelow || isGone || passesHidden(sight, bottom, cut);
    return covering(isTrimmed ? sight.cut(read, from) : cut, isTrimmed, false, bottom);
  }

  /** Whether he misses some of the ids that a backward read has covered, down to {@code next}. */
  private boolean passesHidden(Sight sight, long next, Coverage.Builder cut) {
    long highest = Math.min(to - 1, cut.getLastSequenceId());
    return isFromGiven && sight.count(next, highest) < Saturated.minus(highest, next);
  }

  private static boolean isTrimmed(Coverage read) {
    return read.getStatus() == CoverageStatus.COVERAGE_STATUS_TRIMMED;
  }

  private static Coverage covering(
      Coverage.Builder cut, boolean isTrimmed, boolean hasMore, long next) {
    return cut.setStatus(PageReader.status(isTrimmed, hasMore))
        .setHasMore(hasMore)
        .setNextSequenceId(next)
        .build();
  }
}
