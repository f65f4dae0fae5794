package io.tideline.server.access;

import io.tideline.proto.v1.BatchReadRequest;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SearchPage;
import java.util.Comparator;

/** What a read can learn of messages and meta, in rising order. */
enum ContentUse {
  NONE,

  /** Which of them match a filter or a query. */
  SEARCHED,

  READ;

  static ContentUse of(Projection projection) {
    return of(projection, NONE);
  }

  static ContentUse of(ScanRequest scan) {
    return of(scan.getProjection(), scan.hasFilter() ? SEARCHED : NONE);
  }

  static ContentUse of(BatchReadRequest batch) {
    return batch.getReadsList().stream()
        .map(one -> one.hasScan() ? of(one.getScan()) : of(one.getSync().getProjection()))
        .max(Comparator.naturalOrder())
        .orElse(NONE);
  }

  /** A page token holds the values by which the hits are sorted. */
  static ContentUse of(SearchPage page) {
    return page.getHighlight() || page.getSortCount() > 0
        ? READ
        : of(page.getProjection(), SEARCHED);
  }

  private static ContentUse of(Projection projection, ContentUse withIdsOnly) {
    return projection.getIdsOnly() ? withIdsOnly : READ;
  }
}
