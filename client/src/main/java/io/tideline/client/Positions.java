package io.tideline.client;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A device's positions while one pull moves them on. Not thread-safe. */
final class Positions {

  private final Map<Identifier, Long> positions;

  Positions(InboxState state) {
    this.positions = new HashMap<>(state.positions());
  }

  @Nullable Long get(Identifier conversation) {
    return positions.get(conversation);
  }

  /** Where to read on: {@link Membership#seek} from the device's position. */
  long seek(Identifier conversation, Membership membership) {
    return membership.seek(positions.getOrDefault(conversation, 0L));
  }

  /**
   * Whether a last id below the device's position proves that the conversation began anew. It does
   * not where the user left: a copy may have been on its way, and for his token the conversation
   * ends before it.
   */
  boolean isBeyond(Identifier conversation, long last, Map<Identifier, Membership> memberships) {
    long position = positions.getOrDefault(conversation, 0L);
    Membership membership = memberships.getOrDefault(conversation, Membership.all());
    return last < membership.lastThrough(position)
        || (last < position
            && membership.ranges().stream().noneMatch(range -> range.through() == last));
  }

  /**
   * Whether a read after an id proves that the device has entries which a restore has undone. The
   * id at which the user left is no such entry.
   */
  boolean isRewound(Identifier conversation, long after, Coverage read, Membership membership) {
    return read.rewound()
        && after == positions.getOrDefault(conversation, 0L)
        && membership.ranges().stream().noneMatch(range -> range.through() == after);
  }

  void moveTo(Identifier conversation, long sequenceId) {
    positions.put(conversation, sequenceId);
  }

  void forget(Identifier conversation) {
    positions.remove(conversation);
  }

  /**
   * Delivers what was read of a conversation after {@code after} and belongs to the user, says what
   * of it is gone, and moves on to the last id that belongs to him: not into what does not, for he
   * may be about to join from there.
   *
   * @param membership what belongs to him; the read may have gone beyond
   */
  void read(
      Identifier conversation,
      long after,
      Membership membership,
      List<Entry> entries,
      Coverage coverage,
      List<? super InboxEvent.Lost> losses,
      List<? super InboxEvent.Delivered> delivered) {
    long covered = coverage.nextSequenceId() - 1;
    if (coverage.isTrimmed()) {
      long lastGone = Math.min(covered, coverage.firstRetainedSequenceId() - 1);
      for (ConversationRange range : membership.ranges()) {
        long from = Math.max(after, range.after()) + 1;
        long through = Math.min(lastGone, range.through());
        if (from <= through) {
          losses.add(new InboxEvent.Lost(conversation, from, through));
        }
      }
    }
    for (Entry entry : entries) {
      if (membership.includes(entry.sequenceId())) {
        delivered.add(
            new InboxEvent.Delivered(conversation, entry, InboxEvent.Source.CONVERSATION));
      }
    }
    long last = membership.lastThrough(covered);
    if (last > positions.getOrDefault(conversation, 0L)) {
      moveTo(conversation, last);
    }
  }

  InboxState toState(long inboxPosition) {
    return InboxState.of(inboxPosition, positions);
  }
}
