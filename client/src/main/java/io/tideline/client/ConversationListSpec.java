package io.tideline.client;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.NamedTimelines;
import io.tideline.proto.v1.TimelinePrefix;
import io.tideline.proto.v1.UserMemberships;
import java.util.Collection;
import java.util.List;

/**
 * Which timelines to list by their last message, and what to tell of each. CHANGE entries and
 * recalled ones are never messages.
 *
 * <pre>{@code
 * ConversationListSpec.memberships("conversations", "memberships", "ana")
 *     .withReader("ana")
 *     .withUnreadNotFrom("sender", "ana")
 *     .withMeta(Projection.of("title"));
 * }</pre>
 *
 * <p>Immutable; the {@code with} methods return changed copies.
 */
public final class ConversationListSpec {

  private final ListConversationsRequest request;

  private ConversationListSpec(ListConversationsRequest.Builder request) {
    this.request = request.build();
  }

  /** Of 1 to 1,000 timelines, also those without a message. */
  public static ConversationListSpec named(String store, Collection<Identifier> timelines) {
    NamedTimelines.Builder named = NamedTimelines.newBuilder();
    MultiRead.require(timelines).forEach(one -> named.addTimelines(WireValues.toWire(one)));
    return new ConversationListSpec(of(store).setNamed(named));
  }

  /**
   * Of the timelines that have a message and these leading identifier fields.
   *
   * @param leadingFields as for {@link Identifier#of}; none for the whole store
   */
  public static ConversationListSpec prefix(String store, Object... leadingFields) {
    return new ConversationListSpec(
        of(store).setPrefix(TimelinePrefix.newBuilder().addAllFields(toWire(leadingFields))));
  }

  /**
   * Of the timelines for which a user has a membership record: the meta of (user, a, ...) in the
   * membership store stands for the timeline (a, ...). Its fields {@code after}, {@code through}
   * and {@code earlier} say which ids count, as in an issuer's policy.
   *
   * @param user the leading identifier fields of the records
   */
  public static ConversationListSpec memberships(
      String store, String membershipStore, Object... user) {
    return new ConversationListSpec(
        of(store)
            .setMemberships(
                UserMemberships.newBuilder().setStore(membershipStore).addAllPrefix(toWire(user))));
  }

  /** Each page costs the node a look at all timelines, so pages are as large as they may be. */
  private static ListConversationsRequest.Builder of(String store) {
    return ListConversationsRequest.newBuilder().setStore(store).setLimit(Limits.ITEMS_MAX);
  }

  private static List<IdentifierValue> toWire(Object[] fields) {
    return fields.length == 0
        ? List.of()
        : WireValues.toWire(Identifier.of(fields)).getFieldsList();
  }

  /** Counts the messages after this reader's cursors. */
  public ConversationListSpec withReader(String reader) {
    return new ConversationListSpec(request.toBuilder().setReader(reader));
  }

  /** Only entries that match are a last message or unread. */
  public ConversationListSpec whereMessage(Filter filter) {
    return new ConversationListSpec(
        request.toBuilder().setMessageFilter(WireValues.toWire(filter)));
  }

  /** Only messages that match are unread. Replaces an earlier filter. */
  public ConversationListSpec unreadWhere(Filter filter) {
    return new ConversationListSpec(request.toBuilder().setUnreadFilter(WireValues.toWire(filter)));
  }

  /** The {@link #unreadWhere unread filter} that leaves out the reader's own messages. */
  public ConversationListSpec withUnreadNotFrom(String field, Object sender) {
    return unreadWhere(Filter.not(Filter.equal(field, sender)));
  }

  /** Where counting stops in each timeline, 1 to 1,000; 100 by default. */
  public ConversationListSpec withUnreadLimit(int limit) {
    Limits.inRange("unread limit", limit, 1, Limits.ITEMS_MAX);
    return new ConversationListSpec(request.toBuilder().setUnreadLimit(limit));
  }

  /** The fields of each last message; all by default. */
  public ConversationListSpec withProjection(Projection fields) {
    return new ConversationListSpec(request.toBuilder().setProjection(WireValues.toWire(fields)));
  }

  /** The fields of each timeline's meta; by default it is not read. */
  public ConversationListSpec withMeta(Projection fields) {
    return new ConversationListSpec(request.toBuilder().setMeta(WireValues.toWire(fields)));
  }

  /**
   * Only memberships whose record matches.
   *
   * @throws IllegalStateException unless this lists {@link #memberships}
   */
  public ConversationListSpec whereMember(Filter filter) {
    return with(membershipsBuilder().setFilter(WireValues.toWire(filter)));
  }

  /**
   * The fields of each membership record; none by default.
   *
   * @throws IllegalStateException unless this lists {@link #memberships}
   */
  public ConversationListSpec withMembershipFields(Projection fields) {
    return with(membershipsBuilder().setProjection(WireValues.toWire(fields)));
  }

  private UserMemberships.Builder membershipsBuilder() {
    if (!request.hasMemberships()) {
      throw new IllegalStateException(
          "this lists no memberships; begin with ConversationListSpec.memberships");
    }
    return request.getMemberships().toBuilder();
  }

  private ConversationListSpec with(UserMemberships.Builder memberships) {
    return new ConversationListSpec(request.toBuilder().setMemberships(memberships));
  }

  /** How many to fetch per call, 1 to 1,000; 1,000 by default. */
  public ConversationListSpec withPageSize(int pageSize) {
    return new ConversationListSpec(request.toBuilder().setLimit(Limits.pageSize(pageSize)));
  }

  /** Begins after the page that had this {@link ConversationPage#nextPageToken}. */
  public ConversationListSpec withPageToken(byte[] token) {
    return new ConversationListSpec(request.toBuilder().setPageToken(ByteString.copyFrom(token)));
  }

  ListConversationsRequest request() {
    return request;
  }
}
