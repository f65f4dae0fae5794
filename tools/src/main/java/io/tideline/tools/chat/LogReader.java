package io.tideline.tools.chat;

import io.tideline.server.text.TextInput;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.Closeable;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of a chat log as people save it. It unpacks ({@link PackedFiles}), decodes
 * ({@link TextInput}) and cuts ({@link RecordSplitter}), all as a stream.
 *
 * <p>Not thread-safe.
 */
public final class LogReader implements Closeable {
  private static final Pattern DUMP =
      Pattern.compile("\\s*\\{\\s*\"type\":\\s*\"store\",\\s*\"format\":\\s*\"tideline-dump\"");

  private final CountingStream source;
  private final PackedFiles files;
  private @Nullable RecordSplitter splitter;
  private @Nullable LogRecord last;

  /** Closing the reader closes {@code source}. */
  public LogReader(InputStream source) {
    this(source, _ -> {});
  }

  /**
   * @param unread gets the names of a zip's hidden files
   */
  public LogReader(InputStream source, Consumer<String> unread) {
    this.source = new CountingStream(source);
    this.files = new PackedFiles(this.source, unread);
  }

  public static LogReader open(Path file) throws IOException {
    return new LogReader(Files.newInputStream(file));
  }

  /**
   * The first messages of a file, whose times are milliseconds or have an offset.
   *
   * @throws MalformedLineException whose reason begins with the place
   */
  public static List<ChatMessage> messages(Path file, long countMax)
      throws IOException, MalformedLineException {
    List<ChatMessage> messages = new ArrayList<>();
    try (LogReader reader = open(file)) {
      LogRecord record;
      while (messages.size() < countMax && (record = reader.next()) != null) {
        try {
          if (!record.withoutNote(_ -> {}).isBlank()) {
            messages.add(record.parse(TimeFormat.MILLIS));
          }
        } catch (MalformedLineException malformed) {
          throw new MalformedLineException(record.place() + ": " + malformed.reason());
        }
      }
    }
    return messages;
  }

  /**
   * The next record, null at the end.
   *
   * @throws ToolException if the file is cut off, or its archive is damaged
   */
  public @Nullable LogRecord next() throws IOException {
    try {
      while (true) {
        LogRecord record = splitter == null ? null : splitter.next(count() + 1);
        if (record != null) {
          if (last == null) {
            refuseDump(new String(record.bytes(), StandardCharsets.ISO_8859_1));
          }
          last = record;
          return record;
        }
        PackedFiles.Unpacked file = files.next();
        if (file == null) {
          return null;
        }
        String placePrefix = file.name().isEmpty() ? "" : file.name() + ", ";
        splitter = RecordSplitter.of(PackedFiles.text(file.content()), placePrefix);
      }
    } catch (EOFException cut) {
      throw broken("is cut off", "", cut);
    } catch (ZipException damaged) {
      throw broken("is damaged", ": " + damaged.getMessage(), damaged);
    } catch (CharacterCodingException wrong) {
      throw new ToolException(
          ExitCode.DATA,
          "the file is cut off, or not in the encoding of its byte order mark"
              + (last == null ? "" : ", after " + last.place()),
          "Save it as UTF-8, and repeat the command.",
          wrong);
    }
  }

  /**
   * @throws ToolException if {@code head} is the beginning of a store's dump
   */
  public static void refuseDump(String head) {
    if (DUMP.matcher(head).lookingAt()) {
      throw new ToolException(
          ExitCode.DATA,
          "the input is the dump of a store, not a chat log",
          "Load it with 'tideline store load FILE'.");
    }
  }

  private ToolException broken(String how, String detail, IOException cause) {
    return new ToolException(
        ExitCode.DATA,
        "the file " + how + (last == null ? "" : " after " + last.place()) + detail,
        "Copy or download it again, and repeat the command.",
        cause);
  }

  /** Whether the next record is likely to come without a wait for the source. */
  public boolean hasBuffered() {
    return splitter != null && splitter.hasBuffered();
  }

  /** How many records were read. */
  public long count() {
    return last == null ? 0 : last.number();
  }

  /** Bytes taken from the source so far, still packed; some may be buffered ahead. */
  public long sourceBytes() {
    return source.count;
  }

  @Override
  public void close() throws IOException {
    files.close();
  }

  private static final class CountingStream extends FilterInputStream {
    private long count;

    CountingStream(InputStream in) {
      super(in);
    }

    @Override
    public int read() throws IOException {
      int value = super.read();
      count += value < 0 ? 0 : 1;
      return value;
    }

    @Override
    public int read(byte[] bytes, int from, int length) throws IOException {
      int read = super.read(bytes, from, length);
      count += Math.max(0, read);
      return read;
    }
  }
}
