package io.tideline.lab.torture;

import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Stream;

/**
 * A write that is no message and no change of one. In this order, each leaves something for the
 * next to change.
 */
enum StateChange {
  RENAME(6),
  MUTE(6),
  READ(12),
  LOWER_CURSOR(6),
  HIDE(8),
  CLEAR(3),
  TRIM(2),
  /** Stands for an inbox that has expired. */
  TRIM_INBOX(2),
  TIMER(4),
  EXPIRING_SEND(8),
  TTL(1),
  DELETE_TIMELINE(1),
  FORGET(3),
  CAP(0),
  /** Erases {@link StateWriter#AUTHOR} with all their messages. */
  ERASE_USER(0),
  DISSOLVE(0);

  private final int weight;

  StateChange(int weight) {
    this.weight = weight;
  }

  static StateChange draw(Random random) {
    List<StateChange> lots =
        Stream.of(values())
            .flatMap(change -> Collections.nCopies(change.weight, change).stream())
            .toList();
    return lots.get(random.nextInt(lots.size()));
  }

  /** Whether it is never drawn, since it reaches other conversations or ends its own. */
  boolean isOnlyAtTheEnd() {
    return weight == 0;
  }

  /** Whether one write reaches all conversations. */
  boolean isOfAllConversations() {
    return this == ERASE_USER;
  }

  boolean keepsMessages() {
    return EnumSet.of(RENAME, MUTE, READ, LOWER_CURSOR).contains(this);
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
