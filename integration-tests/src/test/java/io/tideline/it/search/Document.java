package io.tideline.it.search;

import io.tideline.client.Entry;
import io.tideline.client.GeoPoint;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.Meta;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import io.tideline.client.search.FieldType;
import io.tideline.client.search.IndexField;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A row that a plain read has returned, and what the contract says an index has of it.
 *
 * @param id of the entry; 0 for meta
 * @param row the {@link Entry} or {@link Meta}
 * @param values by field, the built-in ones too: strings, {@link Words}, longs (also for dates),
 *     doubles, booleans, points or the identifier
 */
record Document(Identifier timeline, long id, Object row, Map<String, List<?>> values) {

  private static final int KEYWORD_BYTES_MAX = 1_024;

  static Document of(TimelineKey timeline, Entry entry) {
    Map<String, List<?>> values = values(timeline, entry.message(), entry.appendTime());
    values.put(IndexField.ID, List.of(entry.sequenceId()));
    return new Document(timeline.identifier(), entry.sequenceId(), entry, values);
  }

  static Document of(Meta meta) {
    Map<String, List<?>> values = values(meta.timeline(), meta.fields(), meta.updateTime());
    return new Document(meta.timeline().identifier(), 0, meta, values);
  }

  /** Empty if it does not have the field. */
  List<?> get(String field) {
    return values.getOrDefault(field, List.of());
  }

  private static Map<String, List<?>> values(TimelineKey timeline, Message message, Instant time) {
    Map<String, List<?>> values = new HashMap<>();
    List<String> dirty = new ArrayList<>();
    for (IndexField field : Chat.SCHEMA.fields()) {
      Value value = message.get(field.name());
      if (value != null) {
        read(field.type(), value)
            .ifPresentOrElse(read -> values.put(field.name(), read), () -> dirty.add(field.name()));
      }
    }
    values.put(IndexField.DIRTY, dirty);
    values.put(IndexField.TIME, List.of(time.toEpochMilli()));
    values.put(IndexField.TIMELINE, List.of(timeline.identifier()));
    return values;
  }

  /** Empty if a field of that type does not take the value. */
  static Optional<List<?>> read(FieldType type, Value value) {
    return switch (value) {
      case Value.Text(String text) when type == FieldType.DATE -> date(text).map(List::of);
      case Value.Text(String text) -> read(type, List.of(text));
      case Value.TextList(List<String> texts) -> read(type, texts);
      case Value.Int64(long number) when type == FieldType.DOUBLE -> only(true, (double) number);
      case Value.Int64(long number) ->
          only(type == FieldType.LONG || type == FieldType.DATE, number);
      case Value.Float64(double number) when type == FieldType.LONG || type == FieldType.DATE ->
          only(Math.abs(number) < 0x1p63, (long) Math.floor(number));
      case Value.Float64(double number) -> only(type == FieldType.DOUBLE, number);
      case Value.Bool(boolean bool) -> only(type == FieldType.BOOL, bool);
      case Value.Geo(GeoPoint point) -> only(type == FieldType.GEO_POINT, point);
      case Value.Bytes _ -> Optional.empty();
    };
  }

  private static Optional<List<?>> read(FieldType type, List<String> texts) {
    if (type == FieldType.TEXT) {
      return Optional.of(texts.stream().map(Words::of).toList());
    }
    boolean fits = texts.stream().allMatch(text -> utf8(text).length <= KEYWORD_BYTES_MAX);
    return type == FieldType.KEYWORD && fits ? Optional.of(texts) : Optional.empty();
  }

  private static Optional<List<?>> only(boolean fits, Object value) {
    return fits ? Optional.of(List.of(value)) : Optional.empty();
  }

  private static Optional<Long> date(String text) {
    String withTime = text.contains("T") ? text : text + "T00:00:00";
    String withZone = withTime.matches(".*(Z|[+-]..:..)") ? withTime : withTime + "Z";
    try {
      return Optional.of(OffsetDateTime.parse(withZone).toInstant().toEpochMilli());
    } catch (DateTimeParseException dirty) {
      return Optional.empty();
    }
  }

  /** The order of two values of one field. */
  static int compare(Object left, Object right) {
    return switch (left) {
      case String text -> Arrays.compareUnsigned(utf8(text), utf8((String) right));
      case Long number -> number.compareTo((Long) right);
      case Double number -> number.compareTo((Double) right);
      case Boolean bool -> bool.compareTo((Boolean) right);
      case Identifier timeline -> timeline.compareTo((Identifier) right);
      default -> throw new IllegalArgumentException(left + " has no order");
    };
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public String toString() {
    return timeline + " " + row;
  }
}
