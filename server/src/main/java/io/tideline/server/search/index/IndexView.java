package io.tideline.server.search.index;

import io.tideline.lsm.ReadView;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexReader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An index and the rows it was made of, at the same moment. Holds files and memory until it is
 * closed.
 *
 * <p>Threading: for one thread at a time.
 */
public final class IndexView implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(IndexView.class);

  private final OpenIndex index;
  private final OpenIndex.Refreshed refreshed;
  private final RecentChanges.Missing missing;
  private final ReadView rows;
  private final Runnable releaseRows;

  /** A search may begin again, and gets its refunds only once. */
  private boolean hasSearched;

  /**
   * @param refreshed with a reference to its reader that this one gives back
   * @param missing from that reader, of the timelines that are searched
   */
  IndexView(
      OpenIndex index,
      OpenIndex.Refreshed refreshed,
      RecentChanges.Missing missing,
      ReadView rows,
      Runnable releaseRows) {
    this.index = index;
    this.refreshed = refreshed;
    this.missing = missing;
    this.rows = rows;
    this.releaseRows = releaseRows;
  }

  /** Also has documents of rows that have expired: see {@link #expireBeforeMillis}. */
  public DirectoryReader reader() {
    return refreshed.reader();
  }

  /** Indexes the messages that are too new for {@link #reader}. A search needs both. */
  public List<IndexReader> newerSegments(Predicate<WordHashes> mayMatch) throws IOException {
    boolean isFirst = !hasSearched;
    hasSearched = true;
    return RowSegments.of(
        missing.appends(),
        rows,
        index.schema(),
        mayMatch,
        isFirst ? RecentChanges.Append::refund : _ -> {});
  }

  /** Whether {@link #newerSegments} has to read any. */
  public boolean hasNewerMessages(Predicate<WordHashes> mayMatch) {
    return !missing.appends().stream().allMatch(append -> append.isRuledOut(mayMatch));
  }

  /** The searched timelines of which {@link #reader} may have documents before the first row. */
  public List<byte[]> trimmed() {
    return missing.trimmed();
  }

  /** Whether the whole partition is on an HDD. */
  public boolean isOnHdd() {
    return index.setting().isOnHdd();
  }

  /** No cold segment has a newer message; {@link Long#MIN_VALUE} if there is none. */
  public long newestColdMillis() {
    return refreshed.newestColdMillis();
  }

  /** Older rows may be in cold storage; {@link Long#MIN_VALUE} if the store cools none. */
  public long coldBeforeMillis() {
    return index.setting().coldBeforeMillis();
  }

  /**
   * For a search that has failed. Cold files are opened late, and may have gone with their index.
   */
  public void requireColdFiles() throws IndexUnavailableException {
    if (index.isClosed() && newestColdMillis() != Long.MIN_VALUE) {
      throw IndexUnavailableException.closed();
    }
  }

  public ReadView rows() {
    return rows;
  }

  /** Older documents are of expired rows; {@link Long#MIN_VALUE} if there are none such. */
  public long expireBeforeMillis() {
    long expireBefore = rows.state().expireBeforeMillis();
    return expireBefore > refreshed.oldestMillis() ? expireBefore : Long.MIN_VALUE;
  }

  /**
   * Has the index built again, for it is damaged.
   *
   * @return what the search is to be told
   */
  public IndexUnavailableException damaged(Exception cause) {
    index.failed(cause);
    return IndexUnavailableException.rebuilding("failed, and is built again: " + cause);
  }

  /** Has the checksums of the index verified soon, for something strange was read. */
  public void suspect() {
    index.verify(refreshed.reader());
    index.verifyCold(refreshed.reader());
  }

  @Override
  public void close() {
    try {
      refreshed.reader().decRef();
    } catch (IOException e) {
      LOG.warn("a reader of {} did not close cleanly", index.directory(), e);
    } finally {
      releaseRows.run();
    }
  }
}
