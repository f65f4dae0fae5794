package io.tideline.tools.formats;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The names of the fields at the beginning of a JSON text, as paths such as {@code
 * messages.author.id}. Arrays add nothing to a path.
 *
 * @param isBroken whether the text is empty or stops being JSON, other than by the end of a head
 */
record JsonShape(Set<String> paths, boolean isBroken) {
  private static final int DEPTH_MAX = 6;

  /** The shape of {@code head} as far as it is JSON. */
  static JsonShape of(String head) {
    Set<String> paths = new HashSet<>();
    try (JsonParser parser = JsonInput.JSON.createParser(head)) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        JsonStreamContext context = parser.getParsingContext();
        if (token == JsonToken.FIELD_NAME && context.getNestingDepth() <= DEPTH_MAX) {
          paths.add(path(context));
        }
      }
      return new JsonShape(paths, head.isBlank());
    } catch (IOException endOfWhatIsJson) {
      // A character has at most four bytes, so a shorter head is the whole file.
      return new JsonShape(paths, paths.isEmpty() || head.length() < ExportFile.HEAD_BYTES / 4);
    }
  }

  private static String path(JsonStreamContext context) {
    if (context.inRoot()) {
      return "";
    }
    String outer = path(context.getParent());
    if (context.inArray()) {
      return outer;
    }
    return outer.isEmpty() ? context.getCurrentName() : outer + "." + context.getCurrentName();
  }

  /** Whether it has all of these paths. */
  boolean has(String... wanted) {
    return paths.containsAll(List.of(wanted));
  }
}
