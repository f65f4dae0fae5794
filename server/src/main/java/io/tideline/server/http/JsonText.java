package io.tideline.server.http;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_UTF8;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import java.io.ByteArrayInputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.util.Arrays;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A body in JSON, which is UTF-8. Bytes that are no characters are refused, never replaced. */
final class JsonText {

  private static final byte[] UTF_8_MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};

  private static final Pattern CHARSET = Pattern.compile("(?i);\\s*charset=\"?([^\\s;\"]+)");

  /**
   * HTTP libraries name these by default, whatever the bytes are. Real text in them is hardly ever
   * valid UTF-8, unless it is ASCII. Text in others, such as GBK, can be.
   */
  private static final Set<Charset> DEFAULT_LABELS =
      Set.of(US_ASCII, ISO_8859_1, Charset.forName("windows-1252"));

  /** Decoded at once, in search of the first wrong byte. */
  private static final int PIECE_CHARS = 1 << 10;

  private JsonText() {}

  /**
   * @throws FailureException if the header names a charset in which the body would be another text
   */
  static void requireUtf8(@Nullable String contentType) {
    Matcher named = CHARSET.matcher(String.valueOf(contentType));
    Charset charset = named.find() ? Charset.forName(named.group(1), UTF_8) : UTF_8;
    if (!charset.equals(UTF_8) && !DEFAULT_LABELS.contains(charset)) {
      throw Headers.wrong("Content-Type", String.valueOf(contentType), "with the charset utf-8");
    }
  }

  /** Without a byte order mark. It throws a {@link CharacterCodingException} at wrong bytes. */
  static Reader reader(byte[] utf8) {
    int start = isMarked(utf8) ? UTF_8_MARK.length : 0;
    return new InputStreamReader(
        new ByteArrayInputStream(utf8, start, utf8.length - start), UTF_8.newDecoder());
  }

  /** The refusal of a body that is not UTF-8, with the place of its first wrong byte. */
  static FailureException notUtf8(byte[] json) {
    ByteBuffer rest = ByteBuffer.wrap(json);
    CharBuffer piece = CharBuffer.allocate(PIECE_CHARS);
    CharsetDecoder decoder = UTF_8.newDecoder();
    while (decoder.decode(rest, piece, true).isOverflow()) {
      piece.clear();
    }
    return Failure.of(
            ERROR_REASON_INVALID_UTF8,
            "the request is not UTF-8 at byte %d; send UTF-8".formatted(rest.position() + 1))
        .withField("request")
        .withLimit(UTF_8.name())
        .toException();
  }

  private static boolean isMarked(byte[] json) {
    return Arrays.equals(Arrays.copyOf(json, UTF_8_MARK.length), UTF_8_MARK);
  }
}
