package io.tideline.server.service.conversation;

import com.google.common.collect.Maps;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.UserMemberships;
import io.tideline.server.command.delivery.MemberStatus;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.FieldSelection;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a valid request asks of each timeline, prepared once for all of them.
 *
 * @param member the encoded user whose status decides what is visible; empty for none
 * @param reader null if nothing is counted
 * @param meta null if it is not read
 */
record Query(
    ListConversationsRequest request,
    StoreDescriptor store,
    byte[] member,
    PageToken token,
    byte @Nullable [] reader,
    @Nullable FieldFilter messageFilter,
    @Nullable FieldFilter unreadFilter,
    int unreadLimit,
    Map<String, FieldFilter> counts,
    FieldSelection projection,
    @Nullable FieldSelection meta) {

  /** Of a list by memberships, the member is their user if the store delivers to those. */
  static Query of(ListConversationsRequest request, StoreDescriptor store) {
    UserMemberships asked = request.getMemberships();
    boolean hasMember =
        asked.getPrefixCount() > 0
            && MemberStatus.decidesIn(store.options())
            && asked.getStore().equals(store.options().getDelivery().getMembershipStore());
    return of(
        request,
        store,
        hasMember ? IdentifierCodec.encode(List.of(asked.getPrefix(0))) : new byte[0]);
  }

  static Query of(ListConversationsRequest request, StoreDescriptor store, byte[] member) {
    return new Query(
        request,
        store,
        member,
        PageToken.of(request.getPageToken(), store),
        request.getReader().isEmpty() ? null : request.getReader().getBytes(StandardCharsets.UTF_8),
        request.hasMessageFilter() ? FieldFilter.of(request.getMessageFilter()) : null,
        request.hasUnreadFilter() ? FieldFilter.of(request.getUnreadFilter()) : null,
        request.hasUnreadLimit() ? request.getUnreadLimit() : Limits.UNREAD_DEFAULT,
        Map.copyOf(Maps.transformValues(request.getCountsMap(), FieldFilter::of)),
        FieldSelection.of(request.getProjection()),
        request.hasMeta() ? FieldSelection.of(request.getMeta()) : null);
  }

  /** As {@code ListConversationsResponse.is_filtered}. */
  boolean isFiltered() {
    return !counts.isEmpty() || (messageFilter != null && request.hasMemberships());
  }

  /** The field of a {@link SenderColumn} that can answer its counts; null if none can. */
  @Nullable String senderField() {
    if (messageFilter != null
        || !counts.isEmpty()
        || store.options().getSequenceMode() != SequenceMode.SEQUENCE_MODE_DENSE) {
      return null;
    }
    if (unreadFilter == null) {
      return "";
    }
    WireEquality equality = unreadFilter.equality();
    return equality == null ? null : equality.fieldName();
  }
}
