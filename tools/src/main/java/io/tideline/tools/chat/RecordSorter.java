package io.tideline.tools.chat;

import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * A stable external merge sort. Records that exceed the memory go to one temporary file in sorted
 * runs. On Unix that file has no name, so that a killed process leaves nothing behind.
 *
 * <p>All records are added before the first is taken. Not thread-safe.
 */
public final class RecordSorter implements Closeable {
  /** Makes a run of about 60,000 chat messages. */
  public static final long MEMORY_BYTES = 16 << 20;

  /** The objects around a record's bytes. */
  private static final int OVERHEAD_BYTES = 96;

  /** For each run, so 100 GiB of records need 100 MiB. */
  private static final int BUFFER_BYTES = 1 << 14;

  private final Path directory;
  private final long memoryBytes;
  private final List<Item> held = new ArrayList<>();
  private final List<Run> runs = new ArrayList<>();
  private long heldBytes;
  private long taken;
  private @Nullable FileChannel file;
  private @Nullable Iterator<Item> inMemory;
  private @Nullable PriorityQueue<Run> merge;

  /** One record, which is sorted by its key. */
  private static final class Item {
    final long key;
    final String place;
    final byte[] bytes;

    Item(long key, String place, byte[] bytes) {
      this.key = key;
      this.place = place;
      this.bytes = bytes;
    }
  }

  public RecordSorter(Path directory, long memoryBytes) {
    this.directory = directory;
    this.memoryBytes = memoryBytes;
  }

  /** Takes over {@code bytes}. */
  public void add(long key, String place, byte[] bytes) {
    held.add(new Item(key, place, bytes));
    heldBytes += bytes.length + place.length() + OVERHEAD_BYTES;
    if (heldBytes >= memoryBytes) {
      spill();
    }
  }

  /** The record with the next key, null at the end. Equal keys keep the order of {@link #add}. */
  public @Nullable LogRecord next() throws IOException {
    Item item = nextItem();
    return item == null
        ? null
        : new LogRecord(++taken, item.place, item.bytes, LogRecord.State.WHOLE);
  }

  /** How many records were taken. */
  public long count() {
    return taken;
  }

  private @Nullable Item nextItem() throws IOException {
    if (runs.isEmpty()) {
      if (inMemory == null) {
        sortHeld();
        inMemory = held.iterator();
      }
      return inMemory.hasNext() ? inMemory.next() : null;
    }
    if (merge == null) {
      spill();
      merge = new PriorityQueue<>(Run.ORDER);
      for (Run run : runs) {
        run.offerTo(merge);
      }
    }
    Run first = merge.poll();
    if (first == null) {
      return null;
    }
    Item item = first.take();
    first.offerTo(merge);
    return item;
  }

  private void sortHeld() {
    held.sort(Comparator.comparingLong(item -> item.key));
  }

  private void spill() {
    sortHeld();
    try {
      if (file == null) {
        file =
            FileChannel.open(
                Files.createTempFile(directory, "tideline-import-", ".sort"),
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
      }
      runs.add(new Run(file, file.position(), held.size()));
      DataOutputStream out =
          new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file), 1 << 16));
      for (Item item : held) {
        out.writeLong(item.key);
        write(out, item.place.getBytes(StandardCharsets.UTF_8));
        write(out, item.bytes);
      }
      out.flush();
    } catch (IOException failed) {
      throw new ToolException(
          ExitCode.CANNOT_CREATE,
          "the messages cannot be sorted in " + directory + ": " + failed,
          "Set TMPDIR to a directory with room for all messages, unpacked. Nothing was written.",
          failed);
    }
    held.clear();
    heldBytes = 0;
  }

  private static void write(DataOutputStream out, byte[] bytes) throws IOException {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  @Override
  public void close() throws IOException {
    if (file != null) {
      file.close();
    }
  }

  /** Holds only the key of its next record, since records may be large. */
  private static final class Run {
    static final Comparator<Run> ORDER =
        Comparator.<Run>comparingLong(run -> run.key).thenComparingLong(run -> run.start);

    private final long start;
    private final DataInputStream in;
    private int left;
    private long key;

    Run(FileChannel file, long start, int count) {
      this.start = start;
      this.left = count;
      this.in = new DataInputStream(new BufferedInputStream(from(file, start), BUFFER_BYTES));
    }

    void offerTo(PriorityQueue<Run> merge) throws IOException {
      if (left-- > 0) {
        key = in.readLong();
        merge.add(this);
      }
    }

    Item take() throws IOException {
      return new Item(key, new String(bytes(), StandardCharsets.UTF_8), bytes());
    }

    private byte[] bytes() throws IOException {
      byte[] bytes = new byte[in.readInt()];
      in.readFully(bytes);
      return bytes;
    }

    private static InputStream from(FileChannel file, long start) {
      return new InputStream() {
        private long position = start;

        @Override
        public int read() throws IOException {
          byte[] one = new byte[1];
          return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] bytes, int from, int length) throws IOException {
          int read = file.read(ByteBuffer.wrap(bytes, from, length), position);
          position += Math.max(0, read);
          return read;
        }
      };
    }
  }
}
