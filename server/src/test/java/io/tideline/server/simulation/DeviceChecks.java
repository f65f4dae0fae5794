package io.tideline.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.Departure;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.DeviceEventKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Compares one conversation on a device with the model. */
record DeviceChecks(
    Simulation run, Device device, ConversationModel conversation, DeviceChat chat) {

  /** Before the event is applied. It holds however far delivery has come. */
  void event(DeviceEvent event, String what) {
    String user = device.user;
    if (event.getKind() == DeviceEventKind.DEVICE_EVENT_KIND_DELETED) {
      assertThat(conversation.readableBy(user))
          .as(what)
          .noneMatch(message -> message.id == event.getSequenceId());
    }
    if (!event.hasEntry()) {
      return;
    }
    MessageModel message = conversation.message(event.getSequenceId());
    boolean isNew = event.getKind() == DeviceEventKind.DEVICE_EVENT_KIND_MESSAGE;
    if (!message.formerReaders.contains(user)) {
      assertThat(isNew ? message.receivers : message.readers).as(what).contains(user);
    }
    if (isNew) {
      assertThat(chat.messages.tailMap(message.id).keySet())
          .as("%s once and in order", what)
          .isEmpty();
    }
    assertThat(Content.of(event.getEntry())).as(what).isIn(message.everShownTo(user));
    ReactionSteps.checkOwn(run, conversation, event.getEntry(), user);
    assertThat(event.getEntry().getTtlMs())
        .as("the TTL when %s", what)
        .isEqualTo(message.ttlMillis);
    if (message.ttlMillis > 0) {
      assertThat(event.getExpireTimeMs())
          .as("the end when %s", what)
          .isGreaterThan(run.node.millis())
          .isLessThanOrEqualTo(message.timeMillis + message.ttlMillis);
    }
  }

  /**
   * It has nothing beyond the history, and all of that which was sent to its user.
   *
   * @param doubtedThrough messages through this id may be missing
   */
  void messages(long doubtedThrough) {
    Map<Long, Content> shown = chat.shown(run.node.millis());
    if (device.kind == Device.Kind.PLAIN) {
      // No call waits for an expiry. Device.checkEqualsNew covers those.
      conversation.messages.values().stream()
          .filter(message -> message.isExpired)
          .forEach(message -> shown.remove(message.id));
    }
    for (MessageModel message : conversation.readableBy(device.user)) {
      Content content = shown.remove(message.id);
      boolean isOwed =
          message.receivers.contains(device.user)
              && message.id > doubtedThrough
              && (device.kind != Device.Kind.RECENT || message.id > chat.skippedThrough);
      if (isOwed || content != null) {
        assertThat(content)
            .as("%s %d on %s", conversation, message.id, device)
            .isIn(message.finallyShownTo(device.user));
      }
    }
    assertThat(shown).as("removed messages of %s on %s", conversation, device).isEmpty();
  }

  void state() {
    String what = "the row of " + conversation + " on " + device;
    assertThat(chat.view.hasRow() && !chat.isUnconfirmed).as("%s is confirmed", what).isTrue();
    ListChecks.Row expected = ListChecks.expected(conversation, device.user);
    List<ListChecks.Row> allowed = new ArrayList<>(List.of(expected));
    for (MessageModel last : conversation.preview(device.user).stream().toList()) {
      for (Content content : last.finallyShownTo(device.user)) {
        allowed.add(expected.withPreview(conversation + " " + last.id + " " + content));
      }
    }
    assertThat(ListChecks.shown(conversation, chat.view.getRow()))
        .as(what)
        .isIn(allowed.stream().distinct().toList());

    boolean isMember = conversation.members.contains(device.user);
    assertThat(chat.view.getMember()).as("membership in %s", what).isEqualTo(isMember);
    assertThat(chat.view.getDeparture())
        .as("the departure in %s", what)
        .isEqualTo(
            conversation.departures.getOrDefault(device.user, Departure.DEPARTURE_UNSPECIFIED));
    assertThat(chat.view.getBanned())
        .as("the ban in %s", what)
        .isEqualTo(conversation.banned.contains(device.user));
    assertThat(chat.view.getTimerMs())
        .as("the timer in %s", what)
        .isEqualTo(isMember ? conversation.timerMillis : 0);
    if (isMember || !conversation.readableBy(device.user).isEmpty()) {
      assertThat(chat.view.getTtlMs())
          .as("the TTL in %s", what)
          .isEqualTo(ConversationModel.shorter(conversation.ttlMillis, run.storeTtlMillis));
    }
  }
}
