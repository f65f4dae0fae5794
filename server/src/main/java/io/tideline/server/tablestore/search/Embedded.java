package io.tideline.server.tablestore.search;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.tideline.server.tablestore.wire.OtsException;

/** Messages that travel as the bytes of another. */
final class Embedded {

  private Embedded() {}

  static <M> M parse(Parser<M> parser, ByteString bytes, String what) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw OtsException.invalid("The " + what + " cannot be read.");
    }
  }
}
