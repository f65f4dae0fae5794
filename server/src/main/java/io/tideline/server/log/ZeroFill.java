package io.tideline.server.log;

import io.tideline.lsm.fs.DiskFullException;
import io.tideline.lsm.fs.StorageFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Writes zeros ahead of the log's end while batches are small.
 *
 * <p>A segment's space is reserved, but not written. The first write of a block changes the file's
 * metadata, and a sync must then write that too. For a large batch this costs less than writing
 * every byte twice. Small batches would pay it again and again, so one of them pays for many.
 *
 * <p>Threading: the writer thread only.
 */
final class ZeroFill {

  /** Writing so many bytes once more takes about as long as a sync of metadata. */
  static final int SMALL_BATCH_BYTES = 64 << 10;

  /** So many small batches in a row are no exception among large ones. */
  static final int SMALL_BATCHES = 8;

  /** Delays one sync by a fraction of a millisecond, and serves hundreds of single appends. */
  static final int AHEAD_BYTES = 256 << 10;

  /**
   * Linux caches a file in pieces as large as the writes that made them, and each later write and
   * sync goes through a whole piece.
   */
  private static final int PIECE_BYTES = 16 << 10;

  private final ByteBuffer zeros = ByteBuffer.allocateDirect(PIECE_BYTES);
  private int smallBatches;

  /** Up to here the current segment was filled. */
  private long filledEnd;

  void nextSegment() {
    filledEnd = 0;
  }

  /**
   * Called between a batch's write and its sync.
   *
   * @param end where the batch ends; nothing before it is touched
   */
  void wrote(Segment segment, long end, int batchBytes) throws IOException {
    smallBatches = batchBytes < SMALL_BATCH_BYTES ? Math.min(smallBatches + 1, SMALL_BATCHES) : 0;
    if (smallBatches < SMALL_BATCHES || end < filledEnd) {
      return;
    }
    long start = Math.ceilDiv(end, PIECE_BYTES) * PIECE_BYTES;
    filledEnd = Math.min(start + AHEAD_BYTES, segment.size());
    try {
      fill(segment.file(), start, filledEnd);
    } catch (DiskFullException e) {
      // Some file systems need new space to overwrite. The zeros only save time, and the next batch
      // reports the full disk.
      smallBatches = 0;
    }
  }

  private void fill(StorageFile file, long start, long end) throws IOException {
    for (long at = start; at < end; at += PIECE_BYTES) {
      file.write(zeros.clear().limit((int) Math.min(PIECE_BYTES, end - at)), at);
    }
  }
}
