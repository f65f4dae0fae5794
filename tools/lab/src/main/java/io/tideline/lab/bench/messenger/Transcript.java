package io.tideline.lab.bench.messenger;

import java.util.Arrays;
import java.util.BitSet;

/**
 * What one conversation holds, as far as answers have shown. A reader may see a message before its
 * sender has the id, so the first to tell of an id is believed, and all others must agree.
 *
 * <p>Threading: the monitor guards all.
 */
final class Transcript {
  private final BitSet known = new BitSet();
  private final BitSet acknowledged = new BitSet();
  private int[] senders = new int[0];
  private int[] textHashes = new int[0];

  synchronized void acknowledge(Line line) {
    witness(line);
    if (acknowledged.get((int) line.id())) {
      throw new WrongAnswerException("the id of %s was given twice", line);
    }
    acknowledged.set((int) line.id());
  }

  synchronized void witness(Line line) {
    int id = Math.toIntExact(line.id());
    if (id >= senders.length) {
      senders = Arrays.copyOf(senders, 2 * id);
      textHashes = Arrays.copyOf(textHashes, 2 * id);
    }
    if (!known.get(id)) {
      known.set(id);
      senders[id] = line.sender();
      textHashes[id] = line.text().hashCode();
    } else if (senders[id] != line.sender() || textHashes[id] != line.text().hashCode()) {
      throw new WrongAnswerException("%s had another sender or text before", line);
    }
  }

  /** The highest acknowledged id. */
  synchronized long lastId() {
    return Math.max(0, acknowledged.length() - 1);
  }

  /** The count must be exact up to its limit, except for messages whose sends are under way. */
  synchronized void checkUnread(int user, Backend.Listed row) {
    witness(row.last());
    int certain = 0;
    int unknown = 0;
    for (int id = (int) row.last().id();
        id > row.readThrough() && certain < Backend.UNREAD_MAX;
        id--) {
      if (!known.get(id)) {
        unknown++;
      } else if (senders[id] != user) {
        certain++;
      }
    }
    if (row.unread() < certain || row.unread() > certain + unknown) {
      throw new WrongAnswerException("user %d has %d unread, but got %s", user, certain, row);
    }
  }

  /** While no send is under way: ids have no gap, and nobody has read what was not sent. */
  synchronized void checkDense() {
    if (acknowledged.cardinality() != lastId() || !known.equals(acknowledged)) {
      throw new WrongAnswerException("sends got the ids %s, and %s were seen", acknowledged, known);
    }
  }
}
