package io.tideline.server.http;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.Descriptors.MethodDescriptor;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Limits;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.eclipse.jetty.http.HttpFields;

/**
 * Connect's streams: each message stands behind a byte of flags and four of length. The status is
 * always 200; a last message in JSON tells how the call has ended.
 */
final class StreamDialect implements Dialect {

  private static final int PREFIX_BYTES = 1 + Integer.BYTES;
  private static final byte MESSAGE = 0;
  private static final byte COMPRESSED = 1;
  private static final byte END_OF_STREAM = 2;

  private final Exchange exchange;
  private final MethodDescriptor method;
  private final Codec codec;
  private boolean begun;

  StreamDialect(Exchange exchange, MethodDescriptor method, Codec codec) {
    this.exchange = exchange;
    this.method = method;
    this.codec = codec;
  }

  @Override
  public byte[] request(HttpMemory.Share memory) throws IOException {
    RequestBody body = exchange.body(method, Limits.REQUEST_BYTES_MAX, memory);
    return body.toWire(codec, method.getInputType(), message(body, memory));
  }

  private byte[] message(RequestBody body, HttpMemory.Share memory) throws IOException {
    byte[] envelope = body.read();
    if (envelope.length < PREFIX_BYTES
        || (envelope[0] != MESSAGE && envelope[0] != COMPRESSED)
        || ByteBuffer.wrap(envelope).getInt(1) != envelope.length - PREFIX_BYTES) {
      throw Failure.of(
              ERROR_REASON_MALFORMED_REQUEST,
              "a body of the type "
                  + codec.streamType()
                  + " must be a zero byte, the request's length in 4 bytes (big-endian), and the"
                  + " request; for plain JSON use application/json with Accept: text/event-stream")
          .withField("request")
          .toException();
    }
    boolean isCompressed = envelope[0] == COMPRESSED;
    String encoding = exchange.header(Headers.STREAM_ENCODING);
    if (isCompressed && !Gzip.isNamed(encoding)) {
      throw Headers.wrong(
          Headers.STREAM_ENCODING,
          Objects.requireNonNullElse(encoding, ""),
          "gzip if a message is flagged as compressed");
    }
    memory.reserve(envelope.length - PREFIX_BYTES);
    byte[] message = Arrays.copyOfRange(envelope, PREFIX_BYTES, envelope.length);
    memory.release(envelope.length);
    return isCompressed ? body.inflate(message) : message;
  }

  @Override
  public void begin(Metadata headers) throws IOException {
    begun = true;
    open(exchange, codec.streamType(), headers);
  }

  /** Sends the headers of a stream at once, and asks proxies to hold nothing back. */
  static void open(Exchange exchange, String contentType, Metadata headers) throws IOException {
    HttpFields.Mutable fields = exchange.respond(200, contentType);
    fields.put("Cache-Control", "no-store").put("X-Accel-Buffering", "no");
    Headers.tell(headers, "", fields::add);
    exchange.flush();
  }

  @Override
  public void reply(byte[] wire) throws IOException {
    int size = codec.size(method.getOutputType(), wire);
    exchange.out().write(ByteBuffer.allocate(PREFIX_BYTES).put(MESSAGE).putInt(size).array());
    codec.write(method.getOutputType(), wire, exchange.out());
    exchange.flush();
  }

  @Override
  public void end(Status status, Metadata trailers) throws IOException {
    ByteArrayOutputStream last = new ByteArrayOutputStream();
    Json.write(json -> writeEnd(status, trailers, json), last);
    byte[] framed =
        ByteBuffer.allocate(PREFIX_BYTES + last.size())
            .put(END_OF_STREAM)
            .putInt(last.size())
            .put(last.toByteArray())
            .array();
    if (begun) {
      exchange.out().write(framed);
      exchange.finish();
    } else {
      exchange.respond(200, codec.streamType());
      exchange.refuse(framed);
    }
  }

  private static void writeEnd(Status status, Metadata trailers, JsonGenerator json)
      throws IOException {
    json.writeStartObject();
    if (!status.isOk()) {
      json.writeFieldName("error");
      ConnectErrors.json(status, trailers).writeTo(json);
    }
    Map<String, String> metadata = new TreeMap<>();
    Headers.tell(trailers, "", metadata::put);
    if (!metadata.isEmpty()) {
      json.writeObjectFieldStart("metadata");
      for (Map.Entry<String, String> trailer : metadata.entrySet()) {
        json.writeFieldName(trailer.getKey());
        json.writeArray(new String[] {trailer.getValue()}, 0, 1);
      }
      json.writeEndObject();
    }
    json.writeEndObject();
  }
}
