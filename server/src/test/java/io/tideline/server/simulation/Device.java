package io.tideline.server.simulation;

import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.internal.v1.DevicePosition;
import io.tideline.proto.v1.ConversationView;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.DeviceEventKind;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** A device that only applies the events of SyncInbox. It checks each as it comes. */
final class Device {

  enum Kind {
    /** Asks for nothing, and goes by events alone. */
    PLAIN,
    STATE,
    /** With state, and only the newest messages. */
    RECENT,
    /** Pulls with and without state, from the same position. */
    SWITCHING
  }

  record Pulled(SyncInboxRequest request, SyncInboxResponse page) {}

  static final List<Kind> WITH_STATE = List.of(Kind.STATE, Kind.RECENT, Kind.SWITCHING);

  /** A sync that needs more pages counts as stuck. */
  static final int PAGES_MAX = 2_000;

  final String user;
  final Kind kind;

  private final String name;

  /** By conversation, as the next. */
  private final Map<String, DeviceChat> chats = new TreeMap<>();

  private final Map<String, Long> doubtedThrough = new TreeMap<>();
  private final Set<String> directEntries = new HashSet<>();
  private ByteString position = ByteString.EMPTY;

  Device(String user, String age, Kind kind) {
    this.user = user;
    this.kind = kind;
    this.name = user + "'s " + age + " " + kind;
  }

  Pulled pullPage(Simulation run) {
    return pull(run, drawRequest(run, false));
  }

  void pullAll(Simulation run) {
    pullAll(run, drawRequest(run, false));
  }

  private void pullAll(Simulation run, SyncInboxRequest.Builder request) {
    for (int pages = 1; pull(run, request).page().getHasMore(); pages++) {
      assertThat(pages).as("the pages of %s", name).isLessThan(PAGES_MAX);
    }
  }

  private SyncInboxRequest.Builder drawRequest(Simulation run, boolean isForCheck) {
    SyncInboxRequest.Builder request = SyncInboxRequest.newBuilder().setStore(CONVERSATIONS);
    return switch (kind) {
      case PLAIN -> request;
      case STATE -> request.setWithState(true);
      case RECENT -> request.setWithState(true).setRecent(run.random.nextInt(4));
      case SWITCHING -> request.setWithState(isForCheck || run.oneIn(4));
    };
  }

  private Pulled pull(Simulation run, SyncInboxRequest.Builder drawn) {
    SyncInboxRequest request =
        drawn
            .setPosition(position)
            .setLimit(run.oneIn(3) ? run.random.nextInt(1, 4) : 100)
            .setPositionPatches(run.oneIn(2))
            .build();
    SyncInboxResponse page = InboxServiceGrpc.newBlockingStub(run.node.as(user)).syncInbox(request);
    run.transcript.add(
        request.getWithState() ? "pull with state" : "pull",
        name,
        "limit",
        request.getLimit(),
        page.getEventsList().stream().map(event -> describe(run, event)).toList());
    take(run, request, page);
    return new Pulled(request, page);
  }

  /** For a tail from its position. */
  SyncInboxRequest tailRequest(Simulation run) {
    return drawRequest(run, true).setPosition(position).setLimit(100).build();
  }

  ByteString position() {
    return position;
  }

  /** Checks and applies a page of a sync or a tail. */
  void take(Simulation run, SyncInboxRequest request, SyncInboxResponse page) {
    assertThat(page.getWithState()).isEqualTo(request.getWithState());
    assertThat(page.getEventsCount())
        .as("the events for %s", name)
        .isLessThanOrEqualTo(request.getLimit());
    DeviceEventKind highest =
        request.getWithState()
            ? DeviceEventKind.DEVICE_EVENT_KIND_LIST_ENDED
            : DeviceEventKind.DEVICE_EVENT_KIND_DIRECT;
    for (DeviceEvent event : page.getEventsList()) {
      assertThat(event.getKind()).as("an event for %s", name).isLessThanOrEqualTo(highest);
      apply(run, event);
    }
    ByteString next =
        request.getPositionPatches() && page.getPosition().isEmpty()
            ? patched(page.getPositionPatch())
            : page.getPosition();
    run.transcript.reached(
        Rare.FALL_BACK, !position.isEmpty() && fallBackPlace(position) != fallBackPlace(next));
    position = next;
  }

  private ByteString patched(ByteString patch) {
    CodedInputStream steps = patch.newCodedInput();
    ByteString next = ByteString.EMPTY;
    int offset = 0;
    try {
      while (!steps.isAtEnd()) {
        int keep = steps.readUInt32();
        int drop = steps.readUInt32();
        next = next.concat(position.substring(offset, offset + keep)).concat(steps.readBytes());
        offset += keep + drop;
      }
    } catch (IOException e) {
      throw new AssertionError("no patch of a position", e);
    }
    return next.concat(position.substring(offset));
  }

  private void apply(Simulation run, DeviceEvent event) {
    String what = name + " gets " + describe(run, event);
    run.transcript.reached(
        Rare.SKIPPED_MESSAGES, event.getKind() == DeviceEventKind.DEVICE_EVENT_KIND_SKIPPED);
    if (event.getKind() == DeviceEventKind.DEVICE_EVENT_KIND_REWOUND && !event.hasConversation()) {
      assertThat(kind).as("%s, though it has named all", what).isEqualTo(Kind.SWITCHING);
      chats.values().forEach(chat -> chat.messages.clear());
      return;
    }
    switch (event.getKind()) {
      case DEVICE_EVENT_KIND_DIRECT ->
          // With state, one may come again if the inbox is cut while the device catches up.
          assertThat(directEntries.add(nameOf(event.getEntry())) || kind != Kind.PLAIN)
              .as("%s once", what)
              .isTrue();
      case DEVICE_EVENT_KIND_LIST_STARTED ->
          chats.values().forEach(chat -> chat.isUnconfirmed = true);
      case DEVICE_EVENT_KIND_LIST_ENDED ->
          run.transcript.reached(
              Rare.UNCONFIRMED_CONVERSATION, chats.values().removeIf(chat -> chat.isUnconfirmed));
      case DEVICE_EVENT_KIND_GONE ->
          run.transcript.reached(
              Rare.GONE_CONVERSATION,
              chats.remove(run.conversation(event.getConversation()).name) != null);
      default -> {
        DeviceChecks checks = checksOf(run, run.conversation(event.getConversation()));
        checks.event(event, what);
        checks.chat().apply(event, user);
        if (event.hasState()
            || !checks.chat().messages.isEmpty()
            || checks.chat().skippedThrough > 0) {
          chats.put(checks.conversation().name, checks.chat());
        }
      }
    }
  }

  /** Deleting a row of an inbox appends a CHANGE entry there, which has no text. */
  private static String nameOf(Entry direct) {
    return direct.getKind() == EntryKind.ENTRY_KIND_CHANGE
        ? "a change of " + direct.getTargetSequenceId()
        : Content.of(direct).text();
  }

  /** Pulls the rest, and compares all that it has. Delivery must be complete. */
  void check(Simulation run) {
    checkMessages(run);
    if (kind == Kind.PLAIN) {
      return;
    }
    List<ConversationModel> own =
        run.conversations.values().stream().filter(it -> it.knows(user)).toList();
    assertThat(chats.keySet())
        .as("the list on %s", name)
        .containsExactlyElementsOf(own.stream().map(it -> it.name).toList());
    own.forEach(conversation -> checksOf(run, conversation).state());
  }

  /** The same without the list. */
  void checkMessages(Simulation run) {
    if (kind == Kind.SWITCHING && run.oneIn(2)) {
      pullAll(run);
    }
    boolean isNew = position.isEmpty();
    SyncInboxRequest.Builder request = drawRequest(run, true);
    pullAll(run, request);
    for (ConversationModel conversation : run.conversations.values()) {
      DeviceChecks checks = checksOf(run, conversation);
      checks.messages(kind == Kind.PLAIN ? 0 : doubtedThrough.getOrDefault(conversation.name, 0L));
      if (isNew && request.hasRecent()) {
        assertThat(checks.chat().messages.keySet())
            .as("the first messages of %s on %s", conversation, name)
            .hasSizeLessThanOrEqualTo(request.getRecent());
      }
    }
  }

  /** It has the ids that a new device gets, without a look at any TTL. Expiry must be delivered. */
  void checkEqualsNew(Simulation run) {
    checkMessages(run);
    Device fresh = new Device(user, "new", kind);
    fresh.checkMessages(run);
    for (ConversationModel conversation : run.conversations.values()) {
      Set<Long> held = new TreeSet<>(checksOf(run, conversation).chat().messages.keySet());
      // What it kept from an earlier membership may have become history, which no sync brings.
      conversation.readableBy(user).stream()
          .filter(message -> !message.receivers.contains(user))
          .forEach(message -> held.remove(message.id));
      assertThat(held)
          .as("the ids of %s on %s", conversation, name)
          .isEqualTo(fresh.checksOf(run, conversation).chat().messages.keySet());
    }
  }

  private DeviceChecks checksOf(Simulation run, ConversationModel conversation) {
    return new DeviceChecks(
        run, this, conversation, chats.getOrDefault(conversation.name, new DeviceChat()));
  }

  /** No event brings back a message whose trim or hiding a restore has undone. */
  void doubtMessages(Simulation run) {
    for (ConversationModel conversation : run.conversations.values()) {
      if (!conversation.messages.isEmpty()) {
        doubtedThrough.put(conversation.name, conversation.messages.lastKey());
      }
    }
  }

  boolean has(ConversationModel conversation, MessageModel message) {
    DeviceChat chat = chats.get(conversation.name);
    return chat != null && chat.messages.containsKey(message.id);
  }

  /** Whether it has a message that its user can no longer read. */
  boolean hasRemovedOf(ConversationModel conversation) {
    List<Long> readable = conversation.readableBy(user).stream().map(it -> it.id).toList();
    DeviceChat chat = chats.get(conversation.name);
    return chat != null && !readable.containsAll(chat.messages.keySet());
  }

  /** A restored inbox sends them again. */
  void forgetDirectEntries() {
    directEntries.clear();
  }

  @Override
  public String toString() {
    return name;
  }

  private static String describe(Simulation run, DeviceEvent event) {
    return event.getKind().name().replace("DEVICE_EVENT_KIND_", "")
        + (event.hasConversation()
            ? " " + run.conversation(event.getConversation()) + " " + event.getSequenceId()
            : "")
        + (event.hasEntry() ? " " + Content.of(event.getEntry()) : "")
        + (event.hasState() ? describe(event.getState()) : "");
  }

  private static String describe(ConversationView view) {
    return " last %d unread %d removed %s"
        .formatted(
            view.getRow().getLastMessage().getSequenceId(),
            view.getRow().getUnreadCount(),
            view.getRemovedList().stream()
                .map(range -> range.getAfter() + "-" + range.getThrough())
                .toList());
  }

  /** The inbox's last id when the last fall-back began. */
  private static long fallBackPlace(ByteString position) {
    return parse(position).getDoubtedThrough();
  }

  static DevicePosition parse(ByteString position) {
    try {
      return DevicePosition.parseFrom(
          position.substring(0, Math.max(0, position.size() - Integer.BYTES)));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("no position of a device", e);
    }
  }
}
