package io.tideline.server.access;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.READ;

import com.google.common.io.ByteStreams;
import io.tideline.proto.v1.IdentifierField;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Takes erased identifiers out of the audit log's files. Every line stays, with its caller, method
 * and time. The log goes on writing meanwhile, and pauses only while a file is replaced.
 *
 * <p>Threading: safe for many threads, one at a time.
 */
public final class AuditRedaction {

  /** No name of the log's own; what a crash leaves is overwritten by the next attempt. */
  private static final String NEW_FILE = "redacting.tmp";

  /** Work on the files that must not overlap with the log's own. */
  interface Step<T> {
    T run() throws IOException;
  }

  private final Path directory;
  private final AuditFiles files;
  private final @Nullable AuditLog log;
  private final ReentrantLock lock = new ReentrantLock();

  /**
   * @param door has no audit log on an open node, which may still have the files of an earlier one
   */
  public AuditRedaction(Path directory, Doorkeeper door) {
    this(directory, door.auditOrNull());
  }

  AuditRedaction(Path directory, @Nullable AuditLog log) {
    this.directory = directory;
    this.files = new AuditFiles(directory, Duration.ZERO);
    this.log = log;
  }

  /**
   * Returns when no line of a call that has ended names such a timeline or user.
   *
   * @param messengers the conversation stores whose users are the first field of the store's
   *     identifiers
   * @param isErased asked about encoded identifiers and prefixes
   */
  public void redact(
      String store,
      Set<String> messengers,
      List<IdentifierField> schema,
      Predicate<byte[]> isErased)
      throws IOException, InterruptedException {
    RedactedLines lines = new RedactedLines(store, messengers, schema, isErased);
    lock.lockInterruptibly();
    try {
      for (Path file : betweenWrites(files::all)) {
        try {
          redact(file, lines);
        } catch (NoSuchFileException movedAway) {
          Files.deleteIfExists(directory.resolve(NEW_FILE));
        }
      }
    } finally {
      lock.unlock();
    }
  }

  private void redact(Path file, UnaryOperator<String> lines)
      throws IOException, InterruptedException {
    long size = betweenWrites(() -> Files.size(file));
    try (BufferedReader in = reader(file, size)) {
      String line = in.readLine();
      while (line != null && lines.apply(line).equals(line)) {
        line = in.readLine();
      }
      if (line == null) {
        return;
      }
    }
    Path redacted = directory.resolve(NEW_FILE);
    try (BufferedReader in = reader(file, size);
        Writer out = Files.newBufferedWriter(redacted, ISO_8859_1)) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        out.append(lines.apply(line)).append('\n');
      }
    }
    var _ = betweenWrites(() -> replace(file, size, redacted));
  }

  /** Each byte is one character, so that what a crash has left of a line stays as it is. */
  private static BufferedReader reader(Path file, long size) throws IOException {
    return new BufferedReader(
        new InputStreamReader(ByteStreams.limit(Files.newInputStream(file), size), ISO_8859_1));
  }

  /** Keeps the lines that have come after the first {@code size} bytes. */
  private Path replace(Path file, long size, Path redacted) throws IOException {
    try (FileChannel in = FileChannel.open(file, READ);
        FileChannel out = FileChannel.open(redacted, APPEND)) {
      Channels.newInputStream(in.position(size)).transferTo(Channels.newOutputStream(out));
      out.force(false);
    }
    Files.move(redacted, file, StandardCopyOption.ATOMIC_MOVE);
    AuditFiles.sync(directory);
    return file;
  }

  private <T> T betweenWrites(Step<T> step) throws IOException, InterruptedException {
    return log == null ? step.run() : log.afterSync(step);
  }
}
