package io.tideline.tools.transfer;

import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.TimelineHead;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Tells deleted messages from superseded CHANGE entries, in a DENSE timeline that is read backward.
 *
 * <p>A node deletes only CHANGE entries that lie between two others, far from the end. A missing id
 * in such a place counts as a message only if a CHANGE entry names it.
 *
 * <p>Not thread-safe.
 */
final class MissingMessages {
  /** So many of the newest CHANGE entries are never superseded; see EntryKind in types.proto. */
  private static final int KEPT_CHANGES = 500;

  private final TimelineHead head;

  /** Those that the scan has not passed yet. */
  private final NavigableSet<Long> targets = new TreeSet<>();

  private long changes;
  private boolean wasChange;

  MissingMessages(TimelineHead head) {
    this.head = head;
  }

  /** How many messages had the ids between the next entry of the scan and {@code through}. */
  long above(Entry entry, long through) {
    long id = entry.sequenceId();
    boolean isChange = entry.kind() == EntryKind.CHANGE;
    long missing =
        isChange && wasChange && changes >= KEPT_CHANGES
            ? targets.tailSet(id, false).size()
            : GivenIds.among(Math.max(0, through - id), head);
    if (isChange) {
      changes++;
      targets.add(entry.targetSequenceId());
    }
    targets.tailSet(id, true).clear();
    wasChange = isChange;
    return missing;
  }
}
