package io.tideline.server.search.text;

import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.TextAnalyzer;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.LowerCaseFilter;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.Tokenizer;
import org.apache.lucene.analysis.core.WhitespaceTokenizer;
import org.apache.lucene.analysis.standard.StandardTokenizer;
import org.apache.lucene.analysis.tokenattributes.CharTermAttribute;
import org.apache.lucene.analysis.tokenattributes.PositionIncrementAttribute;
import org.apache.lucene.analysis.tokenattributes.TypeAttribute;

/**
 * The analyzers of the contract. What {@link Chain#INDEX} gives is on disk: a change of it needs a
 * new version of the indexes' format, so that they are built again.
 *
 * <p>Threading: safe for many threads. Each keeps some kilobytes for each thread that uses it.
 */
public final class Analyzers {

  /** Positions between the strings of a list: no phrase reaches from one into the next. */
  public static final int LIST_GAP = 100;

  private record Use(TextRules rules, Chain chain) {}

  private static final Map<Use, ListAnalyzer> CHAT = new ConcurrentHashMap<>();

  private static final ListAnalyzer STANDARD =
      new ListAnalyzer(
          () -> {
            Tokenizer words = new StandardTokenizer();
            return new Analyzer.TokenStreamComponents(words, new LowerCaseFilter(words));
          });

  private static final ListAnalyzer WHITESPACE =
      new ListAnalyzer(() -> new Analyzer.TokenStreamComponents(new WhitespaceTokenizer()));

  private Analyzers() {}

  /**
   * One that all share; nobody closes it.
   *
   * @param field as the catalog has it, here and below
   */
  public static Analyzer of(IndexField field, Chain chain) {
    return shared(field, chain);
  }

  private static ListAnalyzer shared(IndexField field, Chain chain) {
    return switch (field.getAnalyzer()) {
      case TEXT_ANALYZER_DEFAULT, TEXT_ANALYZER_NGRAM ->
          CHAT.computeIfAbsent(new Use(TextRules.of(field), chain), Analyzers::chat);
      case TEXT_ANALYZER_STANDARD -> STANDARD;
      case TEXT_ANALYZER_WHITESPACE -> WHITESPACE;
      case UNRECOGNIZED -> throw new IllegalArgumentException("an analyzer of a newer version");
    };
  }

  private static ListAnalyzer chat(Use use) {
    return new ListAnalyzer(
        () -> {
          ChatTokenizer words = new ChatTokenizer(use.chain(), use.rules());
          return new Analyzer.TokenStreamComponents(
              words, use.rules().language().isEmpty() ? words : new StemFilter(words, use.rules()));
        });
  }

  /** Whether it is one of the two analyzers that fold, and that cut some scripts into bigrams. */
  public static boolean isForChat(TextAnalyzer analyzer) {
    return analyzer == TextAnalyzer.TEXT_ANALYZER_DEFAULT
        || analyzer == TextAnalyzer.TEXT_ANALYZER_NGRAM;
  }

  /** The tokens of a text, in order. */
  public static List<Word> words(IndexField field, Chain chain, String text) {
    List<Word> words = new ArrayList<>();
    boolean hasTypes = isForChat(field.getAnalyzer());
    ListAnalyzer analyzer = shared(field, chain);
    Analyzer.TokenStreamComponents parts =
        Objects.requireNonNullElseGet(analyzer.idle.poll(), analyzer.components);
    parts.getSource().accept(new StringReader(text));
    try (TokenStream tokens = parts.getTokenStream()) {
      CharTermAttribute term = tokens.addAttribute(CharTermAttribute.class);
      PositionIncrementAttribute increment = tokens.addAttribute(PositionIncrementAttribute.class);
      TypeAttribute type = tokens.addAttribute(TypeAttribute.class);
      tokens.reset();
      for (int position = -1; tokens.incrementToken(); ) {
        position += increment.getPositionIncrement();
        words.add(
            new Word(
                term.toString(),
                position,
                hasTypes ? Word.Type.valueOf(type.type()) : Word.Type.OTHER));
      }
      tokens.end();
    } catch (IOException e) {
      throw new AssertionError("reading a string failed", e);
    }
    var _ = analyzer.idle.offer(parts);
    return words;
  }

  /** Whether the analyzer indexes this character in bigrams, not as a part of a word. */
  public static boolean isGram(TextAnalyzer analyzer, int codePoint) {
    return isForChat(analyzer)
        && CharacterKind.of(codePoint, analyzer == TextAnalyzer.TEXT_ANALYZER_NGRAM)
            == CharacterKind.GRAM;
  }

  /** A pattern with its characters as the field indexes them. */
  public static String fold(IndexField field, String pattern) {
    return switch (field.getAnalyzer()) {
      case TEXT_ANALYZER_DEFAULT, TEXT_ANALYZER_NGRAM -> TextRules.of(field).fold(pattern);
      case TEXT_ANALYZER_STANDARD -> {
        int[] lower = pattern.codePoints().map(Character::toLowerCase).toArray();
        yield new String(lower, 0, lower.length);
      }
      case TEXT_ANALYZER_WHITESPACE, UNRECOGNIZED -> pattern;
    };
  }

  private static final class ListAnalyzer extends Analyzer {
    private final Supplier<Analyzer.TokenStreamComponents> components;

    /** Lucene reuses a tokenizer only within a thread, and each call has a new thread. */
    private final Queue<Analyzer.TokenStreamComponents> idle =
        new ArrayBlockingQueue<>(Runtime.getRuntime().availableProcessors());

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
