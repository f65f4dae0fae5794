package io.tideline.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/** All that a client of HTTP/2 sends on a connection, made by hand (RFC 9113, 7541). */
final class Http2Frames {

  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int RST_STREAM = 3;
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
    begin(method, "application/json");
    frame(DATA, END_STREAM, stream, json.getBytes(UTF_8));
    return this;
  }

  /** Adds the headers of a call, whose body is yet to come. */
  Http2Frames begin(String method, String contentType) {
    ByteArrayOutputStream headers = new ByteArrayOutputStream();
    literal(headers, ":method", "POST");
    literal(headers, ":scheme", "http");
    literal(headers, ":authority", "node");
    literal(headers, ":path", Contract.path(Contract.method(method)));
    literal(headers, "content-type", contentType);
    literal(headers, "accept", "text/event-stream");
    stream += 2;
    frame(HEADERS, END_HEADERS, stream, headers.toByteArray());
    return this;
  }

  /** Reads what a server sends until it resets a stream; the code of that. */
  static int awaitReset(InputStream from) throws IOException {
    DataInputStream frames = new DataInputStream(from);
    while (true) {
      int lengthAndType = frames.readInt();
      frames.skipNBytes(5);
      if ((lengthAndType & 0xff) == RST_STREAM) {
        return frames.readInt();
      }
      frames.skipNBytes(lengthAndType >>> 8);
    }
  }

  /** Adds a request for a page. */
  Http2Frames get(String path) {
    ByteArrayOutputStream headers = new ByteArrayOutputStream();
    literal(headers, ":method", "GET");
    literal(headers, ":scheme", "http");
    literal(headers, ":authority", "localhost");
    literal(headers, ":path", path);
    stream += 2;
    frame(HEADERS, END_HEADERS | END_STREAM, stream, headers.toByteArray());
    return this;
  }

  /** Reads what the node sends until it has begun so many responses. */
  static void awaitResponses(InputStream in, int count) throws IOException {
    DataInputStream frames = new DataInputStream(in);
    for (int begun = 0; begun < count; ) {
      int lengthAndType = frames.readInt();
      frames.skipNBytes(1 + Integer.BYTES + (lengthAndType >>> 8));
      begun += (lengthAndType & 0xff) == HEADERS ? 1 : 0;
    }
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
