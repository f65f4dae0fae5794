package io.tideline.server.tablestore.search;

import io.tideline.proto.internal.tablestore.KeyColumn;
import io.tideline.proto.v1.Query;
import io.tideline.proto.v1.SearchScope;
import io.tideline.proto.v1.TermsQuery;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.Value;
import io.tideline.server.tablestore.table.Table;
import java.util.HashMap;
import java.util.Map;

/** Finds the timelines to which a query is confined, so that only their partitions are asked. */
final class Scopes {

  private Scopes() {}

  /** The query itself must still be asked: the scope only leaves out what it cannot find. */
  static SearchScope of(Table table, Query query) {
    Map<String, Value> required = new HashMap<>();
    collect(query, required);
    int columns = table.store().getIdentifierSchemaCount();
    TimelineId.Builder prefix = TimelineId.newBuilder();
    for (int i = 0; i < columns && prefix.getFieldsCount() == i; i++) {
      Value value = required.getOrDefault(IndexFields.ofIdentifier(i), Value.getDefaultInstance());
      KeyColumn.Type type = table.primaryKey().get(i).getType();
      if (type == KeyColumn.Type.INTEGER && value.hasInt64Value()) {
        prefix.addFieldsBuilder().setInt64Value(value.getInt64Value());
      } else if (type == KeyColumn.Type.STRING && !value.getStringValue().isEmpty()) {
        prefix.addFieldsBuilder().setStringValue(value.getStringValue());
      }
    }
    SearchScope.Builder scope = SearchScope.newBuilder();
    if (prefix.getFieldsCount() == columns) {
      scope.getTimelinesBuilder().addTimelines(prefix);
    } else if (prefix.getFieldsCount() > 0) {
      scope.setPrefix(prefix);
    }
    return scope.build();
  }

  private static void collect(Query query, Map<String, Value> required) {
    TermsQuery terms = query.getTerms();
    if (terms.getValuesCount() == 1 && !terms.getWords()) {
      required.put(terms.getField(), terms.getValues(0));
    }
    query.getBool().getMustList().forEach(part -> collect(part, required));
    query.getBool().getFilterList().forEach(part -> collect(part, required));
  }
}
