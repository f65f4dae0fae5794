package io.tideline.client;

import static com.google.protobuf.CodedOutputStream.computeEnumSize;
import static com.google.protobuf.CodedOutputStream.computeInt32Size;
import static com.google.protobuf.CodedOutputStream.computeInt64Size;
import static com.google.protobuf.CodedOutputStream.computeSInt64Size;
import static com.google.protobuf.CodedOutputStream.computeStringSize;
import static io.tideline.client.WireBatches.begin;
import static io.tideline.client.WireBatches.fieldSize;
import static io.tideline.client.WireBatches.timelineSize;
import static io.tideline.client.WireBatches.writeTimeline;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.grpc.MethodDescriptor;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.ScanDirection;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.TimelineServiceGrpc;
import java.io.IOException;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Encodes the requests of Scan and Sync to the bytes that protobuf would write, without its
 * objects. {@link EntryPages} reads the replies.
 */
final class WireReads {

  static final MethodDescriptor<byte[], ByteString> SCAN =
      encoded(TimelineServiceGrpc.getScanMethod());
  static final MethodDescriptor<byte[], ByteString> SYNC =
      encoded(TimelineServiceGrpc.getSyncMethod());

  /** The same method, for a sync that no stream carries. */
  static final MethodDescriptor<byte[], ByteString> WIDE_SYNC =
      encoded(TimelineServiceGrpc.getSyncMethod());

  /** The reply to a sync of more timelines would hold up those behind it on a stream. */
  private static final int STREAMED_TIMELINES_MAX = 16;

  private WireReads() {}

  private static MethodDescriptor<byte[], ByteString> encoded(MethodDescriptor<?, ?> method) {
    return method.toBuilder(new EncodedMessages(), EntryPages.BYTES).build();
  }

  static MethodDescriptor<byte[], ByteString> methodOf(SyncSpec spec) {
    return spec.size() <= STREAMED_TIMELINES_MAX ? SYNC : WIDE_SYNC;
  }

  /** A {@code ScanRequest}. */
  static byte[] scan(ScanSpec spec, ReadOptions read) {
    String store = spec.timeline().store();
    List<Value> timeline = spec.timeline().identifier().values();
    int timelineSize = timelineSize(timeline);
    int direction =
        spec.isBackward()
            ? ScanDirection.SCAN_DIRECTION_BACKWARD_VALUE
            : ScanDirection.SCAN_DIRECTION_FORWARD_VALUE;
    OptionalInt limit = pageLimit(spec);
    var filter = spec.filter().map(WireValues::toWire).orElse(null);
    var projection = toWire(spec.projection());
    boolean hasTime = spec.fromTime().isPresent();
    long fromMillis = hasTime ? spec.fromTime().orElseThrow().toEpochMilli() : 0;
    int size =
        size(ScanRequest.STORE_FIELD_NUMBER, store)
            + fieldSize(timelineSize)
            + computeEnumSize(ScanRequest.DIRECTION_FIELD_NUMBER, direction)
            + size(ScanRequest.FROM_SEQUENCE_ID_FIELD_NUMBER, spec.from())
            + size(ScanRequest.TO_SEQUENCE_ID_FIELD_NUMBER, spec.to())
            + size(ScanRequest.LIMIT_FIELD_NUMBER, limit)
            + size(ScanRequest.LIMIT_BYTES_FIELD_NUMBER, spec.pageBytes())
            + (filter == null ? 0 : fieldSize(filter.getSerializedSize()))
            + fieldSize(projection.getSerializedSize())
            + (hasTime ? computeInt64Size(ScanRequest.FROM_TIME_MS_FIELD_NUMBER, fromMillis) : 0)
            + (spec.isMessagesOnly()
                ? CodedOutputStream.computeBoolSize(ScanRequest.MESSAGES_ONLY_FIELD_NUMBER, true)
                : 0)
            + fieldSize(read.getSerializedSize());
    byte[] bytes = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      write(out, ScanRequest.STORE_FIELD_NUMBER, store);
      begin(out, ScanRequest.TIMELINE_FIELD_NUMBER, timelineSize);
      writeTimeline(out, timeline);
      out.writeEnum(ScanRequest.DIRECTION_FIELD_NUMBER, direction);
      write(out, ScanRequest.FROM_SEQUENCE_ID_FIELD_NUMBER, spec.from());
      write(out, ScanRequest.TO_SEQUENCE_ID_FIELD_NUMBER, spec.to());
      write(out, ScanRequest.LIMIT_FIELD_NUMBER, limit);
      write(out, ScanRequest.LIMIT_BYTES_FIELD_NUMBER, spec.pageBytes());
      if (filter != null) {
        out.writeMessage(ScanRequest.FILTER_FIELD_NUMBER, filter);
      }
      out.writeMessage(ScanRequest.PROJECTION_FIELD_NUMBER, projection);
      if (hasTime) {
        out.writeInt64(ScanRequest.FROM_TIME_MS_FIELD_NUMBER, fromMillis);
      }
      out.writeMessage(ScanRequest.READ_FIELD_NUMBER, read);
      if (spec.isMessagesOnly()) {
        out.writeBool(ScanRequest.MESSAGES_ONLY_FIELD_NUMBER, true);
      }
    } catch (IOException e) {
      throw new AssertionError("writing to memory failed", e);
    }
    out.checkNoSpaceLeft();
    return bytes;
  }

  private static OptionalInt pageLimit(ScanSpec spec) {
    long limit = spec.limit().orElse(Long.MAX_VALUE);
    return limit < spec.pageSize().orElse(Limits.PAGE_SIZE_DEFAULT)
        ? OptionalInt.of((int) limit)
        : spec.pageSize();
  }

  /** A {@code SyncRequest}. */
  static byte[] sync(SyncSpec spec, ReadOptions read) {
    var projection = toWire(spec.projection());
    int size =
        size(SyncRequest.STORE_FIELD_NUMBER, spec.store())
            + size(SyncRequest.LIMIT_FIELD_NUMBER, spec.limit())
            + size(SyncRequest.LIMIT_BYTES_FIELD_NUMBER, spec.limitBytes())
            + size(SyncRequest.LIMIT_PER_TIMELINE_FIELD_NUMBER, spec.limitPerTimeline())
            + fieldSize(projection.getSerializedSize())
            + fieldSize(read.getSerializedSize());
    for (int i = 0; i < spec.size(); i++) {
      size += fieldSize(positionSize(timelineSize(spec.timeline(i).values()), spec.lastId(i)));
    }
    byte[] bytes = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      write(out, SyncRequest.STORE_FIELD_NUMBER, spec.store());
      for (int i = 0; i < spec.size(); i++) {
        writePosition(out, spec.timeline(i).values(), spec.lastId(i));
      }
      write(out, SyncRequest.LIMIT_FIELD_NUMBER, spec.limit());
      write(out, SyncRequest.LIMIT_BYTES_FIELD_NUMBER, spec.limitBytes());
      write(out, SyncRequest.LIMIT_PER_TIMELINE_FIELD_NUMBER, spec.limitPerTimeline());
      out.writeMessage(SyncRequest.PROJECTION_FIELD_NUMBER, projection);
      out.writeMessage(SyncRequest.READ_FIELD_NUMBER, read);
    } catch (IOException e) {
      throw new AssertionError("writing to memory failed", e);
    }
    out.checkNoSpaceLeft();
    return bytes;
  }

  private static int positionSize(int timelineSize, long after) {
    return fieldSize(timelineSize)
        + (after == Limits.BEFORE_ALL_IDS
            ? 0
            : computeSInt64Size(SyncPosition.AFTER_SEQUENCE_ID_FIELD_NUMBER, after));
  }

  private static void writePosition(CodedOutputStream out, List<Value> timeline, long after)
      throws IOException {
    int timelineSize = timelineSize(timeline);
    begin(out, SyncRequest.POSITIONS_FIELD_NUMBER, positionSize(timelineSize, after));
    begin(out, SyncPosition.TIMELINE_FIELD_NUMBER, timelineSize);
    writeTimeline(out, timeline);
    if (after != Limits.BEFORE_ALL_IDS) {
      out.writeSInt64(SyncPosition.AFTER_SEQUENCE_ID_FIELD_NUMBER, after);
    }
  }

  private static io.tideline.proto.v1.Projection toWire(Projection projection) {
    return projection.fieldNames().isEmpty() && !projection.idsOnly()
        ? io.tideline.proto.v1.Projection.getDefaultInstance()
        : WireValues.toWire(projection);
  }

  private static int size(int field, String text) {
    return text.isEmpty() ? 0 : computeStringSize(field, text);
  }

  private static int size(int field, OptionalInt limit) {
    return limit.isPresent() ? computeInt32Size(field, limit.getAsInt()) : 0;
  }

  private static int size(int field, OptionalLong id) {
    return id.isPresent() ? computeSInt64Size(field, id.getAsLong()) : 0;
  }

  private static void write(CodedOutputStream out, int field, String text) throws IOException {
    if (!text.isEmpty()) {
      out.writeString(field, text);
    }
  }

  private static void write(CodedOutputStream out, int field, OptionalInt limit)
      throws IOException {
    if (limit.isPresent()) {
      out.writeInt32(field, limit.getAsInt());
    }
  }

  private static void write(CodedOutputStream out, int field, OptionalLong id) throws IOException {
    if (id.isPresent()) {
      out.writeSInt64(field, id.getAsLong());
    }
  }
}
