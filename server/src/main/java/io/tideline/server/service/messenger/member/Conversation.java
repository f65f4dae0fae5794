package io.tideline.server.service.messenger.member;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_A_MEMBER;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.Hiding;
import io.tideline.proto.internal.v1.MemberPeriod;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.RouteHint;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.Command;
import io.tideline.server.command.delivery.MemberPeriods;
import io.tideline.server.command.delivery.MembershipRecords;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.SessionToken;
import io.tideline.server.service.call.Write;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.RequestIds;
import io.tideline.server.service.error.RestoreRefusal;
import io.tideline.server.service.read.MemberReader;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.write.RuleRefusals;
import io.tideline.server.service.write.TimelineWrites;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/** The conversation that a request is about. */
public record Conversation(StoreDescriptor store, TimelineId timeline, byte[] key) {

  public static Conversation of(StoreDescriptor store, TimelineId timeline) {
    return new Conversation(
        store,
        timeline,
        Identifiers.encode(FieldPath.of("timeline"), true, timeline, store.schema()));
  }

  /** Encodes a user who can have a membership record for it. */
  public ByteString user(FieldPath path, IdentifierValue named, IdentifierField field) {
    byte[] user = Identifiers.encodeField(path, named, field);
    Check.bytes(
        path,
        user.length,
        (long) Limits.IDENTIFIER_BYTES_MAX - key.length,
        "user and conversation together must fit one identifier");
    return UnsafeByteOperations.unsafeWrap(user);
  }

  /** As {@link #user}. Sorted, so that a retry may name them in another order. */
  List<ByteString> users(FieldPath path, List<IdentifierValue> named, IdentifierField field) {
    List<ByteString> users = new ArrayList<>(named.size());
    for (int i = 0; i < named.size(); i++) {
      users.add(user(path.index(i), named.get(i), field));
    }
    users.sort(ByteString.unsignedLexicographicalComparator());
    return users;
  }

  /** The key of a user's membership record. */
  byte[] recordOf(ByteString user) {
    return MembershipRecords.key(user, UnsafeByteOperations.unsafeWrap(key));
  }

  public PartitionDescriptor partition() {
    return store.partitionOf(key);
  }

  /** What a write has done, and the session token that tells of it. */
  record Written(ConversationOutcome outcome, ByteString sessionToken) {}

  /** Throws if the write is refused. */
  Written write(Stores stores, ConversationWrite.Builder write, CallContext context)
      throws Exception {
    return plan(stores, write, _ -> true, context).run();
  }

  /**
   * @param isFinal false for the outcomes after which the caller blocks
   */
  Write<Written> plan(
      Stores stores,
      ConversationWrite.Builder builder,
      Predicate<ConversationOutcome> isFinal,
      CallContext context) {
    Partition partition =
        context.writesTo(stores.route(store, key, RouteHint.getDefaultInstance()));
    ConversationWrite write = builder.setConversation(ByteString.copyFrom(key)).build();
    context.refuseIfOver();
    return Write.of(
            context,
            () -> partition.write(new Command.WriteConversation(write)),
            result -> isFinal.test(result.outcome()))
        .map(
            applied ->
                written(
                    write,
                    applied.result().outcome(),
                    SessionToken.of(partition.partitionId(), applied.position())));
  }

  private Written written(ConversationWrite write, ConversationOutcome outcome, ByteString token) {
    return switch (outcome.getStatus()) {
      case DONE -> new Written(outcome, token);
      case ENDED -> throw refuse(TimelineWrites.closed());
      case BANNED ->
          throw refuse(
              RuleRefusals.of(
                      outcome.getStep().getFault(), outcome.getStep().getRefusal().getValue())
                  .withSessionToken(token));
      case NO_DELIVERY -> throw Stores.noDelivery(store.name()).toException();
      case REQUEST_ID_REUSED ->
          throw refuse(
              write.hasStep()
                  ? RequestIds.reused(
                      write.getStep().getRequestId().toStringUtf8(),
                      "another change of the conversation")
                  : RequestIds.reused(
                      write.getChange().getRequestId().toStringUtf8(),
                      "another change of members"));
      case CLOSED ->
          throw refuse(
              Failure.of(
                      ERROR_REASON_CONDITION_FAILED,
                      "the conversation is being erased; wait for the erasure, or repeat it if it has failed")
                  .withField("timeline"));
      case NOT_A_MEMBER ->
          throw write.hasRestore()
              ? refuse(ConversationRestores.refusal(outcome.getStatus()))
              : stranger();
      case STILL_A_MEMBER ->
          throw refuse(
              Failure.of(
                      ERROR_REASON_CONDITION_FAILED,
                      "the user is still a member; remove them first, or hide the messages")
                  .withField("user"));
      case BEYOND_LAST -> throw beyondLast(write.getHide(), outcome.getSequenceId());
      case TOO_MANY_RANGES ->
          throw refuse(
              Failure.of(
                      ERROR_REASON_TOO_MANY,
                      "sequence_ids would leave the user with %d separate hidden ranges, and they may have %d; nothing was hidden. Clear older messages with through_sequence_id"
                          .formatted(outcome.getChangedCount(), MemberPeriods.HIDDEN_MAX))
                  .withField("sequence_ids")
                  .withValue(outcome.getChangedCount() + " ranges")
                  .withLimit(MemberPeriods.HIDDEN_MAX + " ranges"));
      case RESTORING -> throw refuse(RestoreRefusal.failure());
      case UNDELIVERED, NOT_RESTORING, TOO_MANY_RECORDS ->
          throw refuse(ConversationRestores.refusal(outcome.getStatus()));
      case UNRECOGNIZED ->
          throw new IllegalStateException(
              "a conversation answers status " + outcome.getStatusValue());
    };
  }

  /** Refuses a read of a stranger, or of rows that a restore has not put back yet. */
  public void requireReadable(MemberReader reader) throws IOException {
    if (reader.isStranger()) {
      throw stranger();
    }
    if (reader.isRestoring()) {
      throw refuse(RestoreRefusal.failure());
    }
  }

  private FailureException stranger() {
    return refuse(
        Failure.of(
                ERROR_REASON_NOT_A_MEMBER,
                "the user has never been a member of the conversation, or has forgotten it; join them first")
            .withField("user"));
  }

  private FailureException beyondLast(Hiding hiding, long last) {
    MemberPeriod range =
        Collections.max(hiding.getRangesList(), Comparator.comparingLong(MemberPeriod::getThrough));
    String field = range.getAfter() == 0 ? "through_sequence_id" : "sequence_ids";
    return refuse(
        Failure.of(
                ERROR_REASON_OUT_OF_RANGE,
                "%s names %d, beyond the user's last id %d; nothing was hidden"
                    .formatted(field, range.getThrough(), last))
            .withField(field)
            .withValue(Long.toString(range.getThrough()))
            .withLimit("at most " + last));
  }

  public FailureException refuse(Failure failure) {
    return failure.withStore(store.name()).withTimeline(timeline).toException();
  }
}
