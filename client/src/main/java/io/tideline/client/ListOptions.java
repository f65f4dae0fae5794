package io.tideline.client;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What a {@link Messenger}'s list of conversations and its badge cover. Immutable. */
public final class ListOptions {

  private static final ListOptions DEFAULTS = new ListOptions(null, false, false, null, Map.of());

  final @Nullable Filter filter;
  final boolean isAsDelivered;
  final boolean isFromInbox;
  final @Nullable Filter messages;
  private final Map<String, Filter> counts;

  private ListOptions(
      @Nullable Filter filter,
      boolean isAsDelivered,
      boolean isFromInbox,
      @Nullable Filter messages,
      Map<String, Filter> counts) {
    this.filter = filter;
    this.isAsDelivered = isAsDelivered;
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
    return new ListOptions(membershipFilter, isAsDelivered, isFromInbox, messages, counts);
  }

  /**
   * @deprecated use {@link #whereMember}
   */
  @Deprecated(since = "0.7")
  public ListOptions withFilter(Filter membershipFilter) {
    return whereMember(membershipFilter);
  }

  /**
   * Lets the answer lack what has not reached the user's inbox yet, and conversations that never
   * had a member. It has the user's sends and read marks through this client. A call then costs by
   * its answer, however many conversations the user has. Before cluster version 0.6 it changes
   * nothing.
   */
  public ListOptions asDelivered() {
    return new ListOptions(filter, true, isFromInbox, messages, counts);
  }

  /**
   * As {@link #asDelivered}, but a list takes its rows from the user's inbox too, so it asks few
   * nodes on any cluster. Rows that the inbox cannot give are read from their conversations. A row
   * then shows an edit, a recall or new meta only once that is delivered. It saves nothing with
   * {@link #whereMessage} or {@link #counting}, for a badge, and before cluster version 0.7.
   */
  public ListOptions fromInbox() {
    return new ListOptions(filter, true, true, messages, counts);
  }

  /**
   * Only messages that match are previews and unread, such as those outside threads. Needs nodes of
   * 0.6.
   */
  public ListOptions whereMessage(Filter messageFilter) {
    return new ListOptions(filter, isAsDelivered, isFromInbox, messageFilter, counts);
  }

  /**
   * @deprecated use {@link #whereMessage}
   */
  @Deprecated(since = "0.7")
  public ListOptions withMessages(Filter messageFilter) {
    return whereMessage(messageFilter);
  }

  /**
   * Also counts the unread messages that match, such as mentions, whatever {@link #whereMessage}
   * says. A call has up to four counts; see {@link ConversationRow#count} and {@link
   * UnreadTotal#count}. Needs cluster version 0.6.
   */
  public ListOptions counting(String name, Filter messageFilter) {
    Map<String, Filter> more = new TreeMap<>(counts);
    more.put(Utf8.requireWellFormed(name), messageFilter);
    return new ListOptions(filter, isAsDelivered, isFromInbox, messages, more);
  }

  Map<String, io.tideline.proto.v1.Filter> wireCounts() {
    Map<String, io.tideline.proto.v1.Filter> wire = new TreeMap<>();
    counts.forEach((name, counted) -> wire.put(name, WireValues.toWire(counted)));
    return wire;
  }

  /** Whether it asks for what a node before 0.6 ignores. */
  boolean isFiltered() {
    return messages != null || !counts.isEmpty();
  }

  @Override
  public String toString() {
    return "ListOptions[filter="
        + filter
        + ", asDelivered="
        + isAsDelivered
        + (isFromInbox ? ", fromInbox=true" : "")
        + (isFiltered() ? ", messages=" + messages + ", counts=" + counts : "")
        + "]";
  }
}
