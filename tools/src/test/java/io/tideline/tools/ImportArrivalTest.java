package io.tideline.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.ConversationChange;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MetaUpdate;
import io.tideline.client.Reaction;
import io.tideline.client.ReactionSpec;
import io.tideline.client.RosterMember;
import io.tideline.client.RosterSpec;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TidelineServer;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolContext;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What source ids decide in an import, and what a messenger makes of imported conversations. */
@Tag("slow")
class ImportArrivalTest {
  private static final long START_MILLIS = 1_709_209_800_000L;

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
                    "memory.off_heap_bytes=134217728"),
            InstantSource.system());
    client = TidelineClient.connect(server.info().address().grpcAddress());
  }

  @AfterAll
  static void stop() {
    client.close();
    server.stop();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "an edit, 1 ana nine 1, 1 ana ten 1, nine, 1",
    "a new name, 1 ana hi 1, 1 anna hi 1, hi, 1",
    "another id, 1 ana ok 1, 1 ana ok 2, ok ok, 0",
    "another source, 1 ana hi 1;2 ana x 2, 2 bo y 2;3 ana hi 1, hi x y hi, 0",
    "one id twice, 1 ana a 1, 1 ana b 1;1 ana a 1;1 ana c 1, a b c, 0",
    "ids come, 1 ana ok, 1 ana ok 1;1 ana ok 2, ok ok, 0",
    "ids go, 1 ana ok 1, 1 ana ok;1 ana ok, ok ok, 0",
    "more lines, 1 ana a, 1 ana a/b, a, 1",
    "more lines after a blank, 1 ana a, 1 ana a\t/b, a, 1",
    "more lines beside the original, 1 ana a, 1 ana a/b;1 ana a, a a/b, 0",
    "other escapes, 1 ana a\\nb, 1 ana \"a\"/b, a\\nb, 1",
  })
  void aSecondExportAddsWhatIsAnotherMessage(
      String name, String first, String second, String stored, int changed) throws Exception {
    assertThat(run(ExitCode.OK, log(name, first))).contains("--messenger PREFIX");
    for (int round = 0; round < 2; round++) {
      String summary = run(ExitCode.OK, log(name, second));

      assertThat(String.join(" ", texts("conversations", name))).isEqualTo(stored);
      assertThat(summary.contains("changes to stored messages (1)")).isEqualTo(changed == 1);
    }
  }

  @Test
  void aTurnThatWasStoredWithoutItsTextIsNotDoubled() throws Exception {
    run(ExitCode.OK, log("any", "1 ana hi"));
    String parts = "[{\"type\":\"text\",\"value\":\"Knot?\"}]";
    client.append(
        TimelineKey.of("conversations", "parts"),
        Message.builder().put("sender", "user").put("text", "").put("parts", parts).build());
    String export =
        """
        {"id":"parts","note":"a b","messages":[{"role":"user","content":%s},{"role":"assistant","content":%s}]}
        """
            .formatted(parts, parts.replace("Knot?", "Bowline"));
    for (String file : List.of("parts-1.jsonl", "parts-2.jsonl")) {
      assertThat(run(ExitCode.OK, Files.writeString(directory.resolve(file), export)))
          .contains("Fields not stored: note (1).");
      assertThat(texts("conversations", "parts")).containsExactly("", "Bowline");
    }
  }

  @Test
  void aChangedTextIsAppendedOnRequest() throws Exception {
    run(ExitCode.OK, log("copies", "1 eve ok 1"));
    run(ExitCode.OK, log("copies", "1 eve ok 2"));
    run(ExitCode.OK, log("copies", "1 eve ok;1 eve fine 2"));
    assertThat(texts("conversations", "copies")).containsExactly("ok", "ok");

    run(ExitCode.OK, log("copies", "1 eve fine 2"), "--restore");
    assertThat(texts("conversations", "copies")).containsExactly("ok", "ok", "fine");
  }

  @Test
  @Tag("long")
  void aLineBeforeTheCheckpointKeepsTheEntryOfItsOtherVersion() throws Exception {
    run(ExitCode.OK, log("grown", "1 ana ok"));
    Path log = log("grown", "1 ana ok 1");
    run(ExitCode.OK, log);
    Files.write(log, Files.readAllBytes(log("grown", "1 ana ok 2")), StandardOpenOption.APPEND);
    run(ExitCode.OK, log);

    assertThat(texts("conversations", "grown")).containsExactly("ok", "ok");
  }

  @Test
  @Tag("long")
  void theMessengerWorksAfterAnImportThatHadStopped() throws Exception {
    Path log = log("deck", "1 ana sail;2 bo rope");
    Files.writeString(log, "broken\n", StandardOpenOption.APPEND);
    run(ExitCode.DATA, log, "--messenger", "made");
    run(ExitCode.OK, log, "--messenger", "made", "--skip-bad", "1");
    Messenger chat = client.messenger("made");

    assertThat(chat.members("deck")).containsExactly("ana", "bo");
    assertThat(unread(chat, "ana")).containsExactly(0L);
    assertThat(chat.history("bo", "deck").entries()).hasSize(2);
    assertThat(chat.search("bo", "sail").hits()).hasSize(1);
    chat.send("deck", "ana", Message.of("text", "live"));
    assertThat(synced(chat, "bo")).containsExactly(3L);
    assertThat(unread(chat, "bo")).containsExactly(1L);
  }

  @Test
  void laterImportsRespectWhatUsersHaveDone() throws Exception {
    Messenger chat = client.messenger("im").createStores();
    chat.join("deck", "early");
    String[] stores = {"--conversations", "im_conversations"};
    String first = "1 ana a;2 bo b;3 cy c";
    run(ExitCode.OK, log("deck", first), stores);
    assertThat(unread(chat, "early")).containsExactly(0L);
    chat.leave("deck", "cy");
    chat.send("deck", "ana", Message.of("text", "live"));
    client.cursors().set(chat.conversation("deck"), "early", 2);

    run(ExitCode.OK, log("deck", first), stores);
    assertThat(unread(chat, "early")).containsExactly(2L);
    assertThat(unread(chat, "bo")).containsExactly(1L);

    String later = first + ";4 cy d;5 di e;6 " + "x".repeat(129) + " f";
    assertThat(run(ExitCode.OK, log("deck", later), stores))
        .contains("as read: 1.", "stay out: 1.", "unread messages: 2.", "more than 128 bytes");
    assertThat(chat.members("deck")).containsExactly("ana", "bo", "di", "early");
    assertThat(unread(chat, "ana")).containsExactly(0L);
    assertThat(unread(chat, "di")).containsExactly(0L);
    assertThat(unread(chat, "bo")).containsExactly(4L);
    assertThat(synced(chat, "bo")).containsExactly(4L, 5L, 6L, 7L);
    assertThat(synced(chat, "early")).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L);
  }

  @Test
  @Tag("long")
  void aStoreThatWasImportedWithoutMembersIsTakenOverAndAnErasedUserStaysOut() throws Exception {
    Path log = log("deck", "1 ana a;2 bo b");
    assertThat(run(ExitCode.OK, log, "--conversations", "old_conversations"))
        .contains("members and read marks are left out");
    run(ExitCode.OK, log, "--messenger", "old");
    Messenger chat = client.messenger("old");
    assertThat(unread(chat, "ana")).containsExactly(0L);
    assertThat(chat.members("deck")).containsExactly("ana", "bo");

    chat.eraseUser("bo", false);
    run(ExitCode.OK, log("deck", "1 ana a;2 bo b;3 ana c"), "--messenger", "old");

    assertThat(chat.members("deck")).containsExactly("ana");
    assertThat(texts(chat.store(), "deck")).containsExactly("a", "b", "c");
  }

  @Test
  void onlyListedMembersJoinAlsoWhereNobodyHasWritten() throws Exception {
    Path slack = Files.createDirectories(directory.resolve("slack/hold")).getParent();
    Files.writeString(
        slack.resolve("users.json"),
        """
        [{"id":"U1","name":"gil"},{"id":"U2","name":"hal"}]\
        """);
    Files.writeString(
        slack.resolve("hold/2024-03-20.json"),
        """
        [{"type":"message","user":"U1","ts":"1710928800.000100","text":"dry"}]\
        """);
    Files.writeString(
        slack.resolve("channels.json"),
        """
        [{"id":"C1","name":"hold","members":["U2"]},{"id":"C2","name":"mast","members":["U1"]}]\
        """);
    Files.writeString(
        Files.createDirectory(slack.resolve("mast")).resolve("2024-03-20.json"), "[]");
    run(ExitCode.OK, slack, "--messenger", "im");
    Messenger chat = client.messenger("im");

    assertThat(chat.members("hold")).containsExactly("hal");
    assertThat(chat.members("mast")).containsExactly("gil");
    assertThat(chat.history("hal", "hold").entries()).hasSize(1);
    assertThat(unread(chat, "hal")).containsExactly(0L);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({"emptied, [], ''", "unlisted, null, U1 kai"})
  void sendersJoinOnlyWhereNoImportHadAList(String name, String list, String members)
      throws Exception {
    Path slack = Files.createDirectories(directory.resolve(name).resolve(name)).getParent();
    Files.writeString(
        slack.resolve("channels.json"),
        """
        [{"id":"C1","name":"%s","members":%s}]
        """
            .formatted(name, list));
    Files.writeString(
        slack.resolve(name + "/2024-01-20.json"),
        """
        [{"type":"message","user":"U1","ts":"1705744800.000100","text":"dry"}]
        """);
    run(ExitCode.OK, slack, "--messenger", "im");
    run(ExitCode.OK, slack, "--messenger", "im");
    run(ExitCode.OK, log(name, "1 kai wet"), "--messenger", "im");
    Messenger chat = client.messenger("im");

    assertThat(String.join(" ", chat.members(name))).isEqualTo(members);
    assertThat(texts(chat.store(), name)).containsExactly("dry", "wet");
  }

  @Test
  void theUsersOfMattermostMakeUpTheLists() throws Exception {
    String export =
        """
        {"type":"version","version":1}
        {"type":"user","user":{"username":"lu","teams":[{"name":"t","channels":[{"name":"a"}]}]}}
        {"type":"post","post":{"team":"t","channel":"a","user":"ned","message":"x","create_at":1710928800000}}
        {"type":"post","post":{"team":"t","channel":"b","user":"ned","message":"y","create_at":1710928801000}}
        {"type":"user","user":{"username":"mo","teams":[{"name":"t","channels":[{"name":"a"}]}]}}
        """;
    run(
        ExitCode.OK,
        Files.writeString(directory.resolve("bulk.jsonl"), export),
        "--messenger",
        "im");
    Messenger chat = client.messenger("im");

    assertThat(chat.members("t/a")).containsExactly("lu", "mo");
    assertThat(chat.members("t/b")).isEmpty();
    assertThat(texts(chat.store(), "t/b")).containsExactly("y");
  }

  @Test
  @Tag("long")
  void theTerminalWorksWithImportedNames() throws Exception {
    Path chat =
        Files.writeString(
            directory.resolve("WhatsApp Chat with Night watch.txt"),
            "23/04/2021, 18:02 - Zoë Lind: charts\n24/04/2021, 07:15 - Bo: coffee\n");
    run(ExitCode.OK, chat, "--messenger", "im", "--time-zone", "UTC");
    String typed = "/open Night watch\n/history\nahoy\n/add kim\n/who\n/leave\n";

    assertThat(execute(ExitCode.OK, typed, List.of("im", "--user", "Zoë Lind")))
        .contains("#1 Zoë Lind: charts", "#3 Zoë Lind: ahoy", "Bo, Zoë Lind, kim", "You left")
        .doesNotContain("unread", "! ");
  }

  @Test
  void eventsDecideWhoIsAMemberAndApplyOnce() throws Exception {
    String first = "01 - Al added Ben, Col and Dot;02 - Ben: b;02 - Al removed Ben;02 - Al: a";
    importChat("Crew", first);
    Messenger chat = client.messenger("im");
    assertThat(chat.members("Crew")).containsExactly("Al", "Col", "Dot");
    assertThat(unread(chat, "Col")).containsExactly(0L);
    assertThatThrownBy(() -> chat.history("Ben", "Crew"))
        .isInstanceOfSatisfying(
            TidelineException.class,
            refused -> assertThat(refused.code()).isEqualTo(ErrorCode.NOT_A_MEMBER));

    String second = first + ";02 - Dot left;04 - Al: secret";
    assertThat(importChat("Crew", second))
        .contains("as in the export: 1.")
        .doesNotContain("warning");
    assertThat(chat.history("Dot", "Crew").entries())
        .extracting(Entry::sequenceId)
        .containsExactlyInAnyOrder(1L, 2L);

    assertThat(importChat("Crew", "00 - Ben: older")).contains("senders who did not join");
    assertThat(chat.members("Crew")).containsExactly("Al", "Col");

    chat.join("Crew", "Dot");
    importChat("Crew", second + ";05 - Al added Ben");
    assertThat(chat.members("Crew")).containsExactly("Al", "Ben", "Col", "Dot");
  }

  @Test
  void aUserWhoMutedAsAStrangerHasNotLeft() throws Exception {
    importChat("Quiet", "01 - Gus: g");
    TimelineKey record = TimelineKey.of("im_memberships", "Hal", "Quiet");
    client.meta().put(record, Message.builder().put("muted", true).build());
    assertThat(execute(ExitCode.OK, "/list\n", List.of("im", "--user", "Hal")))
        .doesNotContain("Quiet", "! ");

    assertThat(importChat("Quiet", "01 - Gus: g;02 - Hal: h")).doesNotContain("have left");
    assertThat(client.messenger("im").members("Quiet")).containsExactly("Gus", "Hal");
    assertThat(client.meta().get(record).orElseThrow().fields().fields()).containsKey("muted");
  }

  @Test
  void aMemberWhoAlreadyHasTooMuchIsRemovedAndLosesIt() throws Exception {
    importChat("Late", "01 - Eli: e;03 - Flo: f");

    assertThat(importChat("Late", "01 - Eli: e;02 - Flo removed Eli;03 - Flo: f"))
        .contains("as in the export: 1.");
    assertThat(read(client.messenger("im"), "Eli", "Late")).isEqualTo("e");
    assertThat(client.messenger("im").members("Late")).containsExactly("Flo");
  }

  @ParameterizedTest
  @CsvSource({"fresh, false", "taken, true"})
  void threadsAndReactionsBecomeTheMessengers(String prefix, boolean wasPlain) throws Exception {
    Path day = directory.resolve(prefix + ".json");
    String records =
        """
    {"type":"message","user":"ivy","ts":"1710928801.1","text":"root","reactions":[{"name":"+1","count":3,"users":["ivy","jon"]}]}
    {"type":"message","user":"jon","ts":"1710928802.1","text":"reply","thread_ts":"1710928801.1"}
    {"type":"message","user":"jon","ts":"1710928803.1","text":"orphan","thread_ts":"1.1"}
    {"type":"message","user":"jon","ts":"1710928804.1","text":"","subtype":"channel_leave"}
    {"type":"message","user":"kit","ts":"1710928805.1","text":"","subtype":"channel_join"}
    """;
    Files.writeString(day, records);
    Messenger chat = client.messenger(prefix);
    if (wasPlain) {
      run(ExitCode.OK, day, "--conversation", "c", "--conversations", chat.store());
      assertThat(entries(chat).get(1).message().getString("thread")).contains("1710928801.1");
    }
    String[] options = {"--conversation", "c", "--messenger", prefix};
    run(ExitCode.OK, day, options);

    List<Entry> stored = entries(chat);
    assertThat(chat.members("c")).containsExactly("ivy", "kit");
    assertThat(stored).hasSize(3).allMatch(entry -> (entry.revision() > 0) == wasPlain);
    assertThat(reacting(chat, "c", 1)).containsExactlyInAnyOrder("ivy", "jon");
    assertThat(stored.get(0).message().getLong("replies")).hasValue(1);
    assertThat(stored.get(1).message().getLong("thread")).hasValue(1);
    assertThat(stored.get(2).message().fields())
        .containsKey("source_thread")
        .doesNotContainKey("thread");
    run(ExitCode.OK, day, options);
    assertThat(entries(chat)).isEqualTo(stored);

    chat.removeReaction("c", 1, "jon", "+1");
    Files.writeString(day, records + records.lines().toList().get(1).replace("802.1", "809.1"));
    assertThat(run(ExitCode.OK, day, options)).contains("threads and reactions: 2.");
    stored = entries(chat);
    assertThat(stored).hasSize(4);
    assertThat(reacting(chat, "c", 1)).containsExactly("ivy");
    assertThat(stored.get(0).message().getLong("replies")).hasValue(2);
    assertThat(stored.get(3).message().getLong("thread")).hasValue(1);
  }

  @Test
  void reactionsBecomeRecordsOnceAndStayTakenBack() throws Exception {
    Path day =
        Files.writeString(
            directory.resolve("records.json"),
            """
    {"type":"message","user":"ivy","ts":"1710928801.1","text":"root","reactions":[{"name":"+1","count":3,"users":["ivy","jon"]}]}
    """);
    assertThat(run(ExitCode.USAGE, day, "--conversation", "c", "--reactions", "records"))
        .contains("--messenger");
    assertThat(run(ExitCode.USAGE, day, "--messenger", "records", "--reactions", "sets"))
        .contains("--reactions must be records");
    assertThat(run(ExitCode.OK, day, "--conversation", "c", "--messenger", "records"))
        .contains("as records: 2.");
    String[] options = {"--conversation", "c", "--messenger", "records", "--reactions", "records"};
    Messenger chat = client.messenger("records");
    assertThat(chat.reactions("c", ReactionSpec.to(1)).reactions())
        .extracting(Reaction::user)
        .containsExactlyInAnyOrder("ivy", "jon");
    assertThat(chat.members("c")).containsExactly("ivy");

    chat.removeReaction("c", 1, "jon", "+1");
    assertThat(run(ExitCode.OK, day, options)).doesNotContain("as records");
    run(ExitCode.OK, day, "--conversation", "c", "--messenger", "records");
    assertThat(chat.reactions("c", ReactionSpec.to(1)).reactions())
        .extracting(Reaction::user)
        .containsExactly("ivy");
    assertThat(entries(chat).getFirst().message().fields()).doesNotContainKey("reaction:+1");
  }

  @Test
  void reactionsBecomeRecordsInWhateverOrderTheFilesComeAndWithoutTheOptionAgain()
      throws Exception {
    List<Path> days = new ArrayList<>();
    for (int day = 0; day < 3; day++) {
      String record =
          """
          {"type":"message","user":"ivy","ts":"171092880%d.1","text":"hi","reactions":[{"name":"+1","count":1,"users":["jon"]}]}
          """;
      days.add(
          Files.writeString(directory.resolve("order" + day + ".json"), record.formatted(day)));
    }
    Messenger chat = client.messenger("order");
    for (Path day : days.subList(0, 2)) {
      run(ExitCode.OK, day, "--conversation", "c", "--conversations", chat.store());
    }
    for (Path day : days.subList(0, 2).reversed()) {
      run(
          ExitCode.OK,
          day,
          "--conversation",
          "c",
          "--messenger",
          "order",
          "--reactions",
          "records");
    }
    run(ExitCode.OK, days.getLast(), "--conversation", "c", "--messenger", "order");

    assertThat(entries(chat))
        .hasSize(3)
        .allSatisfy(
            entry -> {
              assertThat(entry.message().fields()).doesNotContainKey("reaction:+1");
              assertThat(chat.reactions("c", ReactionSpec.to(entry.sequenceId())).reactions())
                  .hasSize(1);
            });
  }

  @Test
  void eachPairOfATableOfDirectMessagesGetsAConversation() throws Exception {
    Path table =
        Files.writeString(
            directory.resolve("direct.csv"),
            """
            sender_id,receiver_id,created_at,body
            ana,bo,2024-03-04T09:00Z,one
            cy,bo,2024-03-04T09:01Z,secret
            bo,ana,2024-03-04T09:02Z,two
            a:b,c,2024-03-04T09:03Z,left
            a,b:c,2024-03-04T09:04Z,right
            """);
    run(ExitCode.OK, table, "--messenger", "pairs");

    Messenger chat = client.messenger("pairs");
    assertThat(texts(chat.store(), "direct:ana:bo")).containsExactly("one", "two");
    assertThat(texts(chat.store(), "direct:a%3Ab:c")).containsExactly("left");
    assertThat(chat.members("direct:bo:cy")).containsExactly("bo", "cy");

    Files.writeString(table, "room,chat,sender,to,time,body\na,b,dee,bo,2024-03-04T09:00Z,hi\n");
    assertThat(run(ExitCode.USAGE, table, "--messenger", "pairs"))
        .contains("--column conversation=NAME");
    Files.writeString(table, "sender_id,peer,created_at,body\ndee,bo,2024-03-04T09:00Z,hi\n");
    assertThat(run(ExitCode.USAGE, table, "--messenger", "pairs"))
        .contains("--column receiver=NAME");
    run(ExitCode.OK, table, "--messenger", "pairs", "--column", "receiver=peer");
    assertThat(chat.members("direct:bo:dee")).containsExactly("bo", "dee");
  }

  @Test
  void theTitleNamesTheConversationUntilTheApplicationRenamesIt() throws Exception {
    Path export =
        Files.writeString(
            directory.resolve("discord.json"),
            """
    {"guild":{"id":"1"},"channel":{"id":"77","name":"Galley"},"messages":[
    {"id":"5","type":"Default","timestamp":"2024-03-20T10:00:00Z","content":"soup","author":{"name":"max"},
    "reactions":[{"emoji":{"name":"yum"},"count":2,"users":[{"name":"Nia Berg"},{"name":"max"}]}]}]}
    """);
    run(ExitCode.OK, export, "--messenger", "im");
    Messenger chat = client.messenger("im");
    TimelineKey galley = chat.conversation("77");
    assertThat(client.meta().get(galley).orElseThrow().fields().getString("name"))
        .contains("Galley");
    assertThat(reacting(chat, "77", 1)).containsExactlyInAnyOrder("Nia Berg", "max");

    client.meta().update(galley, MetaUpdate.builder().set("name", "Kitchen").build());
    run(ExitCode.OK, export, "--messenger", "im");
    assertThat(client.meta().get(galley).orElseThrow().fields().getString("name"))
        .contains("Kitchen");
  }

  @Test
  void aTableThatWasReadWithTheYearLastIsNotDoubled() throws Exception {
    Path table =
        Files.writeString(
            directory.resolve("year.csv"), "room,sender,time,text\nyear,oz,24.03.17 09:00Z,hi\n");
    run(ExitCode.OK, table);

    assertThat(run(ExitCode.DATA, table, "--date-order", "ymd")).contains("a second time");
    assertThat(texts("conversations", "year")).containsExactly("hi");
  }

  @Test
  void whoWasAddedToAWhatsAppChatGetsOnlyTheMessagesOfTheirTime() throws Exception {
    importChat(
        "Times",
        "01 - Ida: a;02 - Ida added Jo;03 - Ida: b;04 - Jo left;05 - Ida: c;06 - Ida added Jo;07 - Jo: d");

    Messenger chat = client.messenger("im");
    assertThat(read(chat, "Ida", "Times")).isEqualTo("a b c d");
    assertThat(read(chat, "Jo", "Times")).isEqualTo("b d");
    assertThat(unread(chat, "Jo")).containsExactly(0L);
  }

  @Test
  void importsAfterOneWithReactionsKeepTheirTimesOrSaySo() throws Exception {
    Messenger chat = client.messenger("timed");
    String record =
        """
        {"type":"message","user":"ivy","ts":"171092880%d.0","text":"hi","reactions":[{"name":"+1","count":1,"users":["jon"]}]}
        """;
    Path day = directory.resolve("timed.json");
    String[] options = {"--conversation", "c", "--messenger", "timed"};
    for (int second = 0; second < 3; second++) {
      assertThat(run(ExitCode.OK, Files.writeString(day, record.formatted(second)), options))
          .doesNotContain("warning");
      assertThat(reacting(chat, "c", second + 1)).containsExactly("jon");
    }
    assertThat(entries(chat))
        .map(entry -> entry.appendTime().getEpochSecond())
        .containsExactly(1710928800L, 1710928801L, 1710928802L);

    chat.addReaction("c", 1, "ivy", "+1");
    assertThat(run(ExitCode.OK, Files.writeString(day, record.formatted(3)), options))
        .contains("times fall");
  }

  @Test
  void messagesWithoutTheirOwnTimesThatABanRefusesAreLeftOut() throws Exception {
    Messenger chat = client.messenger("target").createStores();
    chat.change("door", ConversationChange.builder().ban("eve").build());
    Path log = log("door", "1 ana a;2 eve e;3 bo b");

    assertThat(run(ExitCode.OK, log, "--messenger", "target", "--import-time"))
        .contains("refuse their senders: 1.");

    assertThat(read(chat, "ana", "door")).isEqualTo("a b");
  }

  @Test
  void theBanOfAnErasedUserOutlastsAnExportAndItsImport() throws Exception {
    Messenger source = client.messenger("source").createStores();
    source.change("wall", ConversationChange.builder().join("ana").ban("mal").build());
    say(source, "wall", "ana", 1, "hi");
    source.eraseUser("mal", false);
    Path log = export(source, "wall");

    run(ExitCode.OK, log, "--messenger", "target");

    assertThat(log).content().doesNotContain("\"mal\"");
    assertThatThrownBy(() -> client.messenger("target").join("wall", "mal"))
        .hasMessageContaining("banned");
  }

  @Test
  void aSenderWhoIsBannedHereStaysOutAndTheOthersJoin() throws Exception {
    Messenger chat = client.messenger("target").createStores();
    chat.change("gate", ConversationChange.builder().ban("eve").build());

    run(ExitCode.OK, log("gate", "1 ana a;2 eve e;3 bo b"), "--messenger", "target");

    assertThat(chat.members("gate")).containsExactly("ana", "bo");
  }

  @Test
  void theExportOfAMessengerGivesNobodyMoreThanTheyHad() throws Exception {
    Messenger source = client.messenger("source").createStores();
    source.join("team", "ana", "eve", "gil", "hal");
    say(source, "team", "eve", 1, "early");
    source.leave("team", "gil");
    say(source, "team", "ana", 2, "gap");
    source.join("team", "gil", "late");
    source.change("team", ConversationChange.builder().ban("eve", "never").build());
    source.hide("team", "hal", say(source, "team", "late", 3, "hidden"));
    source.join("team", "mute");
    source.change(
        "team",
        ConversationChange.builder()
            .share("ana", Message.of("role", "admin"))
            .meta(Message.of("name", "The team"))
            .build());
    say(source, "team", "ana", 4, "last");
    source.setTimer("team", Duration.ofDays(1));
    say(source, "team", "ana", 5, "disappears");
    Path log = export(source, "team");
    Messenger target = client.messenger("target");

    List<String> cut = Files.readAllLines(log).subList(0, 4);
    run(ExitCode.OK, Files.write(directory.resolve("cut.jsonl"), cut), "--messenger", "target");
    assertThat(target.members("team")).isEmpty();
    assertThat(run(ExitCode.OK, log, "--messenger", "target"))
        .contains("disappearing messages (1)", "banned, as in the export: 2.")
        .doesNotContain("warning");

    assertThat(target.members("team")).containsExactly("ana", "gil", "hal", "late", "mute");
    assertThat(read(target, "ana", "team")).isEqualTo("early gap hidden last");
    assertThat(read(target, "gil", "team")).isEqualTo("early hidden last");
    assertThat(read(target, "hal", "team")).isEqualTo("early gap last");
    assertThat(read(target, "late", "team")).isEqualTo("hidden last");
    assertThat(read(target, "mute", "team")).isEqualTo("last");
    assertThat(unread(target, "late")).containsExactly(0L);
    assertThat(target.search("late", "early").hits()).isEmpty();
    assertThatThrownBy(() -> target.history("eve", "team")).hasMessageContaining("member");
    assertThat(target.roster("team", RosterSpec.banned()))
        .map(RosterMember::user)
        .containsExactly("eve", "never");
    assertThat(target.roster("team").iterator().next().shared())
        .isEqualTo(Message.of("role", "admin"));
    assertThat(target.describe("team").timer()).contains(Duration.ofDays(1));
    assertThat(
            client.meta().get(target.conversation("team")).orElseThrow().fields().getString("name"))
        .contains("The team");
  }

  @ParameterizedTest
  @CsvSource({"file, false", "pipe, true"})
  void aLaterExportOfAMessengerRemovesAndAnOlderOneUndoesNothing(String name, boolean isPiped)
      throws Exception {
    Messenger source = client.messenger("source").createStores();
    source.join(name, "ana", "eve");
    source.change(
        name, ConversationChange.builder().share("ana", Message.of("role", "admin")).build());
    say(source, name, "eve", 1, "before");
    Path first = export(source, name);
    run(ExitCode.OK, first, "--messenger", "target");
    source.leave(name, "eve");
    source.change(
        name,
        ConversationChange.builder()
            .share("ana", MetaUpdate.builder().remove("role").build())
            .build());
    say(source, name, "ana", 2, "after");
    Path second = export(source, name);

    execute(
        ExitCode.OK,
        isPiped ? Files.readString(second) : "",
        List.of("import", isPiped ? "-" : second.toString(), "--messenger", "target"));
    run(ExitCode.OK, first, "--messenger", "target");

    Messenger target = client.messenger("target");
    assertThat(target.roster(name))
        .map(member -> member.user() + member.shared().fields())
        .containsExactly("ana{}");
    assertThat(read(target, "ana", name)).isEqualTo("before after");
    assertThat(read(target, "eve", name)).isEqualTo("before");
    Message record =
        client.meta().get(TimelineKey.of("target_memberships", "eve", name)).orElseThrow().fields();
    assertThat(record.getLong("through")).as("she left before the next message").hasValue(1);
  }

  @ParameterizedTest
  @CsvSource({"liked, false", "plain, true"})
  void theExportOfAMessengerKeepsItsLikesAndThreads(String name, boolean wasPlain)
      throws Exception {
    Messenger source = client.messenger("source").createStores();
    source.join(name, "ana", "Bo Lind");
    source.recall(name, say(source, name, "ana", 1, "recalled"));
    long root = say(source, name, "ana", 2, "root");
    source.addReaction(name, root, "ana", "like");
    source.addReaction(name, root, "Bo Lind", "like");
    source.send(name, "ana", Message.builder().put("text", "reply").put("thread", root).build());
    Path log = export(source, name);
    Messenger target = client.messenger(name);
    if (wasPlain) {
      run(ExitCode.OK, log, "--conversations", target.store());
    }

    run(ExitCode.OK, log, "--messenger", name);

    List<Entry> newestFirst = target.history("ana", name).entries();
    assertThat(newestFirst.getFirst().message().getLong("thread")).hasValue(1);
    assertThat(newestFirst.getLast().reactions().get("like").count()).isEqualTo(2);
    assertThat(reacting(target, name, 1)).containsExactlyInAnyOrder("ana", "Bo Lind");
    assertThat(newestFirst.getLast().message().getStringList("reaction:like").orElse(List.of()))
        .isEmpty();
    assertThat(newestFirst.getLast().editSequenceId()).isZero();
  }

  @Test
  void aUsersExportHasTheirTextsThatTheyHaveHiddenClearedOrForgotten() {
    Messenger chat = client.messenger("source").createStores();
    for (String name : List.of("hid", "cleared", "forgot")) {
      chat.join(name, "ana", "uma");
      say(chat, name, "uma", 1, "own-" + name);
      say(chat, name, "ana", 2, "foreign");
    }
    long edited = say(chat, "cleared", "uma", 3, "typo");
    chat.addReaction("hid", 1, "uma", "like");
    chat.hide("hid", "uma", 1);
    chat.clear("cleared", "uma", edited);
    chat.leave("cleared", "uma");
    chat.edit("cleared", edited, Message.of("text", "foreign"));
    chat.addReaction("cleared", 1, "ana", "foreign");
    chat.leave("forgot", "uma");
    chat.forget("forgot", "uma");

    assertThat(
            execute(
                ExitCode.OK,
                "",
                List.of("messenger", "export-user", "source", "uma", "-o", "json")))
        .contains("own-hid", "own-cleared", "own-forgot", "\"mine\":true", "\"withheld\":true")
        .doesNotContain("foreign");
  }

  /** With a time of its own, since two sends may fall into one millisecond. */
  private static long say(
      Messenger chat, String conversation, String user, int minute, String text) {
    Message message =
        Message.builder().put("text", text).put("ts_ms", START_MILLIS + 60_000L * minute).build();
    return chat.send(conversation, user, message).sequenceId();
  }

  private static Path export(Messenger chat, String conversation) throws IOException {
    Path log = Files.createTempDirectory(directory, "export").resolve("log.jsonl");
    execute(
        ExitCode.OK,
        "",
        List.of("export", log.toString(), "--store", chat.store(), "--conversation", conversation));
    return log;
  }

  private static String read(Messenger chat, String user, String conversation) {
    return chat.history(user, conversation).entries().reversed().stream()
        .map(entry -> entry.message().getString("text").orElseThrow())
        .collect(Collectors.joining(" "));
  }

  private static List<String> reacting(Messenger chat, String conversation, long id) {
    return chat.reactions(conversation, ReactionSpec.to(id)).reactions().stream()
        .map(Reaction::user)
        .toList();
  }

  /** Imports a new WhatsApp file, whose lines begin with their minutes. */
  private static String importChat(String name, String lines) throws IOException {
    Path file =
        Files.write(
            Files.createTempFile(directory, "chat", ".txt"),
            Stream.of(lines.split(";")).map(line -> "23/04/2021, 18:" + line).toList());
    return run(
        ExitCode.OK, file, "--messenger", "im", "--conversation", name, "--time-zone", "UTC");
  }

  private static List<Entry> entries(Messenger chat) {
    List<Entry> entries = new ArrayList<>();
    client
        .scan(ScanSpec.builder(chat.conversation("c")).messagesOnly().build())
        .forEach(entries::add);
    return entries;
  }

  private static List<Long> unread(Messenger chat, String user) {
    List<Long> counts = new ArrayList<>();
    chat.conversations(user).forEach(row -> counts.add((long) row.orThrow().unreadCount()));
    return counts;
  }

  private static List<Long> synced(Messenger chat, String user) {
    chat.awaitDelivery("deck");
    List<Long> ids = new ArrayList<>();
    DevicePosition position = DevicePosition.START;
    DevicePage page;
    do {
      page = chat.sync(user, position);
      page.events().forEach(event -> ids.add(event.sequenceId()));
      position = page.position();
    } while (page.hasMore());
    return ids;
  }

  /** A new file of messages "MINUTE SENDER TEXT [ID]". A slash stands for a line break. */
  private static Path log(String conversation, String messages) throws IOException {
    List<String> lines = new ArrayList<>();
    for (String message : messages.split(";", -1)) {
      String[] parts = message.split(" ", -1);
      lines.add(
          Json.write(
              Json.object()
                  .put("conversation", conversation)
                  .put("ts_ms", START_MILLIS + 60_000 * Long.parseLong(parts[0]))
                  .put("sender", parts[1])
                  .put("text", parts[2].replace('/', '\n'))
                  .put("source_id", parts.length > 3 ? parts[3] : null)));
    }
    return Files.write(Files.createTempFile(directory, "log", ".jsonl"), lines);
  }

  private static List<String> texts(String store, String name) {
    List<String> texts = new ArrayList<>();
    for (var entry : client.scan(ScanSpec.of(TimelineKey.of(store, name)))) {
      texts.add(entry.message().getString("text").orElseThrow().replace('\n', '/'));
    }
    return texts;
  }

  /** Imports; returns both outputs. */
  private static String run(int exitCode, Path input, String... options) {
    return execute(exitCode, "", List.of("import", input.toString()), options);
  }

  private static String execute(
      int exitCode, String typed, List<String> command, String... options) {
    StringWriter printed = new StringWriter();
    ToolContext context =
        new ToolContext(
            new ByteArrayInputStream(typed.getBytes(StandardCharsets.UTF_8)),
            OutputStream.nullOutputStream(),
            new PrintWriter(printed, true),
            new PrintWriter(printed, true),
            false,
            100,
            Map.of(),
            InstantSource.system(),
            System::nanoTime);
    List<String> all = new ArrayList<>(command);
    all.add("--endpoint");
    all.add(server.info().address().grpcAddress());
    all.addAll(List.of(options));
    int actual = Main.execute(context, all.toArray(String[]::new));
    assertThat(actual).as("%s: %s", all, printed).isEqualTo(exitCode);
    return printed.toString();
  }
}
