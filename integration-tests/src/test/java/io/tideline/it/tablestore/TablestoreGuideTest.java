package io.tideline.it.tablestore;

import static org.assertj.core.api.Assertions.assertThat;

import com.alicloud.openservices.tablestore.SyncClient;
import com.alicloud.openservices.tablestore.timeline.TimelineMetaStore;
import com.alicloud.openservices.tablestore.timeline.TimelineQueue;
import com.alicloud.openservices.tablestore.timeline.TimelineStore;
import com.alicloud.openservices.tablestore.timeline.core.TimelineStoreFactoryImpl;
import com.alicloud.openservices.tablestore.timeline.model.TimelineEntry;
import com.alicloud.openservices.tablestore.timeline.model.TimelineIdentifier;
import com.alicloud.openservices.tablestore.timeline.model.TimelineIdentifierSchema;
import com.alicloud.openservices.tablestore.timeline.model.TimelineMessage;
import com.alicloud.openservices.tablestore.timeline.model.TimelineMeta;
import com.alicloud.openservices.tablestore.timeline.model.TimelineMetaSchema;
import com.alicloud.openservices.tablestore.timeline.model.TimelineSchema;
import com.alicloud.openservices.tablestore.timeline.query.ScanParameter;
import io.tideline.client.ChangeType;
import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.TimelinePiece;
import io.tideline.it.guides.Block;
import io.tideline.it.guides.Page;
import io.tideline.it.harness.InProcessCli;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The programs of the guide. The instance "old" stands for Tablestore. */
@Tag("slow")
@Tag("tablestore-writer")
class TablestoreGuideTest {

  private static final List<Block> BLOCKS = Page.read("docs/start/tablestore.md").blocks();

  private static final TimelineIdentifierSchema KEY =
      new TimelineIdentifierSchema.Builder().addStringField("user").addLongField("box").build();

  private static final Instant SENT = Instant.parse("2023-11-14T22:13:20Z");
  private static final long FIRST_ID = SENT.toEpochMilli() * 1_000;
  private static final long SECOND_ID = FIRST_ID + 86_400_000_000L;

  @TempDir static Path directory;

  private static GatewayNodes nodes;
  private static String address;
  private static TidelineClient tideline;

  private final List<TimelineStore> opened = new ArrayList<>();

  @BeforeAll
  static void start() throws Exception {
    nodes = GatewayNodes.start(directory.resolve("node"), 1);
    address = nodes.node().server().info().address().grpcAddress();
    tideline = TidelineClient.connect(address).withDeadline(Duration.ofMinutes(1));
  }

  @AfterAll
  static void stop() {
    tideline.close();
    nodes.close();
  }

  @Test
  void theFirstProgramStoresAMessage() throws Exception {
    try (URLClassLoader program = compile("Hello.java")) {
      var _ =
          program
              .loadClass("Hello")
              .getMethod("main", String[].class)
              .invoke(null, (Object) new String[0]);
    }

    assertThat(tideline.scanPage(ScanSpec.of(TimelineKey.of("dev-chat", "lobby"))).entries())
        .map(Entry::message)
        .containsExactly(Message.of("text", "hello"));
  }

  @Test
  void tablesAreBroughtOverWithTheirIdsAndNewOnesAreTimesAlsoAfterARestore() throws Exception {
    SyncClient old = nodes.newClient(0, "old");
    SyncClient staging = nodes.newClient(0, "staging");
    for (SyncClient sdk : List.of(old, staging)) {
      inboxes(sdk).prepareTables();
      users(sdk).prepareTables();
    }
    Message rich =
        Message.builder()
            .put("text", "hi")
            .put("n", 7)
            .put("share", 0.5)
            .put("seen", true)
            .put("raw", new byte[] {1})
            .build();
    List<Entry> entries =
        List.of(
            entry(FIRST_ID, rich), entry(SECOND_ID, Message.builder().put("$empty", true).build()));
    var _ =
        tideline
            .history()
            .load(
                "old-inbox",
                List.of(TimelinePiece.of(Identifier.of("ana", 1)).withEntries(entries)));
    users(old).insert(new TimelineMeta(id("ana")).setField("name", "Ana"));

    try (URLClassLoader program = compile("Move.java")) {
      Class<?> move = program.loadClass("Move");
      for (int repeats = 0; repeats < 2; repeats++) {
        var _ =
            move.getMethod("rows", SyncClient.class, String.class, SyncClient.class)
                .invoke(null, old, "Users", staging);
        var _ =
            move.getMethod(
                    "withIds", SyncClient.class, String.class, TidelineClient.class, String.class)
                .invoke(null, old, "Inbox", tideline, "staging-inbox");
      }
    }

    assertThat(users(staging).read(id("ana")).getString("name")).isEqualTo("Ana");
    assertThat(tideline.get(TimelineKey.of("staging-inbox", "ana", 1), FIRST_ID))
        .contains(entries.getFirst());
    long third = inbox(staging, "ana").store(new TimelineMessage()).getSequenceID();
    assertThat(tideline.get(TimelineKey.of("staging-inbox", "ana", 1), third))
        .map(Entry::appendTime)
        .contains(Instant.ofEpochMilli(third / 1_000));
    assertThat(inbox(staging, "bob").store(new TimelineMessage()).getSequenceID())
        .isStrictlyBetween(SECOND_ID, 1L << 53);

    String backups = directory.resolve("backups").toString();
    String endpoint = " --endpoint " + address;
    InProcessCli.run(0, "backup create --to " + backups + endpoint);
    InProcessCli.run(
        0, "restore --store staging-inbox --as prod-inbox --from " + backups + endpoint);

    SyncClient prod = nodes.newClient(0, "prod");
    TimelineQueue ana = inbox(prod, "ana");
    long next = ana.store(new TimelineMessage()).getSequenceID();
    assertThat(ana.scan(new ScanParameter().scanForward(FIRST_ID + 1)))
        .toIterable()
        .map(TimelineEntry::getSequenceID)
        .containsExactly(SECOND_ID, third, next);
    assertThat(inbox(prod, "expired").store(new TimelineMessage()).getSequenceID())
        .isStrictlyBetween(third, 1L << 53);
    opened.forEach(TimelineStore::close);
  }

  private static URLClassLoader compile(String file) throws Exception {
    String source =
        BLOCKS.stream().filter(block -> block.file().equals(file)).findFirst().orElseThrow().text();
    Path folder = Files.createTempDirectory(directory, "program");
    Path path =
        Files.writeString(
            folder.resolve(file), source.replace("http://127.0.0.1:7423", nodes.endpoint()));
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", path.toString()))
        .as("the compiler's status for %s", file)
        .isZero();
    return new URLClassLoader(new URL[] {folder.toUri().toURL()});
  }

  private static Entry entry(long id, Message message) {
    return new Entry(id, SENT, EntryKind.MESSAGE, message, 0, false, 0, ChangeType.NONE);
  }

  private static TimelineIdentifier id(String user) {
    return new TimelineIdentifier.Builder().addField("user", user).addField("box", 1).build();
  }

  private TimelineQueue inbox(SyncClient sdk, String user) {
    return inboxes(sdk).createTimelineQueue(id(user));
  }

  private TimelineStore inboxes(SyncClient sdk) {
    opened.add(
        new TimelineStoreFactoryImpl(sdk).createTimelineStore(new TimelineSchema("Inbox", KEY)));
    return opened.getLast();
  }

  private static TimelineMetaStore users(SyncClient sdk) {
    return new TimelineStoreFactoryImpl(sdk).createMetaStore(new TimelineMetaSchema("Users", KEY));
  }
}
