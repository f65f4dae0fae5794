package io.tideline.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.EntryKind;
import io.tideline.client.GeoPoint;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TidelineServer;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolContext;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What imports add to stores that have messages, and what exports make of any entries. */
@Tag("slow")
class ImportExportTest {
  private static final long START_MILLIS = 1_709_209_800_000L;

  @TempDir Path directory;

  private TidelineServer server;
  private TidelineClient client;
  private volatile Duration elapsed = Duration.ZERO;
  private final InstantSource clock = () -> Instant.now().plus(elapsed);
  private int logs;
  private InputStream input = InputStream.nullInputStream();

  @BeforeEach
  void start() throws Exception {
    server =
        TidelineServer.start(
            NodeConfig.defaults()
                .with(
                    "node.data_directory=" + directory.resolve("data"),
                    "grpc.port=0",
                    "raft.port=0",
                    "http.port=0",
                    "log.segment_bytes=1048576",
                    "memory.off_heap_bytes=134217728"),
            clock);
    client = TidelineClient.connect(server.info().address().grpcAddress());
  }

  @AfterEach
  void stop() {
    client.close();
    server.stop();
  }

  private void passTheDedupWindow() throws Exception {
    stop();
    elapsed = elapsed.plusDays(3);
    start();
  }

  @Test
  void laterExportsAddOnlyTheirNewMessages() throws Exception {
    run(ExitCode.OK, "import", log("a 1 one", "a 2 ok", "b 1 x", "b 2 y"));
    run(ExitCode.OK, "import", log("a 1 one", "a 2 ok", "a 2 ok", "b 1 x", "b 2 y"));
    passTheDedupWindow();

    String startsLater = log("b 2 y", "b 3 z", "a 2 ok", "a 2 ok", "a 2 ok", "a 4 end");
    String summary = run(ExitCode.OK, "import", startsLater, "-o", "json");

    assertThat(texts("conversations", "a")).containsExactly("one", "ok", "ok", "ok", "end");
    assertThat(texts("conversations", "b")).containsExactly("x", "y", "z");
    assertThat(summary).contains("\"messages\":6", "\"new_messages\":3");
  }

  @Test
  void onlyAMessengerGetsInboxes() throws Exception {
    String file = log("a 1 one");
    for (String option : List.of("--inbox=inbox", "--inbox-cap=5", "--inbox-ttl=7d")) {
      assertThat(run(ExitCode.USAGE, "import", file, option)).contains("Unknown option", option);
    }

    assertThat(run(ExitCode.OK, "import", file)).contains("inboxes", "--messenger PREFIX");
    assertThat(run(ExitCode.OK, "import", file, "--no-inbox")).contains("Nothing to do");
    assertThat(client.stores().list()).map(StoreInfo::name).containsExactly("conversations");
  }

  @Test
  void aLaterExportMayHaveTheNameOfTheFirstAndOtherFurtherFields() throws Exception {
    Path file = Path.of(log("a 1 one", "b 1 x"));
    run(ExitCode.OK, "import", file.toString());
    String later = Files.readString(Path.of(log("a 1 one", "a 2 two", "b 1 x")));
    Files.writeString(file, later.replace("}", ",\"likes\":3}"));

    run(ExitCode.OK, "import", file.toString());

    assertThat(texts("conversations", "a")).containsExactly("one", "two");
  }

  @Test
  void exportAndDeliveryFindTheMessengerChatUnlessAnImportComesFirst() throws Exception {
    Messenger chat = client.messenger("chat").createStores();
    chat.join("team", "ana", "bob");
    chat.send("team", "ana", Message.of("text", "lunch?"));
    chat.awaitDelivery("team");
    Path sent = directory.resolve("sent.jsonl");
    Path imported = directory.resolve("imported.jsonl");

    run(ExitCode.OK, "export", sent.toString());
    run(ExitCode.OK, "import", log("a 1 one"));
    run(ExitCode.OK, "export", imported.toString());

    assertThat(sent).content().contains("lunch?");
    assertThat(imported).content().contains("one").doesNotContain("lunch?");
    assertThat(run(ExitCode.OK, "delivery", "bob", "team")).contains("chat_conversations");
    assertThat(run(ExitCode.OK, "delivery", "ana", "a")).doesNotContain("chat_conversations");
  }

  @Test
  void removedMessagesReturnOnlyOnRequest() throws Exception {
    String[] lines = {
      "a 1 trimmed", "a 2 kept", "a 3 deleted", "a 4 typo", "a 5 last", "a 6 recalled", "a 7 new"
    };
    run(ExitCode.OK, "import", log(List.of(lines).subList(0, 6).toArray(String[]::new)));
    TimelineKey timeline = TimelineKey.of("conversations", "a");
    client.trim(timeline, 1);
    client.delete(timeline, 3, true);
    run(ExitCode.OK, "timeline", "update", "conversations", "a", "4", "--field", "text=edited");
    client.recall(timeline, 6, false);
    passTheDedupWindow();

    String file = log(lines);
    String told = run(ExitCode.OK, "import", file);

    assertThat(texts("conversations", "a")).containsExactly("kept", "edited", "last", "new");
    assertThat(told).contains("4 (first: line 1)", "--restore");

    run(ExitCode.OK, "import", file, "--restore");
    run(ExitCode.OK, "import", file, "--restore");

    assertThat(texts("conversations", "a"))
        .containsExactly("kept", "edited", "last", "new", "trimmed", "deleted", "typo", "recalled");
  }

  @Test
  void anImportThatStopsReportsWhatItLeftOutAndResumesWithoutRemovedMessages() throws Exception {
    String[] lines = {"a 1 one", "a 2 gone", "a 3 gone", "a 4 four", "a 5 gone", "a 6 six"};
    run(ExitCode.OK, "import", log(lines));
    for (long id : List.of(2, 3, 5)) {
      client.recall(TimelineKey.of("conversations", "a"), id, false);
    }
    passTheDedupWindow();
    Path file = Path.of(log(lines));
    List<String> broken = new ArrayList<>(Files.readAllLines(file));
    broken.add(2, "{broken");
    Files.write(file, broken);

    String stopped = run(ExitCode.DATA, "import", file.toString());
    String resumed = run(ExitCode.OK, "import", file.toString(), "--skip-bad", "1");

    assertThat(texts("conversations", "a")).containsExactly("one", "four", "six");
    assertThat(stopped).contains("left out", "1 (line 2)");
    assertThat(resumed).contains("left out", "2 (first: line 4)");
  }

  @Test
  void whatALogGainsAfterItsImportIsNotTakenForARemovedMessage() throws Exception {
    Path file = Path.of(log("a 1 one"));
    run(ExitCode.OK, "import", file.toString());
    TimelineKey timeline = TimelineKey.of("conversations", "a");
    client.append(timeline, Message.of("sender", "bob"));
    client.recall(timeline, 2, false);
    Files.writeString(file, Files.readString(Path.of(log("a 1 one", "a 2 two"))));

    run(ExitCode.OK, "import", file.toString());

    assertThat(texts("conversations", "a")).containsExactly("one", "two");
  }

  @Test
  void whatALogGainsStaysNewAfterARunThatStops() throws Exception {
    Path file = Path.of(log("a 1 one"));
    run(ExitCode.OK, "import", file.toString());
    TimelineKey timeline = TimelineKey.of("conversations", "a");
    client.append(timeline, Message.of("sender", "bob"));
    client.recall(timeline, 2, false);
    Files.writeString(file, Files.readString(Path.of(log("a 1 one", "b 2 two"))) + "{broken\n");
    run(ExitCode.DATA, "import", file.toString());
    Files.writeString(file, Files.readString(Path.of(log("a 1 one", "b 2 two", "a 3 three"))));

    run(ExitCode.OK, "import", file.toString());

    assertThat(texts("conversations", "a")).containsExactly("one", "three");
  }

  @Test
  void anEditedMessageThatTheLogStillHasHidesNoOtherOfItsTime() throws Exception {
    run(ExitCode.OK, "import", log("a 1 one"));
    run(ExitCode.OK, "timeline", "update", "conversations", "a", "1", "--field", "pinned=yes");

    run(ExitCode.OK, "import", log("a 1 one", "a 1 two"));

    assertThat(texts("conversations", "a")).containsExactly("one", "two");
  }

  @Test
  void anOlderExportAddsOnlyWhatTheNewerOneLacked() throws Exception {
    run(ExitCode.OK, "import", log("a 2 two", "a 3 three"));

    String told = run(ExitCode.OK, "import", log("a 1 one", "a 2 two"));

    assertThat(texts("conversations", "a")).containsExactly("two", "three", "one");
    assertThat(told).contains("times fall");
  }

  @Test
  void aDeletedConversationIsFilledAgain() throws Exception {
    run(ExitCode.OK, "import", log("a 1 one", "a 2 two"));
    client.deleteTimeline(TimelineKey.of("conversations", "a"));

    run(ExitCode.OK, "import", log("a 1 one", "a 2 two"));

    assertThat(texts("conversations", "a")).containsExactly("one", "two");
  }

  @Test
  void aRestoredStoreTellsADeletedConversationFromATrimmedOne() throws Exception {
    run(ExitCode.OK, "import", log("a 1 one", "b 2 two"));
    client.deleteTimeline(TimelineKey.of("conversations", "a"));
    run(ExitCode.OK, "import", log("a 3 three", "b 4 four"));
    var _ = client.trim(TimelineKey.of("conversations", "b"), 1);
    String target = directory.resolve("backups").toString();
    var _ = client.backups().create(target);
    var _ = client.stores().drop("conversations");
    client.stores().purge("conversations");
    run(ExitCode.OK, "restore", "--from", target, "--store", "conversations");

    run(ExitCode.OK, "import", log("a 1 one", "b 2 two"));

    assertThat(texts("conversations", "a")).containsExactly("three", "one");
    assertThat(texts("conversations", "b")).containsExactly("four");
  }

  @Test
  void whatAnApplicationWroteIsExportedWithoutMetaAndNotImportedAgain() throws Exception {
    run(ExitCode.OK, "store", "create", "conversations", "--id", "name");
    TimelineKey timeline = TimelineKey.of("conversations", "a");
    client.append(timeline, Message.builder().put("sender", "ana").put("text", "no time").build());
    client.append(timeline, Message.of("event", "joined"));
    client.append(
        timeline,
        Message.builder()
            .put("sender", "ana")
            .put("ts_ms", START_MILLIS)
            .put("image", new byte[] {1, 2, 3})
            .put("place", new GeoPoint(52.5, 13.25))
            .build());
    client.append(TimelineKey.of("conversations", "gone"), Message.of("sender", "ana"));
    client.deleteTimeline(TimelineKey.of("conversations", "gone"));
    Path file = directory.resolve("out.jsonl");

    String told = run(ExitCode.OK, "export", file.toString(), "-o", "json");
    run(ExitCode.OK, "import", file.toString());

    assertThat(told)
        .contains("\"conversations\":1", "\"messages\":2", "\"skipped_entries\":1")
        .contains("\"converted_messages\":1", "entry 2 of 'a': 'sender' is missing");
    assertThat(Files.readAllLines(file).getLast())
        .endsWith("\"text\":\"\",\"image\":\"AQID\",\"place\":\"52.5,13.25\"}");
    assertThat(client.head(timeline).lastSequenceId()).isEqualTo(3);
  }

  @Test
  void secondsAreRefusedUntilTheirUnitIsNamed() throws Exception {
    Path file = directory.resolve("seconds.json");
    Files.writeString(
        file,
        "\uFEFF[{\"conversation\":5,\"sender\":6,\"ts_ms\":1709209800,\"text\":null}]",
        StandardCharsets.UTF_16LE);

    assertThat(run(ExitCode.DATA, "import", file.toString())).contains("--time-unit s");
    run(ExitCode.OK, "import", file.toString(), "--skip-bad", "1");
    run(ExitCode.OK, "import", file.toString(), "--time-unit", "s");

    assertThat(client.get(TimelineKey.of("conversations", "5"), 1).orElseThrow().message())
        .isEqualTo(
            Message.builder()
                .put("sender", "6")
                .put("ts_ms", START_MILLIS)
                .put("text", "")
                .build());
  }

  @Test
  void aFileIsSortedAndItsEntriesBearItsTimes() throws Exception {
    String file = log("a 3 three", "b 2 two", "a 1 one", "a 3 again");

    assertThat(run(ExitCode.OK, "import", file, "--index", "-o", "json"))
        .contains("\"out_of_order\":0", "\"own_times\":true")
        .doesNotContain("warning");

    assertThat(texts("conversations", "a")).containsExactly("one", "three", "again");
    assertThat(minutes("conversations", "a")).containsExactly(1L, 3L, 3L);
    assertThat(run(ExitCode.OK, "search", "conversations", "time:2024-02")).contains("two");
    assertThat(run(ExitCode.OK, "import", file)).contains("all 4 messages had been imported");
    assertThat(client.head(TimelineKey.of("conversations", "import")).exists()).isFalse();
  }

  @Test
  void aPipeKeepsItsOrderWithAWarning() throws Exception {
    input = Files.newInputStream(Path.of(log("a 2 x", "b 1 y", "a 1 z")));

    assertThat(run(ExitCode.OK, "import", "-")).contains("times fall", "1 (line 3)");

    assertThat(minutes("conversations", "a")).containsExactly(2L, 2L);
  }

  @Test
  void aMistakeInAnUnsortedFileStopsTheImportBeforeAnyWrite() throws Exception {
    Path file = Path.of(log("a 2 two", "a 1 one"));
    Files.writeString(file, Files.readString(file) + "{broken\n");

    assertThat(run(ExitCode.DATA, "import", file.toString())).contains("line 3: not JSON");
    assertThat(texts("conversations", "a")).isEmpty();
    assertThat(run(ExitCode.OK, "import", file.toString(), "--skip-bad", "1"))
        .contains("skipped line 3", "Left out: malformed records (1).");
    assertThat(texts("conversations", "a")).containsExactly("one", "two");
  }

  @Test
  void whatATtlWouldDropIsAnnouncedAndNeverWritten() throws Exception {
    run(ExitCode.OK, "store", "create", "conversations", "--id", "name", "--ttl", "30d");
    String[] lines = {
      "gone 1 x",
      "a " + daysAgo(40) + " old",
      "a " + daysAgo(9) + " kept",
      "a " + daysAgo(1) + " new"
    };
    String warning = "store conversations drops 2 of 4";

    assertThat(run(ExitCode.OK, "import", log(lines), "--dry-run")).contains(warning);
    assertThat(run(ExitCode.OK, "import", log(lines), "-o", "json"))
        .containsSubsequence(warning, "\"expired_messages\":2,");
    passTheDedupWindow();
    run(ExitCode.OK, "import", log(lines));

    assertThat(texts("conversations", "a")).containsExactly("kept", "new");
    assertThat(client.head(TimelineKey.of("conversations", "a")).lastSequenceId()).isEqualTo(2);
    assertThat(run(ExitCode.OK, "meta", "list", "conversations")).doesNotContain("gone");
  }

  @Test
  void theTimeOfTheImportKeepsWhatATtlDroppedAndWritesItOnce() throws Exception {
    run(ExitCode.OK, "store", "create", "conversations", "--id", "name", "--ttl", "30d");
    String[] lines = {"a 1 one", "a 2 ok", "a 2 ok"};
    String log = log(lines);
    assertThat(run(ExitCode.OK, "import", log))
        .containsSubsequence("add --import-time", "older than the TTL (3). With --import-time");

    assertThat(run(ExitCode.OK, "import", log, "--import-time", "--dry-run")).doesNotContain("TTL");
    assertThat(run(ExitCode.OK, "import", log, "--import-time", "-o", "json"))
        .contains("\"new_messages\":3,", "\"own_times\":false,", "\"expired_messages\":0,");
    passTheDedupWindow();
    assertThat(run(ExitCode.OK, "import", log, "--import-time")).contains("Nothing to do");
    assertThat(run(ExitCode.OK, "import", log(lines), "--import-time")).contains("Nothing new");
    assertThat(run(ExitCode.OK, "import", log(lines))).contains("Nothing new");

    assertThat(texts("conversations", "a")).containsExactly("one", "ok", "ok");
  }

  @Test
  void aMessageFromTheFutureIsWrittenOnce() throws Exception {
    String line = "a " + daysAgo(-100) + " early";
    assertThat(run(ExitCode.OK, "import", log(line))).contains("dated in the future: 1 (line 1)");
    passTheDedupWindow();

    run(ExitCode.OK, "import", log(line));

    assertThat(minutes("conversations", "a")).singleElement().matches(at -> at <= daysAgo(0));
  }

  @Test
  void aDryRunMeetsAMessageThatTheNodeWouldRefuse() throws Exception {
    List<String> lines = new ArrayList<>(Collections.nCopies(11, "a 1 small"));
    lines.add("a 2 " + "x".repeat(client.access().caller().messageBytesMax()));
    String file = log(lines.toArray(String[]::new));

    assertThat(run(ExitCode.DATA, "import", file, "--dry-run"))
        .contains("line 12", "limits.message_bytes_max");
    assertThat(run(ExitCode.OK, "import", file, "--dry-run", "--skip-bad", "1"))
        .contains("skipped line 12", "read 11 messages", "malformed records (1)");
  }

  @Test
  void aDryRunShowsTheFirstRowsAndLeavesNothingBehind() throws Exception {
    String file = log("a 2 two", "b 1 one");

    assertThat(run(ExitCode.OK, "import", file, "--dry-run"))
        .containsSubsequence("CONVERSATION", "one", "two", "2 messages of 2 conversations");

    assertThat(run(ExitCode.OK, "store", "list")).doesNotContain("conversations");
    assertThat(Path.of(file + ".tideline-checkpoint")).doesNotExist();
  }

  @Test
  void aTableWithTwoReadingsWaitsForItsDialect() throws Exception {
    Path table =
        Files.writeString(directory.resolve("rows"), "a\tana\t2024-04-03 10:00Z\t\"up\\nwind\"\n");
    String command = "import " + table + " --header room,sender,time,text";

    assertThat(run(ExitCode.USAGE, command.split(" "))).contains("line 1", "--dialect mysql-batch");
    run(ExitCode.OK, (command + " --dialect mysql-batch").split(" "));

    assertThat(texts("conversations", "a")).containsExactly("\"up\nwind\"");
  }

  @Test
  void aTimeFormatIsKeptForTheNextRunAndCannotChange() throws Exception {
    Path table =
        Files.writeString(directory.resolve("rows"), "room,from,time,text\na,ana,2024_04_03,hi\n");
    String command = "import " + table + " --time-zone UTC";

    assertThat(run(ExitCode.DATA, command.split(" "))).contains("line 2", "--time-format");
    run(ExitCode.OK, (command + " --time-format yyyy_MM_dd").split(" "));
    assertThat(run(ExitCode.OK, command.split(" "))).contains("Nothing to do");
    assertThat(run(ExitCode.DATA, (command + " --time-format yyyy_dd_MM").split(" ")))
        .contains("written a second time");
    assertThat(client.head(TimelineKey.of("conversations", "a")).lastAppendTime())
        .isEqualTo("2024-04-03T00:00:00Z");
  }

  @Test
  void anExportIsSortedAndItsSummaryCountsWhatIsLeftOut() throws Exception {
    String table =
        """
        room,author,created,body,gone
        a,ana,03/04/2024 10:00,second,false
        a,bob,03/04/2024 09:00,first,false
        a,bob,03/04/2024 09:30,regretted,true
        """;
    String command =
        "import %s --column conversation=room --column sender=author --column time=created"
                .formatted(Files.writeString(directory.resolve("rows.csv"), table))
            + " --column text=body --column deleted=gone --time-zone UTC";

    assertThat(run(ExitCode.USAGE, command.split(" "))).contains("--date-order");
    assertThat(run(ExitCode.OK, (command + " --date-order dmy").split(" ")))
        .contains("Wrote 2 messages", "Left out: deleted messages (1).");
    assertThat(run(ExitCode.OK, command.split(" "))).contains("Nothing to do");
    assertThat(run(ExitCode.DATA, (command + " --date-order mdy").split(" ")))
        .contains("written a second time");

    assertThat(texts("conversations", "a")).containsExactly("first", "second");
    assertThat(client.head(TimelineKey.of("conversations", "a")).lastAppendTime())
        .isEqualTo("2024-04-03T10:00:00Z");
  }

  @Test
  void messagesWithoutTimesAreRecognisedAgainAndNotTakenForExpired() throws Exception {
    run(ExitCode.OK, "store", "create", "conversations", "--id", "name", "--ttl", "30d");
    String turn = "{\"role\":\"user\",\"content\":\"%s\"}";
    String begun = turn.formatted("go on") + "," + turn.formatted("go on");
    for (String turns : List.of(begun, begun + "," + turn.formatted("stop"))) {
      input =
          new ByteArrayInputStream(
              ("{\"messages\":[" + turns + "]}").getBytes(StandardCharsets.UTF_8));
      assertThat(run(ExitCode.OK, "import", "-", "--format", "openai")).doesNotContain("warning");
      passTheDedupWindow();
    }

    assertThat(texts("conversations", "stdin:1:1283a39a"))
        .containsExactly("go on", "go on", "stop");
    assertThat(
            client
                .get(TimelineKey.of("conversations", "stdin:1:1283a39a"), 1)
                .orElseThrow()
                .message()
                .fields())
        .doesNotContainKey("ts_ms");
  }

  /** As a minute for {@link #log}. */
  private long daysAgo(int days) {
    return (clock.millis() - Duration.ofDays(days).toMillis() - START_MILLIS) / 60_000;
  }

  private List<Long> minutes(String store, String name) {
    List<Long> minutes = new ArrayList<>();
    for (var entry : client.scan(ScanSpec.of(TimelineKey.of(store, name)))) {
      minutes.add((entry.appendTime().toEpochMilli() - START_MILLIS) / 60_000);
    }
    return minutes;
  }

  /** A new file. Each line is a conversation, a minute and a word of the sender ana. */
  private String log(String... lines) throws IOException {
    List<String> json = new ArrayList<>();
    for (String line : lines) {
      String[] parts = line.split(" ", -1);
      json.add(
          "{\"conversation\":\"%s\",\"sender\":\"ana\",\"ts_ms\":%s,\"text\":\"%s\"}"
              .formatted(parts[0], START_MILLIS + 60_000 * Long.parseLong(parts[1]), parts[2]));
    }
    return Files.write(directory.resolve(++logs + ".jsonl"), json).toString();
  }

  private List<String> texts(String store, String name) {
    List<String> texts = new ArrayList<>();
    for (var entry : client.scan(ScanSpec.of(TimelineKey.of(store, name)))) {
      if (entry.kind() == EntryKind.MESSAGE && !entry.recalled()) {
        texts.add(entry.message().getString("text").orElseThrow());
      }
    }
    return texts;
  }

  /** Runs a command by the node's clock; returns both its outputs. */
  private String run(int exitCode, String... arguments) {
    StringWriter printed = new StringWriter();
    ToolContext context =
        new ToolContext(
            input,
            OutputStream.nullOutputStream(),
            new PrintWriter(printed, true),
            new PrintWriter(printed, true),
            false,
            100,
            Map.of(),
            clock,
            System::nanoTime);
    String[] all =
        Stream.concat(
                Stream.of(arguments),
                Stream.of("--endpoint", server.info().address().grpcAddress()))
            .toArray(String[]::new);
    int actual = Main.execute(context, all);
    assertThat(actual).as("%s: %s", List.of(arguments), printed).isEqualTo(exitCode);
    return printed.toString();
  }
}
