package io.tideline.lsm.compaction;

import io.tideline.lsm.row.GroupSource;
import io.tideline.lsm.table.TableRun;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Looks up ascending keys in a run, past the block cache. It reads no block for a key that the
 * filter rules out, or that lies before the group where the last look-up ended.
 *
 * <p>Threading: confined.
 */
public final class RunProbe implements AutoCloseable {

  private final TableRun run;
  private @Nullable GroupSource groups;

  public RunProbe(TableRun run) {
    this.run = run;
  }

  /**
   * The run's group of a key, valid until the next call; null if it has none.
   *
   * @param key not smaller than that of the last call
   * @param hash as in {@link TableRun#mayContain}
   */
  public @Nullable GroupSource find(byte[] key, long hash) throws IOException {
    if (!run.mayContain(key, hash)) {
      return null;
    }
    GroupSource at = groups;
    if (at == null) {
      at = run.groups(false);
      groups = at;
      at.seek(key);
    } else if (at.isValid() && compare(at, key) < 0 && at.next() && compare(at, key) < 0) {
      at.seek(key);
    }
    return at.isValid() && compare(at, key) == 0 ? at : null;
  }

  private static int compare(GroupSource at, byte[] key) {
    return Arrays.compareUnsigned(at.keyBuffer(), 0, at.keyLength(), key, 0, key.length);
  }

  @Override
  public void close() {
    if (groups != null) {
      groups.close();
    }
  }
}
