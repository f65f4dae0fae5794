package io.tideline.tools.data;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;

/** Copies well-formed JSON text without blanks, and with every digit of its numbers. */
final class JsonTexts {

  /** A node takes names of any length. */
  private static final JsonMapper MAPPER =
      new JsonMapper(
          JsonFactory.builder()
              .streamReadConstraints(
                  StreamReadConstraints.builder().maxNameLength(Integer.MAX_VALUE).build())
              .build());

  private JsonTexts() {}

  /** The text on one line. */
  static String compact(String text) {
    try (JsonParser in = MAPPER.createParser(text)) {
      return copyNext(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The compact text of each member of an object. */
  static Map<String, String> members(String object) {
    Map<String, String> members = new HashMap<>();
    try (JsonParser in = MAPPER.createParser(object)) {
      in.nextToken();
      for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
        members.put(name, copyNext(in));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return members;
  }

  /** For a look at its shape; the numbers may be rounded. */
  static JsonNode tree(String text) {
    try {
      return MAPPER.readTree(text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String copyNext(JsonParser in) throws IOException {
    StringWriter text = new StringWriter();
    try (JsonGenerator out = MAPPER.createGenerator(text)) {
      do {
        if (in.nextToken().isNumeric()) {
          out.writeNumber(in.getText());
        } else {
          out.copyCurrentEvent(in);
        }
      } while (!out.getOutputContext().inRoot());
    }
    return text.toString();
  }
}
