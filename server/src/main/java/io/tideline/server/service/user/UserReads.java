package io.tideline.server.service.user;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ENTRY_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_RETAINED;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.GetRequest;
import io.tideline.proto.v1.GetResponse;
import io.tideline.proto.v1.HeadResult;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.HeadsResponse;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.LatestRequest;
import io.tideline.proto.v1.LatestResponse;
import io.tideline.proto.v1.LatestResult;
import io.tideline.proto.v1.ListTimelinesRequest;
import io.tideline.proto.v1.ListTimelinesResponse;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.SessionToken;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.UserErrors;
import io.tideline.server.service.read.ManyTimelineReads;
import io.tideline.server.service.read.PageReader;
import io.tideline.server.service.read.TimelineListing;
import io.tideline.server.service.read.TimelineReads;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The reads of TimelineService for end users, but for Sync and Tail. See {@link UserGate}. */
public final class UserReads {
  private static final FieldPath TIMELINE = FieldPath.of("timeline");
  private static final FieldPath TIMELINES = FieldPath.of("timelines");
  private static final FieldPath SEQUENCE_ID = FieldPath.of("sequence_id");

  private final UserGate gate;
  private final TimelineValidator validator;
  private final TimelineReads reads;
  private final ManyTimelineReads many;
  private final TimelineListing listing;

  public UserReads(
      UserGate gate,
      TimelineValidator validator,
      TimelineReads reads,
      ManyTimelineReads many,
      TimelineListing listing) {
    this.gate = gate;
    this.validator = validator;
    this.reads = reads;
    this.many = many;
    this.listing = listing;
  }

  public Reply get(GetRequest request, CallContext context) throws Exception {
    validator.validate(request);
    // Whether a hint is stale tells where partitions begin.
    GetRequest asked = request.toBuilder().clearRoute().build();
    return gate.read(
        request.getStore(),
        List.of(request.getTimeline()),
        _ -> TIMELINE,
        context,
        sights ->
            sights.getFirst().isWhole()
                ? reads.get(asked, context)
                : get(asked, sights.getFirst(), context));
  }

  private Reply get(GetRequest request, Sight sight, CallContext context) throws Exception {
    long id = request.getSequenceId();
    SequenceMode mode = gate.store(request.getStore(), context).options().getSequenceMode();
    TimelineValidator.validateEntryId(SEQUENCE_ID, id, mode);
    if (!sight.has(id)) {
      throw missing(request, id <= sight.top(), ByteString.EMPTY);
    }
    GetResponse whole;
    try {
      whole =
          UserReplies.parse(reads.get(request, context), GetResponse.getDefaultInstance(), context);
    } catch (FailureException e) {
      // Their texts tell which ids the timeline has.
      ErrorReason reason = e.failure().reason();
      boolean isGone = reason == ERROR_REASON_NOT_RETAINED;
      throw isGone || reason == ERROR_REASON_ENTRY_NOT_FOUND
          ? missing(request, isGone, tokenOfRefusal(request, e.failure().sessionToken(), context))
          : e;
    }
    if (!sight.shows(whole.getEntry())) {
      throw missing(request, false, tokenOfRefusal(request, whole.getSessionToken(), context));
    }
    Coverage.Builder coverage = sight.cut(whole.getCoverage());
    coverage.setHasMore(id < coverage.getLastSequenceId());
    return Reply.of(
        whole.toBuilder().setEntry(sight.told(whole.getEntry())).setCoverage(coverage).build(),
        context);
  }

  /**
   * The same for a hidden entry and a deleted one, which he must not tell apart. The reply to the
   * first has the token that he sent merged in, and the refusal of the second has not.
   */
  private ByteString tokenOfRefusal(GetRequest request, ByteString seen, CallContext context) {
    StoreDescriptor store = gate.store(request.getStore(), context);
    byte[] key = Identifiers.encode(TIMELINE, true, request.getTimeline(), store.schema());
    return SessionToken.decode(TIMELINE, request.getRead().getSessionToken())
        .and(SessionToken.decode(TIMELINE, seen))
        .encodeOnly(store.partitionOf(key).partitionId());
  }

  private static FailureException missing(GetRequest request, boolean isGone, ByteString token) {
    long id = request.getSequenceId();
    return Failure.of(
            isGone ? ERROR_REASON_NOT_RETAINED : ERROR_REASON_ENTRY_NOT_FOUND,
            (isGone ? "entry " + id + " has expired or was trimmed" : "there is no entry " + id)
                + ", as far as the user can see; their head of the timeline tells which ids are theirs")
        .withStore(request.getStore())
        .withTimeline(request.getTimeline())
        .withField("sequence_id")
        .withValue(Long.toString(id))
        .withSessionToken(token)
        .toException();
  }

  public Reply scan(ScanRequest request, CallContext context) throws Exception {
    validator.validate(request);
    return gate.read(
        request.getStore(),
        List.of(request.getTimeline()),
        _ -> TIMELINE,
        context,
        sights -> {
          if (sights.getFirst().isWhole()) {
            return reads.scan(request.toBuilder().clearRoute().build(), context);
          }
          StoreDescriptor store = gate.store(request.getStore(), context);
          TimelineReads.validateBounds(request, store.options().getSequenceMode());
          SightedPages pages = new SightedPages(reads, store, request.getRead(), context);
          return Reply.of(pages.scan(request, sights.getFirst()), context);
        });
  }

  public Reply heads(HeadsRequest request, CallContext context) throws Exception {
    validator.validate(request);
    return gate.read(
        request.getStore(),
        request.getTimelinesList(),
        TIMELINES::index,
        context,
        sights -> heads(request, sights, context));
  }

  private Reply heads(HeadsRequest request, List<Sight> sights, CallContext context)
      throws Exception {
    Reply reply = many.heads(request, context);
    if (UserReplies.needsNoCut(sights, reply, HeadResult.ERROR_FIELD_NUMBER)) {
      return reply;
    }
    HeadsResponse whole = UserReplies.parse(reply, HeadsResponse.getDefaultInstance(), context);
    SightedPages pages = pagesAfter(request.getStore(), whole.getSessionToken(), context);
    HeadsResponse.Builder cut = HeadsResponse.newBuilder();
    for (int place = 0; place < sights.size(); place++) {
      HeadResult result = whole.getResults(place);
      HeadResult.Builder told = cut.addResultsBuilder();
      try {
        if (result.hasError()) {
          told.setError(UserErrors.cut(result.getError()));
        } else {
          told.setHead(pages.cut(result.getHead(), sights.get(place)));
        }
      } catch (FailureException | IOException e) {
        told.setError(UserErrors.toItemError(e));
      }
    }
    return Reply.of(cut.setSessionToken(pages.token()).build(), context);
  }

  public Reply list(ListTimelinesRequest request, CallContext context) throws Exception {
    validator.validate(request);
    return gate.list(
        request.getStore(),
        request.getPrefixList(),
        context,
        (prefix, sight) -> {
          Reply reply =
              listing.list(request.toBuilder().clearPrefix().addAllPrefix(prefix).build(), context);
          if (sight.isWhole()) {
            return reply;
          }
          ListTimelinesResponse whole =
              UserReplies.parse(reply, ListTimelinesResponse.getDefaultInstance(), context);
          SightedPages pages = pagesAfter(request.getStore(), whole.getSessionToken(), context);
          ListTimelinesResponse.Builder cut = whole.toBuilder().clearHeads();
          for (TimelineHead head : whole.getHeadsList()) {
            cut.addHeads(pages.cut(head, sight));
          }
          return Reply.of(cut.setSessionToken(pages.token()).build(), context);
        });
  }

  public Reply latest(LatestRequest request, CallContext context) throws Exception {
    validator.validate(request);
    return gate.read(
        request.getStore(),
        request.getTimelinesList(),
        TIMELINES::index,
        context,
        sights -> latest(request, sights, context));
  }

  private Reply latest(LatestRequest request, List<Sight> sights, CallContext context)
      throws Exception {
    // First without content: the size of hidden entries must not decide what else fits the reply.
    boolean areWhole = Sight.areWhole(sights);
    Reply reply =
        many.latest(
            areWhole ? request : request.toBuilder().setProjection(SightedPages.IDS).build(),
            context);
    if (UserReplies.needsNoCut(sights, reply, LatestResult.ERROR_FIELD_NUMBER)) {
      return reply;
    }
    LatestResponse whole = UserReplies.parse(reply, LatestResponse.getDefaultInstance(), context);
    if (!areWhole) {
      whole = withContent(request, whole, sights, context);
    }
    SightedPages pages = pagesAfter(request.getStore(), whole.getSessionToken(), context);
    LatestResponse.Builder cut = LatestResponse.newBuilder();
    long bytesLeft = ManyTimelineReads.roomForEntries(sights.size());
    for (int place = 0; place < sights.size(); place++) {
      LatestResult result = whole.getResults(place);
      try {
        result = cut(result, request, place, sights.get(place), bytesLeft > 0 ? pages : null);
      } catch (FailureException | IOException e) {
        result = failed(UserErrors.toItemError(e));
      }
      bytesLeft -= result.getEntry().getSerializedSize();
      cut.addResults(
          place > 0 && bytesLeft < 0 && result.hasEntry() ? leftOut(result.getCoverage()) : result);
    }
    return Reply.of(cut.setSessionToken(pages.token()).build(), context);
  }

  /** Has the newest entries that are his and can only be followed by his, and no others. */
  private LatestResponse withContent(
      LatestRequest request, LatestResponse ids, List<Sight> sights, CallContext context)
      throws Exception {
    LatestResponse.Builder all = ids.toBuilder();
    LatestRequest.Builder ask =
        request.toBuilder().clearTimelines().setRead(SightedPages.following(ids.getSessionToken()));
    List<Integer> places = new ArrayList<>();
    for (int place = 0; place < sights.size(); place++) {
      Sight sight = sights.get(place);
      LatestResult result = ids.getResults(place);
      if (result.hasEntry() && sight.top() == Sight.OPEN && sight.shows(result.getEntry())) {
        places.add(place);
        ask.addTimelines(request.getTimelines(place));
      }
      all.getResultsBuilder(place).clearEntry();
    }
    if (!places.isEmpty()) {
      LatestResponse his =
          UserReplies.parse(
              many.latest(ask.build(), context), LatestResponse.getDefaultInstance(), context);
      for (int i = 0; i < places.size(); i++) {
        all.setResults(places.get(i), his.getResults(i));
      }
      all.setSessionToken(his.getSessionToken());
    }
    return all.build();
  }

  /**
   * @param pages null if the reply has no room for more entries
   */
  private static LatestResult cut(
      LatestResult whole,
      LatestRequest request,
      int place,
      Sight sight,
      @Nullable SightedPages pages)
      throws Exception {
    if (whole.hasError()) {
      return failed(UserErrors.cut(whole.getError()));
    }
    if (sight.isWhole() || !whole.getCoverage().getTimelineExists()) {
      return whole;
    }
    Coverage.Builder coverage = sight.cut(whole.getCoverage());
    Optional<Entry> entry =
        Optional.of(whole.getEntry()).filter(e -> whole.hasEntry() && sight.shows(e));
    if (entry.isEmpty() && coverage.getFirstRetainedSequenceId() <= coverage.getLastSequenceId()) {
      if (pages == null) {
        return leftOut(coverage.build());
      }
      entry = pages.newest(request.getTimelines(place), sight, request.getProjection(), true);
    }
    LatestResult.Builder cut = LatestResult.newBuilder();
    entry.ifPresent(cut::setEntry);
    // That read was later than the first.
    long last =
        Math.max(
            coverage.getLastSequenceId(), entry.map(Entry::getSequenceId).orElse(Long.MIN_VALUE));
    return cut.setCoverage(
            coverage
                .setStatus(PageReader.status(entry.isEmpty(), false))
                .setLastSequenceId(last)
                .setNextSequenceId(last + 1)
                .setHasMore(false))
        .build();
  }

  private static LatestResult leftOut(Coverage coverage) {
    return LatestResult.newBuilder().setCoverage(ManyTimelineReads.leftOut(coverage)).build();
  }

  private static LatestResult failed(ItemError error) {
    return LatestResult.newBuilder()
        .setCoverage(Coverage.newBuilder().setStatus(CoverageStatus.COVERAGE_STATUS_ERROR))
        .setError(error)
        .build();
  }

  private SightedPages pagesAfter(String store, ByteString sessionToken, CallContext context) {
    return SightedPages.after(reads, gate.store(store, context), sessionToken, context);
  }
}
