package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.AlterStore;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.DropStore;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.FreePorts;
import io.tideline.server.catalog.Changed;
import io.tideline.server.cluster.ClusterClock;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.controller.Thresholds;
import io.tideline.server.partition.PartitionFixture;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.ReadSettings;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.Replica;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** A node's replicas in this process, on any file system, with a clock that the test moves. */
final class HostFixture implements AutoCloseable {

  private static final List<IdentifierField> SCHEMA =
      List.of(
          IdentifierField.newBuilder()
              .setName("conversation")
              .setType(IdentifierType.IDENTIFIER_TYPE_STRING)
              .build());

  /** As in production. No pause of a busy machine is that long. */
  static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(5);

  static final StoreOptions DENSE = PartitionFixture.DENSE;

  /** The same with three copies. */
  static final StoreOptions THREE = DENSE.toBuilder().setReplicas(3).build();

  final AtomicLong nowMillis;
  final List<Throwable> fatal = Collections.synchronizedList(new ArrayList<>());
  private final EngineResources resources;
  final ReplicaHost host;

  HostFixture(FileSystem fileSystem, HostSettings settings, long nowMillis) throws Exception {
    this.nowMillis = new AtomicLong(nowMillis);
    this.resources = EngineResources.create(fileSystem, 64L << 20, 16L << 20, 1);
    try {
      ClusterClock clock =
          new ClusterClock(
              () -> Instant.ofEpochMilli(this.nowMillis.get()), this.nowMillis::get, () -> true);
      this.host = ReplicaHost.open(settings, resources, clock, fatal::add);
      try {
        host.serve();
      } catch (Exception e) {
        host.close();
        throw e;
      }
    } catch (Exception e) {
      resources.close();
      throw e;
    }
  }

  /** Settings for small tests: small memtables and segments, hardly any reserve. */
  static HostSettings settings(Path directory) throws IOException {
    InetSocketAddress address = FreePorts.takeAddress();
    return settings(
        directory,
        address,
        Members.alone("cluster", new Member("port-" + address.getPort(), "", "")),
        ELECTION_TIMEOUT);
  }

  /** The same for one of {@code members}. */
  static HostSettings settings(
      Path directory, InetSocketAddress address, Members members, Duration electionTimeout) {
    return new HostSettings(
        directory,
        address,
        members,
        electionTimeout,
        EngineOptions.DEFAULTS.withMemtableBytes(256 << 10),
        1 << 20,
        16L << 20,
        1 << 20,
        1L << 30,
        ReadSettings.DEFAULTS,
        () -> new Thresholds(Duration.ofDays(3), 0, 0, 0, 20, Duration.ZERO, Duration.ZERO),
        "",
        List.of());
  }

  StoreDescriptor create(String name, StoreOptions options, String... splitPoints)
      throws Exception {
    return done(host.controller().createStore(creation(name, options, splitPoints)));
  }

  static CreateStore creation(String name, StoreOptions options, String... splitPoints) {
    return CreateStore.newBuilder()
        .setName(name)
        .addAllIdentifierSchema(SCHEMA)
        .setOptions(options)
        .addAllSplitPoints(Stream.of(splitPoints).map(ByteString::copyFromUtf8).toList())
        .build();
  }

  /** New values for options. */
  static AlterStore alteration(String name, StoreOptions options, String... names) {
    return AlterStore.newBuilder()
        .setName(name)
        .setOptions(options)
        .addAllUpdateFields(List.of(names))
        .build();
  }

  static DropStore dropping(String name) {
    return DropStore.newBuilder().setName(name).build();
  }

  static StoreDescriptor done(CompletableFuture<WriteOutcome<Changed>> change) throws Exception {
    Changed changed = applied(change);
    assertThat(changed.store()).as("%s", changed.outcome()).isPresent();
    return changed.store().orElseThrow();
  }

  /** As {@link #done}, in a cluster. */
  static StoreDescriptor done(Callable<CompletableFuture<WriteOutcome<Changed>>> change)
      throws Exception {
    return done(onceLed(change));
  }

  /** Tries again as any client does while the leader changes, which it may at any moment. */
  static <R> CompletableFuture<WriteOutcome<R>> onceLed(
      Callable<CompletableFuture<WriteOutcome<R>>> write) {
    return CompletableFuture.completedFuture(
        await()
            .atMost(Duration.ofMinutes(1))
            .pollDelay(Duration.ZERO)
            .until(() -> write.call().get(1, TimeUnit.MINUTES), outcome -> !isLeaderless(outcome)));
  }

  private static boolean isLeaderless(WriteOutcome<?> outcome) {
    return outcome instanceof WriteOutcome.Refused<?>(Refusal refusal)
        && (refusal.reason() == Refusal.Reason.UNAVAILABLE
            || refusal.reason() == Refusal.Reason.SHUTTING_DOWN);
  }

  static <R> R applied(CompletableFuture<WriteOutcome<R>> write) throws Exception {
    WriteOutcome<R> outcome = write.get(30, TimeUnit.SECONDS);
    assertThat(outcome).isInstanceOf(WriteOutcome.Applied.class);
    return ((WriteOutcome.Applied<R>) outcome).result();
  }

  static <R> Refusal refusal(CompletableFuture<WriteOutcome<R>> write) throws Exception {
    WriteOutcome<R> outcome = write.get(30, TimeUnit.SECONDS);
    assertThat(outcome).isInstanceOf(WriteOutcome.Refused.class);
    return ((WriteOutcome.Refused<R>) outcome).refusal();
  }

  Partition route(String store, String timeline) {
    return host.router()
        .route(host.catalog().find(store).orElseThrow(), bytes(timeline))
        .orElseThrow();
  }

  Replica replica(String store, String timeline) {
    long id = host.catalog().find(store).orElseThrow().partitionOf(bytes(timeline)).partitionId();
    return host.localReplicas().partition(id).orElseThrow();
  }

  CompletableFuture<WriteOutcome<AppendResult>> submit(
      String store, String timeline, String key, String value) {
    return route(store, timeline).write(append(timeline, key, value));
  }

  AppendResult.Appended append(String store, String timeline, String key, String value)
      throws Exception {
    AppendResult result = applied(submit(store, timeline, key, value));
    assertThat(result).isInstanceOf(AppendResult.Appended.class);
    return (AppendResult.Appended) result;
  }

  static Command.Append append(String timeline, String key, String value) {
    return new Command.Append(
        bytes(timeline), bytes(key), OptionalLong.empty(), 0, 1, bytes(value));
  }

  ReadView view(String store, String timeline) throws Exception {
    ReadOutcome outcome = route(store, timeline).read().get(30, TimeUnit.SECONDS);
    assertThat(outcome).isInstanceOf(ReadOutcome.Ready.class);
    return ((ReadOutcome.Ready) outcome).view();
  }

  /** All rows of a timeline as "id=value". */
  List<String> read(String store, String timeline) throws Exception {
    List<String> rows = new ArrayList<>();
    try (ReadView view = view(store, timeline);
        RowCursor row =
            view.scan(bytes(timeline), Long.MIN_VALUE, Long.MAX_VALUE, Direction.FORWARD)) {
      while (row.next()) {
        rows.add(row.sequenceId() + "=" + new String(row.value(), StandardCharsets.UTF_8));
      }
    }
    return rows;
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public void close() {
    host.close();
    resources.close();
  }
}
