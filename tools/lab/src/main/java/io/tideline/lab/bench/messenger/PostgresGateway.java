package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.peers.Database;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * The tails of an application on PostgreSQL. A sender that has committed wakes the members that are
 * connected. One query then reads the inboxes of all who were woken, from their positions.
 *
 * <p>Waking costs nothing, since senders and devices share a process. NOTIFY would do it between
 * machines, but it lets only one transaction commit at a time.
 *
 * <p>Threading: thread-safe. One thread at a time reads, and it alone uses the positions.
 */
final class PostgresGateway {
  private static final class Tail {
    final int user;
    final Backend.Follower follower;
    long position;

    Tail(int user, long position, Backend.Follower follower) {
      this.user = user;
      this.position = position;
      this.follower = follower;
    }
  }

  private record InboxRow(Line line, long position, int tailIndex) {}

  private final Database database;
  private final Supplier<String> part;
  private final Map<Integer, Tail> tails = new ConcurrentHashMap<>();

  // The monitor guards both.
  private final Set<Tail> woken = new LinkedHashSet<>();
  private boolean isReading;

  /**
   * @param part names the query
   */
  PostgresGateway(Database database, Supplier<String> part) {
    this.database = database;
    this.part = part;
  }

  /** The result disconnects. */
  Runnable connect(int user, long position, Backend.Follower follower) {
    tails.put(user, new Tail(user, position, follower));
    return () -> tails.remove(user);
  }

  synchronized void wake(int... users) {
    for (int user : users) {
      Tail tail = tails.get(user);
      if (tail != null) {
        woken.add(tail);
      }
    }
    if (!isReading && !woken.isEmpty()) {
      isReading = true;
      Thread.startVirtualThread(this::readWhileWoken);
    }
  }

  private void readWhileWoken() {
    for (List<Tail> some = takeWoken(); !some.isEmpty(); some = takeWoken()) {
      try {
        read(some);
      } catch (RuntimeException e) {
        some.forEach(tail -> tail.follower.failed(e));
      }
    }
  }

  private synchronized List<Tail> takeWoken() {
    List<Tail> some = List.copyOf(woken);
    woken.clear();
    isReading = !some.isEmpty();
    return some;
  }

  private void read(List<Tail> some) {
    int[] counts = new int[some.size()];
    for (InboxRow row :
        database.query(
            part.get(),
            row -> new InboxRow(PostgresBackend.line(row), row.getLong(6), row.getInt(7) - 1),
            some.stream().mapToInt(tail -> tail.user).toArray(),
            some.stream().mapToLong(tail -> tail.position).toArray())) {
      Tail tail = some.get(row.tailIndex);
      tail.position = row.position;
      tail.follower.arrived(row.line);
      if (++counts[row.tailIndex] == Backend.SYNC_PAGE) {
        wake(tail.user);
      }
    }
  }
}
