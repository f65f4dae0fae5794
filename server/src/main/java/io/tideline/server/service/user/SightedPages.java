package io.tideline.server.service.user;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.ReadConsistency;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.ScanDirection;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.fields.FilterEvaluator;
import io.tideline.server.messenger.Sight;
import io.tideline.server.projection.Projector;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.RowDecoder;
import io.tideline.server.service.read.TimelineReads;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads pages of timelines within what a user may see. A page lies in one of his ranges, and no id
 * outside it is looked at: what a limit, a filter or a time finds cannot depend on those.
 *
 * <p>With the ranges (7, 12] and (20, 25], a scan from 1 holds 8 to 12 and says TRIMMED, more, next
 * 13. From there it holds 21 to 25 and says TRIMMED, next 26. Backward it holds 25 to 21 and says
 * TRIMMED, more, next 12, first retained 21; without a {@code from} it says MORE.
 *
 * <p>Lifetime: one call. Its first read is as fresh as the call asks; the others follow its
 * session.
 */
final class SightedPages {
  static final Projection IDS = Projection.newBuilder().setIdsOnly(true).build();

  private final TimelineReads reads;
  private final StoreDescriptor store;
  private final long firstId;
  private final CallContext context;
  private final RowDecoder decoder;
  private ReadOptions options;
  private int readCount;

  SightedPages(
      TimelineReads reads, StoreDescriptor store, ReadOptions options, CallContext context) {
    this.reads = reads;
    this.store = store;
    this.firstId = TimelineReads.firstIdOf(store.options().getSequenceMode());
    this.options = options;
    this.context = context;
    this.decoder = new RowDecoder(context);
  }

  /** For a call that has had its first answer, with this session token. */
  static SightedPages after(
      TimelineReads reads, StoreDescriptor store, ByteString token, CallContext context) {
    return new SightedPages(reads, store, following(token), context);
  }

  static ReadOptions following(ByteString token) {
    return ReadOptions.newBuilder()
        .setConsistency(ReadConsistency.READ_CONSISTENCY_SESSION)
        .setSessionToken(token)
        .build();
  }

  /** What all answers have shown. */
  ByteString token() {
    return options.getSessionToken();
  }

  /** Answers a valid request. */
  ScanResponse scan(ScanRequest asked, Sight sight) throws Exception {
    long to =
        asked.hasToSequenceId()
            ? Math.max(firstId, asked.getToSequenceId())
            : Limits.SEQUENCE_ID_ABOVE_ALL;
    Span span =
        asked.hasFromTimeMs()
            ? sinceTime(asked, sight, to)
            : new Span(
                asked.hasFromSequenceId() ? Math.max(firstId, asked.getFromSequenceId()) : firstId,
                asked.hasFromSequenceId(),
                to);
    boolean isBackward = asked.getDirection() == ScanDirection.SCAN_DIRECTION_BACKWARD;
    Sight.Range range = isBackward ? span.highest(sight) : sight.atOrAfter(span.from());
    ScanRequest.Builder ask = within(asked, span, range);
    ScanResponse page =
        asked.hasFilter() && sight.mayWithhold() && store.options().getDeliveryId() != 0
            ? readAndFilter(ask.build(), sight)
            : read(ask);
    return ScanResponse.newBuilder()
        .addAllEntries(
            page.getEntriesList().stream().filter(sight::shows).map(sight::told).toList())
        .setCoverage(
            isBackward
                ? span.backward(page.getCoverage(), sight)
                : span.forward(page.getCoverage(), sight))
        .setSessionToken(token())
        .setMessagesOnly(page.getMessagesOnly())
        .build();
  }

  /** His newest entry, if he has one. */
  Optional<Entry> newest(
      TimelineId timeline, Sight sight, Projection projection, boolean messagesOnly)
      throws Exception {
    ScanRequest.Builder ask =
        ScanRequest.newBuilder()
            .setTimeline(timeline)
            .setDirection(ScanDirection.SCAN_DIRECTION_BACKWARD)
            .setProjection(projection)
            .setMessagesOnly(messagesOnly)
            .setLimit(1);
    while (true) {
      ScanResponse page = scan(ask.build(), sight);
      if (page.getEntriesCount() > 0 || !page.getCoverage().getHasMore()) {
        return page.getEntriesList().stream().findFirst();
      }
      // There may be many changes of entries that are not his.
      ask.setToSequenceId(page.getCoverage().getNextSequenceId() + 1)
          .setLimit(Math.min(Limits.PAGE_ENTRIES_MAX, 2 * ask.getLimit()));
    }
  }

  /** A head as he is told it. */
  TimelineHead cut(TimelineHead whole, Sight sight) throws Exception {
    if (sight.isWhole() || !whole.getExists()) {
      return whole;
    }
    long last = sight.last(whole.getLastSequenceId());
    boolean isDense =
        store.options().getSequenceMode() == SequenceMode.SEQUENCE_MODE_DENSE
            && whole.getAppendedCount() == whole.getLastSequenceId();
    TimelineHead.Builder head =
        whole.toBuilder()
            .setLastSequenceId(last)
            .setFirstRetainedSequenceId(sight.ceiling(whole.getFirstRetainedSequenceId(), last))
            .setAppendedCount(isDense ? last : 0)
            .clearTrimmedThroughSequenceId()
            .clearTrimmedUntilTimeMs()
            .clearSkippedIds();
    long trimmed = sight.ranges().getFirst().after();
    if (whole.hasTrimmedThroughSequenceId()) {
      long told = whole.getTrimmedThroughSequenceId();
      trimmed = sight.has(told) ? told : sight.ceiling(told, last) - 1;
    }
    if (trimmed >= firstId) {
      head.setTrimmedThroughSequenceId(Math.min(trimmed, last));
    }
    if (!sight.has(whole.getLastSequenceId())) {
      head.setLastAppendTimeMs(
          newest(whole.getTimeline(), sight, IDS, false).map(Entry::getAppendTimeMs).orElse(0L));
    }
    return head.build();
  }

  /** Begins at his first entry since then: the answer is the same for all times of hidden ones. */
  private Span sinceTime(ScanRequest asked, Sight sight, long to) throws Exception {
    ScanResponse probe =
        read(
            ScanRequest.newBuilder()
                .setTimeline(asked.getTimeline())
                .setFromTimeMs(asked.getFromTimeMs())
                .setProjection(IDS)
                .setLimit(1));
    Coverage facts = probe.getCoverage();
    long last = facts.getLastSequenceId();
    long first = facts.getFirstRetainedSequenceId();
    long from =
        sight.ceiling(
            probe.getEntriesCount() > 0 ? probe.getEntries(0).getSequenceId() : last + 1, last);
    long lowest = sight.ceiling(firstId, last);
    // Beyond the first range, the probe's status may depend on the time of a hidden entry.
    boolean mayMiss =
        first > lowest
            && from == sight.ceiling(first, last)
            && (facts.getStatus() == CoverageStatus.COVERAGE_STATUS_TRIMMED
                || first > sight.ranges().getFirst().through());
    return new Span(mayMiss ? lowest : from, true, to);
  }

  /** Without a range, it asks for no entry: the coverage still tells of the timeline. */
  private ScanRequest.Builder within(ScanRequest asked, Span span, Sight.@Nullable Range range) {
    ScanRequest.Builder ask = asked.toBuilder().clearFromTimeMs().clearRoute().clearToSequenceId();
    long low = range == null ? 0 : Math.max(span.from(), range.start());
    long high = range == null ? 0 : Math.min(span.to(), range.end());
    if (low >= high) {
      return ask.setFromSequenceId(0).setToSequenceId(0);
    }
    ask.setFromSequenceId(low);
    return high == Limits.SEQUENCE_ID_ABOVE_ALL ? ask : ask.setToSequenceId(high);
  }

  /** Filters after withholding, so that neither hits nor coverage depend on withheld content. */
  private ScanResponse readAndFilter(ScanRequest asked, Sight sight) throws Exception {
    ScanResponse all =
        read(asked.toBuilder().clearFilter().clearProjection().setLimit(Limits.PAGE_ENTRIES_MAX));
    int limit = asked.hasLimit() ? asked.getLimit() : Limits.PAGE_ENTRIES_DEFAULT;
    ScanResponse.Builder page = all.toBuilder().clearEntries();
    try (Pace pace = new Pace(context)) {
      for (Entry stored : all.getEntriesList()) {
        if (page.getEntriesCount() == limit) {
          page.getCoverageBuilder().setHasMore(true).setNextSequenceId(stored.getSequenceId());
          break;
        }
        Entry entry = sight.told(stored);
        if (FilterEvaluator.matches(asked.getFilter(), entry.getMessage(), pace)) {
          page.addEntries(Projector.apply(asked.getProjection(), entry));
        }
      }
    }
    return page.build();
  }

  private ScanResponse read(ScanRequest.Builder ask) throws Exception {
    context.refuseIfOver();
    UserGate.chargeRead(++readCount, context);
    Reply reply = reads.scan(ask.setStore(store.name()).setRead(options).build(), decoder, context);
    ScanResponse page = UserReplies.parse(reply, ScanResponse.getDefaultInstance(), context);
    options = following(page.getSessionToken());
    return page;
  }
}
