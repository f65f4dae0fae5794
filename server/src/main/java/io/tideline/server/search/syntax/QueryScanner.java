package io.tideline.server.search.syntax;

import io.tideline.server.search.text.NegativeNumbers;
import java.util.Optional;

/** Goes through the characters of a query; the parser says what to expect. Not thread-safe. */
final class QueryScanner {
  /** Beside blanks, these end every word. */
  private static final String DELIMITERS = "()\"";

  private static final String STAR_AT_QUOTE =
      "'*' works only without quotes; write a backslash before each blank, like Ana\\ L*";

  private final String query;
  private int index;

  QueryScanner(String query) {
    this.query = query;
  }

  int index() {
    return index;
  }

  /** Skips blanks; returns where the next thing begins. */
  int skipBlanks() {
    while (!atEnd() && Character.isWhitespace(query.charAt(index))) {
      index++;
    }
    return index;
  }

  /** What was taken from this index on. */
  String since(int start) {
    return query.substring(start, index);
  }

  boolean atEnd() {
    return index == query.length();
  }

  boolean sees(String text) {
    return query.startsWith(text, index);
  }

  boolean take(String text) {
    boolean seen = sees(text);
    index += seen ? text.length() : 0;
    return seen;
  }

  /** Whether this comes next as a whole word. */
  boolean seesKeyword(String keyword) {
    return sees(keyword) && endsWord(index + keyword.length(), "");
  }

  boolean takeKeyword(String keyword) {
    return seesKeyword(keyword) && take(keyword);
  }

  boolean seesNegativeNumber() {
    return NegativeNumbers.isAt(query, index);
  }

  /** Outside text, anything may follow the digits, as in "-2h". */
  boolean seesNegativeValue() {
    int digit = index + (sees("-.") ? 2 : 1);
    return sees("-") && digit < query.length() && Character.isDigit(query.charAt(digit));
  }

  /** As in "lunch - today", where it negates nothing. */
  boolean seesLoneDash() {
    return seesKeyword("-") && !sees("-(") && !sees("-\"");
  }

  /** The name that comes next, if a colon follows it. */
  Optional<Word> peekField() {
    int start = index;
    Optional<Word> name = takeField();
    index = start;
    return name;
  }

  /**
   * Takes all up to the next blank, without any syntax. A quote at its beginning, also after "-",
   * reaches over blanks to the next quote or the end.
   */
  String piece() {
    int start = index;
    if (take("\"") || take("-\"")) {
      int quote = query.indexOf('"', index);
      index = quote < 0 ? query.length() : quote;
    }
    while (!atEnd() && !Character.isWhitespace(query.charAt(index))) {
      index++;
    }
    return since(start);
  }

  String peekPiece() {
    int start = index;
    String piece = piece();
    index = start;
    return piece;
  }

  /** Takes a name and its colon, if they come next. */
  Optional<Word> takeField() {
    int start = index;
    Word name = word(":");
    if (!name.raw().isEmpty() && take(":")) {
      return Optional.of(name);
    }
    index = start;
    return Optional.empty();
  }

  /**
   * Takes a text in quotes, or a word, which may be empty.
   *
   * @param ends characters that end a word here, beside those that always do
   */
  Word word(String ends) {
    int start = index;
    if (take("\"")) {
      while (!take("\"")) {
        if (atEnd()) {
          throw error(start, "this quote is not closed");
        }
        step();
      }
      if (sees("*")) {
        throw error(index, STAR_AT_QUOTE);
      }
      return new Word(start, query.substring(start + 1, index - 1), true);
    }
    while (!endsWord(index, ends)) {
      step();
    }
    Word word = new Word(start, since(start), false);
    if (sees("\"") && word.isStar()) {
      throw error(start, STAR_AT_QUOTE);
    }
    return word;
  }

  private void step() {
    if (take("\\") && atEnd()) {
      throw error(index - 1, "nothing follows the backslash; write \\\\ for one");
    }
    index++;
  }

  private boolean endsWord(int at, String ends) {
    if (at == query.length()) {
      return true;
    }
    char next = query.charAt(at);
    return Character.isWhitespace(next) || DELIMITERS.indexOf(next) >= 0 || ends.indexOf(next) >= 0;
  }

  QuerySyntaxException error(int at, String problem) {
    return new QuerySyntaxException(query, at, problem);
  }
}
