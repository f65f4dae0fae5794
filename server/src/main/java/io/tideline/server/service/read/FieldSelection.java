package io.tideline.server.service.read;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.format.WireFields;
import io.tideline.server.projection.Projector;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Cuts fields out of an encoded message by their names, without parsing any other.
 *
 * <p>Threading: immutable.
 */
public final class FieldSelection {

  public static final FieldSelection ALL = new FieldSelection(null);

  /** Protobuf encodes a map as a list of entries, each with its key in this field. */
  private static final int KEY_FIELD_NUMBER = 1;

  private static final int VALUE_FIELD_NUMBER = 2;

  private record Name(String text, byte[] utf8) {}

  /** In the order of their bytes; null for all. */
  private final @Nullable List<Name> names;

  private FieldSelection(@Nullable List<Name> names) {
    this.names = names;
  }

  public static FieldSelection of(Collection<String> names) {
    List<Name> encoded = new ArrayList<>(names.size());
    for (String name : names) {
      encoded.add(new Name(name, name.getBytes(StandardCharsets.UTF_8)));
    }
    encoded.sort(Comparator.comparing(Name::utf8, Arrays::compareUnsigned));
    return new FieldSelection(encoded);
  }

  public static FieldSelection of(Projection projection) {
    if (Projector.isAll(projection)) {
      return ALL;
    }
    return of(projection.getIdsOnly() ? List.of() : projection.getFieldNamesList());
  }

  /** The fields that decide whether a valid filter matches. */
  public static FieldSelection of(Filter filter) {
    return of(namesIn(filter));
  }

  /** As {@link #of(Filter)}, by name. */
  public static Set<String> namesIn(Filter filter) {
    Set<String> names = new HashSet<>();
    collect(filter, names);
    return names;
  }

  private static void collect(Filter filter, Set<String> names) {
    switch (filter.getConditionCase()) {
      case COMPARISON -> collect(filter.getComparison().getFieldName(), names);
      case EXISTS -> collect(filter.getExists(), names);
      case AND -> filter.getAnd().getFiltersList().forEach(part -> collect(part, names));
      case OR -> filter.getOr().getFiltersList().forEach(part -> collect(part, names));
      case NOT -> collect(filter.getNot(), names);
      case CONDITION_NOT_SET ->
          throw new IllegalArgumentException("a filter without a condition was not refused");
    }
  }

  /** A name with dots may be a path into the JSON value of a field. */
  private static void collect(String path, Set<String> names) {
    for (int end = path.length(); end > 0; end = path.lastIndexOf('.', end - 1)) {
      names.add(path.substring(0, end));
    }
  }

  public boolean isAll() {
    return names == null;
  }

  /** An encoded message with the selected fields. It may share the bytes of the whole one. */
  public ByteString select(WireFields message) {
    if (names == null) {
      return message.rest();
    }
    ByteString selected = ByteString.EMPTY;
    while (message.next()) {
      if (find(names, message.inner()) != null) {
        selected = selected.concat(message.field());
      }
    }
    return selected;
  }

  /**
   * The encoded value of the first selected field; empty if there is none. Leaves the message as it
   * is.
   */
  public WireFields firstValue(WireFields message) {
    int from = message.position();
    WireFields fields = new WireFields(message.bytes(), from, from + message.remaining());
    while (fields.next()) {
      WireFields entry = fields.inner();
      if (names == null || find(names, entry) != null) {
        return entry.find(VALUE_FIELD_NUMBER).inner();
      }
    }
    return fields;
  }

  /**
   * The encoded value of this field, if no other is selected; else null. Not for a selection of
   * all.
   */
  public @Nullable WireFields onlyValue(WireFields message, String field) {
    WireFields value = null;
    while (message.next()) {
      WireFields entry = message.inner();
      Name name = find(Objects.requireNonNull(names), entry);
      if (name != null) {
        if (!name.text().equals(field)) {
          return null;
        }
        value = entry.find(VALUE_FIELD_NUMBER).inner();
      }
    }
    return value;
  }

  /** The values of the selected fields. Not for a selection of all. */
  public Map<String, Value> parse(WireFields message) throws IOException {
    List<Name> wanted = Objects.requireNonNull(names);
    Map<String, Value> values = HashMap.newHashMap(1);
    while (values.size() < wanted.size() && message.next()) {
      WireFields entry = message.inner();
      Name name = find(wanted, entry);
      if (name != null) {
        values.put(name.text(), entry.find(VALUE_FIELD_NUMBER).parseValue(Value.parser()));
      }
    }
    return values;
  }

  /** Moves to the key of a map's entry, and finds it among the names. */
  private static @Nullable Name find(List<Name> names, WireFields entry) {
    WireFields key = entry.find(KEY_FIELD_NUMBER);
    int low = 0;
    int high = names.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      int order = key.compareValue(names.get(middle).utf8());
      if (order == 0) {
        return names.get(middle);
      } else if (order < 0) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return null;
  }
}
