package io.tideline.server.service.messenger.device;

import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Context;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.proto.internal.v1.Hint;
import io.tideline.proto.internal.v1.HintBatch;
import io.tideline.proto.internal.v1.NodeInboxServiceGrpc;
import io.tideline.proto.internal.v1.ReadUserIndexRequest;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.HideMessagesRequest;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.SetConversationTtlRequest;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.courier.SimulatedCourier;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Samples;
import io.tideline.server.simulation.Transcript;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Devices while the courier stands still. A hint arrives only if the test lets it. */
final class HintedSyncTest {
  private static final String STORE = "chat";

  enum Removal {
    RECALL,
    EDIT,
    DELETE,
    HIDE,
    TRIM,
    EXPIRE,
    LEAVE,
    ERASE_CONVERSATION,
    ERASE_INBOX
  }

  private static final AtomicLong millis = new AtomicLong(1_700_000_000_000L);
  private static final List<HintBatch> sent = new CopyOnWriteArrayList<>();
  private static Consumer<HintBatch> destination;
  private static SimulatedCourier courier;
  private static TestNode node;
  private static Chat chat;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.start(
            TestNode.config(directory),
            new TestCluster.Machine(
                () -> Instant.ofEpochMilli(millis.get()), millis::get, new RealFileSystem()),
            real ->
                courier = new SimulatedCourier(real, new SplittableRandom(1), new Transcript()));
    destination = node.server().hints().divert(sent::add);
    chat = new Chat(node, STORE, 10);
    await().until(courier::leadsAll);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDeviceGetsEachMessageOnceAndInOrderWhateverBecomesOfItsHint(boolean withState) {
    String name = "order-" + withState;
    SyncInboxRequest.Builder device = upToDate(name, withState);
    HintBatch two = send(name, "two");
    HintBatch three = send(name, "three");
    assertThat(pull(device)).isEmpty();

    List.of(three, two, three).forEach(destination);
    assertThat(pull(device)).containsExactly(name + " 2 MESSAGE two", name + " 3 MESSAGE three");
    assertThat(pull(device)).isEmpty();

    send(name, "lost");
    destination.accept(send(name, "five"));
    assertThat(pull(device)).containsExactly(name + " 4 MESSAGE lost", name + " 5 MESSAGE five");

    // As on a node that has neither the hints nor the copies.
    millis.addAndGet(10_000);
    assertThat(chat.inbox(name)).hasSize(1);
    assertThat(pull(device)).isEmpty();

    send(name, "six");
    courier.drain();
    assertThat(pull(device)).containsExactly(name + " 6 MESSAGE six");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTailGetsEachMessageOnceFromItsHintOrItsCopy(boolean withState) throws Exception {
    String name = "tail-" + withState;
    SyncInboxRequest request = upToDate(name, withState).build();
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      Iterator<SyncInboxResponse> tail =
          call.call(() -> InboxServiceGrpc.newBlockingStub(node.channel()).tailInbox(request));
      assertThat(tail.next().getEventsList()).as("it has caught up").isEmpty();

      HintBatch two = send(name, "two");
      destination.accept(two);
      assertThat(nextMessages(tail)).containsExactly(name + " 2 MESSAGE two");
      List.of(two, send(name, "three")).forEach(destination);
      assertThat(nextMessages(tail)).containsExactly(name + " 3 MESSAGE three");
      send(name, "four");
      courier.drain();
      assertThat(nextMessages(tail)).containsExactly(name + " 4 MESSAGE four");
    }
  }

  private static List<String> nextMessages(Iterator<SyncInboxResponse> tail) {
    List<String> events;
    do {
      events = Chat.describe(tail.next()).stream().filter(it -> it.contains("MESSAGE")).toList();
    } while (events.isEmpty());
    return events;
  }

  @Test
  void aReadMarkMakesNoDeviceWithoutStateReadItsConversation() {
    SyncInboxRequest.Builder device = upToDate("reader", false);
    chat.markRead("reader", "reader", 1);
    courier.drain();

    send("reader", "only in the conversation");

    assertThat(pull(device)).isEmpty();
  }

  @Test
  void aLaterReadMarkHidesNoTrimFromADeviceThatReadsInPages() {
    SyncInboxRequest.Builder device = upToDate("paged", false);
    chat.join("second", "paged");
    send("second", "one");
    courier.drain();
    assertThat(pull(device)).containsExactly("second 1 MESSAGE one");

    for (String conversation : List.of("paged", "second")) {
      trim(conversation, 1);
      courier.drain();
    }
    chat.markRead("paged", "paged", 1);
    courier.drain();

    assertThat(pull(device.setLimit(1))).containsExactly("second 1 DELETED", "paged 1 DELETED");
  }

  @Test
  void aRepeatedSendIsNotHintedAgain() {
    upToDate("again", false);
    AppendRequest request =
        AppendRequest.newBuilder()
            .setStore(STORE)
            .setTimeline(timeline("again"))
            .setMessageKey("key")
            .setMessage(Samples.message("two"))
            .build();
    sent.clear();
    assertThat(node.timelines().append(request).getDuplicate()).isFalse();
    assertThat(node.timelines().append(request).getDuplicate()).isTrue();

    assertThat(sent).hasSize(1);
  }

  @Test
  void aReadMarkIsHintedOnlyToItsOwnMember() {
    upToDate("marks", false);
    chat.join("marks", "other");
    sent.clear();
    chat.markRead("marks", "stranger", 1);
    chat.markRead("marks", "other", 1);

    assertThat(sent).hasSize(1);
    assertThat(sent.getFirst().getHints(0).getUsersList())
        .singleElement()
        .matches(user -> user.toStringUtf8().contains("other"));
  }

  @Test
  void onlyThoseWhoAreMembersAtTheSendAreTold() {
    upToDate("former", false);
    chat.join("former", "stays");
    assertThat(send("former", "two").getHints(0).getUsersCount()).isEqualTo(2);
    courier.skipWaits(true);
    chat.leave("former", "former");
    courier.skipWaits(false);

    assertThat(send("former", "secret").getHints(0).getUsersList())
        .singleElement()
        .matches(user -> user.toStringUtf8().contains("stays"));
  }

  @ParameterizedTest
  @EnumSource
  void noHintCountsOnceItsRemovalIsDelivered(Removal removal) {
    String name = "user-" + removal;
    SyncInboxRequest.Builder device = upToDate(name, false);
    HintBatch secret = send(name, "secret");
    destination.accept(secret);
    assertThat(counted(secret)).hasSize(1);

    remove(removal, name);
    chat.awaitDelivery(name);
    assertThat(counted(secret)).isEmpty();
    destination.accept(secret);
    assertThat(counted(secret)).isEmpty();
    // A former member keeps their messages, and an erased inbox takes none out of a conversation.
    if (removal != Removal.LEAVE && removal != Removal.ERASE_INBOX) {
      assertThat(pull(device)).noneMatch(event -> event.contains("secret"));
    }
  }

  private static void remove(Removal removal, String name) {
    switch (removal) {
      case RECALL -> chat.recall(name, 2);
      case EDIT -> chat.edit(name, 2, "harmless");
      case DELETE -> chat.delete(name, 2);
      case HIDE -> {
        var _ =
            UserServiceGrpc.newBlockingStub(node.channel())
                .hideMessages(
                    HideMessagesRequest.newBuilder()
                        .setStore(STORE)
                        .setTimeline(timeline(name))
                        .setUser(chat.device(name).getUser())
                        .addSequenceIds(2)
                        .build());
      }
      case TRIM -> trim(name, 2);
      case EXPIRE -> {
        millis.addAndGet(1_500);
        var _ =
            MemberServiceGrpc.newBlockingStub(node.channel())
                .setConversationTtl(
                    SetConversationTtlRequest.newBuilder()
                        .setStore(STORE)
                        .setTimeline(timeline(name))
                        .setTtlMs(1_000)
                        .setRemoveOlder(true)
                        .build());
      }
      case LEAVE -> chat.leave(name, name);
      case ERASE_CONVERSATION -> erase(STORE, name);
      case ERASE_INBOX -> erase(chat.inboxes(), name);
    }
  }

  private static void trim(String name, long through) {
    var _ =
        node.timelines()
            .trim(
                TrimRequest.newBuilder()
                    .setStore(STORE)
                    .setTimeline(timeline(name))
                    .setThroughSequenceId(through)
                    .build());
  }

  private static void erase(String store, String name) {
    var _ =
        ErasureServiceGrpc.newBlockingStub(node.channel())
            .erase(EraseRequest.newBuilder().setStore(store).addTimelines(timeline(name)).build());
  }

  /** A device of the only member of a conversation with one message. Both have this name. */
  private static SyncInboxRequest.Builder upToDate(String name, boolean withState) {
    chat.join(name, name);
    send(name, "one");
    courier.drain();
    SyncInboxRequest.Builder device = chat.device(name).setWithState(withState);
    assertThat(pull(device)).contains(name + " 1 MESSAGE one");
    return device;
  }

  /** Returns its hint, which has left before the reply. */
  private static HintBatch send(String conversation, String text) {
    millis.addAndGet(10);
    sent.clear();
    chat.send(conversation, text);
    assertThat(sent).hasSize(1);
    return sent.getFirst();
  }

  /** For the first user of a batch. */
  private static List<Hint> counted(HintBatch batch) {
    return NodeInboxServiceGrpc.newBlockingStub(node.channel())
        .readUserIndex(
            ReadUserIndexRequest.newBuilder()
                .setStore(chat.inboxes())
                .setUser(batch.getHints(0).getUsers(0))
                .setHintStamp(batch.getStamp())
                .setChangesAfter(0)
                .setLimit(1)
                .build())
        .getHintsList();
  }

  private static List<String> pull(SyncInboxRequest.Builder device) {
    return Chat.pull(node.channel(), device);
  }
}
