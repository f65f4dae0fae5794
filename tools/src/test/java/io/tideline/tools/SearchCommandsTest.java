package io.tideline.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexField;
import io.tideline.client.search.IndexKind;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TidelineServer;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.TestSurroundings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Searches and indexes from the command line, on one node. No test changes the store "chat". */
class SearchCommandsTest {
  @TempDir static Path directory;

  private static TidelineServer server;
  private static TidelineClient client;

  @BeforeAll
  static void start() throws Exception {
    server =
        TidelineServer.start(
            NodeConfig.defaults()
                .with(
                    "node.data_directory=" + directory.resolve("data"),
                    "grpc.port=0",
                    "raft.port=0",
                    "http.port=0",
                    "log.segment_bytes=1048576",
                    "memory.off_heap_bytes=134217728"));
    client = TidelineClient.connect(server.info().address().grpcAddress());
    run(
        "store create chat --id team,room --split b,0 --index sender:keyword,text:text,n:long"
            + " --meta-index members:keyword,name:text");
    say("a", "1", "alice", "今天天气不错", 1);
    say("a", "1", "bob", "Lunch at noon?", 2);
    say("a", "2", "alice", "no lunch today", 3);
    say("b", "1", "bob", "lunch is ready", 14);
    run("meta put chat b,1 --field members:list=bob,cy --field name=Kitchen");
  }

  private static void say(String team, String room, String sender, String text, long n) {
    client.append(
        TimelineKey.of("chat", team, room),
        Message.builder().put("sender", sender).put("text", text).put("n", n).build());
  }

  @AfterAll
  static void stop() {
    client.close();
    server.stop();
  }

  @Test
  void fieldsThatAreAddedAtTheSameTimeAreAllKept() {
    run("store create crowded --id room");
    List<String> fields = List.of("a", "b", "c", "d", "e", "f");

    List<CompletableFuture<?>> commands = new ArrayList<>();
    for (String field : fields) {
      commands.add(
          CompletableFuture.runAsync(
              () -> run("store index add crowded --no-wait " + field + ":long"),
              Thread::startVirtualThread));
    }
    commands.forEach(CompletableFuture::join);

    assertThat(client.stores().describe("crowded").store().options().index(IndexKind.MESSAGES))
        .map(schema -> schema.fields().stream().map(IndexField::name).sorted().toList())
        .hasValue(fields);
  }

  @Test
  void hitsAreShownWithTheirMatchesAndNeighbours() {
    TestSurroundings found =
        run("search chat -C 1", "sender:alice AND text:\"天气 不错\" AND time:[2026-01-01 TO *]");
    assertThat(found.out().lines())
        .satisfiesExactly(
            heading -> assertThat(heading).startsWith("TIMELINE"),
            hit -> assertThat(hit).startsWith("a,1").contains("{\"text\":\"今天«天气不错»\""),
            after -> assertThat(after).startsWith(" ").contains("Lunch at noon?"));
    assertThat(found.err()).contains("1 hit.");
  }

  @Test
  void pathsIntoJsonAreSearchedAndTheirMatchesShown() {
    run("store create agent --id session --index call.name:keyword,call.args:text");
    String call = "{\"name\":\"map\",\"args\":{\"q\":\"old harbour\",\"zoom\":1.50,\"page\":null}}";
    run("timeline append agent a --json", "{\"call\":" + call + "}");

    assertThat(run("search agent", "call.name:map harbour").out())
        .contains("{\"call.args\":\"old «harbour»\"");
    assertThat(run("timeline scan agent a -o json").out()).contains("{\"call\":" + call + "}");
  }

  @Test
  void onATerminalMatchesAreInColour() {
    assertThat(run(new TestSurroundings(true, Map.of()), ExitCode.OK, "search chat noon").out())
        .contains("Lunch at \u001b[1;31mnoon\u001b[0m?");
  }

  @Test
  void scopesChooseTimelines() {
    assertThat(numbers("lunch")).containsExactly(2L, 3L, 14L);
    assertThat(numbers("lunch -t a,2 -t b,1")).containsExactly(3L, 14L);
    assertThat(numbers("lunch --prefix a")).containsExactly(2L, 3L);
    assertThat(numbers("lunch --where-meta members:cy")).containsExactly(14L);
    assertThat(run("search chat --meta kit*").out()).contains("b,1", "«Kitchen»");
  }

  @Test
  void pagesGoOnByTokenOrByThemselves() {
    String last = run("search chat --sort n -n 3 --total -o json").out().lines().toList().getLast();
    assertThat(last).contains("\"partial\":false", "\"total\":4");
    String token = Json.parseObject(last).path("next_page_token").asText();
    assertThat(numbers("--page-token=" + token)).containsExactly(14L);
    assertThat(numbers("--all -n 1")).containsExactly(1L, 2L, 3L, 14L);
  }

  @Test
  void aTokenKeepsWhatNowMeant() {
    String search = "search chat time:>now-7d --sort n -n 3 -o json";
    String last = run(search).out().lines().toList().getLast();
    String token = Json.parseObject(last).path("next_page_token").asText();
    TestSurroundings later = new TestSurroundings();
    later.advance(Duration.ofMinutes(1));
    assertThat(run(later, ExitCode.OK, search, "--page-token=" + token).out()).contains("\"n\":14");
  }

  @Test
  void aNegatedWordIsNoOption() {
    for (String word : List.of("-today", "-error")) {
      assertThat(run(ExitCode.USAGE, "search chat lunch", word).err()).contains(word, "write --");
    }
    assertThat(run(ExitCode.USAGE, "search chat --sor n").err()).contains("Did you mean: --sort");
    assertThat(run("search chat -- lunch -today").err()).contains("2 hits.");
  }

  @Test
  void anAtSignNamesNoFile() throws IOException {
    Path file = Files.writeString(directory.resolve("alice"), "lunch");
    assertThat(run("search chat", "@" + file).err()).contains("No hits.");
  }

  @Test
  void aDayOrAWeekIsThatOfTheTimeZone() {
    String search = "search chat --time-zone Asia/Kolkata --histogram time:";
    assertThat(run(search + "1h").out()).isEqualTo(run(search + "hour").out());
    assertThat(run(search + "1d").out()).isEqualTo(run(search + "day").out());
    assertThat(run(search + "1w").out()).isEqualTo(run(search + "week").out());
  }

  @Test
  void aFieldIsReplacedOnlyWhenAsked() {
    run("store create parts --id name --index text:text:ngram");
    assertThat(run(ExitCode.FAILED, "store index add parts text:text").err())
        .contains("text:text:ngram", "--replace");
    run("store index add parts text:text:ngram --no-wait");
    assertThat(run("store index add parts text:text --replace --no-wait").out())
        .contains("(text:text)");
  }

  @Test
  void ordinaryTextIsSearched() {
    assertThat(numbers("lunch: ready")).containsExactly(14L);
    assertThat(numbers("sender:bob \"at noon")).containsExactly(2L);
    assertThat(numbers("lunch() :)")).containsExactly(2L, 3L, 14L);
    assertThat(numbers("#lunch")).isEmpty();
    assertThat(numbers("今天不错")).containsExactly(1L);
    assertThat(numbers("NOT 今天不错")).containsExactly(1L, 2L, 3L, 14L);
  }

  @Test
  void aFieldKeepsItsFoldingUntilAnotherIsNamed() {
    run("store create menus --id name --index text:text:fold=case");
    run("timeline append menus a --field", "text=cafés opened");
    assertThat(run("store index add menus text:text").out()).contains("(text:text:fold=case)");
    assertThat(run("search menus cafes").err()).contains("No hits.");
    run(ExitCode.FAILED, "store index add menus text:text:fold=full");

    run("store index add menus text:text:fold=full --replace");
    run("store index add menus text:text:fold=full");
    assertThat(run("search menus cafes").out()).contains("«cafés»");
  }

  @Test
  void aFieldWithALanguageFindsWordForms() {
    run("store create forms --id name");
    run("timeline append forms a --field text=opened");
    run("store index add forms text:text:en");

    assertThat(run("search forms opening").out()).contains("«opened»");
    assertThat(run("store index show forms").out()).containsIgnoringWhitespaces("text text en 0");
    assertThat(run("store index show forms -o json").out())
        .contains("\"option\":\"\"", "\"language\":\"en\"", "\"folding\":\"full\"");
    assertThat(run(ExitCode.FAILED, "store index add forms other:text:xx").err())
        .contains("xx", "de, ");
  }

  @Test
  void groupsHaveCountsAndMetrics() {
    assertThat(run("search chat --histogram n:10 --group-by sender --metric sum:n").out())
        .isEqualToIgnoringWhitespace(
            """
            N   SENDER  COUNT  SUM N
            0   alice       2      4
            0   bob         1      2
            10  bob         1     14
            """);
    assertThat(run("search chat n:14 --group-by timeline -o json").out())
        .startsWith("{\"keys\":[\"b,1\"],\"count\":1,");
  }

  @Test
  void whatWasTypedWrongIsPointedAt() {
    assertThat(run(ExitCode.USAGE, "search chat", "天气 n:many").err())
        .contains("column 6 of the query", "no 64-bit", "\n    天气 n:many\n           ^\n");
    assertThat(run("search chat -o json", "天气 sendr:bob").err())
        .contains("'sendr' is not indexed", "sender, text, n");
    assertThat(run(ExitCode.USAGE, "search chat --group-by n --all").err()).contains("for hits");
    assertThat(run(ExitCode.USAGE, "search chat -C 21").err())
        .contains("--context must be 0 to 20");
    assertThat(run(ExitCode.FAILED, "search chat --sort text").err())
        .contains("FIELD_TYPE", "store index show chat");
  }

  @Test
  void aQueryOfAnyDepthIsAnsweredOrRefused() {
    IntFunction<String> nested =
        levels -> "a OR b (".repeat(levels) + "a OR b n:1" + ")".repeat(levels);
    run("search chat", nested.apply(3));
    assertThat(run(ExitCode.FAILED, "search chat", nested.apply(15)).err()).contains("TOO_DEEP");
    assertThat(run(ExitCode.USAGE, "search chat", nested.apply(25)).err())
        .contains("column", "levels deep");
  }

  @Test
  void anIndexIsAddedExtendedRebuiltAndDropped() {
    run("store create notes --id name");
    run("timeline append notes a --field text=hello --field n=seven");
    assertThat(run(ExitCode.FAILED, "search notes hello").err()).contains("store index add notes");

    assertThat(run("store index add notes text:text").out()).contains("1 document.");
    run("store index add notes n:long");
    assertThat(run("store describe notes").out()).contains("text:text,n:long");
    run("store index rebuild notes");
    assertThat(run("store index show notes").out())
        .containsIgnoringWhitespaces("GENERATION 1", "ready on 1 of 1", "text text 0", "n long 1");
    assertThat(run("search notes dirty:n").out()).contains("seven");

    run("store index drop notes n");
    assertThat(run("search notes hello").out()).contains("«hello»");
    run("store index drop notes");
    run(ExitCode.FAILED, "store index show notes");
  }

  @Test
  void anImportCanBeSearched() throws IOException {
    Path log =
        Files.writeString(
            directory.resolve("chat.jsonl"),
            "{\"conversation\":\"g\",\"sender\":\"ana\",\"ts_ms\":1767603600000,\"text\":\"hi\"}\n");
    run("import --no-inbox --index", log.toString());
    assertThat(run("search conversations hi ts_ms:2026-01-05").out()).contains("«hi»");
  }

  /** The field "n" of the hits, in its order. */
  private static List<Long> numbers(String arguments) {
    return run("search chat --sort n -o json " + arguments)
        .out()
        .lines()
        .map(Json::parseObject)
        .filter(line -> line.has("fields"))
        .map(hit -> hit.path("fields").path("n").asLong())
        .toList();
  }

  private static TestSurroundings run(String words, String... more) {
    return run(ExitCode.OK, words, more);
  }

  /** Runs a command, of these words and then these whole arguments, and expects its exit code. */
  private static TestSurroundings run(int exitCode, String words, String... more) {
    return run(new TestSurroundings(), exitCode, words, more);
  }

  private static TestSurroundings run(
      TestSurroundings surroundings, int exitCode, String words, String... more) {
    List<String> all = new ArrayList<>(List.of(words.split(" ")));
    all.addAll(List.of(more));
    all.addAll(
        all.contains("--") ? all.indexOf("--") : all.size(),
        List.of("--endpoint", server.info().address().grpcAddress()));
    int ended = Main.execute(surroundings.context(), all.toArray(String[]::new));
    assertThat(ended).as(words + ": " + surroundings.err()).isEqualTo(exitCode);
    return surroundings;
  }
}
