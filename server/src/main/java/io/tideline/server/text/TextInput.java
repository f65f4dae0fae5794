package io.tideline.server.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.Charsets;
import org.apache.commons.io.input.BOMInputStream;
import org.apache.commons.io.input.ReaderInputStream;

/**
 * Reads text as people save it: UTF-8, or the UTF-16 or UTF-32 that a byte order mark names. Other
 * encodings cannot be told apart, so they are refused and never guessed.
 */
public final class TextInput {
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  private TextInput() {}

  /**
   * The text of {@code source} as UTF-8 without a byte order mark, in bounded memory. UTF-8 passes
   * unchecked, so a reader of lines can {@link #decode} each line, and skip a bad one. Wrong bytes
   * of UTF-16 or UTF-32 cause a {@link CharacterCodingException}. Closing the result closes the
   * source.
   *
   * @throws NotTextException if it begins as UTF-16 without a mark does
   */
  public static InputStream asUtf8(InputStream source) throws IOException {
    PushbackInputStream in =
        new PushbackInputStream(source, 2) {
          /** The two bytes may be a whole typed line, so they must not wait for more. */
          @Override
          public int read(byte[] into, int offset, int length) throws IOException {
            int pushedBack = buf.length - pos;
            return super.read(into, offset, pushedBack > 0 ? Math.min(length, pushedBack) : length);
          }
        };
    byte[] first = in.readNBytes(2);
    in.unread(first);
    if (first.length == 2 && (first[0] == 0) != (first[1] == 0)) {
      throw new NotTextException("looks like UTF-16, but has no byte order mark; save it as UTF-8");
    }
    // The search for a mark waits for four bytes, and somebody may have typed a shorter line.
    if (first.length == 0 || (first[0] != 0 && Byte.toUnsignedInt(first[0]) < 0xEF)) {
      return in;
    }
    BOMInputStream text =
        BOMInputStream.builder()
            .setInputStream(in)
            .setByteOrderMarks(
                ByteOrderMark.UTF_8,
                ByteOrderMark.UTF_16BE,
                ByteOrderMark.UTF_16LE,
                ByteOrderMark.UTF_32BE,
                ByteOrderMark.UTF_32LE)
            .get();
    Charset charset = Charsets.toCharset(text.getBOMCharsetName(), UTF_8);
    return charset.equals(UTF_8)
        ? text
        : ReaderInputStream.builder()
            .setReader(new InputStreamReader(text, charset.newDecoder()))
            .setCharset(UTF_8)
            .get();
  }

  /** For text that was decoded elsewhere, as an argument of the form {@code "$(cat FILE)"} is. */
  public static String withoutByteOrderMark(String text) {
    return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
  }

  /**
   * A whole small file, with its line ends as they are.
   *
   * @param what completes "is too large for …", for example "a token"
   * @param bytesMax of the text as UTF-8; little more than this is read
   * @throws NotTextException if it is larger, or in another encoding
   */
  public static String read(Path file, String what, int bytesMax) throws IOException {
    if (Files.isDirectory(file)) {
      throw new NotTextException("is a directory, not a file with " + what);
    }
    try (InputStream in = Files.newInputStream(file)) {
      return read(in, what, bytesMax);
    }
  }

  /** As {@link #read(Path, String, int)}, to the end of a stream, which stays open. */
  public static String read(InputStream source, String what, int bytesMax) throws IOException {
    byte[] bytes;
    try {
      bytes = asUtf8(source).readNBytes(bytesMax + 1);
    } catch (CharacterCodingException _) {
      throw new NotTextException("is not in the encoding of its byte order mark; save it as UTF-8");
    }
    if (bytes.length > bytesMax) {
      throw new NotTextException(
          String.format(
              Locale.ROOT, "is too large for %s: it has more than %,d bytes", what, bytesMax));
    }
    return decode(bytes);
  }

  /**
   * The text of these bytes.
   *
   * @throws NotTextException naming the first byte that is not UTF-8, and its line if there are
   *     several
   */
  public static String decode(byte[] utf8) throws NotTextException {
    // Many times faster than a decoder, but it writes U+FFFD for what is wrong.
    String lenient = new String(utf8, UTF_8);
    if (lenient.indexOf('\uFFFD') < 0) {
      return lenient;
    }
    ByteBuffer bytes = ByteBuffer.wrap(utf8);
    CharBuffer chars = CharBuffer.allocate(utf8.length);
    boolean wrong = UTF_8.newDecoder().decode(bytes, chars, true).isError();
    String text = chars.flip().toString();
    if (!wrong) {
      return text;
    }
    String lastLine = text.substring(text.lastIndexOf('\n') + 1);
    long line = text.chars().filter(c -> c == '\n').count() + 1;
    boolean hasLines = line > 1 || lenient.contains("\n");
    throw new NotTextException(
        String.format(
            Locale.ROOT,
            "is not UTF-8: it has the byte 0x%02X in %scolumn %d; save it as UTF-8",
            utf8[bytes.position()],
            hasLines ? "line " + line + ", " : "",
            lastLine.codePointCount(0, lastLine.length()) + 1));
  }
}
