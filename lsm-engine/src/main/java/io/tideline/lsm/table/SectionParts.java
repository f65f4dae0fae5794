package io.tideline.lsm.table;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.cache.BlockCache;
import io.tideline.lsm.cache.PinnedBlock;
import io.tideline.lsm.cache.Shelf;
import io.tideline.lsm.file.FileFrame;
import io.tideline.lsm.fs.StorageFile;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * A section of a table that is not kept in memory: the cache has those of its parts that are in
 * use, beside blocks. The section was checked whole when the table was opened; a checksum for each
 * part tells that it is still the same.
 *
 * <p>Threading: safe for many threads. Lifetime: ends with its table.
 */
final class SectionParts implements AutoCloseable {

  private final StorageFile file;
  private final Path path;
  private final long offset;

  /** Where each part starts, and behind them where the last one ends. */
  private final int[] starts;

  private final int[] checksums;
  private final BlockCache cache;
  private final Shelf shelf;

  /**
   * @param offset of the section in the file
   * @param section its bytes, already checked
   * @param starts where each part starts in it, and behind them where the last one ends
   */
  SectionParts(
      StorageFile file,
      Path path,
      long offset,
      MemorySegment section,
      int[] starts,
      BlockCache cache) {
    this.file = file;
    this.path = path;
    this.offset = offset;
    this.starts = starts;
    this.cache = cache;
    checksums = new int[starts.length - 1];
    for (int i = 0; i < checksums.length; i++) {
      checksums[i] = checksum(section.asSlice(starts[i], length(i)));
    }
    shelf = new Shelf(checksums.length, false);
  }

  private static int checksum(MemorySegment part) {
    CRC32C crc = new CRC32C();
    crc.update(part.asByteBuffer());
    return (int) crc.getValue();
  }

  private int length(int part) {
    return starts[part + 1] - starts[part];
  }

  /** A part, held for the caller. */
  PinnedBlock hold(int part) throws IOException {
    PinnedBlock cached = cache.getIfPresent(shelf, part);
    return cached != null ? cached : cache.put(shelf, part, load(part));
  }

  private PinnedBlock load(int part) throws IOException {
    PinnedBlock loaded = new PinnedBlock(cache.memory(), length(part));
    try {
      ByteBuffer bytes = loaded.data().asByteBuffer();
      int read = file.read(bytes, offset + starts[part]);
      int found = checksum(loaded.data());
      if (read < length(part) || found != checksums[part]) {
        throw new CorruptionException(
            path,
            offset + starts[part],
            "the same bytes as when it was opened, " + FileFrame.crcText(checksums[part]),
            read < length(part) ? "a truncated file" : FileFrame.crcText(found));
      }
      return loaded;
    } catch (Throwable e) {
      loaded.release();
      throw e;
    }
  }

  /** Heap it takes for good. */
  long bytes() {
    return 2L * Integer.BYTES * starts.length;
  }

  @Override
  public void close() {
    cache.invalidate(shelf);
  }
}
