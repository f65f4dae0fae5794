package io.tideline.tools.cli;

import com.ibm.icu.lang.UCharacter;
import com.ibm.icu.lang.UCharacter.EastAsianWidth;
import com.ibm.icu.lang.UProperty;
import io.tideline.server.text.Controls;
import io.tideline.server.text.Graphemes;

/**
 * Measures and cuts text as a terminal shows it: by grapheme clusters, and with control characters
 * as their escapes. Widths are in cells, of which East Asian characters and emoji take two.
 */
public final class TextWidth {
  private static final String ELLIPSIS = "…";
  private static final char EMOJI_STYLE = '\uFE0F';

  /** The first Hangul letter. */
  private static final int WIDE_MIN = 0x1100;

  private TextWidth() {}

  /** The cells that the text takes. */
  static int of(String text) {
    String shown = Controls.escape(text);
    int cells = 0;
    for (int start = 0, end; start < shown.length(); start = end) {
      end = Graphemes.next(shown, start);
      cells += ofCluster(shown.substring(start, end));
    }
    return cells;
  }

  /** The start of the text that fits into so many cells, and an ellipsis if there is more. */
  public static String start(String text, int cellsMax) {
    int cells = 0;
    for (int start = 0, end; start < text.length(); start = end) {
      end = Graphemes.next(text, start);
      cells += of(text.substring(start, end));
      if (cells > cellsMax) {
        return text.substring(0, start) + ELLIPSIS;
      }
    }
    return text;
  }

  /** The last so many grapheme clusters, after an ellipsis if there are more. */
  public static String end(String text, int clustersMax) {
    int start = text.length();
    for (int count = 0; count < clustersMax && start > 0; count++) {
      start = Graphemes.floor(text, start - 1);
    }
    return start == 0 ? text : ELLIPSIS + text.substring(start);
  }

  private static int ofCluster(String cluster) {
    int first = cluster.codePointAt(0);
    if (Character.isEmojiPresentation(first)
        || (Character.isEmoji(first) && cluster.indexOf(EMOJI_STYLE) > 0)
        || isWide(first)) {
      return 2;
    }
    return (int) cluster.codePoints().filter(TextWidth::takesACell).count();
  }

  private static boolean takesACell(int codePoint) {
    int type = Character.getType(codePoint);
    return codePoint < 0x300
        || (codePoint != TerminalWriter.MARK_START
            && codePoint != TerminalWriter.MARK_END
            && type != Character.NON_SPACING_MARK
            && type != Character.ENCLOSING_MARK
            && type != Character.FORMAT);
  }

  /** Wide and fullwidth in Unicode Standard Annex 11. Latin text does not load ICU's tables. */
  private static boolean isWide(int codePoint) {
    int width =
        codePoint < WIDE_MIN
            ? EastAsianWidth.NARROW
            : UCharacter.getIntPropertyValue(codePoint, UProperty.EAST_ASIAN_WIDTH);
    return width == EastAsianWidth.WIDE || width == EastAsianWidth.FULLWIDTH;
  }
}
