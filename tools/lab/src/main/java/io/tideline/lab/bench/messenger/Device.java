package io.tideline.lab.bench.messenger;

import java.util.Arrays;
import java.util.concurrent.locks.LockSupport;

/**
 * Pulls a user's inbox, and checks that each message comes once and, where promised, in order.
 *
 * <p>Threading: the monitor lets one pull run at a time.
 */
final class Device {
  private static final long POLL_NANOS = 2_000_000;

  /** A minute or more. */
  private static final int POLLS_MAX = 30_000;

  private final Ledger ledger;
  private final int user;
  private final boolean isOrdered;
  private final Backend.Position start;
  private final long[] countsAtStart;
  private Backend.Position position;

  /** The messages before the position, for each of the user's conversations. */
  private long[] counts;

  /** Begins at the end of the inbox. No send may be under way. */
  Device(Backend backend, Ledger ledger, int user) {
    this.ledger = ledger;
    this.user = user;
    this.isOrdered = backend.keepsOrder();
    this.start = backend.endOfInbox(user);
    this.countsAtStart = ledger.lastIds(user);
    this.position = start;
    this.counts = countsAtStart.clone();
  }

  /** Returns how many messages came. */
  synchronized int pull() {
    Backend.Pulled page = position.pull();
    for (Line line : page.lines()) {
      long expected = ++counts[ledger.witness(user, line)];
      if (isOrdered && line.id() != expected) {
        throw new WrongAnswerException("user %d got %s instead of id %d", user, line, expected);
      }
    }
    position = page.next();
    return page.lines().size();
  }

  /** For a device that began before the history: its next page, or the first after the last. */
  synchronized void pullHistory() {
    int size = pull();
    if (size != Backend.PAGE) {
      throw new WrongAnswerException("user %d got %d messages of %d", user, size, Backend.PAGE);
    }
    if (Arrays.stream(counts).sum() + Backend.PAGE > ledger.people().inboxHistory()) {
      position = start;
      counts = countsAtStart.clone();
    }
  }

  synchronized void catchUp() {
    int size;
    do {
      size = pull();
    } while (size == Backend.PAGE);
  }

  /** Polls until a message has come. Asking the server to await its delivery would hasten that. */
  void receive(Line line) {
    for (int polls = 1; !catchesUpWith(line); polls++) {
      if (polls == POLLS_MAX) {
        throw new WrongAnswerException("user %d has not got %s", user, line);
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  private synchronized boolean catchesUpWith(Line line) {
    catchUp();
    return !isOrdered || counts[ledger.witness(user, line)] >= line.id();
  }

  /** No send may be under way. */
  synchronized void checkComplete() {
    catchUp();
    long[] sent = ledger.lastIds(user);
    if (!Arrays.equals(counts, sent)) {
      throw new WrongAnswerException(
          "user %d got %s messages of %s", user, Arrays.toString(counts), Arrays.toString(sent));
    }
  }
}
