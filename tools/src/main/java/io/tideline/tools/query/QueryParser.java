package io.tideline.tools.query;

import io.tideline.client.search.FieldType;
import io.tideline.client.search.IndexField;
import io.tideline.client.search.Query;
import io.tideline.client.search.TextAnalyzer;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
 */
public final class QueryParser {
  /**
   * More than the 10 that a node takes, since parentheses may be needless. Each may make two levels
   * of the query, and the client sends no more than 40.
   */
  private static final int DEPTH_MAX = 16;

  private final QueryScanner in;
  private final SearchFields fields;
  private final ConditionParser conditions;
  private int depth;

  private QueryParser(String text, SearchFields fields, ZonedDateTime now) {
    this.in = new QueryScanner(text);
    this.fields = fields;
    this.conditions = new ConditionParser(in, now);
  }

  /**
   * The query; a blank one matches everything.
   *
   * @param now what "now" means; its zone is that of times without an offset
   * @throws QuerySyntaxException if the text is none, or does not fit the fields
   */
  public static Query parse(String text, SearchFields fields, ZonedDateTime now) {
    if (text.isBlank()) {
      return Query.all();
    }
    QueryParser parser = new QueryParser(text, fields, now);
    Query query = parser.or(null);
    if (!parser.in.atEnd()) {
      throw parser.in.error(parser.in.index(), "this ')' closes nothing");
    }
    return query;
  }

  /** The field is that of the parentheses around, if they have one. */
  private Query or(@Nullable IndexField field) {
    List<Query> parts = new ArrayList<>();
    do {
      parts.add(and(field));
    } while (in.takeKeyword("OR"));
    return parts.size() == 1 ? parts.getFirst() : Query.or(parts);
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
    List<Query> asked = parts.isEmpty() ? punctuation : parts;
    return asked.size() == 1 ? asked.getFirst() : Query.and(asked);
  }

  /** As in "Tom &amp; Jerry": it finds nothing, so it must not be required beside the rest. */
  private boolean isPunctuation(String typed, @Nullable IndexField field) {
    List<IndexField> searched = field == null ? fields.texts() : List.of(field);
    return TextWords.hasNone(typed)
        && !typed.contains("*")
        && searched.stream()
            .anyMatch(
                text ->
                    text.type() == FieldType.TEXT && text.analyzer() != TextAnalyzer.WHITESPACE);
  }

  /** Words in a row become one match. */
  private static void add(List<Query> parts, Query next) {
    if (!parts.isEmpty()
        && parts.getLast() instanceof Query.Match last
        && next instanceof Query.Match match
        && last.field().equals(match.field())
        && !last.isPrefix()
        && !match.isPrefix()) {
      parts.set(parts.size() - 1, Query.match(last.field(), last.text() + " " + match.text()));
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
          start, "these parentheses are those of field '" + field.name() + "'; close them first");
    }
    if (++depth > DEPTH_MAX) {
      throw in.error(start, "the query is more than " + DEPTH_MAX + " levels deep");
    }
    Query query =
        takeNot(field) ? Query.not(unary(field)) : operand(field == null ? name() : field);
    depth--;
    return query;
  }

  private boolean takeNot(@Nullable IndexField field) {
    boolean isSign = field != null && field.type() != FieldType.TEXT && in.seesNegativeNumber();
    return in.takeKeyword("NOT") || (!isSign && !in.seesLoneDash() && in.take("-"));
  }

  /** Takes the field that is named next, if one is. */
  private @Nullable IndexField name() {
    Optional<Word> taken = in.takeField();
    if (taken.isEmpty()) {
      return null;
    }
    Word name = taken.get();
    if (fields.means(name.text(), IndexField.TIMELINE)) {
      throw in.error(name.start(), "timelines are not named in the query; use --timeline");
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
      return field == null ? conditions.inAny(fields.texts()) : conditions.of(field);
    }
    Query query = or(field);
    if (!in.take(")")) {
      throw in.error(start, "this '(' is not closed");
    }
    return query;
  }
}
