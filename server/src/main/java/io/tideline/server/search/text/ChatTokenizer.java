package io.tideline.server.search.text;

import java.io.IOException;
import java.util.Arrays;
import org.apache.lucene.analysis.Tokenizer;
import org.apache.lucene.analysis.tokenattributes.CharTermAttribute;
import org.apache.lucene.analysis.tokenattributes.OffsetAttribute;
import org.apache.lucene.analysis.tokenattributes.PositionIncrementAttribute;
import org.apache.lucene.analysis.tokenattributes.TypeAttribute;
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
 * <p>A tag, a mention, and letters before "+" or "#" are also given with their sign:
 *
 * <pre>
 *   text        ask @ana.li of C++
 *   position    0     1             2    3    4
 *   INDEX       ask   @ana.li ana   li   of   c c++
 *   SEARCH_BOX  ask   @ana.li            of   c c++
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

  private static final int NONE = -1;

  private final Chain chain;
  private final TextRules rules;
  private final boolean keepsClusters;
  private final boolean givesSigns;
  private final CharTermAttribute term = addAttribute(CharTermAttribute.class);
  private final OffsetAttribute offsets = addAttribute(OffsetAttribute.class);
  private final TypeAttribute type = addAttribute(TypeAttribute.class);
  private final PositionIncrementAttribute increment =
      addAttribute(PositionIncrementAttribute.class);

  private char[] text = new char[BUFFER_CHARS];
  private int length;
  private int at;

  /** Where the chars of {@link #text} were written, if not in the same places. */
  private @Nullable VisibleText visible;

  /** Kept only for stems. */
  private String written = "";

  /** Positions since the last token; -1 if that has taken the position of the next word. */
  private int skipped;

  /** Whether the character before {@link #at} is of a run of grams. */
  private boolean inRun;

  /** Whether the character at {@link #at} was given alone, and its bigram is next. */
  private boolean owesBigram;

  /** Of the word or gram that ends at {@link #at}, while a sign after it is still to be given. */
  private int wordStart;

  /** The words before this index were given as a part of a tag, and are not given alone. */
  private int givenUntil;

  ChatTokenizer(Chain chain, TextRules rules) {
    this.chain = chain;
    this.rules = rules;
    this.keepsClusters = rules.keepsClustersAndSigns();
    this.givesSigns = rules.keepsClustersAndSigns() && chain != Chain.QUERY;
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
    written = rules.language().isEmpty() ? "" : new String(text, 0, length);
    visible = VisibleText.of(text, length, rules);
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
    wordStart = NONE;
    givenUntil = 0;
  }

  /** What was written between two offsets, in a field with a language. */
  String written(int start, int end) {
    return written.substring(start, end);
  }

  @Override
  public boolean incrementToken() {
    clearAttributes();
    while (at < length) {
      CharacterKind kind = kindAt(at);
      inRun &= kind == CharacterKind.GRAM;
      boolean hasToken =
          switch (kind) {
            case GRAM -> gram();
            case LETTER, DIGIT -> word(kind);
            case EMOJI -> emoji();
            case SEPARATOR, MARK -> separator();
          };
      if (hasToken) {
        return true;
      }
    }
    return false;
  }

  private boolean word(CharacterKind kind) {
    wordStart = at;
    do {
      at = after(at);
      while (kind == CharacterKind.LETTER && at < length && isPlainLetter(text[at])) {
        at++;
      }
    } while (at < length && continues(kind, kindAt(at)));
    skipped++;
    if (wordStart < givenUntil) {
      return false;
    }
    append(wordStart, at);
    return give(kind == CharacterKind.LETTER ? Word.Type.LETTERS : Word.Type.OTHER, wordStart, at);
  }

  /** Most characters of many languages, which need no table and no folding. */
  private static boolean isPlainLetter(char c) {
    return c >= 'a' && c <= 'z';
  }

  private static boolean continues(CharacterKind word, CharacterKind next) {
    return next == word || (word == CharacterKind.LETTER && next == CharacterKind.MARK);
  }

  /** With all that makes it one picture, but without its skin tone. */
  private boolean emoji() {
    int start = at;
    at = after(at);
    if (text[start] < 0x80) {
      term.append(CharacterKind.KEYCAP); // First, or the prefix "1" would find it.
    } else if (CharacterKind.isHalfOfFlag(codePoint(start))
        && CharacterKind.isHalfOfFlag(codePoint(at))) {
      at = after(at);
    }
    append(start, at);
    for (int end = emojiPartEnd(); end > at; end = emojiPartEnd()) {
      if (!Character.isEmojiModifier(codePoint(at)) && text[at] != CharacterKind.KEYCAP) {
        append(at, end);
      }
      at = end;
    }
    wordStart = NONE;
    skipped++;
    return give(keepsClusters ? Word.Type.EMOJI : Word.Type.OTHER, start, at);
  }

  /** The end of what goes on with an emoji at {@link #at}; that index if nothing does. */
  private int emojiPartEnd() {
    int c = keepsClusters ? codePoint(at) : ' ';
    if (c == CharacterKind.ZERO_WIDTH_JOINER) {
      return after(at + 1); // The visible text has it only before another picture.
    }
    boolean goesOn =
        Character.isEmojiModifier(c) || CharacterKind.isTag(c) || c == CharacterKind.KEYCAP;
    return goesOn ? after(at) : at;
  }

  /** Gives the next token of the character at {@link #at}; false if it has none. */
  private boolean gram() {
    int start = at;
    int next = gramEnd(start);
    boolean isLast = next == length || kindAt(next) != CharacterKind.GRAM;
    wordStart = start;
    if (!owesBigram) {
      skipped++;
      if (standsAlone(!inRun, isLast)) {
        owesBigram = !isLast;
        at = isLast ? next : start;
        appendGram(start, next);
        return give(Word.Type.CHARACTER, start, next);
      }
    }
    owesBigram = false;
    inRun = true;
    at = next;
    if (isLast) {
      return false;
    }
    int end = gramEnd(next);
    appendGram(start, next);
    appendGram(next, end);
    return give(Word.Type.BIGRAM, start, end);
  }

  private int gramEnd(int start) {
    int end = after(start);
    while (keepsClusters && CharacterKind.extendsLetter(codePoint(end))) {
      end = after(end);
    }
    return end;
  }

  private boolean standsAlone(boolean isFirst, boolean isLast) {
    return switch (chain) {
      case INDEX -> isFirst || isLast;
      case QUERY, SEARCH_BOX -> isFirst && isLast;
      case HIGHLIGHT -> true;
    };
  }

  /** Passes the character at {@link #at}; true if it is the sign of a word, which is given. */
  private boolean separator() {
    int c = givesSigns ? signAt(at) : ' ';
    int before = wordStart;
    wordStart = NONE;
    if ((c == '+' || c == '#') && before != NONE && signAfterLetters(before)) {
      return true; // It is looked at again: in "issue#7" it is the sign of both.
    }
    int sign = at;
    at = after(at);
    return (c == '#' || c == '@') && tag(sign);
  }

  private boolean signAfterLetters(int start) {
    boolean isDouble = signAt(at) == '+' && signAt(at + 1) == '+';
    int end = at + (isDouble ? 2 : 1);
    // Whoever types "ctrl+c" or a link means the words.
    boolean onlyJoins = chain == Chain.SEARCH_BOX && !isDouble && isOfWord(codePoint(end));
    if (onlyJoins || CharacterKind.of(codePoint(start)) != CharacterKind.LETTER) {
      return false;
    }
    term.append(Word.SIGNED_START);
    append(start, end);
    return give(Word.Type.SIGNED, start, end);
  }

  /** Where words have no ends, a tag is its sign with one code point; bigrams find the rest. */
  private boolean tag(int sign) {
    boolean isOfGrams = at < length && kindAt(at) == CharacterKind.GRAM;
    int end = isOfGrams ? after(at) : tagEnd();
    boolean onlyJoins =
        chain == Chain.SEARCH_BOX && sign > 0 && isOfWord(Character.codePointBefore(text, sign));
    if (end == at || onlyJoins) {
      return false;
    }
    givenUntil = chain == Chain.SEARCH_BOX ? end : 0;
    term.append(Word.SIGNED_START);
    append(sign, end);
    skipped++;
    give(Word.Type.SIGNED, sign, end);
    skipped = -1;
    return true;
  }

  /** A name has words, with underscores or one stop or hyphen between them. */
  private int tagEnd() {
    int end = at;
    for (int i = at; i < length; i = after(i)) {
      CharacterKind kind = kindAt(i);
      boolean followsWord = i == end && i > at;
      if (kind.isOfWord() && (kind != CharacterKind.MARK || followsWord)) {
        end = after(i);
      } else if (text[i] != '_' && !(followsWord && (text[i] == '.' || text[i] == '-'))) {
        break;
      }
    }
    return end;
  }

  private static boolean isOfWord(int c) {
    return CharacterKind.of(c).isOfWord();
  }

  private void appendGram(int start, int end) {
    append(start, end);
    if (keepsClusters && CharacterKind.takesMarks(text[start])) {
      term.append(Word.CHARACTER_END);
    }
  }

  private void append(int start, int end) {
    char[] buffer = term.resizeBuffer(WORD_CHARS_MAX + 1);
    int size = term.length();
    for (int i = start; i < end && size < WORD_CHARS_MAX; ) {
      if (isPlainLetter(text[i])) {
        buffer[size++] = text[i++];
      } else {
        size += Character.toChars(rules.foldCase(codePoint(i)), buffer, size);
        i = after(i);
      }
    }
    term.setLength(size);
  }

  /** Completes the token whose term was appended; returns true. */
  private boolean give(Word.Type what, int start, int end) {
    type.setType(what.name());
    offsets.setOffset(offset(start), offset(end));
    increment.setPositionIncrement(skipped);
    skipped = 0;
    return true;
  }

  private int offset(int index) {
    return correctOffset(visible == null ? index : visible.origin(index));
  }

  /** A blank at the end of the text. */
  private int codePoint(int index) {
    return index < length ? Character.codePointAt(text, index, length) : ' ';
  }

  private int signAt(int index) {
    return TextRules.narrow(codePoint(index));
  }

  private int after(int index) {
    return index + Character.charCount(codePoint(index));
  }

  private CharacterKind kindAt(int index) {
    int c = codePoint(index);
    boolean isKeycap =
        c <= '9'
            && keepsClusters
            && (c >= '0' || c == '#' || c == '*')
            && codePoint(index + 1) == CharacterKind.KEYCAP;
    return isKeycap ? CharacterKind.EMOJI : CharacterKind.of(c, rules.gramsEverywhere());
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
    written = "";
    if (text.length > BUFFER_CHARS) {
      text = new char[BUFFER_CHARS];
    }
  }
}
