package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_QUOTA_EXCEEDED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_ALREADY_EXISTS;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.ReplicaCounts;
import io.tideline.manager.Storage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.AlterStore;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.DropStore;
import io.tideline.proto.internal.v1.InvalidField;
import io.tideline.proto.internal.v1.StoreExists;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.internal.v1.TooManyPartitions;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.AlterStoreResponse;
import io.tideline.proto.v1.Annotations;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.CreateStoreResponse;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.DescribeStoreResponse;
import io.tideline.proto.v1.DropStoreRequest;
import io.tideline.proto.v1.DropStoreResponse;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.ListStoresRequest;
import io.tideline.proto.v1.ListStoresResponse;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.Changed;
import io.tideline.server.cluster.Members;
import io.tideline.server.controller.Controller;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.PartitionFailures;
import io.tideline.server.service.error.RequestIds;
import io.tideline.server.service.routing.StoreProtos;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.VersionGate;
import io.tideline.server.service.validate.Foldings;
import io.tideline.server.service.validate.IndexSchemas;
import io.tideline.server.service.validate.StorageRules;
import io.tideline.server.service.validate.StoreValidator;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** StoreService. */
public final class StoreCalls {

  /** What the fields of requests name. */
  private static final Map<String, String> SUBJECTS =
      Map.of(
          "node_id", "node",
          "partition_id", "partition",
          "left_partition_id", "partition",
          "right_partition_id", "partition");

  /** The options that decide how many nodes need which disks. */
  private static final Set<String> PLACING_OPTIONS =
      Set.of("replicas", "storage_type", "cold_after_ms");

  private static final String NO_AUDIT = "write no audit log despite audit_all";

  private static final FieldPath NAME = FieldPath.of("name");

  /** How long a message key is remembered unless the store says otherwise: 24 hours. */
  private static final long DEFAULT_DEDUP_WINDOW_MILLIS = 24L * 60 * 60 * 1000;

  private static final UnknownFieldSet NONE = UnknownFieldSet.getDefaultInstance();

  private final Catalog catalog;
  private final Controller controller;
  private final Members members;
  private final Stores stores;
  private final StoreProtos protos;
  private final ClusterNodes cluster;
  private final VersionGate gate;
  private final DeliveryRules deliveries;
  private final Leftovers leftovers;
  private final FeedMarks feeds;
  private final InstantSource clock;

  public StoreCalls(
      Catalog catalog,
      Controller controller,
      Members members,
      Stores stores,
      StoreProtos protos,
      ClusterNodes cluster,
      Leftovers leftovers,
      FeedMarks feeds,
      InstantSource clock) {
    this.catalog = catalog;
    this.controller = controller;
    this.members = members;
    this.stores = stores;
    this.protos = protos;
    this.cluster = cluster;
    this.gate = new VersionGate(catalog, stores);
    this.deliveries = new DeliveryRules(catalog);
    this.leftovers = leftovers;
    this.feeds = feeds;
    this.clock = clock;
  }

  public Reply create(CreateStoreRequest request, CallContext context) throws Exception {
    Version01Guard.check(request);
    StoreValidator.validate(request);
    StoreOptions options =
        Foldings.stored(settled(request.getOptions()), StoreOptions.getDefaultInstance());
    StoreValidator.validateReplicasFit(options.getReplicas(), catalog.placeable().size());
    if (options.getAuditAll() && options.getLoading().isEmpty()) { // A copy keeps its options.
      OpenNodeRules.requireSecured(members, NO_AUDIT);
    }
    if (options.getColdAfterMs() > 0) {
      stores.awaitCurrent();
    }
    StorageRules.requireConsistent(options);
    requireDisks(options);
    if (options.hasDelivery()) {
      stores.awaitCurrent();
      deliveries.requireSettable(
          request.getName(), request.getIdentifierSchemaList(), options, context);
    }
    if (catalog.find(request.getName()).isEmpty()) {
      deliveries.requireTtlsFit(request.getName(), options);
      if (options.hasDelivery()) {
        requireNoLeftovers(request.getName(), options.getDelivery(), context);
      }
    }
    CreateStore.Builder create =
        CreateStore.newBuilder()
            .setName(request.getName())
            .setOptions(options)
            .setReplicasGoal(replicasGoal(request.getOptions()))
            .setRequestId(request.getRequestId());
    for (IdentifierField field : request.getIdentifierSchemaList()) {
      create.addIdentifierSchema(field.toBuilder().setUnknownFields(NONE));
    }
    for (byte[] point :
        StoreValidator.encodeSplitPoints(request, create.getIdentifierSchemaList())) {
      create.addSplitPoints(UnsafeByteOperations.unsafeWrap(point));
    }
    // A partition without a majority of its nodes would keep the store from being made.
    List<String> answering = cluster.answering();
    List<String> nodes =
        catalog.placeable(Storage.of(options)).stream().filter(answering::contains).toList();
    if (nodes.size() >= options.getReplicas()) {
      create.addAllNodes(nodes); // Else the catalog takes all that it can.
    }
    StoreDescriptor store = change(controller.createStore(create.build()), request, context);
    if (!isAsAsked(store, create, request.getOptions().getReplicas() == 0)) {
      throw RequestIds.reused(
              request.getRequestId(), "a store with another identifier schema or other options")
          .withStore(store.name())
          .toException();
    }
    return Reply.of(
        CreateStoreResponse.newBuilder()
            .setStore(StoreProtos.store(store))
            .addAllPartitions(protos.partitions(store))
            .build());
  }

  /** 0 for the count itself; and before cluster version 0.8, whose stores all follow later. */
  private int replicasGoal(StoreOptions asked) {
    return asked.getReplicas() == 0 && gate.isActive(ClusterVersion.V0_8)
        ? ReplicaCounts.DEFAULT
        : 0;
  }

  private void requireNoLeftovers(String name, DeliveryOptions delivery, CallContext context)
      throws Exception {
    try {
      leftovers.requireNone(delivery, context);
    } catch (FailureException refused) {
      stores.awaitCurrent();
      // If a concurrent request or a dropped store has the name, the catalog says so.
      if (catalog.image().find(name).isEmpty()) {
        throw refused;
      }
    }
  }

  /** False if the request id has created the store in another form. */
  private static boolean isAsAsked(
      StoreDescriptor store, CreateStore.Builder asked, boolean hasDefaultReplicas) {
    StoreOptions.Builder options = asked.getOptions().toBuilder();
    OutputOptions.takeIds(options, store.options());
    if (hasDefaultReplicas) {
      options.setReplicas(store.options().getReplicas()); // The cluster may have grown since.
    }
    return store.facts().getIdentifierSchemaList().equals(asked.getIdentifierSchemaList())
        && (store.optionsRevision() > 0 || store.options().equals(options.build()));
  }

  public Reply describe(DescribeStoreRequest request, CallContext context) {
    StoreValidator.validateName(NAME, request.getName());
    StoreDescriptor store =
        request.getSelfOnly()
            ? stores.require(request.getName(), context)
            : stores.requireCurrent(request.getName(), context);
    DescribeStoreResponse.Builder reply =
        DescribeStoreResponse.newBuilder().setStore(StoreProtos.store(store));
    if (request.getWithoutPartitions()) {
      reply.setPartitionCount(store.partitions().size());
    } else {
      reply.addAllPartitions(protos.partitions(store));
    }
    return Reply.of(reply.build());
  }

  /** Without partitions: their bounds are other users' names. */
  public Reply describeToUser(DescribeStoreRequest request, CallContext context) {
    StoreDescriptor store = stores.require(request.getName(), context);
    return Reply.of(DescribeStoreResponse.newBuilder().setStore(StoreProtos.store(store)).build());
  }

  public Reply list(ListStoresRequest request, CallContext context) {
    stores.awaitCurrent();
    ListStoresResponse.Builder reply = ListStoresResponse.newBuilder();
    for (StoreDescriptor store : catalog.list(request.getIncludeDropped())) {
      if (context.permit().allows(Need.NEED_ANY_RIGHT, store.name())) {
        Store.Builder listed = StoreProtos.store(store).toBuilder();
        listed.getOptionsBuilder().clearAnnotations(); // Those of all stores fit no reply.
        reply.addStores(listed);
      }
    }
    return Reply.of(reply.build());
  }

  public Reply alter(AlterStoreRequest sent, CallContext context) throws Exception {
    Version01Guard.check(sent);
    AlterStoreRequest request = feeds.keepingMark(sent, catalog::find);
    StoreValidator.validate(request);
    if (!request.getUpdateFieldsList().equals(List.of("replicas"))) {
      // The floor lets the call in, because a lost member can be removed only with fewer replicas.
      gate.require(ClusterVersion.FLOOR, "altering anything but replicas");
    }
    if (named(request).getAuditAll()) {
      OpenNodeRules.requireSecured(members, NO_AUDIT);
    }
    requireDeliveryFits(request, context);
    feeds.requireNoChat(request, context);
    StoreOptions indexes = presentIndexes(request);
    StoreOptions options = Foldings.stored(settled(named(request)), indexes);
    catalog
        .find(request.getName())
        .ifPresent(store -> IndexSchemas.validateIdentifiers(options, store.schema().size()));
    if (request.getUpdateFieldsList().contains("replicas")) {
      StoreValidator.validateReplicasFit(options.getReplicas(), catalog.placeable().size());
    }
    requireStorageFits(request, options, context);
    if (request.getUpdateFieldsList().contains("retention_max_entries")) {
      StoreValidator.validateRetention(
          request.getOptions(),
          stores.require(request.getName(), context).options().getSequenceMode());
    }
    AlterStore.Builder alter =
        AlterStore.newBuilder()
            .setName(request.getName())
            .setStoreId(request.getStoreId())
            .setOptions(options)
            .addAllUpdateFields(request.getUpdateFieldsList());
    if (request.getUpdateFieldsList().contains("replicas")) {
      alter.setReplicasGoal(replicasGoal(request.getOptions()));
    }
    if (options.hasChanges()) {
      alter.getOptionsBuilder().getChangesBuilder().setAlteredTimeMs(clock.millis());
    }
    alter.setRequestId(request.getRequestId());
    if (request.hasExpectedAnnotations()) {
      alter.setExpectedAnnotations(settled(request.getExpectedAnnotations()));
    }
    if (request.hasExpectedMessageIndex()) {
      alter.setExpectedMessageIndex(
          Foldings.stored(request.getExpectedMessageIndex(), indexes.getMessageIndex()));
    }
    if (request.hasExpectedMetaIndex()) {
      alter.setExpectedMetaIndex(
          Foldings.stored(request.getExpectedMetaIndex(), indexes.getMetaIndex()));
    }
    StoreDescriptor store = change(controller.alterStore(alter.build()), request, context);
    return Reply.of(AlterStoreResponse.newBuilder().setStore(StoreProtos.store(store)).build());
  }

  private void requireDeliveryFits(AlterStoreRequest request, CallContext context)
      throws Exception {
    boolean isDeliveryNew = request.getUpdateFieldsList().contains("delivery");
    boolean isTtlNew = request.getUpdateFieldsList().contains("ttl_ms");
    if (!isDeliveryNew && !isTtlNew) {
      return;
    }
    stores.awaitCurrent();
    StoreDescriptor store =
        catalog
            .find(request.getName())
            .orElseThrow(() -> Stores.notFound(request.getName()).withField("name").toException());
    StoreOptions asked = request.getOptions();
    StoreOptions.Builder altered = store.options().toBuilder();
    if (isTtlNew) {
      altered.setTtlMs(asked.getTtlMs());
    }
    if (isDeliveryNew) {
      altered.setDelivery(asked.getDelivery());
      deliveries.requireSettable(store.name(), store.schema(), altered.build(), context);
      DeliveryRules.requireSameTargets(store, asked.getDelivery());
      leftovers.requireOnlyOwn(store, asked.getDelivery(), context);
    }
    deliveries.requireTtlsFit(store.name(), altered.build());
  }

  /** The store's options; their indexes are the current ones if the request has a schema. */
  private StoreOptions presentIndexes(AlterStoreRequest request) {
    if (request.getOptions().hasMessageIndex()
        || request.getOptions().hasMetaIndex()
        || request.hasExpectedMessageIndex()
        || request.hasExpectedMetaIndex()) {
      stores.awaitCurrent();
    }
    return catalog
        .find(request.getName())
        .map(StoreDescriptor::options)
        .orElse(StoreOptions.getDefaultInstance());
  }

  private void requireStorageFits(
      AlterStoreRequest request, StoreOptions asked, CallContext context) {
    List<String> named = request.getUpdateFieldsList();
    boolean changesDisks = named.stream().anyMatch(PLACING_OPTIONS::contains);
    if (!changesDisks && !named.contains("ttl_ms")) {
      return;
    }
    StoreOptions.Builder altered =
        stores.requireCurrent(request.getName(), context).options().toBuilder();
    for (String name : named) {
      FieldDescriptor field = StoreOptions.getDescriptor().findFieldByName(name);
      altered.setField(field, asked.getField(field));
    }
    StorageRules.requireConsistent(altered.build());
    if (changesDisks) {
      requireDisks(altered.build());
    }
  }

  private void requireDisks(StoreOptions options) {
    StorageRules.requireDisks(options, catalog.placeable(Storage.of(options)).size());
  }

  /**
   * The options that are to be taken. Nobody has looked at the others: with a value that is unknown
   * here, no node could apply the change.
   */
  private static StoreOptions named(AlterStoreRequest request) {
    StoreOptions.Builder options = StoreOptions.newBuilder();
    for (FieldDescriptor field : StoreOptions.getDescriptor().getFields()) {
      if (request.getUpdateFieldsList().contains(field.getName())
          && request.getOptions().hasField(field)) {
        options.setField(field, request.getOptions().getField(field));
      }
    }
    return options.build();
  }

  public Reply drop(DropStoreRequest request, CallContext context) throws Exception {
    StoreValidator.validate(request);
    DropStore drop =
        DropStore.newBuilder()
            .setName(request.getName())
            .setRequestId(request.getRequestId())
            .build();
    StoreDescriptor store = change(controller.dropStore(drop), request, context);
    return Reply.of(
        DropStoreResponse.newBuilder()
            .setRecoverableUntilMs(controller.dataKeptUntilMillis(store))
            .build());
  }

  /**
   * Options as the cluster keeps them: the defaults filled in, without what a newer client may have
   * set.
   */
  private StoreOptions settled(StoreOptions asked) {
    StoreOptions.Builder options = asked.toBuilder().setUnknownFields(NONE);
    if (asked.getSequenceMode() == SequenceMode.SEQUENCE_MODE_UNSPECIFIED) {
      options.setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE);
    }
    if (asked.getReplicas() == 0) {
      options.setReplicas(
          members.all().size() >= ReplicaCounts.DEFAULT ? ReplicaCounts.DEFAULT : 1);
    }
    if (asked.getDedupWindowMs() == 0) {
      options.setDedupWindowMs(DEFAULT_DEDUP_WINDOW_MILLIS);
    }
    if (asked.getRules().getSerializedSize() == 0) {
      options.clearRules();
    }
    OutputOptions.propose(options);
    options.clearAnnotations();
    if (asked.getAnnotations().getValuesCount() > 0) {
      options.setAnnotations(settled(asked.getAnnotations()));
    }
    return options.build();
  }

  private static Annotations settled(Annotations asked) {
    return Annotations.newBuilder().putAllValues(new TreeMap<>(asked.getValuesMap())).build();
  }

  /** The store after a change, or the failure that the change ended with. */
  static StoreDescriptor change(
      CompletableFuture<WriteOutcome<Changed>> future, Message request, CallContext context)
      throws Exception {
    Changed changed = outcome(future, request, context);
    return changed.store().orElseGet(() -> StoreDescriptor.of(changed.outcome().getDone()));
  }

  /** What a change has given, or the failure that it ended with. */
  static Changed outcome(
      CompletableFuture<WriteOutcome<Changed>> future, Message request, CallContext context)
      throws Exception {
    Changed changed = context.awaitApplied(future).result();
    CatalogOutcome outcome = changed.outcome();
    return switch (outcome.getOutcomeCase()) {
      case DONE, DRAINED, NODES, ACCESS, ERASURE_ID -> changed;
      case STORE_EXISTS -> throw exists(outcome.getStoreExists()).toException();
      case STORE_NOT_FOUND ->
          throw Stores.notFound(outcome.getStoreNotFound()).withField("name").toException();
      case TOO_MANY_STORES ->
          throw Failure.of(
                  ERROR_REASON_QUOTA_EXCEEDED,
                  "the cluster has "
                      + outcome.getTooManyStores()
                      + " stores, the most it may have; drop one that is not needed. Dropped stores"
                      + " count until their data is deleted")
              .withLimit(outcome.getTooManyStores() + " stores")
              .toException();
      case TOO_MANY_PARTITIONS -> {
        TooManyPartitions many = outcome.getTooManyPartitions();
        throw Failure.of(
                ERROR_REASON_QUOTA_EXCEEDED,
                "a node would have "
                    + many.getPartitions()
                    + " partitions; the limit is "
                    + many.getLimit()
                    + "; nothing was done. Give fewer split points, choose another node, or drop a"
                    + " store that is not needed. Dropped stores count until their data is deleted")
            .withField("initial_partitions.split_points")
            .withValue(many.getPartitions() + " partitions")
            .withLimit(many.getLimit() + " partitions")
            .toException();
      }
      case INVALID -> throw invalid(outcome.getInvalid(), request).toException();
      case UNEXPECTED_INDEX ->
          throw Failure.of(
                  ERROR_REASON_CONDITION_FAILED,
                  "the store's "
                      + (outcome.getUnexpectedIndex().equals("annotations") ? "set of " : "")
                      + outcome.getUnexpectedIndex()
                      + " is not the expected one: somebody else has changed it; this attempt did nothing."
                      + " Describe the store, and make the change again")
              .withField("expected_" + outcome.getUnexpectedIndex())
              .toException();
      case PARTITION_NOT_FOUND ->
          throw PartitionFailures.notFound(outcome.getPartitionNotFound()).toException();
      case OUTCOME_NOT_SET -> throw new IllegalStateException("the catalog answered nothing");
    };
  }

  /** The catalog says what is wrong with a node or a partition, and the request says which. */
  private static Failure invalid(InvalidField invalid, Message request) {
    String field = invalid.getField();
    FieldDescriptor named = request.getDescriptorForType().findFieldByName(field);
    String kind = SUBJECTS.get(field);
    if (named == null || kind == null) {
      return Failure.of(ERROR_REASON_OUT_OF_RANGE, field + " " + invalid.getProblem())
          .withField(field);
    }
    String id = request.getField(named).toString();
    return Failure.of(ERROR_REASON_OUT_OF_RANGE, kind + " " + id + " " + invalid.getProblem())
        .withField(field)
        .withValue(id);
  }

  private static Failure exists(StoreExists exists) {
    if (exists.getIsRepeat()) {
      return Failure.of(
              ERROR_REASON_STORE_ALREADY_EXISTS,
              "this request_id has created the store \""
                  + exists.getName()
                  + "\" already, which was dropped since; a store still holds the name")
          .withStore(exists.getName())
          .withField("request_id");
    }
    boolean dropped =
        exists.getState() == StoreState.DROPPED || exists.getState() == StoreState.PURGING;
    return Failure.of(
            ERROR_REASON_STORE_ALREADY_EXISTS,
            dropped
                ? "a dropped store still holds the name \""
                    + exists.getName()
                    + "\"; recover it (`tideline store recover`), or free the name (`tideline store purge`)"
                : "there is a store \"" + exists.getName() + "\" already; use it, or another name")
        .withStore(exists.getName())
        .withField("name")
        .withValue(exists.getName());
  }
}
