package io.tideline.server.search.query;

import io.tideline.proto.internal.v1.TimelineSight;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.server.projection.Projector;
import java.util.List;
import java.util.Optional;

/** What a search may show of one timeline. See {@link TimelineSight}. */
record VisibleIds(List<TimelineSight.Range> ranges) {
  static final VisibleIds ALL =
      new VisibleIds(
          List.of(
              TimelineSight.Range.newBuilder()
                  .setAfter(Long.MIN_VALUE)
                  .setThrough(Long.MAX_VALUE - 1)
                  .build()));

  Optional<TimelineSight.Range> rangeOf(long id) {
    for (TimelineSight.Range range : ranges) {
      if (range.getAfter() < id && id <= range.getThrough()) {
        return Optional.of(range);
      }
    }
    return Optional.empty();
  }

  boolean showsContent(long id, long editId) {
    return rangeOf(id).isPresent() && editId <= ranges.getLast().getThrough();
  }

  /** What is shown of an entry within a range. A CHANGE tells of its target. */
  Optional<Entry> told(Entry entry) {
    if (entry.getKind() == EntryKind.ENTRY_KIND_CHANGE) {
      return rangeOf(entry.getTargetSequenceId()).map(_ -> entry);
    }
    return Optional.of(
        showsContent(entry.getSequenceId(), entry.getEditSequenceId())
            ? entry
            : Projector.withhold(entry));
  }
}
