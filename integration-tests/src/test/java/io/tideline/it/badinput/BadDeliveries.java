package io.tideline.it.badinput;

import static io.tideline.it.badinput.BadRequest.invalid;
import static io.tideline.it.badinput.BadRequest.missing;
import static io.tideline.it.badinput.BadRequest.refused;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IDENTIFIER_ARITY;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IDENTIFIER_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;

import io.grpc.Status;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.CheckDeliveryRequest;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Wrong delivery checks. */
final class BadDeliveries {

  private BadDeliveries() {}

  static Stream<BadRequest> all() {
    return Stream.of(
        missing("delivery without a conversation", check(request().clearTimeline()), "timeline"),
        missing("delivery without a user", check(request().clearUser()), "user"),
        missing(
            "delivery to an empty name", check(request().setUser(Wire.id(""))), "user.fields[0]"),
        missing(
            "delivery without a way to know the copy",
            check(request().clearSequenceIdField()),
            "sequence_id_field"),
        invalid(
            "delivery to a user of two fields",
            check(request().setUser(Wire.id("a", "b"))),
            ERROR_REASON_IDENTIFIER_ARITY,
            "user",
            "2 fields",
            "1 fields"),
        invalid(
            "delivery to a user of 5,000 bytes",
            check(request().setUser(Wire.id("u".repeat(5_000)))),
            ERROR_REASON_TOO_LARGE,
            "user",
            "",
            ""),
        invalid(
            "delivery of id 0",
            check(request().setSequenceId(0)),
            ERROR_REASON_OUT_OF_RANGE,
            "sequence_id",
            "0",
            ""),
        invalid(
            "delivery to a reader of 129 bytes",
            check(request().setReader("r".repeat(129))),
            ERROR_REASON_TOO_LARGE,
            "reader",
            "129 bytes",
            "128 bytes"),
        invalid(
            "delivery to inboxes with a blank in their name",
            check(request().setInboxStore("no name")),
            ERROR_REASON_INVALID_NAME,
            "inbox_store",
            "no name",
            ""),
        refused(
            "delivery to inboxes that do not exist",
            check(request().setInboxStore("absent")),
            Status.Code.NOT_FOUND,
            ERROR_REASON_STORE_NOT_FOUND),
        invalid(
            "delivery by memberships without a field for the user",
            check(request().setMembershipStore(Samples.MANUAL)),
            ERROR_REASON_IDENTIFIER_ARITY,
            "membership_store",
            Samples.MANUAL,
            ""),
        invalid(
            "delivery by memberships of other conversations",
            check(request().setMembershipStore(Samples.TYPED)),
            ERROR_REASON_IDENTIFIER_TYPE,
            "membership_store",
            Samples.TYPED,
            ""),
        invalid(
            "delivery with two fields for a conversation of one",
            check(request().addConversationFields("thread")),
            ERROR_REASON_IDENTIFIER_ARITY,
            "conversation_fields",
            "2 fields",
            "1 fields"));
  }

  private static CheckDeliveryRequest.Builder request() {
    return CheckDeliveryRequest.newBuilder()
        .setStore(Samples.DENSE)
        .setTimeline(Samples.TIMELINE)
        .setUser(Samples.MANUAL_TIMELINE)
        .setInboxStore(Samples.MANUAL)
        .addConversationFields("room")
        .setSequenceIdField("n");
  }

  private static Consumer<Wire> check(CheckDeliveryRequest.Builder request) {
    return wire -> wire.timelines().checkDelivery(request.build());
  }
}
