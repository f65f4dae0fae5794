package io.tideline.server.search.query;

import io.tideline.proto.v1.Fragment;
import io.tideline.proto.v1.Highlight;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.Value;
import io.tideline.server.search.text.Analyzers;
import io.tideline.server.search.text.Chain;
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
      Value value = message.getFieldsOrDefault(name, Value.getDefaultInstance());
      List<String> texts =
          value.hasStringValue()
              ? List.of(value.getStringValue())
              : value.getStringListValue().getValuesList();
      Highlight.Builder highlight = Highlight.newBuilder().setField(name);
      int room = TEXT_CHARS_MAX;
      for (int i = 0;
          i < texts.size() && room > 0 && highlight.getFragmentsCount() < FRAGMENTS_MAX;
          i++) {
        String whole = texts.get(i);
        String text = whole.substring(0, boundary(whole, Math.min(room, whole.length())));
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
    index.addField(field.getName(), text, Analyzers.of(field.getAnalyzer(), Chain.HIGHLIGHT));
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
      int start =
          boundary(
              text, Math.max(end, Math.min(first - LEAD_CHARS, text.length() - FRAGMENT_CHARS)));
      end = boundary(text, Math.min(text.length(), start + FRAGMENT_CHARS));
      Fragment.Builder fragment = highlight.addFragmentsBuilder();
      for (int at = start; at < end; ) {
        boolean isMatch = matched.get(at);
        int next = isMatch ? matched.nextClearBit(at) : matched.nextSetBit(at);
        next = next < 0 ? end : Math.min(next, end);
        fragment.addSpansBuilder().setText(text.substring(at, next)).setMatched(isMatch);
        at = next;
      }
    }
  }

  /** The index, or the one before if it lies inside a character. */
  private static int boundary(String text, int index) {
    return index < text.length() && Character.isLowSurrogate(text.charAt(index))
        ? index - 1
        : index;
  }
}
