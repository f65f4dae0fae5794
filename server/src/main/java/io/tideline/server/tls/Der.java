package io.tideline.server.tls;

import com.google.common.base.Splitter;
import com.google.common.primitives.Bytes;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;

/** Writes the few forms of ASN.1 that a certificate has (X.690, DER). It reads nothing. */
final class Der {

  static final byte[] TRUE = tagged(0x01, new byte[] {-1});

  /** From this year on a time has four digits for it, RFC 5280 4.1.2.5. */
  private static final int GENERALIZED_FROM_YEAR = 2050;

  private static final int SHORT_LENGTH_MAX = 127;

  private Der() {}

  static byte[] sequence(byte[]... parts) {
    return tagged(0x30, Bytes.concat(parts));
  }

  static byte[] integer(BigInteger value) {
    return tagged(0x02, value.toByteArray());
  }

  /** Bits; so many at the end of the last byte do not count. */
  static byte[] bits(int unusedCount, byte[] bytes) {
    return tagged(0x03, Bytes.concat(new byte[] {(byte) unusedCount}, bytes));
  }

  static byte[] octets(byte[] bytes) {
    return tagged(0x04, bytes);
  }

  /** An object identifier, written as in {@code 2.5.29.17}. */
  static byte[] oid(String dotted) {
    List<Integer> arcs = Splitter.on('.').splitToStream(dotted).map(Integer::valueOf).toList();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(40 * arcs.get(0) + arcs.get(1));
    for (int arc : arcs.subList(2, arcs.size())) {
      for (int shift = 28; shift > 0; shift -= 7) {
        if (arc >>> shift != 0) {
          out.write(0x80 | (arc >>> shift));
        }
      }
      out.write(arc & 0x7f);
    }
    return tagged(0x06, out.toByteArray());
  }

  /** To the second. */
  static byte[] time(Instant time) {
    boolean isShort = time.atOffset(ZoneOffset.UTC).getYear() < GENERALIZED_FROM_YEAR;
    String text =
        DateTimeFormatter.ofPattern((isShort ? "uu" : "uuuu") + "MMddHHmmss'Z'", Locale.ROOT)
            .format(time.atOffset(ZoneOffset.UTC));
    return tagged(isShort ? 0x17 : 0x18, text.getBytes(StandardCharsets.US_ASCII));
  }

  /** {@code [number] EXPLICIT}. */
  static byte[] explicit(int number, byte[] value) {
    return tagged(0xa0 | number, value);
  }

  /** {@code [number] IMPLICIT} of a type that is plain bytes. */
  static byte[] implicit(int number, byte[] content) {
    return tagged(0x80 | number, content);
  }

  private static byte[] tagged(int tag, byte[] content) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (content.length <= SHORT_LENGTH_MAX) {
      out.write(content.length);
    } else {
      int lengthBytes = Integer.BYTES - Integer.numberOfLeadingZeros(content.length) / Byte.SIZE;
      out.write(0x80 | lengthBytes);
      for (int i = lengthBytes - 1; i >= 0; i--) {
        out.write(content.length >>> (i * Byte.SIZE));
      }
    }
    out.writeBytes(content);
    return out.toByteArray();
  }
}
