package io.tideline.server.service.write;

import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.MemberMessage;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.RouteHint;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.Command;
import io.tideline.server.service.call.RequestReader;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import java.time.InstantSource;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The request of an Append, however it was read. */
public sealed interface SingleAppend permits SingleAppend.Parsed, PlainAppend {

  FieldPath TIMELINE = FieldPath.of("timeline");
  FieldPath SENDER = FieldPath.of("member_message").field("sender");

  /**
   * Reads it in wire form where it can. An end user's is always {@link Parsed}.
   *
   * @param messageBytesMax as {@code MessageValidator.bytesMax}
   */
  static RequestReader<SingleAppend> reader(int messageBytesMax) {
    return RequestReader.<AppendRequest, SingleAppend>of(
        AppendRequest.getDefaultInstance(),
        Parsed::new,
        (bytes, context) -> {
          PlainAppend append =
              context.isOfAUser() ? null : PlainAppend.read(bytes, messageBytesMax);
          if (append != null) {
            context.permit().accept(append.store(), append::audited, bytes.length);
          }
          return append;
        });
  }

  String store();

  RouteHint route();

  /** The time that its entry is to bear, or {@link Command.Append#PRESENT}. */
  long appendMillis();

  /** Null unless it is a member's message. */
  @Nullable IdentifierValue sender();

  /** The TTL of a member's message; 0 for none. */
  default long ttlMillis() {
    return 0;
  }

  /** A member's valid message as an ordinary append, with the sender in a field. */
  SingleAppend signed(String field, Value sender, TimelineValidator validator);

  /** Refuses what is wrong whatever the store. */
  void validate(TimelineValidator validator);

  /** Of a valid request; refuses a timeline that does not fit the schema. */
  Command.Append command(List<IdentifierField> schema, InstantSource clock);

  /** Any request, as protobuf has parsed it. */
  record Parsed(AppendRequest request) implements SingleAppend {

    @Override
    public String store() {
      return request.getStore();
    }

    @Override
    public RouteHint route() {
      return request.getRoute();
    }

    @Override
    public long appendMillis() {
      return request.getTimedMessage().getAppendTimeMs();
    }

    @Override
    public @Nullable IdentifierValue sender() {
      return request.hasMemberMessage() || request.hasExpiringMessage()
          ? ofMember().getSender()
          : null;
    }

    private MemberMessage ofMember() {
      return request.hasExpiringMessage()
          ? request.getExpiringMessage().getMemberMessage()
          : request.getMemberMessage();
    }

    @Override
    public long ttlMillis() {
      return request.getExpiringMessage().getTtlMs();
    }

    @Override
    public SingleAppend signed(String field, Value sender, TimelineValidator validator) {
      Message signed = validator.withSender(ofMember().getMessage(), field, sender);
      return new Parsed(
          request.toBuilder()
              .clearMemberMessage()
              .clearExpiringMessage()
              .setMessage(signed)
              .build());
    }

    @Override
    public void validate(TimelineValidator validator) {
      validator.validate(request);
    }

    @Override
    public Command.Append command(List<IdentifierField> schema, InstantSource clock) {
      Message message =
          request.hasTimedMessage() ? request.getTimedMessage().getMessage() : request.getMessage();
      return TimelineWrites.command(
          Identifiers.encode(TIMELINE, request.hasTimeline(), request.getTimeline(), schema),
          message,
          request.getMessageKey(),
          request.hasExpectedLastSequenceId()
              ? OptionalLong.of(request.getExpectedLastSequenceId())
              : OptionalLong.empty(),
          TimelineWrites.firstAttemptMillis(
              clock, request.getFirstAttemptTimeMs(), request.getSendTimeMs()),
          appendMillis());
    }
  }
}
