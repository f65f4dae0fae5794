package io.tideline.client;

import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_CHANGED;
import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_DELETED;
import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_GONE;
import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_LIST_ENDED;
import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_LIST_STARTED;
import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_MESSAGE;
import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_REWOUND;
import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_SKIPPED;
import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_STATE;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.DeviceEventKind;
import java.time.Instant;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** What each event, and the passing of time, do to Ana's device. Message N is sent at second N. */
class DeviceStateTest {

  private Instant now = Instant.EPOCH;
  private final DeviceState device = new DeviceState("ana", () -> now);

  @Test
  void messagesMoveTheRowUntilTheNextState() {
    apply(message("a", 1, "bob"));
    assertThat(screen()).isEmpty();
    var recalled = message("a", 5, "bob");
    recalled.getEntryBuilder().setRecalled(true);
    apply(
        state("a", 1, 1),
        state("b", 2, 2),
        message("a", 3, "bob"),
        message("a", 4, "ana"),
        recalled);
    assertThat(screen()).containsExactly("a last 4 unread 2 [1, 3, 4, 5]", "b last 2 unread 2 []");
    assertThat(device.unread().messages()).isEqualTo(4);
    assertThat(device.unread(view -> view.name().equals("b")).conversations()).isEqualTo(1);

    var cleared = state("a", 1, 0);
    cleared.getStateBuilder().addRemovedBuilder().setAfter(1).setThrough(4);
    apply(cleared);
    assertThat(screen()).containsExactly("b last 2 unread 2 []", "a last 1 unread 0 [1, 5]");
  }

  @Test
  void aChangeReachesThePreviewButAddsNoMessage() {
    apply(state("a", 7, 0), message("a", 7, "eve").setKind(DEVICE_EVENT_KIND_CHANGED));
    assertThat(device.messages("a")).isEmpty();
    assertThat(device.conversation("a").orElseThrow().row().lastMessage().message())
        .isEqualTo(Message.of("from", "eve"));
  }

  @Test
  void messagesKeepReactionsEditHistoryAndTheMarkForWithheldContent() {
    var liked = message("a", 1, "bob").setKind(DEVICE_EVENT_KIND_CHANGED);
    liked.getEntryBuilder().addReactionsBuilder().setKind("like").setCount(2);
    liked.getEntryBuilder().addEarlierBuilder().setRevision(0);
    var withheld = message("a", 2, "bob");
    withheld.getEntryBuilder().clearMessage().setWithheld(true);
    apply(message("a", 1, "bob"), liked, withheld);

    assertThat(device.messages("a"))
        .map(one -> one.reactions().keySet() + " " + one.earlier().size() + " " + one.isWithheld())
        .containsExactly("[like] 1 false", "[] 0 true");
  }

  @Test
  void removalsDropTheirIds() {
    LongStream.rangeClosed(1, 6).forEach(id -> apply(message("a", id, "bob")));
    apply(
        event(DEVICE_EVENT_KIND_SKIPPED, "a", 2),
        event(DEVICE_EVENT_KIND_DELETED, "a", 4),
        event(DEVICE_EVENT_KIND_REWOUND, "a", 5));
    assertThat(device.messages("a")).extracting(Entry::sequenceId).containsExactly(3L, 5L);
    apply(event(DEVICE_EVENT_KIND_GONE, "a", 0));
    assertThat(device.messages("a")).isEmpty();
  }

  @Test
  void aRemovedMessageLeavesThePreviewAtOnceAndASkippedOneDoesNot() {
    apply(message("a", 1, "ana"), message("a", 2, "ana"), state("a", 2, 0));
    apply(event(DEVICE_EVENT_KIND_DELETED, "a", 2));
    assertThat(screen()).containsExactly("a last 1 unread 0 [1]");
    apply(event(DEVICE_EVENT_KIND_SKIPPED, "a", 1));
    assertThat(screen()).containsExactly("a last 1 unread 0 []");
    apply(event(DEVICE_EVENT_KIND_REWOUND, "a", 0));
    assertThat(screen()).containsExactly("a last 0 unread 0 []");
  }

  @Test
  void onlyAStateConfirmsAConversation() {
    apply(state("a", 1, 0), state("b", 1, 0), event(DEVICE_EVENT_KIND_LIST_STARTED, "", 0));
    apply(state("a", 1, 0), message("b", 2, "bob"), event(DEVICE_EVENT_KIND_LIST_ENDED, "", 0));
    assertThat(screen()).containsExactly("a last 1 unread 0 []");
    assertThat(device.messages("b")).isEmpty();
  }

  @Test
  void countingStopsAtOneThousand() {
    apply(state("a", 999, 999), message("a", 1_000, "bob"));
    assertThat(device.unread().isCapped()).isFalse();
    apply(message("a", 1_001, "bob"));
    assertThat(device.unread().isCapped()).isTrue();
    assertThat(device.unread().messages()).isEqualTo(1_000);
  }

  @Test
  void timeHidesMessagesWithoutAnEvent() {
    var limited = state("a", 2, 2);
    limited.getStateBuilder().setTtlMs(60_000);
    var secret = message("a", 5, "bob");
    secret.getEntryBuilder().setTtlMs(10_000);
    apply(limited, message("a", 3, "bob"), message("a", 4, "bob"), secret);

    assertThat(screenAt(14)).containsExactly("a last 5 unread 5 [3, 4, 5]");
    assertThat(device.nextExpiry()).contains(Instant.ofEpochSecond(15));
    assertThat(screenAt(15)).containsExactly("a last 4 unread 4 [3, 4]");
    assertThat(device.nextExpiry()).contains(Instant.ofEpochSecond(63));
    assertThat(screenAt(63)).containsExactly("a last 4 unread 1 [4]");
    assertThat(screenAt(64)).containsExactly("a last 0 unread 0 []");
    assertThat(device.nextExpiry()).isEmpty();
    apply(state("a", 4, 4), event(DEVICE_EVENT_KIND_DELETED, "a", 5));
    assertThat(screen())
        .as("the TTL was lifted in time")
        .containsExactly("a last 4 unread 4 [3, 4]");
  }

  private List<String> screenAt(long second) {
    now = Instant.ofEpochSecond(second);
    return screen();
  }

  private List<String> screen() {
    return device.conversations().stream().map(this::line).toList();
  }

  private String line(ConversationView view) {
    Entry last = view.row().lastMessage();
    return "%s last %d unread %d %s"
        .formatted(
            view.name(),
            last == null ? 0 : last.sequenceId(),
            view.row().unreadCount(),
            device.messages(view.name()).stream().map(Entry::sequenceId).toList());
  }

  private void apply(io.tideline.proto.v1.DeviceEvent.Builder... events) {
    for (var event : events) {
      device.apply(new DeviceEvent("chat", event.build()));
    }
  }

  private static io.tideline.proto.v1.DeviceEvent.Builder state(
      String conversation, long lastId, int unread) {
    var event = event(DEVICE_EVENT_KIND_STATE, conversation, 0);
    event
        .getStateBuilder()
        .setMember(true)
        .setSenderField("from")
        .getRowBuilder()
        .setUnreadCount(unread)
        .setLastMessage(message(conversation, lastId, "bob").getEntry());
    return event;
  }

  private static io.tideline.proto.v1.DeviceEvent.Builder message(
      String conversation, long id, String sender) {
    var event = event(DEVICE_EVENT_KIND_MESSAGE, conversation, id);
    event
        .getEntryBuilder()
        .setSequenceId(id)
        .setAppendTimeMs(id * 1_000)
        .setMessage(WireValues.toWire(Message.of("from", sender)));
    return event;
  }

  private static io.tideline.proto.v1.DeviceEvent.Builder event(
      DeviceEventKind kind, String conversation, long id) {
    var event = io.tideline.proto.v1.DeviceEvent.newBuilder().setKind(kind).setSequenceId(id);
    return conversation.isEmpty()
        ? event
        : event.setConversation(WireValues.toWire(Identifier.of(conversation)));
  }
}
