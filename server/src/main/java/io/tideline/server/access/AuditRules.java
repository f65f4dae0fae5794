package io.tideline.server.access;

import static com.google.common.base.Preconditions.checkArgument;
import static io.tideline.server.access.ContentUse.NONE;
import static io.tideline.server.access.ContentUse.READ;
import static io.tideline.server.access.ContentUse.SEARCHED;

import com.google.protobuf.Descriptors;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.MethodDescriptor;
import io.tideline.manager.IssuerImage;
import io.tideline.proto.v1.AccessServiceGrpc;
import io.tideline.proto.v1.AlterConsumerRequest;
import io.tideline.proto.v1.AuditedAs;
import io.tideline.proto.v1.ConsumerServiceGrpc;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.MessengerRules;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.NeedsOption;
import io.tideline.proto.v1.SearchServiceGrpc;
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
 * What the audit log records of each method, and with that what an erasure redacts. The option
 * {@code audited_as} of a method chooses its rule. This class has the rules that need code.
 */
final class AuditRules {
  /** Larger ones are split points, or not valid; their text would be several times as large. */
  private static final int REQUEST_BYTES_MAX = 64 << 10;

  /** Fields that hold names in a form which no erasure finds. */
  private static final Set<String> UNREDACTABLE = Set.of("reader", "page_token");

  private static final AuditRules ALL = new AuditRules();

  /** By {@link MethodRule#name}. */
  private final Map<String, AuditRule> custom = new HashMap<>();

  private AuditRules() {
    declareReads();
    declareSummaries();
  }

  /**
   * @throws IllegalArgumentException if the proto names no rule, or one that does not fit
   */
  static AuditRule of(String name, Descriptors.MethodDescriptor method) {
    AuditedAs declared = method.getOptions().getExtension(NeedsOption.auditedAs);
    AuditRule custom = ALL.custom.get(name);
    checkArgument(
        (custom != null) == (declared == AuditedAs.AUDITED_AS_CUSTOM),
        "%s needs both AUDITED_AS_CUSTOM and a rule in AuditRules, or neither",
        name);
    return switch (declared) {
      case AUDITED_AS_NAMES -> new AuditRule.OfContent(_ -> NONE, null);
      case AUDITED_AS_READ -> new AuditRule.OfContent(_ -> READ, null);
      case AUDITED_AS_FIND -> new AuditRule.OfContent(_ -> READ, method.getOutputType());
      case AUDITED_AS_REQUEST -> {
        checkArgument(
            !NamedIdentifiers.hasField(method.getInputType(), AuditRules::isUnredactable),
            "%s has content or users, so it needs a summary",
            name);
        yield new AuditRule.OfChange(AuditRules::print);
      }
      case AUDITED_AS_CUSTOM -> Objects.requireNonNull(custom);
      case AUDITED_AS_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalArgumentException(
              name
                  + " does not say what the audit log records of it; give it the option (tideline.v1.audited_as)");
    };
  }

  /** The projection or the filter of these requests decides what they can learn. */
  private void declareReads() {

    reads(TimelineServiceGrpc.getGetMethod(), get -> ContentUse.of(get.getProjection()));
    reads(TimelineServiceGrpc.getScanMethod(), ContentUse::of);
    reads(TimelineServiceGrpc.getLatestMethod(), latest -> ContentUse.of(latest.getProjection()));
    reads(TimelineServiceGrpc.getSyncMethod(), sync -> ContentUse.of(sync.getProjection()));
    reads(TimelineServiceGrpc.getTailMethod(), tail -> ContentUse.of(tail.getProjection()));
    reads(TimelineServiceGrpc.getBatchReadMethod(), ContentUse::of);
    reads(MetaServiceGrpc.getGetMetaMethod(), get -> ContentUse.of(get.getProjection()));
    reads(MetaServiceGrpc.getBatchGetMetaMethod(), get -> ContentUse.of(get.getProjection()));
    reads(
        UserServiceGrpc.getTotalUnreadMethod(),
        total ->
            total.hasMembershipFilter() || total.hasMessageFilter() || total.getCountsCount() > 0
                ? SEARCHED
                : NONE);

    finds(MetaServiceGrpc.getListMetaMethod(), list -> ContentUse.of(list.getProjection()));
    finds(SearchServiceGrpc.getSearchMessagesMethod(), search -> ContentUse.of(search.getPage()));
    finds(SearchServiceGrpc.getSearchMetaMethod(), search -> ContentUse.of(search.getPage()));
  }

  /** These requests have content, or names that are to leave the disks. */
  private void declareSummaries() {
    isSummarized(StoreServiceGrpc.getCreateStoreMethod(), AuditRules::printWithoutRules);
    isSummarized(StoreServiceGrpc.getAlterStoreMethod(), AuditRules::printWithoutRules);
    isSummarized(StoreServiceGrpc.getEstimateRemovalMethod(), AuditRules::printWithoutRules);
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

  private <Q> void isSummarized(MethodDescriptor<Q, ?> method, Function<Q, String> summary) {
    declare(method, new AuditRule.OfChange(untyped(method, summary)));
  }

  private void declare(MethodDescriptor<?, ?> method, AuditRule rule) {
    if (custom.put(MethodRule.nameOf(method), rule) != null) {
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
