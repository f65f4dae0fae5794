package io.tideline.server.search.text;

import com.ibm.icu.text.BreakIterator;
import com.ibm.icu.util.ULocale;
import java.util.ArrayList;
import java.util.List;

/**
 * Cuts a query in a script without spaces into words, by ICU's dictionaries. The index finds any
 * substring, so a wrong cut loses no message that has the query as it was typed.
 */
public final class UnspacedWords {

  private UnspacedWords() {}

  /** The parts of a text without blanks, which together are the text. */
  public static List<String> of(String text) {
    if (text.codePoints().noneMatch(UnspacedWords::isGram)) {
      return List.of(text);
    }
    BreakIterator words = BreakIterator.getWordInstance(ULocale.ROOT);
    words.setText(text);
    List<String> parts = new ArrayList<>();
    int partStart = 0;
    int start = words.first();
    int cut = words.next();
    for (int end = words.next(); end != BreakIterator.DONE; end = words.next()) {
      if (standApart(text.substring(start, cut), text.substring(cut, end))) {
        parts.add(text.substring(partStart, cut));
        partStart = cut;
      }
      start = cut;
      cut = end;
    }
    parts.add(text.substring(partStart));
    return parts;
  }

  private static boolean standApart(String left, String right) {
    int before = left.codePointBefore(left.length());
    int after = right.codePointAt(0);
    if (CharacterKind.extendsLetter(after)) {
      return false;
    }
    if (isGram(before) && isGram(after)) {
      // A row of single characters is mostly a name that the dictionary lacks.
      return !isOneCharacter(left) || !isOneCharacter(right);
    }
    return isGram(before) ? !clings(after) : isGram(after) && !clings(before) && !isSign(before);
  }

  /** A number keeps its unit, as in "40元". */
  private static boolean clings(int c) {
    return Character.isDigit(c);
  }

  private static boolean isSign(int c) {
    return TextRules.narrow(c) == '#' || TextRules.narrow(c) == '@';
  }

  private static boolean isOneCharacter(String word) {
    return word.codePoints().skip(1).allMatch(CharacterKind::extendsLetter);
  }

  private static boolean isGram(int c) {
    return CharacterKind.of(c) == CharacterKind.GRAM;
  }
}
