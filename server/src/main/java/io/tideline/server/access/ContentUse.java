package io.tideline.server.access;

import com.google.protobuf.Message;
import io.tideline.proto.v1.BatchGetMetaRequest;
import io.tideline.proto.v1.BatchReadRequest;
import io.tideline.proto.v1.CountUnreadRequest;
import io.tideline.proto.v1.GetCursorsRequest;
import io.tideline.proto.v1.GetMetaRequest;
import io.tideline.proto.v1.GetRequest;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.LatestRequest;
import io.tideline.proto.v1.LeaseSharesRequest;
import io.tideline.proto.v1.ListConversationTtlsRequest;
import io.tideline.proto.v1.ListCursorsRequest;
import io.tideline.proto.v1.ListMembersRequest;
import io.tideline.proto.v1.ListMetaRequest;
import io.tideline.proto.v1.ListTimelinesRequest;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchMetaRequest;
import io.tideline.proto.v1.SearchPage;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.TailCursorsRequest;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TotalUnreadRequest;
import java.util.Comparator;

/** What a read can learn of messages and meta, in rising order. */
enum ContentUse {
  NONE,

  /** Which of them match a filter or a query. */
  SEARCHED,

  READ;

  /** A request that is not known to leave content out counts as reading it. */
  static ContentUse of(Message read) {
    return switch (read) {
      case HeadsRequest _,
          ListTimelinesRequest _,
          ListMembersRequest _,
          ListConversationTtlsRequest _,
          LeaseSharesRequest _,
          GetCursorsRequest _,
          ListCursorsRequest _,
          TailCursorsRequest _,
          CountUnreadRequest _ ->
          NONE;
      case TotalUnreadRequest total ->
          total.hasMembershipFilter() || total.hasMessageFilter() || total.getCountsCount() > 0
              ? SEARCHED
              : NONE;
      case ScanRequest scan -> of(scan.getProjection(), scan.hasFilter() ? SEARCHED : NONE);
      case GetRequest get -> of(get.getProjection(), NONE);
      case LatestRequest latest -> of(latest.getProjection(), NONE);
      case SyncRequest sync -> of(sync.getProjection(), NONE);
      case TailRequest tail -> of(tail.getProjection(), NONE);
      case GetMetaRequest get -> of(get.getProjection(), NONE);
      case BatchGetMetaRequest get -> of(get.getProjection(), NONE);
      case ListMetaRequest list -> of(list.getProjection(), NONE);
      case SearchMessagesRequest search -> ofSearch(search.getPage());
      case SearchMetaRequest search -> ofSearch(search.getPage());
      case BatchReadRequest batch ->
          batch.getReadsList().stream()
              .map(one -> of(one.hasScan() ? one.getScan() : one.getSync()))
              .max(Comparator.naturalOrder())
              .orElse(NONE);
      default -> READ;
    };
  }

  /** A page token holds the values by which the hits are sorted. */
  private static ContentUse ofSearch(SearchPage page) {
    return page.getHighlight() || page.getSortCount() > 0
        ? READ
        : of(page.getProjection(), SEARCHED);
  }

  private static ContentUse of(Projection projection, ContentUse withIdsOnly) {
    return projection.getIdsOnly() ? withIdsOnly : READ;
  }
}
