package io.tideline.server.json;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.common.base.CharMatcher;
import io.tideline.proto.v1.Value;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A name of an index or a filter, which may go on with dots into JSON values. It means every value
 * whose names, joined by dots, spell it, so a dot needs no escape. Arrays on the way are entered.
 * "a.b.c" thus means 1, 2 and 3 in the fields
 *
 * <pre>{@code
 * a    [{"b": {"c": 1}}, {"b.c": 2}]
 * a.b  {"c": 3}
 * }</pre>
 *
 * <p>The text is read as a stream, because its tree would take many times its memory.
 *
 * @param name as the caller gave it
 */
public record JsonPath(String name) {

  private static final CharMatcher DOT = CharMatcher.is('.');

  /** To copy and hash the name up to a dot takes as long as to pass so many fields. */
  private static final int FIELDS_PER_LOOK_UP = 8;

  /** What is taken of the value at which a path ends. */
  public enum Reach {
    /** That value, as JSON with its own text. */
    WHOLE,

    /**
     * That value, or each element of an array. Strings, numbers and booleans become plain values,
     * objects stay JSON, and nulls are skipped.
     */
    ELEMENTS,

    /** All strings in it, at any depth, as plain values. */
    STRINGS
  }

  /** The fields that may hold its values, the one of the whole name last. */
  public List<String> fieldNames() {
    if (name.indexOf('.') < 0) {
      return List.of(name);
    }
    List<String> names = new ArrayList<>();
    for (int dot = name.indexOf('.'); dot >= 0; dot = name.indexOf('.', dot + 1)) {
      names.add(name.substring(0, dot));
    }
    names.add(name);
    return names;
  }

  /** How many dots the name has. */
  public int dotCount() {
    return DOT.countIn(name);
  }

  /** Those of {@link #fieldNames} that have a JSON value, in the same order. */
  public List<String> jsonFieldNames(Map<String, Value> fields) {
    List<String> names = new ArrayList<>();
    if (fields.size() > FIELDS_PER_LOOK_UP * dotCount()) {
      for (String fieldName : fieldNames()) {
        Value field = fields.get(fieldName);
        if (field != null && JsonValues.isJson(field)) {
          names.add(fieldName);
        }
      }
      return names;
    }
    for (Map.Entry<String, Value> field : fields.entrySet()) {
      if (JsonValues.isJson(field.getValue()) && beginsWith(field.getKey())) {
        names.add(field.getKey());
      }
    }
    names.sort(Comparator.comparingInt(String::length));
    return names;
  }

  private boolean beginsWith(String fieldName) {
    return name.startsWith(fieldName)
        && (name.length() == fieldName.length() || name.charAt(fieldName.length()) == '.');
  }

  /** How much JSON text {@link #anyMatch} may have to read; 0 if there is none. */
  public long jsonChars(Map<String, Value> fields) {
    long chars = 0;
    for (String fieldName : jsonFieldNames(fields)) {
      chars += JsonValues.text(requireNonNull(fields.get(fieldName))).length();
    }
    return chars;
  }

  /** Whether one of its values in the JSON fields passes the test. Other fields do not count. */
  public boolean anyMatch(Map<String, Value> fields, Reach reach, Predicate<Value> test) {
    for (String fieldName : jsonFieldNames(fields)) {
      String text = JsonValues.text(requireNonNull(fields.get(fieldName)));
      try (JsonParser in = JsonValues.parser(text)) {
        in.nextToken();
        if (new Walk(name, text, in, reach, test).visit(fieldName.length())) {
          return true;
        }
      } catch (IOException e) {
        throw new UncheckedIOException("malformed JSON was not refused", e);
      }
    }
    return false;
  }

  /** The plain field of this name as it is, and then its values in JSON: the first so many. */
  public List<Value> values(Map<String, Value> fields, Reach reach, int countMax) {
    List<Value> values = new ArrayList<>(1);
    Value plain = fields.get(name);
    if (plain != null && !JsonValues.isJson(plain)) {
      values.add(plain);
    }
    var _ = anyMatch(fields, reach, value -> values.size() == countMax || !values.add(value));
    return values;
  }

  /** One pass through a text. Its recursion is as deep as the text, which the validator bounds. */
  private record Walk(String name, String text, JsonParser in, Reach reach, Predicate<Value> test) {

    /**
     * Visits the value that begins at the parser's token.
     *
     * @param spelled chars of the name that lead to it
     */
    boolean visit(int spelled) throws IOException {
      JsonToken token = in.currentToken();
      boolean isAtEnd = spelled == name.length();
      if (isAtEnd
          && (reach == Reach.WHOLE
              || (reach == Reach.ELEMENTS && token == JsonToken.START_OBJECT))) {
        return test.test(JsonValues.of(source()));
      }
      return switch (token) {
        case START_ARRAY -> visitElements(spelled);
        case START_OBJECT -> visitMembers(spelled);
        case VALUE_NULL -> false;
        case VALUE_STRING ->
            isAtEnd && test.test(Value.newBuilder().setStringValue(in.getText()).build());
        default -> isAtEnd && reach == Reach.ELEMENTS && test.test(numberOrBoolean());
      };
    }

    private boolean visitElements(int spelled) throws IOException {
      while (in.nextToken() != JsonToken.END_ARRAY) {
        if (visit(spelled)) {
          return true;
        }
      }
      return false;
    }

    private boolean visitMembers(int spelled) throws IOException {
      for (String member = in.nextFieldName(); member != null; member = in.nextFieldName()) {
        in.nextToken();
        int end = spelled + 1 + member.length();
        boolean isNext =
            name.startsWith(member, spelled + 1)
                && (end == name.length() || name.charAt(end) == '.');
        if (!isNext && spelled < name.length()) {
          in.skipChildren();
        } else if (visit(isNext ? end : spelled)) {
          return true;
        }
      }
      return false;
    }

    /** An integer that no int64 holds is rounded to a double. */
    private Value numberOrBoolean() throws IOException {
      Value.Builder value = Value.newBuilder();
      if (in.currentToken().isBoolean()) {
        return value.setBoolValue(in.getBooleanValue()).build();
      }
      return in.currentToken() == JsonToken.VALUE_NUMBER_INT
              && in.getNumberType() != JsonParser.NumberType.BIG_INTEGER
          ? value.setInt64Value(in.getLongValue()).build()
          : value.setDoubleValue(Double.parseDouble(in.getText())).build();
    }

    /** Takes the value that begins at the parser's token, as it is written. */
    private String source() throws IOException {
      if (!in.currentToken().isStructStart() && in.currentToken() != JsonToken.VALUE_STRING) {
        return in.getText();
      }
      int start = (int) in.currentTokenLocation().getCharOffset();
      in.skipChildren().finishToken();
      return text.substring(start, (int) in.currentLocation().getCharOffset());
    }
  }
}
