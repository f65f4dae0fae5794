package io.tideline.server.tablestore.search;

import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.tablestore.proto.TableDefinition;
import io.tideline.server.tablestore.table.Table;
import io.tideline.server.tablestore.wire.OtsException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The index of a table's store. It has the fields of all search indexes of the table, and those
 * that were added natively. The definition notes which the search indexes have added.
 */
final class SharedIndex {

  private SharedIndex() {}

  static IndexKind kind(Table table) {
    return table.kind() == Table.Kind.ROWS
        ? IndexKind.INDEX_KIND_META
        : IndexKind.INDEX_KIND_MESSAGES;
  }

  static List<IndexField> nativeFields(Table table) {
    return schema(table).getFieldsList().stream()
        .filter(field -> !table.definition().getSearchFieldsList().contains(field.getName()))
        .toList();
  }

  /** The table with one more search index. */
  static Table with(Table table, TableDefinition.SearchIndex added) {
    SearchIndex index = SearchIndex.of(table, added);
    IndexSchema.Builder schema = schema(table).toBuilder();
    TableDefinition.Builder definition = table.definition().toBuilder().addSearchIndexes(added);
    index
        .fields()
        .forEach(
            (column, field) -> {
              if (!field.getName().equals(IndexFields.SEQUENCE_ID) && !has(table, column, field)) {
                schema.addFields(field);
                definition.addSearchFields(field.getName());
              }
            });
    if (index.fields().values().stream()
        .allMatch(field -> field.getName().equals(IndexFields.SEQUENCE_ID))) {
      throw OtsException.invalid(
          "The search index %s needs an indexed field other than a queue's sequence id."
              .formatted(index.name()));
    }
    return with(table, schema.build()).with(definition.build());
  }

  private static boolean has(Table table, String column, IndexField wanted) {
    for (IndexField present : schema(table).getFieldsList()) {
      if (present.getName().equals(wanted.getName())) {
        if (!present.toBuilder().clearFolding().build().equals(wanted)) {
          throw OtsException.invalid(
              "The table %s has the field %s indexed with another type or analyzer. Its search indexes must agree."
                  .formatted(table.name(), column));
        }
        return true;
      }
    }
    return false;
  }

  /** The table without that search index, and without the fields that only it has needed. */
  static Table without(Table table, String name) {
    TableDefinition.Builder definition =
        table.definition().toBuilder().clearSearchIndexes().clearSearchFields();
    Set<String> unused = new HashSet<>(table.definition().getSearchFieldsList());
    for (TableDefinition.SearchIndex other : table.definition().getSearchIndexesList()) {
      if (!other.getName().equals(name)) {
        definition.addSearchIndexes(other);
        for (IndexField field : SearchIndex.of(table, other).fields().values()) {
          if (unused.remove(field.getName())) {
            definition.addSearchFields(field.getName());
          }
        }
      }
    }
    IndexSchema.Builder schema = schema(table).toBuilder().clearFields();
    schema(table).getFieldsList().stream()
        .filter(field -> !unused.contains(field.getName()))
        .forEach(schema::addFields);
    return with(table, schema.build()).with(definition.build());
  }

  private static IndexSchema schema(Table table) {
    StoreOptions options = table.store().getOptions();
    return table.kind() == Table.Kind.ROWS ? options.getMetaIndex() : options.getMessageIndex();
  }

  private static Table with(Table table, IndexSchema schema) {
    StoreOptions.Builder options = table.store().getOptions().toBuilder();
    boolean isEmpty = schema.getFieldsCount() == 0;
    if (table.kind() == Table.Kind.ROWS) {
      return table.with(
          (isEmpty ? options.clearMetaIndex() : options.setMetaIndex(schema)).build());
    }
    return table.with(
        (isEmpty ? options.clearMessageIndex() : options.setMessageIndex(schema)).build());
  }
}
