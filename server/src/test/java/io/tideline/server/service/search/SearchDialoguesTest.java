package io.tideline.server.service.search;

import static io.tideline.server.service.search.Searches.match;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.SearchPage;
import io.tideline.server.Transient;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The pairs of {@link SearchTextTest} on real Chinese dialogues, against regular expressions. */
@Tag("long") // It needs a whole corpus.
final class SearchDialoguesTest {

  private static final String CHAT_LOGS = "TIDELINE_CHAT_LOGS";
  private static final String DIALOGUES = "kdconv_zh.jsonl.gz";

  @TempDir private static Path directory;
  private static List<String> texts = List.of();
  private static @Nullable TestNode node;
  private static Searches store;

  @BeforeAll
  static void start() throws Exception {
    String logs = System.getenv().getOrDefault(CHAT_LOGS, "");
    if (!logs.isEmpty()) {
      texts = read(Path.of(logs, DIALOGUES));
      node = TestNode.start(directory);
      store = Searches.create(node, "im", Searches.CHAT);
      // Each in a timeline of its own, which its hit names.
      store.appendMany(texts.size(), i -> i + ":", i -> Searches.message("text", texts.get(i)));
      // On a busy machine, indexing all that takes longer than one search may wait.
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptionsMatching(
              Transient.DEADLINE.or(
                  Transient.reasons(
                      ErrorReason.ERROR_REASON_INDEX_REBUILDING,
                      ErrorReason.ERROR_REASON_SEARCH_BUSY)))
          .until(() -> store.total(match("的")) > 0);
    }
  }

  private static List<String> read(Path log) throws IOException {
    List<String> found = new ArrayList<>();
    try (JsonParser json =
        new JsonFactory().createParser(new GZIPInputStream(Files.newInputStream(log)))) {
      for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
        if (token == JsonToken.VALUE_STRING && json.currentName().equals("text")) {
          found.add(json.getText());
        }
      }
    }
    return found;
  }

  @AfterAll
  static void stop() {
    if (node != null) {
      node.close();
    }
  }

  /**
   * @param expression finds the same messages, ignoring case; null for those that contain the query
   */
  @ParameterizedTest(name = "{0} finds {1}")
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          的                ; 9624 ;
          王                ;  358 ;
          天气              ;    5 ;
          电影              ; 1748 ;
          好听              ;  144 ;
          不错              ;  547 ;
          北京              ;  704 ;
          李安              ;   15 ;
          王菲              ;   17 ;
          颐和园            ;   37 ;
          周杰伦            ;   46 ;
          西游记            ;    3 ;
          故宫博物院        ;    8 ;
          中国电影          ;    7 ;
          很喜欢他          ;   19 ;
          2008              ;   80 ;
          1998年            ;   36 ;
          40元              ;   91 ; (?<!\\d)40元
          8:00-17:00        ;   63 ; (?<!\\d)8:00-17:00
          183               ;    3 ;
          3D动画            ;    2 ;
          MV                ;   16 ; (?<![a-z])MV
          S.H.E             ;    6 ;
          R&B               ;    6 ;
          MTV音乐           ;   31 ;
          《红高粱》        ;    2 ; 红高粱
          尼古拉斯·斯帕克斯 ;    1 ;
          电影 导演         ;  161 ; 电影.*导演|导演.*电影
          """)
  void pairs(String query, int count, @Nullable String expression) {
    assumeFalse(node == null, CHAT_LOGS + " names no directory with " + DIALOGUES);
    Pattern pattern =
        Pattern.compile(
            expression == null ? Pattern.quote(query) : expression, Pattern.CASE_INSENSITIVE);
    List<String> expected =
        IntStream.range(0, texts.size())
            .filter(i -> pattern.matcher(texts.get(i)).find())
            .mapToObj(i -> i + ":1")
            .sorted()
            .toList();

    List<String> found =
        store.names(store.request(match(query)).setPage(SearchPage.newBuilder().setLimit(1_000)));

    assertThat(found.stream().sorted().toList()).isEqualTo(expected);
    assertThat(store.total(match(query))).isEqualTo(count);
  }
}
