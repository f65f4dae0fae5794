package io.tideline.server.service.write;

import static io.tideline.server.service.write.PlainWire.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Message;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.RouteHint;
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
    RouteHint route)
    implements SingleAppend {

  /**
   * Null if the request has to be parsed.
   *
   * @param messageBytesMax as {@code MessageValidator.bytesMax}
   */
  static @Nullable PlainAppend read(byte[] request, int messageBytesMax) {
    try {
      return read(new PlainWire(request), messageBytesMax);
    } catch (NotPlain _) {
      return null;
    }
  }

  private static PlainAppend read(PlainWire in, int messageBytesMax) throws NotPlain {
    require(in.takesBytes(AppendRequest.STORE_FIELD_NUMBER));
    int storeStart = in.skipText();
    String store = new String(in.bytes, storeStart, in.position() - storeStart, UTF_8);
    require(in.takesBytes(AppendRequest.TIMELINE_FIELD_NUMBER));
    byte[] timeline = PlainBatch.timeline(in, new IdentifierWriter());
    require(in.takesBytes(AppendRequest.MESSAGE_FIELD_NUMBER));
    PlainAppend append =
        new PlainAppend(
            store,
            timeline,
            new PlainMessages(in, messageBytesMax).read(),
            PlainBatch.messageKey(in, AppendRequest.MESSAGE_KEY_FIELD_NUMBER),
            PlainBatch.expectedLast(in, AppendRequest.EXPECTED_LAST_SEQUENCE_ID_FIELD_NUMBER),
            in.optionalNumber(AppendRequest.FIRST_ATTEMPT_TIME_MS_FIELD_NUMBER),
            in.optionalNumber(AppendRequest.SEND_TIME_MS_FIELD_NUMBER),
            PlainBatch.route(in, AppendRequest.ROUTE_FIELD_NUMBER));
    in.leave(in.bytes.length);
    return append;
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
