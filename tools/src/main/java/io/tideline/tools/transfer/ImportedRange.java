package io.tideline.tools.transfer;

import io.tideline.client.Entry;
import io.tideline.tools.chat.ChatFormat;
import java.util.HashMap;
import java.util.Map;

/**
 * A conversation from an id to its last imported message: who has written there, and whose cursor
 * may pass it. Live messages can lie between the imported ones.
 */
final class ImportedRange {
  private final Map<String, Long> senders = new HashMap<>();
  private long through;
  private Live live;

  /**
   * @param id of the last live message
   * @param sender of that message, who need not read it
   * @param idOfAnother of the last live message from somebody else
   */
  private record Live(long id, String sender, long idOfAnother) {}

  /**
   * @param entries the messages above {@code after}, oldest first
   */
  ImportedRange(InputConversations.Conversation input, long after, Iterable<Entry> entries) {
    through = after;
    live = new Live(after, "", after);
    Live last = live;
    for (Entry entry : entries) {
      if (entry.recalled()) {
        continue;
      }
      String sender = entry.message().getString(ChatFormat.SENDER).orElse("");
      boolean isImported = input.has(entry.message());
      if (isImported) {
        through = entry.sequenceId();
        live = last;
      } else {
        long idOfAnother = sender.equals(last.sender) ? last.idOfAnother : last.id;
        last = new Live(entry.sequenceId(), sender, idOfAnother);
      }
      // Also those of other exports, since no later import looks at this range again.
      if (isImported
          || (!sender.isEmpty() && entry.message().get(ChatFormat.TIME_MILLIS) != null)) {
        senders.merge(sender, entry.message().getLong(ChatFormat.TIME_MILLIS).orElse(0), Math::max);
      }
    }
  }

  /** Each with the time of their last message. */
  Map<String, Long> senders() {
    return senders;
  }

  /** The id of the last imported message, or the range's beginning if it has none. */
  long through() {
    return through;
  }

  /** Whether a user who has read through this id has only imported messages left in the range. */
  boolean mayPass(String user, long readThrough) {
    return readThrough >= (user.equals(live.sender) ? live.idOfAnother : live.id);
  }
}
