package io.tideline.server.command.format;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import java.io.IOException;
import java.util.Collection;
import java.util.function.Predicate;

/**
 * Reads and writes protobuf messages that the log and records hold. Unlike a request, such a
 * message must be understood whole: a member that overlooked a part of it would come to another
 * state than others.
 */
public final class ProtoFormat {

  private ProtoFormat() {}

  /** The same bytes for the same content: the entries of maps are in key order. */
  public static byte[] encode(MessageLite message) {
    byte[] bytes = new byte[message.getSerializedSize()];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    out.useDeterministicSerialization();
    try {
      message.writeTo(out);
    } catch (IOException e) {
      throw new AssertionError("writing to memory failed", e);
    }
    out.checkNoSpaceLeft();
    return bytes;
  }

  /**
   * Reads a message.
   *
   * @param what it is, for people
   * @throws FormatException if it is damaged, or has a field or value that this program lacks
   */
  public static <M extends Message> M parse(Parser<M> parser, byte[] bytes, String what)
      throws FormatException {
    return parse(parser, bytes, what, _ -> false);
  }

  /**
   * As above, but spares frequent messages the slow search for unknown parts. Only the version gate
   * keeps those out of them.
   */
  public static <M extends Message> M parse(
      Parser<M> parser, byte[] bytes, String what, Predicate<M> isFrequent) throws FormatException {
    M message;
    try {
      message = parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      FormatException wrapped = new FormatException(what + " is unreadable: " + e.getMessage());
      wrapped.initCause(e);
      throw wrapped;
    }
    if (!isFrequent.test(message) && !isKnown(message)) {
      throw new FormatException(
          what + " has parts that this program does not know; start the program that wrote it");
    }
    return message;
  }

  private static boolean isKnown(Object value) {
    return switch (value) {
      case Message message ->
          message.getUnknownFields().asMap().isEmpty()
              && message.getAllFields().values().stream().allMatch(ProtoFormat::isKnown);
      case Collection<?> values -> values.stream().allMatch(ProtoFormat::isKnown);
      // An unknown number has a descriptor without a place in the enum.
      case EnumValueDescriptor number -> number.getIndex() >= 0;
      default -> true;
    };
  }
}
