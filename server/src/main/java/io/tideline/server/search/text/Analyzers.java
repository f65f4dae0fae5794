package io.tideline.server.search.text;

import io.tideline.proto.v1.TextAnalyzer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.LowerCaseFilter;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.Tokenizer;
import org.apache.lucene.analysis.core.WhitespaceTokenizer;
import org.apache.lucene.analysis.standard.StandardTokenizer;
import org.apache.lucene.analysis.tokenattributes.CharTermAttribute;
import org.apache.lucene.analysis.tokenattributes.PositionIncrementAttribute;

/**
 * The analyzers of the contract. What {@link Chain#INDEX} gives is on disk: a change of it needs a
 * new version of the indexes' format, so that they are built again.
 *
 * <p>Threading: safe for many threads. Each keeps some kilobytes for each thread that uses it.
 */
public final class Analyzers {

  /** Positions between the strings of a list: no phrase reaches from one into the next. */
  public static final int LIST_GAP = 100;

  private static final Map<Chain, Analyzer> CHAT = chat(false);
  private static final Map<Chain, Analyzer> NGRAM = chat(true);

  private static final Analyzer STANDARD =
      new ListAnalyzer(
          () -> {
            Tokenizer words = new StandardTokenizer();
            return new Analyzer.TokenStreamComponents(words, new LowerCaseFilter(words));
          });

  private static final Analyzer WHITESPACE =
      new ListAnalyzer(() -> new Analyzer.TokenStreamComponents(new WhitespaceTokenizer()));

  /**
   * A token.
   *
   * @param position from 0
   */
  public record Word(String term, int position) {}

  private Analyzers() {}

  private static Map<Chain, Analyzer> chat(boolean gramsEverywhere) {
    Map<Chain, Analyzer> chains = new EnumMap<>(Chain.class);
    for (Chain chain : Chain.values()) {
      chains.put(
          chain,
          new ListAnalyzer(
              () -> new Analyzer.TokenStreamComponents(new ChatTokenizer(chain, gramsEverywhere))));
    }
    return chains;
  }

  /** One that all share; nobody closes it. */
  public static Analyzer of(TextAnalyzer analyzer, Chain chain) {
    return switch (analyzer) {
      case TEXT_ANALYZER_DEFAULT -> Objects.requireNonNull(CHAT.get(chain));
      case TEXT_ANALYZER_NGRAM -> Objects.requireNonNull(NGRAM.get(chain));
      case TEXT_ANALYZER_STANDARD -> STANDARD;
      case TEXT_ANALYZER_WHITESPACE -> WHITESPACE;
      case UNRECOGNIZED -> throw new IllegalArgumentException("an analyzer of a newer version");
    };
  }

  /** The tokens of a text, in order. */
  public static List<Word> words(TextAnalyzer analyzer, Chain chain, String text) {
    List<Word> words = new ArrayList<>();
    try (TokenStream tokens = of(analyzer, chain).tokenStream("", text)) {
      CharTermAttribute term = tokens.addAttribute(CharTermAttribute.class);
      PositionIncrementAttribute increment = tokens.addAttribute(PositionIncrementAttribute.class);
      tokens.reset();
      for (int position = -1; tokens.incrementToken(); ) {
        position += increment.getPositionIncrement();
        words.add(new Word(term.toString(), position));
      }
      tokens.end();
    } catch (IOException e) {
      throw new AssertionError("reading a string failed", e);
    }
    return words;
  }

  /** Whether the analyzer indexes this character in bigrams, not as a part of a word. */
  public static boolean isGram(TextAnalyzer analyzer, int codePoint) {
    return switch (analyzer) {
      case TEXT_ANALYZER_DEFAULT -> ChatTokenizer.isGram(codePoint, false);
      case TEXT_ANALYZER_NGRAM -> ChatTokenizer.isGram(codePoint, true);
      case TEXT_ANALYZER_STANDARD, TEXT_ANALYZER_WHITESPACE, UNRECOGNIZED -> false;
    };
  }

  /** A pattern with its characters as the analyzer indexes them. */
  public static String fold(TextAnalyzer analyzer, String pattern) {
    StringBuilder folded = new StringBuilder();
    visible(analyzer, pattern)
        .codePoints()
        .map(
            c ->
                switch (analyzer) {
                  case TEXT_ANALYZER_DEFAULT, TEXT_ANALYZER_NGRAM ->
                      Character.isLetterOrDigit(c) ? ChatTokenizer.fold(c) : c;
                  case TEXT_ANALYZER_STANDARD -> Character.toLowerCase(c);
                  case TEXT_ANALYZER_WHITESPACE, UNRECOGNIZED -> c;
                })
        .forEach(folded::appendCodePoint);
    return folded.toString();
  }

  private static String visible(TextAnalyzer analyzer, String text) {
    boolean isNgram = analyzer == TextAnalyzer.TEXT_ANALYZER_NGRAM;
    return isNgram || analyzer == TextAnalyzer.TEXT_ANALYZER_DEFAULT
        ? Objects.toString(VisibleText.of(text.toCharArray(), text.length(), isNgram), text)
        : text;
  }

  private static final class ListAnalyzer extends Analyzer {
    private final Supplier<Analyzer.TokenStreamComponents> components;

    ListAnalyzer(Supplier<Analyzer.TokenStreamComponents> components) {
      this.components = components;
    }

    @Override
    protected Analyzer.TokenStreamComponents createComponents(String field) {
      return components.get();
    }

    @Override
    public int getPositionIncrementGap(String field) {
      return LIST_GAP;
    }
  }
}
