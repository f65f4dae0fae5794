package io.tideline.server.service.changes;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONSUMER_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_QUOTA_EXCEEDED;
import static io.tideline.server.command.changes.ConsumerRecords.CONSUMERS_MAX;

import com.google.common.util.concurrent.Striped;
import com.google.protobuf.MessageLite;
import io.tideline.lsm.ReadView;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConsumerState;
import io.tideline.proto.internal.v1.ConsumerWrite;
import io.tideline.proto.v1.AlterConsumerRequest;
import io.tideline.proto.v1.AlterConsumerResponse;
import io.tideline.proto.v1.ChangeEvent;
import io.tideline.proto.v1.ChangeStart;
import io.tideline.proto.v1.ConsumerServiceGrpc;
import io.tideline.proto.v1.DeleteConsumerRequest;
import io.tideline.proto.v1.DeleteConsumerResponse;
import io.tideline.proto.v1.LeaseSharesRequest;
import io.tideline.proto.v1.LeaseSharesResponse;
import io.tideline.proto.v1.ListConsumersRequest;
import io.tideline.proto.v1.ListConsumersResponse;
import io.tideline.proto.v1.Need;
import io.tideline.server.access.Caller;
import io.tideline.server.command.Command;
import io.tideline.server.command.PartitionOptions;
import io.tideline.server.command.changes.ConsumerRecords;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.VersionGate;
import io.tideline.server.service.validate.ChangeValidator;
import io.tideline.server.service.validate.StoreValidator;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.Lock;

/** ConsumerService. A node with a replica of the store's first partition answers. */
public final class ConsumerCalls {

  /** An erasure writes all consumers of a store in one batch. */
  private static final int STATE_BYTES_MAX = 512 << 10;

  /** Only calls on other nodes and erasures can come between a read and its write. */
  private static final int ATTEMPTS_MAX = 16;

  /** One attempt at a change. */
  private interface Attempt {
    /** Empty if the consumer has changed meanwhile. */
    Optional<? extends MessageLite> run(Partition first) throws Exception;
  }

  private final Stores stores;
  private final VersionGate versions;
  private final Forwarding forwarding;
  private final PartitionReads partitions;
  private final ChangeCalls changes;
  private final InstantSource clock;

  /** Has this node's calls about one consumer take turns, which spares them conflicts. */
  private final Striped<Lock> turns = Striped.lazyWeakLock(1 << 16);

  public ConsumerCalls(
      Stores stores,
      VersionGate versions,
      Forwarding forwarding,
      ChangeCalls changes,
      InstantSource clock) {
    this.versions = versions;
    this.stores = stores;
    this.forwarding = forwarding;
    this.partitions = new PartitionReads(stores, forwarding);
    this.changes = changes;
    this.clock = clock;
  }

  public Reply lease(LeaseSharesRequest asked, CallContext context) throws Exception {
    LeaseSharesRequest request =
        context.isForwarded() && context.permit().isOfANode()
            ? asked
            : asked.toBuilder()
                .setAccount(context.permit().callerName())
                .setAccountManages(context.permit().allows(Need.NEED_MANAGE, asked.getStore()))
                .setAccountWrites(
                    context.permit().allows(Need.NEED_APPEND, asked.getStore())
                        || context.permit().allows(Need.NEED_EDIT, asked.getStore()))
                .build();
    StoreDescriptor store = stores.require(request.getStore(), context);
    ChangeValidator.validate(request);
    PartitionDescriptor placed = store.partitions().getFirst();
    if (forwarding.isElsewhere(placed, context)) {
      return forwarding.write(placed, ConsumerServiceGrpc.getLeaseSharesMethod(), request, context);
    }
    context.reserve((long) ChangeCalls.POSITION_EXPANSION * request.getSerializedSize());
    return change(
        store, request.getConsumer(), context, first -> tryLease(first, request, context));
  }

  private Optional<LeaseSharesResponse> tryLease(
      Partition first, LeaseSharesRequest request, CallContext context) throws Exception {
    Optional<ConsumerState> stored;
    try (ReadView view = PartitionReads.view(first, context)) {
      stored = ConsumerRecords.read(view, request.getConsumer());
      if (stored.isEmpty() && request.getLeave() && request.getSharesCount() == 0) {
        return Optional.of(LeaseSharesResponse.getDefaultInstance());
      }
      if (stored.isEmpty() && (request.getRenewal() || request.getSharesCount() > 0)) {
        throw Check.refuse(
            ERROR_REASON_CONSUMER_NOT_FOUND,
            FieldPath.of("consumer"),
            request.getConsumer(),
            "a consumer of the store",
            request.getConsumer() + " was deleted; a new worker creates it anew");
      }
      requireAdmitted(request, stored.map(ConsumerState::getOwner).orElse(""), view);
    }
    ConsumerState before =
        stored.isPresent()
            ? stored.get()
            : create(first, request.getStore(), request.getConsumer(), request.getStart(), context);
    if (!request.getRenewal()) {
      requireStart(before, request.getStore(), request.getConsumer(), request.getStart());
    }
    Leases.Outcome outcome =
        Leases.apply(
            owned(before, request.getAccount()),
            request,
            Ranges.boundaries(stores.require(request.getStore(), context)),
            clock.millis());
    Check.bytes(
        FieldPath.of("shares"),
        outcome.state().getSerializedSize(),
        STATE_BYTES_MAX,
        "the positions of one consumer must fit; merge partitions, or read without a consumer");
    ConsumerWrite.Builder write =
        replacing(request.getConsumer(), before).setState(outcome.state());
    return outcome.state().equals(before) || write(first, write, context)
        ? Optional.of(outcome.reply())
        : Optional.empty();
  }

  private ConsumerState create(
      Partition first, String store, String name, ChangeStart start, CallContext context)
      throws Exception {
    FieldPath path = FieldPath.of("consumer");
    try (ReadView view = PartitionReads.view(first, context)) {
      if (ConsumerRecords.names(view).size() >= CONSUMERS_MAX) {
        throw Check.refuse(
            ERROR_REASON_QUOTA_EXCEEDED,
            path,
            name,
            CONSUMERS_MAX + " consumers",
            "%s is one too many: a store has at most %d; delete another"
                .formatted(name, CONSUMERS_MAX));
      }
    }
    return Leases.initial(changes.start(store, start, context), clock.millis()).toBuilder()
        .setLacksSnapshot(
            start != ChangeStart.CHANGE_START_SNAPSHOT
                && versions.isActiveHere(ClusterVersion.V0_8))
        .build();
  }

  /** NOW is no request: it is what a worker sends that has chosen nothing. */
  private static void requireStart(
      ConsumerState state, String store, String name, ChangeStart start) {
    if (start == ChangeStart.CHANGE_START_SNAPSHOT && state.getLacksSnapshot()) {
      throw Check.refuse(
          ERROR_REASON_CONDITION_FAILED,
          FieldPath.of("start"),
          "SNAPSHOT",
          "NOW",
          ("asks for a snapshot, but consumer %s has begun without one; use another name, ask for"
                  + " none, or run `tideline consumer delete %s %1$s`")
              .formatted(name, store));
    }
  }

  /** A consumer without an owner goes to the account of an admitted worker. */
  private ConsumerState owned(ConsumerState state, String account) {
    return state.getOwner().isEmpty()
            && !account.equals(Caller.ANONYMOUS)
            && versions.isActiveHere(ClusterVersion.V0_8)
        ? state.toBuilder().setOwner(account).build()
        : state;
  }

  /**
   * Requires that the caller may work for a consumer. A cluster without accounts knows no caller,
   * so anybody may work there. The partition's options count, since they are current once
   * AlterStore has answered, which this node's catalog may not be.
   *
   * @param owner empty if the consumer has none, or does not exist
   */
  private void requireAdmitted(LeaseSharesRequest request, String owner, ReadView view)
      throws IOException {
    String name = request.getConsumer();
    String caller = request.getAccount();
    if (caller.equals(Caller.ANONYMOUS)) {
      return;
    }
    String flag = request.getStart() == ChangeStart.CHANGE_START_SNAPSHOT ? " --snapshot" : "";
    if (!owner.isEmpty() && !caller.equals(owner)) {
      throw notOwned(
          request,
          "%s belongs to account %s; use another name, or have `tideline consumer own` change that"
              .formatted(name, owner));
    }
    if (owner.isEmpty()
        && !request.getAccountManages()
        && PartitionOptions.in(view).filter(set -> set.store().getOwnedConsumers()).isPresent()) {
      throw notOwned(
          request,
          ("%s has no owner, and store %s has owned_consumers; have an account that may manage"
                  + " the store run `tideline consumer own %2$s %1$s %3$s%4$s`")
              .formatted(name, request.getStore(), caller, flag));
    }
    // Else a reader could take the application's name, its events, or all of the store's consumers.
    if (owner.isEmpty()
        && !request.getAccountManages()
        && !request.getAccountWrites()
        && versions.isActiveHere(ClusterVersion.V0_8)) {
      throw notOwned(
          request,
          ("%s has no owner, and account %3$s may only read; have an account that may manage the"
                  + " store run `tideline consumer own %2$s %1$s %3$s%4$s`")
              .formatted(name, request.getStore(), caller, flag));
    }
  }

  private static FailureException notOwned(LeaseSharesRequest request, String problem) {
    return Check.refuse(
        ERROR_REASON_PERMISSION_DENIED,
        FieldPath.of("consumer"),
        request.getConsumer(),
        "a consumer of " + request.getAccount(),
        problem);
  }

  public Reply alter(AlterConsumerRequest request, CallContext context) throws Exception {
    StoreDescriptor store = stores.require(request.getStore(), context);
    ChangeValidator.validate(request, store.schema());
    PartitionDescriptor placed = store.partitions().getFirst();
    return forwarding.isElsewhere(placed, context)
        ? forwarding.write(placed, ConsumerServiceGrpc.getAlterConsumerMethod(), request, context)
        : change(
            store,
            request.getConsumer(),
            context,
            first -> tryAlter(first, store, request, context));
  }

  private Optional<AlterConsumerResponse> tryAlter(
      Partition first, StoreDescriptor store, AlterConsumerRequest request, CallContext context)
      throws Exception {
    String name = request.getConsumer();
    Optional<ConsumerState> stored = read(first, name, context);
    if (stored.isEmpty() && !request.hasCreate()) {
      throw Check.refuse(
          ERROR_REASON_CONSUMER_NOT_FOUND,
          FieldPath.of("consumer"),
          name,
          "a consumer of the store",
          name + " does not exist; `tideline consumer list` shows those that do");
    }
    ConsumerState before =
        stored.isPresent()
            ? stored.get()
            : create(first, store.name(), name, request.getCreate(), context);
    requireStart(before, store.name(), name, request.getCreate());
    List<ChangeEvent> skipped =
        request.getSkipFailed()
            ? ConsumerAlterations.failedEvents(before)
            : request.hasSkip() ? List.of(EventFilters.named(request.getSkip())) : List.of();
    ConsumerState.Builder state =
        (request.hasMoveToTimeMs()
                ? ConsumerAlterations.move(
                    before,
                    changes.start(store.name(), ChangeStart.CHANGE_START_NOW, context),
                    request.getMoveToTimeMs(),
                    store.options().getChanges(),
                    clock.millis())
                : ConsumerAlterations.skip(before, skipped, clock.millis()))
            .toBuilder();
    if (request.hasOwner()) {
      state.setOwner(request.getOwner());
    }
    return write(first, replacing(name, before).setState(state), context)
        ? Optional.of(AlterConsumerResponse.newBuilder().addAllSkipped(skipped).build())
        : Optional.empty();
  }

  public Reply list(ListConsumersRequest request, CallContext context) throws Exception {
    StoreValidator.validateName(FieldPath.of("store"), request.getStore());
    StoreDescriptor store = stores.requireCurrent(request.getStore(), context);
    ListConsumersResponse.Builder reply =
        partitions
            .parsed(
                store,
                store.partitions().getFirst().start(),
                ConsumerServiceGrpc.getListConsumersMethod(),
                request,
                context,
                (view, _) ->
                    ListConsumersResponse.newBuilder()
                        .addAllConsumers(ConsumerLags.describe(store, view, clock.millis()))
                        .build())
            .toBuilder();
    if (!context.permit().allows(Need.NEED_READ, store.name())) {
      reply
          .getConsumersBuilderList()
          .forEach(
              one ->
                  one.getFailuresBuilderList()
                      .forEach(failure -> failure.clearError().clearEvent()));
    }
    return Reply.of(reply.build(), context);
  }

  public Reply delete(DeleteConsumerRequest request, CallContext context) throws Exception {
    StoreDescriptor store = stores.require(request.getStore(), context);
    String name = request.getConsumer();
    ChangeValidator.validateConsumer(name);
    PartitionDescriptor placed = store.partitions().getFirst();
    return forwarding.isElsewhere(placed, context)
        ? forwarding.write(placed, ConsumerServiceGrpc.getDeleteConsumerMethod(), request, context)
        : change(store, name, context, first -> tryDelete(first, name, context));
  }

  private static Optional<DeleteConsumerResponse> tryDelete(
      Partition first, String name, CallContext context) throws Exception {
    Optional<ConsumerState> stored = read(first, name, context);
    return stored.isEmpty() || write(first, replacing(name, stored.get()), context)
        ? Optional.of(DeleteConsumerResponse.newBuilder().setExisted(stored.isPresent()).build())
        : Optional.empty();
  }

  private Reply change(StoreDescriptor store, String name, CallContext context, Attempt attempt)
      throws Exception {
    Lock turn = turns.get(store.storeId() + "/" + name);
    context.awaitLock(turn);
    try {
      for (int i = 0; i < ATTEMPTS_MAX; i++) {
        Optional<? extends MessageLite> reply =
            attempt.run(stores.partition(store, store.partitions().getFirst()));
        if (reply.isPresent()) {
          return Reply.of(reply.get(), context);
        }
      }
    } finally {
      turn.unlock();
    }
    throw Failure.of(
            ERROR_REASON_PARTITION_UNAVAILABLE,
            "other workers keep changing consumer " + name + "; retry")
        .withRetryAfterMillis(CallContext.MOMENT_MILLIS)
        .toException();
  }

  private static Optional<ConsumerState> read(Partition first, String name, CallContext context)
      throws Exception {
    try (ReadView view = PartitionReads.view(first, context)) {
      return ConsumerRecords.read(view, name);
    }
  }

  private static ConsumerWrite.Builder replacing(String name, ConsumerState before) {
    return ConsumerWrite.newBuilder().setName(name).setExpectedVersion(before.getVersion());
  }

  private static boolean write(Partition first, ConsumerWrite.Builder write, CallContext context)
      throws Exception {
    return context
        .awaitApplied(first.write(new Command.WriteConsumer(write.build())))
        .result()
        .isWritten();
  }
}
