package io.tideline.it;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ERASURE_BLOCKED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ERASURE_RUNNING;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.StatusRuntimeException;
import io.tideline.client.ConversationChange;
import io.tideline.client.DeviceEvent;
import io.tideline.client.DevicePosition;
import io.tideline.client.EntryUpdate;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.ReactionCount;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.ReactionSets;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.EraseUserRequest;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Erases users and conversations on three nodes, and searches all their files afterwards. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class MessengerErasureTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private Path directory;
  private TestCluster cluster;
  private TidelineClient client;
  private Messenger chat;

  /** With one replica, most steps have to ask another node. */
  @BeforeAll
  void start(@TempDir Path temporary) throws Exception {
    directory = temporary;
    cluster = TestCluster.start(directory, 3, null, "engine.compression=none").manual();
    client = TidelineClient.builder().addresses(cluster.grpcAddress(0)).deadline(PATIENCE).build();
    create("chat_inboxes", "user");
    create("chat_memberships", "user", "conversation");
    create("chat_conversations", "conversation");
    chat = client.messenger("chat").createStores();
    cluster.awaitSettled();
  }

  private void create(String store, String... fields) {
    CreateStoreRequest.Builder request = CreateStoreRequest.newBuilder().setName(store);
    request.getOptionsBuilder().setReplicas(1).setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE);
    for (String field : fields) {
      request
          .addIdentifierSchemaBuilder()
          .setName(field)
          .setType(IdentifierType.IDENTIFIER_TYPE_STRING);
    }
    if (fields.length == 1) {
      request.getInitialPartitionsBuilder().addSplitPoints(TestNode.timeline("m"));
    }
    if (store.endsWith("conversations")) {
      request
          .getOptionsBuilder()
          .getMessageIndexBuilder()
          .addFieldsBuilder()
          .setName("text")
          .setType(IndexFieldType.INDEX_FIELD_TYPE_TEXT);
    }
    var _ = cluster.node(0).stores().createStore(request.build());
  }

  @AfterAll
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void noFileKeepsAnErasedUser() {
    String user = "e-ERASEDUSER";
    for (String conversation : List.of("books", "walks")) {
      chat.join(conversation, "ana", "zoe", user);
      send(conversation, user, "xprivatewords");
      long id = send(conversation, "ana", "stays");
      ReactionSets.add(client, chat.conversation(conversation), id, user, "like");
      ReactionSets.add(client, chat.conversation(conversation), id, "zoe", "like");
      chat.markRead(conversation, user, id);
      // Only the copies of this one keep the name.
      id =
          chat.send(
                  conversation,
                  "ana",
                  Message.builder()
                      .put("text", "stays")
                      .put("reaction:like", List.of(user))
                      .build())
              .sequenceId();
      chat.awaitDelivery(conversation);
      client.update(
          chat.conversation(conversation),
          id,
          EntryUpdate.builder().removeFromSet("reaction:like", user).announced().build());
    }
    chat.join("imported", "ana", "ida");
    chat.send(
        "imported",
        "ana",
        Message.builder()
            .put("reactions", List.of("+1 3 " + user + " zoe", "eyes 1 " + user))
            .build());
    chat.leave("imported", "ida");
    chat.awaitDelivery("imported");
    chat.join("others", "ana");
    for (String conversation : List.of("others", "empty")) {
      TimelineKey timeline = TimelineKey.of(chat.store(), conversation);
      client.append(
          timeline, Message.builder().put("sender", user).put("text", "xprivatewords").build());
      long id = client.append(timeline, Message.of("text", "liked")).sequenceId();
      ReactionSets.add(client, chat.conversation(conversation), id, user, "like");
    }
    chat.leave("walks", user);
    send("walks", "ana", "stays");
    assertThat(chat.search(user, "stays").hits()).hasSize(4);
    assertThat(chat.unread(user).messages()).isEqualTo(1);
    assertInFiles("ERASEDUSER", "privatewords");

    chat.eraseUser(user, true);

    assertInNoFile("ERASEDUSER", "privatewords");
    assertThat(
            chat.history("ida", "imported")
                .entries()
                .getFirst()
                .message()
                .getStringList("reactions"))
        .contains(List.of("+1 2 zoe"));
    assertThat(chat.members("books")).containsExactly("ana", "zoe");
    assertThat(chat.conversations(user)).isEmpty();
    assertThat(chat.search("zoe", "stays").hits()).hasSize(5);
    assertThat(chat.history("ana", "books").entries().get(1).toString())
        .contains("reaction:like", "zoe");
  }

  @Test
  void noFileKeepsTheCountedReactionsOfAnErasedUser() {
    String user = "e-ERASEDFAN";
    for (String conversation : List.of("closed", "open", "recalled")) {
      chat.join(conversation, "ana", "zoe");
      send(conversation, "ana", "popular");
      for (String fan : List.of(user, "f1", "f2", "f3", "f4")) {
        chat.change(conversation, ConversationChange.builder().addReaction(1, fan, "like").build());
      }
      chat.change(conversation, ConversationChange.builder().addReaction(1, user, "star").build());
    }
    chat.change(
        "closed", ConversationChange.builder().end(ConversationChange.Ending.CLOSE).build());
    chat.recall("recalled", 1);
    assertInFiles("ERASEDFAN");

    chat.eraseUser(user, false);

    assertInNoFile("ERASEDFAN");
    for (String conversation : List.of("closed", "open")) {
      Map<String, ReactionCount> counts =
          chat.history("ana", conversation).entries().getFirst().reactions();
      assertThat(counts).containsOnlyKeys("like");
      assertThat(counts.get("like").count()).isEqualTo(4);
    }
  }

  @Test
  @Tag("long")
  void messagesStayUnlessAskedAndALaterErasureStillFindsThem() {
    chat.join("films", "fay", "gus");
    send("films", "fay", "ykeptatfirst");

    chat.eraseUser("fay", false);
    assertThat(chat.search("gus", "ykeptatfirst").hits()).hasSize(1);

    chat.eraseUser("fay", true);
    assertInNoFile("keptatfirst");
  }

  @Test
  void noFileKeepsAnErasedConversationAndARepetitionSparesItsSuccessor() {
    String talk = "t-ERASEDTALK";
    String silent = "d-ONLYMEMBERS";
    chat.join(talk, "bob", "tom");
    chat.join(silent, "bob");
    chat.join("lunch", "bob");
    client.meta().put(chat.conversation(talk), Message.of("title", "xcopiedtitle"));
    chat.awaitDelivery(talk);
    send(talk, "bob", "qclosedwords");
    send("lunch", "bob", "noon");
    chat.leave(talk, "tom");
    chat.awaitDelivery(talk);
    assertInFiles("ERASEDTALK", "ONLYMEMBERS", "closedwords", "copiedtitle");
    EraseRequest request = erasure(talk).addPrefixes(TestNode.timeline(silent)).build();

    complete(request, 1);

    assertInNoFile("ERASEDTALK", "ONLYMEMBERS", "closedwords", "copiedtitle");
    assertThat(chat.conversations("bob")).hasSize(1);
    assertThat(chat.conversations("tom")).isEmpty();

    chat.join(talk, "tom");
    long id = send(talk, "tom", "anew");
    complete(request, 2);
    chat.awaitDelivery(talk);
    assertThat(chat.sync("tom", DevicePosition.START).events())
        .extracting(DeviceEvent::sequenceId)
        .containsExactly(id);
  }

  @Test
  @Tag("long")
  void anAbsentNodeBlocksAnErasureAndARepetitionCompletesItAfterARestart() throws Exception {
    Messenger replicated =
        client.messenger("replicated").createStores(MessengerSettings.defaults().withoutIndex());
    replicated.join("h-HELDUP", "ivy");
    replicated.send("h-HELDUP", "ivy", Message.of("text", "jheldwords"));
    replicated.awaitDelivery("h-HELDUP");
    EraseRequest request = erasure("h-HELDUP").setStore(replicated.store()).build();

    cluster.stop(2);
    try {
      Refusals.assertRefused(ERROR_REASON_ERASURE_BLOCKED, () -> complete(request, 1));
    } finally {
      cluster.stop(1);
      cluster.start(1, 2);
    }
    complete(request, 0, ERROR_REASON_ERASURE_BLOCKED);

    assertInNoFile("HELDUP", "heldwords");
  }

  @Test
  void aConversationIsRefusedWhileDeliveryIsOff() {
    Messenger paused =
        client.messenger("paused").createStores(MessengerSettings.defaults().withoutIndex());
    paused.join("team", "kim");
    cluster.node(0).switchDeliveryOff(paused.store());

    assertThatThrownBy(paused::createStores).hasMessageContaining("was switched off");
    Refusals.assertRefused(
        ERROR_REASON_CONDITION_FAILED,
        () -> complete(erasure("team").setStore(paused.store()).build(), 0));
  }

  @Test
  @Tag("long")
  void aJoinDuringAUsersErasureIsErasedToo() throws Exception {
    String user = "l-LATEJOINER";
    Messenger busy =
        client.messenger("busy").createStores(MessengerSettings.defaults().withoutIndex());
    busy.join("first", user);
    EraseUserRequest request =
        EraseUserRequest.newBuilder()
            .setStore(busy.store())
            .setUser(TestNode.timeline(user).getFields(0))
            .setRequestId("one")
            .build();
    Callable<?> erase =
        () -> UserServiceGrpc.newBlockingStub(cluster.node(0).channel()).eraseUser(request);

    cluster.stop(2);
    try {
      Refusals.assertRefused(ERROR_REASON_ERASURE_BLOCKED, () -> complete(erase));
      busy.join("second", user, "max");
    } finally {
      cluster.start(2);
    }
    complete(erase, ERROR_REASON_ERASURE_BLOCKED);

    assertThat(busy.members("second")).containsExactly("max");
    assertInNoFile("LATEJOINER");
  }

  private EraseRequest.Builder erasure(String conversation) {
    return EraseRequest.newBuilder()
        .setStore(chat.store())
        .addTimelines(TestNode.timeline(conversation))
        .setRequestId("one");
  }

  private void complete(EraseRequest request, int node, ErrorReason... alsoPassing) {
    complete(
        () -> ErasureServiceGrpc.newBlockingStub(cluster.node(node).channel()).erase(request),
        alsoPassing);
  }

  private static void complete(Callable<?> call, ErrorReason... alsoPassing) {
    Set<ErrorReason> passing = EnumSet.of(ERROR_REASON_ERASURE_RUNNING, alsoPassing);
    passing.add(ERROR_REASON_PARTITION_UNAVAILABLE);
    var _ =
        await()
            .atMost(PATIENCE)
            .ignoreExceptionsMatching(
                e ->
                    e instanceof StatusRuntimeException refused
                        && passing.contains(Refusals.detail(refused).getReason()))
            .until(call, _ -> true);
  }

  private long send(String conversation, String sender, String text) {
    return chat.send(conversation, sender, Message.of("text", text)).sequenceId();
  }

  private void assertInFiles(String... texts) {
    cluster
        .nodes()
        .forEach(node -> node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance()));
    for (String text : texts) {
      assertThat(FileSearch.filesWith(text, directory))
          .as(text)
          .anyMatch(file -> file.endsWith(".sst"));
    }
  }

  /** Give texts without their beginning, which prefix compression may have taken. */
  private void assertInNoFile(String... texts) {
    for (String text : texts) {
      assertThat(FileSearch.filesWith(text, directory)).as(text).isEmpty();
    }
  }
}
