package io.tideline.it.badinput;

import static io.tideline.it.badinput.BadRequest.invalid;
import static io.tideline.it.badinput.BadRequest.missing;
import static io.tideline.it.badinput.BadRequest.refused;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.ChangeMembersRequest;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListConversationTtlsRequest;
import io.tideline.proto.v1.ListMembersRequest;
import io.tideline.proto.v1.MemberMessage;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.QueryMembersRequest;
import io.tideline.proto.v1.SetConversationTtlRequest;
import io.tideline.proto.v1.SetMessageTimerRequest;
import io.tideline.proto.v1.UpdateMemberRequest;
import java.util.Collections;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Wrong requests about members, and wrong sends of members. */
final class BadMembers {
  private static final IdentifierValue ANA = Wire.identifierValue("ana");

  private BadMembers() {}

  static Stream<BadRequest> all() {
    MemberMessage sent =
        MemberMessage.newBuilder().setSender(ANA).setMessage(Wire.text("hi")).build();
    return Stream.of(
        missing("change of no member", change(r -> r), "join"),
        invalid(
            "1,001 users",
            change(r -> r.addAllJoin(Collections.nCopies(1_001, ANA))),
            ERROR_REASON_TOO_MANY,
            "join",
            "1001",
            "1000"),
        invalid(
            "user who joins and leaves",
            change(r -> r.addJoin(ANA).addRemove(ANA)),
            ERROR_REASON_MALFORMED_REQUEST,
            "remove[0]",
            "",
            "each user once"),
        refused(
            "join without delivery",
            change(r -> r.addJoin(ANA)),
            Status.Code.FAILED_PRECONDITION,
            ERROR_REASON_FEATURE_NOT_ACTIVE),
        refused(
            "member's message without delivery",
            w ->
                w.timelines()
                    .append(Samples.append().clearMessage().setMemberMessage(sent).build()),
            Status.Code.FAILED_PRECONDITION,
            ERROR_REASON_FEATURE_NOT_ACTIVE),
        invalid(
            "member's message beside another",
            w -> w.timelines().append(Samples.append().setMemberMessage(sent).build()),
            ERROR_REASON_MALFORMED_REQUEST,
            "member_message",
            "",
            "not beside message or timed_message"),
        invalid(
            "TTLs after a foreign token",
            w ->
                members(w)
                    .listConversationTtls(
                        ListConversationTtlsRequest.newBuilder()
                            .setStore(Samples.DENSE)
                            .setPageToken(ByteString.copyFromUtf8("foreign"))
                            .build()),
            ERROR_REASON_INVALID_TOKEN,
            "page_token",
            "7 bytes",
            "a next_page_token of this list"),
        invalid(
            "page of no members",
            w ->
                members(w)
                    .listMembers(
                        ListMembersRequest.newBuilder()
                            .setStore(Samples.DENSE)
                            .setLimit(0)
                            .build()),
            ERROR_REASON_OUT_OF_RANGE,
            "limit",
            "0",
            "1..1000"),
        missing("member's update of no field", removal(), "operations"),
        invalid(
            "member's update of a range",
            removal("through"),
            ERROR_REASON_INVALID_NAME,
            "operations",
            "through",
            "none of after, through, earlier, member_version, delivery_id, member_hidden, member_shared"),
        refused(
            "member's update without delivery",
            removal("muted"),
            Status.Code.FAILED_PRECONDITION,
            ERROR_REASON_FEATURE_NOT_ACTIVE),
        invalid(
            "roster at a negative id",
            query(r -> r.setAtSequenceId(-1)),
            ERROR_REASON_OUT_OF_RANGE,
            "at_sequence_id",
            "-1",
            "0.." + Long.MAX_VALUE),
        invalid(
            "roster page of 1,001",
            query(r -> r.setLimit(1_001)),
            ERROR_REASON_OUT_OF_RANGE,
            "limit",
            "1001",
            "1..1000"),
        refused(
            "roster without delivery",
            query(r -> r),
            Status.Code.FAILED_PRECONDITION,
            ERROR_REASON_FEATURE_NOT_ACTIVE),
        invalid(
            "a timer below a second",
            w ->
                members(w)
                    .setMessageTimer(
                        SetMessageTimerRequest.newBuilder()
                            .setStore(Samples.DENSE)
                            .setTimerMs(999)
                            .build()),
            ERROR_REASON_OUT_OF_RANGE,
            "timer_ms",
            "999",
            "1000..3153600000000"),
        invalid(
            "conversation's TTL below a second",
            w ->
                members(w)
                    .setConversationTtl(
                        SetConversationTtlRequest.newBuilder()
                            .setStore(Samples.DENSE)
                            .setTtlMs(999)
                            .build()),
            ERROR_REASON_OUT_OF_RANGE,
            "ttl_ms",
            "999",
            "1000..3153600000000"));
  }

  private static Consumer<Wire> change(UnaryOperator<ChangeMembersRequest.Builder> users) {
    ChangeMembersRequest request =
        users
            .apply(ChangeMembersRequest.newBuilder())
            .setStore(Samples.DENSE)
            .setTimeline(Samples.TIMELINE)
            .build();
    return wire -> members(wire).changeMembers(request);
  }

  private static Consumer<Wire> removal(String... fields) {
    UpdateMemberRequest.Builder request =
        UpdateMemberRequest.newBuilder()
            .setStore(Samples.DENSE)
            .setTimeline(Samples.TIMELINE)
            .setUser(ANA);
    for (String field : fields) {
      request.putOperations(field, FieldOperation.newBuilder().setRemove(true).build());
    }
    return wire -> members(wire).updateMember(request.build());
  }

  private static Consumer<Wire> query(UnaryOperator<QueryMembersRequest.Builder> choice) {
    QueryMembersRequest request =
        choice
            .apply(QueryMembersRequest.newBuilder())
            .setStore(Samples.DENSE)
            .setTimeline(Samples.TIMELINE)
            .build();
    return wire -> members(wire).queryMembers(request);
  }

  private static MemberServiceGrpc.MemberServiceBlockingStub members(Wire wire) {
    return MemberServiceGrpc.newBlockingStub(wire.channel());
  }
}
