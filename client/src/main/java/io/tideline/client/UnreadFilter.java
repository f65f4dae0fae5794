package io.tideline.client;

import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Which entries count as unread, as a messenger shows it.
 *
 * <pre>{@code
 * client.cursors().unread("conversations", "ana", hers, UnreadFilter.messages().notFrom("sender", "ana"));
 * }</pre>
 *
 * <p>Immutable.
 *
 * @deprecated the client reads the entries to count them; with {@link
 *     ConversationListSpec#withUnreadNotFrom} the node counts, in one call
 */
@Deprecated(since = "0.4")
public final class UnreadFilter {

  private static final UnreadFilter MESSAGES = new UnreadFilter(null, Map.of());

  private record Sender(String field, Value value) {}

  private final @Nullable Sender own;
  private final Map<Identifier, Membership> memberships;

  private UnreadFilter(@Nullable Sender own, Map<Identifier, Membership> memberships) {
    this.own = own;
    this.memberships = memberships;
  }

  /** Messages that can be read: no announced changes, and nothing recalled, deleted or expired. */
  public static UnreadFilter messages() {
    return MESSAGES;
  }

  /** Also without those that have this text in this field: the reader's own. */
  public UnreadFilter notFrom(String field, String sender) {
    return notFrom(field, new Value.Text(sender));
  }

  /** The same for a sender of any type. */
  public UnreadFilter notFrom(String field, Value sender) {
    return new UnreadFilter(
        new Sender(
            Objects.requireNonNull(field, "field"), Objects.requireNonNull(sender, "sender")),
        memberships);
  }

  /** Also without those from when he was no member. Of timelines that are not named all count. */
  public UnreadFilter within(Map<Identifier, Membership> memberships) {
    return new UnreadFilter(own, Map.copyOf(memberships));
  }

  /** Null if all ids count, also those below 1 that MANUAL stores may have. */
  @Nullable Membership membership(Identifier timeline) {
    return memberships.get(timeline);
  }

  /** What {@link #counts} needs of entries. */
  Projection projection() {
    return own == null ? Projection.noFields() : Projection.of(own.field());
  }

  boolean counts(Identifier timeline, Entry entry) {
    Membership membership = membership(timeline);
    return entry.kind() == EntryKind.MESSAGE
        && !entry.recalled()
        && (own == null || !own.value().equals(entry.message().get(own.field())))
        && (membership == null || membership.includes(entry.sequenceId()));
  }
}
