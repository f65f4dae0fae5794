package io.tideline.it.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.ErasureSpec;
import io.tideline.client.Identifier;
import io.tideline.client.Job;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.RestoreSpec;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.ReactionSets;
import io.tideline.proto.v1.DrainNodeRequest;
import io.tideline.server.node.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Damaged backups, restored copies and absent targets, with the shortest commands. All calls go
 * through a node without replicas.
 */
@Tag("slow")
final class SafeByDefaultTest {

  private static final int CALLED = 3;

  @TempDir private static Path data;
  @TempDir private Path own;

  private static TestCluster cluster;
  private static TidelineClient client;

  @BeforeAll
  static void start() throws Exception {
    cluster = TestCluster.start(data, 4, null, "engine.compression=none").manual();
    var _ =
        cluster.node(0).admin().drainNode(DrainNodeRequest.newBuilder().setNodeId("n4").build());
    client = Places.connect(cluster.grpcAddress(CALLED));
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  @AfterEach
  void cleanUp() {
    var _ = client.backups().forget(target());
    new ChatStores(client).purgeAll();
  }

  @Test
  void aDamagedBackupReplacesNothingAndTheNextBackupMendsIt() throws IOException {
    createWith("notes", "backed-up");
    var _ = client.backups().create(target());
    Path table = damageTableWith("backed-up");
    new ChatStores(client).purgeAll();
    createWith("notes", "live-text");

    assertThat(run(1, "restore --replace --yes --from " + target()))
        .contains(table.getFileName().toString());

    assertThat(texts("notes", "ana")).containsExactly("live-text");
    assertThat(client.stores().listWithDropped()).hasSize(1);

    var _ = client.backups().create(target());
    Path damaged = damageTableWith("live-text");
    assertThat(InProcessCli.run(65, "backup verify --from " + target()))
        .contains(damaged.getFileName().toString(), "Make a new backup");
    var _ = client.backups().create(target());
    var _ = damageTableWith("live-text"); // Nobody verifies this time.
    var _ = client.backups().create(target());
    append("notes", "rubbish");

    assertThat(run(2, "restore --store notes --replace --from " + target())).contains("--yes");
    run(0, "restore --store notes --replace --yes --from " + target());
    assertThat(texts("notes", "ana")).containsExactly("live-text");
  }

  @Test
  void aMessengerIsReplacedAsAWholeAndDeliversOn() {
    Messenger chat = messenger();
    var _ = client.backups().create(target());
    chat.send("team", "ana", Message.of("text", "rubbish"));

    run(0, "restore --messenger m --replace --yes --from " + target());

    Messenger restored = client.messenger("m");
    restored.send("team", "ana", Message.of("text", "later"));
    restored.awaitDelivery("team");
    assertThat(texts("m_inboxes", "ana")).containsExactly("from-ana", "zeds-secret", "later");
  }

  @Test
  void erasuresReachTheCopiesOfAMessenger() throws IOException {
    Messenger chat = messenger();
    chat.addReaction("team", 1, "zed-name", "star");
    ReactionSets.add(client, chat.conversation("team"), 1, "zed-name", "like");
    client.cursors().commit(chat.conversation("team"), "zed-name", 1);
    chat.join("doomed-room", "ana", "former");
    chat.send("doomed-room", "ana", Message.of("text", "doomed-text"));
    chat.awaitDelivery("doomed-room");
    chat.awaitDelivery("team");
    var _ = client.backups().create(target());
    run(0, "restore --messenger m --timeline team --from " + target());
    run(0, "restore --messenger m --beside --from " + target());
    List<String> erased = List.of("zeds-secret", "zed-name", "doomed-text", "doomed-room");
    assertThat(texts("m_conversations_restored", "team")).contains("zeds-secret");

    assertThat(chat.eraseUser("zed-name", true).result().relatedStores()).isEmpty();
    run(0, "erase m_conversations doomed-room --yes");

    assertThat(texts("m_conversations_restored", "team")).containsExactly("from-ana");
    assertThat(texts("m_inboxes_restored", "ana")).containsExactly("from-ana");
    for (String text : erased) {
      assertThat(Places.filesWith(data, text)).as(text).isEmpty();
    }
  }

  @Test
  void anErasureTakesMessagesThatHaveExpiredInACopy() throws IOException {
    Messenger chat = messenger();
    var _ = client.backups().create(target());
    run(0, "restore --messenger m --timeline team --from " + target());
    client
        .history()
        .conversations("m_conversations_restored")
        .loadTtls(Map.of(Identifier.of("team"), Duration.ofSeconds(1)));
    await()
        .atMost(Places.PATIENCE)
        .until(() -> texts("m_conversations_restored", "team").isEmpty());

    var _ = chat.eraseUser("zed-name", true);

    assertThat(Places.filesWith(data, "zeds-secret")).isEmpty();
  }

  @Test
  void theQuestionThatPrecedesAPurgeByTheCommandLineOf07IsRefused() {
    RestoreSpec spec = RestoreSpec.from(target()).besideRecreated();

    assertThatThrownBy(() -> client.restores().plan(spec))
        .hasMessageContaining("command line of 0.8");
  }

  @Test
  void anErasureWaitsForADroppedCopyAndSparesTheOriginalOfItsOwn() {
    createWith("notes", "text");
    var _ = client.backups().create(target());
    RestoreSpec notes = RestoreSpec.from(target()).withStore("notes");
    List.of("a", "b").forEach(name -> client.restores().restore(notes.withNewName(name)));

    assertThat(client.stores().erase(ErasureSpec.of("a").withTimeline("ana")).relatedStores())
        .containsExactly("b", "notes");
    assertThat(texts("notes", "ana")).containsExactly("text");

    var _ = client.stores().drop("b");
    assertThat(run(1, "erase notes ana --yes")).contains("in the copy b", "purge or recover");
    assertThat(texts("notes", "ana")).isEmpty();
    var _ = client.stores().recover("b");
    await().atMost(Places.PATIENCE).until(() -> texts("b", "ana").isEmpty());
  }

  @Test
  void anErasureFailsUntilAnAbsentTargetIsBackOrForgotten() throws IOException {
    createWith("notes", "text");
    var _ = client.backups().create(target());
    Path away = Files.move(Path.of(target()), own.resolve("away"));

    assertThat(run(1, "erase notes ana --yes")).contains("tideline backup forget " + target());
    assertThat(texts("notes", "ana")).isEmpty();
    Path erasures = Files.move(away, Path.of(target())).resolve("erasures");
    await()
        .atMost(Places.PATIENCE)
        .until(
            () ->
                client.jobs().list(1_000).jobs().stream()
                    .noneMatch(job -> job.state() == Job.State.RUNNING));
    assertThat(erasures).isNotEmptyDirectory();

    Files.move(Path.of(target()), away);
    assertThat(run(1, "backup forget --yes " + away)).contains("knows no backup target");
    run(0, "backup forget --yes " + target());
    run(0, "erase notes bob --yes --require-all-targets");
  }

  private static Messenger messenger() {
    Messenger chat =
        client.messenger("m").createStores(MessengerSettings.defaults().withoutIndex());
    chat.join("team", "ana", "zed-name");
    chat.send("team", "ana", Message.of("text", "from-ana"));
    chat.send("team", "zed-name", Message.of("text", "zeds-secret"));
    chat.awaitDelivery("team");
    return chat;
  }

  private static void createWith(String store, String text) {
    run(0, "store create " + store + " --id user:string");
    append(store, text);
  }

  private static void append(String store, String text) {
    var _ = client.append(TimelineKey.of(store, "ana"), Message.of("text", text));
  }

  private static List<String> texts(String store, String timeline) {
    List<String> texts = new ArrayList<>();
    client
        .scan(ScanSpec.of(TimelineKey.of(store, timeline)))
        .forEach(entry -> entry.message().getString("text").ifPresent(texts::add));
    return texts;
  }

  private Path damageTableWith(String text) throws IOException {
    Path table = Places.filesWith(Path.of(target(), "tables"), text).getFirst();
    byte[] bytes = Files.readAllBytes(table);
    bytes[bytes.length / 2] ^= 1;
    return Files.write(table, bytes);
  }

  private String target() {
    return own.resolve("backups").toString();
  }

  private static String run(int exitCode, String command) {
    return InProcessCli.run(exitCode, command + " --timeout 90s -e " + cluster.grpcAddress(CALLED));
  }
}
