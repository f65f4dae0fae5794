package io.tideline.it.restore;

import static io.tideline.it.restore.ChatStores.CONVERSATIONS;
import static io.tideline.it.restore.ChatStores.INBOXES;
import static io.tideline.it.restore.ChatStores.MEMBERSHIPS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.ConversationChange;
import io.tideline.client.DeliverySettings;
import io.tideline.client.ErasureSpec;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.RestoreSpec;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreAlteration;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Erasures in a messenger whose copies come late, are of a namesake, or deliver themselves. */
final class ErasedCopiesTest {

  private static final String COPY = "_restored";

  /** A method of the cleanup. At first the one between its last look and its last erasure. */
  private volatile String moment = "Cleanup.end";

  /** Runs once, at the {@link #moment}. */
  private final AtomicReference<@Nullable Runnable> interference = new AtomicReference<>();

  @TempDir private Path data;
  @TempDir private Path target;

  private TestNode node;
  private TidelineClient client;
  private ChatStores stores;
  private Messenger chat;

  @BeforeEach
  void start() throws Exception {
    node =
        TestNode.start(
            TestNode.config(data).with("engine.compression=none"),
            new TestCluster.Machine(
                InstantSource.system(), new InterferingScheduler(), new RealFileSystem()),
            UnaryOperator.identity());
    client = Places.connect(node);
    stores = new ChatStores(client);
    chat = createMessenger();
    chat.join("team", "ana", "zed-name");
    chat.send("team", "ana", Message.of("text", "from-ana"));
    chat.send("team", "zed-name", Message.of("text", "zeds-secret"));
    chat.change(
        "doomed-room",
        ConversationChange.builder().meta(Message.of("title", "doomed-title")).build());
    chat.join("doomed-room", "ana");
    chat.send("doomed-room", "ana", Message.of("text", "doomed-text"));
    chat.join("doomed-room", "without-rows");
    stores.awaitDelivered();
  }

  @AfterEach
  void stop() {
    client.close();
    node.close();
    assertThat(interference.get()).as("an interference whose moment never came").isNull();
  }

  @Test
  @Tag("slow")
  void aCopyThatGoesLiveJustBeforeAUsersLastErasureIsCleaned() throws IOException {
    RestoreSpec backup = stores.backUp(target);
    interference.set(() -> restoreBeside(backup));

    var _ = chat.eraseUser("zed-name", true);

    assertThat(texts(CONVERSATIONS + COPY, "team")).containsExactly("from-ana");
    assertNoFileHas("zeds-secret", "zed-name");
  }

  @Test
  @Tag("long")
  void aCopyThatGoesLiveJustBeforeAConversationsLastErasureIsCleaned() throws IOException {
    RestoreSpec backup = stores.backUp(target);
    interference.set(() -> restoreBeside(backup));

    eraseDoomedRoom();

    assertThat(texts(INBOXES + COPY, "ana")).containsExactlyInAnyOrder("from-ana", "zeds-secret");
    assertNoFileHas("doomed-");
  }

  @Test
  @Tag("long")
  void aStoreThatIsReplacedJustBeforeTheLastErasureFailsIt() {
    RestoreSpec backup = stores.backUp(target);
    interference.set(() -> stores.restore(backup.replacingExisting(), CONVERSATIONS));

    assertThatThrownBy(() -> chat.eraseUser("zed-name", true)).hasMessageContaining("erase again");
  }

  @Test
  @Tag("slow")
  void theIndexesInTheSplitCopyOfAnEarlierMessengerLoseAnErasedConversation() throws IOException {
    // Their indexes take several commands in each of the first two partitions.
    chat.join(
        "doomed-room", IntStream.range(100, 400).mapToObj(i -> "u" + i).toArray(String[]::new));
    stores.awaitDelivered();
    RestoreSpec backup = stores.backUp(target);
    stores.purgeAll();
    var _ = createMessenger();
    restoreBeside(backup);
    long only = client.admin().partitions(INBOXES + COPY).getFirst().partition().partitionId();
    long right = client.admin().splitPartition(only, Identifier.of("u250")).getLast().partitionId();
    var _ = client.admin().splitPartition(right, Identifier.of("without-rows"));

    eraseDoomedRoom();

    assertThat(texts(INBOXES + COPY, "ana")).containsExactlyInAnyOrder("from-ana", "zeds-secret");
    assertNoFileHas("doomed-");
  }

  @Test
  @Tag("long")
  void aCopyThatIsRestoredAfterTheErasureHasNothingOfTheConversation() throws IOException {
    RestoreSpec backup = stores.backUp(target);
    eraseDoomedRoom();

    restoreBeside(backup);

    assertThat(texts(INBOXES + COPY, "ana")).containsExactlyInAnyOrder("from-ana", "zeds-secret");
    assertNoFileHas("doomed-");
  }

  @Test
  @Tag("long")
  void aCopyWithDeliveryLosesWhatIsErasedAndDeliversOn() throws IOException {
    restoreBeside(stores.backUp(target));
    giveCopyDelivery();
    Messenger copy = client.messengerOn(CONVERSATIONS + COPY);
    copy.join("own-room", "bob", "zed-name");
    copy.send("own-room", "zed-name", Message.of("text", "zeds-secret-in-the-copy"));
    copy.join("doomed-room", "bob");
    copy.send("doomed-room", "bob", Message.of("text", "doomed-text-in-the-copy"));
    copy.awaitDelivery("own-room");
    copy.awaitDelivery("doomed-room");
    assertThat(texts(INBOXES + COPY, "bob")).hasSize(2);

    var _ = chat.eraseUser("zed-name", true);
    eraseDoomedRoom();

    assertNoFileHas("zeds-secret", "zed-name", "doomed-");
    copy.send("team", "ana", Message.of("text", "later"));
    copy.awaitDelivery("team");
    assertThat(texts(INBOXES + COPY, "ana")).containsExactly("from-ana", "later");
    assertThat(texts(INBOXES + COPY, "bob")).isEmpty();
    assertThat(texts(INBOXES, "ana")).containsExactly("from-ana");
  }

  @Test
  @Tag("slow")
  void aCopyThatIsGivenDeliveryDuringACleanupBlocksItUntilTheCallIsRepeated() throws IOException {
    restoreBeside(stores.backUp(target));
    moment = "UserErasure.run";
    interference.set(this::giveCopyDelivery);

    assertThatThrownBy(() -> chat.eraseUser("zed-name", true))
        .hasMessageContaining(CONVERSATIONS + COPY + ": the store was given delivery");
    var _ = chat.eraseUser("zed-name", true);

    assertThat(texts(CONVERSATIONS + COPY, "team")).containsExactly("from-ana");
    assertNoFileHas("zeds-secret", "zed-name");
  }

  @Test
  @Tag("long")
  void aCopyThatIsGivenDeliveryJustBeforeTheLastErasureBlocksItToo() throws IOException {
    restoreBeside(stores.backUp(target));
    interference.set(this::giveCopyDelivery);

    assertThatThrownBy(this::eraseDoomedRoom).hasMessageContaining("was given delivery");
    eraseDoomedRoom();

    assertNoFileHas("doomed-");
  }

  /** Each step of a cleanup begins by setting a timeout. */
  private final class InterferingScheduler implements Scheduler {
    @Override
    public Timeout after(long duration, TimeUnit unit) {
      if (interference.get() != null
          && StackWalker.getInstance().walk(all -> all.anyMatch(ErasedCopiesTest.this::isMoment))
          && interference.getAndSet(null) instanceof Runnable action) {
        action.run();
      }
      return REAL.after(duration, unit);
    }

    @Override
    public long millis() {
      return REAL.millis();
    }

    @Override
    public long nanos() {
      return REAL.nanos();
    }

    @Override
    public boolean await(CountDownLatch latch, long millis) throws InterruptedException {
      return REAL.await(latch, millis);
    }
  }

  private boolean isMoment(StackWalker.StackFrame frame) {
    return (frame.getClassName() + "." + frame.getMethodName()).endsWith("." + moment);
  }

  private Messenger createMessenger() {
    return stores.chat().createStores(MessengerSettings.defaults().withoutIndex());
  }

  private void restoreBeside(RestoreSpec backup) {
    var _ = stores.restore(backup.withDeliveryStores().besideExisting(), CONVERSATIONS);
  }

  private void giveCopyDelivery() {
    var _ =
        client
            .stores()
            .alter(
                CONVERSATIONS + COPY,
                StoreAlteration.builder()
                    .delivery(DeliverySettings.of(INBOXES + COPY, MEMBERSHIPS + COPY))
                    .build());
  }

  private void eraseDoomedRoom() {
    var _ = client.stores().erase(ErasureSpec.of(CONVERSATIONS).withTimeline("doomed-room"));
  }

  private List<String> texts(String store, String timeline) {
    List<String> texts = new ArrayList<>();
    client
        .scan(ScanSpec.of(TimelineKey.of(store, timeline)))
        .forEach(entry -> entry.message().getString("text").ifPresent(texts::add));
    return texts;
  }

  private void assertNoFileHas(String... erased) throws IOException {
    for (String text : erased) {
      assertThat(Places.filesWith(data, text)).as(text).isEmpty();
    }
  }
}
