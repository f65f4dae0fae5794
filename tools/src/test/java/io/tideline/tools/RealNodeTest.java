package io.tideline.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.ConversationListSpec;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TidelineServer;
import io.tideline.server.service.routing.NodeAddress;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.ChatGenerator;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.ChatShape;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.TestSurroundings;
import io.tideline.tools.node.NodePorts;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands against a node in this process, on free ports. */
class RealNodeTest {
  /** Of a cluster that the node is not of. */
  private static final String OTHER_CLUSTER = "00000000-0000-4000-8000-000000000000";

  /** Small, so that a message above it is cheap to make. */
  private static final int MESSAGE_BYTES_MAX = 64 << 10;

  @TempDir Path directory;

  private Path data;
  private TidelineServer server;
  private String endpoint;
  private InstantSource clock = InstantSource.system();

  @BeforeEach
  void start() throws Exception {
    data = directory.resolve("data");
    // Some tests come back on this port, so the system must not give it to others.
    startNode(NodePorts.free(1).getFirst().grpc());
  }

  private void startNode(int port, String... settings) throws Exception {
    server =
        TidelineServer.start(
            NodeConfig.defaults()
                .with(
                    "node.data_directory=" + data,
                    "grpc.port=" + port,
                    "raft.port=0",
                    "http.port=0",
                    "log.segment_bytes=1048576",
                    "limits.message_bytes_max=" + MESSAGE_BYTES_MAX,
                    "memory.off_heap_bytes=134217728")
                .with(settings),
            clock);
    endpoint = server.info().address().grpcAddress();
  }

  @AfterEach
  void stop() {
    server.stop();
  }

  @Test
  void anUnsecuredNodeRefusesAnAccountAndSaysHowToSecureIt() {
    Result refused = run("account", "create", "ana", "viewer");

    assertThat(refused.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(refused.err()).contains("Securing a running cluster").doesNotContain("version");
  }

  @Test
  void cursorRemoveTakesTimelinesOrAll() {
    run(ExitCode.OK, "store", "create", "left", "--id=room");
    for (String room : List.of("a", "b")) {
      run(ExitCode.OK, "timeline", "append", "left", room, "--field=text=hi");
      run(ExitCode.OK, "cursor", "commit", "left", room, "1", "--reader=ana");
      run(ExitCode.OK, "cursor", "commit", "left", room, "1", "--reader=ana/phone");
    }

    run(ExitCode.USAGE, "cursor", "remove", "left", "--reader=ana");
    assertThat(run(ExitCode.OK, "cursor", "remove", "left", "a", "--reader=ana"))
        .contains("Removed 1 cursor.");
    assertThat(
            run(ExitCode.OK, "cursor", "remove", "left", "--all", "--reader=ana", "--with-devices"))
        .contains("Removed 3 cursors.");
  }

  @Tag("slow")
  @Test
  void changesArePrintedFromAPositionOrForAConsumer() {
    typed(ExitCode.OK, "store create posts --id topic:string --changes 3d");
    typed(ExitCode.OK, "timeline append posts news --field text=hello");
    String all = typed(ExitCode.OK, "changes posts --snapshot --no-follow");
    assertThat(all).contains("{\"kind\":\"appended\",\"timeline\":\"news\"", "hello");
    String consume = "changes posts --consumer push --snapshot --no-follow";
    assertThat(typed(ExitCode.OK, consume)).contains("hello");

    typed(ExitCode.OK, "timeline append posts news --field text=again");
    String position = all.replaceFirst("(?s).*\"position\":\"([^\"]+).*", "$1");
    for (String next : List.of("changes posts --no-follow --position=" + position, consume)) {
      assertThat(typed(ExitCode.OK, next)).contains("again").doesNotContain("hello");
    }
    typed(ExitCode.USAGE, "changes posts --position=?");
    assertThat(typed(ExitCode.OK, "consumer list posts")).contains("push");
    assertThat(typed(ExitCode.OK, "consumer delete posts push")).contains("Deleted");
    assertThat(run("changes", "posts", "--position=AAAA").err()).contains("without --position");
    typed(ExitCode.OK, "store alter posts --changes off");
    assertThat(run("changes", "posts", "--no-follow").err())
        .contains("--changes 3d", "store describe posts")
        .doesNotContain("version");
  }

  @Tag("slow")
  @Test
  void aMessengerRunsFromTheCommandLine() {
    typed(ExitCode.OK, "messenger create chat --no-index");
    assertThat(typed(ExitCode.OK, "messenger join chat team ana bob eve"))
        .contains("3 joined; team has 3 members.");
    typed(ExitCode.OK, "messenger leave chat team eve --text=bye");
    assertThat(typed(ExitCode.OK, "messenger members chat team"))
        .contains("ana", "bob")
        .doesNotContain("eve");
    typed(ExitCode.FAILED, "messenger send chat team eve -f=text=no");
    assertThat(typed(ExitCode.OK, "messenger send chat team ana -f=text=lunch --wait"))
        .contains("Sent as id 2.");
    typed(ExitCode.OK, "messenger update-member chat team bob -f=muted:bool=true");
    typed(ExitCode.FAILED, "messenger update-member chat team zoe -f=muted:bool=true");
    typed(ExitCode.USAGE, "messenger update-member chat team bob");
    assertThat(typed(ExitCode.OK, "messenger roster chat team --where=muted:bool=true -o=json"))
        .isEqualToIgnoringNewLines(
            "{\"user\":\"bob\",\"present\":true,\"cursor_sequence_id\":0,\"fields\":{\"muted\":true}}");
    typed(ExitCode.OK, "cursor commit chat_conversations team 1 --reader=ana");
    assertThat(
            typed(
                ExitCode.OK,
                "messenger roster chat team --at=1 --unread --where-not=muted:bool=true"))
        .containsPattern("eve +no +0")
        .doesNotContain("ana", "bob");
    typed(ExitCode.USAGE, "messenger roster chat team --at=0");
    typed(ExitCode.FAILED, "messenger roster chat team --at=99");
    typed(ExitCode.USAGE, "messenger roster chat team --where=muted");
    String page = typed(ExitCode.OK, "messenger sync chat bob -o=json");
    assertThat(page).contains("bye", "lunch");
    typed(ExitCode.OK, "messenger send chat team ana -f=text=noon --wait");
    String position = page.replaceFirst("(?s).*\"position\":\"([^\"]+).*", "$1");
    assertThat(typed(ExitCode.OK, "messenger sync chat bob --position=" + position))
        .contains("noon")
        .doesNotContain("lunch");
    typed(ExitCode.USAGE, "messenger sync chat bob --position=?");
    assertThat(typed(ExitCode.OK, "messenger unread chat bob"))
        .contains("3 unread in 1 conversation.");
    hidesAndSetsTimers();
    typed(ExitCode.OK, "messenger ttl chat team 7d");
    assertThat(typed(ExitCode.OK, "messenger ttl chat team")).contains("after 7 d.");
    assertThat(typed(ExitCode.OK, "messenger backlog chat")).contains("ENTRIES");
    typed(ExitCode.USAGE, "messenger erase-user chat ana");
    typed(ExitCode.OK, "messenger erase-user chat ana --with-messages --yes");
    assertThat(typed(ExitCode.OK, "messenger sync chat bob"))
        .contains("(recalled)")
        .doesNotContain("lunch");
  }

  /** Bob has three unread messages, and Eve has left. */
  private void hidesAndSetsTimers() {
    typed(ExitCode.OK, "messenger hide chat team bob 3");
    typed(ExitCode.OK, "messenger clear chat team bob 1");
    typed(ExitCode.FAILED, "messenger forget chat team bob");
    typed(ExitCode.OK, "messenger forget chat team eve");
    assertThat(typed(ExitCode.OK, "messenger list chat eve")).doesNotContain("team");
    typed(ExitCode.OK, "messenger timer chat team 2d");
    assertThat(typed(ExitCode.OK, "messenger timer chat team")).contains("after 2 d.");
    typed(ExitCode.USAGE, "messenger send chat team ana -f=text=psst --ttl=0s");
    typed(ExitCode.OK, "messenger send chat team ana -f=text=psst --ttl=1h --wait");

    assertThat(typed(ExitCode.OK, "messenger list chat bob --from-inbox"))
        .containsPattern("team +2 .*psst");
    assertThat(typed(ExitCode.OK, "messenger unread chat bob --from-inbox")).contains("2 unread");
    assertThat(typed(ExitCode.OK, "messenger sync chat bob --state"))
        .contains("2 unread, without 1..1, without 3..3, timer 2 d", "list_ended");
    assertThat(typed(ExitCode.OK, "messenger sync chat bob --state --recent=1 -o=json"))
        .contains("\"kind\":\"skipped\"", "\"ttl_ms\":3600000", "\"muted\":true")
        .doesNotContain("lunch");
    typed(ExitCode.USAGE, "messenger sync chat bob --recent=1");
  }

  @Tag("slow")
  @Test
  void aLoadedMessengerGetsItsDeliveryAndMembersBack() {
    typed(ExitCode.OK, "messenger create chat --no-index");
    typed(ExitCode.OK, "messenger join chat team ana bob --text=welcome");
    typed(ExitCode.OK, "messenger send chat team ana -f=text=lunch --wait");
    typed(ExitCode.OK, "store alter chat_conversations --backlog-entries=7 --changes=3d");
    assertThat(
            typed(
                ExitCode.OK,
                "store alter chat_conversations --fan-out-members=5 --changes=off -o=json"))
        .contains("\"fan_out_members_max\":5,\"backlog_entries_max\":7")
        .doesNotContain("changes");
    typed(ExitCode.USAGE, "store create half --id=c --inboxes=chat_inboxes");
    for (String store : List.of("_conversations", "_inboxes", "_memberships")) {
      String file = directory.resolve(store + ".jsonl").toString();
      assertThat(run("store", "dump", "chat" + store, file).err().contains("are left out"))
          .isEqualTo(store.equals("_conversations"));
      run(ExitCode.OK, "store", "load", file, "--as=copy" + store);
    }
    assertThat(typed(ExitCode.OK, "store describe copy_conversations")).doesNotContain("INBOXES");

    assertThat(run("messenger", "sync", "copy", "bob").err())
        .contains("name the store of the conversations", "store describe copy_conversations");
    typed(ExitCode.OK, "messenger create copy");
    typed(ExitCode.OK, "messenger send copy team ana -f=text=noon --wait");
    assertThat(typed(ExitCode.OK, "messenger sync copy bob"))
        .containsSubsequence("welcome", "lunch", "noon")
        .containsOnlyOnce("lunch");
    typed(ExitCode.USAGE, "store alter copy_conversations --no-delivery");
  }

  private String typed(int exitCode, String line) {
    return run(exitCode, line.split(" ", -1));
  }

  @Test
  void theStorageTypeHasOneFlagAndADropOneTime() {
    assertThat(typed(ExitCode.OK, "store create old --id=user --storage-type=ssd -o=json"))
        .contains("\"storage_type\":\"ssd\"");
    typed(ExitCode.USAGE, "store alter old --storage=any");
    assertThat(typed(ExitCode.OK, "store alter old --storage-type=any -o=json"))
        .contains("\"storage_type\":\"any\"");
    assertThat(typed(ExitCode.OK, "store drop old --yes -o=json"))
        .containsPattern("\"old\",\"data_kept_until_ms\":\\d+}");
  }

  @Test
  void deliveryFindsTheStoresOfImportAndOfIm() throws IOException {
    assertThat(run("delivery", "bob", "lunch").err()).contains("--store");
    Path log = directory.resolve("lunch.jsonl");
    Files.writeString(
        log,
        """
        {"conversation":"lunch","sender":"ana","ts_ms":1767603600000,"text":"hello"}
        {"conversation":"lunch","sender":"bob","ts_ms":1767603605000,"text":"hello"}
        """);
    run(ExitCode.OK, "import", log.toString());
    run(ExitCode.OK, "store", "create", "im_conversations", "--id=conversation");
    run(ExitCode.OK, "store", "create", "im_memberships", "--id=user:int64,conversation");
    run(ExitCode.OK, "timeline", "append", "im_conversations", "team", "--field=text=hi");
    run(ExitCode.OK, "meta", "put", "im_memberships", "7,team", "--field=after:int64=1");
    run(ExitCode.OK, "store", "create", "inbox", "--id=user");
    run(
        ExitCode.OK,
        "timeline",
        "append",
        "inbox",
        "bob",
        "--json={\"conversation\":\"lunch\",\"conversation_sequence_id\":2,\"text\":\"hello\"}");
    run(ExitCode.OK, "cursor", "commit", "inbox", "bob", "1", "--reader=bob/phone");

    assertThat(run(ExitCode.OK, "delivery", "bob", "lunch", "--inbox=inbox"))
        .startsWith("A device has received the message.")
        .contains("passed   The inbox has a copy at id 1. (inbox, ")
        .containsPattern("bob/phone +inbox +1 +yes")
        .doesNotContain("hello");
    assertThat(run(ExitCode.OK, "delivery", "bob", "lunch", "1", "--inbox=inbox", "-o=json"))
        .startsWith("{\"verdict\":\"not_in_inbox\",\"status\":\"failed\"");
    assertThat(run(ExitCode.OK, "delivery", "bob", "lunch", "1", "-o=json"))
        .startsWith("{\"verdict\":\"unread\"");
    assertThat(run(ExitCode.OK, "delivery", "7", "team")).startsWith("The user joined after");
    assertThat(run(ExitCode.FAILED, "delivery", "bob", "lunch", "--inbox=inbox", "--id-field=n"))
        .contains("cannot be recognized");
    run(ExitCode.USAGE, "delivery", "bob", "team");
  }

  @Test
  void errorNamesTheTrace() {
    String id = "5c1e0f7a9b3d42e68a0c7d19f2b4e653";
    assertThat(
            run("store", "describe", "none", "--traceparent=00-" + id + "-1d7e3a90c4b2f658-01")
                .err())
        .contains(id);
    assertThat(run("store", "describe", "none", "--traceparent=new").err())
        .containsPattern("trace\\s+[0-9a-f]{32}");
    run(ExitCode.USAGE, "store", "list", "--traceparent=" + id);
  }

  @Test
  void conversationsAreListedByNamePrefixOrMembership() {
    run(ExitCode.OK, "store", "create", "rooms", "--id", "room");
    run(ExitCode.OK, "store", "create", "joined", "--id", "user:int64,room");
    append("rooms", "work", "sender=bob");
    append("rooms", "lunch", "sender=bob");
    append("rooms", "lunch", "sender=ana");
    append("rooms", "lunch", "reaction=+1");
    run(ExitCode.OK, "meta", "put", "rooms", "work", "--field", "title=Work");
    run(ExitCode.OK, "meta", "put", "joined", "7,work", "--field", "muted=yes");
    String list = "timeline conversations rooms -o json ";

    String named = list + "lunch --reader ana --not-from sender=ana --having sender";
    assertThat(run(ExitCode.OK, named.split(" ")))
        .contains("\"sequence_id\":2", "\"unread\":1", "\"capped\":false");
    assertThat(run(ExitCode.OK, (list + "--memberships joined --prefix 7 --meta").split(" ")))
        .contains("\"meta\":{\"title\":\"Work\"}", "\"membership\":{\"muted\":\"yes\"}")
        .doesNotContain("lunch");
    Result cut = run((list + "--limit 1").split(" "));
    assertThat(cut.out()).contains("lunch").doesNotContain("work");
    assertThat(cut.err()).contains("There are more");
    run(ExitCode.USAGE, (list + "lunch --prefix work").split(" "));
    run(ExitCode.USAGE, (list + "--not-from sender=ana").split(" "));

    try (TidelineClient client = TidelineClient.connect(endpoint)) {
      ConversationListSpec single = ConversationListSpec.prefix("rooms").withPageSize(1);
      byte[] second = client.conversationPage(single).nextPageToken();
      assertThat(client.conversations(single))
          .extracting(one -> one.timeline().identifier())
          .containsExactly(Identifier.of("lunch"), Identifier.of("work"));
      assertThat(client.conversations(single.withPageToken(second))).hasSize(1);
    }
  }

  @Test
  void unreadMessagesOfOthersAreCountedInTheOrderAskedUpToACap() {
    run(ExitCode.OK, "store", "create", "talks", "--id", "name");
    for (String sender : List.of("bob", "ana", "bob", "bob")) {
      append("talks", "calm", "sender=" + sender);
    }
    try (TidelineClient client = TidelineClient.connect(endpoint)) {
      client.cursors().commit(TimelineKey.of("talks", "calm"), "ana", 1);
      client.recall(TimelineKey.of("talks", "calm"), 4);
      AppendItem item = AppendItem.of(TimelineKey.of("talks", "busy"), Message.of("sender", "bob"));
      for (int i = 0; i < 2; i++) {
        client.appendAll(Collections.nCopies(600, item)).forEach(AppendOutcome::orThrow);
      }
    }
    String count = "cursor unread talks empty calm busy --reader ana --not-from sender=ana";

    assertThat(typed(ExitCode.OK, count + " -o json"))
        .isEqualTo(
            """
      {"timeline":"empty","unread":0,"unchecked":0,"capped":false,"last_sequence_id":0,"cursor_sequence_id":0}
      {"timeline":"calm","unread":1,"unchecked":0,"capped":false,"last_sequence_id":5,"cursor_sequence_id":1}
      {"timeline":"busy","unread":1000,"unchecked":0,"capped":true,"last_sequence_id":1200,"cursor_sequence_id":0}
      """);
    assertThat(typed(ExitCode.OK, count)).contains("1,000+");
  }

  @Test
  void storesTimelinesAndMetaFromTheCommandLine() {
    run(ExitCode.OK, "store", "create", "threads", "--id", "group:int64,name", "--ttl", "14d");
    run(ExitCode.FAILED, "store", "create", "threads", "--id", "group:int64,name");
    assertThat(run(ExitCode.OK, "store", "list", "-o", "json"))
        .contains("\"name\":\"threads\"")
        .contains("\"identifier\":\"group:int64,name:string\"")
        .contains("\"ttl_ms\":1209600000");

    append("threads", "7,a\\,b", "n:int64=1", "--key", "k");
    assertThat(append("threads", "7,a\\,b", "n:int64=1", "--key", "k"))
        .contains("\"sequence_id\":1")
        .contains("\"duplicate\":true");
    append("threads", "7,a\\,b", "n:int64=2");
    append("threads", "7,a\\,b", "n:int64=3");
    assertThat(
            run(
                    ExitCode.OK,
                    "timeline",
                    "scan",
                    "threads",
                    "7,a\\,b",
                    "--backward",
                    "-n",
                    "2",
                    "-o",
                    "json")
                .lines())
        .satisfiesExactly(
            third -> assertThat(third).contains("\"fields\":{\"n\":3}"),
            second -> assertThat(second).contains("\"fields\":{\"n\":2}"),
            coverage -> assertThat(coverage).contains("\"status\":\"more\"", "\"has_more\":true"));
    run(ExitCode.OK, "timeline", "trim", "threads", "7,a\\,b", "2");
    assertThat(
            run(ExitCode.OK, "timeline", "scan", "threads", "7,a\\,b", "--from", "1", "-o", "json"))
        .contains("\"status\":\"trimmed\"", "\"first_retained_sequence_id\":3");
    assertThat(run(ExitCode.OK, "timeline", "heads", "threads", "7,a\\,b", "-o", "json"))
        .contains("\"last_sequence_id\":3", "\"trimmed_through_sequence_id\":2");
    assertThat(run(ExitCode.OK, "timeline", "list", "threads", "--prefix", "7", "-o", "json"))
        .contains("\"timeline\":\"7,a\\\\,b\"", "\"last_sequence_id\":3");
    assertThat(run(ExitCode.OK, "timeline", "list", "threads", "--prefix", "8", "-o", "json"))
        .doesNotContain("last_sequence_id");

    run(ExitCode.OK, "meta", "put", "threads", "7,a\\,b", "--field", "name=x");
    assertThat(run(ExitCode.OK, "meta", "list", "threads", "--prefix", "7", "-o", "json"))
        .contains("\"timeline\":\"7,a\\\\,b\"", "\"fields\":{\"name\":\"x\"}");
    run(ExitCode.OK, "meta", "put", "threads", "8,it's", "--field", "name=y");
    String[] fanOut = {"timeline", "fan-out", "threads", "8,it's", "--key", "k", "--field", "n=1"};
    run(ExitCode.OK, fanOut);
    for (String listed : List.of("meta", "timeline")) {
      Result cut = run(listed, "list", "threads", "--limit", "1", "-o", "json");
      assertThat(cut.out().lines()).hasSize(1);
      assertThat(cut.err()).contains("There are more", "--start='8,it'\\''s'");
      Result rest = run(listed, "list", "threads", "--limit", "1", "--start=8,it's");
      assertThat(rest.out()).contains("8,it's");
      assertThat(rest.err()).isEmpty();
    }
    fanOut[fanOut.length - 1] = "n=2";
    assertThat(run(fanOut).err()).contains("1 of 1", "belongs to another message", "own --key");
    run(ExitCode.USAGE, "timeline", "get", "threads", "7", "1");
    for (String limit : List.of("--ttl=7d", "--retain-entries=7", "--retain-bytes=7MiB")) {
      assertThat(run("store", "alter", "threads", limit).err()).contains("needs --yes");
      run(ExitCode.OK, "store", "alter", "threads", limit, "--yes");
      assertThat(run("store", "alter", "threads", limit.replace('7', '6')).err())
          .contains("needs --yes");
      run(ExitCode.OK, "store", "alter", "threads", limit.replace('7', '8'));
      run(ExitCode.OK, "store", "alter", "threads", limit.replace('7', '0'));
    }
    run(ExitCode.USAGE, "store", "drop", "threads");
    run(ExitCode.OK, "store", "drop", "threads", "--yes");
    run(ExitCode.FAILED, "store", "describe", "threads");
    assertThat(run(ExitCode.OK, "cluster", "status", "-o", "json"))
        .containsPattern("\"dropped_bytes\":[1-9]");
    run(ExitCode.OK, "store", "recover", "threads");
    assertThat(run("store", "alter", "threads", "--retain-entries=1").err())
        .contains("About 0 of its 2 entries would go");
    assertThat(run("store", "purge", "threads", "--yes").err()).contains("drop it first");
    run(ExitCode.OK, "store", "drop", "threads", "--yes");
    run(ExitCode.USAGE, "store", "purge", "threads");
    run(ExitCode.OK, "store", "purge", "threads", "--yes");
    assertThat(run("store", "recover", "threads").err()).contains("only a backup has it");
  }

  @Test
  void partitionsAreSplitAndMergedFromTheCommandLine() {
    run(ExitCode.OK, "store", "create", "parts", "--id", "name");
    append("parts", "a", "n:int64=1");
    append("parts", "z", "n:int64=1");
    assertThat(run(ExitCode.OK, "partition", "split", "1", "--at", "m"))
        .contains("Partition 1 is now 2 and 3.");
    run(ExitCode.FAILED, "partition", "merge", "3", "2");
    run(ExitCode.FAILED, "partition", "merge", "2", "9");
    // Waits until the node has nothing more of the partition that was split.
    assertThat(run(ExitCode.OK, "partition", "merge", "2", "3", "-o", "json"))
        .contains("\"partition_id\":4");
    assertThat(append("parts", "z", "n:int64=2")).contains("\"sequence_id\":2");
    assertThat(run(ExitCode.OK, "partition", "list", "parts", "-o", "json").lines())
        .singleElement()
        .asString()
        .contains("\"partition_id\":4");
  }

  @Test
  void entriesAreEditedFromTheCommandLine() {
    run(ExitCode.OK, "store", "create", "edited", "--id", "name");
    for (int i = 1; i <= 3; i++) {
      append("edited", "a", "text=m" + i);
    }
    assertThat(
            run(
                ExitCode.OK,
                "timeline",
                "update",
                "edited",
                "a",
                "1",
                "--field",
                "text=new",
                "--expect-revision",
                "0",
                "--announce",
                "-o",
                "json"))
        .contains("\"revision\":1", "\"change_sequence_id\":4");
    run(
        ExitCode.FAILED,
        "timeline",
        "update",
        "edited",
        "a",
        "1",
        "-f",
        "a=b",
        "--expect-revision",
        "0");
    run(ExitCode.USAGE, "timeline", "update", "edited", "a", "1");
    run(ExitCode.USAGE, "timeline", "update", "edited", "a", "1", "-f=a=b", "--json={\"c\":1}");
    run(ExitCode.OK, "timeline", "recall", "edited", "a", "2", "--keep", "text");
    assertThat(run(ExitCode.OK, "timeline", "scan", "edited", "a"))
        .contains("(recalled) {\"text\"");
    assertThat(run(ExitCode.OK, "timeline", "recall", "edited", "a", "2"))
        .contains("Recalled entry 2; announced as entry 6.");
    assertThat(run(ExitCode.OK, "timeline", "delete", "edited", "a", "3", "--announce"))
        .contains("Deleted entry 3; announced as entry 7.");
    assertThat(run(ExitCode.OK, "timeline", "recall", "edited", "a", "2"))
        .contains("Entry 2 was already recalled.");
    assertThat(run(ExitCode.OK, "timeline", "delete", "edited", "a", "3", "-o", "json"))
        .contains("\"changed\":false");
    assertThat(run(ExitCode.OK, "timeline", "scan", "edited", "a").lines().toList())
        .anyMatch(line -> line.startsWith(" 1 ") && line.contains("{\"text\":\"new\"}"))
        .anyMatch(line -> line.startsWith(" 2 ") && line.contains("(recalled)"))
        .anyMatch(line -> line.startsWith(" 4 ") && line.contains("(entry 1 updated)"))
        .anyMatch(line -> line.startsWith(" 7 ") && line.contains("(entry 3 deleted)"));
    assertThat(
            run(
                ExitCode.OK,
                "timeline",
                "scan",
                "edited",
                "a",
                "--messages",
                "--backward",
                "-n",
                "2"))
        .contains("(recalled)", "new")
        .doesNotContain("(entry ");
    append("edited", "gone", "text=secret");
    run(ExitCode.USAGE, "erase", "edited", "gone");
    run(ExitCode.USAGE, "erase", "edited", "--yes");
    assertThat(run(ExitCode.OK, "erase", "edited", "gone", "--yes")).contains("Erased 1 timeline");
    assertThat(run(ExitCode.OK, "timeline", "list", "edited")).doesNotContain("gone");
    run(ExitCode.USAGE, "timeline", "drop", "edited", "a");
    assertThat(run(ExitCode.OK, "timeline", "drop", "edited", "a", "--yes", "-o", "json"))
        .contains("\"last_sequence_id\":7", "\"changed\":true");
    assertThat(run(ExitCode.OK, "timeline", "heads", "edited", "a", "-o", "json"))
        .contains("\"epoch\":1", "\"first_retained_sequence_id\":8");
    assertThat(run(ExitCode.OK, "timeline", "drop", "edited", "a", "--yes"))
        .contains("Nothing was left");
  }

  @Test
  void operatorsSeeNodesPartitionsAndWhoHasMostToDo() throws Exception {
    run(ExitCode.OK, "store", "create", "chat", "--id", "room", "--split", "m");
    assertThat(run(ExitCode.OK, "cluster", "status"))
        .contains("HEALTHY", "1 of 1", "node-1")
        .containsPattern("PARTITIONS +2");
    assertThat(run(ExitCode.OK, "cluster", "status", "-o", "json"))
        .contains("\"state\":\"HEALTHY\"", "\"short_of_copies\":0", "\"balance\":true");
    assertThat(run(ExitCode.OK, "node", "show", "node-1")).contains("VERSION", "DISK", "up");
    run(ExitCode.FAILED, "node", "show", "node-9");
    assertThat(run(ExitCode.OK, "operator", "list")).contains("Nothing is being changed.");
    assertThat(run("operator", "cancel", "move-7").err()).contains("There is no operator move-7");
    assertThat(run("partition", "show", "99").err()).contains("There is no partition 99");

    AtomicBoolean over = new AtomicBoolean();
    Thread writer =
        Thread.ofPlatform()
            .start(
                () -> {
                  try (TidelineClient client = TidelineClient.connect(endpoint)) {
                    while (!over.get()) {
                      client.append(TimelineKey.of("chat", "a,b"), Message.of("text", "hello"));
                    }
                  }
                });
    try {
      String top = "";
      while (!top.contains("\"partitions\":[{") || !top.contains("\"timeline\":\"a\\\\,b\"")) {
        top = run(ExitCode.OK, "top", "--output", "json");
      }
      assertThat(top).contains("\"share\":1.0", "\"leader\":\"node-1\"");
      assertThat(run(ExitCode.OK, "top", "--timelines", "-n", "1"))
          .contains("TIMELINE", "a\\,b", "100 %")
          .doesNotContain("TABLES");
      assertThat(run(ExitCode.OK, "partition", "show", "1"))
          .contains("[the first, m)", "LEADER", "a\\,b");
      assertThat(framesOnATerminal(2)).contains("a\\,b", "Ctrl-C");
    } finally {
      over.set(true);
      writer.join();
    }
    run(ExitCode.USAGE, "top", "-n", "101");
  }

  @Test
  void eventsTellTheStartAndRefuseWrongFilters() {
    assertThat(run(ExitCode.OK, "events", "--kind", "start,crash", "--since", "24h"))
        .contains("started, with version")
        .doesNotContain("crash");
    assertThat(run(ExitCode.OK, "events", "--store", "never")).contains("No event matches");
    run(ExitCode.USAGE, "events", "--kind", "party");
    run(ExitCode.USAGE, "events", "--limit", "0");
  }

  @Test
  void slowNamesTheThresholdsAndRefusesWrongFilters() {
    assertThat(run(ExitCode.OK, "slow", "--method", "None"))
        .contains("200 ms for a read", "500 ms for a write");
    run(ExitCode.USAGE, "slow", "--limit", "0");
  }

  /** What 'top' draws until it is interrupted, which is after so many frames. */
  private String framesOnATerminal(int frames) throws InterruptedException {
    TestSurroundings terminal = new TestSurroundings(true, Map.of());
    Thread top =
        Thread.ofPlatform()
            .start(
                () ->
                    Main.execute(
                        terminal.context(), "top", "--interval", "100ms", "--endpoint", endpoint));
    while (top.isAlive() && terminal.out().split("\u001b\\[H", -1).length <= frames) {
      LockSupport.parkNanos(1_000_000);
    }
    top.interrupt();
    top.join();
    return terminal.out();
  }

  @Test
  void exportGivesBackWhatImportRead() throws IOException {
    Path log = chatLog(2_000);

    String summary = run(ExitCode.OK, "import", log.toString(), "-o", "json");
    assertThat(summary).contains("\"messages\":2000", "\"duplicates\":0");
    assertThat(run(ExitCode.OK, "import", log.toString(), "-o", "json"))
        .contains("\"resumed_from_line\":2000", "\"messages\":0");

    Path exported = directory.resolve("out.jsonl");
    Path ofAnother = Files.writeString(directory.resolve("out.jsonl.partial"), "another export");
    run(ExitCode.OK, "export", exported.toString(), "-o", "json");
    assertThat(ofAnother).hasContent("another export");
    assertThat(byConversation(exported)).isEqualTo(byConversation(log));
    run(ExitCode.CANNOT_CREATE, "export", exported.toString());
    Path link = Files.createSymbolicLink(directory.resolve("link"), exported);
    run(ExitCode.CANNOT_CREATE, "export", link.toString(), "--overwrite");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(exported)))
        .isEqualTo("rw-------");
    Set<PosixFilePermission> own = Files.getPosixFilePermissions(exported);
    Files.setPosixFilePermissions(exported, PosixFilePermissions.fromString("rw-r--r--"));
    run(ExitCode.OK, "export", exported.toString(), "--overwrite");
    assertThat(Files.getPosixFilePermissions(exported)).isEqualTo(own);

    run(ExitCode.OK, "timeline", "delete", "conversations", "channel:lobby", "2");
    Path holed = directory.resolve("deleted.jsonl.gz");
    assertThat(run(ExitCode.OK, "export", holed.toString(), "-o", "json"))
        .contains("\"messages\":1999", "\"deleted_entries\":1");
    run(ExitCode.OK, "timeline", "trim", "conversations", "channel:lobby", "1");
    Path trimmed = directory.resolve("trimmed.jsonl.gz");
    run(ExitCode.FAILED, "export", trimmed.toString());
    assertThat(trimmed).exists();
    assertThat(
            run(
                ExitCode.OK,
                "export",
                trimmed.toString(),
                "--allow-trimmed",
                "--overwrite",
                "-o",
                "json"))
        .contains("\"trimmed_conversations\":1", "\"messages\":1998");
  }

  @Tag("slow")
  @Test
  void anotherImportLeavesWhatIsThere() throws Exception {
    Path log = chatLog(1);
    run(ExitCode.OK, "import", log.toString());
    String conversation = ChatFormat.parse(Files.readAllBytes(log)).conversation();
    run(ExitCode.OK, "meta", "put", "conversations", conversation, "--field", "topic=tides");

    run(ExitCode.OK, "import", log.toString(), "--checkpoint", directory + "/other");

    assertThat(run(ExitCode.OK, "meta", "list", "conversations", "-o", "json"))
        .contains("\"fields\":{\"topic\":\"tides\"}");
  }

  @Test
  void anImportIntoOtherStoresLeavesTheCheckpointOfTheFirst() throws Exception {
    String log = chatLog(1).toString();
    String[] first = {"import", log, "-o", "json"};
    String[] second = {"import", log, "--conversations", "other", "--no-inbox", "-o", "json"};
    run(ExitCode.OK, first);
    assertThat(run(ExitCode.OK, second)).contains("\"resumed_from_line\":0", "\"messages\":1");

    assertThat(run(ExitCode.OK, first)).contains("\"resumed_from_line\":1");
    assertThat(run(ExitCode.OK, second)).contains("\"resumed_from_line\":1");
  }

  @Test
  void exportTakesAllIdsOfAManualStoreAndMissesNone() {
    run(ExitCode.OK, "store", "create", "manual", "--id", "name", "--mode", "manual");
    try (TidelineClient client = TidelineClient.connect(endpoint)) {
      for (long id : new long[] {-5, 0, 7}) {
        client.put(
            TimelineKey.of("manual", "c"),
            id,
            Message.builder().put("sender", "ana").put("text", "m" + id).build());
      }
    }
    String file = directory.resolve("out.jsonl").toString();

    assertThat(
            run(
                ExitCode.OK,
                "export",
                file,
                "--store",
                "manual",
                "--conversation",
                "c",
                "-o",
                "json"))
        .contains("\"messages\":3", "\"deleted_entries\":0");
  }

  @Test
  void theLargestMessageWithTheLongestEscapesIsExportedAndImported() throws Exception {
    // The most that can be configured, or a limit whose line is still longer than a mebibyte.
    int bytesMax = "full".equals(System.getProperty("tideline.scale")) ? 3 << 20 : 256 << 10;
    server.stop();
    startNode(0, "limits.message_bytes_max=" + bytesMax);
    run(ExitCode.OK, "store", "create", "from", "--id", "name");
    String text = Character.toString(1).repeat(bytesMax);
    int excess = chat().put("text", text).build().encodedBytes() - bytesMax;
    Message largest = chat().put("text", text.substring(excess)).build();
    assertThat(largest.encodedBytes()).isEqualTo(bytesMax);
    String file = directory.resolve("out.jsonl").toString();
    try (TidelineClient client = TidelineClient.connect(endpoint)) {
      client.append(TimelineKey.of("from", "c"), largest);

      run(ExitCode.OK, "export", file, "--store", "from", "--conversation", "c");
      run(ExitCode.OK, "import", file, "--no-inbox");

      Message imported =
          client.get(TimelineKey.of("conversations", "c"), 1).orElseThrow().message();
      assertThat(imported.equals(largest)).as("equal; too long to show").isTrue();
    }
  }

  @Test
  void exportRefusesWhatImportWouldRefuse() {
    run(ExitCode.OK, "store", "create", "conversations", "--id", "name");
    Message.Builder wide = chat();
    for (int i = 0; i < 1_021; i++) {
      wide.put("f" + i, i);
    }
    record Odd(String conversation, Message.Builder message, String reason) {}
    Path file = directory.resolve("out.jsonl");
    try (TidelineClient client = TidelineClient.connect(endpoint)) {
      for (Odd odd :
          List.of(
              new Odd("early", chat().put("ts_ms", Long.MIN_VALUE), "'ts_ms' must be"),
              new Odd("sender", chat().put("sender", "s".repeat(2_001)), "'sender' has 2001"),
              new Odd("c".repeat(2_001), chat(), "'conversation' has 2001"),
              new Odd("wide", wide, "1021 further fields"))) {
        client.append(TimelineKey.of("conversations", odd.conversation()), odd.message().build());

        Result refused = run("export", file.toString(), "--conversation", odd.conversation());

        assertThat(refused.exitCode()).as(odd.reason()).isEqualTo(ExitCode.DATA);
        assertThat(refused.err()).contains("entry 1 of", odd.reason());
        assertThat(file).doesNotExist();
      }
    }
  }

  private static Message.Builder chat() {
    return Message.builder().put("sender", "ana").put("ts_ms", 1).put("text", "hi");
  }

  @Tag("slow")
  @Test
  void aLineTheNodeWouldRefuseStopsAnImportBeforeWhatIsBehindIt() throws Exception {
    Path log = chatLog(600);
    List<String> lines = new ArrayList<>(Files.readAllLines(log));
    String sound = lines.get(500);
    lines.set(500, sound.replaceFirst("\"text\":\"", "$0" + "x".repeat(MESSAGE_BYTES_MAX)));
    Files.write(log, lines);

    String refusal = run("import", log.toString()).err();
    lines.set(500, sound);
    Files.write(log, lines);
    run(ExitCode.OK, "import", log.toString());

    Path exported = directory.resolve("out.jsonl");
    run(ExitCode.OK, "export", exported.toString());
    assertThat(byConversation(exported)).isEqualTo(byConversation(log));
    assertThat(refusal).contains("line 501", "limits.message_bytes_max");
  }

  @Tag("slow")
  @Test
  void anImportThatStopsNamesWhatItHasSkipped() throws Exception {
    Path log = chatLog(5);
    List<String> lines = new ArrayList<>(Files.readAllLines(log));
    lines.set(1, lines.get(1).replaceFirst("\"text\":\"", "$0" + "x".repeat(MESSAGE_BYTES_MAX)));
    lines.set(3, "{broken");
    Files.write(log, lines);

    Result stopped = run("import", log.toString(), "--skip-bad", "1");

    assertThat(stopped.exitCode()).isEqualTo(ExitCode.DATA);
    assertThat(stopped.err()).contains("skipped line 2", "line 4");
  }

  @Tag("slow")
  @Test
  void anImportGoesOnAfterTheNodeHasForgottenItsKeys() throws Exception {
    server.stop();
    data = directory.resolve("friday");
    clock = InstantSource.offset(InstantSource.system(), Duration.ofDays(-3));
    startNode(NodePorts.free(1).getFirst().grpc());
    int port = port(endpoint);
    Path log = chatLog(4_000);
    Thread importer = Thread.ofPlatform().start(() -> run("import", log.toString()));
    while (importer.isAlive()
        && run("timeline", "get", "conversations", "channel:lobby", "1").exitCode()
            != ExitCode.OK) {
      LockSupport.parkNanos(1_000_000);
    }
    importer.interrupt();
    importer.join();
    server.stop();
    clock = InstantSource.system();
    startNode(port);

    Result monday = run("import", log.toString());

    assertThat(monday.exitCode()).as(monday.err()).isEqualTo(ExitCode.OK);
    Path exported = directory.resolve("out.jsonl");
    run(ExitCode.OK, "export", exported.toString());
    assertThat(byConversation(exported)).isEqualTo(byConversation(log));
  }

  @Tag("slow")
  @Test
  void importGoesOnWhenTheNodeIsRestarted() throws Exception {
    Path log = chatLog(6_000);
    int port = port(endpoint);
    CompletableFuture<String> summary =
        CompletableFuture.supplyAsync(
            () -> run(ExitCode.OK, "import", log.toString(), "-o", "json"));
    Path checkpoint = directory.resolve("chat.jsonl.tideline-checkpoint");
    while ((!Files.exists(checkpoint)
            || Files.readString(checkpoint).contains("\"attempted_since_ms\":0"))
        && !summary.isDone()) {
      LockSupport.parkNanos(1_000_000);
    }
    server.stop();
    startNode(port);

    assertThat(summary.join()).contains("\"messages\":6000");
    Path exported = directory.resolve("out.jsonl");
    run(ExitCode.OK, "export", exported.toString(), "-o", "json");
    assertThat(byConversation(exported)).isEqualTo(byConversation(log));
  }

  /** Follows the steps of docs/operating/recovery.md. */
  @Tag("slow")
  @Test
  void allThatCanBeReadOfADamagedOnlyCopyIsSaved() throws Exception {
    int entries = 400;
    int timelines = 120;
    run(ExitCode.OK, "store", "create", "only", "--id", "name");
    Random random = new Random(1);
    List<AppendItem> items = new ArrayList<>();
    for (int i = 0; i < entries + timelines - 1; i++) {
      byte[] noise = new byte[i < entries ? 500 : 1];
      random.nextBytes(noise);
      TimelineKey timeline = TimelineKey.of("only", i < entries ? "long" : "short" + i);
      items.add(AppendItem.of(timeline, Message.builder().put("noise", noise).build()));
    }
    try (TidelineClient client = TidelineClient.connect(endpoint)) {
      var _ = client.appendAll(items);
      var _ = client.admin().flushPartitions();
    }
    server.stop();
    Path table = first("partitions/1", ".sst");
    startNode(0);
    flipByte(table, Files.size(table) / 2);

    assertThat(run(ExitCode.OK, "timeline", "list", "only", "--limit", "0", "-o", "json"))
        .hasLineCount(timelines);
    assertThat(scan("--limit", "0").err()).contains("CORRUPTION");
    List<Long> older = closeIn(entries, ids -> List.of("--from", "" + (ids.size() + 1)));
    List<Long> newer =
        closeIn(entries, ids -> List.of("--backward", "--to", "" + (entries + 1 - ids.size())));

    assertThat(older).hasSizeGreaterThan(100).isSorted().startsWith(1L);
    assertThat(newer.reversed()).hasSizeGreaterThan(100).isSorted().endsWith((long) entries);
    try (TidelineClient client = TidelineClient.connect(endpoint)) {
      TimelineKey damaged = TimelineKey.of("only", "long");
      assertThat(client.get(damaged, older.getLast() + 1)).isPresent();
      assertThat(client.get(damaged, newer.getLast() - 1)).isPresent();
      assertThat(LongStream.range(older.getLast() + 2, newer.getLast() - 1))
          .as("what was not saved cannot be read")
          .isNotEmpty()
          .allSatisfy(
              id ->
                  assertThatThrownBy(() -> client.get(damaged, id))
                      .hasMessageContaining("CORRUPTION"));
    }
  }

  /**
   * The ids that scans with ever smaller pages give, down to one entry.
   *
   * @param rest the options for what comes after the ids that were read
   */
  private List<Long> closeIn(int firstLimit, Function<List<Long>, List<String>> rest) {
    List<Long> ids = new ArrayList<>();
    int limit = firstLimit;
    while (limit > 0) {
      List<String> options = new ArrayList<>(rest.apply(ids));
      options.addAll(List.of("--limit", "" + limit));
      Result page = scan(options.toArray(String[]::new));
      page.out()
          .lines()
          .map(Json::parseObject)
          .filter(line -> line.has("sequence_id"))
          .forEach(entry -> ids.add(entry.get("sequence_id").asLong()));
      limit = page.exitCode() == ExitCode.OK && ids.size() < firstLimit ? limit : limit / 2;
    }
    return ids;
  }

  private Result scan(String... options) {
    return run(
        Stream.concat(
                Stream.of("timeline", "scan", "only", "long", "-o", "json"), Stream.of(options))
            .toArray(String[]::new));
  }

  @Tag("long")
  @Test
  void inspectAndDoctorFindDamageInAStoppedNode() throws IOException {
    run(ExitCode.OK, "import", chatLog(300).toString(), "-o", "json");
    assertThat(run(ExitCode.FAILED, "inspect", "--data", data.toString())).isEmpty();
    server.stop();
    Files.createDirectory(data.resolve("partitions/99")); // A crash while a store was made.

    assertThat(inspect(ExitCode.OK))
        .contains("\"kind\":\"manifest\"", "\"kind\":\"segment\"")
        .contains("\"kind\":\"verification\"", "\"problems\":0");
    assertThat(run("doctor", "--data", data.toString(), "-o", "json").out())
        .contains("\"check\":\"files\",\"severity\":\"OK\"");

    Path segment = first("log", ".log");
    flipByte(segment, 5_000);
    assertThat(inspect(ExitCode.DATA))
        .contains("\"kind\":\"problem\"")
        .contains(segment.getFileName().toString())
        .contains("\"expected\":");
    flipByte(segment, 5_000);
    Path table = first("partitions", ".sst");
    Path manifest = table.resolveSibling("MANIFEST");
    Path away = Files.move(manifest, directory.resolve("MANIFEST"));
    assertThatThrownBy(() -> startNode(0)).hasMessageContaining(manifest.toString());
    assertThat(inspect(ExitCode.DATA).lines().filter(line -> line.contains(table.getParent() + "")))
        .singleElement(STRING)
        .contains("\"kind\":\"problem\"", manifest.toString());
    assertThat(run(ExitCode.DATA, "inspect", "--data", data.toString())).contains("DAMAGED");
    assertThat(run(ExitCode.FAILED, "doctor", "--data", data.toString(), "-o", "json"))
        .contains("damaged: " + manifest);
    Files.move(away, manifest);
    flipByte(table, Files.size(table) / 2);
    assertThat(inspect(ExitCode.DATA)).contains(table.getFileName().toString());
    assertThat(run(ExitCode.FAILED, "doctor", "--data", data.toString(), "-o", "json"))
        .contains("\"check\":\"files\",\"severity\":\"FAIL\"")
        .contains(table.getFileName().toString());
    Files.delete(table);
    assertThat(inspect(ExitCode.DATA)).contains(table.getFileName().toString());
    flipByte(data.resolve("partitions/0/MANIFEST"), 11);
    assertThat(inspect(ExitCode.DATA))
        .contains("\"expected\":\"a Tideline manifest\"")
        .doesNotContain(".sst\"}"); // As a leftover.
    assertThat(run("doctor", "--data", data.toString(), "--quick", "-o", "json").out())
        .doesNotContain("\"check\":\"files\"");
  }

  private String inspect(int exitCode) {
    return run(exitCode, "inspect", "--data", data.toString(), "--verify", "-o", "json");
  }

  /** A node that is started as this process was gets the same heap. */
  @Test
  void doctorReckonsWithTheHeapThatANodeWouldHave() {
    assertThat(doctor("--data", data.toString()))
        .contains("(heap " + Humans.size(Runtime.getRuntime().maxMemory()));
  }

  @Test
  void doctorFailsForANodeThatRefusesWrites() throws Exception {
    // The largest reserve there is.
    assumeThat(directory.toFile().getUsableSpace()).isLessThan(1L << 40);
    server.stop();
    String reserve = "disk.reserve_bytes=" + (1L << 40);
    startNode(0, reserve);

    assertThat(doctor("--data", data.toString(), "--set", reserve).lines())
        .anySatisfy(line -> assertThat(line).contains("directory", "FAIL", "disk.reserve_bytes"))
        .anySatisfy(line -> assertThat(line).contains("FAIL", "node node-1: refuses writes"));
  }

  @Tag("slow")
  @Test
  void doctorTellsThePortsOfItsOwnNodeFromThoseOfAnother() {
    String own = doctor("--data", data.toString());
    assertThat(own.lines().filter(line -> line.contains("\"check\":\"port ")))
        .hasSize(3)
        .allSatisfy(line -> assertThat(line).contains("\"severity\":\"OK\"", "by node node-1"));

    String elsewhere = directory.resolve("elsewhere").toString();
    String other = doctor("--data", elsewhere);
    assertThat(other.lines().filter(line -> line.contains("\"check\":\"port ")))
        .hasSize(3)
        .allSatisfy(
            line ->
                assertThat(line)
                    .contains("\"severity\":\"FAIL\"", "in use by node node-1", "--data"));

    assertThat(doctor("--data", data.toString(), "--set", "cluster.id=" + OTHER_CLUSTER))
        .contains("in use by node node-1");
  }

  /**
   * With the ports of the running node in the configuration. The exit code says nothing here: the
   * clock of the surroundings is not that of the files.
   */
  private String doctor(String... options) {
    NodeAddress address = server.info().address();
    List<String> arguments = new ArrayList<>(List.of("doctor", "--quick", "-o", "json"));
    arguments.addAll(List.of("--set", "grpc.port=" + port(address.grpcAddress())));
    arguments.addAll(List.of("--set", "raft.port=" + port(address.raftAddress())));
    arguments.addAll(List.of("--set", "http.port=" + port(address.httpAddress())));
    arguments.addAll(List.of(options));
    return run(arguments.toArray(String[]::new)).out();
  }

  private static int port(String address) {
    return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
  }

  private String append(String store, String timeline, String field, String... more) {
    List<String> arguments =
        new ArrayList<>(List.of("timeline", "append", store, timeline, "-f", field, "-o", "json"));
    arguments.addAll(List.of(more));
    return run(ExitCode.OK, arguments.toArray(String[]::new));
  }

  /** Runs a command, expects its exit code and returns what it printed. */
  private String run(int exitCode, String... arguments) {
    Result result = run(arguments);
    assertThat(result.exitCode())
        .as(String.join(" ", arguments) + ": " + result.err() + result.out())
        .isEqualTo(exitCode);
    return result.out();
  }

  private record Result(int exitCode, String out, String err) {}

  private Result run(String... arguments) {
    TestSurroundings surroundings = new TestSurroundings();
    List<String> all = new ArrayList<>(List.of(arguments));
    boolean connects = !List.of("inspect", "doctor").contains(arguments[0]);
    if (connects) {
      all.addAll(List.of("--endpoint", endpoint));
    }
    int exitCode = Main.execute(surroundings.context(), all.toArray(String[]::new));
    return new Result(exitCode, surroundings.out(), surroundings.err());
  }

  private Path chatLog(int count) throws IOException {
    ChatGenerator generator = new ChatGenerator(3, new ChatShape(30, 20, 0.3, 4));
    List<String> lines = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ChatMessage message = generator.next();
      lines.add(message.toJson());
    }
    return Files.write(directory.resolve("chat.jsonl"), lines);
  }

  /** Lines sorted by conversation, within one in the order of the file. */
  private static List<String> byConversation(Path log) throws IOException {
    return Files.readAllLines(log).stream()
        .sorted(Comparator.comparing(line -> line.substring(0, line.indexOf("\",\"sender\""))))
        .toList();
  }

  private Path first(String part, String kind) throws IOException {
    try (Stream<Path> files = Files.walk(data.resolve(part))) {
      return files
          .filter(file -> file.toString().endsWith(kind))
          .sorted()
          .findFirst()
          .orElseThrow();
    }
  }

  private static void flipByte(Path file, long offset) throws IOException {
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      bytes.seek(offset);
      int value = bytes.read();
      bytes.seek(offset);
      bytes.write(value ^ 1);
    }
  }
}
