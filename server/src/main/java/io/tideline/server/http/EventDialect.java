package io.tideline.server.http;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.Descriptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.TailRequest;
import io.tideline.server.command.format.WireFields;
import io.tideline.server.service.error.Limits;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A tail as server-sent events (html.spec.whatwg.org/#server-sent-events). The data of an event is
 * a response in JSON. In a tail of entries, its id tells where the reader stands once they have it.
 * A tail of cursors has no positions, and so no ids.
 *
 * <p>A device's position may not fit a header, so it travels only in bodies. But libraries
 * reconnect by sending the first body again, which would repeat events, and give patches for a
 * position that the reader no longer has. So the first event of a stream with patches has a fixed
 * id, and a request that returns an id is refused.
 */
final class EventDialect implements Dialect {

  static final String CONTENT_TYPE = "text/event-stream";

  /** The request becomes objects here. Room for {@link TailPositions#TIMELINES_MAX} long names. */
  private static final int REQUEST_BYTES_MAX = 64 << 10;

  /** Heap of those objects for each byte, at worst: an empty message of 2 bytes takes 64. */
  private static final int OBJECTS_FACTOR = 32;

  private static final String PATCHES_ID = "patches";

  private final Exchange exchange;
  private final Descriptors.MethodDescriptor method;
  private @Nullable TailPositions positions;
  private boolean begun;
  private boolean owesPatchesId;

  EventDialect(Exchange exchange, Descriptors.MethodDescriptor method) {
    this.exchange = exchange;
    this.method = method;
  }

  @Override
  public byte[] request(HttpMemory.Share memory) throws IOException {
    boolean isOfDevice = method.getInputType().equals(SyncInboxRequest.getDescriptor());
    RequestBody body =
        exchange.body(method, isOfDevice ? Limits.REQUEST_BYTES_MAX : REQUEST_BYTES_MAX, memory);
    byte[] wire = body.toWire(Codec.JSON, method.getInputType(), body.read());
    if (isOfDevice && asksForPatches(wire)) {
      requireNoId();
      owesPatchesId = true;
    }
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

  private static boolean asksForPatches(byte[] request) {
    for (WireFields at = new WireFields(request); at.next(); ) {
      if (at.number() == SyncInboxRequest.POSITION_PATCHES_FIELD_NUMBER) {
        return at.bits() != 0;
      }
    }
    return false;
  }

  private void requireNoId() {
    String id = exchange.header(TailPositions.HEADER);
    if (id != null && !id.isEmpty()) {
      throw Headers.wrong(
          TailPositions.HEADER,
          id,
          "absent with position_patches; resume with the patched position in the body");
    }
  }

  @Override
  public void begin(Metadata headers) throws IOException {
    begun = true;
    StreamDialect.open(exchange, CONTENT_TYPE, headers);
  }

  @Override
  public void reply(byte[] wire) throws IOException {
    event(idLine(wire), JsonReply.of(method.getOutputType(), wire));
    exchange.flush();
  }

  private String idLine(byte[] reply) {
    if (owesPatchesId) {
      owesPatchesId = false;
      return "id: " + PATCHES_ID + "\n";
    }
    return positions != null && positions.pass(reply) ? "id: " + positions.id() + "\n" : "";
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
