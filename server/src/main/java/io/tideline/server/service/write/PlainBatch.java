package io.tideline.server.service.write;

import static io.tideline.server.service.write.PlainWire.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Message;
import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.RouteHint;
import io.tideline.proto.v1.TimedMessage;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.Command;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.identifier.IdentifierWriter;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import io.tideline.server.service.write.PlainWire.NotPlain;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A batch that is read straight into commands: three or four objects for an item, where parsing and
 * encoding it again make some thirty.
 *
 * <p>Only for requests that are {@linkplain PlainWire plain} and that {@link TimelineValidator}
 * would accept. All others are parsed, so what is refused, and in which words, is not decided here.
 * A new rule for batches has to be added here, too, as something that is not plain.
 *
 * @param commands with times of first attempts as the caller's clock has them
 */
record PlainBatch(String store, List<Command.Append> commands, long sendMillis, RouteHint route)
    implements Batch {

  private static final byte[] NO_KEY = {};

  /**
   * Null if the request has to be parsed.
   *
   * @param messageBytesMax as {@code MessageValidator.bytesMax}
   */
  static @Nullable PlainBatch read(byte[] request, int messageBytesMax) {
    try {
      require(request.length <= Limits.BATCH_BYTES_MAX);
      return read(new PlainWire(request), messageBytesMax);
    } catch (NotPlain _) {
      return null;
    }
  }

  private static PlainBatch read(PlainWire in, int messageBytesMax) throws NotPlain {
    require(in.takesBytes(BatchAppendRequest.STORE_FIELD_NUMBER));
    int storeStart = in.skipText();
    String store = new String(in.bytes, storeStart, in.position() - storeStart, UTF_8);
    IdentifierWriter identifiers = new IdentifierWriter();
    PlainMessages messages = new PlainMessages(in, messageBytesMax);
    List<Command.Append> commands = new ArrayList<>();
    while (in.takesBytes(BatchAppendRequest.ITEMS_FIELD_NUMBER)) {
      require(commands.size() < Limits.BATCH_ITEMS_MAX);
      commands.add(item(in, identifiers, messages));
    }
    require(!commands.isEmpty());
    long sendMillis = in.optionalNumber(BatchAppendRequest.SEND_TIME_MS_FIELD_NUMBER);
    RouteHint route = route(in, BatchAppendRequest.ROUTE_FIELD_NUMBER);
    in.leave(in.bytes.length);
    return new PlainBatch(store, commands, sendMillis, route);
  }

  private static Command.Append item(
      PlainWire in, IdentifierWriter identifiers, PlainMessages messages) throws NotPlain {
    int outer = in.enter();
    require(in.takesBytes(BatchAppendItem.TIMELINE_FIELD_NUMBER));
    byte[] timeline = timeline(in, identifiers);
    byte[] value = in.takesBytes(BatchAppendItem.MESSAGE_FIELD_NUMBER) ? messages.read() : null;
    byte[] messageKey = messageKey(in, BatchAppendItem.MESSAGE_KEY_FIELD_NUMBER);
    OptionalLong expectedLast =
        expectedLast(in, BatchAppendItem.EXPECTED_LAST_SEQUENCE_ID_FIELD_NUMBER);
    long firstMillis = in.optionalNumber(BatchAppendItem.FIRST_ATTEMPT_TIME_MS_FIELD_NUMBER);
    long appendMillis = Command.Append.PRESENT;
    if (value == null) {
      require(in.takesBytes(BatchAppendItem.TIMED_MESSAGE_FIELD_NUMBER));
      int item = in.enter();
      require(in.takesBytes(TimedMessage.MESSAGE_FIELD_NUMBER));
      value = messages.read();
      appendMillis = in.optionalNumber(TimedMessage.APPEND_TIME_MS_FIELD_NUMBER);
      require(appendMillis > 0);
      in.leave(item);
    }
    in.leave(outer);
    return new Command.Append(
        timeline,
        messageKey,
        expectedLast,
        firstMillis,
        StoredEntry.KIND_MESSAGE,
        value,
        appendMillis);
  }

  /** Empty if another field is next. */
  static byte[] messageKey(PlainWire in, int field) throws NotPlain {
    if (!in.takesBytes(field)) {
      return NO_KEY;
    }
    int start = in.skipText();
    require(in.position() - start <= Limits.MESSAGE_KEY_BYTES_MAX);
    return Arrays.copyOfRange(in.bytes, start, in.position());
  }

  /** Empty if another field is next. */
  static OptionalLong expectedLast(PlainWire in, int field) throws NotPlain {
    if (!in.takesNumber(field)) {
      return OptionalLong.empty();
    }
    long last = in.signedNumber();
    require(last >= 0 && last < Limits.SEQUENCE_ID_ABOVE_ALL);
    return OptionalLong.of(last);
  }

  /** The encoded identifier that is next, behind its tag. */
  static byte[] timeline(PlainWire in, IdentifierWriter out) throws NotPlain {
    int outer = in.enter();
    int count = 0;
    while (in.takesBytes(TimelineId.FIELDS_FIELD_NUMBER)) {
      require(++count <= Limits.IDENTIFIER_FIELDS_MAX);
      int timeline = in.enter();
      if (in.takesNumber(IdentifierValue.INT64_VALUE_FIELD_NUMBER)) {
        out.putInt64(in.signedNumber());
      } else {
        boolean isText = in.takesBytes(IdentifierValue.STRING_VALUE_FIELD_NUMBER);
        require(isText || in.takesBytes(IdentifierValue.BYTES_VALUE_FIELD_NUMBER));
        int start = isText ? in.skipText() : in.skipBytes();
        require(in.position() > start && in.position() - start <= Limits.IDENTIFIER_BYTES_MAX);
        if (isText) {
          out.putText(in.bytes, start, in.position());
        } else {
          out.putBytes(in.bytes, start, in.position());
        }
      }
      in.leave(timeline);
    }
    in.leave(outer);
    require(count > 0 && out.size() <= Limits.IDENTIFIER_BYTES_MAX);
    return out.take();
  }

  /** Empty if another field is next. */
  static RouteHint route(PlainWire in, int field) throws NotPlain {
    if (!in.takesBytes(field)) {
      return RouteHint.getDefaultInstance();
    }
    int outer = in.enter();
    RouteHint route =
        RouteHint.newBuilder()
            .setPartitionId(in.optionalNumber(RouteHint.PARTITION_ID_FIELD_NUMBER))
            .setRangeVersion(in.optionalNumber(RouteHint.RANGE_VERSION_FIELD_NUMBER))
            .setMembershipVersion(in.optionalNumber(RouteHint.MEMBERSHIP_VERSION_FIELD_NUMBER))
            .build();
    in.leave(outer);
    return route;
  }

  /** What the audit log tells of the request: its store and its timelines. */
  Message audited() {
    BatchAppendRequest.Builder request = BatchAppendRequest.newBuilder().setStore(store);
    for (Command.Append command : commands) {
      request.addItems(
          BatchAppendItem.newBuilder().setTimeline(Identifiers.decode(command.timeline())));
    }
    return request.build();
  }

  @Override
  public int count() {
    return commands.size();
  }

  @Override
  public long appendMillis(int place) {
    return commands.get(place).appendTimeMillis();
  }

  @Override
  public void validate(TimelineValidator validator) {
    // It would not have been read.
  }

  @Override
  public Command.Append command(int place, List<IdentifierField> schema, InstantSource clock) {
    Command.Append given = commands.get(place);
    byte[] timeline = given.timeline();
    if (!IdentifierCodec.isOf(timeline, schema)) {
      Identifiers.validate(
          ITEMS.index(place).field("timeline"), true, Identifiers.decode(timeline), schema);
    }
    long firstMillis =
        TimelineWrites.firstAttemptMillis(clock, given.firstAttemptTimeMillis(), sendMillis);
    return firstMillis == given.firstAttemptTimeMillis()
        ? given
        : new Command.Append(
            timeline,
            given.messageKey(),
            given.expectedLastSequenceId(),
            firstMillis,
            given.kind(),
            given.value(),
            given.appendTimeMillis());
  }
}
