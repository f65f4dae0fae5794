package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.peers.Callers;
import java.util.Locale;
import java.util.OptionalInt;

/** What is measured. */
enum Workload {
  /** The mix, on a node that has just started. */
  FIRST_MINUTE,
  SEND_2,
  SEND_50,
  /** A device that is behind gets a full page. */
  PULL,
  /** The newest page of a group's messages, as one of its members. */
  HISTORY,
  /** A user's conversations, with last messages and unread counts, by the default options. */
  LIST,
  /** The same from the user's inbox. */
  LIST_FROM_INBOX,
  /** The newest messages with a word, in a user's conversations. */
  SEARCH,
  /** The search, with 256 callers. */
  SEARCH_256,
  /** A send, then a recipient's pull and read mark; now and then a list or a search. */
  MIXED,
  /** The mix, with 256 callers. */
  MIXED_256,
  /** The mix, with a lone caller. */
  MIXED_1,
  /** The mix at {@link #PACED_PER_SECOND}. */
  MIXED_PACED,
  /** The mix at a tenth of Tideline's rate in {@link #MIXED}. */
  MIXED_TENTH,
  /** The same at 30 %. */
  MIXED_THIRD,
  /** The mix, while each turn begins with the expiry of a day of the loaded inboxes. */
  MIXED_EXPIRING,
  /** The mix, by an application that fans out by itself. */
  THREE_CALLS;

  private static final int PACED_PER_SECOND = 200;

  boolean isMix() {
    return switch (this) {
      case SEND_2, SEND_50, PULL, HISTORY, LIST, LIST_FROM_INBOX, SEARCH, SEARCH_256 -> false;
      case FIRST_MINUTE,
          MIXED,
          MIXED_256,
          MIXED_1,
          MIXED_PACED,
          MIXED_TENTH,
          MIXED_THIRD,
          MIXED_EXPIRING,
          THREE_CALLS ->
          true;
    };
  }

  /** An application that fans out by itself has no tails. */
  boolean hasTails() {
    return isMix() && this != THREE_CALLS;
  }

  /** Those that do not follow the mix, which has warmed the same code. */
  boolean warmsUp() {
    return !hasFixedRate() && this != MIXED_EXPIRING;
  }

  boolean hasFixedRate() {
    return this == MIXED_PACED || followsMixed();
  }

  /** Whether its rate is a share of that in {@link #MIXED}. */
  boolean followsMixed() {
    return this == MIXED_TENTH || this == MIXED_THIRD;
  }

  /** Of one that {@link #hasFixedRate}. */
  double perSecond(double ofMixed) {
    return this == MIXED_PACED ? PACED_PER_SECOND : ofMixed * (this == MIXED_TENTH ? 0.1 : 0.3);
  }

  /** Empty for as many as the run has. */
  OptionalInt callers() {
    return switch (this) {
      case SEARCH_256, MIXED_256 -> OptionalInt.of(Callers.MANY);
      case MIXED_1 -> OptionalInt.of(1);
      default -> OptionalInt.empty();
    };
  }

  boolean writes() {
    return isMix() || this == SEND_2 || this == SEND_50;
  }

  /** In the names of figures. */
  String field() {
    return name().toLowerCase(Locale.ROOT);
  }

  @Override
  public String toString() {
    return field().replace('_', '-');
  }
}
