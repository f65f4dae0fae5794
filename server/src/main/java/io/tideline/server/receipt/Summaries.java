package io.tideline.server.receipt;

import io.tideline.lsm.Engine;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.WriteBatch;
import java.io.IOException;
import java.util.Optional;

/** The record table that has a {@link Summary} for each group of receipts. */
public final class Summaries {

  /** On disk, never renumbered. */
  public static final int TABLE = 11;

  /** Under a mebibyte of memtable, which the smallest pool allows a batch. */
  private static final int BATCH_RECORDS_MAX = 1_024;

  private Summaries() {}

  /**
   * Adds the summaries of a right neighbour to a merged engine, which has those of the left one.
   * May be repeated. They are durable with the engine's next position.
   */
  public static void merge(ReadView right, Engine merged) throws IOException {
    try (RecordCursor summaries = right.records(TABLE, null, null)) {
      boolean hasMore = summaries.next();
      while (hasMore) {
        WriteBatch batch = new WriteBatch().amend(merged.appliedState().position());
        try (ReadView view = merged.view()) {
          for (; hasMore && batch.size() < BATCH_RECORDS_MAX; hasMore = summaries.next()) {
            unite(summaries, view, batch);
          }
        }
        // Without a view: it keeps the memtables whose memory this may wait for.
        merged.apply(batch);
      }
    }
  }

  private static void unite(RecordCursor theirs, ReadView merged, WriteBatch out)
      throws IOException {
    if (theirs.expiresAtMillis() > merged.state().timeMillis()) {
      byte[] key = theirs.key();
      Summary mine = read(merged, key);
      Summary both = mine.union(ReceiptFormat.decodeSummary(theirs.value()));
      if (!both.equals(mine)) {
        put(out, key, both);
      }
    }
  }

  static Summary read(ReadView view, byte[] key) throws IOException {
    Optional<byte[]> stored = view.record(TABLE, key);
    return stored.isPresent() ? ReceiptFormat.decodeSummary(stored.get()) : Summary.NONE;
  }

  static void put(WriteBatch out, byte[] key, Summary summary) {
    out.putRecord(TABLE, key, ReceiptFormat.encodeSummary(summary), summary.expiresAtMillis());
  }
}
