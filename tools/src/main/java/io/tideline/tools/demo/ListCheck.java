package io.tideline.tools.demo;

import io.tideline.client.Conversation;
import io.tideline.client.ConversationListSpec;
import io.tideline.client.CursorResult;
import io.tideline.client.Entry;
import io.tideline.client.Identifier;
import io.tideline.client.Projection;
import io.tideline.client.TidelineClient;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The conversation list of a user who has read each conversation up to their own last message. */
final class ListCheck {
  /** Of one call. */
  private static final int TIMELINES_MAX = 1_000;

  private static final int UNREAD_MAX = 100;

  private final Expectations expected;
  private final String user;
  private final Map<Identifier, Long> cursors = new LinkedHashMap<>();

  /** Indexes of the messages of each conversation in which the user has written. */
  private final Map<Identifier, List<Integer>> messages = new HashMap<>();

  ListCheck(Expectations expected, String user) {
    this.expected = expected;
    this.user = user;
    expected.conversations().forEach(this::addIfTheirs);
  }

  private void addIfTheirs(String name, List<Integer> indexes) {
    for (int id = indexes.size(); id > 0 && cursors.size() < TIMELINES_MAX; id--) {
      if (expected.messages().get(indexes.get(id - 1)).sender().equals(user)) {
        cursors.put(Identifier.of(name), (long) id);
        messages.put(Identifier.of(name), indexes);
        return;
      }
    }
  }

  /** Commits the cursors, fetches the list, and tells {@code check} where it is wrong. */
  List<Conversation> fetch(TidelineClient client, String store, TimelineCheck check) {
    client.cursors().commitAll(store, user, cursors).forEach(CursorResult::orThrow);
    List<Conversation> list =
        client
            .conversationPage(
                ConversationListSpec.named(store, cursors.keySet())
                    .withReader(user)
                    .withUnreadLimit(UNREAD_MAX)
                    .withProjection(Projection.noFields()))
            .conversations();
    if (list.size() != cursors.size()) {
      check.problem("the list of " + user, list.size() + " lines, expected " + cursors.size());
    }
    Instant newer = Instant.MAX;
    for (Conversation row : list) {
      Identifier name = row.orThrow().timeline().identifier();
      int lastId = Objects.requireNonNull(messages.get(name)).size();
      long unread = Math.min(UNREAD_MAX, lastId - Objects.requireNonNull(cursors.get(name)));
      Entry last = row.lastMessage();
      if (last == null || last.sequenceId() != lastId || row.unreadCount() != unread) {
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
