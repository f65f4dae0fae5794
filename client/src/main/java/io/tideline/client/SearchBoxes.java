package io.tideline.client;

import com.google.protobuf.UnknownFieldSet;
import io.tideline.proto.v1.BoolQuery;
import io.tideline.proto.v1.MatchQuery;
import io.tideline.proto.v1.Query;
import io.tideline.proto.v1.SearchBoxQuery;
import java.util.List;

/**
 * Search boxes on their way to a node. A node of version 0.2.0 discards the field {@code
 * search_box}, and takes the query that is left for one that matches everything.
 */
final class SearchBoxes {

  private SearchBoxes() {}

  /**
   * The query for sending, with a {@code match} of the same text before each search box. Of the
   * fields of a oneof, a reader keeps the last one that it knows.
   */
  static Query withFallback(Query query) {
    if (query.hasBool()) {
      BoolQuery bool = query.getBool();
      BoolQuery.Builder parts =
          bool.toBuilder()
              .clearMust()
              .addAllMust(withFallback(bool.getMustList()))
              .clearFilter()
              .addAllFilter(withFallback(bool.getFilterList()))
              .clearMustNot()
              .addAllMustNot(withFallback(bool.getMustNotList()))
              .clearShould()
              .addAllShould(withFallback(bool.getShouldList()));
      return Query.newBuilder().setBool(parts).build();
    }
    if (!query.hasSearchBox()) {
      return query;
    }
    SearchBoxQuery box = query.getSearchBox();
    // A builder holds one field of a oneof. Unknown fields are written after it.
    UnknownFieldSet.Field encoded =
        UnknownFieldSet.Field.newBuilder().addLengthDelimited(box.toByteString()).build();
    return Query.newBuilder()
        .setMatch(
            MatchQuery.newBuilder()
                .setField(box.getField())
                .setText(box.getText())
                .setPrefix(box.getPrefix() || box.getText().endsWith("*")))
        .setUnknownFields(
            UnknownFieldSet.newBuilder().addField(Query.SEARCH_BOX_FIELD_NUMBER, encoded).build())
        .build();
  }

  private static List<Query> withFallback(List<Query> queries) {
    return queries.stream().map(SearchBoxes::withFallback).toList();
  }
}
