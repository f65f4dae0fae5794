package io.tideline.server.search.query;

import io.tideline.proto.v1.Fragment;
import io.tideline.proto.v1.Highlight;
import io.tideline.proto.v1.IndexField;
import io.tideline.server.search.index.FieldTexts;
import io.tideline.server.search.text.Analyzers;
import io.tideline.server.search.text.Chain;
import io.tideline.server.text.Graphemes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.lucene.index.memory.MemoryIndex;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.Matches;
import org.apache.lucene.search.MatchesIterator;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.ScoreMode;

/**
 * Finds where the words of a query are in a hit. Each text is indexed alone, in memory, and Lucene
 * tells where the query matches: so phrases and prefixes are marked exactly as they are found.
 *
 * <p>Threading: safe for many threads.
 */
final class Highlighter {

  /**
   * Of a longer text only the beginning is looked at: it takes a hundred bytes of heap for each.
   */
  private static final int TEXT_CHARS_MAX = 100_000;

  /** Two lines of a list of hits. */
  private static final int FRAGMENT_CHARS = 200;

  /** Of a fragment, so much comes before its first match. */
  private static final int LEAD_CHARS = 40;

  private static final int FRAGMENTS_MAX = 3;

  private final Map<IndexField, Set<Query>> marks;

  Highlighter(Map<IndexField, Set<Query>> marks) {
    this.marks = marks;
  }

  /**
   * @param requireTime throws when the search is to end
   */
  List<Highlight> highlights(io.tideline.proto.v1.Message message, Runnable requireTime)
      throws IOException {
    List<Highlight> highlights = new ArrayList<>();
    for (Map.Entry<IndexField, Set<Query>> mark : marks.entrySet()) {
      String name = mark.getKey().getName();
      List<String> texts =
          new FieldTexts(mark.getKey(), message.getFieldsMap(), TEXT_CHARS_MAX / FRAGMENT_CHARS)
              .strings();
      Highlight.Builder highlight = Highlight.newBuilder().setField(name);
      int room = TEXT_CHARS_MAX;
      for (int i = 0;
          i < texts.size() && room > 0 && highlight.getFragmentsCount() < FRAGMENTS_MAX;
          i++) {
        String whole = texts.get(i);
        String text = whole.substring(0, Graphemes.floor(whole, room));
        addFragments(highlight, text, matches(mark.getKey(), mark.getValue(), text, requireTime));
        // However short it is, each string costs an index.
        room -= Math.max(FRAGMENT_CHARS, whole.length());
      }
      if (highlight.getFragmentsCount() > 0) {
        highlights.add(highlight.build());
      }
    }
    return highlights;
  }

  /** Which chars of a text are in a match. */
  private static BitSet matches(
      IndexField field, Set<Query> queries, String text, Runnable requireTime) throws IOException {
    MemoryIndex index = new MemoryIndex(true);
    index.addField(field.getName(), text, Analyzers.of(field, Chain.HIGHLIGHT));
    IndexSearcher searcher = index.createSearcher();
    BitSet matched = new BitSet();
    for (Query query : queries) {
      requireTime.run();
      Matches matches =
          searcher
              .createWeight(searcher.rewrite(query), ScoreMode.COMPLETE_NO_SCORES, 1)
              .matches(searcher.getIndexReader().leaves().getFirst(), 0);
      MatchesIterator found = matches == null ? null : matches.getMatches(field.getName());
      while (found != null && found.next()) {
        requireTime.run();
        matched.set(found.startOffset(), Math.max(found.startOffset(), found.endOffset()));
      }
    }
    return matched;
  }

  private static void addFragments(Highlight.Builder highlight, String text, BitSet matched) {
    int end = 0;
    for (int first = matched.nextSetBit(0);
        first >= 0 && highlight.getFragmentsCount() < FRAGMENTS_MAX;
        first = matched.nextSetBit(end)) {
      int earliest = Math.max(end, Math.min(first - LEAD_CHARS, text.length() - FRAGMENT_CHARS));
      int start = Graphemes.floor(text, earliest);
      if (start < earliest && Graphemes.next(text, start) <= first) {
        start = Graphemes.next(text, start);
      }
      end = addSpans(highlight.addFragmentsBuilder(), text, start, matched);
    }
  }

  /** Adds as many whole characters as fit, and returns their end. A match marks all of one. */
  private static int addSpans(Fragment.Builder fragment, String text, int start, BitSet matched) {
    int spanStart = start;
    boolean isSpanMatch = false;
    int at = start;
    int nextMatch = matched.nextSetBit(at);
    while (at < text.length()) {
      int next = Graphemes.next(text, at);
      if (next > start + FRAGMENT_CHARS) {
        break;
      }
      boolean isMatch = nextMatch >= 0 && nextMatch < next;
      if (isMatch != isSpanMatch && at > spanStart) {
        fragment.addSpansBuilder().setText(text.substring(spanStart, at)).setMatched(isSpanMatch);
        spanStart = at;
      }
      isSpanMatch = isMatch;
      nextMatch = isMatch ? matched.nextSetBit(next) : nextMatch;
      at = next;
    }
    fragment.addSpansBuilder().setText(text.substring(spanStart, at)).setMatched(isSpanMatch);
    return at;
  }
}
