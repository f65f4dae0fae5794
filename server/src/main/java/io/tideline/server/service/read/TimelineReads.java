package io.tideline.server.service.read;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ENTRY_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_RETAINED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEQUENCE_MODE;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.GetRequest;
import io.tideline.proto.v1.GetResponse;
import io.tideline.proto.v1.ScanDirection;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.projection.Projector;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.ReplyBuffer;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Reads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import java.io.IOException;

/** The reads of TimelineService that are about one timeline. */
public final class TimelineReads {

  private static final FieldPath TIMELINE = FieldPath.of("timeline");
  private static final FieldPath SEQUENCE_ID = FieldPath.of("sequence_id");
  private static final FieldPath FROM = FieldPath.of("from_sequence_id");
  private static final FieldPath TO = FieldPath.of("to_sequence_id");

  private final Stores stores;
  private final PartitionReads partitions;
  private final TimelineValidator validator;

  public TimelineReads(Stores stores, Forwarding forwarding, TimelineValidator validator) {
    this.stores = stores;
    this.partitions = new PartitionReads(stores, forwarding);
    this.validator = validator;
  }

  public Reply get(GetRequest request, CallContext context) throws Exception {
    validator.validate(request);
    StoreDescriptor store = stores.require(request.getStore(), context);
    byte[] key =
        Identifiers.encode(TIMELINE, request.hasTimeline(), request.getTimeline(), store.schema());
    TimelineValidator.validateEntryId(
        SEQUENCE_ID, request.getSequenceId(), store.options().getSequenceMode());
    return partitions.encoded(
        store,
        key,
        request.getRoute(),
        request.getRead(),
        TimelineServiceGrpc.getGetMethod(),
        request,
        context,
        (view, reads) -> get(request, store, key, view, reads, context));
  }

  private static Reply get(
      GetRequest request,
      StoreDescriptor store,
      byte[] key,
      ReadView view,
      Reads reads,
      CallContext context)
      throws Exception {
    long id = request.getSequenceId();
    TimelineFacts facts = TimelineFacts.read(view, key, store);
    try (Pace pace = new Pace(context);
        RowCursor rows = view.scan(key, id, id + 1, Direction.FORWARD)) {
      if (!rows.next()) {
        throw missing(store.name(), request.getTimeline(), id, facts)
            .withSessionToken(reads.refusalToken())
            .toException();
      }
      context.watch().rowsReturned(1);
      Entry entry =
          Projector.apply(request.getProjection(), new RowDecoder(context).decode(rows, pace));
      return Reply.of(
          GetResponse.newBuilder()
              .setEntry(entry)
              .setCoverage(
                  PageReader.of(
                      facts,
                      CoverageStatus.COVERAGE_STATUS_COMPLETE,
                      id + 1,
                      id < facts.lastSequenceId()))
              .setSessionToken(reads.token())
              .build(),
          context);
    }
  }

  /** Why an entry cannot be read: it is gone, or there never was one, or it was deleted. */
  public static Failure missing(String store, TimelineId timeline, long id, TimelineFacts facts)
      throws IOException {
    boolean gone = facts.hasGone(id, id + 1);
    String state =
        facts.exists()
            ? "retained ids are within " + facts.firstRetained() + ".." + facts.lastSequenceId()
            : "the timeline never had an entry";
    return Failure.of(
            gone ? ERROR_REASON_NOT_RETAINED : ERROR_REASON_ENTRY_NOT_FOUND,
            (gone
                    ? "entry " + id + " has expired or was trimmed; "
                    : "there is no entry " + id + "; ")
                + state)
        .withStore(store)
        .withTimeline(timeline)
        .withField("sequence_id")
        .withValue(Long.toString(id));
  }

  public Reply scan(ScanRequest request, CallContext context) throws Exception {
    return scan(request, new RowDecoder(context), context);
  }

  /** One of several scans of a call, which share the decoder. */
  public Reply scan(ScanRequest request, RowDecoder decoder, CallContext context) throws Exception {
    validator.validate(request);
    StoreDescriptor store = stores.require(request.getStore(), context);
    SequenceMode mode = store.options().getSequenceMode();
    byte[] key =
        Identifiers.encode(TIMELINE, request.hasTimeline(), request.getTimeline(), store.schema());
    validateBounds(request, mode);
    return partitions.encoded(
        store,
        key,
        request.getRoute(),
        request.getRead(),
        TimelineServiceGrpc.getScanMethod(),
        request,
        context,
        (view, reads) -> scan(request, store, key, view, reads, decoder, context));
  }

  private static Reply scan(
      ScanRequest request,
      StoreDescriptor store,
      byte[] key,
      ReadView view,
      Reads reads,
      RowDecoder decoder,
      CallContext context)
      throws Exception {
    int bytesMax = pageBytes(request.hasLimitBytes(), request.getLimitBytes());
    ReplyBuffer reply = new ReplyBuffer(context);
    try (Pace pace = new Pace(context)) {
      TimelineFacts facts = TimelineFacts.read(view, key, store);
      PageRequest page = page(request, view, key, facts, bytesMax);
      Coverage coverage =
          new PageReader(page, facts, reply, ScanResponse.ENTRIES_FIELD_NUMBER, context)
              .read(view, key, decoder, pace);
      reply.append(
          ScanResponse.newBuilder()
              .setCoverage(coverage)
              .setSessionToken(reads.token())
              .setMessagesOnly(request.getMessagesOnly())
              .build());
      return reply.toReply();
    }
  }

  public static void validateBounds(ScanRequest request, SequenceMode mode) {
    TimelineValidator.validatePosition(FROM, request.getFromSequenceId(), mode);
    TimelineValidator.validatePosition(TO, request.getToSequenceId(), mode);
    if (request.hasFromTimeMs() && mode == SequenceMode.SEQUENCE_MODE_MANUAL) {
      throw Check.refuse(
          ERROR_REASON_SEQUENCE_MODE,
          FieldPath.of("from_time_ms"),
          request.getFromTimeMs(),
          "DENSE or MONOTONIC stores",
          "needs ids that rise with time; those of a MANUAL store need not; scan by id");
    }
  }

  private static PageRequest page(
      ScanRequest request, ReadView view, byte[] key, TimelineFacts facts, int bytesMax)
      throws IOException {
    long low = firstIdOf(facts.mode());
    boolean lowGiven = request.hasFromSequenceId();
    if (lowGiven) {
      low = Math.max(low, request.getFromSequenceId());
    } else if (request.hasFromTimeMs()) {
      low = PageReader.firstAtOrAfter(view, key, facts, request.getFromTimeMs());
      // Only what was appended since is missed; what is gone from before that time was not asked
      // for.
      if (low == facts.firstRetained() && facts.mayHaveLostSince(request.getFromTimeMs())) {
        low = firstIdOf(facts.mode());
        lowGiven = true;
      }
    }
    return new PageRequest(
        request.getDirection() == ScanDirection.SCAN_DIRECTION_BACKWARD
            ? Direction.BACKWARD
            : Direction.FORWARD,
        low,
        request.hasToSequenceId()
            ? Math.max(request.getToSequenceId(), firstIdOf(facts.mode()))
            : Limits.SEQUENCE_ID_ABOVE_ALL,
        lowGiven,
        request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_DEFAULT,
        bytesMax,
        true,
        request.hasFilter() ? request.getFilter() : null,
        request.getProjection(),
        request.getMessagesOnly());
  }

  /** The smallest id an entry can have. */
  public static long firstIdOf(SequenceMode mode) {
    return mode == SequenceMode.SEQUENCE_MODE_MANUAL ? Limits.SEQUENCE_ID_BELOW_ALL + 1 : 1;
  }

  /**
   * The byte budget of a page, so that the whole reply stays within what clients take by default.
   */
  static int pageBytes(boolean given, int limitBytes) {
    int asked = given ? limitBytes : Limits.PAGE_BYTES_DEFAULT;
    return Math.min(asked, Limits.PAGE_BYTES_MAX - Limits.REPLY_OVERHEAD_BYTES);
  }
}
