package io.tideline.server.service.search;

import static io.tideline.server.service.search.Searches.box;
import static io.tideline.server.service.search.Searches.in;
import static io.tideline.server.service.search.Searches.message;
import static io.tideline.server.service.search.Searches.typed;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.BoolQuery;
import io.tideline.proto.v1.Query;
import io.tideline.server.node.TestNode;
import io.tideline.server.search.query.SearchLimits;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Searching as one types, in an index in which very many words begin with "s" and with "t". */
final class SearchTypingTest {

  @TempDir private static Path directory;

  private static TestNode node;
  private static Searches store;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory);
    store = Searches.create(node, "im", Searches.CHAT);
    store.append("words", "text", words("s") + " it's " + words("t"));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static String words(String prefix) {
    return IntStream.range(0, 2 * SearchLimits.EXPANSIONS_MAX)
        .mapToObj(i -> prefix + letters(i))
        .collect(Collectors.joining(" "));
  }

  private static String letters(int number) {
    return Integer.toString(number)
        .chars()
        .mapToObj(digit -> Character.toString(digit - '0' + 'a'))
        .collect(Collectors.joining());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"won't stop", "on k3s", "max_size", "@al.stone C++", "去上海的火车", "น้ำดื่มเย็น"})
  void everyKeyFindsTheMessage(String text) {
    store.append(text, "text", "so " + text);

    for (int keys = text.startsWith("@") ? 2 : 1; keys <= text.length(); keys++) {
      String sofar = text.substring(0, keys);
      for (Query query : List.of(typed(sofar), box(sofar, true))) {
        assertThat(store.names(store.request(query).setScope(in(text)))).as(sofar).hasSize(1);
      }
    }
  }

  @Test
  void aTextWithAllThoseWordsIsHighlighted() {
    assertThat(store.marked(store.request(typed("it's")).setScope(in("words"))))
        .containsExactly("it's");
  }

  @Test
  void aQueryTakesManyTypedPieces() {
    BoolQuery.Builder all = BoolQuery.newBuilder();
    IntStream.range(0, 10).forEach(i -> all.addMust(typed("w" + i + "-x")));
    store.append("ten", "text", "w0 xa w1 xb w2 x w3 x w4 x w5 x w6 x w7 x w8 x w9 xz");
    store.append("ten", "text", "w0 xa w1 xb w2 x w3 x w4 x w5 x w6 x w7 x w8 x w9 y xz");

    assertThat(store.names(Query.newBuilder().setBool(all).build())).containsExactly("ten1");
  }

  @Test
  void hitsAreThoseOfAWalkThroughTheTexts() {
    long seed = Long.getLong("seed", 1);
    Random random = new Random(seed);
    List<String> texts = Stream.generate(() -> draw(random, 12)).limit(500).toList();
    store.appendMany(texts.size(), i -> "drawn", i -> message("text", texts.get(i)));

    for (int i = 0; i < 30; i++) {
      String phrase = draw(random, 3) + (random.nextBoolean() ? " s" : " t");
      var request = store.request(typed(phrase.strip().replace(' ', '.'))).setScope(in("drawn"));
      request.getPageBuilder().setLimit(0).setExactTotal(true);
      assertThat(store.search(request).getTotal())
          .as("%s with seed %d", phrase, seed)
          .isEqualTo(texts.stream().filter(text -> text.contains(phrase)).count());
    }
  }

  private static String draw(Random random, int wordsMax) {
    List<String> words = List.of(" x", " x", " y", " s", " sb", " tc");
    return random
        .ints(1 + random.nextInt(wordsMax), 0, words.size())
        .mapToObj(words::get)
        .collect(Collectors.joining());
  }

  @Test
  @Tag("long")
  void aFirstWordAtMorePlacesThanAreHeldAtOnceLosesNoHit() {
    String run = "q ".repeat(200_000);
    Stream.of(run + "sun", run + "moon sun", "q sun " + run, run + "sea")
        .forEach(text -> store.append("runs", "text", text));

    assertThat(store.names(store.request(typed("q-s")).setScope(in("runs"))))
        .containsExactlyInAnyOrder("runs1", "runs3", "runs4");
  }
}
