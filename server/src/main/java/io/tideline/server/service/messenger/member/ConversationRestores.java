package io.tideline.server.service.messenger.member;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DELIVERY_BACKLOG;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TIMELINE_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.ErasureSettings;
import io.tideline.proto.internal.v1.ReadRosterRequest;
import io.tideline.proto.v1.RestoreConversationRequest;
import io.tideline.proto.v1.RestoreConversationRequest.Step;
import io.tideline.proto.v1.RestoreConversationResponse;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.Changed;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.Stores;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/** HistoryService.RestoreConversation. Holds no state. */
public final class ConversationRestores {

  private static final long RETRY_MILLIS = 200;

  private final Catalog catalog;
  private final Stores stores;
  private final Rosters rosters;
  private final LongFunction<CompletableFuture<WriteOutcome<Changed>>> noteRestored;

  /**
   * @param noteRestored tells the catalog, by the store's id
   */
  public ConversationRestores(
      Catalog catalog,
      Stores stores,
      Rosters rosters,
      LongFunction<CompletableFuture<WriteOutcome<Changed>>> noteRestored) {
    this.catalog = catalog;
    this.stores = stores;
    this.rosters = rosters;
    this.noteRestored = noteRestored;
  }

  public Reply step(RestoreConversationRequest request, CallContext context) throws Exception {
    Check.required(
        request.getStep() != Step.UNRECOGNIZED,
        FieldPath.of("step"),
        "name one that this node knows");
    StoreDescriptor store = stores.requireDelivery(request.getStore(), context).conversations();
    Conversation conversation = Conversation.of(store, request.getTimeline());
    ConversationOutcome outcome =
        conversation
            .write(stores, ConversationWrite.newBuilder().setRestore(request.getStep()), context)
            .outcome();
    if (request.getStep() == Step.STEP_FREEZE && !outcome.getCleared()) {
      // After the freeze, for any later erasure waits for its end.
      requireNoErasureSince(request.getPreparedTimeMs(), conversation);
    } else if (request.getStep() == Step.STEP_FINISH && !outcome.getOnlyThawed()) {
      var _ = context.awaitApplied(noteRestored.apply(store.storeId()));
    }
    return Reply.of(
        RestoreConversationResponse.newBuilder()
            .setCleared(outcome.getCleared())
            .setFrozen(
                request.getStep() == Step.STEP_UNSPECIFIED && isFrozen(conversation, context))
            .build());
  }

  private boolean isFrozen(Conversation conversation, CallContext context) throws Exception {
    ReadRosterRequest request =
        ReadRosterRequest.newBuilder()
            .setStore(conversation.store().name())
            .setConversation(ByteString.copyFrom(conversation.key()))
            .setLimit(1)
            .build();
    return rosters.read(request, context).getState().hasRestoring();
  }

  private void requireNoErasureSince(long timeMillis, Conversation conversation) {
    stores.awaitCurrent();
    ErasureSettings erasures = catalog.image().erasures().settings();
    if (erasures.getLastTimeMs() >= timeMillis
        || erasures.getCleanupsList().stream()
            .anyMatch(open -> open.getConversationStoreId() == conversation.store().storeId())) {
      throw conversation.refuse(
          Failure.of(
                  ERROR_REASON_CONDITION_FAILED,
                  "an erasure is under way, or has followed prepared_time_ms; restore again when it has ended")
              .withField("prepared_time_ms")
              .withValue(Long.toString(timeMillis)));
    }
  }

  /** Of a status that only a step of a restore answers so. */
  static Failure refusal(ConversationOutcome.Status status) {
    return switch (status) {
      case UNDELIVERED ->
          Failure.of(
                  ERROR_REASON_DELIVERY_BACKLOG,
                  "the conversation's last changes wait for delivery; retry")
              .withRetryAfterMillis(RETRY_MILLIS);
      case NOT_RESTORING ->
          Failure.of(
                  ERROR_REASON_CONDITION_FAILED,
                  "step is STEP_CLEAR, but the conversation is not frozen")
              .withField("step");
      case TOO_MANY_RECORDS ->
          Failure.of(
                  ERROR_REASON_TOO_LARGE,
                  "the conversation has more than 32 MiB of members, cursors and message keys; restore its whole store")
              .withField("timeline")
              .withLimit("32 MiB");
      case NOT_A_MEMBER ->
          Failure.of(
                  ERROR_REASON_TIMELINE_NOT_FOUND,
                  "the conversation has never had a member, or was erased")
              .withField("timeline");
      default -> throw new IllegalArgumentException("no refusal of a restore: " + status);
    };
  }
}
