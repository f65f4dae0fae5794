package io.tideline.it.imday;

import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.tools.im.ImMessage;
import java.util.List;
import java.util.function.Consumer;

/** Compares what a device was shown, and what it shows now, with the conversations of its user. */
final class DeviceCheck {

  private final Device device;
  private final Consumer<String> differences;

  DeviceCheck(Device device, Consumer<String> differences) {
    this.device = device;
    this.differences = difference -> differences.accept(device.name() + " " + difference);
  }

  void check(Membership membership) {
    String conversation = membership.timeline().conversation().id();
    List<Long> shown = device.shown().getOrDefault(conversation, List.of());
    List<Long> expected =
        DayCheck.ids(membership.after(), membership.through()).stream()
            .filter(id -> membership.timeline().entry(id).kind() == EntryKind.MESSAGE)
            .toList();
    if (!shown.equals(expected)) {
      differences.accept(
          "was shown of "
              + conversation
              + " "
              + ranges(shown)
              + ", not "
              + membership.after()
              + " < id <= "
              + membership.through());
      return;
    }
    shown.forEach(id -> compare(membership.timeline(), id, membership.through()));
  }

  /** Like {@code 1..7 9..9}. */
  private static String ranges(List<Long> ids) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < ids.size(); i++) {
      if (i == 0 || ids.get(i) != ids.get(i - 1) + 1) {
        text.append(i == 0 ? "" : ids.get(i - 1) + " ").append(ids.get(i)).append("..");
      }
    }
    return ids.isEmpty() ? "nothing" : text.append(ids.getLast()).toString();
  }

  private void compare(Timeline timeline, long id, long through) {
    ImMessage shows = device.messages(timeline.conversation().id()).get(id);
    Entry entry = timeline.entry(id);
    boolean hasLastChange = timeline.lastChange(id) <= through;
    boolean isCurrent =
        shows != null
            && shows.text().equals(Timeline.textOf(entry))
            && shows.sender().equals(Timeline.senderOf(entry))
            && shows.isRecalled() == entry.recalled()
            && shows.isEdited() == (entry.revision() > 0 && !entry.recalled());
    // Who left before an edit sees what was there before it, or nothing. Recalls reach him only by
    // the inbox.
    boolean wasOnce =
        shows != null
            && !hasLastChange
            && timeline.origin(id).orElse(null) instanceof Step.Post post
            && (shows.kind() == ImMessage.Kind.WITHHELD || shows.text().startsWith(post.text()));
    if (!isCurrent && !wasOnce) {
      differences.accept("shows " + shows + " for " + entry);
    }
  }
}
