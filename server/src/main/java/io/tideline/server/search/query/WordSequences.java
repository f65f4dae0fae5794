package io.tideline.server.search.query;

import io.tideline.proto.v1.IndexField;
import io.tideline.server.search.text.Word;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.MatchNoDocsQuery;
import org.apache.lucene.search.PhraseQuery;
import org.apache.lucene.search.PrefixQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermQuery;

/**
 * Makes the query for words in their order, and keeps what it marks in a highlight.
 *
 * <p>Threading: confined.
 */
final class WordSequences {

  private final Clauses clauses;
  private final Map<IndexField, Set<Query>> marks = new LinkedHashMap<>();

  WordSequences(Clauses clauses) {
    this.clauses = clauses;
  }

  /** For text that was cut by the chain HIGHLIGHT. */
  Map<IndexField, Set<Query>> marks() {
    return marks;
  }

  Query mark(IndexField field, Query query, boolean isWanted) {
    if (isWanted) {
      marks.computeIfAbsent(field, first -> new LinkedHashSet<>()).add(query);
    }
    return query;
  }

  /** Of some tokens, those that are not stems. */
  static int countWords(List<Word> tokens) {
    int count = 0;
    for (Word token : tokens) {
      count += token.type() == Word.Type.STEM ? 0 : 1;
    }
    return count;
  }

  /**
   * The words as they were typed, or their stems. Both are needed: a word that is typed without its
   * accents may have another stem.
   *
   * @param goesOn whether the last word is a prefix
   */
  Query of(IndexField field, List<Word> tokens, int slop, boolean goesOn, boolean isWanted) {
    if (tokens.isEmpty()) {
      return MatchNoDocsQuery.INSTANCE;
    }
    List<Word> typed = new ArrayList<>();
    List<Word> stems = new ArrayList<>();
    for (Word token : tokens) {
      if (token.type() == Word.Type.STEM) {
        stems.set(stems.size() - 1, token);
      } else if (!typed.isEmpty() && isWithSign(token, typed.getLast())) {
        typed.set(typed.size() - 1, token);
        stems.set(stems.size() - 1, token);
      } else {
        typed.add(token);
        stems.add(token);
      }
    }
    Query asTyped = exactly(field, typed, slop, goesOn, isWanted);
    if (stems.equals(typed)) {
      return asTyped;
    }
    BooleanQuery.Builder any = new BooleanQuery.Builder().add(asTyped, BooleanClause.Occur.SHOULD);
    any.add(exactly(field, stems, slop, goesOn, isWanted), BooleanClause.Occur.SHOULD);
    if (goesOn && stems.size() > 1 && stems.getLast().type() == Word.Type.STEM) {
      List<Word> unfinished = new ArrayList<>(stems);
      unfinished.set(stems.size() - 1, typed.getLast());
      any.add(exactly(field, unfinished, slop, true, isWanted), BooleanClause.Occur.SHOULD);
    }
    return any.build();
  }

  /** Whether a token is the word before it once more, as "c++" is "c". */
  private static boolean isWithSign(Word token, Word before) {
    return token.type() == Word.Type.SIGNED
        && token.position() == before.position()
        && before.type() != Word.Type.SIGNED;
  }

  /**
   * A character that is indexed in bigrams stands alone in the index only at the ends of its run.
   * Right beside another word of the query it is at such an end; else it is looked for as the
   * beginning of bigrams.
   */
  private Query exactly(
      IndexField field, List<Word> given, int slop, boolean goesOn, boolean isWanted) {
    List<Word> words = new ArrayList<>(given);
    Set<Word> prefixes = new HashSet<>();
    Optional<Word> unfinished = goesOn ? words.getLast().asPrefix() : Optional.empty();
    if (unfinished.isPresent()) {
      words.set(words.size() - 1, unfinished.get());
      prefixes.add(unfinished.get());
    }
    String name = field.getName();
    // One text has few enough words for any prefix.
    mark(field, query(name, words, Set.copyOf(prefixes), slop, Integer.MAX_VALUE), isWanted);
    if (words.size() == 1 || slop > 0) {
      for (Word word : words) {
        if (word.type() == Word.Type.CHARACTER) {
          prefixes.add(word);
        }
      }
    }
    Query query = query(name, words, prefixes, slop, SearchLimits.EXPANSIONS_MAX);
    if (words.size() == 1) {
      return query instanceof PrefixQuery prefix ? clauses.automaton(prefix) : query;
    }
    if (prefixes.isEmpty()) {
      return new TimedPhrase(query);
    }
    if (slop > 0) {
      clauses.addExpandingPhrase(prefixes.size());
      return new TimedPhrase(query);
    }
    return clauses.collecting(
        clauses.tryAddExpandingPhrase()
            ? new TimedPhrase(query)
            : new CollectedQuery(new OpenEndedPhrase(name, words)));
  }

  private static Query query(
      String field, List<Word> words, Set<Word> prefixes, int slop, int expansionsMax) {
    if (words.size() == 1) {
      Term term = new Term(field, words.getFirst().term());
      return prefixes.isEmpty() ? new TermQuery(term) : new PrefixQuery(term);
    }
    if (!prefixes.isEmpty()) {
      return new PrefixPhraseQuery(field, words, prefixes, slop, expansionsMax);
    }
    PhraseQuery.Builder phrase = new PhraseQuery.Builder().setSlop(slop);
    words.forEach(word -> phrase.add(new Term(field, word.term()), word.position()));
    return phrase.build();
  }
}
