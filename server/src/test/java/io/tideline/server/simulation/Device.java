package io.tideline.server.simulation;

import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.internal.v1.DevicePosition;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.DeviceEventKind;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/** A device that only applies the events of SyncInbox. It checks each as it comes. */
final class Device {

  /** A sync that needs more pages counts as stuck. */
  private static final int PAGES_MAX = 2_000;

  final String user;

  private final String name;

  /** By conversation and id. */
  private final Map<String, NavigableMap<Long, Content>> messages = new TreeMap<>();

  private final Set<String> directTexts = new HashSet<>();
  private ByteString position = ByteString.EMPTY;

  Device(String user, String kind) {
    this.user = user;
    this.name = user + "'s " + kind;
  }

  /** Returns whether there is more. */
  boolean pullPage(Simulation run) {
    SyncInboxRequest request =
        SyncInboxRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setPosition(position)
            .setLimit(run.oneIn(2) ? run.random.nextInt(1, 4) : 100)
            .build();
    SyncInboxResponse page = InboxServiceGrpc.newBlockingStub(run.node.as(user)).syncInbox(request);
    run.transcript.add(
        "pull", name, page.getEventsList().stream().map(event -> describe(run, event)).toList());
    run.transcript.reached(
        Rare.FALL_BACK,
        !position.isEmpty() && fallBackPlace(position) != fallBackPlace(page.getPosition()));
    assertThat(page.getEventsCount()).isLessThanOrEqualTo(request.getLimit());
    page.getEventsList().forEach(event -> apply(run, event));
    position = page.getPosition();
    return page.getHasMore();
  }

  void pullAll(Simulation run) {
    for (int pages = 1; pullPage(run); pages++) {
      assertThat(pages).as("the pages of %s", name).isLessThan(PAGES_MAX);
    }
  }

  private void apply(Simulation run, DeviceEvent event) {
    String what = name + " gets " + describe(run, event);
    Content content = Content.of(event.getEntry());
    if (event.getKind() == DeviceEventKind.DEVICE_EVENT_KIND_DIRECT) {
      assertThat(directTexts.add(content.text())).as("%s once", what).isTrue();
      return;
    }
    ConversationModel conversation = run.conversation(event.getConversation());
    NavigableMap<Long, Content> kept = messagesOf(conversation.name);
    long id = event.getSequenceId();
    switch (event.getKind()) {
      case DEVICE_EVENT_KIND_MESSAGE -> {
        assertThat(conversation.message(id).receivers).as(what).contains(user);
        assertThat(kept.tailMap(id)).as("%s once and in order", what).isEmpty();
        kept.put(id, content);
      }
      case DEVICE_EVENT_KIND_CHANGED -> kept.replace(id, content);
      case DEVICE_EVENT_KIND_DELETED -> kept.remove(id);
      case DEVICE_EVENT_KIND_REWOUND -> {
        kept.tailMap(id, false).clear();
        return;
      }
      default -> throw new AssertionError(what);
    }
    assertThat(conversation.message(id).readers).as(what).contains(user);
    if (event.hasEntry()) {
      assertThat(content).as(what).isIn(conversation.message(id).everShownTo(user));
    }
  }

  /** Pulls the rest, and compares all that it has. Delivery must be complete. */
  void check(Simulation run) {
    pullAll(run);
    for (ConversationModel conversation : run.conversations.values()) {
      for (MessageModel message : conversation.messages.values()) {
        if (message.receivers.contains(user)) {
          check(conversation, message);
        }
      }
    }
  }

  private void check(ConversationModel conversation, MessageModel message) {
    var kept =
        assertThat(messagesOf(conversation.name).get(message.id))
            .as("%s %d on %s", conversation, message.id, name);
    // A device is told neither of a trim, nor surely of a removal whose CHANGE entry is trimmed.
    boolean isRemoved = message.removalId > conversation.trimmedThrough;
    if (isRemoved && message.isDeleted) {
      kept.isNull();
    } else if (message.id > conversation.trimmedThrough) {
      kept.isIn(message.finallyShownTo(user));
    } else if (isRemoved) {
      kept.isIn(null, Content.RECALLED);
    }
  }

  void forget(String conversation) {
    messages.remove(conversation);
  }

  /** A restored inbox sends them again. */
  void forgetDirectEntries() {
    directTexts.clear();
  }

  private NavigableMap<Long, Content> messagesOf(String conversation) {
    return messages.computeIfAbsent(conversation, _ -> new TreeMap<>());
  }

  private static String describe(Simulation run, DeviceEvent event) {
    return event.getKind().name().replace("DEVICE_EVENT_KIND_", "")
        + (event.hasConversation()
            ? " " + run.conversation(event.getConversation()) + " " + event.getSequenceId()
            : "")
        + (event.hasEntry() ? " " + Content.of(event.getEntry()) : "");
  }

  /** The inbox's last id when the last fall-back began. */
  private static long fallBackPlace(ByteString position) {
    try {
      return DevicePosition.parseFrom(position.substring(0, position.size() - Integer.BYTES))
          .getDoubtedThrough();
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("no position of a device", e);
    }
  }
}
