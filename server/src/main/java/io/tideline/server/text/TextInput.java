package io.tideline.server.text;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_32BE;
import static java.nio.charset.StandardCharsets.UTF_32LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Reads text as people save it: UTF-8, UTF-16 or UTF-32, with or without a byte order mark. Without
 * a mark, the zero bytes of a first ASCII character tell the encoding, as in YAML 1.2, section 5.2.
 * Other encodings cannot be told apart, so they are refused and never guessed.
 */
public final class TextInput {
  private static final String BYTE_ORDER_MARK = "\uFEFF";
  private static final int HEAD_BYTES = 4;

  /** The start of UTF-32 also fits UTF-16, so it is tried first. */
  private static final List<Charset> WIDE = List.of(UTF_32BE, UTF_32LE, UTF_16BE, UTF_16LE);

  private TextInput() {}

  /**
   * The text of {@code source} as UTF-8 without a byte order mark, in bounded memory. Bytes that
   * are wrong in the source's encoding arrive as bytes that are wrong in UTF-8. So a reader of
   * lines can {@link #decode} each line, and skip a bad one. Closing the result closes the source.
   */
  public static InputStream asUtf8(InputStream source) throws IOException {
    PushbackInputStream in = new Peeked(source);
    byte[] head = head(in);
    Charset charset = wideCharset(head).orElse(UTF_8);
    byte[] mark = BYTE_ORDER_MARK.getBytes(charset);
    int start = startsWith(head, mark) ? mark.length : 0;
    in.unread(head, start, head.length - start);
    return charset.equals(UTF_8) ? in : new Utf8Transcoder(in, charset);
  }

  /** UTF-16 or UTF-32, if the first bytes of a text show one. */
  public static Optional<Charset> wideCharset(byte[] text) {
    return WIDE.stream().filter(wide -> fits(text, wide)).findFirst();
  }

  /** No more than it takes to tell the encoding: somebody may have typed one short line. */
  private static byte[] head(PushbackInputStream in) throws IOException {
    byte[] two = in.readNBytes(2);
    if (two.length < 2 || (two[0] != 0 && two[1] != 0 && Byte.toUnsignedInt(two[0]) < 0xEF)) {
      return two;
    }
    in.unread(two);
    return in.readNBytes(HEAD_BYTES);
  }

  /** For text that was decoded elsewhere, as an argument of the form {@code "$(cat FILE)"} is. */
  public static String withoutByteOrderMark(String text) {
    return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
  }

  private static boolean fits(byte[] head, Charset charset) {
    byte[] mark = BYTE_ORDER_MARK.getBytes(charset);
    if (head.length < mark.length) {
      return false;
    }
    return startsWith(head, mark)
        || new String(head, 0, mark.length, charset).matches("[\\x01-\\x7F]");
  }

  private static boolean startsWith(byte[] bytes, byte[] start) {
    return bytes.length >= start.length
        && Arrays.equals(bytes, 0, start.length, start, 0, start.length);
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
    byte[] bytes = asUtf8(source).readNBytes(bytesMax + 1);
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

  /** Returns the bytes that were pushed back at once, where its parent would wait for more. */
  private static final class Peeked extends PushbackInputStream {
    Peeked(InputStream source) {
      super(source, HEAD_BYTES);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      int pushedBack = HEAD_BYTES - pos;
      return super.read(bytes, offset, pushedBack > 0 ? Math.min(length, pushedBack) : length);
    }
  }
}
