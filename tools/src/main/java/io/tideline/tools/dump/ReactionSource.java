package io.tideline.tools.dump;

import io.tideline.client.ConversationHistory;
import io.tideline.client.Identifier;
import io.tideline.client.Reaction;
import io.tideline.client.StoreInfo;
import io.tideline.client.Value;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Adds the reactions to the stream of a conversation store. */
final class ReactionSource implements StoreSource {
  private final StoreSource rest;
  private final ConversationHistory history;
  private final Iterator<Identifier> conversations;

  /** Taken from those, and not reached yet. */
  private @Nullable Identifier awaited;

  /** Whose head was given out last. */
  private @Nullable Identifier timeline;

  /** Of that timeline. They follow its other items. */
  private Iterator<Reaction> reactions = Collections.emptyIterator();

  /** Taken from the rest, and not given out yet. */
  private @Nullable StoreItem held;

  /** Takes over a source that has this prefix. */
  ReactionSource(StoreSource rest, ConversationHistory history, List<Value> prefix) {
    this.rest = rest;
    this.history = history;
    this.conversations = history.withReactions(prefix).iterator();
  }

  @Override
  public StoreInfo store() {
    return rest.store();
  }

  @Override
  public @Nullable StoreItem next() throws IOException {
    StoreItem item = held != null ? held : rest.next();
    held = null;
    if (timeline != null
        && (item == null || !item.timeline().equals(timeline))
        && reactions.hasNext()) {
      held = item;
      List<Reaction> page = new ArrayList<>();
      while (page.size() < ClusterSource.PAGE_SIZE && reactions.hasNext()) {
        page.add(reactions.next());
      }
      return new StoreItem.Reactions(timeline, page);
    }

    if (item instanceof StoreItem.Head) {
      begin(item.timeline());
    }
    return item;
  }

  private void begin(Identifier next) {
    timeline = next;
    while ((awaited == null || awaited.compareTo(next) < 0) && conversations.hasNext()) {
      awaited = conversations.next();
    }
    if (awaited != null && next.equals(awaited)) {
      reactions = history.reactions(next).iterator();
    }
  }

  @Override
  public void close() throws IOException {
    rest.close();
  }
}
