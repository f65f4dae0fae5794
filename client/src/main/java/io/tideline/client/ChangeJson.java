package io.tideline.client;

import static io.tideline.client.JsonTokens.quote;
import static java.util.stream.Collectors.joining;

import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.StringJoiner;

/** Changes as JSON: the lines of {@code tideline changes}, and the records of the Kafka source. */
public final class ChangeJson {

  private static final Set<String> WRAPPERS = Set.of(quote("base64"), quote("json"));
  private static final List<String> POINT = List.of(quote("latitude"), quote("longitude"));

  private ChangeJson() {}

  /** One JSON object, on one line. */
  public static String write(ChangeEvent event) {
    Members json = new Members().add("kind", name(event.kind()));
    event.timeline().ifPresent(timeline -> json.add("timeline", quote(timeline(timeline))));
    json.add("time_ms", event.time().toEpochMilli());
    switch (event.kind()) {
      case APPENDED, UPDATED, DELETED, GONE, TRIMMED, TIMELINE_DELETED ->
          json.add("sequence_id", event.sequenceId());
      case CURSOR ->
          json.add("reader", quote(event.reader())).add("sequence_id", event.sequenceId());
      case CURSOR_DELETED -> json.add("reader", quote(event.reader()));
      case META -> json.add("meta", event.meta().map(ChangeJson::fields).orElse("null"));
      case ERASED ->
          json.add("salt", base64(event.erasedSalt()))
              .add("hash", base64(event.erasedHash()))
              .add("start", base64(event.erasedStart()))
              .add("end", base64(event.erasedEnd()));
      case EXPIRED ->
          json.add("before_time_ms", event.expired().getBeforeTimeMs())
              .add("start", base64(event.expired().getStart().toByteArray()))
              .add("end", base64(event.expired().getEnd().toByteArray()));
      case UNKNOWN -> {}
    }
    event.entry().ifPresent(entry -> json.add("entry", entry(entry)));
    return json.toString();
  }

  /**
   * The value of the member {@code timeline}: the fields, separated by commas. A comma or backslash
   * in a string follows a backslash, and bytes are hexadecimal after {@code 0x}.
   */
  public static String timeline(Identifier identifier) {
    return identifier.values().stream().map(ChangeJson::identifierField).collect(joining(","));
  }

  private static String identifierField(Value value) {
    if (value instanceof Value.Text text) {
      return text.value().replace("\\", "\\\\").replace(",", "\\,");
    }
    return value instanceof Value.Bytes bytes
        ? "0x" + HexFormat.of().formatHex(bytes.value())
        : value(value);
  }

  private static String entry(Entry entry) {
    Members json =
        new Members()
            .add("sequence_id", entry.sequenceId())
            .add("append_time_ms", entry.appendTime().toEpochMilli())
            .add("kind", name(entry.kind()));
    if (entry.revision() > 0) {
      json.add("revision", entry.revision());
    }
    if (entry.recalled()) {
      json.add("recalled", true);
    }
    if (entry.kind() == EntryKind.CHANGE) {
      json.add("target_sequence_id", entry.targetSequenceId());
      json.add("change", name(entry.changeType()));
    }
    return json.add("fields", fields(entry.message())).toString();
  }

  private static String fields(Message message) {
    Members json = new Members();
    message
        .fields()
        .forEach(
            (name, value) ->
                json.add(
                    name,
                    message.getJson(name).map(ChangeJson::json).orElseGet(() -> value(value))));
    return json.toString();
  }

  private static String value(Value value) {
    if (value instanceof Value.Text text) {
      return quote(text.value());
    } else if (value instanceof Value.Int64 number) {
      return Long.toString(number.value());
    } else if (value instanceof Value.Float64 number) {
      return Double.toString(number.value());
    } else if (value instanceof Value.Bool bool) {
      return Boolean.toString(bool.value());
    } else if (value instanceof Value.Bytes bytes) {
      return new Members().add("base64", base64(bytes.value())).toString();
    } else if (value instanceof Value.TextList list) {
      return list.values().stream().map(JsonTokens::quote).collect(joining(",", "[", "]"));
    }
    GeoPoint point = ((Value.Geo) value).value();
    return new Members()
        .add("latitude", point.latitude())
        .add("longitude", point.longitude())
        .toString();
  }

  /** A JSON value stands for itself, unless it would be taken for a value of another type. */
  private static String json(String text) {
    List<String> tokens = JsonTokens.of(text);
    boolean standsForItself =
        switch (tokens.get(0)) {
          case "[" ->
              !tokens.subList(1, tokens.size() - 1).stream()
                  .allMatch(token -> token.equals(",") || isString(token));
          case "{" -> !isWrapper(tokens) && !isPoint(tokens);
          default -> false;
        };
    return standsForItself
        ? String.join("", tokens)
        : new Members().add("json", quote(text)).toString();
  }

  private static boolean isWrapper(List<String> object) {
    return object.size() == 5 && WRAPPERS.contains(object.get(1)) && isString(object.get(3));
  }

  private static boolean isPoint(List<String> object) {
    return object.size() == 9
        && List.of(object.get(1), object.get(5)).containsAll(POINT)
        && isNumber(object.get(3))
        && isNumber(object.get(7));
  }

  private static boolean isString(String token) {
    return token.startsWith("\"");
  }

  private static boolean isNumber(String token) {
    return token.startsWith("-") || Character.isDigit(token.charAt(0));
  }

  private static String name(Enum<?> constant) {
    return quote(constant.name().toLowerCase(Locale.ROOT));
  }

  private static String base64(byte[] bytes) {
    return quote(Base64.getEncoder().encodeToString(bytes));
  }

  /** An object that is being written. */
  private static final class Members {
    private final StringJoiner text = new StringJoiner(",", "{", "}");

    /** The value is a number, a boolean, or JSON text. */
    Members add(String name, Object value) {
      text.add(quote(name) + ":" + value);
      return this;
    }

    @Override
    public String toString() {
      return text.toString();
    }
  }
}
