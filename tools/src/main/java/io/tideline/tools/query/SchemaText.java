package io.tideline.tools.query;

import io.tideline.client.search.FieldType;
import io.tideline.client.search.IndexField;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.TextAnalyzer;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Fields of an index as text: {@code sender:keyword}, {@code text:text:ngram}. */
public final class SchemaText {
  private static final String SUFFIXES = "suffixes";

  private SchemaText() {}

  /**
   * Reads a schema.
   *
   * @throws IllegalArgumentException naming the field that is wrong
   */
  public static IndexSchema parse(List<String> fields) {
    IndexSchema.Builder schema = IndexSchema.builder();
    fields.forEach(field -> schema.field(field(field)));
    return schema.build();
  }

  private static IndexField field(String text) {
    String[] parts = text.strip().split(":", -1);
    if (parts.length < 2 || parts.length > 3 || parts[0].isEmpty()) {
      throw new IllegalArgumentException(
          "'" + text + "' is not NAME:TYPE or NAME:TYPE:OPTION, like sender:keyword");
    }
    FieldType type = type(parts[0], parts[1]);
    if (parts.length == 2) {
      return IndexField.of(parts[0], type);
    }
    if (type == FieldType.KEYWORD && parts[2].equalsIgnoreCase(SUFFIXES)) {
      return new IndexField(parts[0], type, TextAnalyzer.DEFAULT, true);
    }
    for (TextAnalyzer analyzer : TextAnalyzer.values()) {
      if (type == FieldType.TEXT && parts[2].equalsIgnoreCase(analyzer.name())) {
        return new IndexField(parts[0], type, analyzer, false);
      }
    }
    throw new IllegalArgumentException(
        "field '"
            + parts[0]
            + "' has option '"
            + parts[2]
            + "'; a keyword takes suffixes, a text"
            + " standard, whitespace or ngram, other types none");
  }

  private static FieldType type(String field, String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "keyword" -> FieldType.KEYWORD;
      case "text" -> FieldType.TEXT;
      case "long", "int64" -> FieldType.LONG;
      case "double" -> FieldType.DOUBLE;
      case "bool" -> FieldType.BOOL;
      case "date" -> FieldType.DATE;
      case "geo", "geo_point" -> FieldType.GEO_POINT;
      default ->
          throw new IllegalArgumentException(
              "field '"
                  + field
                  + "' has type '"
                  + text
                  + "'; it must be keyword, text, long, double, bool, date or geo");
    };
  }

  /** The schema as it would be typed, with commas. */
  public static String write(IndexSchema schema) {
    return schema.fields().stream().map(SchemaText::write).collect(Collectors.joining(","));
  }

  /** The field as it would be typed. */
  public static String write(IndexField field) {
    String option = option(field);
    return field.name() + ":" + write(field.type()) + (option.isEmpty() ? "" : ":" + option);
  }

  /** The type as it would be typed. */
  public static String write(FieldType type) {
    return type == FieldType.GEO_POINT ? "geo" : type.name().toLowerCase(Locale.ROOT);
  }

  /** The option of a field as it would be typed; empty if it has none. */
  public static String option(IndexField field) {
    if (field.suffixes()) {
      return SUFFIXES;
    }
    return field.analyzer() == TextAnalyzer.DEFAULT
        ? ""
        : field.analyzer().name().toLowerCase(Locale.ROOT);
  }
}
