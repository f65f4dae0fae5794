package io.tideline.server.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.WriteBatch;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.FaultFileSystem;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.Medium;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.FreePorts;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.command.PartitionOptions;
import io.tideline.server.metrics.WrittenEntries;
import io.tideline.server.pacing.ApplyShares;
import io.tideline.server.replica.Admission;
import io.tideline.server.replica.ChangeListener;
import io.tideline.server.replica.ReadSettings;
import io.tideline.server.replica.ReplicaContext;
import io.tideline.server.search.index.NodeIndexes;
import io.tideline.server.transfer.ArrivedSnapshot;
import io.tideline.server.transfer.FetchResult;
import io.tideline.server.transfer.SnapshotOffer;
import io.tideline.server.transfer.SnapshotTransfers;
import io.tideline.server.transfer.TransferLimits;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * One node's partitions, on groups that never elect, and another replica's content to repair one
 * with.
 */
public final class PartitionFixture implements AutoCloseable {

  public static final long PARTITION = 7;
  static final Member SELF = new Member("n1", "127.0.0.1:1", "127.0.0.1:2");
  private static final Member OTHER = new Member("n2", "127.0.0.1:3", "127.0.0.1:4");

  /** Dense ids, a day of deduplication, no TTL. */
  public static final StoreOptions DENSE =
      StoreOptions.newBuilder()
          .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
          .setReplicas(1)
          .setDedupWindowMs(Duration.ofDays(1).toMillis())
          .build();

  static final PartitionOptions OPTIONS = new PartitionOptions(DENSE, 0);

  final IdleGroups groups = new IdleGroups();
  public final PartitionHost partitions;
  final List<Throwable> fatal = Collections.synchronizedList(new ArrayList<>());
  private final Path directory;
  public final FaultFileSystem disk = new FaultFileSystem(new RealFileSystem(), 1);
  private final EngineResources resources = EngineResources.create(disk, 16L << 20, 1L << 20, 1);
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final ExecutorService answers = Executors.newVirtualThreadPerTaskExecutor();
  private final Engine content;
  final SnapshotTransfers transfers;
  private final Server server;

  public PartitionFixture(Path root) throws Exception {
    directory = root.resolve("partitions");
    disk.createDirectories(directory);
    InetSocketAddress address = FreePorts.takeAddress();
    transfers =
        new SnapshotTransfers(
            disk,
            root.resolve("transfer"),
            "127.0.0.1:" + address.getPort(),
            any -> true,
            TransferLimits.DEFAULTS);
    server = NettyServerBuilder.forAddress(address).addService(transfers.service()).build().start();
    content = Engine.open(root.resolve("other"), EngineOptions.DEFAULTS, resources);
    content.apply(
        new WriteBatch()
            .clear(new LogPosition(1, 1))
            .append("t".getBytes(StandardCharsets.UTF_8), 1, 1, 1, new byte[100]));
    content.flush().get(30, TimeUnit.SECONDS);
    partitions =
        new PartitionHost(
            new PartitionDisks(disk, List.of(new PartitionDisks.Disk(directory, Medium.SSD)), 0),
            EngineOptions.DEFAULTS,
            resources,
            new NodeIndexes(NodeIndexes.Budget.of(1 << 28, 0), MonotonicClock.SYSTEM),
            new ReplicaContext(
                groups,
                new Admission(1 << 20, 0, 1L << 30),
                new ApplyShares(() -> 20, 2, MonotonicClock.SYSTEM),
                transfers,
                InstantSource.system(),
                InstantSource.system(),
                timer,
                answers,
                1L << 30,
                () -> 0,
                ReadSettings.DEFAULTS,
                ChangeListener.NONE,
                new WrittenEntries(),
                fatal::add,
                MonotonicClock.SYSTEM,
                0),
            new Members("cluster", SELF, List.of(SELF, OTHER)));
  }

  /** A store with the one partition, which both nodes have. */
  public static StoreDescriptor store(StoreState state) {
    return StoreDescriptor.of(
        StoreRecord.newBuilder()
            .setStoreId(3)
            .setName("chat")
            .setOptions(DENSE)
            .setState(state)
            .setDropTimeMs(state == StoreState.DROPPED ? 1 : 0)
            .build(),
        List.of(partition().toRecord(false)));
  }

  public static PartitionDescriptor partition() {
    return new PartitionDescriptor(
        PARTITION, 3, new byte[0], new byte[0], List.of("n1", "n2"), 1, 1);
  }

  /** Has the partition's files damaged, and found so when it is opened. */
  public void openDamaged() throws Exception {
    partitions.open(partition(), OPTIONS, true);
    partitions.close(PARTITION);
    Path manifest = directory.resolve(Long.toString(PARTITION)).resolve("MANIFEST");
    byte[] bytes = Files.readAllBytes(manifest);
    bytes[bytes.length / 2] ^= 1;
    Files.write(manifest, bytes);
    partitions.openUnlessDamaged(partition(), OPTIONS, false);
    assertThat(partitions.failure(PARTITION)).isPresent();
  }

  /** Has another partition take nearly all memory for what is not flushed. */
  void fillMemory() throws IOException {
    for (long i = 2; i < 5; i++) {
      content.apply(
          new WriteBatch()
              .clear(new LogPosition(i, 1))
              .append("t".getBytes(StandardCharsets.UTF_8), i, i, 1, new byte[(5 << 20) - 1_000]));
    }
  }

  /** The other replica's content, copied. */
  public ArrivedSnapshot arrived() throws IOException, InterruptedException {
    try (SnapshotOffer offer = transfers.offer(PARTITION, content)) {
      FetchResult result =
          transfers
              .fetchForRepair(PARTITION, offer.uri(), directory.resolve(Long.toString(PARTITION)))
              .join();
      assertThat(result).isInstanceOf(FetchResult.Arrived.class);
      return ((FetchResult.Arrived) result).snapshot();
    }
  }

  @Override
  public void close() throws IOException {
    partitions.close(PARTITION);
    server.shutdownNow();
    transfers.close();
    content.close();
    resources.close();
    answers.shutdown();
    timer.shutdownNow();
    assertThat(fatal).isEmpty();
  }
}
