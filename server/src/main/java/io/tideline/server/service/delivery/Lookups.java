package io.tideline.server.service.delivery;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_META_NOT_FOUND;

import com.google.protobuf.Message;
import io.tideline.proto.internal.v1.InspectRequest;
import io.tideline.proto.internal.v1.InspectResponse;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.GetMetaRequest;
import io.tideline.proto.v1.GetMetaResponse;
import io.tideline.proto.v1.HeadResult;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.HeadsResponse;
import io.tideline.proto.v1.ListCursorsRequest;
import io.tideline.proto.v1.ListCursorsResponse;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.ObjectSize;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.read.ManyTimelineReads;
import io.tideline.server.service.read.TimelineReads;
import io.tideline.server.service.records.CursorCalls;
import io.tideline.server.service.records.MetaCalls;
import io.tideline.server.service.repair.Inspections;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;

/**
 * The reads of one check. Their handlers pass them on to the nodes that have the partitions.
 *
 * <p>Each read gets half of the time that is left, so a partition that hangs leaves time for the
 * other steps and for the answer.
 */
final class Lookups {

  static final Projection IDS_ONLY = Projection.newBuilder().setIdsOnly(true).build();

  record Handlers(
      TimelineReads reads,
      ManyTimelineReads heads,
      MetaCalls metas,
      CursorCalls cursors,
      Inspections inspections) {}

  /** A partition could not be read. That ends a step, but not the call. */
  static final class Unanswered extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient Failure failure;

    private Unanswered(Failure failure) {
      super(failure.message());
      this.failure = failure;
    }

    Failure failure() {
      return failure;
    }
  }

  private final Handlers handlers;
  private final CallContext context;

  Lookups(Handlers handlers, CallContext context) {
    this.handlers = handlers;
    this.context = context;
  }

  TimelineHead head(String store, TimelineId timeline) throws Exception {
    HeadsRequest request = HeadsRequest.newBuilder().setStore(store).addTimelines(timeline).build();
    HeadResult result =
        read(handlers.heads()::heads, request, HeadsResponse.getDefaultInstance()).getResults(0);
    if (result.hasError()) {
      throw unanswered(ErrorMapper.fromItemError(result.getError()));
    }
    return result.getHead();
  }

  ScanResponse scan(ScanRequest.Builder request) throws Exception {
    return read(handlers.reads()::scan, request.build(), ScanResponse.getDefaultInstance());
  }

  /**
   * The entry of this id without its fields, if there is one; the coverage says TRIMMED if it is
   * gone.
   */
  ScanResponse entry(String store, TimelineId timeline, long id) throws Exception {
    return scan(
        ScanRequest.newBuilder()
            .setStore(store)
            .setTimeline(timeline)
            .setFromSequenceId(id)
            .setToSequenceId(id + 1)
            .setProjection(IDS_ONLY));
  }

  InspectResponse inspect(InspectRequest request) throws Exception {
    return read(handlers.inspections()::inspect, request, InspectResponse.getDefaultInstance());
  }

  Optional<Meta> meta(GetMetaRequest request) throws Exception {
    try {
      return Optional.of(
          read(handlers.metas()::get, request, GetMetaResponse.getDefaultInstance()).getMeta());
    } catch (FailureException refused) {
      if (refused.failure().reason() != ERROR_REASON_META_NOT_FOUND) {
        throw refused;
      }
      return Optional.empty();
    }
  }

  /** A timeline's cursors in the order of their readers, from this one on. */
  List<Cursor> cursors(String store, TimelineId timeline, String fromReader, int limit)
      throws Exception {
    ListCursorsRequest request =
        ListCursorsRequest.newBuilder()
            .setStore(store)
            .setTimeline(timeline)
            .setPageToken(CursorCalls.token(fromReader))
            .setLimit(limit)
            .build();
    return read(handlers.cursors()::list, request, ListCursorsResponse.getDefaultInstance())
        .getCursorsList();
  }

  private <Q, R extends Message> R read(Handler<Q> handler, Q request, R prototype)
      throws Exception {
    context.refuseIfOver();
    try (CallContext.Part part = context.part(context.millisLeft() / 2)) {
      part.context().mayTakeLong();
      Reply reply = Handler.repeat(handler, request, part.context());
      context.reserve(
          ObjectSize.of(prototype.getDescriptorForType()).measure(reply.bytes(), reply.size()));
      @SuppressWarnings("unchecked")
      R parsed = (R) prototype.getParserForType().parseFrom(reply.bytes(), 0, reply.size());
      return parsed;
    } catch (FailureException refused) {
      throw unanswered(refused.failure());
    } catch (IOException | ExecutionException failed) {
      throw unanswered(CallErrors.toFailure(failed));
    }
  }

  /** Throws a failure that is not the partition's: it ends the call. */
  private static Unanswered unanswered(Failure failure) {
    return switch (ErrorMapper.code(failure.reason())) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, DATA_LOSS -> new Unanswered(failure);
      default -> throw failure.toException();
    };
  }
}
