package io.tideline.server.service;

import io.tideline.lsm.RowCursor;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.Projection;
import io.tideline.server.projection.Projector;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Picks the rows that a filter matches, and of those the fields that a read asked for.
 *
 * <p>Threading: confined to one thread, as {@link Pace}.
 */
final class RowSelection implements AutoCloseable {

  /** A row takes as long as so many of its bytes. */
  private static final int ROW_BYTES = 128;

  private final @Nullable Filter filter;
  private final Projection projection;
  private final Pace pace;
  private final RowDecoder decoder;

  /**
   * @param filter null for none
   */
  RowSelection(@Nullable Filter filter, Projection projection, CallContext context) {
    this.filter = filter;
    this.projection = projection;
    this.pace = new Pace(context);
    this.decoder = new RowDecoder(context);
  }

  /** What is answered of a row, null if nothing. */
  @Nullable Entry select(RowCursor rows) throws IOException, InterruptedException {
    pace.work(ROW_BYTES + rows.valueSize());
    Entry entry = decoder.decode(rows);
    return filter == null || FilterEvaluator.matches(filter, entry.getMessage(), pace)
        ? Projector.apply(projection, entry)
        : null;
  }

  @Override
  public void close() {
    pace.close();
  }
}
