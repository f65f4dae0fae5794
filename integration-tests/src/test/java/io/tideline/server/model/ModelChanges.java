package io.tideline.server.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.TimelineHead;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The CHANGE entries that a timeline has had, and which of them the store may remove. */
final class ModelChanges {

  /** So many CHANGE entries must follow the one that supersedes another. */
  private static final int RECENT = 500;

  /** Superseded entries are removed in batches. So many of them may wait for the next. */
  private static final int WAITING_MAX = 1_000;

  private final List<Entry> all = new ArrayList<>();
  private int checkedCount;

  void add(Entry change) {
    all.add(change);
  }

  /** After a write: only what may go is gone, and superseded entries do not pile up. */
  void checkRemovals(Node node, ModelStore store, ModelTimeline timeline) {
    if (all.size() <= RECENT || all.size() == checkedCount) {
      return;
    }
    checkedCount = all.size();
    if (store.isCapped()) {
      checkTrim(store.heads(node, List.of(timeline)).getFirst().getHead(), timeline);
    }
    Set<Long> stored = storedIds(node, store.name(), timeline);
    Set<Long> superseded = superseded();
    timeline.entries.keySet().removeIf(id -> superseded.contains(id) && !stored.contains(id));
    assertThat(stored).as("ids after a storm").isEqualTo(timeline.entries.keySet());
    superseded.retainAll(stored);
    assertThat(superseded.size()).as("superseded entries").isLessThanOrEqualTo(WAITING_MAX);
  }

  /** A cap may also trim those before the oldest message, except the recent ones. */
  private void checkTrim(TimelineHead head, ModelTimeline timeline) {
    long through = head.getTrimmedThroughSequenceId();
    if (head.hasTrimmedThroughSequenceId() && through > timeline.trimmedThrough) {
      assertThat(timeline.messages().headMap(through, true)).as("trimmed within the cap").isEmpty();
      assertThat(through)
          .as("trimmed through")
          .isLessThan(all.get(all.size() - RECENT).getSequenceId());
      timeline.wasCapped = true;
      timeline.trim(through);
    }
  }

  private Set<Long> superseded() {
    Set<Long> superseded = new HashSet<>();
    Set<Long> changedLater = new HashSet<>();
    for (Entry change : all.subList(0, all.size() - RECENT).reversed()) {
      if (!changedLater.add(change.getTargetSequenceId())
          && change.getChangeType() == ChangeType.CHANGE_TYPE_UPDATED) {
        superseded.add(change.getSequenceId());
      }
    }
    return superseded;
  }

  private static Set<Long> storedIds(Node node, String store, ModelTimeline timeline) {
    ScanRequest.Builder request =
        ScanRequest.newBuilder()
            .setStore(store)
            .setTimeline(timeline.id)
            .setProjection(Projection.newBuilder().setIdsOnly(true))
            .setLimit(1_000);
    Set<Long> ids = new HashSet<>();
    ScanResponse page;
    do {
      page = node.timelines().scan(request.build());
      page.getEntriesList().forEach(entry -> ids.add(entry.getSequenceId()));
      request.setFromSequenceId(page.getCoverage().getNextSequenceId());
    } while (page.getCoverage().getHasMore());
    return ids;
  }
}
