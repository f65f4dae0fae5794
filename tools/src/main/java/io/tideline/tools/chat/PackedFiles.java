package io.tideline.tools.chat;

import io.tideline.server.text.TextInput;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.function.Consumer;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.jspecify.annotations.Nullable;

/**
 * The files in a stream: the stream itself, what gzip has packed, or the members of a zip in their
 * order. The first bytes tell which, not a name.
 *
 * <p>Not thread-safe.
 */
public final class PackedFiles implements Closeable {
  private static final int BUFFER_BYTES = 1 << 16;
  private static final int MAGIC_BYTES = 4;
  private static final String GZIP = "1f8b";
  private static final String ZIP = "504b0304";
  private static final Map<String, String> NOT_READ =
      Map.of("28b52ffd", "zstd", "fd377a58", "xz", "425a68", "bzip2", "377abcaf", "7z");

  /** After its length, a document of mongodump has a type, and the name "_id". */
  private static final String BSON_ID = "..5f696400";

  private static final int BSON_ID_BYTES = 5;

  /** An ASCII character of two or four bytes. A mark has FE. */
  private static final String WIDE_WITHOUT_MARK = "(?!0{8}|0000feff)([0-7].00|00[0-7].).*";

  private final PushbackInputStream source;
  private final Consumer<String> unread;
  private @Nullable ZipInputStream zip;
  private @Nullable InputStream gzip;
  private boolean begun;

  /**
   * @param name of a zip's member; else empty
   * @param content valid until the next file is asked for
   */
  record Unpacked(String name, InputStream content) {}

  PackedFiles(InputStream source, Consumer<String> unread) {
    this.unread = unread;
    this.source = new PushbackInputStream(source, MAGIC_BYTES);
  }

  /** The next file, null at the end. */
  @Nullable Unpacked next() throws IOException {
    if (begun) {
      return zip == null ? null : nextMember(zip);
    }
    begun = true;
    if (!magic(source).equals(ZIP)) {
      return unpack("", source);
    }
    // Names that are not marked as UTF-8 are only shown, and this charset refuses none.
    zip = new ZipInputStream(source, StandardCharsets.ISO_8859_1);
    Unpacked first = nextMember(zip);
    if (first == null) {
      throw new EOFException();
    }
    return first;
  }

  private @Nullable Unpacked nextMember(ZipInputStream members) throws IOException {
    ZipEntry entry = members.getNextEntry();
    while (entry != null && (entry.isDirectory() || isHidden(entry.getName()))) {
      if (!entry.isDirectory()) {
        unread.accept(entry.getName());
      }
      entry = members.getNextEntry();
    }
    return entry == null
        ? null
        : unpack(entry.getName(), new PushbackInputStream(members, MAGIC_BYTES));
  }

  /** As what the Finder adds to its archives. */
  public static boolean isHidden(String name) {
    return Arrays.stream(name.split("/")).anyMatch(part -> part.matches("__MACOSX|\\.[^.].*"));
  }

  private Unpacked unpack(String name, PushbackInputStream content) throws IOException {
    InputStream unpacked = unpacked(content);
    if (unpacked instanceof GZIPInputStream) {
      gzip = unpacked;
    }
    return new Unpacked(name, unpacked);
  }

  /** What gzip has packed in {@code source}, or else its own bytes. */
  public static InputStream unpacked(InputStream source) throws IOException {
    PushbackInputStream content =
        source instanceof PushbackInputStream own
            ? own
            : new PushbackInputStream(source, MAGIC_BYTES);
    String magic = magic(content);
    NOT_READ.forEach(
        (start, packer) -> {
          if (magic.startsWith(start)) {
            throw new ToolException(
                ExitCode.DATA,
                "the file is packed with " + packer,
                "Unpack it first: only gzip and zip are read.");
          }
        });
    return magic.startsWith(GZIP) ? new GZIPInputStream(content, BUFFER_BYTES) : content;
  }

  /** As {@link TextInput#asUtf8}, but it refuses what could pass for damaged text. */
  public static InputStream text(InputStream unpacked) throws IOException {
    PushbackInputStream in = new PushbackInputStream(unpacked, MAGIC_BYTES + BSON_ID_BYTES);
    // Lengths are little-endian. UTF-8 has no zero, so a short line is not kept waiting.
    if (magic(in).endsWith("00")) {
      byte[] head = in.readNBytes(MAGIC_BYTES + BSON_ID_BYTES);
      if (HexFormat.of().formatHex(head).matches(".{8}" + BSON_ID)) {
        throw new ToolException(
            ExitCode.DATA,
            "the file is BSON, as mongodump writes it",
            "Export the collection as JSON with mongoexport, and import that.");
      }
      in.unread(head);
    }
    if (magic(in).matches(WIDE_WITHOUT_MARK)) {
      throw new ToolException(
          ExitCode.DATA,
          "the file looks like UTF-16 or UTF-32, but has no byte order mark",
          "Save it as UTF-8, or with the mark.");
    }
    return TextInput.asUtf8(in);
  }

  private static String magic(PushbackInputStream in) throws IOException {
    byte[] magic = in.readNBytes(MAGIC_BYTES);
    in.unread(magic);
    return HexFormat.of().formatHex(magic);
  }

  @Override
  public void close() throws IOException {
    // Each closes what it reads from.
    (gzip != null ? gzip : zip != null ? zip : source).close();
  }
}
