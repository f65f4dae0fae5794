package io.tideline.tools.copy;

import io.tideline.client.Cursor;
import io.tideline.client.Entry;
import io.tideline.client.Identifier;
import io.tideline.client.Meta;
import io.tideline.client.TimelineHead;
import io.tideline.tools.dump.StoreItem;
import io.tideline.tools.dump.StoreSource;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A store's stream one entry or cursor at a time, so that two streams can be merged. A method gives
 * null if something else comes next.
 *
 * <p>Threading: confined.
 */
final class StoreReader {

  private final StoreSource source;

  /** Null at the end. */
  private @Nullable StoreItem item;

  /** Of the next entry or cursor in the item. */
  private int index;

  StoreReader(StoreSource source) throws IOException {
    this.source = source;
    item = source.next();
  }

  /** Of what comes next; null at the end. */
  @Nullable Identifier timeline() {
    return item == null ? null : item.timeline();
  }

  @Nullable TimelineHead takeHead(Identifier timeline) throws IOException {
    if (itemOf(timeline) instanceof StoreItem.Head(TimelineHead head)) {
      advance();
      return head;
    }
    return null;
  }

  @Nullable Meta takeMeta(Identifier timeline) throws IOException {
    if (itemOf(timeline) instanceof StoreItem.Metadata(Meta meta)) {
      advance();
      return meta;
    }
    return null;
  }

  @Nullable Entry peekEntry(Identifier timeline) {
    return itemOf(timeline) instanceof StoreItem.Entries page ? page.entries().get(index) : null;
  }

  @Nullable Cursor peekCursor(Identifier timeline) {
    return itemOf(timeline) instanceof StoreItem.Cursors page ? page.cursors().get(index) : null;
  }

  /** Passes the entry or cursor that was peeked at. */
  void advance() throws IOException {
    int count =
        switch (item) {
          case StoreItem.Entries page -> page.entries().size();
          case StoreItem.Cursors page -> page.cursors().size();
          case null, default -> 1;
        };
    if (++index == count) {
      index = 0;
      item = source.next();
    }
  }

  private @Nullable StoreItem itemOf(Identifier timeline) {
    return item != null && item.timeline().equals(timeline) ? item : null;
  }
}
