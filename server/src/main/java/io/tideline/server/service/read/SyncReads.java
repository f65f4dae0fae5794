package io.tideline.server.service.read;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;

import io.tideline.lsm.ReadView;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.prefetch.Prefetch;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.ReadConsistency;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.SyncResponse;
import io.tideline.proto.v1.SyncResult;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.ReplyBuffer;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * TimelineService.Sync: what is new in many timelines since the positions of one device.
 *
 * <p>First the heads of all timelines are read, which answers those without news. Those with news
 * are then read freshest first until the budget of entries and bytes is used up; the rest say MORE
 * without entries. The freshest timeline always gets an entry, so that a caller that reads on ends.
 * A Sync of one timeline that is here is a {@link SingleSync}.
 */
public final class SyncReads {

  private static final FieldPath POSITIONS = FieldPath.of("positions");

  /** Has a caller told other coverages than were read, where a reply has nothing else. */
  public interface CoverageCut {
    /** Leaves every reply as it was read. */
    CoverageCut NONE = (_, _) -> null;

    /** Null if it takes more than that to answer for the timeline at this place. */
    @Nullable Coverage of(int place, Coverage read);
  }

  /**
   * @param isCut whether all its coverages are those of the {@link CoverageCut}; else none is
   */
  public record Answer(Reply reply, boolean isCut) {}

  /**
   * What was read of one timeline.
   *
   * @param entries an encoded {@link SyncResult} without its other fields
   * @param failure null if the timeline could be read
   */
  public record Result(ReplyBuffer entries, Coverage coverage, @Nullable Failure failure) {}

  private final Stores stores;
  private final Forwarding forwarding;
  private final TimelineValidator validator;

  public SyncReads(Stores stores, Forwarding forwarding, TimelineValidator validator) {
    this.stores = stores;
    this.forwarding = forwarding;
    this.validator = validator;
  }

  public Reply sync(SyncRequest request, CallContext context) throws Exception {
    validator.validate(request);
    StoreDescriptor store = stores.require(request.getStore(), context);
    // A session may read an older state than the one that its position is from.
    boolean rewinds =
        !context.isForwarded()
            && request.getRead().getConsistency() != ReadConsistency.READ_CONSISTENCY_SESSION;
    return read(request, store, CoverageCut.NONE, rewinds, context).reply();
  }

  /**
   * Reads on in a store that may have been dropped meanwhile: positions in it mean nothing in
   * another one of its name.
   */
  public Reply readOn(SyncRequest request, long storeId, CallContext context) throws Exception {
    StoreDescriptor store = requireSame(stores.require(request.getStore(), context), storeId);
    return read(request, store, CoverageCut.NONE, context).reply();
  }

  /** Refuses another store than that which a reader began with. */
  public static StoreDescriptor requireSame(StoreDescriptor store, long storeId) {
    if (store.storeId() != storeId) {
      throw Failure.of(
              ERROR_REASON_STORE_NOT_FOUND,
              "the store was dropped, and a new one has its name; read it from the beginning")
          .withStore(store.name())
          .toException();
    }
    return store;
  }

  /** Answers a valid request. */
  public Answer read(
      SyncRequest request, StoreDescriptor store, CoverageCut cut, CallContext context)
      throws Exception {
    return read(request, store, cut, false, context);
  }

  /**
   * @param rewinds whether {@link StalePositions} go back to the first entry
   */
  private Answer read(
      SyncRequest request,
      StoreDescriptor store,
      CoverageCut cut,
      boolean rewinds,
      CallContext context)
      throws Exception {
    List<byte[]> keys = encode(POSITIONS, request.getPositionsList(), store);
    if (keys.size() == 1 && forwarding.hasReplica(store.partitionOf(keys.getFirst()))) {
      return new SingleSync(request, store, keys.getFirst(), context).answer(stores, cut, rewinds);
    }
    try (ManyTimelines many =
        ManyTimelines.open(stores, forwarding, store, keys, request.getRead(), context)) {
      return new Run(
              request, many, new SyncElsewhere(forwarding, request, context), rewinds, context)
          .run(cut);
    }
  }

  /**
   * Reads one timeline without composing a reply. Null if it has no replica here.
   *
   * @param request valid, but its only position need not name the timeline
   */
  public @Nullable Result readHere(
      SyncRequest request, StoreDescriptor store, byte[] key, CallContext context)
      throws InterruptedException {
    return forwarding.hasReplica(store.partitionOf(key))
        ? new SingleSync(request, store, key, context).read(stores)
        : null;
  }

  /** As {@link #readHere}, in a view of the timeline's partition that the caller has. */
  public Result readIn(
      ReadView view, SyncRequest request, StoreDescriptor store, byte[] key, CallContext context)
      throws InterruptedException {
    context.watch().usesTimeline(store.storeId(), key);
    return new SingleSync(request, store, key, context).read(view);
  }

  /** The encoded timelines of positions that fit the store; a wrong one refuses the whole call. */
  public static List<byte[]> encode(
      FieldPath positions, List<SyncPosition> given, StoreDescriptor store) {
    SequenceMode mode = store.options().getSequenceMode();
    List<byte[]> keys = new ArrayList<>(given.size());
    for (int i = 0; i < given.size(); i++) {
      SyncPosition position = given.get(i);
      FieldPath path = positions.index(i);
      keys.add(
          Identifiers.encode(
              path.field("timeline"),
              position.hasTimeline(),
              position.getTimeline(),
              store.schema()));
      TimelineValidator.validatePosition(
          path.field("after_sequence_id"), position.getAfterSequenceId(), mode);
    }
    ManyTimelines.requireRoom(positions, keys);
    return keys;
  }

  /** The id after which a reader wants to read, one before all of them if he has none. */
  public static long afterOf(SyncPosition position, SequenceMode mode) {
    return position.hasAfterSequenceId()
        ? position.getAfterSequenceId()
        : TimelineReads.firstIdOf(mode) - 1;
  }

  public static int entriesMax(SyncRequest request) {
    return request.hasLimit() ? request.getLimit() : Limits.SYNC_ENTRIES_DEFAULT;
  }

  public static int entriesPerTimeline(SyncRequest request) {
    return request.hasLimitPerTimeline()
        ? request.getLimitPerTimeline()
        : Limits.SYNC_ENTRIES_PER_TIMELINE_DEFAULT;
  }

  /**
   * Of all entries: at most what a reply has beside timelines, coverages or failures, and token.
   */
  public static long bytesMax(SyncRequest request) {
    return Math.min(
        TimelineReads.pageBytes(request.hasLimitBytes(), request.getLimitBytes()),
        Limits.REPLY_BYTES_MAX
            - Limits.REPLY_OVERHEAD_BYTES
            - request.getSerializedSize()
            - (long) Limits.RESULT_BYTES * request.getPositionsCount());
  }

  static SyncResult failedResult(SyncPosition position, Failure failure) {
    return SyncResult.newBuilder()
        .setTimeline(position.getTimeline())
        .setCoverage(Coverage.newBuilder().setStatus(CoverageStatus.COVERAGE_STATUS_ERROR).build())
        .setError(ErrorMapper.toItemError(failure))
        .build();
  }

  /** One call: the results by place. */
  private static final class Run {
    private final SyncRequest request;
    private final ManyTimelines many;
    private final SyncElsewhere elsewhere;
    private final CallContext context;
    private final @Nullable TimelineFacts[] facts;
    private final @Nullable ReplyBuffer[] results;

    /** Of the results that were read here: they have only their entries so far. */
    private final @Nullable Coverage[] coverages;

    private final SyncPages pages;

    private final boolean rewinds;

    Run(
        SyncRequest request,
        ManyTimelines many,
        SyncElsewhere elsewhere,
        boolean rewinds,
        CallContext context) {
      this.rewinds = rewinds;
      this.context = context;
      this.elsewhere = elsewhere;
      this.request = request;
      this.many = many;
      int count = request.getPositionsCount();
      this.facts = new TimelineFacts[count];
      this.results = new ReplyBuffer[count];
      this.coverages = new Coverage[count];
      this.pages = new SyncPages(request, context);
    }

    Answer run(CoverageCut cut) throws InterruptedException {
      // First, while no view is open: another node may take long to answer.
      elsewhere.ask(many, (int) pages.bytesLeft());
      many.forEachTimeline(
          (view, place) -> view.bounds(many.key(place)),
          (view, place, _) ->
              facts[place] = TimelineFacts.read(view, many.key(place), many.store()));
      try (Pace pace = new Pace(context)) {
        Prefetch.forEach(freshestFirst(), this::prefetch, place -> answer(place, pace));
      }
      boolean isCut = cutCoverages(cut);
      return new Answer(compose(), isCut);
    }

    private void prefetch(int place) throws IOException {
      TimelineFacts known = facts[place];
      if (known != null && !context.isOver()) {
        pages.prefetch(request.getPositions(place), known);
      }
    }

    private void answer(int place, Pace pace) throws InterruptedException {
      SyncElsewhere.Answer answer = elsewhere.answer(place);
      if (answer != null) {
        takeElsewhere(place, answer, pace);
        return;
      }
      try {
        read(place, pace);
      } catch (IOException damaged) {
        // Of one timeline: the device gets the others.
        many.fail(place, CallErrors.toFailure(damaged).withStore(many.store().name()));
      }
    }

    /** All or none. */
    private boolean cutCoverages(CoverageCut cut) {
      if (pages.hasAny()) {
        return false;
      }
      Coverage[] told = new Coverage[coverages.length];
      for (int place = 0; place < told.length; place++) {
        Coverage read = coverages[place];
        Coverage one = read == null ? null : cut.of(place, read);
        if (one == null) {
          return false;
        }
        told[place] = one;
      }
      System.arraycopy(told, 0, coverages, 0, told.length);
      return true;
    }

    /** Places that can be read, by the time of their newest entry, in request order within one. */
    private List<Integer> freshestFirst() {
      List<Integer> places = new ArrayList<>();
      for (int place = 0; place < facts.length; place++) {
        if (many.failure(place) == null) {
          places.add(place);
        }
      }
      places.sort(Comparator.comparingLong(this::lastAppendMillis).reversed());
      return places;
    }

    private long lastAppendMillis(int place) {
      SyncElsewhere.Answer answer = elsewhere.answer(place);
      if (answer != null) {
        return answer.lastAppendMillis();
      }
      TimelineFacts known = facts[place];
      TimelineHead head = known == null ? null : known.head();
      return head == null ? 0 : head.lastAppendMillis();
    }

    private void read(int place, Pace pace) throws IOException, InterruptedException {
      TimelineFacts known = facts[place];
      if (known == null) {
        throw new IllegalStateException("timeline " + place + " was neither read nor failed");
      }
      ReplyBuffer result = new ReplyBuffer(context);
      Coverage read = pages.read(request.getPositions(place), known, result, pace);
      coverages[place] = isStale(place, read) ? StalePositions.rewind(read) : read;
      results[place] = result;
    }

    private boolean isStale(int place, Coverage read) {
      long after = request.getPositions(place).getAfterSequenceId();
      return rewinds && StalePositions.isStale(after, read, many.store().options());
    }

    private void takeElsewhere(int place, SyncElsewhere.Answer answer, Pace pace) {
      SyncElsewhere.Answer known = answer;
      boolean isLeftOut =
          answer.result().getEntriesCount() == 0 && answer.result().getCoverage().getHasMore();
      if (isLeftOut && pages.hasRoom()) {
        // No turn is kept while another node is waited for.
        pace.close();
        known =
            elsewhere.askAgain(
                many,
                place,
                (int) Math.max(1, pages.bytesLeft()),
                pages.hasAny() ? (int) pages.bytesLeft() : PeerCalls.NO_LIMIT);
      }
      if (known != null) {
        take(place, known.result());
      }
    }

    /** As much of what another node has answered as the budget allows. */
    private void take(int place, SyncResult answered) {
      int count = pages.take(answered);
      ReplyBuffer result = new ReplyBuffer(context);
      long from =
          afterOf(request.getPositions(place), many.store().options().getSequenceMode()) + 1;
      Coverage read = answered.getCoverage();
      result.append(
          !answered.hasError() && isStale(place, read)
              ? answered.toBuilder().setCoverage(StalePositions.rewind(read)).build()
              : SyncElsewhere.firstEntries(answered, count, from));
      results[place] = result;
    }

    private Reply compose() {
      many.requireAnyRead();
      SyncResponse end = SyncResponse.newBuilder().setSessionToken(many.token()).build();
      ReplyBuffer reply = new ReplyBuffer(context);
      int size = end.getSerializedSize();
      for (int place = 0; place < results.length; place++) {
        ReplyBuffer result = results[place];
        Coverage coverage = coverages[place];
        if (result != null && coverage != null) {
          result.message(
              SyncResult.TIMELINE_FIELD_NUMBER, request.getPositions(place).getTimeline());
          result.message(SyncResult.COVERAGE_FIELD_NUMBER, coverage);
        }
        size += result == null ? 0 : result.nestedSizeMax();
      }
      reply.expect(size);
      for (int place = 0; place < results.length; place++) {
        Failure failure = many.failure(place);
        ReplyBuffer result = results[place];
        if (failure != null || result == null) {
          reply.message(SyncResponse.RESULTS_FIELD_NUMBER, failed(place, failure));
        } else {
          reply.nested(SyncResponse.RESULTS_FIELD_NUMBER, result);
        }
      }
      reply.append(end);
      return reply.toReply();
    }

    private SyncResult failed(int place, @Nullable Failure failure) {
      if (failure == null) {
        throw new IllegalStateException("timeline " + place + " has neither result nor failure");
      }
      return failedResult(request.getPositions(place), failure);
    }
  }
}
