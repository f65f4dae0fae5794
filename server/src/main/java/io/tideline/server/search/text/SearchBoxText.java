package io.tideline.server.search.text;

import java.util.ArrayList;
import java.util.List;

/**
 * Reads what a person has typed into a search box. Every text is valid: what is no operator where
 * it stands is left to the analyzer, as text.
 */
public final class SearchBoxText {

  /** Keyboards of phones put the curled ones for the straight one. */
  private static final String QUOTES = "\"“”„＂";

  /**
   * What must occur as it is written, or must not.
   *
   * @param isStarred whether its last word may go on
   * @param isClosed whether a quote has ended it, so that nobody is typing its last word
   */
  public record Piece(String text, boolean isExcluded, boolean isStarred, boolean isClosed) {}

  private final String text;
  private final boolean cutsUnspaced;
  private final List<Piece> pieces = new ArrayList<>();
  private int at;

  private SearchBoxText(String text, boolean cutsUnspaced) {
    this.text = text;
    this.cutsUnspaced = cutsUnspaced;
  }

  /**
   * @param cutsUnspaced whether text of scripts without spaces becomes a piece for each word
   */
  public static List<Piece> pieces(String text, boolean cutsUnspaced) {
    SearchBoxText box = new SearchBoxText(text, cutsUnspaced);
    while (box.at < text.length()) {
      box.next();
    }
    return box.pieces;
  }

  private void next() {
    if (isBlank(at)) {
      at++;
      return;
    }
    // Not in "--force" or "-5", and not right after a phrase.
    boolean isExcluded =
        is(at, '-')
            && !is(at + 1, '-')
            && !NegativeNumbers.isAt(text, at)
            && (at == 0 || isBlank(at - 1));
    at += isExcluded ? 1 : 0;
    if (opensPhrase(at)) {
      phrase(isExcluded);
    } else {
      unquoted(isExcluded);
    }
  }

  private void phrase(boolean isExcluded) {
    int start = ++at;
    while (at < text.length() && !isQuote(at)) {
      at++;
    }
    boolean isClosed = at < text.length();
    boolean isStarred = is(at - 1, '*') || is(at + 1, '*');
    pieces.add(new Piece(text.substring(start, at), isExcluded, isStarred, isClosed));
    at++;
  }

  private void unquoted(boolean isExcluded) {
    int start = at;
    while (at < text.length() && !isBlank(at) && !opensPhrase(at)) {
      at++;
    }
    int end = at;
    while (end > start && is(end - 1, '*')) {
      end--;
    }
    String typed = text.substring(start, end);
    boolean staysWhole = !cutsUnspaced || isExcluded || is(start, '#') || is(start, '@');
    List<String> words = staysWhole ? List.of(typed) : UnspacedWords.of(typed);
    for (int i = 0; i < words.size(); i++) {
      pieces.add(new Piece(words.get(i), isExcluded, end < at && i == words.size() - 1, false));
    }
  }

  /** A quote right after a word means inches, or is inside a Hebrew abbreviation. */
  private boolean opensPhrase(int index) {
    return isQuote(index)
        && (index == 0 || !CharacterKind.of(text.codePointBefore(index)).isOfWord());
  }

  private boolean isQuote(int index) {
    return index < text.length() && QUOTES.indexOf(text.charAt(index)) >= 0;
  }

  private boolean isBlank(int index) {
    return Character.isWhitespace(text.charAt(index)) || Character.isSpaceChar(text.charAt(index));
  }

  private boolean is(int index, char operator) {
    return index < text.length() && TextRules.narrow(text.charAt(index)) == operator;
  }
}
