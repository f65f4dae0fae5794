package io.tideline.tools.query;

import io.tideline.client.GeoPoint;
import io.tideline.client.Value;
import io.tideline.client.search.FieldType;
import io.tideline.client.search.IndexField;
import io.tideline.client.search.Query;
import io.tideline.client.search.TextAnalyzer;
import java.nio.charset.StandardCharsets;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;

/** Reads one condition of a query: what follows the colon, as the type of the field asks. */
final class ConditionParser {
  // Limits of nodes, whose own refusals cannot point at a column.
  private static final int SLOP_MAX = 50;
  private static final int PATTERN_CHARACTERS_MAX = 32;

  private final QueryScanner in;
  private final ZonedDateTime now;

  /** How many negations are around the present condition. */
  private int negations;

  ConditionParser(QueryScanner in, ZonedDateTime now) {
    this.in = in;
    this.now = now;
  }

  /** The negation of what {@code reading} reads. */
  Query not(Supplier<Query> reading) {
    negations++;
    Query query = reading.get();
    negations--;
    return Query.not(query);
  }

  /** Text that has none of this syntax: in one of these fields. */
  Query asTyped(List<IndexField> texts, String text) {
    return anyOf(texts.stream().map(field -> searchBox(field, text)).toList());
  }

  /** What is excluded stays whole, as in a search box: its single words would exclude too much. */
  private Query searchBox(IndexField field, String text) {
    boolean isQuoted = negations > 0 && TextWords.hasUnspaced(text) && !text.contains("\"");
    return Query.searchBox(field.name(), isQuoted ? '"' + text + '"' : text);
  }

  private static Query anyOf(List<Query> parts) {
    return parts.size() == 1 ? parts.getFirst() : Query.or(parts);
  }

  /** A word or a phrase without a field: in one of these. */
  Query inAny(List<IndexField> texts) {
    Word word = in.word("");
    if (word.isStar()) {
      return Query.all();
    }
    if (texts.isEmpty()) {
      throw in.error(word.start(), "the index has no text field for this; write FIELD:VALUE");
    }
    int slop = slop(word);
    return anyOf(texts.stream().map(field -> text(field, word, slop)).toList());
  }

  Query of(IndexField field) {
    if (!in.sees("*\"") && in.takeKeyword("*")) {
      return Query.exists(field.name());
    }
    if (field.type() == FieldType.GEO_POINT) {
      return geo(field);
    }
    if (in.sees("[") || in.sees("{") || in.sees(">") || in.sees("<")) {
      if (field.type() == FieldType.TEXT || field.type() == FieldType.BOOL) {
        throw in.error(in.index(), describe(field) + ", which has no ranges");
      }
      return in.sees(">") || in.sees("<") ? comparison(field) : range(field);
    }
    Word word = value("");
    if (word.isQuoted() && in.sees("~") && field.type() != FieldType.TEXT) {
      throw in.error(in.index(), describe(field) + "; '~' is for phrases in text");
    }
    return switch (field.type()) {
      case TEXT -> text(field, word, slop(word));
      case KEYWORD -> keyword(field, word);
      case DATE -> during(field, period(word));
      case LONG, DOUBLE, BOOL, GEO_POINT -> Query.term(field.name(), scalar(field, word));
    };
  }

  private Word value(String ends) {
    Word word = in.word(ends);
    if (word.raw().isEmpty() && !word.isQuoted()) {
      throw in.error(word.start(), "a value is missing here");
    }
    return word;
  }

  private int slop(Word word) {
    if (!word.isQuoted() || !in.take("~")) {
      return 0;
    }
    Word number = in.word("");
    if (!number.raw().matches("\\d{1,9}")) {
      throw in.error(number.start(), "write by how many words the phrase may differ, like ~2");
    }
    int slop = Integer.parseInt(number.raw());
    if (slop > SLOP_MAX) {
      throw in.error(number.start(), "a phrase may differ by at most " + SLOP_MAX + " words");
    }
    return slop;
  }

  private Query text(IndexField field, Word word, int slop) {
    if (word.isQuoted()) {
      return Query.phrase(field.name(), word.text()).slop(slop);
    }
    if (seemsNegated(word)) {
      throw in.error(
          word.start(), "to leave out what has a word, write NOT WORD or NOT FIELD:WORD");
    }
    // Who ends a word with "?" asks a question.
    if (word.shape().matches("x?\\?*|x\\*")) {
      return words(field, word);
    }
    if (TextWords.fitInOne(word.fixed(), field.analyzer())) {
      if (field.analyzer() == TextAnalyzer.NGRAM) {
        throw in.error(
            word.start(),
            "field '" + field.name() + "' finds any part of a word, and needs no wildcards");
      }
      return wildcard(field, word);
    }
    // No word could match it as a pattern, so "?" is punctuation.
    if (word.shape().matches("[x?]*\\*?")) {
      return words(field, word);
    }
    throw in.error(
        word.start(),
        "in a text, '*' works only within one word or at the end; write the parts apart");
  }

  /** Its only wildcard is a "*" at the end. A search box would take escaped signs for its own. */
  private Query words(IndexField field, Word word) {
    if (!word.raw().contains("\\") && field.analyzer() != TextAnalyzer.WHITESPACE) {
      return searchBox(field, word.raw());
    }
    return word.shape().endsWith("*")
        ? Query.match(field.name(), withoutLast(word.text())).prefix()
        : Query.match(field.name(), word.text());
  }

  /** As in "!spam" and "text:-spam", where the sign would be dropped as punctuation. */
  private boolean seemsNegated(Word word) {
    return (word.raw().startsWith("!") || word.raw().startsWith("-"))
        && !QueryScanner.isNegativeNumber(word.raw(), 0)
        && (!TextWords.hasNone(word.text()) || in.sees("(") || in.sees("\""));
  }

  private Query keyword(IndexField field, Word word) {
    if (word.shape().equals("x")) {
      return Query.term(field.name(), word.text());
    }
    if (word.shape().equals("x*")) {
      return Query.prefix(field.name(), withoutLast(word.text()));
    }
    return word.shape().equals("*x") && field.suffixes()
        ? Query.suffix(field.name(), word.text().substring(1))
        : wildcard(field, word);
  }

  private Query wildcard(IndexField field, Word word) {
    if (!word.shape().startsWith("x") && !field.suffixes()) {
      throw in.error(
          word.start(),
          field.type() == FieldType.TEXT
              ? "a word of a text cannot begin with a wildcard"
              : "to begin with a wildcard, index the field as "
                  + field.name()
                  + ":keyword:suffixes");
    }
    if (!word.outline().matches(field.suffixes() ? "xx.*|.*xx" : "xx.*")) {
      throw in.error(
          word.start(),
          "a pattern must begin "
              + (field.suffixes() ? "or end " : "")
              + "with two fixed characters");
    }
    if (word.raw().codePoints().count() > PATTERN_CHARACTERS_MAX) {
      throw in.error(
          word.start(), "a pattern has at most " + PATTERN_CHARACTERS_MAX + " characters");
    }
    return Query.wildcard(field.name(), word.raw());
  }

  private static String withoutLast(String text) {
    return text.substring(0, text.length() - 1);
  }

  // --- Ranges. ---

  private Query comparison(IndexField field) {
    Query.Range all = Query.range(field.name());
    boolean isLower = in.sees(">");
    var _ = in.take(isLower ? ">" : "<");
    boolean inclusive = in.take("=");
    Word bound = value("");
    return isLower ? lower(all, field, bound, inclusive) : upper(all, field, bound, inclusive);
  }

  private Query range(IndexField field) {
    int start = in.index();
    boolean withLower = in.sees("[");
    var _ = in.take(withLower ? "[" : "{");
    in.skipBlanks();
    Word lower = value("]}");
    in.skipBlanks();
    if (!in.takeKeyword("TO")) {
      throw in.error(in.index(), "TO is missing here; a range is written [1 TO 5]");
    }
    in.skipBlanks();
    Word upper = value("]}");
    in.skipBlanks();
    boolean withUpper = in.take("]");
    if (!withUpper && !in.take("}")) {
      throw in.error(in.index(), "']' or '}' is missing here");
    }
    Query.Range range =
        upper(lower(Query.range(field.name()), field, lower, withLower), field, upper, withUpper);
    if (!lower.isStar() && !upper.isStar()) {
      int order = compare(range.lower().orElseThrow().value(), range.upper().orElseThrow().value());
      // Times end before their upper bound, so equal bounds have none between them.
      if (field.type() == FieldType.DATE && order >= 0) {
        throw in.error(start, "no time lies in this range; write the earlier one first");
      }
      if (order > 0) {
        throw in.error(start, "this range runs backwards; write the smaller value first");
      }
    }
    return range;
  }

  /** Two bounds of one field, in the order of the index. */
  private static int compare(Value lower, Value upper) {
    return switch (lower) {
      case Value.Int64(long number) -> Long.compare(number, ((Value.Int64) upper).value());
      case Value.Float64(double number) ->
          (int) Math.signum(number - ((Value.Float64) upper).value());
      default -> Arrays.compareUnsigned(utf8(lower), utf8(upper));
    };
  }

  private static byte[] utf8(Value keyword) {
    return ((Value.Text) keyword).value().getBytes(StandardCharsets.UTF_8);
  }

  /** A bound that is a day, say, belongs to the range with all of it or with nothing. */
  private Query.Range lower(Query.Range range, IndexField field, Word bound, boolean inclusive) {
    if (bound.isStar()) {
      return range;
    }
    if (field.type() == FieldType.DATE) {
      TimeText.Period period = period(bound);
      return range.from(inclusive ? period.startMillis() : period.endMillis());
    }
    return inclusive ? range.from(scalar(field, bound)) : range.above(scalar(field, bound));
  }

  private Query.Range upper(Query.Range range, IndexField field, Word bound, boolean inclusive) {
    if (bound.isStar()) {
      return range;
    }
    if (field.type() == FieldType.DATE) {
      TimeText.Period period = period(bound);
      return range.below(inclusive ? period.endMillis() : period.startMillis());
    }
    return inclusive ? range.through(scalar(field, bound)) : range.below(scalar(field, bound));
  }

  private static Query during(IndexField field, TimeText.Period period) {
    return Query.range(field.name()).from(period.startMillis()).below(period.endMillis());
  }

  // --- Values. ---

  private TimeText.Period period(Word word) {
    return at(word, () -> TimeText.parse(word.text(), now));
  }

  private Object scalar(IndexField field, Word word) {
    String text = word.text();
    return switch (field.type()) {
      case LONG -> {
        try {
          yield Long.valueOf(text);
        } catch (NumberFormatException wrong) {
          throw in.error(word.start(), describe(field) + "; '" + text + "' is no 64-bit integer");
        }
      }
      case DOUBLE -> number(word, text);
      case BOOL -> {
        if (!text.equals("true") && !text.equals("false")) {
          throw in.error(word.start(), describe(field) + "; write true or false");
        }
        yield Boolean.valueOf(text);
      }
      case KEYWORD, TEXT, DATE, GEO_POINT -> text;
    };
  }

  private double number(Word word, String text) {
    if (!text.matches("[-+]?(\\d+\\.?\\d*|\\.\\d+)([eE][-+]?\\d+)?")
        || Double.isInfinite(Double.parseDouble(text))) {
      throw in.error(word.start(), "'" + word.text() + "' is not a number");
    }
    return Double.parseDouble(text);
  }

  private Query geo(IndexField field) {
    if (in.take("near(")) {
      List<Word> words = arguments(3);
      return Query.near(field.name(), point(words.get(0), words.get(1)), meters(words.get(2)));
    }
    if (in.take("box(")) {
      List<Word> words = arguments(4);
      return Query.inBox(
          field.name(), point(words.get(0), words.get(1)), point(words.get(2), words.get(3)));
    }
    throw in.error(
        in.index(),
        describe(field) + "; write near(LATITUDE,LONGITUDE,5km) or box(SOUTH,WEST,NORTH,EAST)");
  }

  private List<Word> arguments(int count) {
    List<Word> words = new ArrayList<>();
    while (words.size() < count) {
      in.skipBlanks();
      words.add(value(","));
      in.skipBlanks();
      String next = words.size() < count ? "," : ")";
      if (!in.take(next)) {
        throw in.error(in.index(), "'" + next + "' is missing here; it takes " + count + " values");
      }
    }
    return words;
  }

  private GeoPoint point(Word latitude, Word longitude) {
    double north = number(latitude, latitude.text());
    double east = number(longitude, longitude.text());
    return at(Math.abs(north) > 90 ? latitude : longitude, () -> new GeoPoint(north, east));
  }

  private double meters(Word word) {
    String text = word.text();
    if (!text.matches("[\\d.]+k?m")) {
      throw in.error(word.start(), "'" + text + "' is not a distance; write 500m or 2.5km");
    }
    return number(word, text.replaceFirst("k?m", "")) * (text.endsWith("km") ? 1_000 : 1);
  }

  /** What {@code reading} refuses is wrong at this word. */
  private <T> T at(Word word, Supplier<T> reading) {
    try {
      return reading.get();
    } catch (IllegalArgumentException wrong) {
      throw in.error(word.start(), String.valueOf(wrong.getMessage()));
    }
  }

  private static String describe(IndexField field) {
    return "field '" + field.name() + "' has type " + SchemaText.write(field.type());
  }
}
