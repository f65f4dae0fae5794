package io.tideline.server.http;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.Descriptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tideline.proto.v1.TailRequest;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A tail as server-sent events (html.spec.whatwg.org/#server-sent-events). The data of an event is
 * a response in JSON. In a tail of entries, its id tells where the reader stands once they have it.
 * A tail of cursors has no positions, and so no ids. Nor has that of a device, whose position may
 * not fit a header.
 */
final class EventDialect implements Dialect {

  static final String CONTENT_TYPE = "text/event-stream";

  /** The request becomes objects here. Room for {@link TailPositions#TIMELINES_MAX} long names. */
  private static final int REQUEST_BYTES_MAX = 64 << 10;

  /** Heap of those objects for each byte, at worst: an empty message of 2 bytes takes 64. */
  private static final int OBJECTS_FACTOR = 32;

  private final Exchange exchange;
  private final Descriptors.MethodDescriptor method;
  private @Nullable TailPositions positions;
  private boolean begun;

  EventDialect(Exchange exchange, Descriptors.MethodDescriptor method) {
    this.exchange = exchange;
    this.method = method;
  }

  @Override
  public byte[] request(HttpMemory.Share memory) throws IOException {
    RequestBody body = exchange.body(REQUEST_BYTES_MAX, memory);
    byte[] wire = body.toWire(Codec.JSON, method.getInputType(), body.read());
    if (!method.getInputType().equals(TailRequest.getDescriptor())) {
      return wire;
    }
    long objects = (long) OBJECTS_FACTOR * wire.length;
    memory.reserve(objects);
    TailRequest request =
        TailPositions.resumed(TailRequest.parseFrom(wire), exchange.header(TailPositions.HEADER));
    TailPositions kept = new TailPositions(request);
    positions = kept;
    byte[] resumed = request.toByteArray();
    memory.reserve(resumed.length + kept.heapBytes());
    memory.release(wire.length + objects);
    return resumed;
  }

  @Override
  public void begin(Metadata headers) throws IOException {
    begun = true;
    StreamDialect.open(exchange, CONTENT_TYPE, headers);
  }

  @Override
  public void reply(byte[] wire) throws IOException {
    String id = positions != null && positions.pass(wire) ? "id: " + positions.id() + "\n" : "";
    event(id, JsonReply.of(method.getOutputType(), wire));
    exchange.flush();
  }

  @Override
  public void end(Status status, Metadata trailers) throws IOException {
    if (!begun) {
      ConnectErrors.respond(exchange, status, trailers);
      return;
    }
    if (!status.isOk()) {
      event("event: error\n", ConnectErrors.json(status, trailers));
    }
    exchange.finish();
  }

  /** The id comes last: a reader that heeds it before the event is whole still misses nothing. */
  private void event(String lastLine, Json.Value data) throws IOException {
    exchange.out().write("data: ".getBytes(US_ASCII));
    Json.write(data, exchange.out());
    exchange.out().write(("\n" + lastLine + "\n").getBytes(US_ASCII));
  }
}
