package io.tideline.server.service.messenger.device;

import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.tideline.proto.internal.v1.DevicePosition;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.ChangeConversationRequest;
import io.tideline.proto.v1.ChangeMembersRequest;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.Ending;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.EraseUserRequest;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.ForgetConversationRequest;
import io.tideline.proto.v1.HideMessagesRequest;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.SetConversationTtlRequest;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Devices that ask for nothing, on three nodes of which one has each partition. */
@Tag("slow")
final class DefaultSyncTest {
  private static final String STORE = "chat";

  /** What takes messages from "one", "two", "three". */
  enum Removal {
    HIDE("one three"),
    CLEAR("three"),
    TRIM("three"),
    EXPIRE(""),
    FORGET(""),
    DISSOLVE(""),
    ERASE("");

    final String left;

    Removal(String left) {
      this.left = left;
    }
  }

  private static TestCluster cluster;
  private static TestNode node;
  private static Chat chat;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = TestCluster.start(directory, 3).manual();
    node = cluster.node(0);
    chat = new Chat(node, STORE, 2);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @ParameterizedTest
  @EnumSource
  void aSyncAndATailCarryEachRemoval(Removal removal) throws Exception {
    String user = "user-" + removal;
    List<String> groups = List.of("a-small-" + removal, "x-large-" + removal);
    chat.join(groups.getFirst(), user);
    chat.join(groups.getLast(), user, "second", "third");
    groups.forEach(group -> chat.send(group, "one", "two", "three"));
    groups.forEach(chat::awaitDelivery);
    Mirror syncing = new Mirror(chat.device(user).setLimit(1));
    assertThat(syncing.sync().texts()).isEqualTo("one two three one two three");

    Mirror tailing = new Mirror(chat.device(user));
    String left = (removal.left + " " + removal.left).strip();
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      Iterator<SyncInboxResponse> tail = call.call(tailing::tail);
      tailing.follow(tail, "one two three one two three");
      groups.forEach(group -> remove(removal, group, user));
      tailing.follow(tail, left);
    }

    assertThat(syncing.sync().texts()).isEqualTo(left);
    assertThat(Chat.pull(node.channel(), chat.device(user)))
        .allMatch(event -> event.contains(" MESSAGE "))
        .hasSameSizeAs(syncing.messages.keySet());
  }

  private static void remove(Removal removal, String group, String user) {
    var members = MemberServiceGrpc.newBlockingStub(node.channel());
    switch (removal) {
      case HIDE -> hide(group, user, HideMessagesRequest.newBuilder().addSequenceIds(2));
      case CLEAR -> hide(group, user, HideMessagesRequest.newBuilder().setThroughSequenceId(2));
      case TRIM -> trim(group, 2);
      case EXPIRE -> {
        var _ =
            members.setConversationTtl(
                SetConversationTtlRequest.newBuilder()
                    .setStore(STORE)
                    .setTimeline(timeline(group))
                    .setTtlMs(1_000)
                    .setRemoveOlder(true)
                    .build());
      }
      case FORGET -> {
        chat.leave(group, user);
        var _ =
            UserServiceGrpc.newBlockingStub(node.channel())
                .forgetConversation(
                    ForgetConversationRequest.newBuilder()
                        .setStore(STORE)
                        .setTimeline(timeline(group))
                        .setUser(chat.device(user).getUser())
                        .build());
      }
      case DISSOLVE -> {
        var _ = members.changeConversation(step(group).setEnding(Ending.ENDING_DISSOLVE).build());
      }
      case ERASE -> {
        var _ =
            ErasureServiceGrpc.newBlockingStub(node.channel())
                .erase(
                    EraseRequest.newBuilder()
                        .setStore(STORE)
                        .addTimelines(timeline(group))
                        .build());
      }
    }
  }

  @Test
  void onlyRemovalsOfWhatTheDeviceMayHaveAreTold() {
    chat.join("once", "early");
    chat.send("once", "before");
    chat.join("once", "ana");
    chat.send("once", "two", "three", "four", "five");
    SyncInboxRequest.Builder device = chat.device("ana");
    assertThat(next(device, "once")).hasSize(4);

    hide("once", "ana", HideMessagesRequest.newBuilder().addSequenceIds(5));
    assertThat(next(device, "once")).containsExactly("once 5 DELETED");
    hide("once", "ana", HideMessagesRequest.newBuilder().addSequenceIds(4));
    // The first comes again unless its delivery was settled in between.
    assertThat(next(device, "once"))
        .contains("once 4 DELETED")
        .isSubsetOf("once 4 DELETED", "once 5 DELETED");
    trim("once", 2);
    assertThat(next(device, "once")).containsExactly("once 2 DELETED");
    chat.markRead("once", "ana", 3);
    assertThat(next(device, "once")).isEmpty();
  }

  @Test
  void aCapReachesATail() throws Exception {
    Chat capped = new Chat(node, "capped", 2);
    capped.join("team", "bob");
    capped.send("team", "one", "two");
    Mirror phone = new Mirror(capped.device("bob"));
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      Iterator<SyncInboxResponse> tail = call.call(phone::tail);
      phone.follow(tail, "one two");
      AlterStoreRequest.Builder cap =
          AlterStoreRequest.newBuilder().setName("capped").addUpdateFields("retention_max_entries");
      cap.getOptionsBuilder().setRetentionMaxEntries(2);
      var _ = node.stores().alterStore(cap.build());
      capped.awaitDelivery("team");
      capped.send("team", "three");
      phone.follow(tail, "two three");
    }
  }

  @Test
  void aPositionOfRelease07GoesOnAndDropsWhatItHasKept() throws Exception {
    chat.join("kept", "cy");
    chat.join("lost", "cy");
    chat.send("kept", "one", "two");
    chat.send("lost", "secret");
    SyncInboxRequest.Builder device = chat.device("cy");
    assertThat(next(device, "kept", "lost")).hasSize(3);

    assertThat(next(ofRelease07(device))).isEmpty();
    trim("kept", 1);
    assertThat(next(ofRelease07(device), "kept")).containsExactly("kept 1 DELETED");

    remove(Removal.ERASE, "lost", "cy");
    SyncInboxRequest.Builder old = ofRelease07(device);
    assertThat(next(old))
        .containsExactly("kept 1 DELETED", "0 REWOUND", "kept 0 REWOUND", "kept 2 MESSAGE two");
    assertThat(next(old)).isEmpty();
  }

  private static SyncInboxRequest.Builder ofRelease07(SyncInboxRequest.Builder device)
      throws Exception {
    ByteString sealed = device.getPosition();
    DevicePosition.Builder fields =
        DevicePosition.parseFrom(sealed.substring(0, sealed.size() - Integer.BYTES)).toBuilder();
    return device.clone().setPosition(Position.seal(fields.clearRemovals().clearNames().build()));
  }

  @Test
  void aFileThatIsTakenOutOfAListReachesNoOfflineDevice() {
    chat.join("files", "dora");
    chat.send("files", "first");
    Mirror offline = new Mirror(chat.device("dora")).sync();
    FieldOperation.Builder files = FieldOperation.newBuilder();
    files.getRemoveFromSetBuilder().addValues("secret.pdf");
    var sent = TestNode.message("see these").toBuilder();
    sent.putFields(
        "files", Value.newBuilder().setStringListValue(files.getRemoveFromSet()).build());
    var _ =
        node.timelines()
            .append(
                AppendRequest.newBuilder()
                    .setStore(STORE)
                    .setTimeline(timeline("files"))
                    .setMessage(sent)
                    .build());
    chat.awaitDelivery("files");
    assertThat(chat.inbox("dora").toString()).contains("secret.pdf");
    Mirror former = new Mirror(chat.device("dora")).sync();
    chat.leave("files", "dora");
    former.sync();

    var _ =
        node.timelines()
            .update(
                UpdateRequest.newBuilder()
                    .setStore(STORE)
                    .setTimeline(timeline("files"))
                    .setSequenceId(2)
                    .putOperations("files", files.build())
                    .build());
    chat.awaitDelivery("files");

    assertThat(chat.inbox("dora").toString()).doesNotContain("secret.pdf");
    for (Mirror device : List.of(offline, former)) {
      assertThat(device.sync().messages.toString()).contains("see these").doesNotContain("secret");
    }
  }

  @Test
  void aReactionThatIsTakenBackLeavesAFormerMembersDevice() {
    chat.join("liked", "eve", "fay");
    chat.send("liked", "text");
    ChangeConversationRequest.Builder like = step("liked");
    like.getUpdateBuilder()
        .setSequenceId(1)
        .getReactionBuilder()
        .setKind("like")
        .setUser(chat.device("fay").getUser());
    var members = MemberServiceGrpc.newBlockingStub(node.channel());
    var _ = members.changeConversation(like.build());
    chat.leave("liked", "eve");
    chat.awaitDelivery("liked");
    Mirror former = new Mirror(chat.device("eve")).sync();
    assertThat(former.messages.toString()).contains("fay");

    like.getUpdateBuilder().getReactionBuilder().setRemove(true);
    var _ = members.changeConversation(like.build());
    chat.awaitDelivery("liked");

    assertThat(former.sync().messages.toString()).contains("text").doesNotContain("fay");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDeviceKeepsNothingErasedWhenItsUserJoinsAgain(boolean withHistory) throws Exception {
    String user = "erased-" + withHistory;
    String[] groups = {"a-small-" + user, "x-large-" + user};
    chat.join(groups[0], "gus", user);
    chat.join(groups[1], "gus", user, "third");
    for (String group : groups) {
      chat.send(group, "liked", "recalled");
      write(group, user);
    }
    chat.awaitDelivery(groups);
    Mirror syncing = new Mirror(chat.device(user).setLimit(1)).sync();
    Mirror tailing = new Mirror(chat.device(user)).sync();
    Mirror adopted = new Mirror(chat.device(user)).sync();
    adopted.request.setPosition(ofRelease07(adopted.request).getPosition());
    assertThat(syncing.texts()).isEqualTo("liked recalled own liked recalled own");
    assertThat(syncing.messages.get(groups[0] + " 001").toString()).contains(user, "star");

    var _ =
        UserServiceGrpc.newBlockingStub(node.channel())
            .eraseUser(
                EraseUserRequest.newBuilder()
                    .setStore(STORE)
                    .setUser(chat.device(user).getUser())
                    .setWithMessages(true)
                    .setRequestId(user)
                    .build());
    for (String group : groups) {
      chat.recall(group, 2);
      var _ =
          MemberServiceGrpc.newBlockingStub(node.channel())
              .changeMembers(
                  ChangeMembersRequest.newBuilder()
                      .setStore(STORE)
                      .setTimeline(timeline(group))
                      .addJoin(chat.device(user).getUser())
                      .setWithHistory(withHistory)
                      .build());
      chat.send(group, "again");
    }
    chat.awaitDelivery(groups);

    try (Context.CancellableContext call = Context.current().withCancellation()) {
      Iterator<SyncInboxResponse> tail = call.call(tailing::tail);
      while (tailing.texts().split("again", -1).length <= groups.length) {
        tailing.apply(tail.next());
      }
    }
    for (Mirror device : List.of(syncing.sync(), tailing, adopted.sync())) {
      assertThat(device.texts()).isEqualTo(withHistory ? "liked again liked again" : "again again");
      assertThat(device.messages.values())
          .filteredOn(entry -> !entry.getRecalled())
          .noneMatch(entry -> entry.toString().contains(user) || entry.getReactionsCount() > 0);
    }
  }

  /** Sends a message, and gives the first one both kinds of reaction. */
  private static void write(String group, String user) {
    var members = MemberServiceGrpc.newBlockingStub(node.channel());
    ChangeConversationRequest.Builder own = step(group).setMessage(TestNode.message("own"));
    own.getMessageBuilder().putFields("sender", Value.newBuilder().setStringValue(user).build());
    FieldOperation.Builder like = FieldOperation.newBuilder();
    like.getAddToSetBuilder().addValues(user);
    ChangeConversationRequest.Builder inSet = step(group);
    inSet.getUpdateBuilder().setSequenceId(1).putOperations("reaction:like", like.build());
    ChangeConversationRequest.Builder asRecord = step(group);
    asRecord
        .getUpdateBuilder()
        .setSequenceId(1)
        .getReactionBuilder()
        .setKind("star")
        .setUser(chat.device(user).getUser());
    for (ChangeConversationRequest.Builder step : List.of(own, inSet, asRecord)) {
      var _ = members.changeConversation(step.build());
    }
  }

  private static List<String> next(SyncInboxRequest.Builder device, String... delivered) {
    chat.awaitDelivery(delivered);
    return Chat.pull(cluster.node(1).channel(), device);
  }

  private static ChangeConversationRequest.Builder step(String group) {
    return ChangeConversationRequest.newBuilder().setStore(STORE).setTimeline(timeline(group));
  }

  private static void hide(String group, String user, HideMessagesRequest.Builder ids) {
    ids.setStore(STORE).setTimeline(timeline(group)).setUser(chat.device(user).getUser());
    var _ = UserServiceGrpc.newBlockingStub(node.channel()).hideMessages(ids.build());
  }

  private static void trim(String group, long through) {
    var _ =
        node.timelines()
            .trim(
                TrimRequest.newBuilder()
                    .setStore(STORE)
                    .setTimeline(timeline(group))
                    .setThroughSequenceId(through)
                    .build());
  }

  /** Applies events as the manual of 0.7 tells a device without state. It has no clock. */
  private static final class Mirror {
    /** By conversation and id. */
    final Map<String, Entry> messages = new TreeMap<>();

    private final SyncInboxRequest.Builder request;

    Mirror(SyncInboxRequest.Builder request) {
      this.request = request;
    }

    Mirror sync() {
      SyncInboxResponse page;
      do {
        page =
            InboxServiceGrpc.newBlockingStub(cluster.node(1).channel()).syncInbox(request.build());
        apply(page);
      } while (page.getHasMore());
      return this;
    }

    /** Ends before the minute after which a tail reads without news. */
    Iterator<SyncInboxResponse> tail() {
      return InboxServiceGrpc.newBlockingStub(cluster.node(2).channel())
          .withDeadlineAfter(55, TimeUnit.SECONDS)
          .tailInbox(request.build());
    }

    void follow(Iterator<SyncInboxResponse> tail, String until) {
      while (!texts().equals(until)) {
        apply(tail.next());
      }
    }

    private void apply(SyncInboxResponse page) {
      for (DeviceEvent event : page.getEventsList()) {
        String conversation = event.getConversation().getFields(0).getStringValue() + " ";
        String key = conversation + "%03d".formatted(event.getSequenceId());
        switch (event.getKind()) {
          case DEVICE_EVENT_KIND_MESSAGE ->
              assertThat(messages.put(key, event.getEntry())).as("%s once", key).isNull();
          case DEVICE_EVENT_KIND_CHANGED -> messages.replace(key, event.getEntry());
          case DEVICE_EVENT_KIND_DELETED -> messages.remove(key);
          case DEVICE_EVENT_KIND_REWOUND ->
              messages.keySet().removeIf(it -> it.startsWith(conversation));
          default -> throw new AssertionError("a device without state gets " + event);
        }
      }
      request.setPosition(page.getPosition());
    }

    String texts() {
      return messages.values().stream()
          .filter(entry -> !entry.getRecalled())
          .map(entry -> entry.getMessage().getFieldsOrThrow("text").getStringValue())
          .collect(Collectors.joining(" "));
    }
  }
}
