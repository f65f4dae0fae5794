package io.tideline.server.service.delivery;

import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_DELETED;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_EXPIRED;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_LOST;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_NOT_WRITTEN;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_RECALLED;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_TRIMMED;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_WRITTEN;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CheckDeliveryRequest;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.DeliveryStep;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.FilterList;
import io.tideline.proto.v1.ScanDirection;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.server.command.IdFloor;
import io.tideline.server.service.error.Limits;

/** The first step: whether the conversation has the message, and why not. */
record MessageCheck(CheckDeliveryRequest request, StoreDescriptor store, Lookups lookups) {

  Original run() throws Exception {
    try {
      // Before the entry, so that one which is appended meanwhile is not taken for deleted.
      TimelineHead head = lookups.head(store.name(), request.getTimeline());
      if (request.hasSequenceId()) {
        return check(request.getSequenceId(), head);
      }
      return head.getExists()
          ? check(newest(head), head)
          : new Original(neverWritten().build(), null);
    } catch (Lookups.Unanswered why) {
      DeliveryStep.Builder step = Steps.unknown("The conversation", why);
      if (request.hasSequenceId()) {
        step.setSequenceId(request.getSequenceId());
      }
      return new Original(step.build(), null);
    }
  }

  private long newest(TimelineHead head) throws Exception {
    ScanResponse last =
        lookups.scan(
            ScanRequest.newBuilder()
                .setStore(store.name())
                .setTimeline(request.getTimeline())
                .setDirection(ScanDirection.SCAN_DIRECTION_BACKWARD)
                .setToSequenceId(head.getLastSequenceId() + 1)
                .setLimit(Limits.PAGE_ENTRIES_MAX)
                .setMessagesOnly(true)
                // It matches all, and limits the bytes that are looked at.
                .setFilter(Filter.newBuilder().setAnd(FilterList.getDefaultInstance()))
                .setProjection(Lookups.IDS_ONLY));
    return last.getEntriesList().stream()
        .mapToLong(Entry::getSequenceId)
        .findFirst()
        .orElse(head.getLastSequenceId());
  }

  private Original check(long id, TimelineHead head) throws Exception {
    ScanResponse found = lookups.entry(store.name(), request.getTimeline(), id);
    if (found.getEntriesCount() == 0) {
      return new Original(absent(id, head, found.getCoverage()).setSequenceId(id).build(), null);
    }
    Entry entry = found.getEntries(0);
    return new Original(
        present(entry).setSequenceId(id).setAppendTimeMs(entry.getAppendTimeMs()).build(), entry);
  }

  private static DeliveryStep.Builder present(Entry entry) {
    long id = entry.getSequenceId();
    if (entry.getRecalled()) {
      return Steps.of(
          DELIVERY_FINDING_RECALLED, "Message " + id + " was written, and then recalled.");
    }
    return Steps.of(
        DELIVERY_FINDING_WRITTEN,
        entry.getKind() == EntryKind.ENTRY_KIND_CHANGE
            ? "Entry "
                + id
                + " is in the conversation. It announces a change of message "
                + entry.getTargetSequenceId()
                + "."
            : "Message "
                + id
                + " is in the conversation"
                + (entry.getRevision() > 0 ? ", and was updated since." : "."));
  }

  private DeliveryStep.Builder absent(long id, TimelineHead head, Coverage coverage) {
    SequenceMode mode = store.options().getSequenceMode();
    if (id > head.getLastSequenceId() && IdFloor.willSkip(id, head.getEpoch(), store.options())) {
      return Steps.of(
          DELIVERY_FINDING_LOST,
          (head.getExists()
                  ? "The conversation has ended at id " + head.getLastSequenceId()
                  : "The store has had no conversation of this name")
              + " since a restore or a recovery.");
    }
    if (!head.getExists()) {
      return neverWritten();
    }
    if (id > head.getLastSequenceId()) {
      return Steps.of(
          DELIVERY_FINDING_NOT_WRITTEN,
          "There is no message "
              + id
              + " yet. The conversation's last id is "
              + head.getLastSequenceId()
              + ".");
    }
    if (head.getSkippedIdsList().stream()
        .anyMatch(ids -> ids.getAfter() < id && id <= ids.getThrough())) {
      return Steps.of(
          DELIVERY_FINDING_LOST,
          "The conversation skipped id " + id + " after a restore or a recovery.");
    }
    String end =
        mode == SequenceMode.SEQUENCE_MODE_DENSE ? "." : ", or no message ever had that id.";
    if (head.hasTrimmedThroughSequenceId() && id <= head.getTrimmedThroughSequenceId()) {
      return Steps.of(
          DELIVERY_FINDING_TRIMMED,
          "Message "
              + id
              + " was trimmed with all ids up to "
              + head.getTrimmedThroughSequenceId()
              + end);
    }
    return coverage.getStatus() == CoverageStatus.COVERAGE_STATUS_TRIMMED
        ? Steps.of(DELIVERY_FINDING_EXPIRED, "Message " + id + " has expired or was deleted" + end)
        : Steps.of(DELIVERY_FINDING_DELETED, "Message " + id + " was deleted" + end);
  }

  private static DeliveryStep.Builder neverWritten() {
    return Steps.of(DELIVERY_FINDING_NOT_WRITTEN, "The store has no conversation of this name.");
  }
}
