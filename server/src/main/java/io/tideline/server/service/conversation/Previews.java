package io.tideline.server.service.conversation;

import com.google.common.collect.Lists;
import com.google.common.hash.HashCode;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.Hint;
import io.tideline.proto.internal.v1.InboxMark;
import io.tideline.proto.internal.v1.IndexEntry;
import io.tideline.proto.internal.v1.NodeInboxServiceGrpc;
import io.tideline.proto.internal.v1.OwnIds;
import io.tideline.proto.internal.v1.Preview;
import io.tideline.proto.internal.v1.ReadPreviewsRequest;
import io.tideline.proto.internal.v1.SummarizeResponse;
import io.tideline.proto.internal.v1.TimelineSummary;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.OriginKind;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.command.delivery.UserIndex;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.courier.hint.HeldHints;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.OriginalEntry;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Makes rows of a user's list from their inbox, so that a list reads one partition instead of one
 * for each row. A row needs the {@link Preview} in the user's index, and the copy of its last
 * message. Both may be {@link Undelivered}.
 *
 * <p>Holds no state.
 */
public record Previews(Stores stores, Forwarding forwarding, HeldHints hints, InstantSource clock) {
  /** Of all rows of a call. Further ones come from their conversations. */
  private static final int BYTES_MAX = Limits.PAGE_BYTES_DEFAULT;

  private static final TimelineSummary NONE = TimelineSummary.getDefaultInstance();

  /** NodeInboxService.ReadPreviews. */
  public Reply readForNode(ReadPreviewsRequest request, CallContext context) throws Exception {
    DeliveryStores all = stores.requireDelivery(request.getStore(), context);
    byte[] user = request.getUser().toByteArray();
    Check.required(
        IdentifierCodec.isOf(user, all.inboxes().schema()),
        FieldPath.of("user"),
        "give an encoded identifier of the inbox store");
    List<byte[]> conversations =
        request.getConversationsList().stream().map(ByteString::toByteArray).toList();
    return Reply.of(
        SummarizeResponse.newBuilder()
            .addAllSummaries(read(all, user, conversations, request.getOwnList(), context))
            .build(),
        context);
  }

  /** One for each conversation, from any node. One without content needs the conversation. */
  List<TimelineSummary> read(
      DeliveryStores all,
      byte[] user,
      List<byte[]> conversations,
      List<OwnIds> own,
      CallContext context)
      throws Exception {
    PartitionDescriptor partition = all.inboxes().partitionOf(user);
    // Not PartitionReads.parsed: a list that is read here should not pay for a request and a reply.
    if (forwarding.isElsewhere(partition, context)) {
      ReadPreviewsRequest request =
          ReadPreviewsRequest.newBuilder()
              .setStore(all.conversations().name())
              .setUser(ByteString.copyFrom(user))
              .addAllConversations(Lists.transform(conversations, UnsafeByteOperations::unsafeWrap))
              .addAllOwn(own)
              .build();
      List<TimelineSummary> there =
          forwarding
              .read(
                  partition,
                  NodeInboxServiceGrpc.getReadPreviewsMethod(),
                  request,
                  SummarizeResponse.parser(),
                  context)
              .getSummariesList();
      Forwarding.requireCount(conversations.size(), there.size());
      return there;
    }
    try (ReadView view = PartitionReads.view(stores.route(all.inboxes(), user), context)) {
      List<Hint> held = hints.of(HeldHints.stampOf(all.conversations(), all.inboxes()), user, view);
      Map<ByteString, Undelivered> undelivered =
          Undelivered.of(UnsafeByteOperations.unsafeWrap(user), held, own);
      Inbox inbox = new Inbox(all, user, view, undelivered, clock.millis());
      SmallReservations memory = new SmallReservations(context);
      List<TimelineSummary> summaries = new ArrayList<>(conversations.size());
      int bytes = 0;
      for (byte[] conversation : conversations) {
        summaries.add(bytes < BYTES_MAX ? inbox.summary(conversation) : NONE);
        memory.take(summaries.getLast().getSize());
        bytes += summaries.getLast().getSize();
      }
      return summaries;
    }
  }

  /** One view of a user's inbox. */
  private static final class Inbox {
    private final byte[] user;
    private final ReadView view;
    private final Map<ByteString, Undelivered> undelivered;
    private final UserIndex index;
    private final long deliveryId;
    private final InboxRows rows;
    private final byte[][] addedFields;
    private final long nowMillis;

    /**
     * The store's TTL, or an earlier one, may have removed older messages without a notice. The TTL
     * of inboxes is never longer.
     */
    private final long retainedFromMillis;

    Inbox(
        DeliveryStores all,
        byte[] user,
        ReadView view,
        Map<ByteString, Undelivered> undelivered,
        long nowMillis) {
      StoreDescriptor conversations = all.conversations();
      long ttlMillis = all.inboxes().options().getTtlMs();
      this.user = user;
      this.view = view;
      this.undelivered = undelivered;
      this.index = new UserIndex(user);
      this.deliveryId = conversations.options().getDeliveryId();
      this.rows = new InboxRows(Lists.transform(conversations.schema(), IdentifierField::getName));
      this.addedFields = rows.addedFields();
      this.nowMillis = nowMillis;
      this.retainedFromMillis =
          Math.max(
              view.state().expireBeforeMillis(),
              ttlMillis > 0 ? nowMillis - ttlMillis : Long.MIN_VALUE);
    }

    TimelineSummary summary(byte[] conversation) throws IOException {
      HashCode hash = TaggedKeys.hash(deliveryId, conversation);
      ByteString name = UnsafeByteOperations.unsafeWrap(conversation);
      Undelivered lacking = undelivered.get(name);
      InboxMark mark = index.mark(view, hash);
      if (lacking != null) {
        mark = lacking.advance(mark).orElse(InboxMark.getDefaultInstance());
      }
      IndexEntry entry = mark.getIndex();
      Preview preview = entry.getPreview();
      if (preview.getMessageId() == 0 || preview.getOldestTimeMs() <= retainedFromMillis) {
        return NONE;
      }
      ByteString heldRow = lacking == null ? null : lacking.lastRow();
      byte[] row = heldRow == null ? row(entry.getLastRow()) : heldRow.toByteArray();
      Origin origin = row == null ? null : rows.originOf(row).orElse(null);
      byte[] meta = entry.getMetaHash() == 0 ? null : index.meta(view, hash).orElse(null);
      if (row == null
          || origin == null
          || origin.getKind() != OriginKind.ORIGIN_KIND_COPY
          || origin.getSequenceId() != preview.getMessageId()
          || (origin.getExpireTimeMs() != 0 && origin.getExpireTimeMs() <= nowMillis)
          || !origin.getConversation().equals(name)
          || (meta == null && entry.getMetaHash() != 0)) {
        return NONE;
      }
      ByteString content =
          encode(
              new OriginalEntry(WireEntry.of(row), origin, addedFields),
              meta,
              counts(preview, mark.getThrough()));
      return TimelineSummary.newBuilder()
          .setTimeMs(origin.getAppendTimeMs())
          .setSize(content.size())
          .setContent(content)
          .build();
    }

    /** Null if it has expired, or was removed. */
    private byte @Nullable [] row(long id) throws IOException {
      try (RowCursor row = view.scan(user, id, id + 1, Direction.FORWARD)) {
        return row.next() ? row.value() : null;
      }
    }
  }

  private static Conversation counts(Preview preview, long deliveredThrough) {
    return Conversation.newBuilder()
        .setUnreadCount((int) Math.min(preview.getUnreadCount(), Limits.UNREAD_MAX))
        .setUnreadCapped(preview.getUnreadCount() > Limits.UNREAD_MAX)
        .setCursorSequenceId(preview.getCursor())
        .setCoverage(
            Coverage.newBuilder()
                .setStatus(CoverageStatus.COVERAGE_STATUS_COMPLETE)
                .setTimelineExists(true)
                .setEpoch(preview.getEpoch())
                .setFirstRetainedSequenceId(preview.getFirstRetained())
                .setLastSequenceId(Math.max(preview.getThrough(), deliveredThrough))
                .setNextSequenceId(preview.getMessageId() - 1))
        .build();
  }

  private static ByteString encode(OriginalEntry last, byte @Nullable [] meta, Conversation counts)
      throws IOException {
    int metaSize =
        meta == null
            ? 0
            : CodedOutputStream.computeByteArraySize(Conversation.META_FIELD_NUMBER, meta);
    byte[] content =
        new byte
            [last.size(Conversation.LAST_MESSAGE_FIELD_NUMBER)
                + metaSize
                + counts.getSerializedSize()];
    CodedOutputStream out = CodedOutputStream.newInstance(content);
    last.writeTo(Conversation.LAST_MESSAGE_FIELD_NUMBER, out);
    if (meta != null) {
      out.writeByteArray(Conversation.META_FIELD_NUMBER, meta);
    }
    counts.writeTo(out);
    out.checkNoSpaceLeft();
    return UnsafeByteOperations.unsafeWrap(content);
  }
}
