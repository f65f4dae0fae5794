package io.tideline.server.service.records;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Lists;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CommitCursorsResponse;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.CursorResult;
import io.tideline.proto.v1.SetCursorsRequest;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.CursorsResult;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Write;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.WriteScatter;
import io.tideline.server.service.validate.CursorValidator;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import java.util.ArrayList;
import java.util.List;

/** The writes of CursorService. */
public final class CursorWrites {

  private static final FieldPath CURSORS = FieldPath.of("cursors");

  private final Stores stores;

  public CursorWrites(Stores stores) {
    this.stores = stores;
  }

  public Reply commit(CommitCursorsRequest request, CallContext context) throws Exception {
    return planCommit(request, context).run();
  }

  public Write<Reply> planCommit(CommitCursorsRequest request, CallContext context) {
    CursorValidator.validate(request);
    StoreDescriptor store = stores.requireWritable(request.getStore(), context);
    long age = Math.max(0, request.getRetryAgeMs());
    return plan(
        store,
        request.getCursorsList(),
        (partition, moves) -> partition.write(new Command.CommitCursors(moves, age)),
        context);
  }

  public Reply set(SetCursorsRequest request, CallContext context) throws Exception {
    return planSet(request, context).run();
  }

  public Write<Reply> planSet(SetCursorsRequest request, CallContext context) {
    CursorValidator.validate(request);
    StoreDescriptor store = stores.requireWritable(request.getStore(), context);
    byte[] requestId = request.getRequestIdBytes().toByteArray();
    return plan(
        store,
        request.getCursorsList(),
        (partition, moves) -> partition.write(new Command.SetCursors(moves, requestId)),
        context);
  }

  private Write<Reply> plan(
      StoreDescriptor store,
      List<Cursor> cursors,
      WriteScatter.Writer<Command.CursorMove, CursorsResult> writer,
      CallContext context) {
    context.reserve((long) CursorCalls.CURSOR_BYTES * cursors.size());
    List<Command.CursorMove> moves = new ArrayList<>(cursors.size());
    for (Cursor cursor : cursors) {
      FieldPath path = CURSORS.index(moves.size());
      byte[] key =
          Identifiers.encode(
              path.field("timeline"), cursor.hasTimeline(), cursor.getTimeline(), store.schema());
      TimelineValidator.validatePosition(
          path.field("sequence_id"), cursor.getSequenceId(), store.options().getSequenceMode());
      moves.add(
          new Command.CursorMove(key, cursor.getReader().getBytes(UTF_8), cursor.getSequenceId()));
    }
    List<byte[]> keys = Lists.transform(moves, Command.CursorMove::timeline);
    ManyTimelines.requireRoom(CURSORS, keys);
    WriteScatter<Command.CursorMove> scatter = new WriteScatter<>(stores, context);
    moves.forEach(move -> scatter.add(store, move.timeline(), move));
    Write<WriteScatter.Answer<CursorResult>> write =
        scatter.planAnswer(
            writer,
            (moved, index, place) ->
                result(moved.results().get(index), place, cursors.get(place), store),
            error -> CursorResult.newBuilder().setError(error).build());
    return write.map(
        answer ->
            Reply.of(
                CommitCursorsResponse.newBuilder()
                    .addAllResults(answer.results())
                    .setSessionToken(answer.sessionToken())
                    .build()));
  }

  private static CursorResult result(
      CursorsResult.Move move, int place, Cursor asked, StoreDescriptor store) {
    return switch (move) {
      case CursorsResult.Stored stored ->
          CursorResult.newBuilder()
              .setCursor(
                  asked.toBuilder()
                      .setSequenceId(stored.sequenceId())
                      .setUpdateTimeMs(stored.updateTimeMillis()))
              .build();
      case CursorsResult.BeyondLast beyond ->
          beyond(beyond.lastSequenceId(), place, asked, store.name());
    };
  }

  /** Of a cursor that was to be moved beyond the last id. */
  public static CursorResult beyond(long last, int place, Cursor asked, String store) {
    FieldPath path = CURSORS.index(place).field("sequence_id");
    return CursorCalls.failed(
        Failure.of(
                ERROR_REASON_OUT_OF_RANGE,
                path
                    + " is "
                    + asked.getSequenceId()
                    + ", beyond the timeline's last id "
                    + last
                    + "; commit at most that id")
            .withField(path.toString())
            .withValue(Long.toString(asked.getSequenceId()))
            .withLimit("at most " + last)
            .withStore(store)
            .withTimeline(asked.getTimeline()));
  }
}
