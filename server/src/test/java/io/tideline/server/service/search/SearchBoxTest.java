package io.tideline.server.service.search;

import static io.tideline.server.service.search.Searches.box;
import static io.tideline.server.service.search.Searches.field;
import static io.tideline.server.service.search.Searches.in;
import static io.tideline.server.service.search.Searches.schema;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.ParseQueryRequest;
import io.tideline.proto.v1.Query;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.TextAnalyzer;
import io.tideline.server.node.TestNode;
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
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A search box takes any text, and finds what the person means. */
final class SearchBoxTest {

  @TempDir private static Path directory;

  private static TestNode node;
  private static Searches store;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory);
    store = Searches.create(node, "im", Searches.CHAT);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @ParameterizedTest(name = "{0} finds {2} in {1}, not {3}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          green door        | door is green        | door+green      | green wall
          "green door"      | a green door         | green door      | door is green
          “green door”      | a green door         | green door      | door is green
          "green door       | a green door         | green door      | door is green
          27" dell screen   | screen of 27, Dell   | screen+27+Dell  | 24" dell screen
          door -green       | a red door           | door            | a green door
          door -"dark red"  | red door, dark       | door            | dark red door
          door -gre*        | a red door           | door            | a grey door
          push --force      | push with force      | push+force      | push it
          error -110        | error: -110          | error+110       | error: -2
          login -2fa        | login failed         | login           | login with 2fa
          login -2-factor   | login failed         | login           | 2-factor login
          error -110,       | error: -110          | error+110       | error: -2
          -.5               | by -.5               | 5               | by one
          error -"110"      | error: -2            | error           | error: -110
          salt - pepper     | pepper and salt      | pepper+salt     | salt
          harb* tour        | tour of the harbour  | tour+harbour    | harbour tours
          "old harb"*       | the old harbour      | old harbour     | old town harbour
          AND OR            | or and               | or+and          | or
          to: (you)         | you go to bed        | you+to          | you go
          '#launch'         | on #Launch.          | #Launch         | the launch
          '#launch'         | on ＃launch          | ＃launch        | #launch2 #launch-day #launch_x
          '#88'             | see bug#88           | #88             | 88 bugs
          '#天气'           | 看#天气预报          | #天气           | 看天气预报
          @kim              | @kim's turn          | @kim            | kim, @kim.lee
          @kim.lee          | ask @Kim.Lee.        | @Kim.Lee        | @kim lee
          @mail.test        | bo@mail.test         | @mail.test      | mail.test
          bo@mail           | bo@mail.test         | bo@mail         | al@mail.test
          launch            | on #launch           | launch          | on #lunch
          -@kim hi          | hi kim               | hi              | hi @kim
          "in C++ now"      | in c++ now           | in c++ now      | in c now
          C++               | C++20 code           | C++             | C and C#
          C#                | in C#, mostly        | C#              | C and C++
          ctrl+v            | Ctrl-V               | Ctrl-V          | v ctrl
          上海房价          | 上海的房价高         | 上海+房价       | 上海的天气
          "上海房价"        | 看上海房价           | 上海房价        | 上海的房价
          linux安装         | 怎么安装Linux        | 安装Linux       | 怎么安装
          30元              | 只要30元             | 30元            | 30个元宵
          房价 -上海房价    | 上海的房价           | 房价            | 上海房价
          大阪ホテル        | 大阪のホテル         | 大阪+ホテル     | 京都のホテル
          ร้านกาแฟ           | ร้านขายกาแฟ           | ร้าน+กาแฟ        | ร้านขายยา
          """)
  void pairs(String typed, String found, String marked, String missed) {
    String name = typed + found;
    store.append(name, "text", found);
    store.append(name, "text", missed);
    SearchMessagesRequest.Builder request = store.request(box(typed, false)).setScope(in(name));

    assertThat(store.names(request)).containsExactly(name + 1);
    assertThat(String.join("+", store.marked(request))).isEqualTo(marked);
  }

  @ParameterizedTest
  @CsvSource({"'\"tea\"', 0", "'cup -tea', 1", "'\"cup of tea', 1", "'te cup', 0", "'tea -', 1"})
  void onlyAnOpenLastWordGoesOn(String typed, int hits) {
    store.append(typed, "text", "cup of teak");

    assertThat(store.names(store.request(box(typed, true)).setScope(in(typed)))).hasSize(hits);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " ", "*", "-", "\"", "\"\"", "-\"", "#", "@", "++", "-a", "-\"a b\""})
  void aTextThatAsksForNoWordFindsNothing(String typed) {
    store.append("any", "text", "some * - \" # @ ++ text");

    assertThat(store.total(box(typed, true))).isZero();
  }

  @Test
  void aPastedTextOfAnyLengthFindsItsMessage() {
    List<String> texts =
        List.of(
            numbered(5_000, "w%d "),
            numbered(5_000, "x%d.y"),
            numbered(5_000, "p%d.q* "),
            numbered(5_000, "%d天 地 "),
            numbered(100, "%d" + "longword".repeat(15) + " "));
    texts.forEach(text -> store.append("pasted", "text", text));

    for (int i = 0; i < texts.size(); i++) {
      assertThat(store.names(store.request(box(texts.get(i), false)).setScope(in("pasted"))))
          .containsExactly("pasted" + (i + 1));
    }
  }

  private static String numbered(int count, String format) {
    return IntStream.range(0, count).mapToObj(format::formatted).collect(Collectors.joining());
  }

  @Test
  void eachOfManyPrefixesCounts() {
    String all = "ax bx cx dx ex fx gx hx ix jx kx lx mx nx ox px qx rx sx tx";
    Stream.of(all, all.replace("sx", ""), all + " zx")
        .forEach(text -> store.append("many", "text", text));
    Query query = box(all.replace('x', '*') + " -z*", false);

    assertThat(store.names(store.request(query).setScope(in("many")))).containsExactly("many1");
  }

  @Test
  @Tag("long")
  void noTextFailsInAnyKindOfField() {
    long seed = Long.getLong("seed", 1);
    Random random = new Random(seed);
    List<String> parts =
        List.of(
            " ",
            " ",
            "\"",
            "-",
            "*",
            "#",
            "@",
            "+",
            "_",
            ".",
            "\\",
            "\0",
            "\1",
            "\2",
            "\3",
            "a",
            "ran",
            "7",
            "ß",
            "İ",
            "ﷺ",
            "½",
            "天",
            "気",
            "ｶ",
            "ﾞ",
            "ก",
            "้",
            "ำ",
            "क",
            "ि",
            "\u0301",
            "\u200D",
            "\uFE0F",
            "\u20E3",
            "👩",
            "🏽",
            "🇩",
            "🏴",
            "\uDB40\uDC67",
            "𠮷",
            "𝐀",
            "\u00A0");
    IndexFieldType text = IndexFieldType.INDEX_FIELD_TYPE_TEXT;
    var fields =
        schema(
            field("plain", text),
            field("stems", text).setLanguage("en"),
            field("grams", text).setAnalyzer(TextAnalyzer.TEXT_ANALYZER_NGRAM),
            field("standard", text).setAnalyzer(TextAnalyzer.TEXT_ANALYZER_STANDARD),
            field("blanks", text).setAnalyzer(TextAnalyzer.TEXT_ANALYZER_WHITESPACE));
    Searches drawn = Searches.create(node, "drawn", fields);

    for (int i = 0; i < 300; i++) {
      String typed =
          random
              .ints(i % 50 == 0 ? 3_000 : 1 + random.nextInt(12), 0, parts.size())
              .mapToObj(parts::get)
              .collect(Collectors.joining());
      String name = fields.getFields(i % fields.getFieldsCount()).getName();
      drawn.append("c" + i, name, "a " + typed);
      Query.Builder query = box("a " + typed, random.nextBoolean()).toBuilder();
      query.getSearchBoxBuilder().setField(name);
      SearchMessagesRequest.Builder request = drawn.request(query.build()).setScope(in("c" + i));
      List<String> marked = drawn.marked(request);
      if (!typed.contains("-") && !name.equals("blanks") && !name.equals("standard")) {
        assertThat(marked).as("%s in %s with seed %d", typed, name, seed).isNotEmpty();
      }
    }
  }

  @Test
  void aParsedWordMayBeAKeyword() {
    Searches chat = Searches.create(node, "parsed", Searches.CHAT);
    String paragraph =
        IntStream.range(0, 600).mapToObj(Integer::toString).collect(Collectors.joining(" "));
    chat.append("ana", "sender", "ana", "text", "lunch at noon");
    chat.append("bo", "sender", "bo", "text", "lunch with ana");
    chat.append("doe", "sender", "Doe, Jane", "text", "no lunch");
    chat.append("long", "sender", "user:7", "text", paragraph);

    assertThat(found("parsed", "ana lunch", false)).containsExactly("bo");
    assertThat(found("parsed", "ana lunch", true)).containsExactly("ana", "bo");
    assertThat(found("parsed", "lunch -ana", true)).containsExactly("doe");
    assertThat(found("parsed", "Doe, Jane", true)).containsExactly("doe");
    assertThat(found("parsed", "\"Doe, Jane\" lunch", true)).containsExactly("doe");
    assertThat(found("parsed", "bo lunch() \"\"", true)).containsExactly("bo");
    assertThat(found("parsed", "text:ana time:>now-1d", true)).containsExactly("bo");
    assertThat(found("parsed", "user:7", true)).containsExactly("long");
    assertThat(found("parsed", paragraph, true)).containsExactly("long");

    chat.alter(schema(field("sender", IndexFieldType.INDEX_FIELD_TYPE_KEYWORD)));
    chat.awaitReady();
    assertThat(found("parsed", "ana OR user:7", true)).containsExactly("ana", "long");
  }

  @Test
  void parsedTimesAreThoseOfTheCaller() {
    ParseQueryRequest request =
        ParseQueryRequest.newBuilder()
            .setStore("im")
            .setText("time:[1970-01-02 TO now}")
            .setTimeZone("+08:00")
            .setNowMs(99_000_000)
            .build();

    Query query = node.search().parseQuery(request).getQuery();

    assertThat(query.getRange().getFrom().getInt64Value()).isEqualTo(16 * 3_600_000L);
    assertThat(query.getRange().getTo().getInt64Value()).isEqualTo(99_000_000);
  }

  /** The conversations with hits, sorted. */
  private static List<String> found(String name, String text, boolean matchesKeywords) {
    ParseQueryRequest request =
        ParseQueryRequest.newBuilder()
            .setStore(name)
            .setText(text)
            .setMatchKeywords(matchesKeywords)
            .build();
    Searches chat = new Searches(node, name);
    return chat
        .search(chat.request(node.search().parseQuery(request).getQuery()))
        .getHitsList()
        .stream()
        .map(hit -> hit.getTimeline().getFields(0).getStringValue())
        .sorted()
        .toList();
  }
}
