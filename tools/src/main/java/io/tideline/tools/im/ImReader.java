package io.tideline.tools.im;

import io.tideline.client.Conversation;
import io.tideline.client.ConversationListSpec;
import io.tideline.client.Cursor;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.Filter;
import io.tideline.client.HistoryPage;
import io.tideline.client.ListOptions;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.UnreadTotal;
import java.util.ArrayList;
import java.util.List;

/**
 * What the devices of one user do with Tideline: they read, mark as read, and hide. All of it is
 * allowed to his own token under {@link Im#POLICY}. Failures are {@link TidelineException}s.
 *
 * <p>Thread-safe.
 */
public final class ImReader {

  /** The most that one call gives. */
  private static final int HISTORY_PAGE_MAX = 1_000;

  private final TidelineClient client;
  private final Messenger messenger;
  private final String user;

  /**
   * @param client with the user's token, or with the right to read the stores
   * @throws IllegalArgumentException if no user can have this name
   */
  public ImReader(TidelineClient client, String user) {
    this.client = client;
    this.messenger = ImStores.messenger(client);
    this.user = Im.requireUser(user);
  }

  public String user() {
    return user;
  }

  /**
   * The messages before an id, newest first, as they are now.
   *
   * @param before exclusive; {@link Long#MAX_VALUE} for the newest
   */
  public List<ImMessage> history(String conversation, long before, int limit) {
    List<ImMessage> messages = new ArrayList<>();
    try {
      for (long next = before; next > 0 && messages.size() < limit; ) {
        int size = Math.min(HISTORY_PAGE_MAX, limit - messages.size());
        HistoryPage page = messenger.history(user, conversation, next, size);
        page.entries().forEach(entry -> messages.add(ImMessage.of(entry)));
        next = page.nextBeforeSequenceId();
      }
      return messages;
    } catch (TidelineException refused) {
      if (refused.code() == ErrorCode.NOT_A_MEMBER) {
        return List.of();
      }
      throw refused;
    }
  }

  /** The user's conversations, the one with the newest message first, with what is unread. */
  public List<ConversationSummary> conversations() {
    List<ConversationSummary> summaries = new ArrayList<>();
    messenger
        .conversations(user)
        .forEach(row -> summaries.add(ConversationSummary.of(row.orThrow())));
    return summaries;
  }

  /** What is unread outside muted conversations. It may lack what is not delivered yet. */
  public UnreadTotal badge() {
    return messenger.unread(
        user,
        ListOptions.defaults()
            .fromInbox()
            .whereMember(Filter.not(Filter.equal(ImStores.MUTED, true))));
  }

  /** Deletes a message for this user alone. */
  public void hide(String conversation, long id) {
    messenger.hide(conversation, user, id);
  }

  /** Deletes all messages so far for this user alone. */
  public void clear(String conversation) {
    history(conversation, Long.MAX_VALUE, 1)
        .forEach(last -> messenger.clear(conversation, user, last.id()));
  }

  /** Takes a conversation that the user has left off their list, with its history. */
  public void forget(String conversation) {
    messenger.forget(conversation, user);
  }

  /**
   * Says that the user has read a conversation up to an id, or all that is theirs; this never moves
   * the cursor back.
   */
  public void markRead(String conversation, long id) {
    TimelineKey timeline = ImStores.conversation(conversation);
    try {
      Cursor unused = client.cursors().commit(timeline, user, id);
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.OUT_OF_RANGE) {
        throw refused;
      }
      // His inbox may get what was on its way as he left. For his token the conversation ends
      // before.
      long last = Math.min(id, client.head(timeline).lastSequenceId());
      Cursor unused = client.cursors().commit(timeline, user, last);
    }
  }

  /**
   * Sets the cursor back to before the last message of somebody else, unless that is unread.
   *
   * @return false if nobody else has written
   */
  public boolean markUnread(String conversation) {
    ConversationListSpec one =
        ConversationListSpec.memberships(
                ImStores.CONVERSATIONS, ImStores.MEMBERSHIPS, user, conversation)
            .withReader(user)
            .whereMessage(Filter.not(Filter.equal(ImMessage.SENDER, user)));
    for (Conversation row : client.conversations(one)) {
      Entry last = row.orThrow().lastMessage();
      if (last != null) {
        if (row.unreadCount() == 0) {
          Cursor unused = client.cursors().set(row.timeline(), user, last.sequenceId() - 1);
        }
        return true;
      }
    }
    return false;
  }

  /** A device of his that stands where the state says. */
  public ImDevice device(ImDeviceState state) {
    return new ImDevice(messenger, user, state, null);
  }

  /** One that also tells how conversations change from now on, and skips a long backlog. */
  ImDevice deviceWithState(ImDeviceState state) {
    return new ImDevice(messenger, user, state, StateChanges.fromNow(messenger, user));
  }

  /** Where a device stands that begins with what comes from now on. */
  public ImDeviceState stateNow() {
    DevicePage page = messenger.sync(user, DevicePosition.NOW);
    while (page.hasMore()) {
      page = messenger.sync(user, page.position());
    }
    return new ImDeviceState(page.position());
  }
}
