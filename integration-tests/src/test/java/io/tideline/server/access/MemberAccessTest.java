package io.tideline.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Conversation;
import io.tideline.client.DeliverySettings;
import io.tideline.client.DeviceEvent;
import io.tideline.client.DevicePosition;
import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.Filter;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.ListOptions;
import io.tideline.client.MemberChange;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MetaBatch;
import io.tideline.client.MetaUpdate;
import io.tideline.client.PartitionBacklog;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.client.search.IndexSchema;
import io.tideline.server.node.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Only joining and leaving decide what a user sees. The conversations have three replicas on four
 * secured nodes, so each check meets a leader, a follower and a node that forwards.
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class MemberAccessTest {

  private static final String STORE = "im_conversations";
  private static final String RECORDS = "im_memberships";
  private static final Message MUTED = Message.builder().put("muted", true).build();

  private enum Write {
    PUT,
    BATCH,
    CREATE,
    WRITE_BACK,
    DELETE,
    DELETE_TIMELINE
  }

  private final List<TidelineClient> clients = new ArrayList<>();
  private Callers callers;
  private TestCluster cluster;
  private TestIssuer issuer;
  private TidelineClient app;
  private Messenger chat;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    callers = new Callers(directory);
    cluster =
        TestCluster.startSecure(directory, 4, callers.certificates(), Callers.LONG_WAITS).manual();
    for (int node = 0; node < 4; node++) {
      clients.add(
          TidelineClient.builder()
              .addresses(cluster.grpcAddress(node))
              .tls(TlsOptions.folder(callers.certificates().account("admin")))
              .build());
    }
    app = clients.getFirst();
    var _ =
        app.stores()
            .create(
                StoreSpec.builder(STORE)
                    .identifierField("conversation", IdentifierType.STRING)
                    .replicas(3)
                    .splitPoint(Identifier.of("m"))
                    .messageIndex(IndexSchema.builder().text("text").build())
                    .build());
    chat = app.messenger("im").createStores();
    issuer =
        TestIssuer.create(
            cluster.node(0),
            "app",
            InstantSource.system(),
            TestIssuer.member(STORE).toBuilder().setMembershipStore(RECORDS).build());
    var _ = app.stores().awaitIndexes(STORE, Duration.ofMinutes(1));
  }

  @AfterAll
  void stop() {
    clients.forEach(TidelineClient::close);
    callers.close();
    cluster.close();
  }

  @ParameterizedTest
  @EnumSource
  void noMetaWriteGrantsOrEndsAccess(Write write) {
    String room = write.name();
    String member = "member" + room;
    String former = "former" + room;
    String stranger = "stranger" + room;
    chat.join(room, "host");
    send(room);
    chat.join(room, member, former);
    send(room);
    Message beforeLeaving = app.meta().get(record(former, room)).orElseThrow().fields();
    assertSees(former, room, 2);
    chat.leave(room, former);
    send(room);
    assertSees(former, room, 2);

    app.meta().put(record(stranger, room), Message.of("note", "invited"));
    for (String user : List.of(member, former, stranger)) {
      TimelineKey record = record(user, room);
      switch (write) {
        case PUT -> app.meta().put(record, MUTED);
        case BATCH ->
            app.meta().putAll(MetaBatch.builder(RECORDS).put(record.identifier(), MUTED).build());
        case CREATE -> {
          app.meta().delete(record);
          app.meta()
              .update(record, MetaUpdate.builder().set("muted", true).createIfAbsent().build());
        }
        case WRITE_BACK -> {
          Message read =
              user.equals(former) ? beforeLeaving : app.meta().get(record).orElseThrow().fields();
          app.meta().put(record, read.toBuilder().putAll(MUTED).build());
        }
        case DELETE -> app.meta().delete(record);
        case DELETE_TIMELINE -> app.deleteTimeline(record);
      }
    }
    send(room);

    assertSees(member, room, 2, 3, 4);
    assertSees(former, room, 2);
    assertThat(app.meta().get(record(former, room)).orElseThrow().fields().getLong("through"))
        .hasValue(2);
    assertIsStranger(stranger, room);
    chat.join(room, stranger);
    for (String user : List.of(member, former, stranger)) {
      assertThat(
              chat.conversations(user, ListOptions.defaults().whereMember(Filter.exists("muted"))))
          .hasSize(room.startsWith("DELETE") ? 0 : 1);
    }
  }

  @Test
  void aWriteThatAsksForOtherRangesIsRefused() {
    chat.join("ranges", "host", "ida", "jon");
    send("ranges");
    chat.leave("ranges", "jon");

    assertRefused(
        ErrorCode.CONDITION_FAILED,
        () ->
            app.meta()
                .update(record("ida", "ranges"), MetaUpdate.builder().set("through", 1).build()));
    assertRefused(
        ErrorCode.CONDITION_FAILED,
        () ->
            app.meta()
                .update(record("jon", "ranges"), MetaUpdate.builder().remove("through").build()));
    assertRefused(
        ErrorCode.CONDITION_FAILED,
        () ->
            app.meta()
                .update(
                    record("jon", "ranges"), MetaUpdate.builder().increment("through", 9).build()));
    assertRefused(
        ErrorCode.CONDITION_FAILED,
        () -> app.meta().put(record("kim", "ranges"), Message.builder().put("after", 0).build()));
    assertIsStranger("kim", "ranges");
  }

  @Test
  void aMuteOpensNothingWhileDeliveryIsOffAndDeletedRecordsReturnAfterwards() {
    chat.join("off", "host", "pia");
    send("off");
    DeliverySettings delivery = app.stores().definition(STORE).delivery().orElseThrow();
    cluster.node(0).switchDeliveryOff(STORE);
    try {
      clients.forEach(client -> assertThat(client.stores().definition(STORE).delivery()).isEmpty());
      app.meta().put(record("quin", "off"), MUTED);
      assertThat(scan(phones("quin").getFirst(), "off")).isEmpty();
      app.meta().delete(record("pia", "off"));
      assertThat(app.meta().get(record("pia", "off"))).isEmpty();
    } finally {
      app.stores().alter(STORE, StoreAlteration.builder().delivery(delivery).build());
      clients.forEach(
          client -> assertThat(client.stores().definition(STORE).delivery()).isPresent());
    }

    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> chat.backlog().stream().allMatch(PartitionBacklog::isDelivered));
    assertSees("pia", "off", 1);
  }

  @Test
  void historyIsReadableButNotUnread() {
    chat.join("old", "host", "lea");
    send("old");
    chat.leave("old", "lea");
    IntStream.range(0, 1_500)
        .mapToObj(_ -> chat.sendAsync("old", "host", Message.of("text", "x")))
        .toList()
        .forEach(CompletableFuture::join);
    chat.changeMembers("old", MemberChange.builder().join("lea", "max").withHistory().build());

    assertUnread("max", 0);
    assertUnread("lea", 1);
    assertThat(chat.conversations("lea"))
        .extracting(row -> row.lastMessage().sequenceId())
        .containsExactly(1_501L);
    send("old");
    assertUnread("max", 1);
    assertUnread("lea", 2);
  }

  @Test
  void aPresentMemberGainsHistoryOnce() {
    chat.join("late", "host");
    send("late");
    chat.join("late", "ned");
    send("late");
    MemberChange history = MemberChange.builder().join("ned").withHistory().build();

    assertThat(chat.changeMembers("late", history).changedCount()).isEqualTo(1);
    assertThat(chat.changeMembers("late", history).changedCount()).isZero();
    assertThat(chat.history("ned", "late").entries()).hasSize(2);
    assertThat(chat.search("ned", "word").hits()).hasSize(2);
    assertUnread("ned", 1);
  }

  @Test
  void aFormerMemberKeepsTheTitleOfTheirTimeAndHasNothingUnread() {
    TimelineKey room = chat.conversation("titled");
    chat.join("titled", "host", "ola");
    app.meta()
        .put(
            room, Message.builder().put("title", "Hikers").put("picture", new byte[5_000]).build());
    send("titled");
    chat.leave("titled", "ola");
    app.meta().put(room, Message.of("title", "Without Ola"));

    assertUnread("ola", 0);
    for (TidelineClient phone : phones("ola")) {
      assertThat(phone.messenger("im").conversations("ola"))
          .extracting(Conversation::meta)
          .containsExactly(Message.of("title", "Hikers"));
    }
    app.meta().delete(room);
    assertThat(chat.conversations("ola"))
        .extracting(Conversation::meta)
        .containsExactly(Message.empty());
  }

  private void assertUnread(String user, int count) {
    for (TidelineClient phone : phones(user)) {
      assertThat(phone.messenger("im").unread(user).messages()).isEqualTo(count);
      assertThat(phone.messenger("im").conversations(user))
          .extracting(Conversation::unreadCount)
          .containsExactly(count);
    }
  }

  private void assertSees(String user, String room, long... ids) {
    List<Long> seen = LongStream.of(ids).boxed().toList();
    for (TidelineClient phone : phones(user)) {
      assertThat(scan(phone, room)).isEqualTo(seen);
      assertThat(phone.messenger("im").history(user, room).entries())
          .extracting(Entry::sequenceId)
          .isEqualTo(seen.reversed());
      assertThat(phone.messenger("im").conversations(user))
          .extracting(row -> row.lastMessage().sequenceId())
          .containsExactly(seen.getLast());
    }
    assertThat(chat.search(user, "word").hits())
        .extracting(hit -> hit.entry().sequenceId())
        .containsExactlyInAnyOrderElementsOf(seen);
    chat.awaitDelivery(room);
    assertThat(chat.sync(user, DevicePosition.START).events())
        .extracting(DeviceEvent::sequenceId)
        .isEqualTo(seen);
  }

  private void assertIsStranger(String user, String room) {
    for (TidelineClient phone : phones(user)) {
      assertRefused(ErrorCode.PERMISSION_DENIED, () -> scan(phone, room));
      assertThat(phone.messenger("im").conversations(user)).isEmpty();
      assertThat(phone.messenger("im").unread(user).messages()).isZero();
    }
    assertThat(chat.search(user, "word").hits()).isEmpty();
  }

  private static void assertRefused(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            TidelineException.class, refusal -> assertThat(refusal.code()).isEqualTo(code));
  }

  private List<Long> scan(TidelineClient phone, String room) {
    return phone.scanPage(ScanSpec.of(chat.conversation(room))).entries().stream()
        .map(Entry::sequenceId)
        .toList();
  }

  private List<TidelineClient> phones(String user) {
    String token = issuer.token(user);
    return clients.stream().map(client -> client.withToken(() -> token)).toList();
  }

  private void send(String room) {
    chat.send(room, "host", Message.of("text", "word"));
  }

  private static TimelineKey record(String user, String room) {
    return TimelineKey.of(RECORDS, user, room);
  }
}
