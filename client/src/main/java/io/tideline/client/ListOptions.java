package io.tideline.client;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What a {@link Messenger}'s list of conversations and its badge cover. Immutable. */
public final class ListOptions {

  private static final ListOptions DEFAULTS = new ListOptions(null, false, null, Map.of());

  final @Nullable Filter filter;
  final boolean isFromInbox;
  final @Nullable Filter messages;
  private final Map<String, Filter> counts;

  private ListOptions(
      @Nullable Filter filter,
      boolean isFromInbox,
      @Nullable Filter messages,
      Map<String, Filter> counts) {
    this.filter = filter;
    this.isFromInbox = isFromInbox;
    this.messages = messages;
    this.counts = counts;
  }

  /** All conversations, with every acknowledged message. Each call reads all of them. */
  public static ListOptions defaults() {
    return DEFAULTS;
  }

  /** Only conversations whose membership record matches, such as those not muted. */
  public ListOptions whereMember(Filter membershipFilter) {
    return new ListOptions(membershipFilter, isFromInbox, messages, counts);
  }

  /**
   * Reads mostly the user's inbox, so a call costs by its answer, however many conversations the
   * user has. Rows that the inbox cannot give are read from their conversations, as are all rows
   * with {@link #whereMessage} or {@link #counting}.
   *
   * <p>The answer may lack what has not reached the inbox yet, and conversations that never had a
   * member. It has the user's sends and read marks through this client. A row shows an edit, a
   * recall or new meta only once that is delivered.
   */
  public ListOptions fromInbox() {
    return new ListOptions(filter, true, messages, counts);
  }

  /** Only messages that match are previews and unread, such as those outside threads. */
  public ListOptions whereMessage(Filter messageFilter) {
    return new ListOptions(filter, isFromInbox, messageFilter, counts);
  }

  /**
   * Also counts the unread messages that match, such as mentions, whatever {@link #whereMessage}
   * says. A call has up to four counts; see {@link Conversation#count} and {@link
   * UnreadTotal#count}.
   */
  public ListOptions counting(String name, Filter messageFilter) {
    Map<String, Filter> more = new TreeMap<>(counts);
    more.put(Utf8.requireWellFormed(name), messageFilter);
    return new ListOptions(filter, isFromInbox, messages, more);
  }

  Map<String, io.tideline.proto.v1.Filter> wireCounts() {
    Map<String, io.tideline.proto.v1.Filter> wire = new TreeMap<>();
    counts.forEach((name, counted) -> wire.put(name, WireValues.toWire(counted)));
    return wire;
  }

  @Override
  public String toString() {
    return "ListOptions[filter="
        + filter
        + ", fromInbox="
        + isFromInbox
        + ", messages="
        + messages
        + ", counts="
        + counts
        + "]";
  }
}
