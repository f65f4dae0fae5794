package io.tideline.server.courier;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.testing.CrashFileSystem;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.CopyWithdrawal;
import io.tideline.proto.internal.v1.DeliveryOutcome;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.InboxSearch;
import io.tideline.proto.internal.v1.PartitionRecord;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.clock.ManualScheduler;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.PartitionOptions;
import io.tideline.server.command.TimelineStateMachine;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.replica.ChangeListener;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Three stores with real state machines, for scripted cases. The partitions of a store share one
 * engine, and apply writes at once.
 */
final class FakeCluster implements Cluster, AutoCloseable {
  static final long CONVERSATIONS = 1;
  static final long INBOXES = 2;
  static final long MEMBERSHIPS = 3;

  /** The one partition of the conversations. */
  static final long SOURCE = 1;

  final ManualScheduler scheduler = new ManualScheduler();
  ChangeListener listener = ChangeListener.NONE;

  /** Of each write to a lane: whether it might have waited. */
  final List<Boolean> mightWait = new ArrayList<>();

  /** All that were sent to inboxes. */
  final List<CopyWithdrawal> withdrawals = new ArrayList<>();

  boolean isUnreadable;
  long reads;
  @Nullable Refusal refusal;

  private final ClusterVersion version;
  private final EngineResources resources;
  private final Map<Long, StoreDescriptor> stores = new TreeMap<>();
  private final Map<Long, Engine> engines = new HashMap<>();
  private final Map<Long, TimelineStateMachine> machines = new HashMap<>();
  private long nextPartitionId = SOURCE;
  private long index;

  FakeCluster(ClusterVersion version) throws IOException {
    this.version = version;
    resources =
        EngineResources.create(
            new CrashFileSystem(CrashFileSystem.Order.ORDERED), 256L << 20, 4L << 20, 1);
  }

  /** Creates an empty store, in place of any that has this id. */
  void create(long storeId, String name, StoreOptions.Builder options, String... fields)
      throws IOException {
    StoreRecord.Builder facts =
        StoreRecord.newBuilder()
            .setStoreId(storeId)
            .setName(name)
            .setClusterVersion(version.number())
            .setOptions(options.setDedupWindowMs(60_000));
    for (String field : fields) {
      facts
          .addIdentifierSchemaBuilder()
          .setName(field)
          .setType(IdentifierType.IDENTIFIER_TYPE_STRING);
    }
    Engine engine =
        Engine.open(Path.of("/engine" + nextPartitionId), EngineOptions.DEFAULTS, resources);
    Engine former = engines.put(storeId, engine);
    if (former != null) {
      former.close();
    }
    machines.put(storeId, TimelineStateMachine.open(engine));
    stores.put(storeId, StoreDescriptor.of(facts.build()));
    divide(storeId, List.of());
    apply(storeId, List.of(new Command.SetOptions(new PartitionOptions(facts.getOptions(), 0))));
  }

  void alter(long storeId, UnaryOperator<StoreOptions.Builder> change) {
    StoreDescriptor store = store(storeId);
    StoreOptions options = change.apply(store.options().toBuilder()).build();
    List<PartitionRecord> partitions =
        store.partitions().stream().map(it -> it.toRecord(false)).toList();
    StoreRecord.Builder facts = store.facts().toBuilder().setOptions(options);
    if (store.options().hasDelivery() && !options.hasDelivery()) {
      facts.setLastDelivery(store.options().getDelivery());
    }
    stores.put(storeId, StoreDescriptor.of(facts.build(), partitions));
    apply(storeId, List.of(new Command.SetOptions(new PartitionOptions(options, 1))));
  }

  void drop(long storeId) {
    stores.remove(storeId);
  }

  /** Gives a store new partitions. */
  void divide(long storeId, List<ByteString> points) {
    List<PartitionRecord> records = new ArrayList<>();
    byte[] start = {};
    for (int i = 0; i <= points.size(); i++) {
      byte[] end = i < points.size() ? points.get(i).toByteArray() : new byte[0];
      records.add(
          new PartitionDescriptor(nextPartitionId++, storeId, start, end, List.of("n1"), 1, 1)
              .toRecord(false));
      start = end;
    }
    stores.put(storeId, StoreDescriptor.of(store(storeId).facts(), records));
  }

  StoreDescriptor store(long storeId) {
    return Objects.requireNonNull(stores.get(storeId));
  }

  ReadView read(long storeId) {
    return Objects.requireNonNull(engines.get(storeId)).view();
  }

  List<CommandResult> apply(long storeId, List<Command> commands) {
    for (Command command : commands) {
      if (command instanceof Command.Deliver deliver && deliver.write().hasWithdraw()) {
        withdrawals.add(deliver.write().getWithdraw());
      }
    }
    try {
      List<CommandResult> results =
          Objects.requireNonNull(machines.get(storeId))
              .apply(new LogPosition(++index, 1), new CommandBatch(timeMillis(), commands), null);
      if (storeId == CONVERSATIONS) {
        listener.applied(SOURCE, commands);
      }
      return results;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public List<StoreDescriptor> stores() {
    return List.copyOf(stores.values());
  }

  @Override
  public long ledTerm(long partitionId) {
    return 1;
  }

  @Override
  public ReadView view(long partitionId) throws IOException {
    if (isUnreadable) {
      throw new IOException("planted");
    }
    ReadView view = read(partitionId == SOURCE ? CONVERSATIONS : MEMBERSHIPS);
    return counted(ReadView.class, view);
  }

  /** Counts each call of a view and of its record cursors in {@link #reads}. */
  private <V> V counted(Class<V> type, V inner) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              reads++;
              Object result = method.invoke(inner, arguments);
              return result instanceof RecordCursor cursor
                  ? counted(RecordCursor.class, cursor)
                  : result;
            }));
  }

  @Override
  public void releaseDeliveries(long partitionId) {
    listener.released(partitionId);
  }

  @Override
  public long timeMillis() {
    return 1_700_000_000_000L + scheduler.millis();
  }

  @Override
  public CompletableFuture<WriteOutcome<List<DeliveryOutcome>>> deliver(
      long partitionId, List<DeliveryWrite> writes, boolean mayWait) {
    mightWait.add(mayWait);
    PartitionDescriptor partition =
        stores.values().stream()
            .flatMap(it -> it.partition(partitionId).stream())
            .findAny()
            .orElseThrow();
    assertThat(writes.stream().flatMap(FakeCluster::keys))
        .allMatch(key -> partition.contains(key.toByteArray()));
    assertThat(writes.stream().mapToLong(Writes::writtenBytes).sum()).isLessThan(4L << 20);
    List<CommandResult> results =
        apply(partition.storeId(), writes.stream().<Command>map(Command.Deliver::new).toList());
    return CompletableFuture.completedFuture(
        new WriteOutcome.Applied<>(
            results.stream().map(it -> ((CommandResult.Delivered) it).outcome()).toList(), index));
  }

  private static Stream<ByteString> keys(DeliveryWrite write) {
    return write.hasPublish()
        ? write.getPublish().getMembersList().stream()
            .map(it -> it.getUser().concat(write.getConversation()))
        : Stream.concat(
            write.getAppend().getUsersList().stream(),
            write.getWithdraw().getInboxesList().stream().map(InboxSearch::getUser));
  }

  @Override
  public CompletableFuture<Boolean> write(long partitionId, List<ConversationWrite> writes) {
    apply(CONVERSATIONS, writes.stream().<Command>map(Command.WriteConversation::new).toList());
    return CompletableFuture.completedFuture(true);
  }

  @Override
  public void refuseAppends(long partitionId, @Nullable Refusal why) {
    refusal = why;
  }

  @Override
  public void close() throws IOException {
    for (Engine engine : engines.values()) {
      engine.close();
    }
    resources.close();
  }
}
