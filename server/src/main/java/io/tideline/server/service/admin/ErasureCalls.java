package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ERASURE_BLOCKED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ERASURE_RUNNING;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.ErasureHash;
import io.tideline.manager.ErasureImage;
import io.tideline.manager.RestoredCopies;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.ClearFilesRequest;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.proto.internal.v1.ErasureChange;
import io.tideline.proto.internal.v1.OpenCleanup;
import io.tideline.proto.internal.v1.OpenErasure;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.EraseResponse;
import io.tideline.proto.v1.Need;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.command.Command;
import io.tideline.server.erasure.Eraser;
import io.tideline.server.erasure.ErasureJobs;
import io.tideline.server.erasure.Progress;
import io.tideline.server.erasure.UsedTargets;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.RequestIds;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.StoreValidator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The erasure of timelines in one store, and what nodes ask each other for it. */
public final class ErasureCalls {

  private static final FieldPath TIMELINES = FieldPath.of("timelines");
  private static final FieldPath PREFIXES = FieldPath.of("prefixes");
  private static final FieldPath REQUEST_ID = FieldPath.of("request_id");

  private static final int REQUEST_ID_BYTES_MAX = 128;

  /** They are one record of the catalog, and one entry of a log. */
  public static final int KEYS_BYTES_MAX = 512 << 10;

  private final Catalog catalog;
  private final Stores stores;
  private final Eraser eraser;

  public ErasureCalls(Catalog catalog, Stores stores, Eraser eraser) {
    this.catalog = catalog;
    this.stores = stores;
    this.eraser = eraser;
  }

  /** The present store of this name, unless it is dropped. */
  public StoreDescriptor requireStore(String name, CallContext context) {
    refuseIfDropped(name, context);
    return stores.requireCurrent(name, context);
  }

  /** Whether the catalog has an erasure with this request id. */
  public boolean isRecorded(StoreDescriptor store, String requestId) {
    stores.awaitCurrent();
    return catalog.image().erasures().findRequest(store.storeId(), requestId).isPresent();
  }

  /** Has the catalog record the work before an erasure, so that it outlives this node. */
  public void open(OpenCleanup cleanup, CallContext context) throws Exception {
    ErasureImage known = catalog.image().erasures();
    String requestId = cleanup.getLast().getRequestId();
    Optional<OpenCleanup> open = known.findCleanup(cleanup.getStoreId(), requestId);
    if (open.isPresent() && !open.get().getLast().equals(cleanup.getLast())) {
      throw RequestIds.reused(requestId, "another erasure").toException();
    }
    if (open.isEmpty()
        && context
            .awaitApplied(eraser.change(ErasureChange.newBuilder().setOpenCleanup(cleanup)))
            .result()
            .outcome()
            .hasInvalid()) {
      throw Failure.of(
              ERROR_REASON_TOO_MANY,
              "too many erasures are not complete, and this one was not begun; repeat it when some have ended")
          .withLimit("2 MiB of identifiers")
          .toException();
    }
  }

  /** Has the catalog record an erasure, which the cluster then completes. Returns its id. */
  public long record(StoreDescriptor store, EraseRequest request, CallContext context)
      throws Exception {
    return recordAfter(List.of(), store, request, context)
        .orElseThrow(
            () -> RequestIds.reused(request.getRequestId(), "another erasure").toException());
  }

  /** The stores that a cleanup in this messenger must have seen, for {@link #recordAfter}. */
  public List<Long> storesToClean(StoreDescriptor conversations) {
    return RestoredCopies.idsOfMessenger(catalog.image(), conversations.storeId());
  }

  /**
   * As {@link #record}, for the erasure that ends a cleanup. Empty if it was not recorded, because
   * the {@link #storesToClean} have changed.
   */
  public Optional<Long> recordAfter(
      List<Long> cleanedStoreIds, StoreDescriptor store, EraseRequest request, CallContext context)
      throws Exception {
    List<byte[]> keys = keys(request, store);
    // A repetition must not write the keys into the catalog's log, which may be clean by now.
    Optional<Long> known =
        catalog.image().erasures().findRequest(store.storeId(), request.getRequestId());
    Optional<Long> recorded =
        known.isPresent() ? known : begin(store, keys, request, cleanedStoreIds, context);
    if (recorded.isEmpty()) {
      return recorded;
    }
    long erasureId = recorded.get();
    if (!request.getRequestId().isEmpty() && !covers(erasureId, keys)) {
      throw RequestIds.reused(request.getRequestId(), "an erasure of other timelines")
          .withStore(store.name())
          .toException();
    }
    context.permit().note("job_id", ErasureJobs.jobId(erasureId));
    Failpoint.ERASURE_BEGUN.pass();
    return recorded;
  }

  /**
   * An erasure reaches the copies of its store. Those of a namesake are not the caller's for that
   * reason alone: anybody who may create a store of a free name could erase in them.
   */
  public void requireRightsOnCopies(StoreDescriptor store, CallContext context) {
    for (StoreDescriptor copy : copies(store)) {
      if (!RestoredCopies.haveOneOrigin(store, copy)) {
        context.permit().requireAlso(Need.NEED_MANAGE, copy.name());
      }
    }
  }

  /** The live and dropped stores that an erasure in this one reaches too. */
  public List<StoreDescriptor> copies(StoreDescriptor store) {
    CatalogImage image = catalog.image();
    return image.activeVersion().isAtLeast(ClusterVersion.V0_8)
        ? RestoredCopies.of(image, store)
        : List.of();
  }

  /** The {@link #copies} that are messengers of their own. */
  public List<StoreDescriptor> deliveringCopies(StoreDescriptor store) {
    return copies(store).stream().filter(RestoredCopies::delivers).toList();
  }

  /** Whether a live or dropped store has its inboxes or memberships in this one. */
  public boolean isDeliveredTo(StoreDescriptor store) {
    return catalog.list(true).stream()
        .anyMatch(
            other ->
                other.options().hasDelivery() && other.deliveryTargets().contains(store.name()));
  }

  /**
   * Throws ERASURE_RUNNING or ERASURE_BLOCKED unless all nodes are done with an erasure within the
   * call's time. Neither copies nor used backup targets hold this up.
   */
  public void awaitNodes(StoreDescriptor store, long erasureId, CallContext context)
      throws InterruptedException {
    // Half, so that the answer says why it is not complete before the caller gives up.
    Optional<Progress> open =
        eraser.await(store.storeId(), erasureId, false, context.millisLeft() / 2);
    if (open.isPresent()) {
      throw incomplete("", open.get()).withStore(store.name()).toException();
    }
  }

  /**
   * Throws as above unless an erasure is complete, with all that led up to it in these stores and
   * their copies.
   *
   * @param all the store that the caller has named comes first
   */
  public EraseResponse await(List<StoreDescriptor> all, long erasureId, CallContext context)
      throws InterruptedException {
    Set<StoreDescriptor> reached = new LinkedHashSet<>(all);
    all.forEach(store -> reached.addAll(copies(store)));
    for (StoreDescriptor store : reached) {
      for (OpenErasure due : catalog.image().erasures().open(store.storeId())) {
        long id = ErasureImage.idOf(due);
        Optional<Progress> open =
            id <= erasureId || (due.getOriginalId() != 0 && due.getOriginalId() <= erasureId)
                ? eraser.await(store.storeId(), id, true, context.millisLeft() / 2)
                : Optional.empty();
        if (open.isPresent()) {
          String where = all.contains(store) ? "" : " in the copy " + store.name();
          throw incomplete(where, open.get()).withStore(all.getFirst().name()).toException();
        }
      }
    }

    CatalogImage image = catalog.image();
    Map<String, String> missed = image.erasures().settings().getMissedTargetsMap();
    if (!missed.isEmpty()) {
      throw Failure.of(
              ERROR_REASON_ERASURE_BLOCKED,
              "the timelines have left all nodes, but %s after `tideline cluster finalize`. Then erase again"
                  .formatted(UsedTargets.describeMissed(missed)))
          .withStore(all.getFirst().name())
          .toException();
    }
    List<String> names = reached.stream().map(StoreDescriptor::name).toList();
    return EraseResponse.newBuilder()
        .addAllBackupTargets(image.erasures().settings().getBackupTargetsList())
        .setUnlistedBackupsUntilMs(image.erasures().unlistedUntilMillis(image.nodes()))
        .addAllRelatedStores(
            all.stream()
                .flatMap(store -> related(store, context).stream())
                .filter(name -> !names.contains(name))
                .distinct()
                .toList())
        .build();
  }

  /** Also asked of a new erasure, because another call with its id may have come first. */
  private boolean covers(long erasureId, List<byte[]> keys)
      throws IOException, InterruptedException {
    Optional<OpenErasure> open = catalog.image().erasures().find(erasureId);
    List<Erasure> erasures =
        open.isPresent() ? List.of(open.get().getErasure()) : catalog.erasures();
    return erasures.stream()
        .filter(erasure -> erasure.getTimeMs() == erasureId)
        .anyMatch(
            erasure ->
                keys.stream()
                    .map(key -> ErasureHash.of(erasure.getSalt(), key))
                    .allMatch(Set.copyOf(erasure.getHashesList())::contains));
  }

  private Optional<Long> begin(
      StoreDescriptor store,
      List<byte[]> keys,
      EraseRequest request,
      List<Long> cleanedStoreIds,
      CallContext context)
      throws Exception {
    CatalogOutcome begun =
        context
            .awaitApplied(
                eraser.begin(store.storeId(), keys, request.getRequestId(), cleanedStoreIds))
            .result()
            .outcome();
    if (begun.hasStoreNotFound()) {
      throw Stores.notFound(store.name()).toException();
    }
    if (begun.getInvalid().getField().equals("cleaned_store_ids")) {
      return Optional.empty();
    }
    if (begun.hasInvalid()) {
      throw Failure.of(
              ERROR_REASON_TOO_MANY,
              ErasureImage.OPEN_MAX
                  + " erasures are not complete, and this one was not begun; `tideline cluster health` says what they wait for")
          .withLimit(Integer.toString(ErasureImage.OPEN_MAX))
          .toException();
    }
    return Optional.of(begun.getErasureId());
  }

  /** That there is no such store would suggest that nothing is left to erase. */
  private void refuseIfDropped(String name, CallContext context) {
    context.permit().requireStore(name);
    StoreValidator.validateName(FieldPath.of("store"), name);
    stores.awaitCurrent();
    if (catalog.image().find(name).filter(its -> its.state() == StoreState.DROPPED).isPresent()) {
      throw Failure.of(
              ERROR_REASON_STORE_NOT_FOUND,
              "store \""
                  + name
                  + "\" is dropped and still has its data; recover it and erase again, or purge it")
          .withStore(name)
          .withField("store")
          .withValue(name)
          .toException();
    }
  }

  /** Checks a request, and returns its encoded timelines, followed by its prefixes. */
  public static List<byte[]> keys(EraseRequest request, StoreDescriptor store) {
    int count = request.getTimelinesCount() + request.getPrefixesCount();
    Check.required(count > 0, TIMELINES, "name a timeline or a prefix");
    Check.countAtMost(
        TIMELINES,
        count,
        Command.Erase.PREFIXES_MAX,
        "erase them in several calls; prefixes count too");
    Check.bytes(
        REQUEST_ID,
        request.getRequestIdBytes().size(),
        REQUEST_ID_BYTES_MAX,
        "use a shorter one, such as a UUID");
    List<byte[]> keys = new ArrayList<>(count);
    for (int i = 0; i < request.getTimelinesCount(); i++) {
      keys.add(
          Identifiers.encode(TIMELINES.index(i), true, request.getTimelines(i), store.schema()));
    }
    for (int i = 0; i < request.getPrefixesCount(); i++) {
      FieldPath fields = PREFIXES.index(i).field("fields");
      Check.required(
          request.getPrefixes(i).getFieldsCount() > 0,
          fields,
          "give at least one field; to erase everything, drop and purge the store");
      keys.add(
          Identifiers.encodePrefix(fields, request.getPrefixes(i).getFieldsList(), store.schema()));
    }
    long bytes = keys.stream().mapToLong(key -> key.length).sum();
    Check.bytes(TIMELINES, bytes, KEYS_BYTES_MAX, "erase them in several calls");
    return keys;
  }

  private static Failure incomplete(String where, Progress progress) {
    return progress.isBlocked()
        ? Failure.of(
            ERROR_REASON_ERASURE_BLOCKED,
            "the erasure is not complete"
                + where
                + ": "
                + progress.describe()
                + ". The cluster completes it as soon as it can")
        : Failure.of(
            ERROR_REASON_ERASURE_RUNNING,
            "the erasure is under way" + where + ": " + progress.describe());
  }

  /** The stores that may hold the same timelines, as far as the caller may know of them. */
  private List<String> related(StoreDescriptor store, CallContext context) {
    return catalog.list(true).stream()
        .filter(other -> other.storeId() != store.storeId())
        .filter(other -> !Collections.disjoint(names(store), names(other)))
        .map(StoreDescriptor::name)
        .filter(name -> context.permit().allows(Need.NEED_ANY_RIGHT, name))
        .toList();
  }

  private static List<String> names(StoreDescriptor store) {
    return Stream.concat(
            Stream.of(store.name()), store.facts().getRestore().getRestoredFromList().stream())
        .toList();
  }

  public Reply clearFiles(ClearFilesRequest request, CallContext context)
      throws InterruptedException {
    return Reply.of(eraser.files().answer(request.getStoreId()));
  }
}
