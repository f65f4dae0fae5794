package io.tideline.server.search.text;

import java.nio.CharBuffer;
import java.text.Normalizer;
import org.apache.lucene.util.ArrayUtil;
import org.jspecify.annotations.Nullable;

/**
 * A text as a reader sees it: without invisible characters, and composed (NFC). It knows where each
 * of its chars was written, for highlights.
 *
 * <p>Threading: confined.
 */
final class VisibleText {

  /**
   * Of a letter with its marks, which are composed together. Sorting marks takes their square; no
   * language has more than 30 (Unicode Standard Annex 15, "stream-safe").
   */
  private static final int CLUSTER_CHARS_MAX = 64;

  private static final int SOFT_HYPHEN = 0xad;
  private static final int COMBINING_GRAPHEME_JOINER = 0x34f;
  private static final int ZERO_WIDTH_SPACE = 0x200b;
  private static final int ZERO_WIDTH_NON_JOINER = 0x200c;

  private final StringBuilder chars;

  /** For each char and for the end; they never fall. */
  private int[] origins;

  private VisibleText(int capacity) {
    chars = new StringBuilder(capacity);
    origins = new int[capacity + 1];
  }

  /**
   * @param gramsEverywhere as in {@link ChatTokenizer}
   * @return null if it is seen as it is written, as nearly all texts are
   */
  static @Nullable VisibleText of(char[] text, int length, boolean gramsEverywhere) {
    return isSeenAsWritten(text, length)
        ? null
        : withoutInvisible(text, length, gramsEverywhere).composed();
  }

  private static boolean isSeenAsWritten(char[] text, int length) {
    boolean isPlain = true;
    int cluster = 0;
    for (int at = 0; at < length; ) {
      int c = Character.codePointAt(text, at, length);
      at += Character.charCount(c);
      if (isPlain(c)) {
        cluster = 0;
        continue;
      }
      isPlain = false;
      cluster = combines(c) ? cluster + 1 : 0;
      if (isInvisible(c) || cluster > CLUSTER_CHARS_MAX) {
        return false;
      }
    }
    return isPlain
        || Normalizer.isNormalized(CharBuffer.wrap(text, 0, length), Normalizer.Form.NFC);
  }

  /** Latin, common Chinese and its punctuation: no table is needed to say that they stay. */
  private static boolean isPlain(int c) {
    return (c < 0x300 && c != SOFT_HYPHEN)
        || (c >= 0x4e00 && c <= 0x9fff)
        || (c >= 0x3000 && c <= 0x3020)
        || (c >= 0xff01 && c <= 0xff5e);
  }

  /** Controls of format, the joiner that counts as a mark, and variation selectors. */
  private static boolean isInvisible(int c) {
    return Character.getType(c) == Character.FORMAT
        || c == COMBINING_GRAPHEME_JOINER
        || (c >= 0x180b && c <= 0x180f) // Mongolian
        || (c >= 0xfe00 && c <= 0xfe0f)
        || (c >= 0xe0100 && c <= 0xe01ef);
  }

  /** Whether it may become one with the character before it, or change places with it. */
  private static boolean combines(int c) {
    int type = Character.getType(c);
    return type == Character.NON_SPACING_MARK
        || type == Character.COMBINING_SPACING_MARK
        // Letters that do: the vowels and finals of Hangul, two vowels of Kirat Rai.
        || (c >= 0x1160 && c <= 0x11ff)
        || (c >= 0x16d67 && c <= 0x16d68);
  }

  private static VisibleText withoutInvisible(char[] text, int length, boolean gramsEverywhere) {
    VisibleText visible = new VisibleText(length);
    int before = ' ';
    for (int at = 0; at < length; ) {
      int c = Character.codePointAt(text, at, length);
      int next = at + Character.charCount(c);
      boolean endsWord =
          (c == ZERO_WIDTH_SPACE || c == ZERO_WIDTH_NON_JOINER)
              && !ChatTokenizer.isGram(before, gramsEverywhere);
      if (endsWord || !isInvisible(c)) {
        before = c;
        for (int i = at; i < next; i++) {
          visible.add(text[i], i);
        }
      }
      at = next;
    }
    visible.end(length);
    return visible;
  }

  private VisibleText composed() {
    VisibleText composed = new VisibleText(chars.length());
    for (int start = 0; start < chars.length(); ) {
      int end = clusterEnd(start);
      String written = chars.substring(start, end);
      String normal = Normalizer.normalize(written, Normalizer.Form.NFC);
      boolean isSame = normal.equals(written);
      for (int i = 0; i < normal.length(); i++) {
        // Of a cluster that has changed, the first character stands for all that was written.
        composed.add(normal.charAt(i), origins[isSame || i == 0 ? start + i : end]);
      }
      start = end;
    }
    composed.end(origins[chars.length()]);
    return composed;
  }

  private int clusterEnd(int start) {
    int end = chars.offsetByCodePoints(start, 1);
    while (end < chars.length()
        && end - start < CLUSTER_CHARS_MAX
        && combines(chars.codePointAt(end))) {
      end = chars.offsetByCodePoints(end, 1);
    }
    return end;
  }

  private void add(char c, int origin) {
    end(origin);
    chars.append(c);
  }

  private void end(int origin) {
    origins = ArrayUtil.grow(origins, chars.length() + 1);
    origins[chars.length()] = origin;
  }

  /** Where the char at an index was written; for its length, the length of what was written. */
  int origin(int index) {
    return origins[index];
  }

  @Override
  public String toString() {
    return chars.toString();
  }
}
