package io.tideline.server.service.write;

import static io.tideline.server.service.write.PlainWire.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.MemberMessage;
import io.tideline.proto.v1.RouteHint;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.Command;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.identifier.IdentifierWriter;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import io.tideline.server.service.write.PlainWire.NotPlain;
import java.time.InstantSource;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * An append that is read without protobuf's objects, on the terms of {@link PlainBatch}. One with
 * its own time is not plain.
 *
 * @param value the stored entry
 * @param firstMillis and {@code sendMillis} are by the caller's clock
 */
record PlainAppend(
    String store,
    byte[] timeline,
    byte[] value,
    byte[] messageKey,
    OptionalLong expectedLast,
    long firstMillis,
    long sendMillis,
    RouteHint route,
    @Nullable IdentifierValue sender,
    int messageBytesMax)
    implements SingleAppend {

  private static final Parser<IdentifierValue> SENDERS =
      DiscardUnknownFieldsParser.wrap(IdentifierValue.parser());

  /**
   * Null if the request has to be parsed.
   *
   * @param messageBytesMax as {@code MessageValidator.bytesMax}
   */
  static @Nullable PlainAppend read(byte[] request, int messageBytesMax) {
    try {
      return read(new PlainWire(request), messageBytesMax);
    } catch (NotPlain | InvalidProtocolBufferException _) {
      return null;
    }
  }

  private static PlainAppend read(PlainWire in, int messageBytesMax)
      throws NotPlain, InvalidProtocolBufferException {
    require(in.takesBytes(AppendRequest.STORE_FIELD_NUMBER));
    int storeStart = in.skipText();
    String store = new String(in.bytes, storeStart, in.position() - storeStart, UTF_8);
    require(in.takesBytes(AppendRequest.TIMELINE_FIELD_NUMBER));
    byte[] timeline = PlainBatch.timeline(in, new IdentifierWriter());
    PlainMessages messages = new PlainMessages(in, messageBytesMax);
    byte[] value = in.takesBytes(AppendRequest.MESSAGE_FIELD_NUMBER) ? messages.read() : null;
    byte[] key = PlainBatch.messageKey(in, AppendRequest.MESSAGE_KEY_FIELD_NUMBER);
    OptionalLong last =
        PlainBatch.expectedLast(in, AppendRequest.EXPECTED_LAST_SEQUENCE_ID_FIELD_NUMBER);
    long firstMillis = in.optionalNumber(AppendRequest.FIRST_ATTEMPT_TIME_MS_FIELD_NUMBER);
    long sendMillis = in.optionalNumber(AppendRequest.SEND_TIME_MS_FIELD_NUMBER);
    RouteHint route = PlainBatch.route(in, AppendRequest.ROUTE_FIELD_NUMBER);
    IdentifierValue sender = null;
    if (value == null) {
      require(in.takesLaterBytes(AppendRequest.MEMBER_MESSAGE_FIELD_NUMBER));
      int outer = in.enter();
      require(in.takesBytes(MemberMessage.MESSAGE_FIELD_NUMBER));
      value = messages.read();
      sender = sender(in);
      in.leave(outer);
    }
    in.leave(in.bytes.length);
    return new PlainAppend(
        store, timeline, value, key, last, firstMillis, sendMillis, route, sender, messageBytesMax);
  }

  private static IdentifierValue sender(PlainWire in)
      throws NotPlain, InvalidProtocolBufferException {
    require(in.takesBytes(MemberMessage.SENDER_FIELD_NUMBER));
    int start = in.skipBytes();
    return SENDERS.parseFrom(in.bytes, start, in.position() - start);
  }

  @Override
  public SingleAppend signed(String field, Value member, TimelineValidator validator) {
    return new PlainAppend(
        store,
        timeline,
        signedValue(field, member, validator),
        messageKey,
        expectedLast,
        firstMillis,
        sendMillis,
        route,
        null,
        messageBytesMax);
  }

  private byte[] signedValue(String field, Value member, TimelineValidator validator) {
    try {
      return PlainMessages.withField(value, field, member, messageBytesMax);
    } catch (NotPlain _) {
      // The message has that field already, or gets too large with it.
      return StoredEntry.ofMessage(validator.withSender(entry().getMessage(), field, member));
    }
  }

  private Entry entry() {
    try {
      return Entry.parseFrom(value);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("a plain message cannot be parsed", e);
    }
  }

  /** What the audit log tells of the request: its store and its timeline. */
  Message audited() {
    return AppendRequest.newBuilder()
        .setStore(store)
        .setTimeline(Identifiers.decode(timeline))
        .build();
  }

  @Override
  public long appendMillis() {
    return Command.Append.PRESENT;
  }

  @Override
  public void validate(TimelineValidator validator) {
    // It would not have been read.
  }

  @Override
  public Command.Append command(List<IdentifierField> schema, InstantSource clock) {
    if (!IdentifierCodec.isOf(timeline, schema)) {
      Identifiers.validate(TIMELINE, true, Identifiers.decode(timeline), schema);
    }
    return new Command.Append(
        timeline,
        messageKey,
        expectedLast,
        TimelineWrites.firstAttemptMillis(clock, firstMillis, sendMillis),
        StoredEntry.KIND_MESSAGE,
        value,
        Command.Append.PRESENT);
  }
}
