package io.tideline.server.http;

import com.google.common.io.ByteStreams;
import com.google.common.io.CountingOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import java.io.IOException;
import java.io.OutputStream;

/** The two forms of a message. */
enum Codec {
  JSON("json"),
  PROTO("proto");

  /**
   * Heap for each byte of JSON while it is read, at worst: one long string as the parser's
   * characters (2), as a String (2), in UTF-8 (1), and the wire form while it grows (2).
   */
  private static final int READING_FACTOR = 7;

  private final String suffix;

  Codec(String suffix) {
    this.suffix = suffix;
  }

  String unaryType() {
    return "application/" + suffix;
  }

  String streamType() {
    return "application/connect+" + suffix;
  }

  /**
   * @param memory has the message, and afterwards its wire form instead
   */
  byte[] toWire(Descriptor type, byte[] message, HttpMemory.Share memory) {
    if (this == PROTO) {
      return message;
    }
    long reading = (long) READING_FACTOR * message.length;
    memory.reserve(reading);
    byte[] wire = JsonRequest.toWire(type, message);
    memory.release(message.length + reading - wire.length);
    return wire;
  }

  void write(Descriptor type, byte[] wire, OutputStream out) throws IOException {
    if (this == PROTO) {
      out.write(wire);
    } else {
      Json.write(JsonReply.of(type, wire), out);
    }
  }

  /** Bytes that {@link #write} will write. Counted rather than kept: JSON may be ten times more. */
  int size(Descriptor type, byte[] wire) throws IOException {
    CountingOutputStream counted = new CountingOutputStream(ByteStreams.nullOutputStream());
    write(type, wire, counted);
    return Math.toIntExact(counted.getCount());
  }
}
