package io.tideline.server.search.text;

import java.io.IOException;
import java.util.Arrays;
import org.apache.lucene.analysis.Tokenizer;
import org.apache.lucene.analysis.tokenattributes.CharTermAttribute;
import org.apache.lucene.analysis.tokenattributes.OffsetAttribute;
import org.apache.lucene.analysis.tokenattributes.PositionIncrementAttribute;
import org.jspecify.annotations.Nullable;

/**
 * Cuts chat in any mix of languages into words, in one pass and without a dictionary.
 *
 * <p>A run of letters is a word, a run of digits is one, and so is an emoji. All else only
 * separates. In scripts that do not mark their words, each character gives the bigram that begins
 * with it, and a phrase of bigrams finds any substring. The first and the last character of such a
 * run also stand alone, for they may be all that a query has of the run:
 *
 * <pre>
 *   text      1998年上映的
 *   position  0      1         2     3     4
 *   INDEX     1998   年 年上   上映  映的  的
 *   QUERY     1998   年上      上映  映的
 * </pre>
 *
 * <p>The position of a token is the ordinal of its word or first character in every chain, so
 * phrases across scripts match.
 *
 * <p>What is cut is the {@link VisibleText}; offsets are those of the text as it was written.
 */
final class ChatTokenizer extends Tokenizer {

  /** The rest of a longer word is ignored: it is a hash or a key, and its beginning finds it. */
  private static final int WORD_CHARS_MAX = 128;

  /** Holds ordinary messages. A larger buffer is not kept for the next text. */
  private static final int BUFFER_CHARS = 4 << 10;

  private static final int FULL_WIDTH_FIRST = 0xff01;
  private static final int FULL_WIDTH_LAST = 0xff5e;
  private static final int FULL_WIDTH_OFFSET = FULL_WIDTH_FIRST - '!';

  private enum Kind {
    SEPARATOR,
    LETTER,
    /** An accent or a vowel sign: part of the letter before it. */
    MARK,
    DIGIT,
    EMOJI,
    /** Indexed in bigrams. */
    GRAM
  }

  private final Chain chain;
  private final boolean gramsEverywhere;
  private final CharTermAttribute term = addAttribute(CharTermAttribute.class);
  private final OffsetAttribute offsets = addAttribute(OffsetAttribute.class);
  private final PositionIncrementAttribute increment =
      addAttribute(PositionIncrementAttribute.class);

  private char[] text = new char[BUFFER_CHARS];
  private int length;
  private int at;

  /** What {@link #text} holds, if that is not what was written. */
  private @Nullable VisibleText visible;

  /** Positions since the last token. */
  private int skipped;

  /** Whether the character before {@link #at} is of a run of grams. */
  private boolean inRun;

  /** Whether the character at {@link #at} was given alone, and its bigram is next. */
  private boolean owesBigram;

  /**
   * @param gramsEverywhere whether letters and digits of all scripts are cut into bigrams
   */
  ChatTokenizer(Chain chain, boolean gramsEverywhere) {
    this.chain = chain;
    this.gramsEverywhere = gramsEverywhere;
  }

  @Override
  public void reset() throws IOException {
    super.reset();
    length = 0;
    for (int read = 0; read >= 0; read = input.read(text, length, text.length - length)) {
      length += read;
      if (length == text.length) {
        text = Arrays.copyOf(text, 2 * length);
      }
    }
    visible = VisibleText.of(text, length, gramsEverywhere);
    if (visible != null) {
      String seen = visible.toString();
      length = seen.length();
      text = length < text.length ? text : new char[length];
      seen.getChars(0, length, text, 0);
    }
    at = 0;
    skipped = 0;
    inRun = false;
    owesBigram = false;
  }

  @Override
  public boolean incrementToken() {
    clearAttributes();
    while (at < length) {
      Kind kind = kindAt(at);
      if (kind == Kind.GRAM) {
        if (gram()) {
          return true;
        }
        continue;
      }
      inRun = false;
      if (kind != Kind.SEPARATOR && kind != Kind.MARK) {
        word(kind);
        return true;
      }
      at = after(at);
    }
    return false;
  }

  private void word(Kind kind) {
    int start = at;
    at = after(at);
    if (isHalfOfFlag(Character.codePointAt(text, start, length))
        && at < length
        && isHalfOfFlag(Character.codePointAt(text, at, length))) {
      at = after(at);
    }
    while (kind != Kind.EMOJI && at < length && continues(kind, kindAt(at))) {
      at = after(at);
    }
    skipped++;
    emit(start, at);
  }

  private static boolean continues(Kind word, Kind next) {
    return next == word || (word == Kind.LETTER && next == Kind.MARK);
  }

  /** Gives the next token of the character at {@link #at}; false if it has none. */
  private boolean gram() {
    int start = at;
    int next = after(start);
    boolean isLast = next == length || kindAt(next) != Kind.GRAM;
    if (!owesBigram) {
      skipped++;
      if (standsAlone(!inRun, isLast)) {
        owesBigram = !isLast;
        at = isLast ? next : start;
        emit(start, next);
        return true;
      }
    }
    owesBigram = false;
    inRun = true;
    at = next;
    if (!isLast) {
      emit(start, after(next));
    }
    return !isLast;
  }

  private boolean standsAlone(boolean isFirst, boolean isLast) {
    return switch (chain) {
      case INDEX -> isFirst || isLast;
      case QUERY -> isFirst && isLast;
      case HIGHLIGHT -> true;
    };
  }

  private void emit(int start, int end) {
    char[] buffer = term.resizeBuffer(WORD_CHARS_MAX + 1);
    int size = 0;
    for (int i = start; i < end && size < WORD_CHARS_MAX; i = after(i)) {
      size += Character.toChars(fold(Character.codePointAt(text, i, length)), buffer, size);
    }
    term.setLength(size);
    offsets.setOffset(offset(start), offset(end));
    increment.setPositionIncrement(skipped);
    skipped = 0;
  }

  private int offset(int index) {
    return correctOffset(visible == null ? index : visible.origin(index));
  }

  private int after(int index) {
    return index + Character.charCount(Character.codePointAt(text, index, length));
  }

  private Kind kindAt(int index) {
    return kindOf(Character.codePointAt(text, index, length), gramsEverywhere);
  }

  /** Whether a character is indexed in bigrams. */
  static boolean isGram(int codePoint, boolean gramsEverywhere) {
    return kindOf(codePoint, gramsEverywhere) == Kind.GRAM;
  }

  private static Kind kindOf(int c, boolean gramsEverywhere) {
    Kind kind = kindOf(c);
    return gramsEverywhere && kind != Kind.SEPARATOR && kind != Kind.EMOJI ? Kind.GRAM : kind;
  }

  private static Kind kindOf(int c) {
    if (c < 0x80) {
      return Character.isLetter(c)
          ? Kind.LETTER
          : Character.isDigit(c) ? Kind.DIGIT : Kind.SEPARATOR;
    }
    if (c >= 0x4e00 && c <= 0x9fff) {
      return Kind.GRAM; // The common Chinese characters, without a search for their script.
    }
    if (Character.isExtendedPictographic(c) || isHalfOfFlag(c)) {
      return Kind.EMOJI;
    }
    return switch (Character.getType(c)) {
      case Character.DECIMAL_DIGIT_NUMBER -> Kind.DIGIT;
      case Character.NON_SPACING_MARK, Character.COMBINING_SPACING_MARK ->
          hasNoSpaces(c) ? Kind.GRAM : Kind.MARK;
      default ->
          !Character.isAlphabetic(c) ? Kind.SEPARATOR : hasNoSpaces(c) ? Kind.GRAM : Kind.LETTER;
    };
  }

  private static boolean isHalfOfFlag(int c) {
    return c >= 0x1f1e6 && c <= 0x1f1ff;
  }

  /** Korean has spaces, but joins its particles to the words. */
  private static boolean hasNoSpaces(int c) {
    return switch (Character.UnicodeScript.of(c)) {
      case HAN, HIRAGANA, KATAKANA, BOPOMOFO, HANGUL, THAI, LAO, KHMER, MYANMAR -> true;
      // Marks of length and voicing that both kinds of kana share, in full and half width.
      default -> (c >= 0x3099 && c <= 0x30ff) || (c >= 0xff70 && c <= 0xff9f);
    };
  }

  /** Without case and full width. */
  static int fold(int codePoint) {
    int c =
        codePoint >= FULL_WIDTH_FIRST && codePoint <= FULL_WIDTH_LAST
            ? codePoint - FULL_WIDTH_OFFSET
            : codePoint;
    // By way of upper case, where both Greek sigmas are one.
    return Character.toLowerCase(c < 0x80 ? c : Character.toUpperCase(c));
  }

  @Override
  public void end() throws IOException {
    super.end();
    offsets.setOffset(offset(length), offset(length));
  }

  @Override
  public void close() throws IOException {
    super.close();
    visible = null;
    if (text.length > BUFFER_CHARS) {
      text = new char[BUFFER_CHARS];
    }
  }
}
