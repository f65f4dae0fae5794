package io.tideline.client;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.DeleteResponse;
import io.tideline.proto.v1.DeleteTimelineRequest;
import io.tideline.proto.v1.DeleteTimelineResponse;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.RecallResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.UpdateRequest;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The calls that change or remove what a timeline has; {@link TidelineClient} offers them. */
final class EntryEdits {

  private final Caller caller;
  private final MessageKeys requestIds;
  private final CallSettings settings;

  EntryEdits(Caller caller, MessageKeys requestIds, CallSettings settings) {
    this.caller = caller;
    this.requestIds = requestIds;
    this.settings = settings;
  }

  CompletableFuture<EntryUpdateResult> update(
      TimelineKey timeline, long sequenceId, EntryUpdate update) {
    UpdateRequest.Builder request =
        UpdateRequest.newBuilder()
            .setStore(timeline.store())
            .setTimeline(WireValues.toWire(timeline.identifier()))
            .setSequenceId(sequenceId)
            .setAnnounce(update.announce())
            .setRequestId(update.fields().requestIdOr(requestIds));
    if (update.needsOperations()) {
      request.putAllOperations(WireOperations.toWire(update.fields()));
    } else {
      request.addAllRemoveFields(update.removeFields());
      request.putAllSetFields(WireValues.toWire(update.fields().set()).getFieldsMap());
    }
    update.condition().ifPresent(filter -> request.setCondition(WireValues.toWire(filter)));
    update.expectedRevision().ifPresent(request::setExpectedRevision);
    UpdateRequest built = request.build();
    return caller.call(
        TimelineServiceGrpc.getUpdateMethod(),
        () -> built,
        WriteKind.REPEATABLE,
        timeline.store(),
        timeline,
        settings,
        response -> {
          settings.saw(response.getSessionToken());
          return new EntryUpdateResult(
              response.getRevision(),
              change(response.getChangeSequenceId()),
              WireValues.fromWire(response.getValues()),
              response.getDuplicate());
        },
        failure -> failure);
  }

  CompletableFuture<Removal> recall(
      TimelineKey timeline, long sequenceId, boolean announce, List<String> keepFields) {
    return call(
        TimelineServiceGrpc.getRecallMethod(),
        RecallRequest.newBuilder()
            .setStore(timeline.store())
            .setTimeline(WireValues.toWire(timeline.identifier()))
            .setSequenceId(sequenceId)
            .setAnnounce(announce)
            .addAllKeepFields(keepFields)
            .setRequestId(requestIds.next())
            .build(),
        WriteKind.REPEATABLE,
        timeline,
        RecallResponse::getSessionToken,
        response ->
            new Removal(
                response.getChanged(),
                change(response.getChangeSequenceId()),
                OptionalLong.empty()));
  }

  CompletableFuture<Removal> delete(TimelineKey timeline, long sequenceId, boolean announce) {
    return call(
        TimelineServiceGrpc.getDeleteMethod(),
        DeleteRequest.newBuilder()
            .setStore(timeline.store())
            .setTimeline(WireValues.toWire(timeline.identifier()))
            .setSequenceId(sequenceId)
            .setAnnounce(announce)
            .setRequestId(requestIds.next())
            .build(),
        WriteKind.REPEATABLE,
        timeline,
        DeleteResponse::getSessionToken,
        response ->
            new Removal(
                response.getChanged(),
                change(response.getChangeSequenceId()),
                OptionalLong.empty()));
  }

  CompletableFuture<Removal> deleteTimeline(TimelineKey timeline) {
    return call(
        TimelineServiceGrpc.getDeleteTimelineMethod(),
        DeleteTimelineRequest.newBuilder()
            .setStore(timeline.store())
            .setTimeline(WireValues.toWire(timeline.identifier()))
            .build(),
        WriteKind.SINGLE,
        timeline,
        DeleteTimelineResponse::getSessionToken,
        response ->
            new Removal(
                response.getChanged(),
                OptionalLong.empty(),
                OptionalLong.of(response.getLastSequenceId())));
  }

  private <Q, A, R> CompletableFuture<R> call(
      MethodDescriptor<Q, A> method,
      Q request,
      WriteKind kind,
      TimelineKey timeline,
      Function<A, ByteString> token,
      Function<A, R> result) {
    return Futures.map(
        caller.call(method, request, kind, timeline.store(), timeline, settings),
        response -> {
          settings.saw(token.apply(response));
          return result.apply(response);
        });
  }

  private static OptionalLong change(long sequenceId) {
    return sequenceId == 0 ? OptionalLong.empty() : OptionalLong.of(sequenceId);
  }
}
