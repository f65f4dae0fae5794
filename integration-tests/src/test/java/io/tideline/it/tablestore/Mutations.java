package io.tideline.it.tablestore;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.tideline.server.tablestore.wire.Cell;
import io.tideline.server.tablestore.wire.OtsException;
import io.tideline.server.tablestore.wire.PlainBuffer;
import io.tideline.server.tablestore.wire.Row;
import io.tideline.server.tablestore.wire.Variant;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;

/** Damages the body of a request, without knowing its schema. */
final class Mutations {

  private static final List<Long> NUMBERS =
      List.of(
          -2L,
          -1L,
          0L,
          1L,
          2L,
          3L,
          4L,
          5L,
          6L,
          7L,
          8L,
          9L,
          10L,
          13L,
          16L,
          101L,
          5_001L,
          86_400L,
          (long) Integer.MIN_VALUE,
          (long) Integer.MAX_VALUE,
          1L << 32,
          Long.MIN_VALUE,
          Long.MIN_VALUE + 1,
          Long.MAX_VALUE - 1,
          Long.MAX_VALUE);

  private static final List<Double> REALS =
      List.of(0.0, -0.0, 1.5, Double.NaN, Double.MAX_VALUE, Double.NEGATIVE_INFINITY);

  /** Some are names of the columns of {@link ValidRequests}. */
  private static final List<String> TEXTS =
      List.of(
          "",
          " ",
          "\0",
          "\r\n",
          "a",
          "text",
          "n",
          "tags",
          "place",
          "id",
          "seq",
          "_",
          "a.b",
          "%s",
          "(",
          "*",
          "\\",
          "[1,",
          "[[],null]",
          "91,181",
          "NaN,0",
          "表格",
          "\uD83D\uDE00",
          "\uFFFF",
          "x".repeat(255),
          "y".repeat(1_025),
          "z ".repeat(20_000));

  /** One of the two values is meant, by the wire type. */
  private record Field(int tag, long number, ByteString bytes) {}

  private final SplittableRandom random;

  Mutations(SplittableRandom random) {
    this.random = random;
  }

  /** Flips, cuts or repeats bytes, whatever they mean. */
  ByteString ofBytes(ByteString bytes) {
    int from = random.nextInt(bytes.size() + 1);
    int to = Math.min(bytes.size(), from + 1 + random.nextInt(4));
    ByteString before = bytes.substring(0, from);
    byte[] noise = new byte[random.nextBoolean() ? to - from : random.nextInt(6)];
    random.nextBytes(noise);
    return switch (random.nextInt(6)) {
      case 0 -> before;
      case 1 -> bytes.substring(0, to).concat(bytes.substring(from));
      default -> before.concat(ByteString.copyFrom(noise)).concat(bytes.substring(to));
    };
  }

  /**
   * Changes one field, at any depth; the lengths around it stay right.
   *
   * @param repairs whether a PlainBuffer stays well formed, with right checksums
   */
  ByteString ofAField(ByteString message, boolean repairs) {
    if (repairs) {
      Optional<ByteString> encoded = ofPlainBuffer(message);
      if (encoded.isPresent()) {
        return encoded.get();
      }
    }
    List<Field> fields = fields(message);
    if (fields.isEmpty()) {
      return repairs ? ByteString.copyFromUtf8(any(TEXTS)) : ofBytes(message);
    }
    if (random.nextInt(12) == 0) {
      int tag = (1 + random.nextInt(14)) << 3 | (random.nextBoolean() ? 0 : 2);
      fields.add(new Field(tag, any(NUMBERS), any(fields).bytes()));
      return encode(fields);
    }
    return encode(
        ofOne(
            fields,
            field ->
                WireFormat.getTagWireType(field.tag()) == WireFormat.WIRETYPE_LENGTH_DELIMITED
                    ? new Field(field.tag(), 0, ofAField(field.bytes(), repairs))
                    : new Field(field.tag(), any(NUMBERS), ByteString.EMPTY)));
  }

  private Optional<ByteString> ofPlainBuffer(ByteString bytes) {
    try {
      if (bytes.startsWith(ByteString.copyFromUtf8("u\0\0\0"))) {
        return Optional.of(PlainBuffer.write(ofRow(PlainBuffer.readRow(bytes))));
      }
      var _ = PlainBuffer.readVariant(bytes);
      return Optional.of(PlainBuffer.writeVariant(variant()));
    } catch (OtsException isNone) {
      return Optional.empty();
    }
  }

  private Row ofRow(Row row) {
    if (random.nextInt(20) == 0) {
      return new Row(row.key(), row.key(), !row.hasDeleteMarker());
    }
    return row.columns().isEmpty() || random.nextInt(3) == 0
        ? new Row(ofOne(row.key(), this::ofCell), row.columns(), row.hasDeleteMarker())
        : new Row(row.key(), ofOne(row.columns(), this::ofCell), row.hasDeleteMarker());
  }

  private Cell ofCell(Cell cell) {
    int part = random.nextInt(8);
    return new Cell(
        part == 0 ? any(TEXTS) : cell.name(),
        part == 1 ? null : part > 3 ? variant() : cell.value(),
        part == 2 ? any(List.of(Cell.Operation.values())) : cell.operation(),
        part == 3 ? any(NUMBERS) : cell.timeMillis());
  }

  private Variant variant() {
    return switch (random.nextInt(8)) {
      case 0, 1 -> new Variant.Int(any(NUMBERS));
      case 2 -> new Variant.Real(any(REALS));
      case 3 -> new Variant.Bool(random.nextBoolean());
      case 4 -> new Variant.Blob(ByteString.copyFromUtf8(any(TEXTS)));
      case 5 -> any(List.of(Variant.Placeholder.values()));
      default -> Variant.Text.of(any(TEXTS));
    };
  }

  /** Drops, repeats, moves or changes one item. */
  private <T> List<T> ofOne(List<T> original, UnaryOperator<T> change) {
    List<T> items = new ArrayList<>(original);
    if (items.isEmpty()) {
      return items;
    }
    int at = random.nextInt(items.size());
    switch (random.nextInt(30)) {
      case 0, 1 -> items.remove(at);
      case 2 -> items.add(items.get(at));
      case 3 -> items.addAll(Collections.nCopies(any(List.of(4, 40, 250)), items.get(at)));
      case 4 -> Collections.swap(items, at, 0);
      default -> items.set(at, change.apply(items.get(at)));
    }
    return items;
  }

  /** Empty if the bytes are no message. */
  private static List<Field> fields(ByteString message) {
    List<Field> fields = new ArrayList<>();
    CodedInputStream in = message.newCodedInput();
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        fields.add(
            switch (WireFormat.getTagWireType(tag)) {
              case WireFormat.WIRETYPE_VARINT -> new Field(tag, in.readInt64(), ByteString.EMPTY);
              case WireFormat.WIRETYPE_FIXED64 ->
                  new Field(tag, in.readFixed64(), ByteString.EMPTY);
              case WireFormat.WIRETYPE_FIXED32 ->
                  new Field(tag, in.readFixed32(), ByteString.EMPTY);
              case WireFormat.WIRETYPE_LENGTH_DELIMITED -> new Field(tag, 0, in.readBytes());
              default -> throw new IOException("a group");
            });
      }
      return fields;
    } catch (IOException isNone) {
      return List.of();
    }
  }

  private static ByteString encode(List<Field> fields) {
    ByteString.Output bytes = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      for (Field field : fields) {
        out.writeUInt32NoTag(field.tag());
        switch (WireFormat.getTagWireType(field.tag())) {
          case WireFormat.WIRETYPE_VARINT -> out.writeInt64NoTag(field.number());
          case WireFormat.WIRETYPE_FIXED64 -> out.writeFixed64NoTag(field.number());
          case WireFormat.WIRETYPE_FIXED32 -> out.writeFixed32NoTag((int) field.number());
          default -> out.writeBytesNoTag(field.bytes());
        }
      }
      out.flush();
    } catch (IOException e) {
      throw new AssertionError("memory takes everything", e);
    }
    return bytes.toByteString();
  }

  <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
