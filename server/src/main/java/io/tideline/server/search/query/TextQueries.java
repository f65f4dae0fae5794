package io.tideline.server.search.query;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;

import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.MatchQuery;
import io.tideline.server.search.index.Fields;
import io.tideline.server.search.text.Analyzers;
import io.tideline.server.search.text.Chain;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.MatchNoDocsQuery;
import org.apache.lucene.search.PrefixQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.search.WildcardQuery;
import org.apache.lucene.util.automaton.TooComplexToDeterminizeException;

/**
 * The queries for words and parts of words, and what they mark in a highlight.
 *
 * <p>Threading: confined.
 */
final class TextQueries {

  private static final Pattern BLANKS = Pattern.compile("\\p{javaWhitespace}+");

  /** A character of a wildcard, with its escape. */
  private static final Pattern WILDCARD_PART = Pattern.compile("\\\\.|.", Pattern.DOTALL);

  private final Clauses clauses;
  private final Map<IndexField, Set<Query>> marks = new LinkedHashMap<>();

  TextQueries(Clauses clauses) {
    this.clauses = clauses;
  }

  /** For text that was cut by {@link Chain#HIGHLIGHT}. */
  Map<IndexField, Set<Query>> marks() {
    return marks;
  }

  Query match(String path, IndexField field, MatchQuery match, boolean isWanted) {
    InvalidSearchException.requireRange(
        path + ".minimum_match", match.getMinimumMatch(), 0, Integer.MAX_VALUE, "0 asks for all");
    List<List<Analyzers.Word>> pieces =
        BLANKS
            .splitAsStream(Clauses.text(path + ".text", match.getText()))
            .map(piece -> words(field, piece))
            .filter(words -> !words.isEmpty())
            .toList();
    int minimum = match.getMinimumMatch();
    boolean needsAll = minimum == 0 || minimum >= pieces.size();
    BooleanQuery.Builder query =
        new BooleanQuery.Builder().setMinimumNumberShouldMatch(needsAll ? 0 : minimum);
    for (int i = 0; i < pieces.size(); i++) {
      boolean goesOn = match.getPrefix() && i == pieces.size() - 1;
      query.add(
          sequence(field, pieces.get(i), 0, goesOn, isWanted),
          needsAll ? BooleanClause.Occur.MUST : BooleanClause.Occur.SHOULD);
    }
    return query.build();
  }

  Query phrase(
      String path, IndexField field, io.tideline.proto.v1.PhraseQuery phrase, boolean isWanted) {
    InvalidSearchException.requireRange(
        path + ".slop", phrase.getSlop(), 0, SearchLimits.SLOP_MAX, "for more, use a match query");
    List<Analyzers.Word> words = words(field, Clauses.text(path + ".text", phrase.getText()));
    if (phrase.getSlop() > 0 && words.size() > SearchLimits.SLOPPY_WORDS_MAX) {
      throw InvalidSearchException.tooMany(
          path + ".text", SearchLimits.SLOPPY_WORDS_MAX, "words and a slop", "shorten it");
    }
    return sequence(field, words, phrase.getSlop(), false, isWanted);
  }

  private List<Analyzers.Word> words(IndexField field, String text) {
    List<Analyzers.Word> words = Analyzers.words(field.getAnalyzer(), Chain.QUERY, text);
    clauses.add(words.size());
    return words;
  }

  /**
   * Words in their order. A character that is indexed in bigrams stands alone in the index only at
   * the ends of its run. Right beside another word of the query it is at such an end; else it is
   * looked for as the beginning of bigrams.
   *
   * @param goesOn whether the last word is a prefix
   */
  private Query sequence(
      IndexField field, List<Analyzers.Word> words, int slop, boolean goesOn, boolean isWanted) {
    if (words.isEmpty()) {
      return MatchNoDocsQuery.INSTANCE;
    }
    Analyzers.Word last = words.getLast();
    Set<Analyzers.Word> prefixes = new HashSet<>();
    if (goesOn && !isGram(field, last.term())) {
      prefixes.add(last);
    }
    mark(field, sequence(field.getName(), words, Set.copyOf(prefixes), slop), isWanted);
    if (words.size() == 1 || slop > 0) {
      words.stream()
          .filter(word -> isGram(field, word.term()))
          .filter(word -> word.term().codePointCount(0, word.term().length()) == 1)
          .forEach(prefixes::add);
    }
    Query query = sequence(field.getName(), words, prefixes, slop);
    if (words.size() > 1 && !prefixes.isEmpty()) {
      clauses.addExpandingPhrase(prefixes.size());
    }
    return query instanceof PrefixQuery prefix
        ? clauses.automaton(prefix)
        : words.size() > 1 ? new TimedPhrase(query) : query;
  }

  private static boolean isGram(IndexField field, String term) {
    return Analyzers.isGram(field.getAnalyzer(), term.codePointAt(0));
  }

  private static Query sequence(
      String field, List<Analyzers.Word> words, Set<Analyzers.Word> prefixes, int slop) {
    if (words.size() == 1) {
      Term term = new Term(field, words.getFirst().term());
      return prefixes.isEmpty() ? new TermQuery(term) : new PrefixQuery(term);
    }
    if (!prefixes.isEmpty()) {
      return new PrefixPhraseQuery(field, words, prefixes, slop);
    }
    org.apache.lucene.search.PhraseQuery.Builder phrase =
        new org.apache.lucene.search.PhraseQuery.Builder().setSlop(slop);
    words.forEach(word -> phrase.add(new Term(field, word.term()), word.position()));
    return phrase.build();
  }

  private Query mark(IndexField field, Query query, boolean isWanted) {
    if (isWanted) {
      marks.computeIfAbsent(field, first -> new LinkedHashSet<>()).add(query);
    }
    return query;
  }

  Query prefix(String path, IndexField field, String pattern, boolean isWanted) {
    requirePattern(path, pattern);
    return field.getType() == SearchFields.TEXT
        ? sequence(field, words(field, pattern), 0, true, isWanted)
        : clauses.automaton(new PrefixQuery(new Term(field.getName(), pattern)));
  }

  Query suffix(String path, IndexField field, String pattern) {
    requirePattern(path + ".pattern", pattern);
    if (!field.getSuffixes()) {
      throw new InvalidSearchException(
          ERROR_REASON_FIELD_TYPE,
          path + ".field",
          field.getName(),
          "a KEYWORD with suffixes",
          "is \""
              + field.getName()
              + "\", which is indexed without suffixes; add them to its field");
    }
    return clauses.automaton(
        new PrefixQuery(new Term(Fields.reversed(field.getName()), Fields.reverse(pattern))));
  }

  private static void requirePattern(String path, String pattern) {
    InvalidSearchException.require(
        !Clauses.keyword(path, pattern).isEmpty(), path, "to find any value, use an exists query");
  }

  Query wildcard(String path, IndexField field, String pattern, boolean isWanted) {
    requirePattern(path, pattern);
    if (pattern.codePointCount(0, pattern.length()) > SearchLimits.WILDCARD_CHARS_MAX) {
      throw new InvalidSearchException(
          ERROR_REASON_TOO_LARGE,
          path,
          pattern,
          SearchLimits.WILDCARD_CHARS_MAX + " characters",
          "has more than " + SearchLimits.WILDCARD_CHARS_MAX + " characters; shorten it");
    }
    boolean isText = field.getType() == SearchFields.TEXT;
    if (isText && pattern.codePoints().anyMatch(c -> Analyzers.isGram(field.getAnalyzer(), c))) {
      throw new InvalidSearchException(
          ERROR_REASON_FIELD_TYPE,
          path,
          pattern,
          "characters of words",
          "has characters that are not indexed as words; a match query finds them anywhere");
    }
    List<String> parts =
        WILDCARD_PART
            .matcher(isText ? Analyzers.fold(field.getAnalyzer(), pattern) : pattern)
            .results()
            .map(part -> part.group().equals("\\") ? "\\\\" : part.group())
            .toList();
    if (beginsFixed(parts)) {
      return mark(field, wildcard(path, field.getName(), parts), isWanted && isText);
    }
    if (field.getSuffixes() && beginsFixed(parts.reversed())) {
      return wildcard(path, Fields.reversed(field.getName()), parts.reversed());
    }
    throw new InvalidSearchException(
        ERROR_REASON_OUT_OF_RANGE,
        path,
        pattern,
        SearchLimits.WILDCARD_FIXED_MIN + " fixed characters first",
        "would read all values of the field; begin it with %d fixed characters, or end it with them in a KEYWORD with suffixes"
            .formatted(SearchLimits.WILDCARD_FIXED_MIN));
  }

  private static boolean beginsFixed(List<String> parts) {
    return parts.stream()
        .limit(SearchLimits.WILDCARD_FIXED_MIN)
        .noneMatch(part -> part.equals("*") || part.equals("?"));
  }

  private Query wildcard(String path, String field, List<String> parts) {
    String pattern = String.join("", parts);
    try {
      return clauses.automaton(
          new WildcardQuery(new Term(field, pattern), SearchLimits.WILDCARD_WORK_MAX));
    } catch (TooComplexToDeterminizeException e) {
      throw new InvalidSearchException(
          ERROR_REASON_TOO_LARGE,
          path,
          pattern,
          "fewer \"?\" after a \"*\"",
          "is too complex; use fewer \"?\" after a \"*\"");
    }
  }
}
