package io.tideline.server.fields;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_DEEP;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;
import static java.util.Objects.requireNonNull;

import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Value;
import io.tideline.server.fields.FieldOperations.Refused;
import io.tideline.server.json.JsonPath;
import io.tideline.server.json.JsonPlaces;
import io.tideline.server.json.JsonPlaces.Place;
import io.tideline.server.json.JsonTexts;
import io.tideline.server.json.JsonValues;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Applies those operations of one update whose names lead into JSON values. The fields count as the
 * outermost object of {@link JsonPlaces}, so an operation changes all that a filter would find.
 *
 * <p>Threading: confined.
 */
final class PathOperations {

  /** Each path reads its JSON again, while the partition waits: 16 paths into a full message. */
  private static final long WORK_CHARS_MAX = 16 << 20;

  /** A place takes as long as so many characters, beside its name and operand. */
  private static final int PLACE_CHARS = 256;

  /** The limit of an appended value, fixed here because the log depends on it. */
  private static final int DEPTH_MAX = 64;

  private final Map<String, Value> fields;
  private final int bytesMax;
  private long workChars;
  private long grownChars;

  /**
   * @param fields are changed by {@link #apply}
   */
  PathOperations(Map<String, Value> fields, int bytesMax) {
    this.fields = fields;
    this.bytesMax = bytesMax;
  }

  /** The JSON fields that a name leads into, the shortest name first. */
  static List<String> holders(Map<String, Value> fields, String name) {
    if (name.indexOf('.') < 0) {
      return List.of();
    }
    return new JsonPath(name)
        .jsonFieldNames(fields).stream().filter(field -> !field.equals(name)).toList();
  }

  /** Changes the JSON values. A flat field of that name is left to the caller. */
  void apply(String name, FieldOperation operation) throws Refused {
    try {
      for (Map.Entry<String, List<Place>> field :
          find(name, operation.getSerializedSize()).entrySet()) {
        if (field.getValue().isEmpty() && !operation.hasRemove() && !operation.hasRemoveFromSet()) {
          throw new Refused(
              ERROR_REASON_FIELD_TYPE, name, "JSON with no object on this path", "JSON object");
        }
        fields.put(
            field.getKey(),
            JsonValues.of(rewrite(name, operation, text(field.getKey()), field.getValue())));
      }
    } catch (IOException _) {
      throw malformed(name);
    }
  }

  /** The first value of a name in the JSON values, as {@link JsonTexts#plain} gives it. */
  Optional<Value> first(String name) {
    try {
      for (Map.Entry<String, List<Place>> field : find(name, 0).entrySet()) {
        for (Place place : field.getValue()) {
          if (place.hasValue()) {
            return Optional.of(
                JsonTexts.plain(text(field.getKey()).substring(place.start(), place.end())));
          }
        }
      }
      return Optional.empty();
    } catch (IOException | Refused _) {
      // The update is done, perhaps long ago. Its reply lacks what has become too much to read.
      return Optional.empty();
    }
  }

  /** The places of the fields that have values of the name, or of the one that is to get it. */
  private Map<String, List<Place>> find(String name, int operandBytes) throws IOException, Refused {
    Map<String, List<Place>> found = new LinkedHashMap<>();
    Map<String, List<Place>> vacant = Map.of();
    long placeChars = PLACE_CHARS + 4L * name.length() + operandBytes;
    for (String field : holders(fields, name)) {
      workChars += text(field).length();
      if (workChars > WORK_CHARS_MAX) {
        throw tooMuchWork(name);
      }
      List<Place> places;
      try {
        places =
            JsonPlaces.find(
                name, field, text(field), (int) ((WORK_CHARS_MAX - workChars) / placeChars));
      } catch (JsonPlaces.TooManyException _) {
        workChars = WORK_CHARS_MAX;
        throw tooMuchWork(name);
      }
      workChars += places.size() * placeChars;
      if (JsonPlaces.haveValue(places)) {
        found.put(field, places);
      }
      vacant = Map.of(field, places);
    }
    return found.isEmpty() && !fields.containsKey(name) ? vacant : found;
  }

  private String rewrite(String name, FieldOperation operation, String text, List<Place> places)
      throws IOException, Refused {
    StringBuilder out = new StringBuilder(text.length());
    int copied = 0;
    for (Place place : places) {
      if (place.equals(JsonPlaces.POSITION)) {
        throw new Refused(
            ERROR_REASON_FIELD_TYPE,
            name,
            "JSON array, in which a path cannot pick a position",
            "JSON object");
      }
      if (operation.hasRemove() && place.hasValue()) {
        Place member = place.member(text);
        out.append(text, copied, member.start());
        copied = member.end();
        continue;
      }
      Value value =
          changed(
              name,
              operation,
              place.hasValue() ? text.substring(place.start(), place.end()) : null);
      if (value != null) {
        out.append(text, copied, place.start()).append(written(name, value, place));
        copied = place.end();
      }
    }
    return out.append(text, copied, text.length()).toString();
  }

  /** Null if the place stays as it is. */
  private static @Nullable Value changed(
      String name, FieldOperation operation, @Nullable String present) throws IOException, Refused {
    if (operation.hasSetIfAbsent() && present != null) {
      return null;
    }
    Value found =
        present == null || present.equals("null") || operation.hasSet()
            ? null
            : JsonTexts.plain(present);
    Value value = FieldOperations.apply(name, found, operation, true);
    return value == null || value.equals(found) ? null : value;
  }

  private String written(String name, Value value, Place place) throws IOException, Refused {
    String json =
        JsonTexts.of(value)
            .orElseThrow(() -> new Refused(ERROR_REASON_FIELD_TYPE, name, "JSON", "bytes"));
    int depth = place.depth() + JsonTexts.depth(json);
    if (depth > DEPTH_MAX) {
      throw new Refused(ERROR_REASON_TOO_DEEP, name, depth + " levels", DEPTH_MAX + " levels");
    }
    String written = place.before() + json + place.after();
    // An array multiplies the operand, so the result is refused before it is whole.
    grownChars += written.length() - (place.end() - place.start());
    if (grownChars > bytesMax) {
      throw new Refused(
          ERROR_REASON_TOO_LARGE, "", "over " + grownChars + " bytes", bytesMax + " bytes");
    }
    return written;
  }

  private String text(String field) {
    return JsonValues.text(requireNonNull(fields.get(field)));
  }

  private static Refused tooMuchWork(String name) {
    String limit = WORK_CHARS_MAX + " characters";
    return new Refused(ERROR_REASON_TOO_LARGE, name, "more than " + limit, limit);
  }

  /** Nodes that knew no JSON stored its flag unchecked. That must not stop every replica. */
  private static Refused malformed(String name) {
    return new Refused(ERROR_REASON_FIELD_TYPE, name, "malformed JSON", "JSON");
  }
}
