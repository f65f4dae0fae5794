package io.tideline.tools.formats;

import com.fasterxml.jackson.databind.JsonNode;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.cli.TextWidth;
import java.util.ArrayList;
import java.util.List;

/**
 * A JSON value of an export. Its fields are named by paths such as {@code author.id}, and the empty
 * path is the value itself. A null counts as missing. MongoDB's wrappers, such as {@code
 * {"$date":…}}, count as the value that they hold.
 */
record Item(JsonNode node) {
  private static final int SHOWN_LENGTH_MAX = 40;
  private static final List<String> WRAPPERS =
      List.of("$date", "$oid", "$numberLong", "$numberInt", "$numberDouble");

  /** The year 10000. A later time is one in another unit. */
  private static final long MILLIS_END = 253_402_300_800_000L;

  JsonNode at(String path) {
    JsonNode value = node;
    for (int from = 0; from < path.length(); ) {
      int dot = path.indexOf('.', from);
      int end = dot < 0 ? path.length() : dot;
      value = value.path(path.substring(from, end));
      from = end + 1;
    }
    return unwrapped(value);
  }

  private static JsonNode unwrapped(JsonNode value) {
    if (value.isObject() && value.size() == 1) {
      for (String wrapper : WRAPPERS) {
        if (value.has(wrapper)) {
          return unwrapped(value.path(wrapper));
        }
      }
    }
    return value;
  }

  boolean has(String path) {
    JsonNode value = at(path);
    return !value.isMissingNode() && !value.isNull();
  }

  Item item(String path) {
    return new Item(at(path));
  }

  /** The first of these that is a string or a number and not empty; else empty. */
  String first(String... paths) {
    for (String path : paths) {
      JsonNode value = at(path);
      // Data frames write whole numbers as 7.0.
      if (value.isFloatingPointNumber()
          && value.canConvertToLong()
          && value.canConvertToExactIntegral()) {
        return Long.toString(value.longValue());
      }
      if ((value.isTextual() || value.isNumber()) && !value.asText().isEmpty()) {
        return value.asText();
      }
    }
    return "";
  }

  /** As {@link #first}, but one of them must be there. */
  String name(String... paths) throws MalformedLineException {
    String name = first(paths);
    if (name.isEmpty()) {
      throw wrong(paths[0], "a string that is not empty or a number");
    }
    return name;
  }

  /** A field that must be there, but may be empty or null. */
  String text(String path) throws MalformedLineException {
    JsonNode value = at(path);
    if (!value.isValueNode()) {
      throw wrong(path, "a string");
    }
    return value.isNull() ? "" : value.asText();
  }

  /** As {@link #text}, but empty if it is missing. */
  String optionalText(String path) throws MalformedLineException {
    return has(path) ? text(path) : "";
  }

  /** Milliseconds since 1970. */
  long time(String path, TimeFormat times) throws MalformedLineException {
    if (!has(path)) {
      throw wrong(path, "a time");
    }
    long millis = times.millis(path, at(path));
    if (millis >= MILLIS_END) {
      throw wrong(path, "a time before the year 10000 (--time-unit names another unit)");
    }
    return millis;
  }

  /** The elements of a list; none if it is missing. */
  List<Item> list(String path) throws MalformedLineException {
    JsonNode value = at(path);
    if (!value.isArray() && has(path)) {
      throw wrong(path, "a list");
    }
    List<Item> items = new ArrayList<>(value.size());
    value.forEach(element -> items.add(new Item(element)));
    return items;
  }

  /** As {@link #list}, but it must be there. */
  List<Item> requiredList(String path) throws MalformedLineException {
    if (!has(path)) {
      throw wrong(path, "a list");
    }
    return list(path);
  }

  /** {@link #first} of each element of a list, without the empty ones. */
  List<String> each(String list, String... paths) throws MalformedLineException {
    List<String> values = new ArrayList<>();
    for (Item element : list(list)) {
      String value = element.first(paths);
      if (!value.isEmpty()) {
        values.add(value);
      }
    }
    return values;
  }

  MalformedLineException wrong(String path, String expected) {
    JsonNode value = at(path);
    return new MalformedLineException(
        value.isMissingNode()
            ? "'" + path + "' is missing"
            : "'%s' must be %s, found %s"
                .formatted(path, expected, TextWidth.start(value.toString(), SHOWN_LENGTH_MAX)));
  }
}
