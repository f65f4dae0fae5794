package io.tideline.server.catalog;

import com.google.protobuf.MessageLite;
import io.tideline.lsm.Engine;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.AccessDelta;
import io.tideline.manager.AccessImage;
import io.tideline.manager.CatalogDelta;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.CatalogTransition;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.AccessRecord;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.DrainedNodes;
import io.tideline.proto.internal.v1.NextIds;
import io.tideline.proto.internal.v1.PartitionRecord;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.StateMachine;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.event.CatalogEvents;
import io.tideline.server.event.EventLog;
import io.tideline.server.failpoint.Failpoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies catalog changes: the logic is {@link CatalogImage}'s, here its records are kept in
 * partition 0's engine and its newest image is shown to readers.
 */
final class CatalogStateMachine implements StateMachine {

  // Keys in the CATALOG table, on disk, never renumbered: one byte, and for stores and partitions
  // their id, for accounts their name. 16 to 18 are those of IssuerRecords, 32 to 34 those of
  // ErasureRecords.
  private static final byte NEXT_IDS = 1;
  private static final byte STORE = 2;
  private static final byte DRAINED_NODES = 3;
  private static final byte NODES = 4;
  private static final byte PARTITION = 5;
  private static final byte ACCOUNT = 6;
  private static final byte ACCESS = 7;

  /**
   * An image and up to which index of the log it has every change.
   *
   * @param index at least the last change's
   */
  record Shown(long index, CatalogImage image) {

    /** Before anything was read or applied. */
    static final Shown NOTHING = new Shown(0, CatalogImage.EMPTY);
  }

  /** Confined to the apply thread. */
  private Engine engine;

  private final WriteBatch out = new WriteBatch();
  private final Consumer<ClusterNodes> nodes;
  private final Runnable changed;
  private final @Nullable EventLog events;
  private volatile Shown shown = Shown.NOTHING;

  private CatalogStateMachine(
      Engine engine, Consumer<ClusterNodes> nodes, Runnable changed, @Nullable EventLog events) {
    this.engine = engine;
    this.nodes = nodes;
    this.changed = changed;
    this.events = events;
  }

  /**
   * Rebuilds the image from the engine's records.
   *
   * @param recalled told of the nodes of the cluster as they were at the last flush
   * @param nodes told of them before an image is shown that may name others
   * @param changed runs after another image is shown; must return at once
   * @param events null for a catalog that is no running node's
   */
  static CatalogStateMachine open(
      Engine engine,
      Consumer<ClusterNodes> recalled,
      Consumer<ClusterNodes> nodes,
      Runnable changed,
      @Nullable EventLog events)
      throws IOException {
    CatalogStateMachine machine = new CatalogStateMachine(engine, nodes, changed, events);
    Shown found = stored(engine);
    recalled.accept(found.image().nodes());
    machine.shown = found;
    return machine;
  }

  @Override
  public void load(Engine other) throws IOException {
    show(stored(other));
    engine = other;
  }

  private void show(Shown next) {
    nodes.accept(next.image().nodes());
    shown = next;
  }

  /** What an engine holds. */
  static Shown stored(Engine engine) throws IOException {
    try (ReadView view = engine.view()) {
      List<StoreDescriptor> stores = stores(view);
      Optional<byte[]> stored = view.record(RecordTables.CATALOG, new byte[] {NEXT_IDS});
      NextIds next =
          stored.isPresent()
              ? ProtoFormat.parse(NextIds.parser(), stored.get(), "record of next ids")
              : nextIds(CatalogImage.EMPTY.nextStoreId(), CatalogImage.EMPTY.nextPartitionId());
      Optional<byte[]> nodes = view.record(RecordTables.CATALOG, new byte[] {DRAINED_NODES});
      Set<String> drained =
          nodes.isPresent()
              ? Set.copyOf(
                  ProtoFormat.parse(DrainedNodes.parser(), nodes.get(), "record of drained nodes")
                      .getNodeIdsList())
              : Set.of();
      return new Shown(
          engine.appliedState().position().index(),
          CatalogImage.of(stores, next.getStoreId(), next.getPartitionId(), drained, nodes(view))
              .with(IssuerRecords.addTo(access(view), view))
              .with(ErasureRecords.image(view)));
    } catch (IllegalArgumentException e) {
      FormatException wrapped = new FormatException("records of stores: " + e.getMessage());
      wrapped.initCause(e);
      throw wrapped;
    }
  }

  private static List<StoreDescriptor> stores(ReadView view) throws IOException {
    Map<Long, List<PartitionRecord>> partitions = new HashMap<>();
    try (RecordCursor records =
        view.records(RecordTables.CATALOG, new byte[] {PARTITION}, new byte[] {ACCOUNT})) {
      while (records.next()) {
        PartitionRecord record =
            ProtoFormat.parse(PartitionRecord.parser(), records.value(), "partition record");
        partitions.computeIfAbsent(record.getStoreId(), id -> new ArrayList<>()).add(record);
      }
    }
    List<StoreDescriptor> stores = new ArrayList<>();
    try (RecordCursor records =
        view.records(RecordTables.CATALOG, new byte[] {STORE}, new byte[] {DRAINED_NODES})) {
      while (records.next()) {
        StoreRecord facts =
            ProtoFormat.parse(StoreRecord.parser(), records.value(), "store record");
        stores.add(
            StoreDescriptor.of(facts, partitions.getOrDefault(facts.getStoreId(), List.of())));
      }
    }
    return stores;
  }

  private static ClusterNodes nodes(ReadView view) throws IOException {
    Optional<byte[]> stored = view.record(RecordTables.CATALOG, new byte[] {NODES});
    return stored.isPresent()
        ? ProtoFormat.parse(ClusterNodes.parser(), stored.get(), "record of nodes")
        : ClusterNodes.getDefaultInstance();
  }

  private static AccessImage access(ReadView view) throws IOException {
    List<AccountRecord> accounts = new ArrayList<>();
    try (RecordCursor records =
        view.records(RecordTables.CATALOG, new byte[] {ACCOUNT}, new byte[] {ACCESS})) {
      while (records.next()) {
        accounts.add(ProtoFormat.parse(AccountRecord.parser(), records.value(), "account record"));
      }
    }
    Optional<byte[]> stored = view.record(RecordTables.CATALOG, new byte[] {ACCESS});
    return AccessImage.of(
        accounts,
        stored.isPresent()
            ? ProtoFormat.parse(AccessRecord.parser(), stored.get(), "record of access")
            : AccessRecord.getDefaultInstance());
  }

  private static NextIds nextIds(long storeId, long partitionId) {
    return NextIds.newBuilder().setStoreId(storeId).setPartitionId(partitionId).build();
  }

  /** The newest image. Any thread. */
  Shown shown() {
    return shown;
  }

  @Override
  public List<CommandResult> apply(
      LogPosition position, CommandBatch batch, byte @Nullable [] configuration)
      throws IOException {
    long now = Math.max(engine.appliedState().timeMillis(), batch.timeMillis());
    out.clear(position).time(now);
    if (configuration != null) {
      out.configuration(configuration);
    }
    CatalogImage next = shown.image();
    List<CommandResult> results = new ArrayList<>(batch.commands().size());
    for (Command command : batch.commands()) {
      if (!(command instanceof Command.ChangeCatalog change)) {
        throw new IllegalStateException(
            "a " + command.getClass().getSimpleName() + " in the log of the catalog");
      }
      CatalogChange parsed =
          ProtoFormat.parse(CatalogChange.parser(), change.change(), "catalog change");
      CatalogImage before = next;
      CatalogTransition transition =
          before.apply(parsed, now, batch.timeMillis(), batch.passedMillis());
      if (!transition.delta().isEmpty()) {
        write(transition.delta(), out);
        next = transition.image();
        if (events != null) {
          events.addSafely(
              () ->
                  CatalogEvents.of(
                      before, parsed, transition, position.index(), batch.timeMillis()));
        }
      }
      results.add(new CommandResult.CatalogChanged(transition.outcome().toByteArray()));
    }
    engine.apply(out);
    Failpoint.CATALOG_WRITTEN.pass();
    boolean hasChanged = next != shown.image();
    show(new Shown(position.index(), next));
    if (hasChanged) {
      changed.run();
    }
    return results;
  }

  /** All it needs is in memory. */
  @Override
  public void rehearse(Engine present, List<Command> commands) {}

  @Override
  public boolean leaveOut(LogPosition position, byte @Nullable [] configuration) {
    throw new IllegalStateException("a change of the catalog reads no table: " + position);
  }

  /** Adds to a batch what a change writes. */
  static void write(CatalogDelta delta, WriteBatch out) {
    for (StoreRecord store : delta.stores()) {
      put(out, key(STORE, store.getStoreId()), store);
    }
    for (long storeId : delta.forgottenStores()) {
      out.deleteRecord(RecordTables.CATALOG, key(STORE, storeId));
    }
    for (PartitionRecord partition : delta.partitions()) {
      put(out, key(PARTITION, partition.getPartitionId()), partition);
    }
    for (long partitionId : delta.forgottenPartitions()) {
      out.deleteRecord(RecordTables.CATALOG, key(PARTITION, partitionId));
    }
    Set<String> drained = delta.drained();
    if (drained != null) {
      // Sorted, so that all replicas have the same bytes.
      put(
          out,
          new byte[] {DRAINED_NODES},
          DrainedNodes.newBuilder().addAllNodeIds(new TreeSet<>(drained)).build());
    }
    ClusterNodes changed = delta.nodes();
    if (changed != null) {
      put(out, new byte[] {NODES}, changed);
    }
    NextIds next = delta.next();
    if (next != null) {
      put(out, new byte[] {NEXT_IDS}, next);
    }
    write(delta.access(), out);
    ErasureRecords.write(delta.erasures(), out);
  }

  private static void write(AccessDelta delta, WriteBatch out) {
    for (AccountRecord account : delta.accounts()) {
      put(out, accountKey(account.getAccount().getName()), account);
    }
    for (String name : delta.dropped()) {
      out.deleteRecord(RecordTables.CATALOG, accountKey(name));
    }
    delta.issuers().forEach(issuer -> IssuerRecords.write(issuer, out));
    delta.retired().forEach(retired -> IssuerRecords.write(retired, out));
    AccessRecord settings = delta.settings();
    if (settings != null) {
      put(out, new byte[] {ACCESS}, settings);
    }
  }

  private static byte[] accountKey(String name) {
    byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(1 + bytes.length).put(ACCOUNT).put(bytes).array();
  }

  static void put(WriteBatch out, byte[] key, MessageLite record) {
    out.putRecord(RecordTables.CATALOG, key, record.toByteArray(), WriteBatch.NEVER);
  }

  private static byte[] key(byte kind, long id) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(kind).putLong(id).array();
  }
}
