package io.tideline.server.search.syntax;

import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_TEXT;
import static io.tideline.proto.v1.TextAnalyzer.TEXT_ANALYZER_WHITESPACE;

import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.MatchQuery;
import io.tideline.proto.v1.Query;
import io.tideline.proto.v1.SearchBoxQuery;
import io.tideline.server.search.index.Fields;
import io.tideline.server.search.text.NegativeNumbers;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads a query as people type it.
 *
 * <pre>
 * or        = and {"OR" and}
 * and       = unary {["AND"] unary}
 * unary     = ("NOT" | "-") unary | [field ":"] operand
 * operand   = "(" or ")" | condition
 * </pre>
 *
 * <p>This class reads how conditions are combined, {@link ConditionParser} each of them. Inside
 * {@code field:( … )} no other field is named, so values may have colons there, except after the
 * name of one.
 *
 * <p>People also paste text that was never meant as a query. So a colon is part of a word unless a
 * field's name comes before it, and what the grammar refuses is read again as {@link #plainText}.
 */
public final class QueryParser {
  /**
   * More than the 10 that a node takes, since parentheses may be needless. Each may make two levels
   * of the query, and the client sends no more than 40.
   */
  private static final int DEPTH_MAX = 16;

  private static final Set<String> OPERATORS = Set.of("AND", "OR", "NOT", "|", "||");

  /** Signs and parentheses, a name with or without quotes, and a value. */
  private static final Pattern CONDITION = Pattern.compile("(?s)([-(]*+)(\"?)([^:\"]++)\\2:.+");

  /** Such as "Doe, Jane" or "ana(away)", which may be one keyword. */
  private static final Pattern SEVERAL_WORDS = Pattern.compile("[^:\" (]*+[ (][^:\"]*+");

  /**
   * A query, and where it may not be what was meant.
   *
   * @param warnings sentences for the person who typed it
   */
  public record Parsed(Query query, List<String> warnings) {}

  private final QueryScanner in;
  private final QueryFields fields;
  private final ConditionParser conditions;
  private final Set<String> warnings = new LinkedHashSet<>();
  private int depth;

  private QueryParser(
      String text, QueryFields fields, List<IndexField> keywords, ZonedDateTime now) {
    this.in = new QueryScanner(text);
    this.fields = fields;
    this.conditions = new ConditionParser(in, fields.texts(), keywords, now);
  }

  /**
   * The query; a blank one matches everything.
   *
   * @param now what "now" means; its zone is that of times without an offset
   * @throws QuerySyntaxException if a condition on a field, or a combination of such, is wrong
   */
  public static Parsed parse(String text, QueryFields fields, ZonedDateTime now) {
    return parse(text, fields, List.of(), now);
  }

  private static Parsed parse(
      String text, QueryFields fields, List<IndexField> keywords, ZonedDateTime now) {
    if (text.isBlank()) {
      return new Parsed(Queries.all(), List.of());
    }
    QueryParser parser = new QueryParser(text, fields, keywords, now);
    try {
      return parser.whole();
    } catch (QuerySyntaxException wrong) {
      if (!parser.conditions.takesBareWords()) {
        throw wrong;
      }
      return new QueryParser(text, fields, keywords, now).plainText(wrong);
    }
  }

  /** The same, but a word without a field may also be the whole value of a keyword field. */
  public static Parsed parseWithKeywords(String text, QueryFields fields, ZonedDateTime now) {
    Parsed parsed = parse(text, fields, fields.keywords(), now);
    String name = text.strip();
    if (!SEVERAL_WORDS.matcher(name).matches() || !ConditionParser.fitsKeyword(name)) {
      return parsed;
    }
    List<Query> readings = new ArrayList<>(List.of(parsed.query()));
    fields.keywords().forEach(field -> readings.add(Queries.term(field.getName(), name)));
    return new Parsed(Queries.or(readings), parsed.warnings());
  }

  private Parsed whole() {
    Query query = or(null);
    if (!in.atEnd()) {
      throw in.error(in.index(), "this ')' closes nothing");
    }
    return new Parsed(query, List.copyOf(warnings));
  }

  /**
   * Requires each condition on a field, and each other piece as a search box would.
   *
   * @param wrong thrown if conditions on fields stand with operators or in parentheses: that is a
   *     query with a mistake, and to require all its parts would give a wrong answer
   */
  private Parsed plainText(QuerySyntaxException wrong) {
    List<Query> parts = new ArrayList<>();
    boolean hasCondition = false;
    boolean hasOperator = false;
    for (in.skipBlanks(); !in.atEnd(); in.skipBlanks()) {
      Matcher condition = CONDITION.matcher(in.peekPiece());
      boolean isCondition = condition.matches() && isField(condition.group(3));
      hasCondition |= isCondition;
      hasOperator |=
          isCondition ? condition.group(1).contains("(") : OPERATORS.contains(in.peekPiece());
      if (hasCondition && hasOperator) {
        throw wrong;
      }
      if (isCondition) {
        add(parts, unary(null));
      } else {
        if (condition.matches()) {
          warnOfUnknownField(condition.group(3));
        }
        addPiece(parts, in.piece());
      }
    }
    Query query = parts.isEmpty() ? conditions.asTyped(in.since(0)) : Queries.and(parts);
    String warning =
        "Searched as plain text. As a query, column " + wrong.column() + ": " + wrong.getMessage();
    warnings.add(warning + ".");
    return new Parsed(query, List.copyOf(warnings));
  }

  private void addPiece(List<Query> parts, String piece) {
    if (TextWords.hasNone(piece)) {
      return;
    }
    add(
        parts,
        piece.startsWith("-") && !piece.startsWith("--") && !NegativeNumbers.isAt(piece, 0)
            ? conditions.not(() -> conditions.asTyped(piece.substring(1)))
            : conditions.asTyped(piece));
  }

  private boolean isField(String name) {
    return fields.has(name) || fields.means(name, Fields.TIMELINE);
  }

  /** The field is that of the parentheses around, if they have one. */
  private Query or(@Nullable IndexField field) {
    List<Query> parts = new ArrayList<>();
    do {
      parts.add(and(field));
    } while (in.takeKeyword("OR"));
    return Queries.or(parts);
  }

  private Query and(@Nullable IndexField field) {
    List<Query> parts = new ArrayList<>();
    List<Query> punctuation = new ArrayList<>();
    do {
      int start = in.skipBlanks();
      Query next = unary(field);
      add(isPunctuation(in.since(start), field) ? punctuation : parts, next);
      in.skipBlanks();
    } while (in.takeKeyword("AND") || !(in.atEnd() || in.sees(")") || in.seesKeyword("OR")));
    return Queries.and(parts.isEmpty() ? punctuation : parts);
  }

  /** As in "Tom &amp; Jerry": it finds nothing, so it must not be required beside the rest. */
  private boolean isPunctuation(String typed, @Nullable IndexField field) {
    List<IndexField> searched = field == null ? fields.texts() : List.of(field);
    return TextWords.hasNone(typed)
        && !typed.contains("*")
        && searched.stream()
            .anyMatch(
                text ->
                    text.getType() == INDEX_FIELD_TYPE_TEXT
                        && text.getAnalyzer() != TEXT_ANALYZER_WHITESPACE);
  }

  /** Words in a row become one query. */
  private static void add(List<Query> parts, Query next) {
    Query last = parts.isEmpty() ? Queries.all() : parts.getLast();
    SearchBoxQuery box = last.getSearchBox();
    MatchQuery match = last.getMatch();
    if (last.hasSearchBox() && box.getField().equals(next.getSearchBox().getField())) {
      String both = box.getText() + " " + next.getSearchBox().getText();
      parts.set(parts.size() - 1, Queries.searchBox(box.getField(), both));
    } else if (last.hasMatch()
        && match.getField().equals(next.getMatch().getField())
        && !match.getPrefix()
        && !next.getMatch().getPrefix()) {
      String both = match.getText() + " " + next.getMatch().getText();
      parts.set(parts.size() - 1, Queries.match(match.getField(), both, false));
    } else {
      parts.add(next);
    }
  }

  private Query unary(@Nullable IndexField field) {
    int start = in.skipBlanks();
    if (in.atEnd() || in.sees(")") || in.seesKeyword("AND") || in.seesKeyword("OR")) {
      throw in.error(start, "a word or a condition is missing here");
    }
    if (in.seesKeyword("|") || in.seesKeyword("||")) {
      throw in.error(start, "'|' is no operator; write OR");
    }
    if (field != null && in.peekField().filter(name -> fields.has(name.text())).isPresent()) {
      throw in.error(
          start,
          "these parentheses are those of field '" + field.getName() + "'; close them first");
    }
    if (++depth > DEPTH_MAX) {
      throw in.error(start, "the query is more than " + DEPTH_MAX + " levels deep");
    }
    Query query;
    if (takeNot(field)) {
      query = conditions.not(() -> unary(field));
    } else {
      query = field == null ? named() : operand(field);
    }
    depth--;
    return query;
  }

  private boolean takeNot(@Nullable IndexField field) {
    boolean isValue = field != null && field.getType() != IndexFieldType.INDEX_FIELD_TYPE_TEXT;
    boolean isSign =
        isValue
            ? in.seesNegativeValue()
            : (in.seesNegativeNumber() && (field != null || !seesCondition()));
    return in.takeKeyword("NOT") || (!isSign && !in.seesLoneDash() && in.take("-"));
  }

  private boolean seesCondition() {
    Matcher condition = CONDITION.matcher(in.peekPiece());
    return condition.matches() && isField(condition.group(3));
  }

  /** An operand, with the field that is named before it, if one is. */
  private Query named() {
    Optional<Word> name = in.peekField();
    if (name.isEmpty()) {
      return operand(null);
    }
    if (isField(name.get().text()) || !conditions.takesBareWords()) {
      return operand(field(in.takeField().orElseThrow()));
    }
    warnOfUnknownField(name.get().text());
    return name.get().isQuoted() ? operand(null) : conditions.asTyped(in.word("").raw());
  }

  private void warnOfUnknownField(String name) {
    // Not for "error: disk", "12:30", "https://" and "C:\".
    if (in.peekPiece().matches("[^:/\\p{L}]*+\\p{L}[^:/]*+:[^:/\\\\].*")) {
      warnings.add("Searched as text: " + fields.notIndexed(name) + ".");
    }
  }

  private IndexField field(Word name) {
    if (fields.means(name.text(), Fields.TIMELINE)) {
      throw in.error(
          name.start(),
          "timelines are not named in the query; use --timeline, or open the timeline in the console");
    }
    try {
      return fields.get(name.text());
    } catch (IllegalArgumentException unknown) {
      throw in.error(name.start(), String.valueOf(unknown.getMessage()));
    }
  }

  private Query operand(@Nullable IndexField field) {
    int start = in.index();
    if (!in.take("(")) {
      return field == null ? conditions.inAny() : conditions.of(field);
    }
    Query query = or(field);
    if (!in.take(")")) {
      throw in.error(start, "this '(' is not closed");
    }
    return query;
  }
}
