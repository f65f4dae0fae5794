package io.tideline.client;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Items in the order in which they were added, chained through themselves: adding and removing one
 * takes neither an object nor a hash.
 *
 * <p>Threading: guarded by the appender's lock.
 */
final class PendingAppends {

  private @Nullable PendingAppend oldest;
  private @Nullable PendingAppend newest;
  private int size;

  /** One that is in no chain. */
  void add(PendingAppend item) {
    item.older = newest;
    if (newest == null) {
      oldest = item;
    } else {
      newest.newer = item;
    }
    newest = item;
    size++;
  }

  /** One that is in this chain. */
  void remove(PendingAppend item) {
    if (item.older == null) {
      oldest = item.newer;
    } else {
      item.older.newer = item.newer;
    }
    if (item.newer == null) {
      newest = item.older;
    } else {
      item.newer.older = item.older;
    }
    item.older = null;
    item.newer = null;
    size--;
  }

  /** Null if there is none. */
  @Nullable PendingAppend oldest() {
    return oldest;
  }

  int size() {
    return size;
  }

  /** A copy, oldest first. */
  List<PendingAppend> toList() {
    List<PendingAppend> items = new ArrayList<>(size);
    for (PendingAppend item = oldest; item != null; item = item.newer) {
      items.add(item);
    }
    return items;
  }
}
