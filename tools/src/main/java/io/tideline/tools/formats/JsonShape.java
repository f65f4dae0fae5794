package io.tideline.tools.formats;

import com.fasterxml.jackson.core.JsonFactory;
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
 */
record JsonShape(Set<String> paths) {
  private static final JsonFactory JSON = new JsonFactory();
  private static final int DEPTH_MAX = 6;

  /** The shape of {@code head} as far as it is JSON. */
  static JsonShape of(String head) {
    Set<String> paths = new HashSet<>();
    try (JsonParser parser = JSON.createParser(head)) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        JsonStreamContext context = parser.getParsingContext();
        if (token == JsonToken.FIELD_NAME && context.getNestingDepth() <= DEPTH_MAX) {
          paths.add(path(context));
        }
      }
      return new JsonShape(paths);
    } catch (IOException endOfWhatIsJson) {
      return new JsonShape(paths);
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
