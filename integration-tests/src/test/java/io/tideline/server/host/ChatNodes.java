package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.Direction;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.RangeHash;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.StoreDescriptor;
import io.tideline.server.Transient;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.PartitionStatus;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.Replica;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;

/** Three nodes in one process with a store "chat" of one timeline, "t", whose rows are counted. */
final class ChatNodes implements AutoCloseable {

  private static final Duration LONG = Duration.ofSeconds(60);
  private static final int BATCH = 100;
  private static final int VALUE_BYTES = 1_000;

  final ClusterFixture cluster;
  final long partitionId;
  private final SplittableRandom random = new SplittableRandom(1);
  private int written;

  ChatNodes(Path directory) throws Exception {
    this(directory, new RealFileSystem());
  }

  /**
   * @param files the disks of all nodes
   */
  ChatNodes(Path directory, FileSystem files) throws Exception {
    cluster = new ClusterFixture(directory, 3, files).manual();
    try {
      StoreDescriptor store =
          HostFixture.done(
              () ->
                  cluster
                      .host(0)
                      .controller()
                      .createStore(HostFixture.creation("chat", HostFixture.THREE)));
      partitionId = store.partitions().getFirst().partitionId();
      // Two of three are enough to create a store; the third makes its files a moment later.
      awaitSamePosition();
    } catch (Exception | AssertionError e) {
      try (cluster) {
        throw e;
      }
    }
  }

  /** Rows written so far. */
  int written() {
    return written;
  }

  /**
   * Appends batches through a node, again if it is not known whether they happened: their keys make
   * that safe.
   */
  void write(int node, int batches) {
    for (int i = 0; i < batches; i++) {
      List<Command.Append> appends = new ArrayList<>();
      for (int j = 0; j < BATCH; j++) {
        String name = "v" + (written + j);
        appends.add(HostFixture.append("t", name, name + letters()));
      }
      var _ = append(node, appends);
      written += BATCH;
    }
  }

  /** Appends a batch with keys as the Java client makes them, and returns it. */
  List<Command.Append> writeGenerated(int node) {
    List<Command.Append> appends = new ArrayList<>();
    for (int j = 0; j < BATCH; j++) {
      String key = "Zm9v_mFy-mF6cXV4-" + Integer.toString(written + j, 36);
      appends.add(HostFixture.append("t", key, letters()));
    }
    var _ = append(node, appends);
    written += BATCH;
    return appends;
  }

  /** Repeats a batch until it is applied. */
  List<AppendResult> append(int node, List<Command.Append> appends) {
    WriteOutcome<List<AppendResult>> outcome =
        await()
            .atMost(LONG)
            .until(
                () -> partition(node).writeAll(appends).get(30, TimeUnit.SECONDS),
                WriteOutcome.Applied.class::isInstance);
    return ((WriteOutcome.Applied<List<AppendResult>>) outcome).result();
  }

  /** What no codec makes much smaller, so that tables are rows for the most part. */
  private String letters() {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < VALUE_BYTES; i++) {
      text.append((char) ('a' + random.nextInt(26)));
    }
    return text.toString();
  }

  void flush(int... nodes) {
    for (int node : nodes) {
      replica(node).flush().orTimeout(30, TimeUnit.SECONDS).join();
    }
  }

  /** Flushes twice, so that the log keeps nothing from before. */
  void cutLogs(int... nodes) throws Exception {
    for (int round = 0; round < 2; round++) {
      write(nodes[0], 1);
      awaitSamePositionOf(nodes);
      for (int node : nodes) {
        replica(node).flushAndCutLog().get(30, TimeUnit.SECONDS);
      }
    }
  }

  void awaitSamePosition() {
    awaitSamePositionOf(0, 1, 2);
  }

  void awaitSamePositionOf(int... nodes) {
    await()
        .atMost(LONG)
        // A replica is away for the moment in which it is opened anew.
        .ignoreException(NoSuchElementException.class)
        .untilAsserted(
            () -> {
              long index = status(nodes[0]).applied().position().index();
              for (int node : nodes) {
                assertThat(status(node).applied().position().index()).isEqualTo(index);
              }
            });
  }

  /** Stops all and compares what is on their disks. */
  void sameContent() throws Exception {
    for (int node = 0; node < 3; node++) {
      replica(node).flush().get(30, TimeUnit.SECONDS);
    }
    for (int node = 0; node < 3; node++) {
      cluster.stop(node);
    }
    RangeHash first = hash(0);
    assertThat(first.rows()).isEqualTo(written);
    for (int node = 1; node < 3; node++) {
      RangeHash other = hash(node);
      assertThat(other.state()).isEqualTo(first.state());
      assertThat(other.sameContent(first)).as("node %d", node).isTrue();
    }
  }

  /** Returns once the running replicas of a partition, which nobody writes to, hash to the same. */
  void awaitSameContent(long id) {
    await()
        .atMost(LONG)
        // A replica that is opened anew is away, or its engine is closed before or during the hash.
        // One that awaits its repair is still damaged.
        .ignoreExceptionsMatching(
            Transient.types(
                NoSuchElementException.class,
                IllegalStateException.class,
                CancellationException.class,
                CorruptionException.class))
        .until(
            () -> {
              List<RangeHash> hashes = new ArrayList<>();
              for (int node = 0; node < 3; node++) {
                hashes.add(contentHash(node, id));
              }
              return hashes.stream().allMatch(hash -> hash.sameContent(hashes.getFirst()));
            });
  }

  /** What a running replica has, read from its files. */
  RangeHash contentHash(int node, long id) throws IOException {
    return ((PartitionReplica) cluster.host(node).localReplicas().partition(id).orElseThrow())
        .contentHash();
  }

  RangeHash hash(int node) throws IOException {
    try (EngineResources resources =
            EngineResources.create(new RealFileSystem(), 16L << 20, 1L << 20, 1);
        Engine engine =
            Engine.open(
                cluster.data(node).resolve("partitions").resolve(Long.toString(partitionId)),
                EngineOptions.DEFAULTS,
                resources)) {
      return engine.rangeHash(KeyRange.ALL);
    }
  }

  void wipe(int node) throws IOException {
    cluster.wipe(node);
  }

  Partition partition(int node) {
    return cluster
        .host(node)
        .router()
        .route(cluster.host(node).catalog().find("chat").orElseThrow(), HostFixture.bytes("t"))
        .orElseThrow();
  }

  Replica replica(int node) {
    Optional<? extends Replica> found = cluster.host(node).localReplicas().partition(partitionId);
    return found.orElseThrow();
  }

  PartitionStatus status(int node) {
    return replica(node).status();
  }

  ReadView view(int node) throws Exception {
    ReadOutcome outcome = partition(node).read().get(30, TimeUnit.SECONDS);
    assertThat(outcome).isInstanceOf(ReadOutcome.Ready.class);
    return ((ReadOutcome.Ready) outcome).view();
  }

  /** Rows that a node serves; empty if it serves nothing now. */
  OptionalInt idsIfServed(int node) throws Exception {
    if (cluster.host(node).localReplicas().partition(partitionId).isEmpty()) {
      return OptionalInt.empty();
    }
    ReadOutcome outcome = partition(node).read().get(30, TimeUnit.SECONDS);
    if (!(outcome instanceof ReadOutcome.Ready(ReadView view))) {
      return OptionalInt.empty();
    }
    try (view) {
      return OptionalInt.of(count(view));
    }
  }

  int ids(int node) throws Exception {
    try (ReadView view = view(node)) {
      return count(view);
    }
  }

  /** Rows of the timeline, whose ids must be 1, 2, 3 … */
  static int count(ReadView view) throws IOException {
    int count = 0;
    try (RowCursor row =
        view.scan(HostFixture.bytes("t"), Long.MIN_VALUE, Long.MAX_VALUE, Direction.FORWARD)) {
      while (row.next()) {
        count++;
        assertThat(row.sequenceId()).isEqualTo(count);
      }
    }
    return count;
  }

  @Override
  public void close() {
    cluster.close();
    assertThat(cluster.fatal).isEmpty();
  }
}
