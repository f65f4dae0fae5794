package io.tideline.tools.im;

import io.tideline.client.ConversationRange;
import io.tideline.client.ConversationView;
import io.tideline.client.DeviceEvent;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePage;
import io.tideline.client.DeviceState;
import io.tideline.client.Messenger;
import io.tideline.tools.cli.Humans;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Says what each event changes in a {@link DeviceState}. A window would draw that state again, but
 * a terminal can only add lines. Not thread-safe.
 */
final class StateChanges {

  private final DeviceState device;

  private StateChanges(DeviceState device) {
    this.device = device;
  }

  /** Begins with the conversations as they are now. */
  static StateChanges fromNow(Messenger messenger, String user) {
    DeviceState device = new DeviceState(user);
    DeviceOptions list = DeviceOptions.defaults().withState().withRecent(0);
    DevicePage page;
    do {
      page = messenger.sync(user, device.position(), list);
      device.apply(page);
    } while (page.hasMore());
    return new StateChanges(device);
  }

  List<ImUpdate> apply(DeviceEvent event) {
    List<ConversationView> before =
        switch (event.kind()) {
          case STATE, GONE -> device.conversation(event.conversation()).stream().toList();
          case LIST_ENDED -> device.conversations();
          default -> List.of();
        };
    device.apply(event);
    if (event.state().isPresent()) {
      return differences(before.stream().findFirst(), event.state().get());
    }
    return before.stream()
        .filter(view -> device.conversation(view.name()).isEmpty())
        .<ImUpdate>map(view -> new ImUpdate.Notice(view.name(), "gone from your list"))
        .toList();
  }

  private static List<ImUpdate> differences(
      Optional<ConversationView> before, ConversationView now) {
    List<ImUpdate> updates = new ArrayList<>();
    Consumer<String> tell = text -> updates.add(new ImUpdate.Notice(now.name(), text));
    Optional<ConversationSummary> was = before.map(view -> ConversationSummary.of(view.row()));
    ConversationSummary is = ConversationSummary.of(now.row());
    if (before.isEmpty() || !standing(before.get()).equals(standing(now))) {
      tell.accept(standing(now));
    }
    if (!is.title().equals(was.map(ConversationSummary::title).orElse(""))) {
      tell.accept(is.title().isEmpty() ? "no title" : "the title is " + ImLines.title(is));
    }
    if (is.isMuted() != was.map(ConversationSummary::isMuted).orElse(false)) {
      tell.accept(is.isMuted() ? "muted" : "no longer muted");
    }
    if (now.isMember() && !now.timer().equals(before.flatMap(ConversationView::timer))) {
      tell.accept(
          now.timer()
              .map(age -> "new messages disappear after " + Humans.duration(age))
              .orElse("the timer is off"));
    }
    if (before.isPresent()) {
      newlyRemoved(before.get(), now).forEach(tell);
      long cursor = now.row().cursorSequenceId();
      if (cursor != before.get().row().cursorSequenceId()) {
        updates.add(new ImUpdate.Read(now.name(), cursor, now.row().unreadCount()));
      }
    }
    return updates;
  }

  private static String standing(ConversationView view) {
    if (view.isMember()) {
      return "you are a member";
    }
    return switch (view.departure().orElseThrow()) {
      case CLOSED -> "closed";
      case DISSOLVED -> "dissolved";
      default -> view.isBanned() ? "you are banned" : "you are no longer a member";
    };
  }

  /** Nothing at a return, when the ids of the user's absence join the ranges. */
  private static List<String> newlyRemoved(ConversationView before, ConversationView now) {
    if (!before.isMember() && now.isMember()) {
      return List.of();
    }
    List<String> texts = new ArrayList<>();
    for (ConversationRange ids : now.removed()) {
      long first = ids.after() + 1;
      long last = ids.through();
      if (before.removed().stream()
          .noneMatch(old -> old.after() < first && last <= old.through())) {
        texts.add("#" + first + (first == last ? " is" : " to #" + last + " are") + " removed");
      }
    }
    return texts;
  }
}
