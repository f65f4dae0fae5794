package io.tideline.server.node;

import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.DelegatingFileSystem;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The real disk, with a size of at most twice its free space. The balancer moves no replica to a
 * disk that is four fifths full, and tests must not depend on what else the machine stores.
 */
final class HalfEmptyDisk extends DelegatingFileSystem {

  /** Read once, because the balancer compares the sizes that nodes report. */
  private static final long BYTES_MAX =
      2 * new File(System.getProperty("java.io.tmpdir")).getUsableSpace();

  private final FileSystem real = new RealFileSystem();

  @Override
  protected FileSystem delegate() {
    return real;
  }

  @Override
  public long totalBytes(Path directory) throws IOException {
    return Math.min(real.totalBytes(directory), BYTES_MAX);
  }
}
