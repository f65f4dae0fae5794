package io.tideline.server.search.query;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_NOT_INDEXED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_TYPE;

import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.server.search.index.FieldSource;
import io.tideline.server.search.index.Fields;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The fields that a search may name, and which of the declared ones it has named. */
final class SearchFields {

  /** Has no type of the contract: it can only be sorted and grouped by. */
  private static final IndexField TIMELINE =
      IndexField.newBuilder().setName(Fields.TIMELINE).build();

  static final IndexFieldType KEYWORD = IndexFieldType.INDEX_FIELD_TYPE_KEYWORD;
  static final IndexFieldType TEXT = IndexFieldType.INDEX_FIELD_TYPE_TEXT;
  static final IndexFieldType LONG = IndexFieldType.INDEX_FIELD_TYPE_LONG;
  static final IndexFieldType DOUBLE = IndexFieldType.INDEX_FIELD_TYPE_DOUBLE;
  static final IndexFieldType BOOL = IndexFieldType.INDEX_FIELD_TYPE_BOOL;
  static final IndexFieldType DATE = IndexFieldType.INDEX_FIELD_TYPE_DATE;
  static final IndexFieldType GEO_POINT = IndexFieldType.INDEX_FIELD_TYPE_GEO_POINT;

  private final Map<String, IndexField> byName = new LinkedHashMap<>();
  private final Set<IndexField> used = new HashSet<>();

  private final List<WholeNumbers> whole = new ArrayList<>();

  SearchFields(IndexKind kind, IndexSchema schema) {
    schema.getFieldsList().forEach(field -> byName.put(field.getName(), field));
    add(Fields.TIME, DATE);
    if (kind != IndexKind.INDEX_KIND_META) {
      add(Fields.ID, LONG);
    }
    add(Fields.DIRTY, KEYWORD);
    byName.put(Fields.TIMELINE, TIMELINE);
  }

  private void add(String name, IndexFieldType type) {
    byName.put(name, IndexField.newBuilder().setName(name).setType(type).build());
  }

  /** An index can answer the search if it has these. */
  Set<IndexField> used() {
    return used;
  }

  /**
   * A field of one of some types.
   *
   * @param purpose what it is named for, as the subject of a sentence
   */
  IndexField require(String path, String name, String purpose, IndexFieldType... types) {
    IndexField field = find(path, name);
    if (!List.of(types).contains(field.getType())) {
      String fitting =
          Stream.of(types).map(SearchFields::describe).collect(Collectors.joining(", "));
      throw new InvalidSearchException(
          ERROR_REASON_FIELD_TYPE,
          path,
          name,
          fitting,
          "is \"%s\", of type %s, but %s needs one of %s"
              .formatted(name, describe(field.getType()), purpose, fitting));
    }
    return field;
  }

  /** A field whose values can be sorted and grouped by. */
  IndexField requireValues(String path, String name, String purpose) {
    return name.equals(Fields.TIMELINE)
        ? TIMELINE
        : require(path, name, purpose, KEYWORD, LONG, DOUBLE, BOOL, DATE);
  }

  /** As {@link #requireValues}, for a purpose that orders them or tells them apart. */
  IndexField requireKeys(String path, String name, String purpose) {
    IndexField field = requireValues(path, name, purpose);
    if (WholeNumbers.mayHaveFractions(field)) {
      whole.add(new WholeNumbers(path, name, purpose));
    }
    return field;
  }

  /** Where the search cannot take fractions. */
  List<WholeNumbers> whole() {
    return whole;
  }

  IndexField find(String path, String name) {
    InvalidSearchException.require(!name.isEmpty(), path, "name a field of the index");
    IndexField field = byName.get(name);
    if (field == null) {
      throw new InvalidSearchException(
          ERROR_REASON_FIELD_NOT_INDEXED,
          path,
          name,
          "a field of the index",
          "names a field that the index does not have; add it to the index, or use one of "
              + String.join(", ", byName.keySet()));
    }
    if (name.equals(Fields.DIRTY)) {
      byName.values().stream().filter(one -> !isBuiltIn(one)).forEach(used::add);
    } else if (!isBuiltIn(field)) {
      used.add(field);
    }
    return field;
  }

  static boolean isBuiltIn(IndexField field) {
    return FieldSource.isReserved(field.getName());
  }

  /** Whether its values are bytes; else they are numbers. */
  static boolean isText(IndexField field) {
    return field.getType() == KEYWORD || field.getName().equals(Fields.TIMELINE);
  }

  static String describe(IndexFieldType type) {
    return type == IndexFieldType.INDEX_FIELD_TYPE_UNSPECIFIED
        ? "identifier"
        : type.name().substring("INDEX_FIELD_TYPE_".length());
  }
}
