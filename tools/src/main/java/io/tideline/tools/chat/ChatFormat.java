package io.tideline.tools.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.server.text.NotTextException;
import io.tideline.server.text.TextInput;
import io.tideline.tools.cli.TextWidth;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/**
 * One message of a chat log: a JSON object with {@code conversation}, {@code sender}, {@code ts_ms}
 * and {@code text}. Names and the text may be numbers, and a null text is empty. Further fields are
 * kept as {@link FlatJson} reads them, unless they are null.
 *
 * <p>What a store would refuse or change on the way (bytes that are not UTF-8, half a surrogate
 * pair) is refused here, with a reason. Only the size is not: its limit is a setting of the node,
 * and is of the encoded message, not of the line with its escapes.
 */
public final class ChatFormat {
  public static final String CONVERSATION = "conversation";
  public static final String SENDER = "sender";
  public static final String TIME_MILLIS = "ts_ms";
  public static final String TEXT = "text";

  /**
   * Names become identifiers of timelines, which may take 4 KiB when encoded; escapes double bytes.
   */
  static final int NAME_BYTES_MAX = 2_000;

  /** A message takes 1,024 fields, an inbox adds one to those of the line. */
  public static final int FIELDS_MAX = 1_000;

  public static final int FIELD_NAME_BYTES_MAX = 255;

  private static final int SHOWN_VALUE_LENGTH_MAX = 40;

  /** Every whole number below it has a double of its own. */
  private static final double EXACT_DOUBLE_END = 0x1p53;

  private ChatFormat() {}

  /** Reads one line whose time is milliseconds or has an offset. */
  public static ChatMessage parse(byte[] line) throws MalformedLineException {
    return parse(line, TimeFormat.MILLIS);
  }

  static ChatMessage parse(byte[] line, TimeFormat times) throws MalformedLineException {
    return of(FlatJson.parse(decode(line)), times);
  }

  static String decode(byte[] line) throws MalformedLineException {
    try {
      return TextInput.decode(line);
    } catch (NotTextException notUtf8) {
      throw new MalformedLineException("it " + notUtf8.getMessage());
    }
  }

  /**
   * The message with these fields.
   *
   * @param fields scalars and lists of strings; the message keeps the object for its further fields
   */
  public static ChatMessage of(ObjectNode fields, TimeFormat times) throws MalformedLineException {
    String conversation = name(fields, CONVERSATION);
    String sender = name(fields, SENDER);
    long timeMillis = times.millis(required(fields, TIME_MILLIS));
    String text = text(required(fields, TEXT));
    fields.remove(List.of(CONVERSATION, SENDER, TIME_MILLIS, TEXT));
    fields.removeNulls();
    checkExtra(fields);
    return new ChatMessage(conversation, sender, timeMillis, text, fields);
  }

  private static JsonNode required(ObjectNode object, String field) throws MalformedLineException {
    JsonNode node = object.get(field);
    if (node == null) {
      throw new MalformedLineException("'" + field + "' is missing");
    }
    return node;
  }

  static String name(ObjectNode object, String field) throws MalformedLineException {
    JsonNode node = required(object, field);
    String name = node.isTextual() || node.isIntegralNumber() ? node.asText() : "";
    // Data frames write the whole numbers of a column with gaps as 7.0.
    if (node.isDouble()
        && node.canConvertToExactIntegral()
        && Math.abs(node.asDouble()) < EXACT_DOUBLE_END) {
      name = Long.toString(node.asLong());
    }
    if (name.isEmpty()) {
      throw new MalformedLineException(
          "'"
              + field
              + "' must be a string that is not empty or a whole number, found "
              + shorten(node));
    }
    int bytes = utf8Length(wellFormed(field, name));
    if (bytes > NAME_BYTES_MAX) {
      throw new MalformedLineException(
          "'" + field + "' has " + bytes + " bytes, more than " + NAME_BYTES_MAX);
    }
    return name;
  }

  private static String text(JsonNode node) throws MalformedLineException {
    if (node.isArray()) {
      return wellFormed(TEXT, node.toString());
    }
    return node.isNull() ? "" : wellFormed(TEXT, node.asText());
  }

  private static int utf8Length(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  private static void checkExtra(ObjectNode extra) throws MalformedLineException {
    if (extra.size() > FIELDS_MAX) {
      throw new MalformedLineException(
          extra.size() + " further fields are more than " + FIELDS_MAX);
    }
    for (Map.Entry<String, JsonNode> field : extra.properties()) {
      int bytes = utf8Length(field.getKey());
      if (bytes < 1 || bytes > FIELD_NAME_BYTES_MAX) {
        throw new MalformedLineException(
            "field name " + shorten(field.getKey()) + " must have 1 to 255 bytes of UTF-8");
      }
      wellFormed(field.getKey(), field.getKey());
      if (field.getValue().isTextual()) {
        wellFormed(field.getKey(), field.getValue().asText());
      }
      for (JsonNode element : field.getValue()) {
        wellFormed(field.getKey(), element.asText());
      }
    }
  }

  private static String wellFormed(String field, String text) throws MalformedLineException {
    for (int i = 0; i < text.length(); i++) {
      char unit = text.charAt(i);
      if (Character.isSurrogate(unit)
          && (++i == text.length() || !Character.isSurrogatePair(unit, text.charAt(i)))) {
        throw new MalformedLineException(
            "'" + field + "' has half a surrogate pair, which UTF-8 cannot carry");
      }
    }
    return text;
  }

  static String shorten(Object value) {
    return TextWidth.start(value.toString(), SHOWN_VALUE_LENGTH_MAX);
  }
}
