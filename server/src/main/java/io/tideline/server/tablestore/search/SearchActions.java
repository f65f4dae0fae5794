package io.tideline.server.tablestore.search;

import io.tideline.proto.internal.tablestore.CreateSearchIndexRequest;
import io.tideline.proto.internal.tablestore.SearchIndexName;
import io.tideline.proto.internal.tablestore.SearchRequest;
import io.tideline.server.tablestore.call.Action;
import io.tideline.server.tablestore.table.Tables;
import java.time.InstantSource;
import java.util.List;

/** The actions of this package. */
public final class SearchActions {

  private SearchActions() {}

  public static List<Action<?>> actions(Tables tables, InstantSource clock) {
    IndexCalls indexes = new IndexCalls(tables, clock);
    SearchIndexName name = SearchIndexName.getDefaultInstance();
    return List.of(
        new Action<>(
            "CreateSearchIndex", CreateSearchIndexRequest.getDefaultInstance(), indexes::create),
        new Action<>("DeleteSearchIndex", name, indexes::delete),
        new Action<>("ListSearchIndex", name, indexes::list),
        new Action<>("DescribeSearchIndex", name, indexes::describe),
        new Action<>("Search", SearchRequest.getDefaultInstance(), new Searches(tables)::search));
  }
}
