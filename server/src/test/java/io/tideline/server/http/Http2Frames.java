package io.tideline.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;

/** All that a client of HTTP/2 sends on a connection, made by hand (RFC 9113, 7541). */
final class Http2Frames {

  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int SETTINGS = 4;
  private static final int END_STREAM = 1;
  private static final int END_HEADERS = 4;
  private static final short INITIAL_WINDOW_SIZE = 4;

  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private int stream = -1;

  Http2Frames() {
    bytes.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(UTF_8));
    frame(SETTINGS, 0, 0, new byte[0]);
  }

  /** Says that the client takes no bodies. */
  Http2Frames takingNothing() {
    frame(SETTINGS, 0, 0, ByteBuffer.allocate(6).putShort(INITIAL_WINDOW_SIZE).putInt(0).array());
    return this;
  }

  /** Adds a call with JSON. */
  Http2Frames call(String method, String json) {
    ByteArrayOutputStream headers = new ByteArrayOutputStream();
    literal(headers, ":method", "POST");
    literal(headers, ":scheme", "http");
    literal(headers, ":authority", "node");
    literal(headers, ":path", Contract.path(Contract.method(method)));
    literal(headers, "content-type", "application/json");
    literal(headers, "accept", "text/event-stream");
    stream += 2;
    frame(HEADERS, END_HEADERS, stream, headers.toByteArray());
    frame(DATA, END_STREAM, stream, json.getBytes(UTF_8));
    return this;
  }

  byte[] toBytes() {
    return bytes.toByteArray();
  }

  /** Of up to 126 characters each. */
  private static void literal(ByteArrayOutputStream headers, String name, String value) {
    headers.write(0);
    headers.write(name.length());
    headers.writeBytes(name.getBytes(UTF_8));
    headers.write(value.length());
    headers.writeBytes(value.getBytes(UTF_8));
  }

  private void frame(int type, int flags, int id, byte[] payload) {
    bytes.writeBytes(
        ByteBuffer.allocate(9)
            .putInt((payload.length << 8) | type)
            .put((byte) flags)
            .putInt(id)
            .array());
    bytes.writeBytes(payload);
  }
}
