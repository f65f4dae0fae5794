package io.tideline.server.search.query;

import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.SearchBoxQuery;
import io.tideline.server.search.text.Analyzers;
import io.tideline.server.search.text.Chain;
import io.tideline.server.search.text.SearchBoxText;
import io.tideline.server.search.text.Word;
import io.tideline.server.text.Graphemes;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.MatchNoDocsQuery;
import org.apache.lucene.search.Query;

/**
 * Makes the query of a search box. No text breaks a limit: of a very long one the end is not read,
 * and pieces that would take much memory together are run one by one.
 */
final class SearchBox {

  /** Half of what a query may always take; the rest is for the conditions beside the box. */
  private static final int BITSETS_MAX = SearchLimits.BITSETS_MIN / 2;

  private record Part(List<Word> tokens, boolean isExcluded, boolean goesOn) {}

  private SearchBox() {}

  static Query compile(
      IndexField field,
      SearchBoxQuery box,
      Clauses clauses,
      WordSequences sequences,
      boolean isWanted) {
    Set<Part> parts = parts(field, box);
    boolean wantsAny = false;
    for (Part part : parts) {
      wantsAny |= !part.isExcluded();
    }
    if (!wantsAny) {
      return MatchNoDocsQuery.INSTANCE;
    }
    BooleanQuery.Builder all = new BooleanQuery.Builder();
    List<BooleanClause> collecting = new ArrayList<>();
    int bitsetsBefore = clauses.bitsets();
    for (Part part : parts) {
      clauses.add(WordSequences.countWords(part.tokens()));
      int bitsets = clauses.bitsets();
      BooleanClause clause =
          new BooleanClause(
              sequences.of(field, part.tokens(), 0, part.goesOn(), isWanted && !part.isExcluded()),
              part.isExcluded() ? BooleanClause.Occur.MUST_NOT : BooleanClause.Occur.MUST);
      if (clauses.bitsets() > bitsets) {
        collecting.add(clause);
      } else {
        all.add(clause);
      }
    }
    int taken = clauses.bitsets() - bitsetsBefore;
    if (taken > BITSETS_MAX) {
      clauses.spareBitsets(taken - OneByOne.BITSETS);
      all.add(new CollectedQuery(new OneByOne(collecting)), BooleanClause.Occur.MUST);
    } else {
      collecting.forEach(all::add);
    }
    return all.build();
  }

  /** The different pieces that have words, as far as they are read. */
  private static Set<Part> parts(IndexField field, SearchBoxQuery box) {
    String text = box.getText().strip();
    String read = text.substring(0, Graphemes.floor(text, SearchLimits.BOX_CHARS_MAX));
    // The cut may have gone through a word.
    boolean endsOpen = box.getPrefix() || read.length() < text.length();
    Set<Part> parts = new LinkedHashSet<>();
    List<SearchBoxText.Piece> pieces =
        SearchBoxText.pieces(read, Analyzers.isForChat(field.getAnalyzer()));
    List<List<Word>> tokens = new ArrayList<>();
    for (SearchBoxText.Piece piece : pieces) {
      tokens.add(Analyzers.words(field, Chain.SEARCH_BOX, piece.text()));
    }
    int last = pieces.size() - 1;
    while (last >= 0 && tokens.get(last).isEmpty()) {
      last--;
    }
    int room = SearchLimits.BOX_WORDS_MAX;
    for (int i = 0; i <= last && room > 0; i++) {
      SearchBoxText.Piece piece = pieces.get(i);
      List<Word> fitting = first(room, tokens.get(i));
      boolean isWhole = fitting.size() == tokens.get(i).size();
      boolean isTyped = endsOpen && i == last && !piece.isClosed() && !piece.isExcluded();
      // The beginning of an excluded phrase would exclude more than the phrase.
      if (!fitting.isEmpty()
          && (isWhole || !piece.isExcluded())
          && parts.add(new Part(fitting, piece.isExcluded(), piece.isStarred() || isTyped))) {
        room -= WordSequences.countWords(fitting);
      }
    }
    return parts;
  }

  /** The tokens of so many words. */
  private static List<Word> first(int words, List<Word> tokens) {
    int end = 0;
    for (int left = words; end < tokens.size(); end++) {
      if (tokens.get(end).type() != Word.Type.STEM && left-- == 0) {
        break;
      }
    }
    return tokens.subList(0, end);
  }
}
