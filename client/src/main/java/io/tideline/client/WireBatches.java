package io.tideline.client;

import static com.google.protobuf.CodedOutputStream.computeBoolSize;
import static com.google.protobuf.CodedOutputStream.computeByteArraySize;
import static com.google.protobuf.CodedOutputStream.computeDoubleSize;
import static com.google.protobuf.CodedOutputStream.computeInt64Size;
import static com.google.protobuf.CodedOutputStream.computeSInt64Size;
import static com.google.protobuf.CodedOutputStream.computeStringSize;
import static com.google.protobuf.CodedOutputStream.computeUInt32SizeNoTag;
import static io.tideline.proto.v1.BatchAppendItem.EXPECTED_LAST_SEQUENCE_ID_FIELD_NUMBER;
import static io.tideline.proto.v1.BatchAppendItem.FIRST_ATTEMPT_TIME_MS_FIELD_NUMBER;
import static io.tideline.proto.v1.BatchAppendItem.MESSAGE_FIELD_NUMBER;
import static io.tideline.proto.v1.BatchAppendItem.MESSAGE_KEY_FIELD_NUMBER;
import static io.tideline.proto.v1.BatchAppendItem.TIMED_MESSAGE_FIELD_NUMBER;
import static io.tideline.proto.v1.BatchAppendItem.TIMELINE_FIELD_NUMBER;
import static io.tideline.proto.v1.BatchAppendRequest.ITEMS_FIELD_NUMBER;
import static io.tideline.proto.v1.BatchAppendRequest.SEND_TIME_MS_FIELD_NUMBER;
import static io.tideline.proto.v1.BatchAppendRequest.STORE_FIELD_NUMBER;
import static io.tideline.proto.v1.TimedMessage.APPEND_TIME_MS_FIELD_NUMBER;
import static io.tideline.proto.v1.Value.BOOL_VALUE_FIELD_NUMBER;
import static io.tideline.proto.v1.Value.BYTES_VALUE_FIELD_NUMBER;
import static io.tideline.proto.v1.Value.DOUBLE_VALUE_FIELD_NUMBER;
import static io.tideline.proto.v1.Value.INT64_VALUE_FIELD_NUMBER;
import static io.tideline.proto.v1.Value.JSON_VALUE_FIELD_NUMBER;
import static io.tideline.proto.v1.Value.STRING_VALUE_FIELD_NUMBER;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.grpc.MethodDescriptor;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.BatchAppendResponse;
import io.tideline.proto.v1.ExpiringMessage;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.MemberMessage;
import io.tideline.proto.v1.TimedMessage;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TimelineServiceGrpc;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes appends and their batches to the bytes that protobuf would write, without its objects: an
 * item that waits is one array instead of some fifteen objects.
 */
final class WireBatches {

  /** BatchAppend, with a request of {@link #request}. */
  static final MethodDescriptor<byte[], BatchAppendResponse> METHOD =
      TimelineServiceGrpc.getBatchAppendMethod().toBuilder(
              new EncodedMessages(),
              TimelineServiceGrpc.getBatchAppendMethod().getResponseMarshaller())
          .build();

  static final MethodDescriptor<byte[], AppendResponse> APPEND =
      TimelineServiceGrpc.getAppendMethod().toBuilder(
              new EncodedMessages(), TimelineServiceGrpc.getAppendMethod().getResponseMarshaller())
          .build();

  /** The numbers of the fields that an item of a batch and a single append have in common. */
  private record Numbers(int timeline, int message, int key, int last, int first, int timed) {}

  private static final Numbers OF_ITEM =
      new Numbers(
          TIMELINE_FIELD_NUMBER,
          MESSAGE_FIELD_NUMBER,
          MESSAGE_KEY_FIELD_NUMBER,
          EXPECTED_LAST_SEQUENCE_ID_FIELD_NUMBER,
          FIRST_ATTEMPT_TIME_MS_FIELD_NUMBER,
          TIMED_MESSAGE_FIELD_NUMBER);

  private static final Numbers OF_SINGLE =
      new Numbers(
          AppendRequest.TIMELINE_FIELD_NUMBER,
          AppendRequest.MESSAGE_FIELD_NUMBER,
          AppendRequest.MESSAGE_KEY_FIELD_NUMBER,
          AppendRequest.EXPECTED_LAST_SEQUENCE_ID_FIELD_NUMBER,
          AppendRequest.FIRST_ATTEMPT_TIME_MS_FIELD_NUMBER,
          AppendRequest.TIMED_MESSAGE_FIELD_NUMBER);

  private static final int FIELDS = io.tideline.proto.v1.Message.FIELDS_FIELD_NUMBER;

  // A map is a repeated message of these two.
  private static final int NAME = 1;
  private static final int VALUE = 2;

  private WireBatches() {}

  /**
   * A {@code BatchAppendRequest}.
   *
   * @param items of {@link #item}
   */
  static byte[] request(String store, List<byte[]> items, long sendMillis) {
    int size =
        computeStringSize(STORE_FIELD_NUMBER, store)
            + computeInt64Size(SEND_TIME_MS_FIELD_NUMBER, sendMillis);
    for (byte[] item : items) {
      size = Math.addExact(size, fieldSize(item.length));
    }
    byte[] bytes = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      out.writeString(STORE_FIELD_NUMBER, store);
      for (byte[] item : items) {
        out.writeByteArray(ITEMS_FIELD_NUMBER, item);
      }
      out.writeInt64(SEND_TIME_MS_FIELD_NUMBER, sendMillis);
    } catch (IOException e) {
      throw new AssertionError("writing to memory failed", e);
    }
    out.checkNoSpaceLeft();
    return bytes;
  }

  /** A {@code BatchAppendItem}. */
  static byte[] item(AppendItem item) {
    return encode(item, OF_ITEM, "", 0, null, 0);
  }

  /**
   * An AppendRequest.
   *
   * @param now what the clock shows that first attempts are noted by
   */
  static byte[] single(AppendItem item, long now) {
    return single(item, now, null, 0);
  }

  /** As above; with a sender, of a member's message. That has no time of its own. */
  static byte[] single(
      AppendItem item, long now, @Nullable IdentifierValue sender, long ttlMillis) {
    long sendMillis = item.firstAttemptTime().isPresent() ? now : 0;
    return encode(item, OF_SINGLE, item.timeline().store(), sendMillis, sender, ttlMillis);
  }

  /**
   * @param store empty for an item of a batch
   * @param sendMillis 0 for none
   * @param ttlMillis of a member's message; 0 for none
   */
  private static byte[] encode(
      AppendItem item,
      Numbers numbers,
      String store,
      long sendMillis,
      @Nullable IdentifierValue sender,
      long ttlMillis) {
    List<Value> timeline = item.timeline().identifier().values();
    String key = item.messageKey().orElse("");
    long firstMillis = item.firstAttemptTime().orElse(Instant.EPOCH).toEpochMilli();
    boolean hasLast = item.expectedLastSequenceId().isPresent();
    long last = item.expectedLastSequenceId().orElse(0);
    int timelineSize = timelineSize(timeline);
    int messageSize = messageSize(item.message().fields());
    long appendMillis = item.appendTime().orElse(Instant.EPOCH).toEpochMilli();
    int timedSize =
        appendMillis == 0
            ? 0
            : fieldSize(messageSize) + computeInt64Size(APPEND_TIME_MS_FIELD_NUMBER, appendMillis);
    int memberSize =
        sender == null ? 0 : fieldSize(messageSize) + fieldSize(sender.getSerializedSize());
    int expiringSize =
        ttlMillis == 0
            ? 0
            : fieldSize(memberSize)
                + computeInt64Size(ExpiringMessage.TTL_MS_FIELD_NUMBER, ttlMillis);
    // The tags of a member's and an expiring message have two bytes.
    int contentSize =
        sender != null
            ? 1 + fieldSize(ttlMillis == 0 ? memberSize : expiringSize)
            : fieldSize(appendMillis == 0 ? messageSize : timedSize);
    int size =
        (store.isEmpty() ? 0 : computeStringSize(AppendRequest.STORE_FIELD_NUMBER, store))
            + (sendMillis == 0
                ? 0
                : computeInt64Size(AppendRequest.SEND_TIME_MS_FIELD_NUMBER, sendMillis))
            + fieldSize(timelineSize)
            + contentSize
            + (key.isEmpty() ? 0 : computeStringSize(numbers.key(), key))
            + (hasLast ? computeSInt64Size(numbers.last(), last) : 0)
            + (firstMillis == 0 ? 0 : computeInt64Size(numbers.first(), firstMillis));
    byte[] bytes = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      if (!store.isEmpty()) {
        out.writeString(AppendRequest.STORE_FIELD_NUMBER, store);
      }
      begin(out, numbers.timeline(), timelineSize);
      writeTimeline(out, timeline);
      if (appendMillis == 0 && sender == null) {
        begin(out, numbers.message(), messageSize);
        writeMessage(out, item.message());
      }
      if (!key.isEmpty()) {
        out.writeString(numbers.key(), key);
      }
      if (hasLast) {
        out.writeSInt64(numbers.last(), last);
      }
      if (firstMillis != 0) {
        out.writeInt64(numbers.first(), firstMillis);
      }
      if (sendMillis != 0) {
        out.writeInt64(AppendRequest.SEND_TIME_MS_FIELD_NUMBER, sendMillis);
      }
      if (sender != null) {
        if (ttlMillis == 0) {
          begin(out, AppendRequest.MEMBER_MESSAGE_FIELD_NUMBER, memberSize);
        } else {
          begin(out, AppendRequest.EXPIRING_MESSAGE_FIELD_NUMBER, expiringSize);
          begin(out, ExpiringMessage.MEMBER_MESSAGE_FIELD_NUMBER, memberSize);
        }
        begin(out, MemberMessage.MESSAGE_FIELD_NUMBER, messageSize);
        writeMessage(out, item.message());
        out.writeMessage(MemberMessage.SENDER_FIELD_NUMBER, sender);
        if (ttlMillis != 0) {
          out.writeInt64(ExpiringMessage.TTL_MS_FIELD_NUMBER, ttlMillis);
        }
      } else if (appendMillis != 0) {
        begin(out, numbers.timed(), timedSize);
        begin(out, TimedMessage.MESSAGE_FIELD_NUMBER, messageSize);
        writeMessage(out, item.message());
        out.writeInt64(APPEND_TIME_MS_FIELD_NUMBER, appendMillis);
      }
    } catch (IOException e) {
      throw new AssertionError("writing to memory failed", e);
    }
    out.checkNoSpaceLeft();
    return bytes;
  }

  /** A field of an identifier is as long as such a value of a message. */
  static int timelineSize(List<Value> timeline) {
    int size = 0;
    for (int i = 0; i < timeline.size(); i++) {
      size += fieldSize(valueSize(timeline.get(i)));
    }
    return size;
  }

  static void writeTimeline(CodedOutputStream out, List<Value> timeline) throws IOException {
    for (int i = 0; i < timeline.size(); i++) {
      Value value = timeline.get(i);
      begin(out, TimelineId.FIELDS_FIELD_NUMBER, valueSize(value));
      if (value instanceof Value.Text v) {
        out.writeString(IdentifierValue.STRING_VALUE_FIELD_NUMBER, v.value());
      } else if (value instanceof Value.Int64 v) {
        out.writeSInt64(IdentifierValue.INT64_VALUE_FIELD_NUMBER, v.value());
      } else {
        out.writeByteArray(
            IdentifierValue.BYTES_VALUE_FIELD_NUMBER, ((Value.Bytes) value).uncopied());
      }
    }
  }

  private static int messageSize(Map<String, Value> fields) {
    int size = 0;
    for (Map.Entry<String, Value> field : fields.entrySet()) {
      size +=
          fieldSize(
              computeStringSize(NAME, field.getKey()) + fieldSize(valueSize(field.getValue())));
    }
    return size;
  }

  private static void writeMessage(CodedOutputStream out, Message message) throws IOException {
    for (Map.Entry<String, Value> field : message.fields().entrySet()) {
      int valueSize = valueSize(field.getValue());
      begin(out, FIELDS, computeStringSize(NAME, field.getKey()) + fieldSize(valueSize));
      out.writeString(NAME, field.getKey());
      begin(out, VALUE, valueSize);
      if (message.isJson(field.getKey())) {
        // As long as a string: both tags take one byte.
        out.writeString(JSON_VALUE_FIELD_NUMBER, ((Value.Text) field.getValue()).value());
      } else {
        writeValue(out, field.getValue());
      }
    }
  }

  private static int valueSize(Value value) {
    if (value instanceof Value.Text v) {
      return computeStringSize(STRING_VALUE_FIELD_NUMBER, v.value());
    } else if (value instanceof Value.Bytes v) {
      return computeByteArraySize(BYTES_VALUE_FIELD_NUMBER, v.uncopied());
    } else if (value instanceof Value.Int64 v) {
      return computeSInt64Size(INT64_VALUE_FIELD_NUMBER, v.value());
    } else if (value instanceof Value.Bool v) {
      return computeBoolSize(BOOL_VALUE_FIELD_NUMBER, v.value());
    } else if (value instanceof Value.Float64 v) {
      return computeDoubleSize(DOUBLE_VALUE_FIELD_NUMBER, v.value());
    }
    return WireValues.toWire(value).getSerializedSize();
  }

  private static void writeValue(CodedOutputStream out, Value value) throws IOException {
    if (value instanceof Value.Text v) {
      out.writeString(STRING_VALUE_FIELD_NUMBER, v.value());
    } else if (value instanceof Value.Bytes v) {
      out.writeByteArray(BYTES_VALUE_FIELD_NUMBER, v.uncopied());
    } else if (value instanceof Value.Int64 v) {
      out.writeSInt64(INT64_VALUE_FIELD_NUMBER, v.value());
    } else if (value instanceof Value.Bool v) {
      out.writeBool(BOOL_VALUE_FIELD_NUMBER, v.value());
    } else if (value instanceof Value.Float64 v) {
      out.writeDouble(DOUBLE_VALUE_FIELD_NUMBER, v.value());
    } else {
      WireValues.toWire(value).writeTo(out);
    }
  }

  /** Of a message of so many bytes, as a field with a number below 16. */
  static int fieldSize(int messageSize) {
    return 1 + computeUInt32SizeNoTag(messageSize) + messageSize;
  }

  static void begin(CodedOutputStream out, int field, int messageSize) throws IOException {
    out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(messageSize);
  }
}
