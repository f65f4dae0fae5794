package io.tideline.server.service.messenger.device;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.tideline.proto.v1.AwaitDeliveryRequest;
import io.tideline.proto.v1.ChangeMembersRequest;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.DeliveryServiceGrpc;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import io.tideline.server.service.Samples;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Three stores with delivery, of one replica each. Conversations from "m" on have a second
 * partition.
 */
public final class Chat {
  private final TestNode node;
  private final String store;

  public Chat(TestNode node, String store, int fanOutMembersMax) {
    this(node, store, fanOutMembersMax, 1);
  }

  Chat(TestNode node, String store, int fanOutMembersMax, int inboxReplicas) {
    this.node = node;
    this.store = store;
    StoreOptions options =
        StoreOptions.newBuilder()
            .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
            .setReplicas(1)
            .build();
    node.createStore(inboxes(), options.toBuilder().setReplicas(inboxReplicas).build());
    IdentifierType text = IdentifierType.IDENTIFIER_TYPE_STRING;
    var _ =
        node.stores()
            .createStore(
                CreateStoreRequest.newBuilder()
                    .setName(memberships())
                    .addAllIdentifierSchema(Samples.schema(text, text))
                    .setOptions(options)
                    .build());
    node.createStore(
        store,
        options.toBuilder()
            .setDelivery(
                DeliveryOptions.newBuilder()
                    .setInboxStore(inboxes())
                    .setMembershipStore(memberships())
                    .setFanOutMembersMax(fanOutMembersMax))
            .build(),
        "m");
  }

  public String inboxes() {
    return store + "_inboxes";
  }

  public String memberships() {
    return store + "_memberships";
  }

  public void join(String conversation, String... users) {
    change(
        conversation,
        ChangeMembersRequest.newBuilder().addAllJoin(Stream.of(users).map(Chat::user).toList()));
  }

  public void leave(String conversation, String user) {
    change(conversation, ChangeMembersRequest.newBuilder().addRemove(user(user)));
  }

  private void change(String conversation, ChangeMembersRequest.Builder request) {
    request.setStore(store).setTimeline(TestNode.timeline(conversation));
    var _ =
        Refusals.retried(
            () -> MemberServiceGrpc.newBlockingStub(node.channel()).changeMembers(request.build()));
  }

  public void send(String conversation, String... texts) {
    for (String text : texts) {
      node.append(store, conversation, text);
    }
  }

  public void edit(String conversation, long id, String text) {
    var _ =
        node.timelines()
            .update(
                UpdateRequest.newBuilder()
                    .setStore(store)
                    .setTimeline(TestNode.timeline(conversation))
                    .setSequenceId(id)
                    .putSetFields("text", Samples.text(text))
                    .build());
  }

  void react(String conversation, long id) {
    FieldOperation like =
        FieldOperation.newBuilder().setIncrement(Value.newBuilder().setInt64Value(1)).build();
    var _ =
        node.timelines()
            .update(
                UpdateRequest.newBuilder()
                    .setStore(store)
                    .setTimeline(TestNode.timeline(conversation))
                    .setSequenceId(id)
                    .putOperations("likes", like)
                    .build());
  }

  public void recall(String conversation, long id) {
    var _ =
        node.timelines()
            .recall(
                RecallRequest.newBuilder()
                    .setStore(store)
                    .setTimeline(TestNode.timeline(conversation))
                    .setSequenceId(id)
                    .build());
  }

  void delete(String conversation, long id) {
    var _ =
        node.timelines()
            .delete(
                DeleteRequest.newBuilder()
                    .setStore(store)
                    .setTimeline(TestNode.timeline(conversation))
                    .setSequenceId(id)
                    .build());
  }

  void markRead(String conversation, String user, long id) {
    CommitCursorsRequest.Builder request = CommitCursorsRequest.newBuilder().setStore(store);
    request
        .addCursorsBuilder()
        .setTimeline(TestNode.timeline(conversation))
        .setReader(user)
        .setSequenceId(id);
    var _ = CursorServiceGrpc.newBlockingStub(node.channel()).commitCursors(request.build());
  }

  public void awaitDelivery(String... conversations) {
    for (String conversation : conversations) {
      AwaitDeliveryRequest request =
          AwaitDeliveryRequest.newBuilder()
              .setStore(store)
              .setTimeline(TestNode.timeline(conversation))
              .build();
      var _ =
          Refusals.retried(
              () -> DeliveryServiceGrpc.newBlockingStub(node.channel()).awaitDelivery(request));
    }
  }

  List<Entry> inbox(String user) {
    return node.timelines()
        .scan(
            ScanRequest.newBuilder()
                .setStore(inboxes())
                .setTimeline(TestNode.timeline(user))
                .setLimit(1_000)
                .build())
        .getEntriesList();
  }

  void trimInbox(String user, long through) {
    var _ =
        node.timelines()
            .trim(
                TrimRequest.newBuilder()
                    .setStore(inboxes())
                    .setTimeline(TestNode.timeline(user))
                    .setThroughSequenceId(through)
                    .build());
  }

  /** The first request of a new device. */
  public SyncInboxRequest.Builder device(String user) {
    return SyncInboxRequest.newBuilder().setStore(store).setUser(user(user));
  }

  private static IdentifierValue user(String name) {
    return IdentifierValue.newBuilder().setStringValue(name).build();
  }

  /** Pulls all that is new, and moves the request's position. */
  public static List<String> pull(Channel channel, SyncInboxRequest.Builder device) {
    List<String> events = new ArrayList<>();
    SyncInboxResponse page;
    do {
      page = InboxServiceGrpc.newBlockingStub(channel).syncInbox(device.build());
      assertThat(page.getEventsCount())
          .isLessThanOrEqualTo(device.hasLimit() ? device.getLimit() : 100);
      assertThat(page.getHasMore() && page.getPosition().equals(device.getPosition()))
          .as("stands still")
          .isFalse();
      events.addAll(describe(page));
      device.setPosition(page.getPosition());
    } while (page.getHasMore());
    return events;
  }

  /** Each event as "team 3 MESSAGE hello". */
  public static List<String> describe(SyncInboxResponse page) {
    return page.getEventsList().stream().map(Chat::describe).toList();
  }

  private static String describe(DeviceEvent event) {
    Entry entry = event.getEntry();
    return "%s %d %s %s%s%s"
        .formatted(
            event.hasConversation() ? event.getConversation().getFields(0).getStringValue() : "",
            event.getSequenceId(),
            event.getKind().name().substring("DEVICE_EVENT_KIND_".length()),
            entry
                .getMessage()
                .getFieldsOrDefault("text", Value.getDefaultInstance())
                .getStringValue(),
            entry.getRecalled() ? "(recalled)" : "",
            entry.getWithheld() ? "(withheld)" : "")
        .strip();
  }
}
