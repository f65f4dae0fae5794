package io.tideline.tools.dump;

import com.google.protobuf.ByteString;
import io.tideline.client.ConversationExpiry;
import io.tideline.client.ConversationHistory;
import io.tideline.client.Cursor;
import io.tideline.client.Entry;
import io.tideline.client.EntryExtras;
import io.tideline.client.Identifier;
import io.tideline.client.Meta;
import io.tideline.client.Reaction;
import io.tideline.client.TimelineHead;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * A piece of a store's content, small enough to hold in memory.
 *
 * <p>Timelines come in the order of their identifiers. The items of one timeline come together: its
 * head, its entries, its meta, its cursors, its TTL, its reactions. Each may be absent. A timeline
 * that never had an entry has no head, entries or cursors. The store's name inside an item is the
 * source's.
 */
public sealed interface StoreItem {

  Identifier timeline();

  /** The summary of a timeline. No entry or cursor that follows is beyond its last id. */
  record Head(TimelineHead head) implements StoreItem {
    @Override
    public Identifier timeline() {
      return head.timeline().identifier();
    }
  }

  /**
   * The next entries of a timeline. An id that no item has is gone, or was never given.
   *
   * @param entries 1 to 1,000, with ascending ids
   * @param extras by id, at least of the entries that have any
   */
  record Entries(Identifier timeline, List<Entry> entries, Map<Long, EntryExtras> extras)
      implements StoreItem {
    public Entries {
      entries = List.copyOf(entries);
      extras = Map.copyOf(extras);
    }

    public Entries(Identifier timeline, List<Entry> entries) {
      this(timeline, entries, Map.of());
    }

    /** Adds the extras, and leaves out entries that have gone since they were read: perhaps all. */
    public static Entries of(ConversationHistory source, Identifier timeline, List<Entry> read) {
      Map<Long, EntryExtras> extras = source.extras(timeline, read);
      return new Entries(
          timeline,
          read.stream().filter(entry -> extras.containsKey(entry.sequenceId())).toList(),
          extras);
    }
  }

  /** The meta of a timeline. */
  record Metadata(Meta meta) implements StoreItem {
    @Override
    public Identifier timeline() {
      return meta.timeline().identifier();
    }
  }

  /**
   * The next cursors of a timeline.
   *
   * @param cursors 1 to 1,000, by the bytes of their readers' names
   */
  record Cursors(Identifier timeline, List<Cursor> cursors) implements StoreItem {
    public Cursors {
      cursors = List.copyOf(cursors);
    }
  }

  /**
   * A conversation's own TTL and its timer, zero for none, and whether it is closed.
   *
   * @param erasedBans as {@link ConversationExpiry#erasedBans}
   */
  record Ttl(
      Identifier timeline, Duration ttl, Duration timer, boolean isClosed, ByteString erasedBans)
      implements StoreItem {
    public Ttl(Identifier timeline, Duration ttl, Duration timer, boolean isClosed) {
      this(timeline, ttl, timer, isClosed, ByteString.EMPTY);
    }

    public static Ttl of(ConversationExpiry listed) {
      return new Ttl(
          listed.conversation(),
          listed.ttl(),
          listed.timer(),
          listed.isClosed(),
          ByteString.copyFrom(listed.erasedBans()));
    }

    public static Ttl none(Identifier timeline) {
      return new Ttl(timeline, Duration.ZERO, Duration.ZERO, false);
    }
  }

  /**
   * The next reactions to a conversation's messages.
   *
   * @param reactions 1 to 1,000, in {@link Reaction#ORDER}
   */
  record Reactions(Identifier timeline, List<Reaction> reactions) implements StoreItem {
    public Reactions {
      reactions = List.copyOf(reactions);
    }
  }
}
