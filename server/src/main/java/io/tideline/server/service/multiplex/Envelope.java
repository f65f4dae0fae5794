package io.tideline.server.service.multiplex;

import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static com.google.protobuf.WireFormat.WIRETYPE_VARINT;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.tideline.proto.internal.v1.PeerCall;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.MultiplexCall;
import io.tideline.proto.v1.MultiplexRequest;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.service.call.WireDiagnosis;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import io.tideline.server.trace.Trace;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A {@link MultiplexCall} whose request is still in wire form, so that a malformed request fails
 * alone.
 *
 * @param timeoutMillis 0 for none
 * @param field that has the request; 0 if none has. The response gets the same number
 * @param method its full name
 * @param trace null if it names no valid one
 * @param passedOn the fields that only a {@link PeerCall} has
 */
record Envelope(
    long id,
    long timeoutMillis,
    int field,
    String method,
    byte[] request,
    @Nullable Trace trace,
    PassedOn passedOn) {

  /** As the headers of {@link PeerCalls} say them. */
  record PassedOn(int entryBytesMax, boolean isOnlyIfSmall, boolean isByLease) {}

  /** A {@link MultiplexRequest}. */
  record Batch(List<Envelope> calls, Set<Long> cancelledIds) {}

  private static final int CALL =
      MultiplexRequest.CALLS_FIELD_NUMBER << 3 | WIRETYPE_LENGTH_DELIMITED;
  private static final int ID = MultiplexCall.ID_FIELD_NUMBER << 3 | WIRETYPE_VARINT;
  private static final int TIMEOUT = MultiplexCall.TIMEOUT_MS_FIELD_NUMBER << 3 | WIRETYPE_VARINT;
  private static final int TRACEPARENT =
      MultiplexCall.TRACEPARENT_FIELD_NUMBER << 3 | WIRETYPE_LENGTH_DELIMITED;

  private static final int METHOD =
      MultiplexCall.METHOD_FIELD_NUMBER << 3 | WIRETYPE_LENGTH_DELIMITED;
  private static final int ENTRY_BYTES_MAX =
      PeerCall.ENTRY_BYTES_MAX_FIELD_NUMBER << 3 | WIRETYPE_VARINT;
  private static final int ONLY_IF_SMALL =
      PeerCall.ONLY_IF_SMALL_FIELD_NUMBER << 3 | WIRETYPE_VARINT;
  private static final int BY_LEASE = PeerCall.BY_LEASE_FIELD_NUMBER << 3 | WIRETYPE_VARINT;
  private static final int CANCELLED_ID =
      MultiplexRequest.CANCELLED_IDS_FIELD_NUMBER << 3 | WIRETYPE_VARINT;
  private static final int CANCELLED_IDS =
      MultiplexRequest.CANCELLED_IDS_FIELD_NUMBER << 3 | WIRETYPE_LENGTH_DELIMITED;
  private static final FieldPath CANCELLED = FieldPath.of("cancelled_ids");
  private static final FieldPath CALLS = FieldPath.of("calls");
  private static final byte[] NO_REQUEST = {};

  /** The calls of a {@link MultiplexRequest}; refuses it whole if it is none, or has too many. */
  static Batch allOf(byte[] message) {
    List<Envelope> calls = new ArrayList<>();
    List<Long> cancelled = new ArrayList<>();
    int count = 0;
    CodedInputStream in = CodedInputStream.newInstance(message);
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        if (tag == CALL && count++ < Limits.MULTIPLEX_CALLS_MAX) {
          calls.add(read(in));
        } else if (tag == CANCELLED_ID) {
          readCancelled(in, cancelled);
        } else if (tag == CANCELLED_IDS) {
          int outer = in.pushLimit(in.readRawVarint32());
          while (!in.isAtEnd()) {
            readCancelled(in, cancelled);
          }
          in.popLimit(outer);
        } else {
          in.skipField(tag);
        }
      }
    } catch (IOException malformed) {
      throw WireDiagnosis.of(MultiplexRequest.getDescriptor(), message).toException();
    }
    Check.countAtMost(CALLS, count, Limits.MULTIPLEX_CALLS_MAX, "send several messages");
    return new Batch(calls, Set.copyOf(cancelled));
  }

  private static void readCancelled(CodedInputStream in, List<Long> ids) throws IOException {
    ids.add(in.readUInt64());
    Check.countAtMost(CANCELLED, ids.size(), Limits.MULTIPLEX_CALLS_MAX, "send several messages");
  }

  private static Envelope read(CodedInputStream in) throws IOException {
    int outer = in.pushLimit(in.readRawVarint32());
    long id = 0;
    long timeoutMillis = 0;
    int field = 0;
    String named = "";
    byte[] request = NO_REQUEST;
    Trace trace = null;
    int entryBytesMax = PeerCalls.NO_LIMIT;
    boolean isOnlyIfSmall = false;
    boolean isByLease = false;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case ID -> id = in.readUInt64();
        case TIMEOUT -> timeoutMillis = Integer.toUnsignedLong(in.readUInt32());
        case METHOD -> named = in.readString();
        case TRACEPARENT -> trace = Trace.parse(in.readString());
        case ENTRY_BYTES_MAX -> entryBytesMax = in.readInt32();
        case ONLY_IF_SMALL -> isOnlyIfSmall = in.readBool();
        case BY_LEASE -> isByLease = in.readBool();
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
    return new Envelope(
        id,
        timeoutMillis,
        field,
        methodOf(field, named),
        request,
        trace,
        new PassedOn(entryBytesMax, isOnlyIfSmall, isByLease));
  }

  private static String methodOf(int field, String named) {
    return switch (field) {
      case MultiplexCall.APPEND_FIELD_NUMBER ->
          TimelineServiceGrpc.getAppendMethod().getFullMethodName();
      case MultiplexCall.SCAN_FIELD_NUMBER ->
          TimelineServiceGrpc.getScanMethod().getFullMethodName();
      case MultiplexCall.SYNC_FIELD_NUMBER ->
          TimelineServiceGrpc.getSyncMethod().getFullMethodName();
      case MultiplexCall.REQUEST_FIELD_NUMBER -> named;
      default -> "";
    };
  }

  /** Why it fails if the node does not carry its method. */
  Failure notCarried() {
    if (field == 0) {
      return Failure.of(
              ErrorReason.ERROR_REASON_REQUIRED,
              "the call has no request that this node knows; give a method and its request")
          .withField("call");
    }
    String shown = Texts.shorten(method, Limits.ERROR_VALUE_CHARS_MAX);
    return Failure.of(
            ErrorReason.ERROR_REASON_NOT_IMPLEMENTED,
            "the stream does not carry the method \"" + shown + "\"; make a plain call")
        .withField("method")
        .withValue(shown)
        .withLimit("those in the header tideline-multiplex-methods");
  }

  private static boolean isRequest(int tag) {
    int field = WireFormat.getTagFieldNumber(tag);
    return WireFormat.getTagWireType(tag) == WIRETYPE_LENGTH_DELIMITED
        && field >= MultiplexCall.APPEND_FIELD_NUMBER
        && field <= MultiplexCall.REQUEST_FIELD_NUMBER;
  }
}
