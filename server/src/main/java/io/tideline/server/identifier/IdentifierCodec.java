package io.tideline.server.identifier;

import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.text.Graphemes;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Encodes identifiers so that comparing the bytes (unsigned) compares the tuples field by field.
 *
 * <h2>Layout</h2>
 *
 * The fields one after the other, nothing before, between or after them. Each begins with a tag
 * that tells its type, so the bytes can be read back without the store's schema:
 *
 * <pre>
 *   bytes    0x01  escaped bytes  0x00
 *   string   0x02  escaped UTF-8  0x00
 *   int64    0x14 - n .. 0x14 + n, then n bytes, big-endian, n = 0..8
 * </pre>
 *
 * <h2>Fields</h2>
 *
 * <ul>
 *   <li><b>Escape</b>: 0x00 is written 0x01 0x01 and 0x01 is written 0x01 0x02; every other byte
 *       stands for itself. So 0x00 occurs only as the terminator, which sorts a shorter value
 *       before a longer one that begins with it, and no encoding is a prefix of another one.
 *   <li><b>int64</b>: n is the least number of bytes that holds the magnitude. Zero is the tag 0x14
 *       alone. A positive number has tag 0x14 + n and its magnitude; a negative one has tag 0x14 -
 *       n and the complement of its magnitude in n bytes, so that -2 sorts before -1.
 * </ul>
 *
 * <h2>Example</h2>
 *
 * <pre>
 *   ("im", 300)   02 69 6d 00 16 01 2c
 *   (-1)          13 fe
 * </pre>
 *
 * <h2>Compatibility</h2>
 *
 * These bytes are the keys of the engine, of split points and of the log: they never change. New
 * types take new tags below 0xff. There is one encoding per tuple; {@link #decode} refuses any
 * other.
 */
public final class IdentifierCodec {

  /** Most fields an identifier has: enough for (tenant, app, kind, id), and keys stay short. */
  public static final int FIELDS_MAX = 4;

  /**
   * Largest encoding in bytes. Keys are repeated in memtables, block indexes and messages between
   * nodes; 4 KiB holds any sane name and keeps a key far below a block.
   */
  public static final int USUAL_BYTES_MAX = 4 << 10;

  /**
   * The same with {@link #FIELDS_MAX} fields, from cluster version 0.7: Tablestore's four keys of 1
   * KiB, with their tags and 248 escapes.
   */
  public static final int ENCODED_BYTES_MAX = USUAL_BYTES_MAX + 256;

  /** Enough to recognise an identifier; the longest have some kilobytes. */
  private static final int DESCRIBED_CHARACTERS_MAX = 100;

  /** What decoding makes of bytes that are not UTF-8. */
  private static final int REPLACEMENT_CHARACTER = 0xFFFD;

  static final int TAG_BYTES = 0x01;
  static final int TAG_STRING = 0x02;
  static final int TAG_INT64_ZERO = 0x14;

  static final int TERMINATOR = 0x00;
  static final int ESCAPE = 0x01;
  static final int ESCAPED_00 = 0x01;
  static final int ESCAPED_01 = 0x02;

  private IdentifierCodec() {}

  /**
   * The key of a whole identifier.
   *
   * @param fields 1 to {@link #FIELDS_MAX}
   * @throws IdentifierTooLargeException if the encoding exceeds {@link #ENCODED_BYTES_MAX}
   */
  public static byte[] encode(List<IdentifierValue> fields) {
    if (fields.isEmpty() || fields.size() > FIELDS_MAX) {
      throw new IllegalArgumentException(
          "an identifier of " + fields.size() + " fields is outside 1.." + FIELDS_MAX);
    }
    return encodePrefix(fields);
  }

  /**
   * The common first bytes of all identifiers that begin with these fields; empty for no fields.
   *
   * @throws IdentifierTooLargeException as {@link #encode}
   */
  public static byte[] encodePrefix(List<IdentifierValue> fields) {
    IdentifierWriter out = new IdentifierWriter();
    for (IdentifierValue field : fields) {
      switch (field.getKindCase()) {
        case STRING_VALUE -> {
          byte[] utf8 = field.getStringValue().getBytes(StandardCharsets.UTF_8);
          out.putText(utf8, 0, utf8.length);
        }
        case INT64_VALUE -> out.putInt64(field.getInt64Value());
        case BYTES_VALUE -> {
          byte[] value = field.getBytesValue().toByteArray();
          out.putBytes(value, 0, value.length);
        }
        case KIND_NOT_SET -> throw new IllegalArgumentException("a field without a value");
      }
    }
    if (fields.size() < FIELDS_MAX && out.size() > USUAL_BYTES_MAX) {
      throw new IdentifierTooLargeException(out.size(), USUAL_BYTES_MAX);
    }
    return out.take();
  }

  /** Whether a key made by {@link #encode} has the fields of a schema: as many, of those types. */
  public static boolean isOf(byte[] key, List<IdentifierField> schema) {
    int offset = 0;
    for (int i = 0; i < schema.size(); i++) {
      if (offset >= key.length || typeOf(key[offset]) != schema.get(i).getType()) {
        return false;
      }
      offset = fieldEnd(key, offset);
    }
    return offset == key.length;
  }

  private static IdentifierType typeOf(int tag) {
    return switch (tag) {
      case TAG_BYTES -> IdentifierType.IDENTIFIER_TYPE_BYTES;
      case TAG_STRING -> IdentifierType.IDENTIFIER_TYPE_STRING;
      default -> IdentifierType.IDENTIFIER_TYPE_INT64;
    };
  }

  static int fieldEnd(byte[] key, int start) {
    if (typeOf(key[start]) == IdentifierType.IDENTIFIER_TYPE_INT64) {
      return start + 1 + Math.abs(key[start] - TAG_INT64_ZERO);
    }
    int last = start;
    while (last < key.length && key[last] != TERMINATOR) {
      last++;
    }
    return last + 1;
  }

  /** The size of the identifier that a key begins with. A byte from 0x80 on may follow it. */
  public static int length(byte[] key) {
    int end = 0;
    while (end < key.length && key[end] > 0) {
      end = fieldEnd(key, end);
    }
    return end;
  }

  /** The encodings of the first field of a key, of the first two, and so on to the key itself. */
  public static List<byte[]> prefixes(byte[] key) {
    List<byte[]> prefixes = new ArrayList<>(FIELDS_MAX);
    for (int end = 0; end < key.length; ) {
      end = Math.min(key.length, fieldEnd(key, end));
      prefixes.add(Arrays.copyOf(key, end));
    }
    return prefixes;
  }

  /**
   * The exclusive end of the range of keys that begin with {@code prefix}: the smallest key after
   * all of them, or null if there is none because the prefix is empty.
   */
  public static byte @Nullable [] prefixEnd(byte[] prefix) {
    int last = prefix.length - 1;
    while (last >= 0 && prefix[last] == (byte) 0xff) {
      last--;
    }
    if (last < 0) {
      return null;
    }
    byte[] end = Arrays.copyOf(prefix, last + 1);
    end[last]++;
    return end;
  }

  /**
   * The fields of a key made by {@link #encode}.
   *
   * @throws IllegalArgumentException if the bytes are not one, naming the offset
   */
  public static List<IdentifierValue> decode(byte[] key) {
    if (key.length > ENCODED_BYTES_MAX) {
      throw new IdentifierTooLargeException(key.length, ENCODED_BYTES_MAX);
    }
    Reader reader = new Reader(key);
    List<IdentifierValue> fields = new ArrayList<>(FIELDS_MAX);
    while (reader.hasRemaining()) {
      if (fields.size() == FIELDS_MAX) {
        throw reader.malformed("more than " + FIELDS_MAX + " fields");
      }
      fields.add(reader.readField());
    }
    if (fields.isEmpty()) {
      throw reader.malformed("no field");
    }
    return List.copyOf(fields);
  }

  /**
   * The key as an encoded {@link TimelineId}.
   *
   * @throws IllegalArgumentException as {@link #decode}
   */
  public static byte[] toWire(byte[] key) {
    if (!isShortAscii(key)) {
      return TimelineId.newBuilder().addAllFields(decode(key)).build().toByteArray();
    }
    int size = key.length - 2;
    byte[] wire = new byte[4 + size];
    wire[0] = TimelineId.FIELDS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    wire[1] = (byte) (2 + size);
    wire[2] = IdentifierValue.STRING_VALUE_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    wire[3] = (byte) size;
    System.arraycopy(key, 1, wire, 4, size);
    return wire;
  }

  /** Whether it is one ASCII string without escapes, whose lengths take one byte on the wire. */
  private static boolean isShortAscii(byte[] key) {
    if (key.length <= 2 || key.length > Byte.MAX_VALUE || key[0] != TAG_STRING) {
      return false;
    }
    int at = 1;
    while (at < key.length - 1 && key[at] > ESCAPE) {
      at++;
    }
    return at == key.length - 1 && key[at] == TERMINATOR;
  }

  /**
   * The border of a range as a timeline; empty for an open end, or bytes that are no identifier.
   */
  public static Optional<TimelineId> border(byte[] key) {
    try {
      return Optional.of(TimelineId.newBuilder().addAllFields(decode(key)).build());
    } catch (IllegalArgumentException noIdentifier) {
      return Optional.empty();
    }
  }

  /** An encoded identifier for logs and reasons: on one line, and cut if it is long. */
  public static String describe(byte[] key) {
    String whole;
    try {
      whole =
          decode(key).stream()
              .map(IdentifierCodec::describe)
              .collect(Collectors.joining(", ", "(", ")"));
    } catch (IllegalArgumentException noIdentifier) {
      whole = HexFormat.of().formatHex(key);
    }
    return whole.codePointCount(0, whole.length()) <= DESCRIBED_CHARACTERS_MAX
        ? whole
        : whole.substring(
                0, Graphemes.floor(whole, whole.offsetByCodePoints(0, DESCRIBED_CHARACTERS_MAX)))
            + "...";
  }

  private static String describe(IdentifierValue field) {
    return switch (field.getKindCase()) {
      case STRING_VALUE -> '"' + field.getStringValue().replaceAll("\\p{Cc}", "?") + '"';
      case INT64_VALUE -> Long.toString(field.getInt64Value());
      default -> HexFormat.of().formatHex(field.getBytesValue().toByteArray());
    };
  }

  /** Bytes of the magnitude, 0 for zero. The magnitude of Long.MIN_VALUE fits 8 bytes unsigned. */
  static int byteCount(long value) {
    return (Long.SIZE - Long.numberOfLeadingZeros(magnitude(value)) + 7) / 8;
  }

  private static long magnitude(long value) {
    return value < 0 ? -value : value;
  }

  /** Walks an encoded key. */
  private static final class Reader {
    private final byte[] key;
    private int offset;

    Reader(byte[] key) {
      this.key = key;
    }

    boolean hasRemaining() {
      return offset < key.length;
    }

    IdentifierValue readField() {
      IdentifierValue.Builder field = IdentifierValue.newBuilder();
      int tag = key[offset++] & 0xff;
      if (tag == TAG_BYTES) {
        return field.setBytesValue(UnsafeByteOperations.unsafeWrap(readEscaped())).build();
      }
      if (tag == TAG_STRING) {
        return field.setStringValue(readText()).build();
      }
      int count = tag - TAG_INT64_ZERO;
      if (count < -Long.BYTES || count > Long.BYTES) {
        throw malformed("unknown tag 0x" + Integer.toHexString(tag));
      }
      return field.setInt64Value(readInt64(count)).build();
    }

    private String readText() {
      byte[] utf8 = readEscaped();
      String text = new String(utf8, StandardCharsets.UTF_8);
      if (text.indexOf(REPLACEMENT_CHARACTER) >= 0
          && !Arrays.equals(text.getBytes(StandardCharsets.UTF_8), utf8)) {
        throw malformed("a string that is not UTF-8");
      }
      return text;
    }

    private byte[] readEscaped() {
      byte[] value = new byte[key.length - offset];
      int size = 0;
      for (int b = readByte(); b != TERMINATOR; b = readByte()) {
        value[size++] = (byte) (b == ESCAPE ? readEscapedByte() : b);
      }
      if (size == 0) {
        throw malformed("an empty field");
      }
      return Arrays.copyOf(value, size);
    }

    private int readEscapedByte() {
      return switch (readByte()) {
        case ESCAPED_00 -> 0x00;
        case ESCAPED_01 -> 0x01;
        default -> throw malformed("an unknown escape");
      };
    }

    /**
     * @param count bytes of the magnitude, negative for a negative number
     */
    private long readInt64(int count) {
      long bits = 0;
      for (int i = 0; i < Math.abs(count); i++) {
        bits = (bits << 8) | readByte();
      }
      long mask = count == 0 ? 0 : -1L >>> (Long.SIZE - 8 * Math.abs(count));
      long value = count < 0 ? -(~bits & mask) : bits;
      // Rejects padded magnitudes and those beyond int64, whose sign comes out wrong.
      if (byteCount(value) != Math.abs(count) || Long.signum(value) != Integer.signum(count)) {
        throw malformed("an integer that is not in its shortest form");
      }
      return value;
    }

    private int readByte() {
      if (offset == key.length) {
        throw malformed("an unfinished field");
      }
      return key[offset++] & 0xff;
    }

    IllegalArgumentException malformed(String what) {
      return new IllegalArgumentException(
          "not an encoded identifier: " + what + " at offset " + offset);
    }
  }
}
