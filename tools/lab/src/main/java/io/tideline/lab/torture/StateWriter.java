package io.tideline.lab.torture;

import io.tideline.client.ConversationChange;
import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.SendOptions;
import io.tideline.client.StoreAlteration;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Makes each {@link StateChange}, and remembers the acknowledged removals.
 *
 * <p>Threading: safe for many threads.
 */
final class StateWriter {
  /** The shortest that a store allows. All other lives outlast the run. */
  private static final Duration SHORT_LIFE = Duration.ofSeconds(1);

  private static final Duration LONG_LIFE = Duration.ofDays(7);

  /** The users whose inboxes are trimmed. The others' are checked row by row. */
  static final List<String> GUESTS = List.of("user-2-guest", "user-5-guest");

  /** Sends what an erasure removes. No conversation of the model has this user. */
  static final String AUTHOR = GUESTS.getFirst();

  private static final int CAP_SENDS_MAX = 200;
  private static final Duration CAP_PAUSE = Duration.ofMillis(200);

  /** A read and a hidden id lie among so many last ids, and the other targets further back. */
  static final int REACH = 3;

  /**
   * The ids {@code (after, through]}.
   *
   * @param user null for all
   */
  private record Removed(String talk, @Nullable String user, long after, long through) {
    boolean covers(String reader, String conversation, long id) {
      return id > after
          && id <= through
          && talk.equals(conversation)
          && (user == null || user.equals(reader));
    }
  }

  private final TidelineClient client;
  private final Messenger messenger;
  private final Queue<Removed> removed = new ConcurrentLinkedQueue<>();

  StateWriter(TidelineClient client, Messenger messenger) {
    this.client = client;
    this.messenger = messenger;
  }

  /** Returns whether it was made: the user may be a stranger, or have joined again meanwhile. */
  boolean make(StateChange change, String talk, String user, Random random) {
    try {
      long last = lastId(change, talk, user);
      if (last == 0) {
        return false;
      }
      write(change, talk, user, last, random);
      return true;
    } catch (TidelineException e) {
      if (e.code() == ErrorCode.NOT_A_MEMBER
          || e.code() == ErrorCode.DEDUP_WINDOW_EXPIRED
          || (e.code() == ErrorCode.CONDITION_FAILED && change == StateChange.FORGET)) {
        return false;
      }
      throw e;
    }
  }

  /** 0 if there is none. A former member cannot hide what came after leaving. */
  private long lastId(StateChange change, String talk, String user) {
    if (change == StateChange.HIDE || change == StateChange.CLEAR) {
      List<Entry> newest = messenger.history(user, talk, 0, 1).entries();
      return newest.isEmpty() ? 0 : newest.getFirst().sequenceId();
    }
    return client.head(messenger.conversation(talk)).lastSequenceId();
  }

  private void write(StateChange change, String talk, String user, long last, Random random) {
    TimelineKey timeline = messenger.conversation(talk);
    long newest = Math.max(1, last - random.nextInt(REACH));
    long older = Math.max(1, newest - REACH);
    long oldest = Math.max(1, older - REACH);
    switch (change) {
      case RENAME -> client.meta().put(timeline, Message.of("title", "title " + random.nextInt()));
      case MUTE ->
          messenger.updateMember(
              talk, user, Message.builder().put("muted_until", random.nextLong()).build());
      case READ -> messenger.markRead(talk, user, newest);
      case LOWER_CURSOR -> client.cursors().set(timeline, user, oldest - 1);
      case HIDE -> {
        messenger.hide(talk, user, newest);
        removed.add(new Removed(talk, user, newest - 1, newest));
      }
      case CLEAR -> {
        messenger.clear(talk, user, oldest);
        removed.add(new Removed(talk, user, 0, oldest));
      }
      case TRIM -> {
        client.trim(timeline, older);
        removed.add(new Removed(talk, null, 0, older));
      }
      case TRIM_INBOX -> trimInbox(GUESTS.get(random.nextInt(GUESTS.size())));
      case TIMER -> messenger.setTimer(talk, random.nextBoolean() ? Duration.ZERO : life(random));
      case EXPIRING_SEND ->
          messenger.send(
              talk,
              user,
              Message.of(Talk.TEXT, "secret " + random.nextInt()),
              SendOptions.defaults().withTtl(life(random)));
      case TTL -> {
        // Left short, it would keep the conversation empty.
        messenger.setTtl(talk, life(random), /* removeOlder= */ true);
        messenger.setTtl(talk, random.nextBoolean() ? Duration.ZERO : LONG_LIFE);
      }
      case DELETE_TIMELINE -> {
        client.deleteTimeline(timeline);
        removed.add(new Removed(talk, null, 0, last));
      }
      case FORGET -> {
        messenger.leave(talk, user);
        messenger.forget(talk, user);
        removed.add(new Removed(talk, user, 0, last));
      }
      case CAP -> {
        cap(talk, user, last);
        removed.add(new Removed(talk, null, 0, last));
      }
      case ERASE_USER -> messenger.eraseUser(AUTHOR, /* withMessages= */ true);
      case DISSOLVE -> {
        messenger.change(
            talk, ConversationChange.builder().end(ConversationChange.Ending.DISSOLVE).build());
        removed.add(new Removed(talk, null, 0, last));
      }
    }
  }

  /** A cap cuts only with a write, and spares what the log does not yet record as delivered. */
  private void cap(String talk, String sender, long through) {
    setCap(1);
    for (int sends = 0;
        sends < CAP_SENDS_MAX
            && client.head(messenger.conversation(talk)).firstRetainedSequenceId() <= through;
        sends++) {
      LockSupport.parkNanos(CAP_PAUSE.toNanos());
      messenger.send(talk, sender, Message.of(Talk.TEXT, "beyond the cap"));
    }
    setCap(0);
  }

  private void setCap(long entries) {
    client
        .stores()
        .alter(messenger.store(), StoreAlteration.builder().retentionMaxEntries(entries).build());
  }

  private static Duration life(Random random) {
    return random.nextBoolean() ? SHORT_LIFE : LONG_LIFE;
  }

  private void trimInbox(String user) {
    TimelineKey inbox = TimelineKey.of(MessengerWorld.INBOXES, user);
    long last = client.head(inbox).lastSequenceId();
    if (last > 0) {
      client.trim(inbox, last);
    }
  }

  /** Whether an acknowledged change has taken this message from the user. */
  boolean hasRemoved(String user, String talk, long id) {
    return removed.stream().anyMatch(ids -> ids.covers(user, talk, id));
  }
}
