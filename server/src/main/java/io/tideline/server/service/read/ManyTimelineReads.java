package io.tideline.server.service.read;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.prefetch.Prefetch;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.HeadResult;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.HeadsResponse;
import io.tideline.proto.v1.LatestRequest;
import io.tideline.proto.v1.LatestResponse;
import io.tideline.proto.v1.LatestResult;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.command.MessageRows;
import io.tideline.server.projection.Projector;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.ReplyBuffer;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.RemoteRead;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.TimelineValidator;
import io.tideline.server.slowlog.CallWatch;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The reads of TimelineService about the newest state of many timelines. */
public final class ManyTimelineReads {

  private static final FieldPath TIMELINES = FieldPath.of("timelines");

  /** Memory a timeline's head or coverage takes in a reply, identifier aside. */
  private static final int HEAD_BYTES = 128;

  private final Stores stores;
  private final Forwarding forwarding;
  private final TimelineValidator validator;

  public ManyTimelineReads(Stores stores, Forwarding forwarding, TimelineValidator validator) {
    this.stores = stores;
    this.forwarding = forwarding;
    this.validator = validator;
  }

  public Reply heads(HeadsRequest request, CallContext context) throws Exception {
    validator.validate(request);
    StoreDescriptor store = stores.require(request.getStore(), context);
    List<byte[]> keys = ManyTimelines.encode(TIMELINES, request.getTimelinesList(), store);
    context.reserve((long) HEAD_BYTES * keys.size());
    try (ManyTimelines many =
        ManyTimelines.open(stores, forwarding, store, keys, request.getRead(), context)) {
      List<HeadResult> results =
          many.answers(
              new RemoteRead<>(
                  TimelineServiceGrpc.getHeadsMethod(),
                  HeadsResponse.parser(),
                  places ->
                      request.toBuilder()
                          .clearTimelines()
                          .addAllTimelines(places.stream().map(request::getTimelines).toList())
                          .build(),
                  there -> {
                    many.note(there.getSessionToken());
                    return there.getResultsList();
                  },
                  HeadResult::hasError),
              (view, place) -> view.bounds(many.key(place)),
              (view, place, _) -> {
                TimelineFacts facts = TimelineFacts.read(view, many.key(place), store);
                return HeadResult.newBuilder()
                    .setHead(facts.toProto(request.getTimelines(place)))
                    .build();
              },
              failure ->
                  HeadResult.newBuilder().setError(ErrorMapper.toItemError(failure)).build());
      return Reply.of(
          HeadsResponse.newBuilder().addAllResults(results).setSessionToken(many.token()).build(),
          context);
    }
  }

  /**
   * Room for the entries of one reply. Latest has no byte limit in the contract: once an entry does
   * not fit any more, it and all others are left out without being read, and their timelines say
   * MORE, to be read with another call. The first always fits, so that a caller that goes on ends;
   * unless another node asks, which gives its answers the room that it has.
   *
   * <p>Threading: for the threads of the call, which read its partitions at once.
   */
  private static final class Room {
    private long bytesLeft;
    private boolean begun;
    private boolean full;

    Room(long bytes, int entryBytesMax) {
      bytesLeft = Math.min(bytes, entryBytesMax);
      begun = entryBytesMax != PeerCalls.NO_LIMIT;
      full = bytesLeft <= 0;
    }

    synchronized boolean isFull() {
      return full;
    }

    synchronized void fill() {
      full = true;
    }

    synchronized boolean take(long bytes) {
      full |= begun && bytes > bytesLeft;
      if (!full) {
        begun = true;
        bytesLeft -= bytes;
      }
      return !full;
    }

    synchronized long bytesLeft() {
      return full ? 0 : Math.max(0, bytesLeft);
    }

    /** What another node may answer with, if it is the only one that is asked. */
    synchronized int forOne() {
      return begun ? (int) bytesLeft() : PeerCalls.NO_LIMIT;
    }
  }

  /** Bytes that the entries of a Latest about so many timelines may have. */
  public static long roomForEntries(int count) {
    return Limits.REPLY_BYTES_MAX
        - Limits.REPLY_OVERHEAD_BYTES
        - (long) Limits.RESULT_BYTES * count;
  }

  public Reply latest(LatestRequest request, CallContext context) throws Exception {
    validator.validate(request);
    StoreDescriptor store = stores.require(request.getStore(), context);
    List<byte[]> keys = ManyTimelines.encode(TIMELINES, request.getTimelinesList(), store);
    try (ManyTimelines many =
        ManyTimelines.open(stores, forwarding, store, keys, request.getRead(), context)) {
      return new Latest(request, many, forwarding, context).run();
    }
  }

  /** One call: the room and the results by place. */
  private static final class Latest {
    private final LatestRequest request;
    private final ManyTimelines many;
    private final Forwarding forwarding;
    private final CallContext context;
    private final Room room;
    private final @Nullable ReplyBuffer[] results;

    /** One for each partition: each is read by one thread. */
    private final Map<ReadView, RowDecoder> decoders = new ConcurrentHashMap<>();

    /** Places whose entry another node has left out. */
    private final Set<Integer> leftOut = ConcurrentHashMap.newKeySet();

    Latest(LatestRequest request, ManyTimelines many, Forwarding forwarding, CallContext context) {
      this.request = request;
      this.many = many;
      this.forwarding = forwarding;
      this.context = context;
      int count = request.getTimelinesCount();
      this.results = new ReplyBuffer[count];
      this.room = new Room(roomForEntries(count), context.entryBytesMax());
    }

    Reply run() throws InterruptedException {
      many.forEachTimeline(this::prefetch, this::read);
      // Its views: they keep memory that writers need, and other nodes may take long.
      many.close();
      readElsewhere();
      many.requireAnyRead();
      ReplyBuffer reply = new ReplyBuffer(context);
      for (int place = 0; place < results.length; place++) {
        Failure failure = many.failure(place);
        ReplyBuffer result = results[place];
        if (failure != null || result == null) {
          reply.message(
              LatestResponse.RESULTS_FIELD_NUMBER,
              failed(Objects.requireNonNull(failure, "neither read nor failed")));
        } else {
          reply.nested(LatestResponse.RESULTS_FIELD_NUMBER, result);
        }
      }
      reply.append(LatestResponse.newBuilder().setSessionToken(many.token()).build());
      return reply.toReply();
    }

    private void prefetch(ReadView view, int place) throws IOException {
      byte[] key = many.key(place);
      if (view.bounds(key).isPresent() && !room.isFull()) {
        Prefetch.rows(view.scan(key, Long.MIN_VALUE, Long.MAX_VALUE, Direction.BACKWARD), 1);
      }
    }

    private void read(ReadView view, int place, Pace pace)
        throws IOException, InterruptedException {
      TimelineFacts facts = TimelineFacts.read(view, many.key(place), many.store());
      ReplyBuffer result = new ReplyBuffer(context);
      RowDecoder decoder = decoders.computeIfAbsent(view, opened -> new RowDecoder(context));
      latest(view, many.key(place), facts, request.getProjection(), decoder, pace, room, result);
      results[place] = result;
    }

    /**
     * Asks all other nodes at once for what fits their shares, and then, one after the other, for
     * larger entries as long as there is room.
     */
    private void readElsewhere() throws InterruptedException {
      Collection<ManyTimelines.Part> parts = many.elsewhere();
      if (parts.size() <= 1) {
        many.forEachElsewhere((partition, places) -> ask(partition, places, room.forOne()));
        return;
      }
      int share = many.shareOf(room.bytesLeft());
      many.forEachElsewhere((partition, places) -> ask(partition, places, share));
      for (ManyTimelines.Part part : parts) {
        List<Integer> larger = part.places().stream().filter(leftOut::contains).toList();
        if (!larger.isEmpty() && !room.isFull()) {
          leftOut.removeAll(larger);
          many.readAgain(
              new ManyTimelines.Part(part.partition(), larger),
              (partition, places) -> ask(partition, places, room.forOne()));
          if (!Collections.disjoint(leftOut, larger)) {
            room.fill();
          }
        }
      }
    }

    private void ask(PartitionDescriptor partition, List<Integer> places, int entryBytesMax)
        throws Exception {
      LatestRequest.Builder part = request.toBuilder().clearTimelines();
      places.forEach(place -> part.addTimelines(request.getTimelines(place)));
      LatestResponse there =
          forwarding.read(
              partition,
              TimelineServiceGrpc.getLatestMethod(),
              part.build(),
              LatestResponse.parser(),
              context,
              entryBytesMax);
      Forwarding.requireCount(places.size(), there.getResultsCount());
      many.note(there.getSessionToken());
      for (int i = 0; i < places.size(); i++) {
        int place = places.get(i);
        LatestResult result = there.getResults(i);
        if (result.hasError()) {
          many.fail(place, ErrorMapper.fromItemError(result.getError()));
          continue;
        }
        if (!result.hasEntry() && result.getCoverage().getHasMore()) {
          leftOut.add(place);
        }
        ReplyBuffer known = new ReplyBuffer(context);
        known.append(
            !result.hasEntry() || room.take(result.getEntry().getSerializedSize())
                ? result
                : LatestResult.newBuilder().setCoverage(leftOut(result.getCoverage())).build());
        results[place] = known;
      }
    }
  }

  private static LatestResult failed(Failure failure) {
    return LatestResult.newBuilder()
        .setCoverage(Coverage.newBuilder().setStatus(CoverageStatus.COVERAGE_STATUS_ERROR).build())
        .setError(ErrorMapper.toItemError(failure))
        .build();
  }

  private static void latest(
      ReadView view,
      byte[] key,
      TimelineFacts facts,
      Projection projection,
      RowDecoder decoder,
      Pace pace,
      Room room,
      ReplyBuffer result)
      throws IOException, InterruptedException {
    boolean found = false;
    boolean fits = true;
    if (!facts.isEmpty()) {
      fits = !room.isFull();
      if (fits) {
        boolean isChange;
        try (RowCursor rows = view.scan(key, Long.MIN_VALUE, Long.MAX_VALUE, Direction.BACKWARD)) {
          found = rows.next();
          isChange = found && rows.kind() == StoredEntry.KIND_CHANGE;
          fits = !found || isChange || take(rows, projection, decoder, pace, room, result);
        }
        if (isChange) { // Only then, because this cursor also reads the timeline's index.
          try (RowCursor rows =
              MessageRows.scan(view, key, Long.MIN_VALUE, Long.MAX_VALUE, Direction.BACKWARD)
                  .pacedBy(pace::passRow)) {
            found = rows.next();
            fits = !found || take(rows, projection, decoder, pace, room, result);
          }
        }
        CallWatch.current().rowsReturned(found && fits ? 1 : 0);
      }
    }
    boolean trimmed =
        fits
            && !found
            && facts.hasGone(TimelineReads.firstIdOf(facts.mode()), Limits.SEQUENCE_ID_ABOVE_ALL);
    CoverageStatus status = PageReader.status(trimmed, false);
    Coverage coverage = PageReader.of(facts, status, facts.lastSequenceId() + 1, false);
    result.append(
        LatestResult.newBuilder().setCoverage(fits ? coverage : leftOut(coverage)).build());
  }

  /** Adds the entry if there is room for it. */
  private static boolean take(
      RowCursor rows,
      Projection projection,
      RowDecoder decoder,
      Pace pace,
      Room room,
      ReplyBuffer result)
      throws IOException, InterruptedException {
    if (Projector.isAll(projection)) {
      boolean fits = room.take(ReplyBuffer.entrySize(rows));
      if (fits) {
        result.entry(LatestResult.ENTRY_FIELD_NUMBER, rows);
      }
      return fits;
    }
    Entry entry = Projector.apply(projection, decoder.decode(rows, pace));
    boolean fits = room.take(entry.getSerializedSize());
    if (fits) {
      result.message(LatestResult.ENTRY_FIELD_NUMBER, entry);
    }
    return fits;
  }

  /** What is said of a timeline whose newest entry did not fit. */
  public static Coverage leftOut(Coverage coverage) {
    return coverage.toBuilder()
        .setStatus(CoverageStatus.COVERAGE_STATUS_MORE)
        .setNextSequenceId(coverage.getLastSequenceId())
        .setHasMore(true)
        .build();
  }
}
