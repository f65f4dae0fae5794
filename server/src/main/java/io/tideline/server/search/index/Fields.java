package io.tideline.server.search.index;

import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.Value;
import io.tideline.server.json.JsonPath;
import io.tideline.server.json.JsonPath.Reach;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.TemporalAccessor;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.lucene.search.Sort;
import org.apache.lucene.search.SortField;
import org.apache.lucene.util.NumericUtils;
import org.apache.lucene.util.StringHelper;

/**
 * The fields of documents, and how values are kept in them. Nothing is stored: hits are read from
 * the engine. All numbers, also doubles, dates and booleans, are longs that are ordered alike.
 */
public final class Fields {

  /** The encoded identifier: a term, and sorted doc values. */
  public static final String TIMELINE = "_timeline";

  /** Of a message, {@link #timelineHash}: numeric doc values. Those indexed by 0.4 lack it. */
  public static final String TIMELINE_HASH = "_timeline_hash";

  /** Two bytes for each message. */
  public static final int TIMELINE_HASHES = 1 << 16;

  /** The sequence id: numeric doc values. */
  public static final String ID = "_id";

  /** The id of a message's last edit, or last addition to an indexed field: numeric doc values. */
  public static final String EDIT_ID = "_edit_id";

  /** Milliseconds: numeric doc values with a skip index. */
  public static final String TIME = "_time";

  /** Names of fields whose value is left out: a keyword. */
  public static final String DIRTY = "_dirty";

  /** Names a document: a term of the timeline and, in a message, the sequence id. */
  static final String KEY = "_key";

  /** Names, mail addresses and most URLs fit; what is longer is text. */
  public static final int KEYWORD_BYTES_MAX = 1_024;

  /**
   * Of a document: thrice the members of the largest fan-out. Each takes a hundred bytes of heap.
   */
  static final int VALUES_MAX = 32_000;

  /** Lucene stops early only where a search is sorted as the index is, ties included. */
  private static final Sort NEWEST_FIRST =
      new Sort(numberOrder(TIME, true), timelineOrder(false), numberOrder(ID, true));

  private static final Sort BY_TIMELINE = new Sort(timelineOrder(false));

  private static final DateTimeFormatter ISO_8601 =
      new DateTimeFormatterBuilder()
          .append(DateTimeFormatter.ISO_LOCAL_DATE)
          .optionalStart()
          .appendLiteral('T')
          .append(DateTimeFormatter.ISO_LOCAL_TIME)
          .optionalStart()
          .appendOffsetId()
          .toFormatter(Locale.ROOT)
          .withResolverStyle(ResolverStyle.STRICT);

  private Fields() {}

  /** Below {@link #TIMELINE_HASHES}. It is on disk, so a change needs a new format. */
  public static int timelineHash(byte[] timeline) {
    return StringHelper.murmurhash3_x86_32(timeline, 0, timeline.length, 0) & (TIMELINE_HASHES - 1);
  }

  /** The order of the documents in an index. */
  public static Sort order(IndexKind kind) {
    return kind == IndexKind.INDEX_KIND_META ? BY_TIMELINE : NEWEST_FIRST;
  }

  /** By {@link #TIME} or {@link #ID}. */
  public static SortField numberOrder(String field, boolean descending) {
    return new SortField(field, SortField.Type.LONG, descending);
  }

  public static SortField timelineOrder(boolean descending) {
    return new SortField(TIMELINE, SortField.Type.STRING, descending);
  }

  /** The field that has the values of a keyword backwards. */
  public static String reversed(String field) {
    return "_reversed." + field;
  }

  public static String reverse(String value) {
    return new StringBuilder(value).reverse().toString();
  }

  /** The schema of one of a store's indexes; empty if it has none. */
  public static Optional<IndexSchema> schema(StoreOptions options, IndexKind kind) {
    IndexSchema schema =
        kind == IndexKind.INDEX_KIND_META ? options.getMetaIndex() : options.getMessageIndex();
    return schema.getFieldsCount() == 0 ? Optional.empty() : Optional.of(schema);
  }

  /**
   * The first so many values that a message has for a field of an index, fitting or not. It has
   * none for a field of the identifier. Text fields have {@link FieldTexts} instead.
   */
  static List<Value> valuesOf(IndexField field, Map<String, Value> message, int countMax) {
    return switch (FieldSource.of(field.getName())) {
      case FieldSource.Plain(String path) ->
          new JsonPath(path).values(message, Reach.ELEMENTS, countMax);
      case FieldSource.Parsed(String path) ->
          ParsedStrings.read(
              field.getType(),
              new JsonPath(path).values(message, Reach.ELEMENTS, countMax),
              countMax);
      case FieldSource.Identifier _, FieldSource.Tuple _ -> List.of();
    };
  }

  /** Of strings and lists of strings; other values have none. */
  static List<String> strings(List<Value> values) {
    List<String> strings = new ArrayList<>(values.size());
    for (Value value : values) {
      if (value.hasStringValue()) {
        strings.add(value.getStringValue());
      } else {
        strings.addAll(value.getStringListValue().getValuesList());
      }
    }
    return strings;
  }

  /**
   * Of a LONG field, and only in documents where it has a fraction: all its values as doubles. The
   * field itself has them rounded down.
   */
  public static String exact(String field) {
    return "_exact." + field;
  }

  /** Whether a LONG or DATE field rounds the value down. */
  public static boolean hasFraction(Value value) {
    return value.getDoubleValue() != Math.floor(value.getDoubleValue());
  }

  /** A value as a field of this type keeps it; empty if it does not fit, or that is no number. */
  public static OptionalLong number(IndexFieldType type, Value value) {
    boolean isInteger = value.hasInt64Value();
    return switch (type) {
      case INDEX_FIELD_TYPE_LONG -> whole(value);
      case INDEX_FIELD_TYPE_BOOL -> when(value.hasBoolValue(), value.getBoolValue() ? 1 : 0);
      case INDEX_FIELD_TYPE_DOUBLE -> {
        // The sum makes -0.0 equal to 0.0.
        double number = (isInteger ? (double) value.getInt64Value() : value.getDoubleValue()) + 0.0;
        yield when(isInteger || value.hasDoubleValue(), NumericUtils.doubleToSortableLong(number));
      }
      case INDEX_FIELD_TYPE_DATE ->
          value.hasStringValue() ? millis(value.getStringValue()) : whole(value);
      default -> OptionalLong.empty();
    };
  }

  /** The inverse of {@link #number}. */
  public static Value value(IndexFieldType type, long number) {
    Value.Builder value = Value.newBuilder();
    return (switch (type) {
          case INDEX_FIELD_TYPE_BOOL -> value.setBoolValue(number != 0);
          case INDEX_FIELD_TYPE_DOUBLE ->
              value.setDoubleValue(NumericUtils.sortableLongToDouble(number));
          default -> value.setInt64Value(number);
        })
        .build();
  }

  /** Rounded down. A counter becomes a double when one is added, and JSON may write 100 as 1e2. */
  private static OptionalLong whole(Value value) {
    if (!value.hasDoubleValue()) {
      return when(value.hasInt64Value(), value.getInt64Value());
    }
    double number = value.getDoubleValue();
    // -2^63 is left out, because JSON integers below the range of int64 are rounded to it.
    return when(Math.abs(number) < 0x1p63, (long) Math.floor(number));
  }

  private static OptionalLong when(boolean fits, long number) {
    return fits ? OptionalLong.of(number) : OptionalLong.empty();
  }

  private static OptionalLong millis(String date) {
    try {
      OffsetDateTime time =
          switch (ISO_8601.parseBest(
              date, OffsetDateTime::from, LocalDateTime::from, LocalDate::from)) {
            case OffsetDateTime whole -> whole;
            case LocalDateTime local -> local.atOffset(ZoneOffset.UTC);
            case TemporalAccessor day ->
                LocalDate.from(day).atStartOfDay().atOffset(ZoneOffset.UTC);
          };
      return OptionalLong.of(time.toInstant().toEpochMilli());
    } catch (DateTimeException | ArithmeticException noDate) {
      return OptionalLong.empty();
    }
  }
}
