package io.tideline.server.tablestore.search;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.tablestore.SearchBody;
import io.tideline.proto.internal.tablestore.SearchField;
import io.tideline.proto.internal.tablestore.SearchReply;
import io.tideline.proto.internal.tablestore.SearchRequest;
import io.tideline.proto.internal.tablestore.SearchToken;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.Query;
import io.tideline.proto.v1.SearchPage;
import io.tideline.proto.v1.SortKey;
import io.tideline.server.tablestore.call.Call;
import io.tideline.server.tablestore.call.Capacities;
import io.tideline.server.tablestore.table.Columns;
import io.tideline.server.tablestore.table.Table;
import io.tideline.server.tablestore.table.Tables;
import io.tideline.server.tablestore.wire.OtsException;
import io.tideline.server.tablestore.wire.PlainBuffer;
import io.tideline.server.tablestore.wire.Row;
import java.util.List;

/** The action Search. */
final class Searches {

  /** The service takes 1,024 values of 1 KiB. */
  private static final int BODY_BYTES_MAX = 1 << 20;

  /** A byte of a body takes at most so much heap, as objects of both APIs. */
  private static final int HEAP_PER_BODY_BYTE = 64;

  /** A page cannot end early, because a short one means the end to clients. */
  private static final int REPLY_BYTES_MAX = 32 << 20;

  private static final long NOT_COUNTED = -1;

  private final Tables tables;

  Searches(Tables tables) {
    this.tables = tables;
  }

  SearchReply search(SearchRequest request, Call call) {
    SearchIndex index = SearchIndex.require(tables, call, request.getTable(), request.getIndex());
    SearchBody body = body(request, call);
    SearchToken start = start(index, body);
    List<SortKey> sort = Sorts.of(index, start.getSort());
    Queries queries = new Queries(index, Sorts.hasScore(sort));
    Query query = queries.of(body);
    boolean isAtEnd = !body.getToken().isEmpty() && start.getPageToken().isEmpty();
    SearchPage.Builder asked =
        SearchPage.newBuilder()
            .addAllSort(sort)
            .setScores(queries.hasRelevance())
            .setProjection(projection(index, request.getColumns()))
            .setPageToken(start.getPageToken())
            .setOffset(body.getToken().isEmpty() ? body.getOffset() : 0)
            .setLimit(isAtEnd ? 0 : body.getLimit())
            .setExactTotal(body.getTrackTotalCount() > 0 || body.getGetTotalCount());
    boolean isScored = Sorts.hasScore(sort) || asked.getScores();

    Page page = Page.ask(call, index.table(), query, asked.build());
    SearchReply.Builder reply =
        SearchReply.newBuilder()
            .setIsComplete(true)
            .setConsumed(Capacities.CONSUMED)
            .setTotal(asked.getExactTotal() ? page.total() : NOT_COUNTED);
    long bytes = add(page, index.table(), isScored, reply, call);
    while (reply.getRowsCount() < body.getLimit() && !page.nextToken().isEmpty()) {
      if (bytes > REPLY_BYTES_MAX) {
        throw OtsException.invalid(
            "The first %d rows have more than %d bytes. Lower the limit, or get fewer columns."
                .formatted(reply.getRowsCount(), REPLY_BYTES_MAX));
      }
      asked.setPageToken(page.nextToken()).setLimit(body.getLimit() - reply.getRowsCount());
      page = Page.ask(call, index.table(), query, asked.setExactTotal(false).build());
      bytes += add(page, index.table(), isScored, reply, call);
    }
    if (body.getLimit() > 0 && reply.getRowsCount() == body.getLimit()) {
      reply.setNextToken(start.toBuilder().setPageToken(page.nextToken()).build().toByteString());
    }
    return reply.build();
  }

  private static SearchBody body(SearchRequest request, Call call) {
    int bytes = request.getBody().size();
    if (bytes > BODY_BYTES_MAX) {
      throw OtsException.invalid(
          "The search query has %d bytes; the limit is %d.".formatted(bytes, BODY_BYTES_MAX));
    }
    call.node().reserve((long) HEAP_PER_BODY_BYTE * bytes);
    SearchBody body = Embedded.parse(SearchBody.parser(), request.getBody(), "search query");
    refuse(body.getCollapse(), "collapse");
    refuse(body.getAggregations(), "aggregations");
    refuse(body.getGroupBys(), "group by");
    refuse(body.getHighlight(), "highlighting");
    return body;
  }

  private static void refuse(ByteString use, String feature) {
    if (!use.isEmpty()) {
      throw OtsException.unsupported(feature);
    }
  }

  /** A token's sort is checked like a request's, and the service checks the rest. */
  private static SearchToken start(SearchIndex index, SearchBody body) {
    if (!body.getToken().isEmpty()) {
      return Embedded.parse(SearchToken.parser(), body.getToken(), "token");
    }
    return SearchToken.newBuilder()
        .setSort(body.getSort().getKeysCount() > 0 ? body.getSort() : index.schema().getSort())
        .setPageToken(ByteString.EMPTY)
        .build();
  }

  private static Projection projection(SearchIndex index, SearchRequest.ReturnedColumns columns) {
    return switch (columns.getType()) {
      case ALL -> Projection.getDefaultInstance();
      case NONE -> only(List.of());
      case SPECIFIED -> only(columns.getNamesList());
      case ALL_FROM_INDEX ->
          only(index.schema().getFieldsList().stream().map(SearchField::getName).toList());
    };
  }

  private static Projection only(List<String> columns) {
    return Projection.newBuilder().addAllFieldNames(columns).setIdsOnly(columns.isEmpty()).build();
  }

  /** Returns the bytes of the rows. */
  private static long add(
      Page page, Table table, boolean isScored, SearchReply.Builder reply, Call call) {
    long bytes = 0;
    for (Page.Hit hit : page.hits()) {
      ByteString row =
          PlainBuffer.write(
              Row.of(hit.key().toCells(table), Columns.toCells(hit.columns(), hit.times())));
      bytes += row.size();
      reply.addRows(row).addHitsBuilder().setScore(isScored ? hit.score() : Double.NaN);
    }
    call.node().reserve(bytes);
    return bytes;
  }
}
