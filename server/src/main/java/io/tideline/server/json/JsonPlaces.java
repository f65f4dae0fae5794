package io.tideline.server.json;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds where a {@link JsonPath} has its values in a text, or would get them, so that an update
 * changes no other character. The log depends on every result.
 *
 * <p>Each element of an array counts by itself. An object that has values of the path gets no
 * further one. Any other object gets one, below the longest member name that leads there.
 */
public final class JsonPlaces {

  /**
   * The chars {@code [start, end)} of a text, and what a value needs around it to take their place.
   *
   * @param nameStart of the member that has the value; negative if there is no value yet
   * @param depth arrays and objects around the value
   */
  public record Place(int nameStart, int start, int end, int depth, String before, String after) {

    public boolean hasValue() {
      return nameStart >= 0;
    }

    /** The whole member, with one of the commas beside it. */
    public Place member(String text) {
      int previous = nameStart - 1;
      while (text.charAt(previous) <= ' ') {
        previous--;
      }
      if (text.charAt(previous) == ',') {
        return new Place(nameStart, previous, end, depth, "", "");
      }
      int next = end;
      while (text.charAt(next) <= ' ') {
        next++;
      }
      return new Place(
          nameStart, nameStart, text.charAt(next) == ',' ? next + 1 : end, depth, "", "");
    }
  }

  /**
   * Stands for an array that has no value of a path which goes on with digits, as "calls.0" does.
   */
  public static final Place POSITION = new Place(-1, -1, -1, 0, "", "");

  private final String name;
  private final JsonParser in;
  private final int countMax;
  private int count;

  private JsonPlaces(String name, JsonParser in, int countMax) {
    this.name = name;
    this.in = in;
    this.countMax = countMax;
  }

  /** The path leads to more places than the caller allows. */
  public static final class TooManyException extends Exception {
    private static final long serialVersionUID = 1;
  }

  /**
   * The places in the order of the text. There are none where the path meets no object or null.
   *
   * @param fieldName has the text, and is followed by a dot in {@code name}
   * @throws IOException if the text is no JSON
   */
  public static List<Place> find(String name, String fieldName, String text, int countMax)
      throws IOException, TooManyException {
    try (JsonParser in = JsonValues.parser(text)) {
      in.nextToken();
      return new JsonPlaces(name, in, countMax).inValue(fieldName.length(), 0, false);
    }
  }

  public static boolean haveValue(List<Place> places) {
    return places.stream().anyMatch(Place::hasValue);
  }

  /**
   * @param spelled chars of the name that lead to the value at the parser's token
   */
  private List<Place> inValue(int spelled, int depth, boolean isElement)
      throws IOException, TooManyException {
    return switch (in.currentToken()) {
      case START_OBJECT -> inObject(spelled, depth + 1, isElement);
      case START_ARRAY -> {
        List<Place> places = new ArrayList<>();
        while (in.nextToken() != JsonToken.END_ARRAY) {
          places.addAll(inValue(spelled, depth + 1, true));
        }
        yield isPosition(spelled) && !haveValue(places) ? counted(POSITION) : places;
      }
      case VALUE_NULL ->
          isElement ? List.of() : vacant(spelled, start(), end(), depth + 1, "{", "}");
      case null, default -> List.of();
    };
  }

  private List<Place> inObject(int spelled, int depth, boolean isElement)
      throws IOException, TooManyException {
    List<Place> found = new ArrayList<>();
    List<Place> vacant = List.of();
    int longest = spelled;
    boolean isEmpty = true;
    while (in.nextToken() == JsonToken.FIELD_NAME) {
      isEmpty = false;
      String member = in.currentName();
      int nameStart = start();
      in.nextToken();
      int end = spelled + 1 + member.length();
      if (!name.startsWith(member, spelled + 1)
          || (end < name.length() && name.charAt(end) != '.')) {
        in.skipChildren();
        continue;
      }
      if (end == longest) {
        throw new JsonParseException(in, "a name occurs twice");
      }
      List<Place> places =
          end == name.length()
              ? counted(new Place(nameStart, start(), end(), depth, "", ""))
              : inValue(end, depth, false);
      if (haveValue(places)) {
        found.addAll(places);
      } else if (end > longest) {
        vacant = places;
      }
      longest = Math.max(longest, end);
    }
    if (longest > spelled) {
      return found.isEmpty() ? vacant : found;
    }
    return isElement && isPosition(spelled)
        ? List.of()
        : vacant(spelled, start(), start(), depth, isEmpty ? "" : ",", "");
  }

  /** Whoever writes "calls.0" means one element, not a member "0" in each. */
  private boolean isPosition(int spelled) {
    return name.chars()
        .skip(spelled + 1L)
        .takeWhile(c -> c != '.')
        .allMatch(c -> c >= '0' && c <= '9');
  }

  /** A place for a new member, with an object for each further step of the path. */
  private List<Place> vacant(int spelled, int start, int end, int depth, String open, String close)
      throws TooManyException {
    String rest = name.substring(spelled + 1);
    int objects = (int) rest.chars().filter(c -> c == '.').count();
    String names = JsonTexts.quoted(rest).replace(".", "\":{\"");
    return counted(
        new Place(
            -1, start, end, depth + objects, open + names + ":", "}".repeat(objects) + close));
  }

  private List<Place> counted(Place place) throws TooManyException {
    if (++count > countMax) {
      throw new TooManyException();
    }
    return List.of(place);
  }

  private int start() {
    return (int) in.currentTokenLocation().getCharOffset();
  }

  /** Passes the value at the parser's token, and returns its end. */
  private int end() throws IOException {
    if (!in.currentToken().isStructStart() && !in.hasToken(JsonToken.VALUE_STRING)) {
      return start() + in.getTextLength();
    }
    in.skipChildren().finishToken();
    return (int) in.currentLocation().getCharOffset();
  }
}
