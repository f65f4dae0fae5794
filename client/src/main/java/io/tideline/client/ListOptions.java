package io.tideline.client;

import org.jspecify.annotations.Nullable;

/** What a {@link Messenger}'s list of conversations and its badge cover. Immutable. */
public final class ListOptions {

  private static final ListOptions DEFAULTS = new ListOptions(null, false);

  final @Nullable Filter filter;
  final boolean isAsDelivered;

  private ListOptions(@Nullable Filter filter, boolean isAsDelivered) {
    this.filter = filter;
    this.isAsDelivered = isAsDelivered;
  }

  /** All conversations, with every acknowledged message. Each call reads all of them. */
  public static ListOptions defaults() {
    return DEFAULTS;
  }

  /** Only conversations whose membership record matches, such as those not muted. */
  public ListOptions withFilter(Filter membershipFilter) {
    return new ListOptions(membershipFilter, isAsDelivered);
  }

  /**
   * Lets the answer lack what has not reached the user's inbox yet, and conversations that never
   * had a member. A call then costs by its answer, however many conversations the user has. Before
   * cluster version 0.6 it changes nothing.
   */
  public ListOptions asDelivered() {
    return new ListOptions(filter, true);
  }

  @Override
  public String toString() {
    return "ListOptions[filter=" + filter + ", asDelivered=" + isAsDelivered + "]";
  }
}
