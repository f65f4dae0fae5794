package io.tideline.server.service.multiplex;

import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static com.google.protobuf.WireFormat.WIRETYPE_VARINT;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.tideline.proto.v1.MultiplexCall;
import io.tideline.proto.v1.MultiplexRequest;
import io.tideline.server.service.call.WireDiagnosis;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.trace.Trace;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A {@link MultiplexCall} whose request is still in wire form, so that a malformed request fails
 * alone.
 *
 * @param timeoutMillis 0 for none
 * @param field that has the request; 0 if none has
 * @param trace null if it names no valid one
 */
record Envelope(long id, long timeoutMillis, int field, byte[] request, @Nullable Trace trace) {

  private static final int CALL =
      MultiplexRequest.CALLS_FIELD_NUMBER << 3 | WIRETYPE_LENGTH_DELIMITED;
  private static final int ID = MultiplexCall.ID_FIELD_NUMBER << 3 | WIRETYPE_VARINT;
  private static final int TIMEOUT = MultiplexCall.TIMEOUT_MS_FIELD_NUMBER << 3 | WIRETYPE_VARINT;
  private static final int TRACEPARENT =
      MultiplexCall.TRACEPARENT_FIELD_NUMBER << 3 | WIRETYPE_LENGTH_DELIMITED;

  private static final FieldPath CALLS = FieldPath.of("calls");
  private static final byte[] NO_REQUEST = {};

  /** The calls of a {@link MultiplexRequest}; refuses it whole if it is none, or has too many. */
  static List<Envelope> allOf(byte[] message) {
    List<Envelope> calls = new ArrayList<>();
    int count = 0;
    CodedInputStream in = CodedInputStream.newInstance(message);
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        if (tag == CALL && count++ < Limits.MULTIPLEX_CALLS_MAX) {
          calls.add(read(in));
        } else {
          in.skipField(tag);
        }
      }
    } catch (IOException malformed) {
      throw WireDiagnosis.of(MultiplexRequest.getDescriptor(), message).toException();
    }
    Check.countAtMost(CALLS, count, Limits.MULTIPLEX_CALLS_MAX, "send several messages");
    return calls;
  }

  private static Envelope read(CodedInputStream in) throws IOException {
    int outer = in.pushLimit(in.readRawVarint32());
    long id = 0;
    long timeoutMillis = 0;
    int field = 0;
    byte[] request = NO_REQUEST;
    Trace trace = null;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case ID -> id = in.readUInt64();
        case TIMEOUT -> timeoutMillis = Integer.toUnsignedLong(in.readUInt32());
        case TRACEPARENT -> trace = Trace.parse(in.readString());
        default -> {
          if (isRequest(tag)) {
            field = WireFormat.getTagFieldNumber(tag);
            request = in.readByteArray();
          } else {
            in.skipField(tag);
          }
        }
      }
    }
    in.popLimit(outer);
    return new Envelope(id, timeoutMillis, field, request, trace);
  }

  private static boolean isRequest(int tag) {
    int field = WireFormat.getTagFieldNumber(tag);
    return WireFormat.getTagWireType(tag) == WIRETYPE_LENGTH_DELIMITED
        && field >= MultiplexCall.APPEND_FIELD_NUMBER
        && field <= MultiplexCall.SYNC_FIELD_NUMBER;
  }
}
