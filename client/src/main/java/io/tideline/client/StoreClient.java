package io.tideline.client;

import io.grpc.Status;
import io.tideline.client.search.IndexKind;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.IndexStatus;
import io.tideline.proto.v1.CreateStoreResponse;
import io.tideline.proto.v1.DescribeIndexesRequest;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.DescribeStoreResponse;
import io.tideline.proto.v1.DropStoreRequest;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.EraseResponse;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.EstimateRemovalRequest;
import io.tideline.proto.v1.EstimateRemovalResponse;
import io.tideline.proto.v1.ListStoresRequest;
import io.tideline.proto.v1.MissedBackupTarget;
import io.tideline.proto.v1.PurgeStoreRequest;
import io.tideline.proto.v1.RecoverStoreRequest;
import io.tideline.proto.v1.SearchServiceGrpc;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.StoreServiceGrpc;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Creates, describes, changes and drops stores and their indexes, and erases timelines. Get it from
 * {@link TidelineClient#stores()}.
 *
 * <p>Thread-safe. Every method blocks and throws {@link TidelineException}.
 */
public final class StoreClient {

  /** Small indexes are built in milliseconds, so the first pause between two looks is short. */
  private static final long INDEX_PAUSE_MILLIS_MIN = 20;

  /** Each look asks every node of the store; a progress bar needs no more. */
  private static final long INDEX_PAUSE_MILLIS_MAX = 500;

  private final Caller caller;
  private final MessageKeys requestIds;
  private final CallSettings settings;

  StoreClient(Caller caller, MessageKeys requestIds, CallSettings settings) {
    this.caller = caller;
    this.requestIds = requestIds;
    this.settings = settings;
  }

  /**
   * Creates a store; returns when all its partitions accept writes. Retried like a read: each
   * attempt carries the same request id, so that a later one finds what an earlier one has made.
   *
   * <p>Errors: INVALID_NAME, REQUIRED, OUT_OF_RANGE, TOO_MANY, STORE_ALREADY_EXISTS,
   * QUOTA_EXCEEDED.
   */
  public StoreDescription create(StoreSpec spec) {
    CreateStoreResponse response =
        Caller.await(
            caller.call(
                StoreServiceGrpc.getCreateStoreMethod(),
                WireStores.toRequest(spec, requestIds.next()),
                WriteKind.REPEATABLE,
                spec.name(),
                settings),
            true);
    return WireStores.description(response.getStore(), response.getPartitionsList());
  }

  /** A store and its partitions. Errors: STORE_NOT_FOUND. */
  public StoreDescription describe(String store) {
    DescribeStoreResponse response =
        describe(DescribeStoreRequest.newBuilder().setName(store).build());
    return WireStores.description(response.getStore(), response.getPartitionsList());
  }

  /**
   * A store with all its options, in one call and without its partitions. Errors: STORE_NOT_FOUND.
   */
  public StoreDefinition definition(String store) {
    return new StoreDefinition(wireStore(store));
  }

  Store wireStore(String store) {
    return describe(
            DescribeStoreRequest.newBuilder().setName(store).setWithoutPartitions(true).build())
        .getStore();
  }

  private DescribeStoreResponse describe(DescribeStoreRequest request) {
    return Caller.await(
        caller.call(
            StoreServiceGrpc.getDescribeStoreMethod(),
            request,
            WriteKind.READ,
            request.getName(),
            settings),
        false);
  }

  /** All live stores, by name. */
  public List<StoreInfo> list() {
    return list(false);
  }

  /** All live stores and those dropped whose data is not deleted yet, by name. */
  public List<StoreInfo> listWithDropped() {
    return list(true);
  }

  /**
   * The live stores whose inboxes or memberships are in this one, as far as the caller sees them.
   */
  public List<String> deliveringTo(String store) {
    return wireStores(false).stream()
        .filter(
            one ->
                one.getOptions().getDelivery().getInboxStore().equals(store)
                    || one.getOptions().getDelivery().getMembershipStore().equals(store))
        .map(Store::getName)
        .toList();
  }

  private List<StoreInfo> list(boolean includeDropped) {
    return wireStores(includeDropped).stream().map(WireStores::fromWire).toList();
  }

  private List<Store> wireStores(boolean includeDropped) {
    return Caller.await(
            caller.call(
                StoreServiceGrpc.getListStoresMethod(),
                ListStoresRequest.newBuilder().setIncludeDropped(includeDropped).build(),
                WriteKind.READ,
                "",
                settings),
            false)
        .getStoresList();
  }

  /**
   * Changes options of a live store; returns when every partition has them. Errors:
   * STORE_NOT_FOUND, CONDITION_FAILED and those of create.
   */
  public StoreInfo alter(String store, StoreAlteration alteration) {
    return WireStores.fromWire(
        Caller.await(
                caller.call(
                    StoreServiceGrpc.getAlterStoreMethod(),
                    WireStores.toRequest(store, alteration),
                    WriteKind.REPEATABLE,
                    store,
                    settings),
                true)
            .getStore());
  }

  /**
   * Has an index built again from the rows, with the same fields; the old one answers meanwhile.
   * Does not wait. Errors: STORE_NOT_FOUND, INDEX_NOT_FOUND; CONDITION_FAILED if somebody changes
   * the schema at the same moment.
   */
  public StoreInfo rebuildIndex(String store, IndexKind kind) {
    IndexSchema schema =
        describe(store)
            .store()
            .options()
            .index(kind)
            .orElseThrow(
                () ->
                    Failure.local(
                            ErrorCode.INDEX_NOT_FOUND,
                            Status.Code.FAILED_PRECONDITION,
                            "store " + store + " has no " + kind + " index")
                        .toException());
    return alter(
        store,
        StoreAlteration.builder()
            .expectIndex(kind, Optional.of(schema))
            .index(kind, schema.nextGeneration())
            .build());
  }

  /** How far the indexes of a store are, on every replica. Errors: STORE_NOT_FOUND. */
  public IndexStatus describeIndexes(String store) {
    return WireIndexes.fromWire(
        Caller.await(
            caller.call(
                SearchServiceGrpc.getDescribeIndexesMethod(),
                DescribeIndexesRequest.newBuilder().setStore(store).build(),
                WriteKind.READ,
                store,
                settings),
            false));
  }

  /**
   * Waits until the indexes of a store {@linkplain IndexStatus#isBuilt are built}. Errors:
   * STORE_NOT_FOUND; INDEX_REBUILDING after the timeout, and the building goes on.
   */
  public IndexStatus awaitIndexes(String store, Duration timeout) {
    return awaitIndexes(store, timeout, status -> {});
  }

  /**
   * As {@link #awaitIndexes(String, Duration)}.
   *
   * @param progress told on this thread of each state that is seen, about twice a second; what it
   *     throws ends the wait
   */
  public IndexStatus awaitIndexes(String store, Duration timeout, Consumer<IndexStatus> progress) {
    return await(store, () -> describeIndexes(store), timeout, progress);
  }

  /** As {@link #awaitIndexes(String, Duration, Consumer)}, of one of the indexes only. */
  public IndexStatus awaitIndex(
      String store, IndexKind kind, Duration timeout, Consumer<IndexStatus> progress) {
    return await(store, () -> describeIndexes(store).of(kind), timeout, progress);
  }

  private IndexStatus await(
      String store, Supplier<IndexStatus> look, Duration timeout, Consumer<IndexStatus> progress) {
    long start = caller.clock().nanoTime();
    long pauseMillis = INDEX_PAUSE_MILLIS_MIN;
    while (true) {
      IndexStatus status = look.get();
      progress.accept(status);
      if (status.isBuilt()) {
        return status;
      }
      if (Duration.ofNanos(caller.clock().nanoTime() - start).compareTo(timeout) >= 0) {
        throw Failure.local(
                ErrorCode.INDEX_REBUILDING,
                Status.Code.UNAVAILABLE,
                "the indexes of store "
                    + store
                    + " are not built after "
                    + timeout.toMillis()
                    + " ms")
            .withVerdict(true, false)
            .toException();
      }
      pause(pauseMillis);
      pauseMillis = Math.min(2 * pauseMillis, INDEX_PAUSE_MILLIS_MAX);
    }
  }

  private static void pause(long millis) {
    try {
      TimeUnit.MILLISECONDS.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TidelineException(
          Failure.local(
              ErrorCode.CANCELLED,
              Status.Code.CANCELLED,
              "the thread was interrupted while it waited for indexes"),
          e);
    }
  }

  /**
   * Drops a store: no node describes or lists it from then on, until {@link #recover}. Errors:
   * STORE_NOT_FOUND.
   *
   * @return the time after which its data is deleted; until then its name is not free
   */
  public Instant drop(String store) {
    return Instant.ofEpochMilli(
        Caller.await(
                caller.call(
                    StoreServiceGrpc.getDropStoreMethod(),
                    DropStoreRequest.newBuilder()
                        .setName(store)
                        .setRequestId(requestIds.next())
                        .build(),
                    WriteKind.REPEATABLE,
                    store,
                    settings),
                true)
            .getRecoverableUntilMs());
  }

  /**
   * Brings a dropped store back whole; returns when all its partitions accept writes. Errors:
   * STORE_NOT_FOUND once its data is deleted, CONDITION_FAILED if it is not dropped.
   */
  public StoreInfo recover(String store) {
    RecoverStoreRequest request =
        RecoverStoreRequest.newBuilder().setName(store).setRequestId(requestIds.next()).build();
    return WireStores.fromWire(
        Caller.await(
                caller.call(
                    StoreServiceGrpc.getRecoverStoreMethod(),
                    request,
                    WriteKind.REPEATABLE,
                    store,
                    settings),
                true)
            .getStore());
  }

  /**
   * Deletes a dropped store for good; its name is free on return. Errors: STORE_NOT_FOUND,
   * CONDITION_FAILED if it is not dropped.
   */
  public void purge(String store) {
    PurgeStoreRequest.Builder request = PurgeStoreRequest.newBuilder().setName(store);
    // With its id, a retry cannot hit the next store of that name.
    for (StoreInfo known : listWithDropped()) {
      if (known.name().equals(store)) {
        request.setStoreId(known.storeId());
      }
    }
    Caller.await(
        caller.call(
            StoreServiceGrpc.getPurgeStoreMethod(),
            request.build(),
            WriteKind.REPEATABLE,
            store,
            settings),
        true);
  }

  /**
   * About how much a store would lose to the TTL and the retention limits of an alteration. Changes
   * nothing. Errors: STORE_NOT_FOUND, OUT_OF_RANGE.
   */
  public RemovalEstimate estimateRemoval(String store, StoreAlteration alteration) {
    EstimateRemovalRequest request =
        EstimateRemovalRequest.newBuilder()
            .setName(store)
            .setOptions(WireStores.toRequest(store, alteration).getOptions())
            .build();
    EstimateRemovalResponse estimate =
        Caller.await(
            caller.call(
                StoreServiceGrpc.getEstimateRemovalMethod(),
                request,
                WriteKind.READ,
                store,
                settings),
            false);
    return new RemovalEstimate(
        estimate.getEntries(),
        estimate.getBytes(),
        estimate.getRemovedEntries(),
        estimate.getRemovedBytes());
  }

  /** As {@link #erase(ErasureSpec, Consumer)}, without reports of progress. */
  public ErasureResult erase(ErasureSpec spec) {
    return erase(spec, waitsFor -> {});
  }

  /**
   * Erases timelines for good, and returns when neither their content nor their identifiers are in
   * a file of any node. That has no deadline; interrupt the thread to stop waiting. Once it has
   * begun, the cluster completes it by itself. It may be repeated.
   *
   * <p>Errors: ERASURE_BLOCKED, STORE_NOT_FOUND, TOO_MANY.
   *
   * @param progress told on this thread, every few seconds, what the erasure waits for
   */
  public ErasureResult erase(ErasureSpec spec, Consumer<String> progress) {
    return eraseAndReport(spec, progress).result();
  }

  /** As {@link #erase(ErasureSpec, Consumer)}, and names the backup targets that it has missed. */
  public ErasureReport eraseAndReport(ErasureSpec spec, Consumer<String> progress) {
    EraseRequest.Builder builder =
        EraseRequest.newBuilder().setStore(spec.store()).setRequestId(requestIds.next());
    spec.timelines().forEach(timeline -> builder.addTimelines(WireValues.toWire(timeline)));
    spec.prefixes().forEach(prefix -> builder.addPrefixes(WireValues.toWire(prefix)));
    EraseRequest request = builder.build();
    StoreCalls calls = new StoreCalls(caller, settings, spec.store());
    return awaitErasure(
        () -> calls.write(ErasureServiceGrpc.getEraseMethod(), request, null), progress);
  }

  /** Repeats the call for as long as it answers ERASURE_RUNNING. */
  static ErasureReport awaitErasure(Supplier<EraseResponse> call, Consumer<String> progress) {
    while (true) {
      try {
        EraseResponse done = call.get();
        return new ErasureReport(
            new ErasureResult(done.getBackupTargetsList(), done.getRelatedStoresList()),
            done.getMissedBackupTargetsList().stream()
                .collect(
                    Collectors.toMap(MissedBackupTarget::getTarget, MissedBackupTarget::getReason)),
            Optional.of(done.getUnlistedBackupsUntilMs())
                .filter(millis -> millis != 0)
                .map(Instant::ofEpochMilli));
      } catch (TidelineException e) {
        if (e.code() != ErrorCode.ERASURE_RUNNING) {
          throw e;
        }
        progress.accept(String.valueOf(e.getMessage()));
      }
    }
  }
}
