package io.tideline.server.service.conversation;

import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.TimelineSummary;
import io.tideline.proto.v1.ComparisonOperator;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.ObjectSize;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.validate.UserValidator;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one user's list, for those who hold a view of the conversation. Lifetime: one call.
 */
public final class UserRows {
  private static final ObjectSize ROW = ObjectSize.of(Conversation.getDescriptor());

  private final Query query;
  private final SenderColumns columns;
  private final CallContext context;

  UserRows(
      StoreDescriptor store,
      byte[] user,
      @Nullable Filter messageFilter,
      SenderColumns columns,
      CallContext context) {
    ListConversationsRequest.Builder list =
        listOf(store, IdentifierCodec.decode(user).getFirst())
            .setMeta(Projection.getDefaultInstance());
    if (messageFilter != null) {
      list.setMessageFilter(messageFilter);
    }
    this.query = Query.of(list.build(), store, user);
    this.columns = columns;
    this.context = context;
  }

  /** A user's list: they are the reader, and their own messages are not unread. */
  public static ListConversationsRequest.Builder listOf(
      StoreDescriptor store, IdentifierValue user) {
    DeliveryOptions delivery = store.options().getDelivery();
    ListConversationsRequest.Builder list =
        ListConversationsRequest.newBuilder()
            .setStore(store.name())
            .setReader(UserValidator.requireReader(user))
            .setUnreadLimit(Limits.UNREAD_MAX);
    list.getMembershipsBuilder().setStore(delivery.getMembershipStore()).addPrefix(user);
    list.getUnreadFilterBuilder()
        .getNotBuilder()
        .getComparisonBuilder()
        .setFieldName(delivery.getSenderField())
        .setOperator(ComparisonOperator.COMPARISON_OPERATOR_EQUAL)
        .setValue(InboxRows.valueOf(user));
    return list;
  }

  /** Of a conversation that has the user on its roster; without the membership. */
  public Conversation read(ReadView view, byte[] conversation, Pace pace)
      throws IOException, InterruptedException {
    Candidate candidate = new Candidate(conversation, null, Sight.NONE, null);
    TimelineSummary summary =
        new PartitionSummaries(query, view, columns, context)
            .summarize(candidate, Limits.CONVERSATION_BYTES_MAX, pace);
    if (summary.hasError()) {
      return failed(candidate.timeline(), summary.getError());
    }
    if (summary.getContent().isEmpty()) {
      return tooLarge(candidate.timeline(), summary.getSize());
    }
    context.reserve(ROW.measure(summary.getContent().toByteArray(), summary.getSize()));
    return Conversation.newBuilder()
        .mergeFrom(summary.getContent())
        .setTimeline(candidate.timeline())
        .build();
  }

  /**
   * A row with those fields of its membership that it lacks, or with the error that a list would
   * give it.
   */
  public static Conversation withMembership(Conversation row, Map<String, Value> fields) {
    if (row.hasError()) {
      return row;
    }
    Conversation whole =
        row.toBuilder()
            .setMembership(Message.newBuilder().putAllFields(fields).mergeFrom(row.getMembership()))
            .build();
    return whole.getSerializedSize() > Limits.CONVERSATION_BYTES_MAX
        ? tooLarge(row.getTimeline(), whole.getSerializedSize())
        : whole;
  }

  private static Conversation tooLarge(TimelineId timeline, int size) {
    return failed(timeline, ErrorMapper.toItemError(Page.tooLarge(size)));
  }

  private static Conversation failed(TimelineId timeline, ItemError error) {
    return Conversation.newBuilder()
        .setTimeline(timeline)
        .setCoverage(Coverage.newBuilder().setStatus(CoverageStatus.COVERAGE_STATUS_ERROR))
        .setError(error)
        .build();
  }
}
