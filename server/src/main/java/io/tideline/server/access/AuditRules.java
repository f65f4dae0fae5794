package io.tideline.server.access;

import static io.tideline.server.access.ContentUse.NONE;
import static io.tideline.server.access.ContentUse.READ;
import static io.tideline.server.access.ContentUse.SEARCHED;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.MethodDescriptor;
import io.tideline.manager.IssuerImage;
import io.tideline.proto.v1.AccessServiceGrpc;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.AlterConsumerRequest;
import io.tideline.proto.v1.BackupServiceGrpc;
import io.tideline.proto.v1.ChangeServiceGrpc;
import io.tideline.proto.v1.ConsumerServiceGrpc;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.DeliveryServiceGrpc;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.MessengerRules;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.RestoreServiceGrpc;
import io.tideline.proto.v1.SearchServiceGrpc;
import io.tideline.proto.v1.SignalServiceGrpc;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.proto.v1.Value;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;

/**
 * The one declaration of what the audit log records of each method, and with that of what an
 * erasure redacts. A node with an audited method that lacks one does not start.
 */
final class AuditRules {
  /** Larger ones are split points, or not valid; their text would be several times as large. */
  private static final int REQUEST_BYTES_MAX = 64 << 10;

  /** Fields that hold names in a form which no erasure finds. */
  private static final Set<String> UNREDACTABLE = Set.of("reader", "page_token");

  private static final AuditRules ALL = new AuditRules();

  private final Map<String, AuditRule> byMethod = new HashMap<>();

  private AuditRules() {
    declareWrites();
    declareReads();
    declareChanges();
    declareSummaries();
  }

  /**
   * @param method as {@link MethodRule#name}
   * @throws IllegalArgumentException if it has none
   */
  static AuditRule of(String method) {
    AuditRule rule = ALL.byMethod.get(method);
    if (rule == null) {
      throw new IllegalArgumentException(
          method + " does not say what the audit log records of it; declare that in AuditRules");
    }
    return rule;
  }

  private void declareWrites() {
    showsNoContent(
        TimelineServiceGrpc.getAppendMethod(),
        TimelineServiceGrpc.getBatchAppendMethod(),
        TimelineServiceGrpc.getFanOutMethod(),
        TimelineServiceGrpc.getPutMethod(),
        TimelineServiceGrpc.getUpdateMethod(),
        TimelineServiceGrpc.getRecallMethod(),
        TimelineServiceGrpc.getDeleteMethod(),
        TimelineServiceGrpc.getTrimMethod(),
        TimelineServiceGrpc.getDeleteTimelineMethod(),
        MetaServiceGrpc.getPutMetaMethod(),
        MetaServiceGrpc.getUpdateMetaMethod(),
        MetaServiceGrpc.getBatchPutMetaMethod(),
        MetaServiceGrpc.getDeleteMetaMethod(),
        CursorServiceGrpc.getCommitCursorsMethod(),
        CursorServiceGrpc.getSetCursorsMethod(),
        MemberServiceGrpc.getChangeMembersMethod(),
        MemberServiceGrpc.getChangeConversationMethod(),
        MemberServiceGrpc.getUpdateMemberMethod(),
        MemberServiceGrpc.getSetConversationTtlMethod(),
        MemberServiceGrpc.getSetMessageTimerMethod(),
        DeliveryServiceGrpc.getAwaitDeliveryMethod(),
        SignalServiceGrpc.getSendSignalMethod(),
        UserServiceGrpc.getHideMessagesMethod(),
        UserServiceGrpc.getForgetConversationMethod());
  }

  private void declareReads() {
    showsNoContent(
        TimelineServiceGrpc.getHeadsMethod(),
        TimelineServiceGrpc.getListTimelinesMethod(),
        CursorServiceGrpc.getGetCursorsMethod(),
        CursorServiceGrpc.getListCursorsMethod(),
        CursorServiceGrpc.getTailCursorsMethod(),
        CursorServiceGrpc.getCountUnreadMethod(),
        MemberServiceGrpc.getListMembersMethod(),
        MemberServiceGrpc.getListConversationTtlsMethod(),
        ConsumerServiceGrpc.getLeaseSharesMethod());

    reads(TimelineServiceGrpc.getGetMethod(), get -> ContentUse.of(get.getProjection()));
    reads(TimelineServiceGrpc.getScanMethod(), ContentUse::of);
    reads(TimelineServiceGrpc.getLatestMethod(), latest -> ContentUse.of(latest.getProjection()));
    reads(TimelineServiceGrpc.getSyncMethod(), sync -> ContentUse.of(sync.getProjection()));
    reads(TimelineServiceGrpc.getTailMethod(), tail -> ContentUse.of(tail.getProjection()));
    reads(TimelineServiceGrpc.getBatchReadMethod(), ContentUse::of);
    reads(TimelineServiceGrpc.getCheckDeliveryMethod(), _ -> READ);
    reads(MetaServiceGrpc.getGetMetaMethod(), get -> ContentUse.of(get.getProjection()));
    reads(MetaServiceGrpc.getBatchGetMetaMethod(), get -> ContentUse.of(get.getProjection()));
    reads(MemberServiceGrpc.getQueryMembersMethod(), _ -> READ);
    reads(HistoryServiceGrpc.getReadMemberExtrasMethod(), _ -> READ);
    reads(SearchServiceGrpc.getAggregateMethod(), _ -> READ);
    reads(UserServiceGrpc.getReadHistoryMethod(), _ -> READ);
    reads(UserServiceGrpc.getListReactionsMethod(), _ -> READ);
    // The line of a stream is written before its first reply.
    reads(InboxServiceGrpc.getTailInboxMethod(), _ -> READ);
    reads(SignalServiceGrpc.getTailSignalsMethod(), _ -> READ);
    reads(
        UserServiceGrpc.getTotalUnreadMethod(),
        total ->
            total.hasMembershipFilter() || total.hasMessageFilter() || total.getCountsCount() > 0
                ? SEARCHED
                : NONE);

    finds(TimelineServiceGrpc.getListConversationsMethod(), _ -> READ);
    finds(MetaServiceGrpc.getListMetaMethod(), list -> ContentUse.of(list.getProjection()));
    finds(SearchServiceGrpc.getSearchMessagesMethod(), search -> ContentUse.of(search.getPage()));
    finds(SearchServiceGrpc.getSearchMetaMethod(), search -> ContentUse.of(search.getPage()));
    finds(ChangeServiceGrpc.getReadChangesMethod(), _ -> READ);
    finds(InboxServiceGrpc.getSyncInboxMethod(), _ -> READ);
    finds(UserServiceGrpc.getReadFeedMethod(), _ -> READ);
    finds(UserServiceGrpc.getListUserConversationsMethod(), _ -> READ);
  }

  private void declareChanges() {
    isSummarized(StoreServiceGrpc.getCreateStoreMethod(), AuditRules::printWithoutRules);
    isSummarized(StoreServiceGrpc.getAlterStoreMethod(), AuditRules::printWithoutRules);
    isSummarized(StoreServiceGrpc.getEstimateRemovalMethod(), AuditRules::printWithoutRules);
    isPrintedWhole(
        StoreServiceGrpc.getDropStoreMethod(),
        StoreServiceGrpc.getRecoverStoreMethod(),
        StoreServiceGrpc.getPurgeStoreMethod(),
        ConsumerServiceGrpc.getDeleteConsumerMethod(),
        HistoryServiceGrpc.getRestoreConversationMethod(),
        AdminServiceGrpc.getFlushPartitionsMethod(),
        AdminServiceGrpc.getCompactStoreMethod(),
        AdminServiceGrpc.getCancelJobMethod(),
        AdminServiceGrpc.getTransferLeaderMethod(),
        AdminServiceGrpc.getSplitPartitionMethod(),
        AdminServiceGrpc.getMergePartitionsMethod(),
        AdminServiceGrpc.getMoveReplicaMethod(),
        AdminServiceGrpc.getCancelMoveMethod(),
        AdminServiceGrpc.getDrainNodeMethod(),
        AdminServiceGrpc.getRemoveNodeMethod(),
        AdminServiceGrpc.getSetBalanceMethod(),
        AdminServiceGrpc.getSetHomeMethod(),
        AdminServiceGrpc.getFinalizeUpgradeMethod(),
        AdminServiceGrpc.getReloadConfigMethod(),
        BackupServiceGrpc.getCreateBackupMethod(),
        BackupServiceGrpc.getStartBackupMethod(),
        BackupServiceGrpc.getForgetBackupTargetMethod(),
        RestoreServiceGrpc.getRestoreMethod(),
        AccessServiceGrpc.getCreateAccountMethod(),
        AccessServiceGrpc.getListAccountsMethod(),
        AccessServiceGrpc.getAlterAccountMethod(),
        AccessServiceGrpc.getDropAccountMethod(),
        AccessServiceGrpc.getCreateTokenMethod(),
        AccessServiceGrpc.getRevokeTokenMethod(),
        AccessServiceGrpc.getCreateAccessKeyMethod(),
        AccessServiceGrpc.getRevokeAccessKeyMethod(),
        AccessServiceGrpc.getCheckAccessMethod(),
        AccessServiceGrpc.getEnforceAccessMethod(),
        AccessServiceGrpc.getCreateIssuerMethod(),
        AccessServiceGrpc.getListIssuersMethod(),
        AccessServiceGrpc.getAlterIssuerMethod(),
        AccessServiceGrpc.getDropIssuerMethod());
  }

  /** These requests have content, or names that are to leave the disks. */
  private void declareSummaries() {
    isSummarized(
        AccessServiceGrpc.getRevokeUserMethod(),
        revoke ->
            "%s user_hash: %s"
                .formatted(
                    print(revoke.toBuilder().clearUser().build()),
                    IssuerImage.hashOf(revoke.getIssuer(), revoke.getUser())));
    isSummarized(
        ErasureServiceGrpc.getEraseMethod(),
        erase ->
            "timelines: %d prefixes: %d"
                .formatted(erase.getTimelinesCount(), erase.getPrefixesCount()));
    isSummarized(
        UserServiceGrpc.getEraseUserMethod(), erase -> "with_messages: " + erase.getWithMessages());
    isSummarized(
        CursorServiceGrpc.getRemoveCursorsMethod(),
        remove ->
            remove.getAllTimelines()
                ? "all_timelines: true"
                : "timelines: " + remove.getTimelinesCount());
    isSummarized(
        MemberServiceGrpc.getAdoptMembersMethod(),
        adopt -> "page_token: " + adopt.getPageToken().size() + " bytes");
    isSummarized(
        HistoryServiceGrpc.getLoadTimelinesMethod(), load -> "pieces: " + load.getPiecesCount());
    isSummarized(
        ConsumerServiceGrpc.getAlterConsumerMethod(),
        alter -> {
          AlterConsumerRequest.Builder shown = alter.toBuilder();
          if (alter.hasSkip()) {
            shown.getSkipBuilder().clearEntry().clearMeta().clearReader();
          }
          return print(shown.build());
        });
  }

  private void showsNoContent(MethodDescriptor<?, ?>... methods) {
    for (MethodDescriptor<?, ?> method : methods) {
      declare(method, new AuditRule.OfContent(_ -> NONE, null));
    }
  }

  /** A read of the timelines that its request names. */
  private <Q> void reads(MethodDescriptor<Q, ?> method, Function<Q, ContentUse> use) {
    declare(method, new AuditRule.OfContent(untyped(method, use), null));
  }

  /** A read whose timelines only its reply tells. */
  private <Q> void finds(MethodDescriptor<Q, ?> method, Function<Q, ContentUse> use) {
    declare(
        method,
        new AuditRule.OfContent(untyped(method, use), typeOf(method.getResponseMarshaller())));
  }

  private void isPrintedWhole(MethodDescriptor<?, ?>... methods) {
    for (MethodDescriptor<?, ?> method : methods) {
      if (NamedIdentifiers.hasField(
          typeOf(method.getRequestMarshaller()), AuditRules::isUnredactable)) {
        throw new IllegalStateException(
            method.getFullMethodName() + " has content or users, so it needs a summary");
      }
      declare(method, new AuditRule.OfChange(AuditRules::print));
    }
  }

  private <Q> void isSummarized(MethodDescriptor<Q, ?> method, Function<Q, String> summary) {
    declare(method, new AuditRule.OfChange(untyped(method, summary)));
  }

  private void declare(MethodDescriptor<?, ?> method, AuditRule rule) {
    if (byMethod.put(MethodRule.nameOf(method), rule) != null) {
      throw new IllegalStateException(method.getFullMethodName() + " is declared twice");
    }
  }

  private static boolean isUnredactable(FieldDescriptor field) {
    return NamedIdentifiers.isUser(field)
        || UNREDACTABLE.contains(field.getName())
        || field.getContainingType().equals(Value.getDescriptor());
  }

  /** Of a request with a store's options. A rule may name a user, whom no erasure would find. */
  private static String printWithoutRules(Message request) {
    FieldDescriptor field = request.getDescriptorForType().findFieldByName("options");
    if (request.getField(field) instanceof StoreOptions options && options.hasRules()) {
      StoreOptions shown =
          options.toBuilder().setRules(MessengerRules.getDefaultInstance()).build();
      return print(request.toBuilder().setField(field, shown).build());
    }
    return print(request);
  }

  private static String print(Message request) {
    return request.getSerializedSize() > REQUEST_BYTES_MAX
        ? request.getSerializedSize() + " bytes"
        : TextFormat.printer().emittingSingleLine(true).printToString(request).strip();
  }

  private static <Q, T> Function<Message, T> untyped(
      MethodDescriptor<Q, ?> method, Function<Q, T> ofRequest) {
    Class<Q> type = prototypes(method.getRequestMarshaller()).getMessageClass();
    return request -> ofRequest.apply(type.cast(request));
  }

  private static Descriptor typeOf(MethodDescriptor.Marshaller<?> marshaller) {
    return ((Message) Objects.requireNonNull(prototypes(marshaller).getMessagePrototype()))
        .getDescriptorForType();
  }

  private static <T> MethodDescriptor.PrototypeMarshaller<T> prototypes(
      MethodDescriptor.Marshaller<T> marshaller) {
    return (MethodDescriptor.PrototypeMarshaller<T>) marshaller;
  }
}
