package io.tideline.lab.bench.messenger;

import java.util.Arrays;

/**
 * Pulls a user's inbox, and checks that each message comes once and, where promised, in order.
 *
 * <p>Threading: the monitor lets one pull run at a time.
 */
final class Device {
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

  private Backend.Pulled pull(int limit) {
    Backend.Pulled page = position.pull(limit);
    for (Line line : page.lines()) {
      long expected = ++counts[ledger.witness(user, line)];
      if (isOrdered && line.id() != expected) {
        throw new WrongAnswerException("user %d got %s instead of id %d", user, line, expected);
      }
    }
    position = page.next();
    return page;
  }

  /** For a device that began before the history: its next page, or the first after the last. */
  synchronized void pullHistory() {
    int size = pull(Backend.PAGE).lines().size();
    if (size != Backend.PAGE) {
      throw new WrongAnswerException("user %d got %d messages of %d", user, size, Backend.PAGE);
    }
    if (Arrays.stream(counts).sum() + Backend.PAGE > ledger.people().inboxHistory()) {
      position = start;
      counts = countsAtStart.clone();
    }
  }

  private void catchUp() {
    Backend.Pulled page;
    do {
      page = pull(Backend.SYNC_PAGE);
    } while (page.hasMore());
  }

  /** Syncs until there is no more, and tells whether the device then has a message. */
  synchronized boolean catchesUpWith(Line line) {
    catchUp();
    return counts[ledger.witness(user, line)] >= line.id();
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
