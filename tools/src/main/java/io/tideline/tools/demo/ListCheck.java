package io.tideline.tools.demo;

import io.tideline.client.Conversation;
import io.tideline.client.Entry;
import io.tideline.client.Messenger;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The conversation list of a user who has read each conversation up to their own last message. */
final class ListCheck {
  private final Expectations expected;
  private final String user;
  private final Map<String, Long> cursors = new LinkedHashMap<>();

  /** Indexes of the messages of each conversation in which the user has written. */
  private final Map<String, List<Integer>> messages = new HashMap<>();

  ListCheck(Expectations expected, String user) {
    this.expected = expected;
    this.user = user;
    expected.conversations().forEach(this::addIfTheirs);
  }

  private void addIfTheirs(String name, List<Integer> indexes) {
    for (int id = indexes.size(); id > 0; id--) {
      if (expected.messages().get(indexes.get(id - 1)).sender().equals(user)) {
        cursors.put(name, (long) id);
        messages.put(name, indexes);
        return;
      }
    }
  }

  /** Sets the read marks, fetches the list, and tells {@code check} where it is wrong. */
  List<Conversation> fetch(Messenger chat, TimelineCheck check) {
    cursors.forEach((name, id) -> chat.markRead(name, user, id));
    List<Conversation> list = new ArrayList<>();
    chat.conversations(user).forEach(list::add);
    if (list.size() != cursors.size()) {
      check.problem("the list of " + user, list.size() + " lines, expected " + cursors.size());
    }
    Instant newer = Instant.MAX;
    for (Conversation row : list) {
      String name = row.orThrow().timeline().identifier().getString(0);
      int lastId = Objects.requireNonNull(messages.get(name)).size();
      long unread = lastId - Objects.requireNonNull(cursors.get(name));
      boolean isCounted =
          row.unreadCapped() ? row.unreadCount() <= unread : row.unreadCount() == unread;
      Entry last = row.lastMessage();
      if (last == null || last.sequenceId() != lastId || !isCounted) {
        check.problem(name, "listed as " + row + ", not " + unread + " unread of " + lastId);
      } else if (last.appendTime().isAfter(newer)) {
        check.problem(name, "listed below an older conversation");
      } else {
        newer = last.appendTime();
      }
    }
    return list;
  }
}
