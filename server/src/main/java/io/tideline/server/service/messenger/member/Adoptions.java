package io.tideline.server.service.messenger.member;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;

import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.v1.AdoptMembersRequest;
import io.tideline.proto.v1.AdoptMembersResponse;
import io.tideline.proto.v1.ClusterEventKind;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListMetaRequest;
import io.tideline.proto.v1.MemberExtras;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.Command;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.MemberPeriods;
import io.tideline.server.command.delivery.MembershipRecords;
import io.tideline.server.command.delivery.SharedFields;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.event.EventLog;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import io.tideline.server.service.records.MetaListing;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.routing.Listing;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.VersionGate;
import io.tideline.server.service.validate.DeliverySchemas;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** MemberService.AdoptMembers. A page that fails may be repeated. */
public final class Adoptions {
  private final Stores stores;
  private final VersionGate versions;
  private final EventLog events;
  private final MetaListing metas;

  public Adoptions(Stores stores, VersionGate versions, MetaListing metas, EventLog events) {
    this.events = events;
    this.stores = stores;
    this.versions = versions;
    this.metas = metas;
  }

  public Reply adopt(AdoptMembersRequest request, CallContext context) throws Exception {
    DeliveryStores all = stores.requireDelivery(request.getStore(), context);
    StoreDescriptor store = stores.requireWritable(request.getStore(), context);
    ListMetaRequest list =
        ListMetaRequest.newBuilder()
            .setStore(all.memberships().name())
            .setLimit(Limits.PAGE_ENTRIES_MAX)
            .setPageToken(request.getPageToken())
            .build();
    Listing.Page<Meta> page = metas.page(list, all.memberships(), context);
    Map<Long, List<Command.WriteConversation>> byPartition = new TreeMap<>();
    boolean isLoaded =
        store.options().getAnnotations().containsValues(DeliverySchemas.HAD_DELIVERY);
    int skipped = 0;
    for (Meta record : page.items()) {
      if (isLoaded && !record.getFields().containsFields(MemberIds.VERSION_FIELD)) {
        skipped++;
      } else if (!isWrittenBy(store, record)
          && !MembershipRecords.isOfAStranger(record.getFields())
          && (hasExtras(record) || !hidden(record).contains(MemberIds.ALL_HIDDEN))) {
        Command.WriteConversation command = adoption(record, all.memberships());
        MemberState member = command.write().getAdopt().getMembers(0).getState();
        if (member.getPeriodsCount() == 0 && !member.getShared().isEmpty()) {
          versions.require(ClusterVersion.V0_8, "adopting a silenced user who is no member");
        }
        byPartition
            .computeIfAbsent(
                store.partitionOf(command.timeline()).partitionId(), _ -> new ArrayList<>())
            .add(command);
      }
    }
    if (skipped > 0) {
      events.add(
          events
              .now(
                  ClusterEventKind.CLUSTER_EVENT_KIND_STORE,
                  "%d records of %s were written by an application, so their users were not made members; join those who are"
                      .formatted(skipped, all.memberships().name()))
              .setStore(store.name())
              .setFailure(true));
    }
    return Reply.of(
        AdoptMembersResponse.newBuilder()
            .setSkippedCount(skipped)
            .setAdoptedCount(write(store, byPartition.values(), context))
            .setNextPageToken(page.nextPageToken())
            .build());
  }

  /** If the conversation does not know the user of such a record, they are being erased. */
  private static boolean isWrittenBy(StoreDescriptor store, Meta record) {
    Value id = record.getFields().getFieldsMap().get(MemberIds.DELIVERY_ID_FIELD);
    return id != null && id.getInt64Value() == store.options().getDeliveryId();
  }

  private static Command.WriteConversation adoption(Meta record, StoreDescriptor memberships) {
    Sight sight =
        Sight.of(record.getFields().getFieldsMap(), SequenceMode.SEQUENCE_MODE_DENSE)
            .orElseThrow(() -> malformed(record, memberships));
    MemberState.Builder member = MemberState.newBuilder();
    for (Sight.Range range : sight.ranges()) {
      member.addPeriodsBuilder().setAfter(range.after()).setThrough(range.through());
    }
    if (sight.isMember()) {
      member.getPeriodsBuilder(member.getPeriodsCount() - 1).clearThrough();
      Check.bytes(
          FieldPath.of(SharedFields.NAMES_FIELD),
          shared(record).getSerializedSize(),
          SharedFields.BYTES_MAX,
          "correct the membership record, and repeat the call");
      member.setShared(SharedFields.encode(shared(record)));
    }
    List<Sight.Range> hidden = new ArrayList<>();
    Check.countAtMost(
        FieldPath.of(MemberIds.HIDDEN_FIELD),
        hidden(record).size(),
        MemberPeriods.HIDDEN_MAX,
        "correct the membership record, and repeat the call");
    for (String text : hidden(record)) {
      if (text.equals(MemberIds.ALL_HIDDEN)) {
        continue; // Only a banned or silenced user is adopted so.
      }
      Sight.Range range = Sight.Range.parse(text);
      if (range == null || range.after() < 0 || range.after() >= range.through()) {
        throw malformed(record, memberships);
      }
      hidden.add(range);
    }
    Sight.merged(hidden).forEach(range -> member.addHidden(range.toPeriod()));
    List<IdentifierValue> fields = record.getTimeline().getFieldsList();
    ConversationWrite.Builder write =
        ConversationWrite.newBuilder().setConversation(encode(fields.subList(1, fields.size())));
    NamedMember.Builder adopted =
        write
            .getAdoptBuilder()
            .addMembersBuilder()
            .setUser(encode(fields.subList(0, 1)))
            .setState(member);
    if (hasExtras(record) && !MemberExtrasFormat.applyTo(adopted, extras(record, memberships))) {
      throw malformed(record, memberships);
    }
    return new Command.WriteConversation(write.build());
  }

  /** As for {@link #shared}, only a record that a cluster has written counts. */
  private static boolean hasExtras(Meta record) {
    return record.getFields().containsFields(MemberIds.VERSION_FIELD)
        && record.getFields().containsFields(MembershipRecords.EXTRAS_FIELD);
  }

  private static MemberExtras extras(Meta record, StoreDescriptor memberships) {
    Value encoded = record.getFields().getFieldsOrThrow(MembershipRecords.EXTRAS_FIELD);
    try {
      return DiscardUnknownFieldsParser.wrap(MemberExtras.parser())
          .parseFrom(encoded.getBytesValue());
    } catch (InvalidProtocolBufferException _) {
      throw malformed(record, memberships);
    }
  }

  /**
   * Only of a record that a cluster has written. In others, a user may have given themselves a
   * role.
   */
  private static Message shared(Meta record) {
    return record.getFields().containsFields(MemberIds.VERSION_FIELD)
        ? SharedFields.in(record.getFields())
        : Message.getDefaultInstance();
  }

  private static List<String> hidden(Meta record) {
    return record
        .getFields()
        .getFieldsOrDefault(MemberIds.HIDDEN_FIELD, Value.getDefaultInstance())
        .getStringListValue()
        .getValuesList();
  }

  private static ByteString encode(List<IdentifierValue> fields) {
    return ByteString.copyFrom(IdentifierCodec.encode(fields));
  }

  private static FailureException malformed(Meta record, StoreDescriptor memberships) {
    String name =
        IdentifierCodec.describe(IdentifierCodec.encode(record.getTimeline().getFieldsList()));
    return Failure.of(
            ERROR_REASON_CONDITION_FAILED,
            "the membership record %s is malformed: after and through must be int64, earlier and member_hidden lists of \"AFTER-THROUGH\", and tideline.member as it was dumped; correct or delete it, and repeat the call"
                .formatted(Texts.shorten(name, Limits.ERROR_VALUE_CHARS_MAX)))
        .withStore(memberships.name())
        .withTimeline(record.getTimeline())
        .toException();
  }

  /** Writes to all partitions at once, and returns how many members are new. */
  private int write(
      StoreDescriptor store,
      Collection<List<Command.WriteConversation>> batches,
      CallContext context)
      throws Exception {
    var writes =
        batches.stream()
            .map(batch -> stores.route(store, batch.getFirst().timeline()).writeAll(batch))
            .toList();
    int adopted = 0;
    for (var write : writes) {
      for (CommandResult.ConversationWritten result : context.awaitApplied(write).result()) {
        if (result.outcome().getStatus() == ConversationOutcome.Status.NO_DELIVERY) {
          throw Stores.noDelivery(store.name()).toException();
        }
        adopted += result.outcome().getChangedCount();
      }
    }
    return adopted;
  }
}
