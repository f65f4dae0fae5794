package io.tideline.server.transfer;

import io.tideline.lsm.EngineSnapshot.FileInfo;
import java.io.IOException;
import java.io.InputStream;

/** A file of a snapshot, from its beginning to its end. */
abstract class FileStream extends InputStream {

  private final long size;
  private long next;

  FileStream(FileInfo file) {
    this.size = file.size();
  }

  /** Reads at least one byte of a range that lies inside the file, and returns how many. */
  abstract int read(long position, byte[] bytes, int offset, int length) throws IOException;

  @Override
  public final int read(byte[] bytes, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    if (next == size) {
      return -1;
    }
    int count = read(next, bytes, offset, (int) Math.min(length, size - next));
    next += count;
    return count;
  }

  @Override
  public final int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }
}
