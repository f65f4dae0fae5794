package io.tideline.tools.transfer;

import java.util.Locale;

/** How an import gives reactions to a messenger, named as for {@code --reactions}. */
enum ReactionForm {
  /** A set of users in a field of the message, as {@code react} writes it. */
  SETS,
  /** As {@code addReaction} writes them. */
  RECORDS;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
