package io.tideline.lab.bench.search;

import io.tideline.client.Message;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexSchema;
import io.tideline.lab.bench.ChatLogs;
import io.tideline.server.search.text.Analyzers;
import io.tideline.server.search.text.Chain;
import io.tideline.server.search.text.Word;
import io.tideline.tools.chat.ChatGenerator;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.ChatShape;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The messages of the benchmark, by their numbers; each time the same. Texts are drawn from a pool,
 * so they repeat: vocabularies are smaller than in life.
 *
 * <p>Threading: immutable.
 */
final class Chat {

  static final String SENDER = "sender";
  static final String TEXT = "text";
  static final IndexSchema INDEX = IndexSchema.builder().keyword(SENDER).text(TEXT).build();

  static final int CONVERSATIONS = 100_000;

  /** The conversation that has {@link #GIANT_SHARE} of all messages. */
  static final int GIANT = 0;

  private static final double GIANT_SHARE = 0.1;
  private static final double CHINESE_SHARE = 0.3;

  /** About as many texts and people as the public logs have. */
  private static final int GENERATED_TEXTS_MAX = 300_000;

  private static final ChatShape GENERATED = new ChatShape(20_000, 2_000, CHINESE_SHARE, 100);

  /** One message. */
  record Line(int conversation, String sender, String text) {

    Message message() {
      return Message.builder().put(SENDER, sender).put(TEXT, text).build();
    }

    /** What one may search for to find it: its words, and pairs of its Chinese characters. */
    List<String> words() {
      return Analyzers.words(LocalEngine.TEXT, Chain.QUERY, text).stream().map(Word::term).toList();
    }
  }

  private final List<ChatMessage> chinese = new ArrayList<>();
  private final List<ChatMessage> others = new ArrayList<>();

  private Chat(List<ChatMessage> pool) {
    pool.forEach(message -> (isChinese(message.text()) ? chinese : others).add(message));
  }

  private static boolean isChinese(String text) {
    return text.codePoints().anyMatch(Character::isIdeographic);
  }

  /**
   * @param messages how many will be asked for
   */
  static Chat generated(int messages) {
    ChatGenerator generator = new ChatGenerator(1, GENERATED);
    return new Chat(
        Stream.generate(generator::next).limit(Math.min(messages, GENERATED_TEXTS_MAX)).toList());
  }

  /** With the texts of all chat logs in a directory. */
  static Chat read(Path directory) throws IOException {
    return new Chat(ChatLogs.read(directory));
  }

  Line line(long number) {
    SplittableRandom random = new SplittableRandom(number);
    boolean isChinese = random.nextDouble() < CHINESE_SHARE;
    List<ChatMessage> pool =
        others.isEmpty() || (isChinese && !chinese.isEmpty()) ? chinese : others;
    ChatMessage drawn = pool.get(random.nextInt(pool.size()));
    int conversation = random.nextDouble() < GIANT_SHARE ? GIANT : ordinaryConversation(random);
    return new Line(conversation, drawn.sender(), drawn.text());
  }

  static int ordinaryConversation(RandomGenerator random) {
    return random.nextInt(GIANT + 1, CONVERSATIONS);
  }

  /** Of the first so many messages, in UTF-8. */
  long textBytes(int messages) {
    return LongStream.range(0, messages)
        .map(number -> line(number).text().getBytes(StandardCharsets.UTF_8).length)
        .sum();
  }

  static String name(int conversation) {
    return "conversation-" + conversation;
  }

  static TimelineKey timeline(String store, int conversation) {
    return TimelineKey.of(store, name(conversation));
  }
}
