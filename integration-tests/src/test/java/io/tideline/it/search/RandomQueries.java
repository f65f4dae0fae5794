package io.tideline.it.search;

import io.tideline.client.Entry;
import io.tideline.client.GeoPoint;
import io.tideline.client.Message;
import io.tideline.client.Meta;
import io.tideline.client.Value;
import io.tideline.client.search.IndexField;
import io.tideline.client.search.IndexKind;
import io.tideline.client.search.Query;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Queries of all kinds, made of what the {@link Chat} has, so that most find something. */
final class RandomQueries {

  private static final int DEPTH_MAX = 3;
  private static final List<String> KEYWORDS = List.of("sender", "tags", "file");

  /** None is within metres of a distance between two places. */
  private static final List<Double> RADII = List.of(10.0, 2e3, 9e5, 1.3e6, 8e6, 1.5e7);

  private final Chat chat;
  private final Export rows;
  private final IndexKind kind;
  private final Dice dice;

  RandomQueries(Chat chat, Export rows, IndexKind kind, Dice dice) {
    this.chat = chat;
    this.rows = rows;
    this.kind = kind;
    this.dice = dice;
  }

  Query next() {
    return query(1);
  }

  /** One that can be sorted and grouped by. */
  String valueField() {
    return dice.oneIn(6) ? IndexField.TIMELINE : termField();
  }

  /** One of the given ones, or a built-in one with numbers. */
  String fieldOrNumber(String... fields) {
    if (!dice.oneIn(4)) {
      return dice.pick(List.of(fields));
    }
    return kind == IndexKind.MESSAGES && dice.oneIn(2) ? IndexField.ID : IndexField.TIME;
  }

  private String termField() {
    return fieldOrNumber(
        "sender", "tags", "file", "size", "rating", "urgent", "sent", IndexField.DIRTY);
  }

  private Query query(int depth) {
    if (depth <= DEPTH_MAX && dice.oneIn(2 + depth)) {
      return bool(depth);
    }
    return switch (dice.below(16)) {
      case 0, 1, 2 -> match();
      case 3, 4 -> Query.phrase("text", excerpt());
      case 5 -> sloppyPhrase();
      case 6, 7 -> terms(termField());
      case 8, 9 -> range(fieldOrNumber("sender", "tags", "size", "rating", "sent"));
      case 10 -> prefix(dice.oneIn(2) ? "text" : dice.pick(KEYWORDS));
      case 11 -> Query.suffix("file", end(term("file")));
      case 12 -> wildcard(dice.oneIn(3) ? "text" : dice.pick(KEYWORDS));
      case 13 -> Query.exists(dice.oneIn(2) ? termField() : dice.pick(List.of("text", "place")));
      case 14 -> dice.oneIn(2) ? box() : Query.near("place", place(), dice.pick(RADII));
      default -> Query.all();
    };
  }

  private Query bool(int depth) {
    Supplier<Query> inner = () -> query(depth + 1);
    List<Query> should = dice.several(0, 3, inner);
    return new Query.Bool(
        dice.several(0, should.isEmpty() ? 2 : 1, inner),
        dice.several(0, dice.below(2), inner),
        dice.several(0, 1, inner),
        should,
        dice.below(Math.min(2, should.size()) + 1));
  }

  private Query match() {
    List<String> excerpts = dice.several(1, 1 + dice.below(3), this::excerpt);
    int minimum = dice.below(excerpts.size() + 2);
    return new Query.Match("text", String.join(" ", excerpts), minimum, dice.oneIn(3));
  }

  /** Some characters of a text; as a rule no English word is cut. */
  private String excerpt() {
    int[] text = text().codePoints().toArray();
    int start = dice.below(text.length + 1);
    int end = Math.min(text.length, start + 1 + dice.below(8));
    while (start > 0 && isAsciiLetter(text[start - 1])) {
      start--;
    }
    boolean cutsWord = dice.oneIn(5);
    while (!cutsWord && end < text.length && isAsciiLetter(text[end])) {
      end++;
    }
    String excerpt = new String(text, start, end - start);
    return dice.oneIn(5) ? excerpt.toUpperCase(Locale.ROOT) : excerpt;
  }

  private static boolean isAsciiLetter(int c) {
    return c < 0x80 && Character.isLetter(c);
  }

  private Query sloppyPhrase() {
    List<String> words = words(2);
    int first = dice.below(words.size());
    int second = (first + 1 + dice.below(words.size() - 1)) % words.size();
    return Query.phrase("text", words.get(first) + " " + words.get(second)).slop(1 + dice.below(6));
  }

  private Query terms(String field) {
    return Query.terms(field, dice.several(1, 4, () -> value(field)));
  }

  private Query range(String field) {
    List<Value> bounds = new ArrayList<>(dice.several(2, 2, () -> value(field)));
    bounds.sort(Comparator.comparing(value -> BruteForce.operand(field, value), Document::compare));
    return new Query.Range(field, bound(bounds.getFirst()), bound(bounds.getLast()));
  }

  private Optional<Query.Range.Bound> bound(Value value) {
    return Optional.of(new Query.Range.Bound(value, dice.oneIn(2))).filter(_ -> !dice.oneIn(4));
  }

  private Query prefix(String field) {
    int[] term = term(field).codePoints().toArray();
    return Query.prefix(field, new String(term, 0, 1 + dice.below(term.length)));
  }

  private String end(String term) {
    return term.substring(dice.below(term.length()));
  }

  /** Two characters stay as they are: the first ones, or in a field with suffixes the last. */
  private Query wildcard(String field) {
    List<String> parts =
        term(field)
            .codePoints()
            .limit(14)
            .mapToObj(c -> ("*?\\".indexOf(c) < 0 ? "" : "\\") + Character.toString(c))
            .collect(Collectors.toCollection(ArrayList::new));
    List<String> fixedFirst = field.equals("file") && dice.oneIn(2) ? parts.reversed() : parts;
    if (parts.size() >= 2) {
      int from = 2 + dice.below(parts.size() - 1);
      if (from > 2 && dice.oneIn(2)) {
        fixedFirst.set(from - 1, "?");
      }
      if (!dice.oneIn(4)) {
        fixedFirst.subList(from, from + dice.below(parts.size() - from + 1)).clear();
        fixedFirst.add(from, "*");
      }
    }
    return Query.wildcard(field, String.join("", parts));
  }

  /** Its edges go through places, and half of them cross the date line. */
  private Query box() {
    GeoPoint one = place();
    GeoPoint other = place();
    return Query.inBox(
        "place",
        new GeoPoint(Math.min(one.latitude(), other.latitude()), one.longitude()),
        new GeoPoint(Math.max(one.latitude(), other.latitude()), other.longitude()));
  }

  private GeoPoint place() {
    return dice.pick(Chat.PLACES);
  }

  private Value value(String field) {
    return switch (field) {
      case IndexField.TIME, IndexField.ID ->
          Value.of((Long) dice.pick(rows.of(kind)).get(field).getFirst());
      case IndexField.DIRTY -> Value.of(dice.pick(Chat.SCHEMA.fields()).name());
      default -> chat.value(field, dice);
    };
  }

  /** A keyword, or a word of a text. */
  private String term(String field) {
    return field.equals("text") ? dice.pick(words(1)) : ((Value.Text) value(field)).value();
  }

  /** The different words of a text that has so many at least. */
  private List<String> words(int least) {
    return Stream.generate(() -> Words.of(text()).spaced().stream().distinct().toList())
        .filter(words -> words.size() >= least)
        .findFirst()
        .orElseThrow();
  }

  /** Of a row, if that has one; else perhaps of a row that was edited or is gone. */
  private String text() {
    Message fields =
        switch (dice.pick(rows.of(kind)).row()) {
          case Entry entry -> entry.message();
          case Object meta -> ((Meta) meta).fields();
        };
    return fields.get("text") instanceof Value.Text(String text) && !dice.oneIn(4)
        ? text
        : ((Value.Text) value("text")).value();
  }
}
