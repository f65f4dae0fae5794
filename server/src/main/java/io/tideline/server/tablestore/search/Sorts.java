package io.tideline.server.tablestore.search;

import io.tideline.proto.internal.tablestore.SearchSort;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.SortKey;
import io.tideline.server.tablestore.table.Table;
import io.tideline.server.tablestore.wire.OtsException;
import io.tideline.server.tablestore.wire.PlainBuffer;
import io.tideline.server.tablestore.wire.Variant;
import java.util.ArrayList;
import java.util.List;

/** The order of a search's rows, as keys of the search service. */
final class Sorts {

  private static final String SCORE = "_score";
  private static final String TIMELINE = "_timeline";

  /** The service's limit. */
  private static final int KEYS_MAX = 4;

  private static final Variant MISSING_LAST = Variant.Text.of("_last");

  private Sorts() {}

  /** Equal rows come by primary key, as far as there is room for its keys. */
  static List<SortKey> of(SearchIndex index, SearchSort sort) {
    List<SortKey> keys = new ArrayList<>();
    for (SearchSort.Key key : sort.getKeysList()) {
      switch (key.getKindCase()) {
        case FIELD -> keys.add(byField(index, key.getField()));
        case SCORE ->
            keys.add(
                key(SCORE, !key.getScore().hasOrder() || isDescending(key.getScore().getOrder())));
        case PRIMARY_KEY ->
            keys.addAll(byPrimaryKey(index.table(), isDescending(key.getPrimaryKey().getOrder())));
        case DOCUMENT ->
            keys.addAll(byPrimaryKey(index.table(), isDescending(key.getDocument().getOrder())));
        case GEO_DISTANCE -> throw OtsException.unsupported("sorting by geo distance");
        case KIND_NOT_SET -> throw OtsException.invalid("A sorter is of no known kind.");
      }
      if (keys.size() > KEYS_MAX) {
        throw OtsException.invalid(
            "The sort has more than %d keys. A queue's primary key counts as 2."
                .formatted(KEYS_MAX));
      }
    }
    byPrimaryKey(index.table(), false).stream().limit(KEYS_MAX - keys.size()).forEach(keys::add);
    return keys;
  }

  static boolean hasScore(List<SortKey> keys) {
    return keys.stream().anyMatch(key -> key.getField().equals(SCORE));
  }

  private static SortKey byField(SearchIndex index, SearchSort.ByField sort) {
    IndexField field = index.field(sort.getField());
    if (field.getType() == IndexFieldType.INDEX_FIELD_TYPE_TEXT
        || field.getType() == IndexFieldType.INDEX_FIELD_TYPE_GEO_POINT) {
      throw OtsException.invalid(
          "The field " + sort.getField() + " is TEXT or GEO_POINT, and cannot be sorted by.");
    }
    if (sort.hasNestedFilter()) {
      throw OtsException.unsupported("sorting with a nested filter");
    }
    if (sort.hasMissingField()
        || sort.getMissingFieldsCount() > 0
        || (sort.hasMissingValue()
            && !PlainBuffer.readVariant(sort.getMissingValue()).equals(MISSING_LAST))) {
      throw OtsException.unsupported("sorting with a missing value or field; such rows come last");
    }
    boolean isDescending = isDescending(sort.getOrder());
    SearchSort.ByField.Mode served =
        isDescending ? SearchSort.ByField.Mode.MAX : SearchSort.ByField.Mode.MIN;
    if (sort.hasMode() && sort.getMode() != served && index.isArray(sort.getField())) {
      throw OtsException.unsupported(
          "the sort mode %s in this order; use %s".formatted(sort.getMode(), served));
    }
    return key(field.getName(), isDescending);
  }

  private static List<SortKey> byPrimaryKey(Table table, boolean isDescending) {
    return table.kind() == Table.Kind.ROWS
        ? List.of(key(TIMELINE, isDescending))
        : List.of(key(TIMELINE, isDescending), key(IndexFields.SEQUENCE_ID, isDescending));
  }

  private static boolean isDescending(SearchSort.Order order) {
    return order == SearchSort.Order.DESCENDING;
  }

  private static SortKey key(String field, boolean isDescending) {
    return SortKey.newBuilder().setField(field).setDescending(isDescending).build();
  }
}
