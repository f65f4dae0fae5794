package io.tideline.it.badinput;

import static io.tideline.it.badinput.BadRequest.invalid;
import static io.tideline.it.badinput.BadRequest.missing;
import static io.tideline.it.badinput.BadRequest.refused;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;

import com.google.protobuf.TextFormat;
import io.grpc.Status;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.ChangeConversationRequest;
import io.tideline.proto.v1.MemberServiceGrpc;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Wrong requests of ChangeConversation. */
final class BadSteps {
  private static final String ANA = "{ string_value: 'ana' }";
  private static final String SEND = "message { fields { key: 'a' value { bool_value: true } } }";
  private static final String SET = "{ key: 'a' value { set { bool_value: true } } }";

  private BadSteps() {}

  static Stream<BadRequest> all() {
    return Stream.of(
        missing("step without a part", step("guard { user " + ANA + " }"), "message"),
        missing(
            "member filter without a user",
            step("guard { member_filter { exists: 'a' } }", SEND),
            "guard.user"),
        missing(
            "own message without a user",
            step("update { sequence_id: 1 only_own: true recall: true }"),
            "guard.user"),
        missing("update without an effect", step("update { sequence_id: 1 }"), "update.operations"),
        missing(
            "shared change without fields",
            step("members { user " + ANA + " }"),
            "members[0].operations"),
        malformed(
            "creator who does not join",
            step("guard { is_new: true user " + ANA + " }", SEND),
            "guard.user",
            "one of join"),
        malformed(
            "filter on a new conversation",
            step("guard { is_new: true meta_filter { exists: 'a' } }", SEND),
            "guard.is_new",
            "not beside a filter"),
        malformed(
            "shared fields of a leaver",
            step("remove " + ANA, "members { user " + ANA + " operations " + SET + " }"),
            "members[0].user",
            "each user once"),
        malformed(
            "recall and deletion",
            step("update { sequence_id: 1 recall: true delete: true }"),
            "update",
            "one of operations, recall, delete and reaction"),
        missing(
            "reaction without a kind",
            step("update { sequence_id: 1 reaction { user " + ANA + " } }"),
            "update.reaction.kind"),
        missing(
            "reaction of nobody",
            step("update { sequence_id: 1 reaction { kind: 'like' } }"),
            "update.reaction.user"),
        malformed(
            "join of a closing conversation",
            step("ending: ENDING_CLOSE join " + ANA),
            "ending",
            "not beside join, remove or members"),
        malformed(
            "message of a dissolving conversation",
            step("ending: ENDING_DISSOLVE", SEND),
            "ending",
            "not beside message, update or meta"),
        malformed(
            "ban of a user who joins",
            step("join " + ANA, "ban " + ANA),
            "ban[0]",
            "each user once"),
        missing(
            "moderation without a user",
            step("update { sequence_id: 1 recall: true or_member { exists: 'a' } }"),
            "guard.user"),
        malformed(
            "purge beside a recall",
            step("update { sequence_id: 1 recall: true purge_earlier: true }"),
            "update.purge_earlier",
            "alone, or with operations"),
        invalid(
            "101 earlier versions",
            step("update { sequence_id: 1 keep_earlier: 101 operations " + SET + " }"),
            ERROR_REASON_OUT_OF_RANGE,
            "update.keep_earlier",
            "101",
            "0..100"),
        refused(
            "step without delivery",
            step(SEND),
            Status.Code.FAILED_PRECONDITION,
            ERROR_REASON_FEATURE_NOT_ACTIVE));
  }

  private static BadRequest malformed(
      String name, Consumer<Wire> call, String field, String limit) {
    return invalid(name, call, ERROR_REASON_MALFORMED_REQUEST, field, "", limit);
  }

  private static Consumer<Wire> step(String... parts) {
    ChangeConversationRequest.Builder request =
        ChangeConversationRequest.newBuilder()
            .setStore(Samples.DENSE)
            .setTimeline(Samples.TIMELINE);
    try {
      TextFormat.merge(String.join(" ", parts), request);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(e);
    }
    return wire ->
        MemberServiceGrpc.newBlockingStub(wire.channel()).changeConversation(request.build());
  }
}
