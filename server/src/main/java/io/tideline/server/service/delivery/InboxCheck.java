package io.tideline.server.service.delivery;

import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_COPY;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_INBOX_EXPIRED;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_NOTICE;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_NOT_IN_INBOX;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_NOT_WRITTEN;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_SEARCH_INCOMPLETE;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_UNRECOGNIZABLE;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CheckDeliveryRequest;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.DeliveryStep;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.ScanDirection;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.service.read.TimelineReads;

/**
 * The third step: finds the message in the user's inbox.
 *
 * <p>The search starts at the original's time, where the entry nearly always is. It reads one
 * filtered page forward, for a late fan-out, and then one backward, for a copy that bears an
 * earlier time. Time only orders the search: the entry is called missing only if both reached the
 * ends.
 */
record InboxCheck(
    CheckDeliveryRequest request,
    StoreDescriptor store,
    Original original,
    Lookups lookups,
    long nowMillis) {

  /** The nodes of a cluster stamp entries with times that are at most this far apart. */
  private static final long CLOCKS_APART_MILLIS = 10_000;

  DeliveryStep run() throws Exception {
    if (original.step().getFinding() == DELIVERY_FINDING_NOT_WRITTEN) {
      return Steps.skipped("There is no message to look for.");
    }
    try {
      return search().build();
    } catch (Lookups.Unanswered why) {
      return Steps.unknown("The inbox", why).build();
    }
  }

  private DeliveryStep.Builder search() throws Exception {
    Reference reference = new Reference(request, original);
    Entry entry = original.entry();
    boolean isByTime = entry != null && mode() != SequenceMode.SEQUENCE_MODE_MANUAL;
    ScanRequest.Builder first = scan().setProjection(Lookups.IDS_ONLY);
    ScanResponse probe =
        lookups.scan(
            entry != null && isByTime
                ? first.setFromTimeMs(Math.max(0, entry.getAppendTimeMs() - CLOCKS_APART_MILLIS))
                : first.setFromSequenceId(TimelineReads.firstIdOf(mode())));
    long start =
        isByTime && probe.getEntriesCount() > 0
            ? probe.getEntries(0).getSequenceId()
            : probe.getCoverage().getLastSequenceId() + 1;

    ScanResponse later =
        lookups.scan(scan().setFilter(reference.toOriginal()).setFromSequenceId(start));
    if (later.getEntriesCount() > 0) {
      return found(later.getEntries(0), reference);
    }
    ScanResponse earlier = lookups.scan(backward(reference.toOriginal()).setToSequenceId(start));
    if (earlier.getEntriesCount() > 0) {
      return found(earlier.getEntries(0), reference);
    }
    if (isOlderThanTtl() || isCut(probe.getCoverage())) {
      return expired(earlier.getCoverage(), later.getCoverage());
    }
    return notFound(earlier.getCoverage(), later.getCoverage(), reference);
  }

  private static DeliveryStep.Builder found(Entry entry, Reference reference) {
    long id = entry.getSequenceId();
    DeliveryStep.Builder step =
        reference.isNotice(entry)
            ? Steps.of(
                DELIVERY_FINDING_NOTICE,
                "The inbox has a notice at id " + id + ", so devices read the original.")
            : Steps.of(DELIVERY_FINDING_COPY, "The inbox has a copy at id " + id + ".");
    return step.setSequenceId(id).setAppendTimeMs(entry.getAppendTimeMs());
  }

  private static DeliveryStep.Builder expired(Coverage earlier, Coverage later) {
    return Steps.of(
        DELIVERY_FINDING_INBOX_EXPIRED,
        "The inbox's entries from that time have expired or were trimmed. "
            + searched(earlier, later));
  }

  private DeliveryStep.Builder notFound(Coverage earlier, Coverage later, Reference reference)
      throws Exception {
    if (!isEmpty(later)
        && lookups
                .scan(backward(reference.recognizable()).setProjection(Lookups.IDS_ONLY))
                .getEntriesCount()
            == 0) {
      return Steps.of(
          DELIVERY_FINDING_UNRECOGNIZABLE,
          "The inbox's entries lack the fields that name the conversation and the original's id.");
    }
    return earlier.getHasMore() || later.getHasMore()
        ? Steps.of(
            DELIVERY_FINDING_SEARCH_INCOMPLETE,
            searched(earlier, later) + " The search stopped there.")
        : Steps.of(
            DELIVERY_FINDING_NOT_IN_INBOX,
            "The whole inbox was searched. " + searched(earlier, later));
  }

  private static String searched(Coverage earlier, Coverage later) {
    if (isEmpty(later)) {
      return "The inbox is empty.";
    }
    long first = later.getFirstRetainedSequenceId();
    long last = later.getLastSequenceId();
    long from = earlier.getHasMore() ? earlier.getNextSequenceId() + 1 : first;
    long through = later.getHasMore() ? later.getNextSequenceId() - 1 : last;
    String rest =
        from == first && through == last ? "" : "; the inbox has ids " + first + " to " + last;
    return "The message is not among ids " + from + " to " + through + rest + ".";
  }

  private static boolean isEmpty(Coverage coverage) {
    return coverage.getFirstRetainedSequenceId() > coverage.getLastSequenceId();
  }

  /** A MANUAL store with a TTL calls any page trimmed, but a fresh entry cannot have expired. */
  private boolean isCut(Coverage probe) throws Exception {
    return probe.getStatus() == CoverageStatus.COVERAGE_STATUS_TRIMMED
        && (mode() != SequenceMode.SEQUENCE_MODE_MANUAL
            || original.entry() == null
            || lookups.head(store.name(), request.getUser()).hasTrimmedThroughSequenceId());
  }

  /** Such history leaves no trace of expiry if it was never written to the inbox. */
  private boolean isOlderThanTtl() {
    Entry entry = original.entry();
    long ttlMillis = store.options().getTtlMs();
    return entry != null && ttlMillis > 0 && entry.getAppendTimeMs() < nowMillis - ttlMillis;
  }

  private SequenceMode mode() {
    return store.options().getSequenceMode();
  }

  private ScanRequest.Builder backward(Filter filter) {
    return scan().setDirection(ScanDirection.SCAN_DIRECTION_BACKWARD).setFilter(filter);
  }

  private ScanRequest.Builder scan() {
    return ScanRequest.newBuilder()
        .setStore(store.name())
        .setTimeline(request.getUser())
        .setLimit(1);
  }
}
