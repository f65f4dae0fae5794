package io.tideline.client;

import static com.google.protobuf.CodedOutputStream.computeByteArraySize;
import static com.google.protobuf.CodedOutputStream.computeUInt32Size;
import static com.google.protobuf.CodedOutputStream.computeUInt32SizeNoTag;
import static com.google.protobuf.CodedOutputStream.computeUInt64Size;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.DeliveryServiceGrpc;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.MultiplexCall;
import io.tideline.proto.v1.MultiplexError;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.proto.v1.MultiplexRequest;
import io.tideline.proto.v1.MultiplexResponse;
import io.tideline.proto.v1.SearchServiceGrpc;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.UserServiceGrpc;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The messages of the method Multiplex. They only wrap requests and replies, which stay encoded: a
 * reply is read by the thread that tells it, not by the network's.
 */
final class WireMultiplex {

  static final MethodDescriptor<byte[], ByteString> METHOD =
      TimelineServiceGrpc.getMultiplexMethod().toBuilder(new EncodedMessages(), EntryPages.BYTES)
          .build();

  /** A larger request is worth a call of its own, and would hold up those behind it. */
  static final int REQUEST_BYTES_MAX = 16 << 10;

  private static final Metadata.Key<String> METHODS =
      Metadata.Key.of("tideline-multiplex-methods", Metadata.ASCII_STRING_MARSHALLER);

  /**
   * The services with the option {@code multiplexed}; calls of others never open a stream. To read
   * the option would make each program parse the protos' descriptors at its first call. So {@code
   * MultiplexedServicesTest} compares this list with the protos.
   */
  private static final Set<String> SERVICES =
      Set.of(
          TimelineServiceGrpc.SERVICE_NAME,
          MetaServiceGrpc.SERVICE_NAME,
          CursorServiceGrpc.SERVICE_NAME,
          MemberServiceGrpc.SERVICE_NAME,
          DeliveryServiceGrpc.SERVICE_NAME,
          InboxServiceGrpc.SERVICE_NAME,
          UserServiceGrpc.SERVICE_NAME,
          SearchServiceGrpc.SERVICE_NAME);

  /**
   * A method that a stream carries.
   *
   * @param field of its request in a call, and of its response in a reply
   */
  record Kind<R>(MethodDescriptor<?, R> method, int field) {

    /**
     * What a call has as its method; empty for one with a field of its own, which all nodes know.
     */
    String name() {
      return field == MultiplexCall.REQUEST_FIELD_NUMBER ? method.getFullMethodName() : "";
    }

    @SuppressWarnings("unchecked") // Each case makes what the marshaller would.
    R decode(ByteString reply) throws IOException {
      MethodDescriptor.Marshaller<R> marshaller = method.getResponseMarshaller();
      if (marshaller instanceof MethodDescriptor.PrototypeMarshaller<R> typed
          && typed.getMessagePrototype() instanceof MessageLite prototype) {
        return (R) prototype.getParserForType().parseFrom(reply);
      }
      return EntryPages.BYTES.equals(marshaller) ? (R) reply : marshaller.parse(reply.newInput());
    }
  }

  static final Kind<AppendResponse> APPEND =
      new Kind<>(WireBatches.APPEND, MultiplexCall.APPEND_FIELD_NUMBER);

  private static final Kind<?>[] KINDS = {
    APPEND,
    new Kind<>(WireReads.SCAN, MultiplexCall.SCAN_FIELD_NUMBER),
    new Kind<>(WireReads.SYNC, MultiplexCall.SYNC_FIELD_NUMBER)
  };

  /** The field of a reply that is a failure. */
  static final int ERROR = MultiplexReply.ERROR_FIELD_NUMBER;

  private static final int VARINT = WireFormat.WIRETYPE_VARINT;
  private static final int DELIMITED = WireFormat.WIRETYPE_LENGTH_DELIMITED;

  // Tags: a field's number, then three bits of its type.
  private static final int CALL = MultiplexRequest.CALLS_FIELD_NUMBER << 3 | DELIMITED;
  private static final int REPLY = MultiplexResponse.REPLIES_FIELD_NUMBER << 3 | DELIMITED;
  private static final int GOING_AWAY = MultiplexResponse.GOING_AWAY_FIELD_NUMBER << 3 | VARINT;
  private static final int ID = MultiplexReply.ID_FIELD_NUMBER << 3 | VARINT;
  private static final int FAILED = ERROR << 3 | DELIMITED;
  private static final int APPENDED = MultiplexReply.APPEND_FIELD_NUMBER << 3 | DELIMITED;
  private static final int SCANNED = MultiplexReply.SCAN_FIELD_NUMBER << 3 | DELIMITED;
  private static final int SYNCED = MultiplexReply.SYNC_FIELD_NUMBER << 3 | DELIMITED;
  private static final int RESPONSE = MultiplexReply.RESPONSE_FIELD_NUMBER << 3 | DELIMITED;
  private static final int PASSED_ON = MultiplexReply.PASSED_ON_FIELD_NUMBER << 3 | VARINT;
  private static final int ROUTE = MultiplexReply.ROUTE_FIELD_NUMBER << 3 | DELIMITED;

  record Response(List<Reply> replies, boolean isGoingAway) {}

  /**
   * @param field that holds the body; 0 for none
   * @param route an encoded PartitionDescriptor
   */
  record Reply(long id, int field, ByteString body, boolean passedOn, @Nullable ByteString route) {}

  private WireMultiplex() {}

  /** Null if no stream carries the method. */
  @SuppressWarnings("unchecked") // A kind has the types of its method.
  static <R> @Nullable Kind<R> kindOf(MethodDescriptor<?, R> method) {
    for (Kind<?> kind : KINDS) {
      if (kind.method().equals(method)) {
        return (Kind<R>) kind;
      }
    }
    return SERVICES.contains(method.getServiceName()) && !method.equals(WireReads.WIDE_SYNC)
        ? new Kind<>(method, MultiplexCall.REQUEST_FIELD_NUMBER)
        : null;
  }

  /** The methods that a node's headers name. A proxy may have dropped them. */
  static Set<String> methodsIn(Metadata headers) {
    String names = headers.get(METHODS);
    return names == null ? Set.of() : Set.copyOf(List.of(names.split(",", -1)));
  }

  /** Of a request, which is either encoded or a message. */
  static int sizeOf(Object request) {
    return request instanceof byte[] encoded
        ? encoded.length
        : ((MessageLite) request).getSerializedSize();
  }

  static byte[] encode(Object request) {
    return request instanceof byte[] encoded ? encoded : ((MessageLite) request).toByteArray();
  }

  /** A MultiplexRequest that cancels calls. */
  static byte[] cancellation(List<Long> ids) {
    return MultiplexRequest.newBuilder().addAllCancelledIds(ids).build().toByteArray();
  }

  /** A MultiplexRequest, in which each call has the time that is left to it. */
  static byte[] request(List<StreamedAttempt<?>> calls, long nowNanoTime) {
    int size = 0;
    for (StreamedAttempt<?> call : calls) {
      int callSize = size(call, nowNanoTime);
      size += computeUInt32SizeNoTag(CALL) + computeUInt32SizeNoTag(callSize) + callSize;
    }
    byte[] bytes = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      for (StreamedAttempt<?> call : calls) {
        out.writeUInt32NoTag(CALL);
        out.writeUInt32NoTag(size(call, nowNanoTime));
        out.writeUInt64(MultiplexCall.ID_FIELD_NUMBER, call.id);
        out.writeUInt32(MultiplexCall.TIMEOUT_MS_FIELD_NUMBER, timeoutMillis(call, nowNanoTime));
        out.writeByteArray(call.field(), call.request());
        if (!call.name().isEmpty()) {
          out.writeString(MultiplexCall.METHOD_FIELD_NUMBER, call.name());
        }
        if (!call.traceparent().isEmpty()) {
          out.writeString(MultiplexCall.TRACEPARENT_FIELD_NUMBER, call.traceparent());
        }
      }
    } catch (IOException e) {
      throw new AssertionError("writing to memory failed", e);
    }
    out.checkNoSpaceLeft();
    return bytes;
  }

  private static int size(StreamedAttempt<?> call, long nowNanoTime) {
    return computeUInt64Size(MultiplexCall.ID_FIELD_NUMBER, call.id)
        + computeUInt32Size(MultiplexCall.TIMEOUT_MS_FIELD_NUMBER, timeoutMillis(call, nowNanoTime))
        + computeByteArraySize(call.field(), call.request())
        + (call.name().isEmpty()
            ? 0
            : CodedOutputStream.computeStringSize(MultiplexCall.METHOD_FIELD_NUMBER, call.name()))
        + (call.traceparent().isEmpty()
            ? 0
            : CodedOutputStream.computeStringSize(
                MultiplexCall.TRACEPARENT_FIELD_NUMBER, call.traceparent()));
  }

  /** Rounded up, and never 0, which would be no deadline. */
  private static int timeoutMillis(StreamedAttempt<?> call, long nowNanoTime) {
    long millis = TimeUnit.NANOSECONDS.toMillis(call.deadlineNanoTime() - nowNanoTime - 1) + 1;
    return (int) Math.max(1, Math.min(Integer.MAX_VALUE, millis));
  }

  /** Splits a MultiplexResponse without a copy. */
  static Response response(ByteString message) {
    CodedInputStream in = message.newCodedInput();
    List<Reply> replies = new ArrayList<>();
    boolean isGoingAway = false;
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        switch (tag) {
          case REPLY -> replies.add(reply(message, in));
          case GOING_AWAY -> isGoingAway = in.readBool();
          default -> in.skipField(tag);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new Response(replies, isGoingAway);
  }

  private static Reply reply(ByteString message, CodedInputStream in) throws IOException {
    int outer = in.pushLimit(in.readRawVarint32());
    long id = 0;
    int field = 0;
    ByteString body = ByteString.EMPTY;
    boolean passedOn = false;
    ByteString route = null;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case ID -> id = in.readUInt64();
        case FAILED, APPENDED, SCANNED, SYNCED, RESPONSE -> {
          field = WireFormat.getTagFieldNumber(tag);
          int length = in.readRawVarint32();
          in.skipRawBytes(length);
          body = message.substring(in.getTotalBytesRead() - length, in.getTotalBytesRead());
        }
        case PASSED_ON -> passedOn = in.readBool();
        case ROUTE -> route = in.readBytes();
        default -> in.skipField(tag);
      }
    }
    in.popLimit(outer);
    return new Reply(id, field, body, passedOn, route);
  }

  /** A MultiplexError as the status and trailers of a call of its own. */
  static StatusRuntimeException error(ByteString body) throws IOException {
    MultiplexError error = MultiplexError.parseFrom(body);
    return Status.fromCodeValue(error.getCode())
        .withDescription(error.getMessage())
        .asRuntimeException(
            error.hasDetail() ? ErrorDecoder.trailersWith(error.getDetail()) : new Metadata());
  }
}
