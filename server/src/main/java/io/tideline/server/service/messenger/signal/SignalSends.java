package io.tideline.server.service.messenger.signal;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.PutSignalResponse;
import io.tideline.proto.internal.v1.SignalWrite;
import io.tideline.proto.internal.v1.StepOutcome.Fault;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.SendSignalRequest;
import io.tideline.proto.v1.SendSignalResponse;
import io.tideline.proto.v1.SignalServiceGrpc;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.command.delivery.MemberRules;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.messenger.member.Conversation;
import io.tideline.server.service.read.MemberReader;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.user.UserGate;
import io.tideline.server.service.validate.SignalValidator;
import io.tideline.server.service.write.RuleRefusals;
import io.tideline.server.service.write.TimelineWrites;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** SignalService.SendSignal, and its way to the other replicas. Holds no state. */
public record SignalSends(
    Catalog catalog,
    Stores stores,
    Forwarding forwarding,
    UserGate gate,
    SignalBoard board,
    SignalSpread spread) {
  private static final FieldPath USER = FieldPath.of("user");

  /** For accounts and end users. Everything that may wait comes before the effect. */
  public Reply send(SendSignalRequest request, CallContext context) throws Exception {
    SignalValidator.validate(request, context.isOfAUser());
    StoreDescriptor store = stores.requireConversations(request.getStore(), context);
    Conversation conversation = Conversation.of(store, request.getTimeline());
    IdentifierValue sender = gate.self(store, request.getUser(), context);
    ByteString user = conversation.user(USER, sender, stores.userField(store));
    PartitionDescriptor partition = conversation.partition();
    // Not PartitionReads: a signal has an effect after its read. It may be repeated like a read.
    if (forwarding.isElsewhere(partition, context)) {
      return forwarding.read(
          partition,
          SignalServiceGrpc.getSendSignalMethod(),
          request.toBuilder().setUser(sender).build(),
          context);
    }
    SignalWrite.Builder write =
        SignalWrite.newBuilder()
            .setStoreId(store.storeId())
            .setConversation(ByteString.copyFrom(conversation.key()))
            .setUser(user)
            .setName(request.getName())
            .setText(request.getText())
            .setOffset(request.getOffset())
            .setTtlMs(
                request.getTtlMs() == 0 ? SignalValidator.TTL_MILLIS_DEFAULT : request.getTtlMs())
            .setClear(request.getClear())
            .setMembersVersion(check(conversation, user, request.getClear(), context));
    // A call that was held up may have been followed by later ones elsewhere.
    context.refuseIfOver();
    Optional<SignalWrite> taken = board.send(partition.partitionId(), write);
    taken.ifPresent(stamped -> spread.spread(stamped, forwarding.holders(partition)));
    int nextOffset = taken.isPresent() ? write.getOffset() + write.getTextBytes().size() : 0;
    return Reply.of(SendSignalResponse.newBuilder().setNextOffset(nextOffset).build());
  }

  /** Refuses a user who may not signal now. Returns the version of the members that says so. */
  private long check(
      Conversation conversation, ByteString user, boolean clears, CallContext context)
      throws Exception {
    byte[] key = conversation.key();
    try (ReadView view = PartitionReads.view(stores.route(conversation.store(), key), context)) {
      MemberReader reader = MemberReader.open(view, key, user.toByteArray());
      if (!reader.isStranger() && reader.state().hasEnded()) {
        throw conversation.refuse(TimelineWrites.closed());
      }
      if (!reader.isPresent()) {
        throw conversation.refuse(SignalReads.noMember());
      }
      Fault fault =
          clears
              ? Fault.NONE
              : MemberRules.faultOf(
                  Optional.of(reader.member()),
                  conversation.store().options().getRules(),
                  filter -> MemberRules.matches(filter, meta(view, key, context)));
      if (fault != Fault.NONE) {
        throw conversation.refuse(RuleRefusals.of(fault, ""));
      }
      return reader.state().getMembersVersion();
    }
  }

  private static @Nullable MetaRecord meta(ReadView view, byte[] conversation, CallContext context)
      throws IOException {
    byte[] stored = view.record(RecordTables.META, conversation).orElse(null);
    if (stored == null) {
      return null;
    }
    context.reserve(2L * stored.length);
    return MetaRecord.decode(stored);
  }

  /** NodeSignalService.PutSignal. */
  public Reply put(SignalWrite write, CallContext context) {
    context.refuseIfOver();
    catalog
        .find(write.getStoreId())
        .map(store -> store.partitionOf(write.getConversation().toByteArray()))
        .ifPresent(partition -> board.take(partition.partitionId(), write));
    return Reply.of(PutSignalResponse.getDefaultInstance());
  }
}
