package io.tideline.server.tablestore.wire;

import com.google.protobuf.ByteString;

/** The value of a cell. */
public sealed interface Variant {

  record Int(long value) implements Variant {}

  record Real(double value) implements Variant {}

  record Bool(boolean value) implements Variant {}

  /** {@link PlainBuffer} reads only valid UTF-8. */
  record Text(ByteString utf8) implements Variant {
    public static Text of(String text) {
      return new Text(ByteString.copyFromUtf8(text));
    }
  }

  record Blob(ByteString bytes) implements Variant {}

  /** Only in the keys of requests. */
  enum Placeholder implements Variant {
    INF_MIN,
    INF_MAX,
    AUTO_INCREMENT
  }
}
