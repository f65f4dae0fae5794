package io.tideline.server.service.messenger.device;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.proto.internal.v1.HintBatch;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.FeedItem;
import io.tideline.proto.v1.HideMessagesRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.OwnWrite;
import io.tideline.proto.v1.ReadFeedRequest;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.proto.v1.TotalUnreadResponse;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.courier.SimulatedCourier;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.simulation.SimulatedLease;
import io.tideline.server.simulation.Transcript;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Ana's lists, badge and feed while the courier stands still. */
final class UndeliveredListsTest {
  private static final IdentifierValue ANA =
      IdentifierValue.newBuilder().setStringValue("ana").build();

  private final AtomicLong millis = new AtomicLong(1_700_000_000_000L);
  private SimulatedCourier courier;
  private TestNode node;
  private Chat chat;

  /** What the conversations have sent. It arrives only through {@code holder}. */
  private final Deque<HintBatch> hints = new ConcurrentLinkedDeque<>();

  private Consumer<HintBatch> holder;

  /** She has read the one message of each conversation. That of "a" is the oldest. */
  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.start(
            TestNode.config(directory),
            new TestCluster.Machine(
                () -> Instant.ofEpochMilli(millis.get()), millis::get, new RealFileSystem()),
            real ->
                courier = new SimulatedCourier(real, new SplittableRandom(1), new Transcript()));
    holder = node.server().hints().divert(hints::add);
    chat = new Chat(node, "chat", 10);
    await().until(courier::leadsAll);
    for (String conversation : List.of("a", "b", "c", "d")) {
      chat.join(conversation, "ana", "bob");
      chat.markRead(conversation, "ana", send(conversation, "bob"));
    }
    courier.drain();
    hints.clear();
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void ownWritesShowBeforeTheirDelivery() {
    send("a", "bob");
    assertExact(own("a", send("a", "ana"), 0));
    courier.drain();

    chat.markRead("a", "ana", 2);
    assertExact(own("a", 3, 2));
  }

  /** After an erasure of the inbox, its index does not serve, and all records are read. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOwnWriteShowsThoughABrokenLeaseHidesItsMembership(boolean isInboxErased) {
    String inboxes = chat.inboxes();
    if (isInboxErased) {
      var _ =
          ErasureServiceGrpc.newBlockingStub(node.channel())
              .erase(
                  EraseRequest.newBuilder()
                      .setStore(inboxes)
                      .addTimelines(TestNode.timeline("ana"))
                      .build());
    }
    try (SimulatedLease lease = new SimulatedLease(node)) {
      lease.freeze(List.of(inboxes, chat.memberships()), () -> true);
      chat.join("e", "ana");
      List<OwnWrite> own = List.of(own("e", send("e", "ana"), 0));
      List<Conversation> exact = list(ListUserConversationsRequest.newBuilder());

      assertThat(lease.whileBroken(() -> list(fromInbox(List.of())))).hasSize(exact.size() - 1);
      assertThat(lease.whileBroken(() -> list(fromInbox(own)))).isEqualTo(exact);
      assertThat(lease.whileBroken(() -> firstRow(own))).isEqualTo(exact.getFirst());
      assertThat(lease.whileBroken(() -> feed(own)).getEntry())
          .isEqualTo(exact.getFirst().getLastMessage());
    }
  }

  @Test
  void hintsShowWhatIsNotDeliveredAndCountOnce() {
    send("a", "bob");
    send("a", "ana");
    send("a", "bob");
    assertThat(firstRow(List.of()).getTimeline()).isEqualTo(TestNode.timeline("d"));
    hints.reversed().forEach(holder.andThen(holder));
    assertExact();
    assertThat(firstRow(List.of()).getUnreadCount()).isEqualTo(2);

    for (long cursor : List.of(3L, 4L)) {
      chat.markRead("a", "ana", cursor);
      hints.forEach(holder);
      assertExact();
    }
    send("a", "bob");
    hints.forEach(holder);
    courier.drain();
    hints.forEach(holder);
    assertExact();

    send("a", "bob");
    courier.drain();
    chat.markRead("a", "ana", 5);
    hints.forEach(holder);
    assertExact();
  }

  @Test
  void aRowComesFromItsHintsUnlessOneIsLost() {
    chat.markRead("a", "ana", send("a", "bob"));
    send("a", "ana");
    hints.forEach(holder);
    Conversation hinted = list(ListUserConversationsRequest.newBuilder()).getFirst();
    send("a", "bob");
    hints.clear();
    assertThat(firstRow(List.of(own("a", 3, 2)))).isEqualTo(hinted);

    send("a", "bob");
    hints.forEach(holder);
    assertExact();
  }

  @Test
  void aLateHintShowsNoRemovedText() {
    long recalled = send("a", "bob");
    chat.recall("a", recalled);
    long hidden = send("b", "bob");
    var _ =
        users()
            .hideMessages(
                HideMessagesRequest.newBuilder()
                    .setStore("chat")
                    .setUser(ANA)
                    .setTimeline(TestNode.timeline("b"))
                    .addSequenceIds(hidden)
                    .build());
    courier.drain();
    hints.forEach(holder);

    assertExact();
    assertThat(list(fromInbox(List.of())))
        .allMatch(row -> row.getLastMessage().getSequenceId() == 1);
  }

  @Test
  void aFeedReadsOnlyTheConversationsThatItsPageNeeds() {
    send("a", "bob");
    assertThat(feed(List.of()).getConversation()).isEqualTo(TestNode.timeline("d"));

    // Their bounds are now too high, so the page needs more than the first two.
    List.of("c", "d").forEach(conversation -> chat.recall(conversation, 1));
    assertThat(feed(List.of()).getConversation()).isEqualTo(TestNode.timeline("a"));
  }

  @Test
  void aWrongOwnWriteChangesNoAnswerAndABadOneIsRefused() {
    chat.join("secret", "bob");
    send("secret", "bob");
    chat.send("without members", "hello");
    assertExact(
        own("secret", 1, 1), own("without members", 1, 0), own("none", 5, 0), own("d", 9, 9));

    assertThatThrownBy(() -> badge(true, Collections.nCopies(101, own("a", 1, 0))))
        .hasMessageContainingAll("own_writes", "101", "100");
    assertThatThrownBy(() -> firstRow(List.of(own("a", 0, -1))))
        .hasMessageContaining("own_writes[0].read_sequence_id");
    assertThatThrownBy(() -> feed(List.of(OwnWrite.getDefaultInstance())))
        .hasMessageContaining("own_writes[0].timeline");
  }

  /** The reads that go by her index equal those that read all conversations. */
  private void assertExact(OwnWrite... writes) {
    List<OwnWrite> own = List.of(writes);
    List<Conversation> exact = list(ListUserConversationsRequest.newBuilder());
    assertThat(list(fromInbox(own))).isEqualTo(exact);
    assertThat(firstRow(own)).isEqualTo(exact.getFirst());
    assertThat(list(fromInbox(own).setFromInbox(false).setAsDelivered(true).setLimit(1)))
        .containsExactly(exact.getFirst());
    assertThat(badge(true, own)).isEqualTo(badge(false, List.of()));
    assertThat(feed(own).getEntry()).isEqualTo(exact.getFirst().getLastMessage());
  }

  private Conversation firstRow(List<OwnWrite> own) {
    return list(fromInbox(own).setLimit(1)).getFirst();
  }

  private static ListUserConversationsRequest.Builder fromInbox(List<OwnWrite> own) {
    return ListUserConversationsRequest.newBuilder().setFromInbox(true).addAllOwnWrites(own);
  }

  private List<Conversation> list(ListUserConversationsRequest.Builder request) {
    return users()
        .listUserConversations(request.setStore("chat").setUser(ANA).build())
        .getConversationsList();
  }

  private TotalUnreadResponse badge(boolean asDelivered, List<OwnWrite> own) {
    return users()
        .totalUnread(
            TotalUnreadRequest.newBuilder()
                .setStore("chat")
                .setUser(ANA)
                .setAsDelivered(asDelivered)
                .addAllOwnWrites(own)
                .build());
  }

  private FeedItem feed(List<OwnWrite> own) {
    return users()
        .readFeed(
            ReadFeedRequest.newBuilder()
                .setStore("chat")
                .setUser(ANA)
                .setLimit(1)
                .addAllOwnWrites(own)
                .build())
        .getItems(0);
  }

  private UserServiceGrpc.UserServiceBlockingStub users() {
    return UserServiceGrpc.newBlockingStub(node.channel());
  }

  private long send(String conversation, String sender) {
    millis.addAndGet(10);
    AppendRequest.Builder request =
        AppendRequest.newBuilder().setStore("chat").setTimeline(TestNode.timeline(conversation));
    request
        .getMemberMessageBuilder()
        .setSender(IdentifierValue.newBuilder().setStringValue(sender))
        .setMessage(TestNode.message("of " + sender));
    return node.timelines().append(request.build()).getSequenceId();
  }

  private static OwnWrite own(String conversation, long sent, long read) {
    return OwnWrite.newBuilder()
        .setTimeline(TestNode.timeline(conversation))
        .setSentSequenceId(sent)
        .setReadSequenceId(read)
        .build();
  }
}
