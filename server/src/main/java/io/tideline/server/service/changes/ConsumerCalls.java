package io.tideline.server.service.changes;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONSUMER_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_QUOTA_EXCEEDED;

import com.google.common.util.concurrent.Striped;
import com.google.protobuf.MessageLite;
import io.tideline.lsm.ReadView;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConsumerState;
import io.tideline.proto.internal.v1.ConsumerWrite;
import io.tideline.proto.v1.ConsumerServiceGrpc;
import io.tideline.proto.v1.DeleteConsumerRequest;
import io.tideline.proto.v1.DeleteConsumerResponse;
import io.tideline.proto.v1.LeaseSharesRequest;
import io.tideline.proto.v1.LeaseSharesResponse;
import io.tideline.proto.v1.ListConsumersRequest;
import io.tideline.proto.v1.ListConsumersResponse;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.server.command.Command;
import io.tideline.server.command.changes.ConsumerRecords;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.Reads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.ChangeValidator;
import io.tideline.server.service.validate.StoreValidator;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.locks.Lock;

/** ConsumerService. A node with a replica of the store's first partition answers. */
public final class ConsumerCalls {

  private static final int CONSUMERS_MAX = 32;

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
  private final Forwarding forwarding;
  private final ChangeCalls changes;
  private final InstantSource clock;

  /** Has this node's calls about one consumer take turns, which spares them conflicts. */
  private final Striped<Lock> turns = Striped.lazyWeakLock(1 << 16);

  public ConsumerCalls(
      Stores stores, Forwarding forwarding, ChangeCalls changes, InstantSource clock) {
    this.stores = stores;
    this.forwarding = forwarding;
    this.changes = changes;
    this.clock = clock;
  }

  public Reply lease(LeaseSharesRequest request, CallContext context) throws Exception {
    StoreDescriptor store = stores.require(request.getStore(), context);
    ChangeValidator.validate(request);
    Optional<Reply> elsewhere =
        forwarding.write(
            store.partitions().getFirst(),
            ConsumerServiceGrpc.getLeaseSharesMethod(),
            request,
            context);
    if (elsewhere.isPresent()) {
      return elsewhere.get();
    }
    context.reserve((long) ChangeCalls.POSITION_EXPANSION * request.getSerializedSize());
    return change(
        store, request.getConsumer(), context, first -> tryLease(first, request, context));
  }

  private Optional<LeaseSharesResponse> tryLease(
      Partition first, LeaseSharesRequest request, CallContext context) throws Exception {
    Optional<ConsumerState> stored = read(first, request.getConsumer(), context);
    if (stored.isEmpty() && request.getLeave() && request.getSharesCount() == 0) {
      return Optional.of(LeaseSharesResponse.getDefaultInstance());
    }
    ConsumerState before = stored.isPresent() ? stored.get() : create(first, request, context);
    Leases.Outcome outcome =
        Leases.apply(
            before,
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

  private ConsumerState create(Partition first, LeaseSharesRequest request, CallContext context)
      throws Exception {
    FieldPath path = FieldPath.of("consumer");
    String name = request.getConsumer();
    if (request.getRenewal() || request.getSharesCount() > 0) {
      throw Check.refuse(
          ERROR_REASON_CONSUMER_NOT_FOUND,
          path,
          name,
          "a consumer of the store",
          name + " was deleted; a new worker creates it anew");
    }
    try (ReadView view = view(first, context)) {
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
    return Leases.initial(
        changes.start(request.getStore(), request.getStart(), context), clock.millis());
  }

  public Reply list(ListConsumersRequest request, CallContext context) throws Exception {
    StoreValidator.validateName(FieldPath.of("store"), request.getStore());
    StoreDescriptor store = stores.requireCurrent(request.getStore(), context);
    PartitionDescriptor first = store.partitions().getFirst();
    Optional<Reply> elsewhere =
        forwarding.read(first, ConsumerServiceGrpc.getListConsumersMethod(), request, context);
    if (elsewhere.isPresent()) {
      return elsewhere.get();
    }
    try (ReadView view = view(stores.partition(store, first), context)) {
      return Reply.of(
          ListConsumersResponse.newBuilder()
              .addAllConsumers(ConsumerLags.describe(store, view, clock.millis()))
              .build(),
          context);
    }
  }

  public Reply delete(DeleteConsumerRequest request, CallContext context) throws Exception {
    StoreDescriptor store = stores.require(request.getStore(), context);
    String name = request.getConsumer();
    ChangeValidator.validateConsumer(name);
    Optional<Reply> elsewhere =
        forwarding.write(
            store.partitions().getFirst(),
            ConsumerServiceGrpc.getDeleteConsumerMethod(),
            request,
            context);
    return elsewhere.isPresent()
        ? elsewhere.get()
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
    try (ReadView view = view(first, context)) {
      return ConsumerRecords.read(view, name);
    }
  }

  private static ReadView view(Partition first, CallContext context) throws Exception {
    return new Reads(ReadOptions.getDefaultInstance(), context).view(first);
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
