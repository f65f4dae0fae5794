package io.tideline.server.tablestore.http;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Ints;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.http.AdapterRequest;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.tablestore.wire.OtsCode;
import io.tideline.server.tablestore.wire.OtsException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Base64;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

/** Limit, checksum and compression of bodies. */
final class Bodies {

  /** As sent, and inflated. Twice a batch's 4 MiB, which do not count the framing. */
  private static final int BYTES_MAX = 8 << 20;

  static final String DEFLATE = "deflate";

  /** Deflate cannot do better. */
  private static final int RATIO_MAX = 1_032;

  @SuppressWarnings("deprecation") // The protocol prescribes it.
  private static final HashFunction MD5 = Hashing.md5();

  private Bodies() {}

  /**
   * Returns the body, checked and inflated.
   *
   * @throws IOException if the caller has gone
   */
  static byte[] read(AdapterRequest request, OtsHeaders headers) throws IOException {
    byte[] body;
    try {
      body = request.body(BYTES_MAX);
    } catch (FailureException e) {
      throw e.failure().reason() == ErrorReason.ERROR_REASON_TOO_LARGE ? tooLarge("") : e;
    }
    if (!md5(body).equals(headers.require(OtsHeaders.CONTENT_MD5))) {
      throw new OtsException(
          OtsCode.AUTH_FAILED,
          "Mismatch between MD5 value of request body and x-ots-contentmd5 in header.");
    }
    if (!asksForDeflate(headers, OtsHeaders.REQUEST_COMPRESSION) || body.length == 0) {
      return body;
    }
    int size = inflatedSize(headers.require(OtsHeaders.REQUEST_SIZE));
    if (size > (long) RATIO_MAX * body.length) {
      throw notDeflate(size);
    }
    request.reserve(size);
    return inflate(body, size);
  }

  /** Refuses any other compression. */
  static boolean asksForDeflate(OtsHeaders headers, String name) {
    String type = headers.get(name);
    if (type != null && !type.isEmpty() && !type.equals(DEFLATE)) {
      throw OtsHeaders.wrong(name, type, DEFLATE);
    }
    return DEFLATE.equals(type);
  }

  private static int inflatedSize(String header) {
    Integer size = Ints.tryParse(header);
    if (size == null || size < 0) {
      throw OtsHeaders.wrong(OtsHeaders.REQUEST_SIZE, header, "0 to " + BYTES_MAX);
    }
    if (size > BYTES_MAX) {
      throw tooLarge(" once it is inflated");
    }
    return size;
  }

  private static byte[] inflate(byte[] packed, int size) {
    byte[] plain = new byte[size];
    try (Inflater inflater = new Inflater()) {
      inflater.setInput(packed);
      if (inflater.inflate(plain) != size
          || inflater.inflate(new byte[1]) != 0
          || !inflater.finished()) {
        throw notDeflate(size);
      }
      return plain;
    } catch (DataFormatException broken) {
      throw notDeflate(size);
    }
  }

  static byte[] deflate(byte[] plain) {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    byte[] part = new byte[Math.clamp(plain.length, 64, 16 << 10)];
    try (Deflater deflater = new Deflater(Deflater.BEST_SPEED)) {
      deflater.setInput(plain);
      deflater.finish();
      while (!deflater.finished()) {
        packed.write(part, 0, deflater.deflate(part));
      }
    }
    return packed.toByteArray();
  }

  static String md5(byte[] body) {
    return Base64.getEncoder().encodeToString(MD5.hashBytes(body).asBytes());
  }

  private static OtsException notDeflate(int size) {
    return OtsException.invalid(
        "The request body is not a zlib stream of the %d bytes that %s announces."
            .formatted(size, OtsHeaders.REQUEST_SIZE));
  }

  private static OtsException tooLarge(String form) {
    return new OtsException(
        OtsCode.REQUEST_BODY_TOO_LARGE,
        "The request body has more than " + BYTES_MAX + " bytes" + form + ".");
  }
}
