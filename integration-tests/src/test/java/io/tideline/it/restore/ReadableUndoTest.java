package io.tideline.it.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.ConversationChange;
import io.tideline.client.Identifier;
import io.tideline.client.InPlaceRestore;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.RestoreSpec;
import io.tideline.client.StoreAlteration;
import io.tideline.client.TidelineClient;
import io.tideline.it.harness.InProcessCli;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TestNode;
import io.tideline.tools.dump.ConversationRestore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** A command of undo exits with 0 only if users can read what it has put back. */
@Tag("slow")
final class ReadableUndoTest {

  private static final Duration HOUR = Duration.ofHours(1);
  private static final AtomicLong AHEAD_MILLIS = new AtomicLong();

  @TempDir private static Path directory;
  private static TestNode node;
  private static TidelineClient client;

  private String prefix = "";
  private long backupMillis;

  @BeforeAll
  static void start() throws Exception {
    InstantSource clock = () -> Instant.now().plusMillis(AHEAD_MILLIS.get());
    node = TestNode.start(TestNode.config(directory.resolve("data")), clock);
    client = Places.connect(node);
  }

  @AfterAll
  static void stop() {
    client.close();
    node.close();
  }

  @BeforeEach
  void createMessenger(TestInfo test) {
    new ChatStores(client).purgeAll();
    prefix = "m" + Integer.toHexString(test.getDisplayName().hashCode());
    var _ = chat().createStores().join("team", "ana", "bob");
    send("one", "two");
  }

  @Test
  void aShorterTtlOfTheConversationIsNamedAndItsRemedyWorks() {
    letTwoHoursPass();
    send("three");
    backUp();
    chat().setTtl("team", HOUR, true);

    assertThat(inPlace(1))
        .contains("It has 1 message,", "2 of the backup's 3 messages expired", "messenger ttl");

    chat().setTtl("team", Duration.ZERO);
    assertThat(inPlace(0)).contains("It has 3 messages").doesNotContain("Note");
    assertBobReads("one", "two", "three");
  }

  @Test
  @Tag("long")
  void whatTheBackupsOwnTtlHasExpiredIsNoFailureUnlessItIsAll() {
    limitAge(Duration.ofHours(3));
    letTwoHoursPass();
    send("three");
    backUp();
    letTwoHoursPass();
    assertThat(inPlace(0)).contains("It has 1 message,", "Note: 2 of the backup's 3 messages");
    assertBobReads("three");

    letTwoHoursPass();
    assertThat(inPlace(1)).contains("It has 0 messages", "the store's TTL is 3 h", "--ttl");

    new ChatStores(client).purgeAll();
    assertThat(run(0, "restore --dry-run --messenger " + prefix + from())).contains("ALL restored");
    assertThat(run(0, "restore --store " + prefix + "_inboxes" + from())).contains("ALL restored");
    new ChatStores(client).purgeAll();
    String told = run(1, "restore --messenger " + prefix + from());
    assertThat(told).contains("users cannot read", chat().store() + " has nothing to read");
    run(
        1,
        "job show " + told.replaceFirst("(?s).*Restoring as job (\\S+)\\. .*", "$1") + " --wait");

    new ChatStores(client).purgeAll();
    run(0, "restore --ttl 0s --messenger " + prefix + from());
    assertBobReads("one", "two", "three");
  }

  @Test
  void aLowerRetentionLimitIsNamedBeforeTheNextMessageCutsAgain() {
    backUp();
    alter(chat().store(), StoreAlteration.builder().retentionMaxEntries(2));
    send("three", "four");

    assertThat(inPlace(1))
        .contains("will remove 2 of the backup's 2 messages again", "store alter");

    alter(chat().store(), StoreAlteration.builder().retentionMaxEntries(0));
    inPlace(0);
    send("five");
    assertBobReads("one", "two", "three", "four", "five");
  }

  @Test
  @Tag("long")
  void membersWhoDoNotSeeTheMessagesAreNamedAndNobodyIsAFailure() {
    backUp();
    chat().clear("team", "bob", 2);
    assertThat(inPlace(0)).contains("bob has hidden or cleared all restored messages");

    var _ =
        chat()
            .change(
                "team",
                ConversationChange.by("ana").end(ConversationChange.Ending.DISSOLVE).build());
    chat().forget("team", "ana");
    chat().awaitDelivery("team");
    assertThat(inPlace(1)).contains("no member sees a restored message");
  }

  @Test
  void aBackupFromAfterTheMistakeIsAFailure() {
    var _ = client.deleteTimeline(chat().conversation("team"));
    backUp();

    assertThat(inPlace(1)).contains("the backup has no message", "--time before the mistake");
  }

  @Test
  void aRepetitionEndsAFreezeEvenIfTheBackupIsGone() {
    InPlaceRestore steps =
        client.history().conversations(chat().store()).inPlace(Identifier.of("team"));
    backupMillis = System.currentTimeMillis();
    assertThat(inPlace(1)).doesNotContain("freeze");
    assertThat(client.stores().definition(chat().store()).isRestored()).isFalse();
    steps.freeze(Instant.now().plusMillis(AHEAD_MILLIS.get()));

    assertThat(inPlace(1)).contains("its freeze has now ended");

    assertThat(steps.isFrozen()).isFalse();
    send("three");
    assertBobReads("one", "two", "three");
  }

  @Test
  @Tag("long")
  void aRestoreInPlaceThatIsCutOffAtAnyCallIsFinishedByItsRepetition() throws Exception {
    backUp();
    send("later");
    boolean hasResumed = false;
    for (int calls = 0; isCutOffAfter(calls); calls++) {
      hasResumed |= inPlace(0).contains("has finished an interrupted restore");
      assertBobReads("one", "two", "later");
      assertThat(client.stores().listWithDropped()).hasSize(3);
    }
    assertThat(hasResumed).isTrue();
  }

  /** Spoils a message, and restores through a client that is closed after so many calls. */
  private boolean isCutOffAfter(int calls) throws Exception {
    var _ = chat().edit("team", 1, Message.of("text", "garbage"));
    AtomicInteger left = new AtomicInteger(calls);
    CompletableFuture<Boolean> isCut = new CompletableFuture<>();
    CompletableFuture<Void> closed = new CompletableFuture<>();
    TidelineClient dying =
        TidelineClient.builder()
            .addresses(node.server().info().address().grpcAddress())
            .traceparent(
                () -> {
                  if (left.decrementAndGet() < 0) {
                    isCut.complete(true);
                    closed.join();
                  }
                  return null;
                })
            .build();
    try (ExecutorService thread = Executors.newVirtualThreadPerTaskExecutor()) {
      try (dying) {
        var _ =
            thread.submit(
                () -> {
                  try {
                    restoreInPlace(dying);
                    isCut.complete(false);
                  } catch (IOException | RuntimeException e) {
                    isCut.completeExceptionally(e);
                  }
                });
        return isCut.get();
      } finally {
        closed.complete(null);
      }
    }
  }

  private void restoreInPlace(TidelineClient through) throws IOException {
    Identifier team = Identifier.of("team");
    RestoreSpec spec =
        RestoreSpec.from(directory.resolve(prefix).toString())
            .withStore(chat().store())
            .withTimeline(team);
    ConversationRestore.Restorer restorer =
        name ->
            through
                .restores()
                .restore(spec.withNewName(name))
                .stores()
                .getFirst()
                .store()
                .options();
    var _ = new ConversationRestore(through, chat().store(), team).run(restorer, _ -> {});
  }

  @Test
  void aRecoveredConversationStoreBringsItsInboxesAndMemberships() {
    List<String> stores = List.of(chat().store(), prefix + "_inboxes", prefix + "_memberships");
    stores.forEach(client.stores()::drop);

    assertThat(run(0, "store recover " + stores.getFirst())).contains(stores);
    assertBobReads("one", "two");
    stores.stream().skip(1).forEach(store -> run(0, "store recover " + store));

    stores.forEach(client.stores()::drop);
    client.stores().purge(stores.get(1));
    assertThat(run(1, "store recover " + stores.getFirst()))
        .contains("cannot sync or list without " + stores.get(1), "messenger create");
    run(0, "messenger create " + prefix);
    assertBobReads("one", "two");
  }

  /** An index is built only where twice the reserve is free. The restore waits 30 s for it. */
  @Test
  @Tag("long")
  void aRestoreWhoseIndexIsNotBuiltIsAFailure() throws Exception {
    backUp();
    long reserve = Files.getFileStore(directory).getUsableSpace() / 10 * 7;
    NodeConfig config =
        TestNode.config(directory.resolve("tight")).with("disk.reserve_bytes=" + reserve);
    try (TestNode tight = TestNode.start(config, InstantSource.system())) {
      String endpoint = " --endpoint " + tight.server().info().address().grpcAddress();
      assertThat(InProcessCli.run(1, "restore --messenger " + prefix + from() + endpoint))
          .contains("users cannot read", "has not built its index", "too full");
    }
  }

  @Test
  void aStoreWhoseTtlHasPassedFailsOnlyIfItHadEntries() {
    for (String store : List.of("profiles", "news")) {
      var _ = client.stores().create(Chats.store(store).ttl(HOUR).build());
      run(0, "meta put " + store + " a --field name=Ana");
    }
    run(0, "timeline append news a --field text=hello");
    backUp();
    letTwoHoursPass();

    run(0, "restore --store profiles --as profiles_2" + from());
    assertThat(run(1, "restore --store news --as news_2" + from())).contains("has nothing to read");
  }

  private Messenger chat() {
    return client.messenger(prefix);
  }

  private void send(String... texts) {
    for (String text : texts) {
      var _ = chat().send("team", "ana", Message.of("text", text));
    }
    chat().awaitDelivery("team");
  }

  private void limitAge(Duration ttl) {
    alter(prefix + "_inboxes", StoreAlteration.builder().ttl(ttl));
    alter(chat().store(), StoreAlteration.builder().ttl(ttl));
  }

  private static void alter(String store, StoreAlteration.Builder alteration) {
    var _ = client.stores().alter(store, alteration.build());
  }

  private static void letTwoHoursPass() {
    AHEAD_MILLIS.addAndGet(2 * HOUR.toMillis());
  }

  private void assertBobReads(String... texts) {
    assertThat(chat().history("bob", "team").entries().reversed())
        .map(Phone::text)
        .containsExactly(texts);
    assertThat(new Phone("bob", true).sync(chat())).isEqualTo(Map.of("team", List.of(texts)));
    assertThat(chat().search("bob", texts[0]).hits()).hasSize(1);
  }

  private void backUp() {
    backupMillis =
        client.backups().create(directory.resolve(prefix).toString()).time().toEpochMilli();
  }

  private String from() {
    return " --from " + directory.resolve(prefix) + " --time " + backupMillis;
  }

  private String inPlace(int exitCode) {
    return run(exitCode, "restore --messenger " + prefix + " --timeline team --in-place" + from());
  }

  private static String run(int exitCode, String command) {
    String endpoint = node.server().info().address().grpcAddress();
    return InProcessCli.run(exitCode, command + " --timeout 90s --endpoint " + endpoint);
  }
}
