package io.tideline.server.tablestore.search;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.tablestore.FuzzyParameter;
import io.tideline.proto.internal.tablestore.KeyColumn;
import io.tideline.proto.internal.tablestore.SearchField;
import io.tideline.proto.internal.tablestore.SearchSchema;
import io.tideline.proto.internal.tablestore.SingleWordParameter;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.TextAnalyzer;
import io.tideline.server.tablestore.table.Columns;
import io.tideline.server.tablestore.table.Table;
import io.tideline.server.tablestore.wire.OtsException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The fields of a search index as those of its store's index, and back. */
final class IndexFields {

  static final String SEQUENCE_ID = "_id";

  private static final String IDENTIFIER = "_identifier.";
  private static final String PARSED = "_parsed.";

  private IndexFields() {}

  /** The name of the field that has a column of the identifier, counted from 0. */
  static String ofIdentifier(int column) {
    return IDENTIFIER + (column + 1);
  }

  /** By column. Those that are not to be indexed are left out. */
  static Map<String, IndexField> of(Table table, SearchSchema schema) {
    Map<String, IndexField> fields = new LinkedHashMap<>();
    Set<String> names = new HashSet<>();
    for (SearchField field : schema.getFieldsList()) {
      if (!names.add(Columns.requireName(field.getName()))) {
        throw OtsException.invalid("The schema has the field " + field.getName() + " twice.");
      }
      IndexField indexed = of(table, field);
      if (field.getIndex() || field.getSortAndAggregate()) {
        fields.put(field.getName(), indexed);
      }
    }
    return fields;
  }

  private static IndexField of(Table table, SearchField field) {
    if (field.getIsVirtual()) {
      throw unsupported("virtual fields", field);
    }
    if (field.getHighlighting()) {
      throw unsupported("highlighting", field);
    }
    IndexFieldType type = type(field);
    IndexField.Builder indexed =
        IndexField.newBuilder()
            .setName(name(table, field, type))
            .setType(type)
            .setSuffixes(field.getType() == SearchField.Type.FUZZY_KEYWORD);
    if (type == IndexFieldType.INDEX_FIELD_TYPE_TEXT) {
      indexed.setAnalyzer(analyzer(field));
    }
    return indexed.build();
  }

  private static String name(Table table, SearchField field, IndexFieldType type) {
    List<KeyColumn> key = table.primaryKey();
    for (int i = 0; i < key.size(); i++) {
      if (key.get(i).getName().equals(field.getName())) {
        requireFit(key.get(i), field, type);
        return i < table.store().getIdentifierSchemaCount() ? ofIdentifier(i) : SEQUENCE_ID;
      }
    }
    if (field.getIsArray() || type == IndexFieldType.INDEX_FIELD_TYPE_GEO_POINT) {
      return PARSED + field.getName();
    }
    if (field.getName().startsWith("_")) {
      throw unsupported("indexing an attribute whose name begins with '_'", field);
    }
    return field.getName();
  }

  private static boolean isString(IndexFieldType type) {
    return type == IndexFieldType.INDEX_FIELD_TYPE_KEYWORD
        || type == IndexFieldType.INDEX_FIELD_TYPE_TEXT;
  }

  private static void requireFit(KeyColumn column, SearchField field, IndexFieldType type) {
    boolean fits =
        switch (column.getType()) {
          case INTEGER -> type == IndexFieldType.INDEX_FIELD_TYPE_LONG;
          case STRING -> isString(type);
          case BINARY -> false;
        };
    if (!fits || field.getIsArray()) {
      throw OtsException.invalid(
          "The primary key column %s is of type %s, and cannot be indexed as %s%s."
              .formatted(
                  column.getName(),
                  column.getType(),
                  field.getIsArray() ? "an array of " : "",
                  field.getType()));
    }
  }

  private static IndexFieldType type(SearchField field) {
    if (!field.hasType()) {
      throw OtsException.invalid("The field " + field.getName() + " has no known type.");
    }
    return switch (field.getType()) {
      case LONG -> IndexFieldType.INDEX_FIELD_TYPE_LONG;
      case DOUBLE -> IndexFieldType.INDEX_FIELD_TYPE_DOUBLE;
      case BOOLEAN -> IndexFieldType.INDEX_FIELD_TYPE_BOOL;
      case KEYWORD, FUZZY_KEYWORD -> IndexFieldType.INDEX_FIELD_TYPE_KEYWORD;
      case TEXT -> IndexFieldType.INDEX_FIELD_TYPE_TEXT;
      case GEO_POINT -> IndexFieldType.INDEX_FIELD_TYPE_GEO_POINT;
      case NESTED, DATE, VECTOR, IP, JSON, FLATTENED ->
          throw unsupported("the type " + field.getType(), field);
    };
  }

  private static TextAnalyzer analyzer(SearchField field) {
    ByteString parameter = field.getAnalyzerParameter();
    return switch (field.getAnalyzer()) {
      case "", "single_word" -> {
        SingleWordParameter words =
            Embedded.parse(SingleWordParameter.parser(), parameter, "analyzer parameter");
        if (words.getCaseSensitive() || words.getDelimitWord()) {
          throw unsupported("the analyzer parameters caseSensitive and delimitWord", field);
        }
        yield TextAnalyzer.TEXT_ANALYZER_STANDARD;
      }
      case "max_word", "min_word" -> TextAnalyzer.TEXT_ANALYZER_DEFAULT;
      case "fuzzy" -> {
        if (Embedded.parse(FuzzyParameter.parser(), parameter, "analyzer parameter")
            .getCaseSensitive()) {
          throw unsupported("the analyzer parameter caseSensitive", field);
        }
        yield TextAnalyzer.TEXT_ANALYZER_NGRAM;
      }
      default -> throw unsupported("the analyzer " + field.getAnalyzer(), field);
    };
  }

  private static OtsException unsupported(String feature, SearchField field) {
    return OtsException.unsupported(feature + " (field " + field.getName() + ")");
  }

  /** A field that was made natively, as clients are told of it. */
  static SearchField described(Table table, IndexField field) {
    SearchField.Builder described =
        SearchField.newBuilder().setName(field.getName()).setIndex(true).setType(type(field));
    if (field.getName().startsWith(PARSED)) {
      described.setName(field.getName().substring(PARSED.length()));
      described.setIsArray(described.getType() != SearchField.Type.GEO_POINT);
    }
    for (int i = 0; i < table.store().getIdentifierSchemaCount(); i++) {
      if (field.getName().equals(ofIdentifier(i))) {
        described.setName(table.primaryKey().get(i).getName());
      }
    }
    if (described.getType() == SearchField.Type.TEXT) {
      described.setAnalyzer(
          switch (field.getAnalyzer()) {
            case TEXT_ANALYZER_STANDARD -> "single_word";
            case TEXT_ANALYZER_WHITESPACE -> "split";
            case TEXT_ANALYZER_NGRAM -> "fuzzy";
            case TEXT_ANALYZER_DEFAULT, UNRECOGNIZED -> "max_word";
          });
    }
    return described.build();
  }

  private static SearchField.Type type(IndexField field) {
    return switch (field.getType()) {
      case INDEX_FIELD_TYPE_LONG, INDEX_FIELD_TYPE_DATE -> SearchField.Type.LONG;
      case INDEX_FIELD_TYPE_DOUBLE -> SearchField.Type.DOUBLE;
      case INDEX_FIELD_TYPE_BOOL -> SearchField.Type.BOOLEAN;
      case INDEX_FIELD_TYPE_KEYWORD ->
          field.getSuffixes() ? SearchField.Type.FUZZY_KEYWORD : SearchField.Type.KEYWORD;
      case INDEX_FIELD_TYPE_TEXT -> SearchField.Type.TEXT;
      case INDEX_FIELD_TYPE_GEO_POINT -> SearchField.Type.GEO_POINT;
      case INDEX_FIELD_TYPE_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalArgumentException("an index field of the type " + field.getType());
    };
  }
}
