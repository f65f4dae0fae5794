package io.tideline.tools.dump;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.transfer.DurableFiles;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.zip.GZIPOutputStream;

/**
 * A dump file that is being written. It gets its name only when it is whole.
 *
 * <p>It begins as {@code FILE.partial.new}, while the whole timelines of an earlier attempt are
 * copied into it. Then it replaces {@code FILE.partial}, which an interruption leaves behind.
 */
final class DumpFile implements Closeable {
  private static final int BUFFER_BYTES = 1 << 16;

  private final Path file;
  private final FileChannel channel;

  /** The channel, or gzip in front of it. */
  private final OutputStream packed;

  private final OutputStream out;

  private DumpFile(Path file, FileChannel channel) throws IOException {
    this.file = file;
    this.channel = channel;
    OutputStream bytes = Channels.newOutputStream(channel);
    packed =
        file.toString().endsWith(".gz") ? new GZIPOutputStream(bytes, BUFFER_BYTES, true) : bytes;
    out = new BufferedOutputStream(packed, BUFFER_BYTES);
  }

  static Path partial(Path file) {
    return file.resolveSibling(file.getFileName() + ".partial");
  }

  private static Path fresh(Path file) {
    return file.resolveSibling(file.getFileName() + ".partial.new");
  }

  /** Only its owner may read the file. */
  static DumpFile create(Path file) throws IOException {
    FileChannel channel;
    try {
      channel =
          FileChannel.open(
              fresh(file),
              Set.of(CREATE, WRITE),
              PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    } catch (NoSuchFileException | AccessDeniedException refused) {
      throw new ToolException(
          ExitCode.CANNOT_CREATE,
          "cannot create " + file,
          "Check that its directory exists, and that this user may write there.",
          refused);
    }
    try {
      lock(channel, file);
      if (Files.exists(partial(file))) {
        try (FileChannel earlier = FileChannel.open(partial(file), WRITE)) {
          lock(earlier, file);
        } catch (ToolException busy) {
          Files.delete(fresh(file));
          throw busy;
        }
      }
      return new DumpFile(file, channel.truncate(0));
    } catch (IOException | RuntimeException failure) {
      channel.close();
      throw failure;
    }
  }

  private static void lock(FileChannel channel, Path file) throws IOException {
    if (channel.tryLock() == null) {
      throw new ToolException(
          ExitCode.CANNOT_CREATE,
          "another dump is writing " + file,
          "Wait for it, or choose another name.");
    }
  }

  OutputStream out() {
    return out;
  }

  /** Makes what is written so far the state from which a dump resumes. */
  void replacePartial() throws IOException {
    out.flush();
    channel.force(true);
    DurableFiles.moveInto(fresh(file), partial(file));
  }

  /** Gives the file its name. */
  void publish() throws IOException {
    out.flush();
    if (packed instanceof GZIPOutputStream gzip) {
      gzip.finish();
    }
    channel.force(true);
    DurableFiles.moveInto(partial(file), file);
  }

  @Override
  public void close() throws IOException {
    try (channel) {
      out.close();
    }
  }
}
