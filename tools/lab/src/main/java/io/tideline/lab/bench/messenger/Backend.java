package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.peers.Callers;
import java.time.Instant;
import java.util.List;

/** A messenger's storage, as its application calls it. Calls block, and come from many threads. */
interface Backend {

  /** The most messages of a pull or a search. */
  int PAGE = 20;

  /** The most messages of a sync, by Tideline's default. */
  int SYNC_PAGE = 100;

  /** Where the count of a conversation's unread messages stops. */
  int UNREAD_MAX = 1_000;

  int DAYS = 14;

  /** A place in a user's inbox. Immutable. */
  interface Position {
    /**
     * @param limit {@link #PAGE} or {@link #SYNC_PAGE}
     */
    Pulled pull(int limit);
  }

  record Pulled(List<Line> lines, Position next, boolean hasMore) {}

  /** A row of a user's list of conversations. */
  record Listed(Line last, Instant time, long readThrough, int unread) {}

  /** Creates the conversations with their members. */
  void create(Population people, Callers callers) throws InterruptedException;

  /** Loads the history in bulk. */
  void load(Population people);

  /** The same, but inboxes get it as {@link #DAYS} days that can expire. */
  default void loadByDay(Population people) throws InterruptedException {
    throw new UnsupportedOperationException("its inboxes do not expire");
  }

  /** Removes a day of the history from all inboxes. The oldest is 0. */
  default void expire(int day) {
    throw new UnsupportedOperationException("its inboxes do not expire");
  }

  /** Returns the message's id once it is durable. */
  long send(int conversation, int sender, String text);

  /** Whether an inbox has the messages of a conversation in the order of their ids. */
  default boolean keepsOrder() {
    return true;
  }

  Position endOfInbox(int user);

  /** Returns the id through which the user has now read. */
  long markRead(int conversation, int user, long id);

  /** The newest {@link #PAGE} of what a member may see, newest first. */
  default List<Line> history(int user, int conversation) {
    throw new UnsupportedOperationException("it knows no members' histories");
  }

  /** Newest first, with every acknowledged write. */
  List<Listed> list(int user);

  /** The same, but it may lack what is still being delivered. */
  default List<Listed> listFromInbox(int user) {
    return list(user);
  }

  /** Follows an inbox from its end. */
  interface Follower {
    /** Takes the next message. One call ends before the next begins. */
    void arrived(Line line);

    void failed(RuntimeException cause);
  }

  /** Has the user's new messages pushed, on a thread of the backend, until the result is run. */
  default Runnable tail(int user, Follower follower) {
    throw new UnsupportedOperationException("it has no tails");
  }

  List<Line> search(int user, String word);

  /** Waits until all that was sent is delivered and indexed. */
  void settle() throws InterruptedException;
}
