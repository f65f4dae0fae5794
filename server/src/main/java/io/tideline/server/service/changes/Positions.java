package io.tideline.server.service.changes;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_POSITION_EXPIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_POSITION_RESET;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ChangePass;
import io.tideline.proto.internal.v1.ChangePosition;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.internal.v1.ChangeRangeOrBuilder;
import io.tideline.proto.internal.v1.SnapshotPlace;
import io.tideline.proto.v1.ChangeStreamOptions;
import io.tideline.server.command.ChangeNotes;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import java.io.IOException;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Positions as callers have them (a CRC32C, then the message), and why one cannot be read. */
final class Positions {

  static final FieldPath POSITION = FieldPath.of("position");

  private static final String WAY_OUT =
      "begin again with a snapshot, after deleting the consumer if there is one";

  private Positions() {}

  static ByteString encode(ChangePosition position) {
    ByteString bytes = position.toByteString();
    return checksum(bytes).concat(bytes);
  }

  /** Refuses what {@link #encode} has not made of a sound position. */
  static ChangePosition decode(FieldPath path, ByteString token) {
    ByteString bytes = token.substring(Math.min(Integer.BYTES, token.size()));
    try {
      if (token.startsWith(checksum(bytes)) && hasFewFields(bytes)) {
        ChangePosition position =
            DiscardUnknownFieldsParser.wrap(ChangePosition.parser()).parseFrom(bytes);
        if (isSound(position)) {
          return position;
        }
      }
    } catch (IOException e) {
      throw invalid(path, token.size() + " bytes", "is damaged: " + e.getMessage());
    }
    throw invalid(
        path,
        token.size() + " bytes",
        "is no position of a change stream (" + token.size() + " bytes)");
  }

  private static ByteString checksum(ByteString bytes) {
    return ByteString.copyFrom(Hashing.crc32c().hashBytes(bytes.asReadOnlyByteBuffer()).asBytes());
  }

  /** Real ranges have some bytes each. Millions of empty ones would fill the heap when parsed. */
  private static boolean hasFewFields(ByteString bytes) throws IOException {
    CodedInputStream in = bytes.newCodedInput();
    int left = ChangePosition.getDescriptor().getFields().size() + bytes.size() / Long.BYTES;
    while (!in.isAtEnd() && left-- > 0) {
      in.skipField(in.readTag());
    }
    return in.isAtEnd();
  }

  private static boolean isSound(ChangePosition position) {
    List<ChangeRange> ranges = position.getRangesList();
    for (int i = 1; i < ranges.size(); i++) {
      ByteString boundary = ranges.get(i).getStart();
      if (boundary.isEmpty() || !boundary.equals(ranges.get(i - 1).getEnd())) {
        return false;
      }
    }
    return !ranges.isEmpty() && ranges.stream().allMatch(Positions::isSound);
  }

  private static boolean isSound(ChangeRange range) {
    ChangePass pass = range.getPass();
    SnapshotPlace place = range.getSnapshot();
    return Stream.of(range.getStart(), pass.getTimeline(), place.getTimeline())
            .allMatch(key -> key.isEmpty() || Ranges.contains(range, key))
        && Stream.of(range.getStart(), range.getEnd(), pass.getTimeline(), place.getTimeline())
            .allMatch(key -> key.size() <= IdentifierCodec.ENCODED_BYTES_MAX)
        && LongStream.of(
                range.getIndex(),
                range.getCompleteTimeMs(),
                pass.getIndex(),
                pass.getNoteIndex(),
                pass.getSentEvents())
            .allMatch(number -> number >= 0 && number < Long.MAX_VALUE)
        && place.getReader().size() <= Limits.READER_BYTES_MAX
        && place.getPart() != SnapshotPlace.Part.UNRECOGNIZED;
  }

  static boolean isOf(ChangePosition position, StoreDescriptor store) {
    return store.options().hasChanges()
        && position.getStoreId() == store.storeId()
        && position.getStreamId() == store.options().getChanges().getStreamId();
  }

  /** How long the notes after a range are kept for certain. */
  static long retentionMillis(ChangeRangeOrBuilder range, ChangeStreamOptions options) {
    boolean hasEarlierNotes =
        options.getAlteredTimeMs() != 0
            && range.getCompleteTimeMs() < options.getAlteredTimeMs() + ChangeNotes.MARGIN_MILLIS;
    return hasEarlierNotes
        ? Math.min(options.getEarlierRetentionMs(), options.getRetentionMs())
        : options.getRetentionMs();
  }

  static FailureException invalid(FieldPath path, String value, String what) {
    return Check.refuse(
        ERROR_REASON_INVALID_TOKEN, path, value, "a position that this stream has given", what);
  }

  static FailureException expired(long ageMillis, long retentionMillis) {
    return Check.refuse(
        ERROR_REASON_POSITION_EXPIRED,
        POSITION,
        ageMillis + " ms",
        retentionMillis + " ms",
        "is %d ms old, and its changes were kept for %d ms; %s"
            .formatted(ageMillis, retentionMillis, WAY_OUT));
  }

  /**
   * @param event what has happened since the position
   */
  static FailureException reset(String event) {
    return Check.refuse(
        ERROR_REASON_POSITION_RESET,
        POSITION,
        "an earlier stream",
        "the present stream",
        "is from before " + event + "; " + WAY_OUT);
  }
}
