package io.tideline.lab.bench.search;

import io.tideline.client.Identifier;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchScope;
import io.tideline.client.search.SearchSpec;
import io.tideline.client.search.SortKey;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * The searches of ordinary users: the newest 20 messages with one word. It is drawn from a message
 * that is there, so words and conversations are asked for as often as they are written.
 *
 * <p>Threading: confined.
 */
final class Questions {

  /** The store that is searched. */
  static final String STORE = "chat";

  /** Of a user who has many. */
  private static final int USER_CONVERSATIONS = 200;

  /** Where a search looks. */
  enum Where {
    ONE_CONVERSATION,
    MANY_CONVERSATIONS,
    WHOLE_STORE;

    /** For reports. */
    String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final Bench bench;
  private final SplittableRandom random = new SplittableRandom(1);

  Questions(Bench bench) {
    this.bench = bench;
  }

  /** A search that has at least one hit. */
  SearchSpec next(Where where) {
    Chat.Line line = lineWithWords();
    return search(word(line), scope(where, line.conversation()));
  }

  /** The same for any word. */
  SearchSpec in(int conversation) {
    return search(word(), scope(Where.ONE_CONVERSATION, conversation));
  }

  /** The same by score, for which the index must have all messages. */
  SearchSpec bestIn(int conversation) {
    return SearchSpec.builder(STORE, Query.match(Chat.TEXT, word()))
        .scope(scope(Where.ONE_CONVERSATION, conversation))
        .sort(SortKey.bestFirst())
        .build();
  }

  private static SearchSpec search(String word, SearchScope scope) {
    return SearchSpec.builder(STORE, Query.match(Chat.TEXT, word)).scope(scope).build();
  }

  String word() {
    return word(lineWithWords());
  }

  private String word(Chat.Line line) {
    List<String> words = line.words();
    return words.get(random.nextInt(words.size()));
  }

  /** One of the store's messages. */
  Chat.Line line() {
    return bench.chat().line(random.nextInt(bench.messages()));
  }

  private Chat.Line lineWithWords() {
    Chat.Line line = line();
    while (line.words().isEmpty()) {
      line = line();
    }
    return line;
  }

  int ordinaryConversation() {
    return Chat.ordinaryConversation(random);
  }

  private SearchScope scope(Where where, int conversation) {
    return switch (where) {
      case ONE_CONVERSATION -> SearchScope.timeline(identifier(conversation));
      case MANY_CONVERSATIONS -> {
        Set<Identifier> all = new LinkedHashSet<>(List.of(identifier(conversation)));
        while (all.size() < USER_CONVERSATIONS) {
          all.add(identifier(ordinaryConversation()));
        }
        yield SearchScope.timelines(all);
      }
      case WHOLE_STORE -> SearchScope.wholeStore();
    };
  }

  private static Identifier identifier(int conversation) {
    return Identifier.of(Chat.name(conversation));
  }
}
