package io.tideline.server.search.syntax;

import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_BOOL;
import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_DATE;
import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_GEO_POINT;
import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_TEXT;
import static io.tideline.proto.v1.TextAnalyzer.TEXT_ANALYZER_NGRAM;
import static io.tideline.proto.v1.TextAnalyzer.TEXT_ANALYZER_WHITESPACE;

import io.tideline.proto.v1.GeoPoint;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.Query;
import io.tideline.proto.v1.RangeQuery;
import io.tideline.proto.v1.Value;
import io.tideline.server.search.index.Fields;
import io.tideline.server.search.query.SearchLimits;
import io.tideline.server.search.text.NegativeNumbers;
import java.nio.charset.StandardCharsets;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Supplier;

/** Reads one condition of a query: what follows the colon, as the type of the field asks. */
final class ConditionParser {
  // Limits of nodes, whose own refusals cannot point at a column.
  private static final int SLOP_MAX = SearchLimits.SLOP_MAX;
  private static final int PATTERN_CHARACTERS_MAX = SearchLimits.WILDCARD_CHARS_MAX;

  /** Further words are looked for in text alone, so that a pasted paragraph stays a legal query. */
  private static final int ALTERNATIVES_WITH_KEYWORDS_MAX = SearchLimits.CLAUSES_MAX / 16;

  private final QueryScanner in;
  private final List<IndexField> texts;
  private final List<IndexField> keywords;
  private final ZonedDateTime now;

  /** How many negations are around the present condition. */
  private int negations;

  /** How many conditions have come of words that are looked for in several fields. */
  private int alternatives;

  /** Words without a field are looked for in these texts and keywords. */
  ConditionParser(
      QueryScanner in, List<IndexField> texts, List<IndexField> keywords, ZonedDateTime now) {
    this.in = in;
    this.texts = texts;
    this.keywords = keywords;
    this.now = now;
  }

  boolean takesBareWords() {
    return !texts.isEmpty() || !keywords.isEmpty();
  }

  /** The negation of what {@code reading} reads. */
  Query not(Supplier<Query> reading) {
    negations++;
    Query query = reading.get();
    negations--;
    return Queries.not(query);
  }

  /** Text that has none of this syntax, and no field. */
  Query asTyped(String text) {
    return anywhere(text, field -> searchBox(field, text));
  }

  /** What is excluded stays whole, as in a search box: its single words would exclude too much. */
  private Query searchBox(IndexField field, String text) {
    boolean isQuoted = negations > 0 && TextWords.hasUnspaced(text) && !text.contains("\"");
    return Queries.searchBox(field.getName(), isQuoted ? '"' + text + '"' : text);
  }

  private Query anywhere(String value, Function<IndexField, Query> inText) {
    List<Query> parts = new ArrayList<>(texts.stream().map(inText).toList());
    if (texts.isEmpty() || (fitsKeyword(value) && alternatives < ALTERNATIVES_WITH_KEYWORDS_MAX)) {
      keywords.forEach(field -> parts.add(Queries.term(field.getName(), value)));
    }
    alternatives += parts.size() > 1 ? parts.size() : 0;
    if (alternatives > SearchLimits.CLAUSES_MAX) {
      throw in.error(
          in.index(),
          "the query has more than " + SearchLimits.CLAUSES_MAX + " conditions; use fewer words");
    }
    return Queries.or(parts);
  }

  static boolean fitsKeyword(String value) {
    return value.getBytes(StandardCharsets.UTF_8).length <= Fields.KEYWORD_BYTES_MAX;
  }

  /** A word or a phrase without a field. */
  Query inAny() {
    Word word = in.word("");
    if (word.isStar()) {
      return Queries.all();
    }
    if (!takesBareWords()) {
      throw in.error(word.start(), "the index has no text field for this; write FIELD:VALUE");
    }
    int slop = slop(word);
    return anywhere(word.text(), field -> text(field, word, slop));
  }

  Query of(IndexField field) {
    if (!in.sees("*\"") && in.takeKeyword("*")) {
      return Queries.exists(field.getName());
    }
    if (field.getType() == INDEX_FIELD_TYPE_GEO_POINT) {
      return geo(field);
    }
    if (in.sees("[") || in.sees("{") || in.sees(">") || in.sees("<")) {
      if (field.getType() == INDEX_FIELD_TYPE_TEXT || field.getType() == INDEX_FIELD_TYPE_BOOL) {
        throw in.error(in.index(), describe(field) + ", which has no ranges");
      }
      return in.sees(">") || in.sees("<") ? comparison(field) : range(field);
    }
    Word word = value("");
    if (word.isQuoted() && in.sees("~") && field.getType() != INDEX_FIELD_TYPE_TEXT) {
      throw in.error(in.index(), describe(field) + "; '~' is for phrases in text");
    }
    return switch (field.getType()) {
      case INDEX_FIELD_TYPE_TEXT -> text(field, word, slop(word));
      case INDEX_FIELD_TYPE_KEYWORD -> keyword(field, word);
      case INDEX_FIELD_TYPE_DATE -> during(field, period(word));
      default -> Queries.term(field.getName(), scalar(field, word));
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
      return Queries.phrase(field.getName(), word.text(), slop);
    }
    if (seemsNegated(word)) {
      throw in.error(
          word.start(), "to leave out what has a word, write NOT WORD or NOT FIELD:WORD");
    }
    // Who ends a word with "?" asks a question.
    if (word.shape().matches("x?\\?*|x\\*")) {
      return words(field, word);
    }
    if (TextWords.fitInOne(word.fixed(), field.getAnalyzer())) {
      if (field.getAnalyzer() == TEXT_ANALYZER_NGRAM) {
        throw in.error(
            word.start(),
            "field '" + field.getName() + "' finds any part of a word, and needs no wildcards");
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
    if (!word.raw().contains("\\") && field.getAnalyzer() != TEXT_ANALYZER_WHITESPACE) {
      return searchBox(field, word.raw());
    }
    return word.shape().endsWith("*")
        ? Queries.match(field.getName(), withoutLast(word.text()), true)
        : Queries.match(field.getName(), word.text(), false);
  }

  /** As in "!spam" and "text:-spam", where the sign would be dropped as punctuation. */
  private boolean seemsNegated(Word word) {
    return (word.raw().startsWith("!") || word.raw().startsWith("-"))
        && !NegativeNumbers.isAt(word.raw(), 0)
        && (!TextWords.hasNone(word.text()) || in.sees("(") || in.sees("\""));
  }

  private Query keyword(IndexField field, Word word) {
    if (word.shape().equals("x")) {
      return Queries.term(field.getName(), word.text());
    }
    if (word.shape().equals("x*")) {
      return Queries.prefix(field.getName(), withoutLast(word.text()));
    }
    return word.shape().equals("*x") && field.getSuffixes()
        ? Queries.suffix(field.getName(), word.text().substring(1))
        : wildcard(field, word);
  }

  private Query wildcard(IndexField field, Word word) {
    if (!word.shape().startsWith("x") && !field.getSuffixes()) {
      throw in.error(
          word.start(),
          field.getType() == INDEX_FIELD_TYPE_TEXT
              ? "a word of a text cannot begin with a wildcard"
              : "to begin with a wildcard, index the field as "
                  + field.getName()
                  + ":keyword:suffixes");
    }
    if (!word.outline().matches(field.getSuffixes() ? "xx.*|.*xx" : "xx.*")) {
      throw in.error(
          word.start(),
          "a pattern must begin "
              + (field.getSuffixes() ? "or end " : "")
              + "with two fixed characters");
    }
    if (word.raw().codePoints().count() > PATTERN_CHARACTERS_MAX) {
      throw in.error(
          word.start(), "a pattern has at most " + PATTERN_CHARACTERS_MAX + " characters");
    }
    return Queries.wildcard(field.getName(), word.raw());
  }

  private static String withoutLast(String text) {
    return text.substring(0, text.length() - 1);
  }

  // --- Ranges. ---

  private Query comparison(IndexField field) {
    RangeQuery.Builder all = unbounded(field);
    boolean isLower = in.sees(">");
    var _ = in.take(isLower ? ">" : "<");
    boolean inclusive = in.take("=");
    Word bound = value("");
    return Queries.range(
        isLower ? lower(all, field, bound, inclusive) : upper(all, field, bound, inclusive));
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
    RangeQuery.Builder range =
        upper(lower(unbounded(field), field, lower, withLower), field, upper, withUpper);
    if (!lower.isStar() && !upper.isStar()) {
      int order = compare(range.getFrom(), range.getTo());
      // Times end before their upper bound, so equal bounds have none between them.
      if (field.getType() == INDEX_FIELD_TYPE_DATE && order >= 0) {
        throw in.error(start, "no time lies in this range; write the earlier one first");
      }
      if (order > 0) {
        throw in.error(start, "this range runs backwards; write the smaller value first");
      }
    }
    return Queries.range(range);
  }

  /** Two bounds of one field, in the order of the index. */
  private static int compare(Value lower, Value upper) {
    return switch (lower.getKindCase()) {
      case INT64_VALUE -> Long.compare(lower.getInt64Value(), upper.getInt64Value());
      case DOUBLE_VALUE -> (int) Math.signum(lower.getDoubleValue() - upper.getDoubleValue());
      default -> Arrays.compareUnsigned(utf8(lower), utf8(upper));
    };
  }

  private static byte[] utf8(Value keyword) {
    return keyword.getStringValue().getBytes(StandardCharsets.UTF_8);
  }

  /** A bound that is a day, say, belongs to the range with all of it or with nothing. */
  private RangeQuery.Builder lower(
      RangeQuery.Builder range, IndexField field, Word bound, boolean inclusive) {
    if (bound.isStar()) {
      return range;
    }
    if (field.getType() == INDEX_FIELD_TYPE_DATE) {
      TimeText.Period period = period(bound);
      return range.setFrom(Queries.value(inclusive ? period.startMillis() : period.endMillis()));
    }
    return range.setFrom(scalar(field, bound)).setExcludeFrom(!inclusive);
  }

  private RangeQuery.Builder upper(
      RangeQuery.Builder range, IndexField field, Word bound, boolean inclusive) {
    if (bound.isStar()) {
      return range;
    }
    if (field.getType() == INDEX_FIELD_TYPE_DATE) {
      TimeText.Period period = period(bound);
      return range
          .setTo(Queries.value(inclusive ? period.endMillis() : period.startMillis()))
          .setExcludeTo(true);
    }
    return range.setTo(scalar(field, bound)).setExcludeTo(!inclusive);
  }

  private static Query during(IndexField field, TimeText.Period period) {
    return Queries.range(
        unbounded(field)
            .setFrom(Queries.value(period.startMillis()))
            .setTo(Queries.value(period.endMillis()))
            .setExcludeTo(true));
  }

  private static RangeQuery.Builder unbounded(IndexField field) {
    return RangeQuery.newBuilder().setField(field.getName());
  }

  // --- Values. ---

  private TimeText.Period period(Word word) {
    try {
      return TimeText.parse(word.text(), now);
    } catch (IllegalArgumentException wrong) {
      throw in.error(word.start(), String.valueOf(wrong.getMessage()));
    }
  }

  private Value scalar(IndexField field, Word word) {
    String text = word.text();
    return switch (field.getType()) {
      case INDEX_FIELD_TYPE_LONG -> {
        try {
          // The console prints ids as 1,234.
          boolean isGrouped =
              field.getName().equals(Fields.ID) && text.matches("-?\\d{1,3}(,\\d{3}){1,6}");
          yield Queries.value(Long.parseLong(isGrouped ? text.replace(",", "") : text));
        } catch (NumberFormatException wrong) {
          throw in.error(word.start(), describe(field) + "; '" + text + "' is no 64-bit integer");
        }
      }
      case INDEX_FIELD_TYPE_DOUBLE -> Value.newBuilder().setDoubleValue(number(word, text)).build();
      case INDEX_FIELD_TYPE_BOOL -> {
        if (!text.equals("true") && !text.equals("false")) {
          throw in.error(word.start(), describe(field) + "; write true or false");
        }
        yield Value.newBuilder().setBoolValue(Boolean.parseBoolean(text)).build();
      }
      default -> Queries.value(text);
    };
  }

  private double number(Word word, String text) {
    if (!text.matches("[-+]?(\\d++\\.?\\d*|\\.\\d+)([eE][-+]?\\d+)?")
        || Double.isInfinite(Double.parseDouble(text))) {
      throw in.error(word.start(), "'" + word.text() + "' is not a number");
    }
    return Double.parseDouble(text);
  }

  private Query geo(IndexField field) {
    if (in.take("near(")) {
      List<Word> words = arguments(3);
      return Queries.near(field.getName(), point(words.get(0), words.get(1)), meters(words.get(2)));
    }
    if (in.take("box(")) {
      List<Word> words = arguments(4);
      return Queries.inBox(
          field.getName(), point(words.get(0), words.get(1)), point(words.get(2), words.get(3)));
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
    return GeoPoint.newBuilder()
        .setLatitude(degrees(latitude, "latitude", 90))
        .setLongitude(degrees(longitude, "longitude", 180))
        .build();
  }

  private double degrees(Word word, String what, int max) {
    double degrees = number(word, word.text());
    if (Math.abs(degrees) > max) {
      throw in.error(word.start(), what + " " + degrees + " is outside -" + max + ".." + max);
    }
    return degrees;
  }

  private double meters(Word word) {
    String text = word.text();
    if (!text.matches("[\\d.]+k?m")) {
      throw in.error(word.start(), "'" + text + "' is not a distance; write 500m or 2.5km");
    }
    return number(word, text.replaceFirst("k?m", "")) * (text.endsWith("km") ? 1_000 : 1);
  }

  private static String describe(IndexField field) {
    String type = field.getType().name().replaceAll("INDEX_FIELD_TYPE_|_POINT", "");
    return "field '" + field.getName() + "' has type " + type.toLowerCase(Locale.ROOT);
  }
}
