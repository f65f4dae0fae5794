package io.tideline.server.host;

import static io.tideline.server.host.HostFixture.applied;
import static io.tideline.server.host.HostFixture.bytes;
import static io.tideline.server.host.HostFixture.done;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.FaultFileSystem;
import io.tideline.lsm.testing.FaultRule;
import io.tideline.lsm.testing.FaultRule.Fault;
import io.tideline.lsm.testing.FaultRule.Operation;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.DropStore;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.FreePorts;
import io.tideline.server.catalog.Changed;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.ClusterClock;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.PutMetaResult;
import io.tideline.server.controller.Controller;
import io.tideline.server.controller.MergeSteps;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.PartitionStatus.Role;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.Replica;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node's replicas end to end: catalog, shared log, Raft, engine. */
final class ReplicaHostTest {

  @TempDir Path directory;
  private HostSettings settings;
  private HostFixture node;

  @BeforeEach
  void start() throws Exception {
    settings = HostFixture.settings(directory);
    node = new HostFixture(new RealFileSystem(), settings, 1_000_000);
  }

  @AfterEach
  void stop() {
    node.close();
    assertThat(node.fatal).isEmpty();
  }

  private void restart() throws Exception {
    long now = node.nowMillis.get();
    stop();
    node = new HostFixture(new RealFileSystem(), settings, now);
  }

  @Test
  @Tag("long")
  void aSplitThatWasLeftUnderAWrongClockGoesOn() throws Exception {
    long whole = node.create("left", HostFixture.DENSE).partitions().getFirst().partitionId();
    node.nowMillis.addAndGet(TimeUnit.DAYS.toMillis(30));
    MergeSteps.planSplit(
        node.host,
        BeginSplit.newBuilder()
            .setPartitionId(whole)
            .addSplitPoints(ByteString.copyFromUtf8("m"))
            .build());
    node.nowMillis.addAndGet(-TimeUnit.DAYS.toMillis(30));
    restart();
    await()
        .atMost(30, TimeUnit.SECONDS)
        .until(() -> node.host.catalog().find("left").orElseThrow().partitions().size() == 2);
  }

  /** Clients repeat it by themselves; a store that is being purged holds no name. */
  @Test
  void aCreationThatWasRolledBackIsNoSuccessWhenItIsRepeated() throws Exception {
    CreateStore request =
        HostFixture.creation("chat", HostFixture.DENSE).toBuilder().setRequestId("once").build();
    for (int attempt = 1; attempt <= 5; attempt++) {
      // Where the directory of its partition would be.
      Files.createFile(directory.resolve("partitions").resolve(Integer.toString(attempt)));
      assertThat(node.host.controller().createStore(request).get())
          .isInstanceOf(WriteOutcome.Refused.class);
    }
  }

  /** It may have waited behind other changes, and would undo what its caller has done since. */
  @Test
  void aChangeWhoseCallerHasGoneIsNotMade() throws Exception {
    node.create("kept", HostFixture.DENSE);
    Controller controller = node.host.controller();
    StoreOptions brief = HostFixture.DENSE.toBuilder().setTtlMs(60_000).build();
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      call.cancel(null);
      assertThat(
              call.call(
                      () -> controller.alterStore(HostFixture.alteration("kept", brief, "ttl_ms")))
                  .get())
          .isInstanceOf(WriteOutcome.Refused.class);
      assertThat(
              call.call(() -> controller.dropStore(DropStore.newBuilder().setName("kept").build()))
                  .get())
          .isInstanceOf(WriteOutcome.Refused.class);
    }
    assertThat(node.host.catalog().find("kept").orElseThrow().options().getTtlMs()).isZero();
  }

  @Test
  void appendsAreNumberedFromOneAndReadBack() throws Exception {
    node.create("chat", HostFixture.DENSE);
    assertThat(node.append("chat", "a", "", "one").sequenceId()).isEqualTo(1);
    AppendResult.Appended second = node.append("chat", "a", "", "two");
    assertThat(second.sequenceId()).isEqualTo(2);
    assertThat(second.previousSequenceId()).isEqualTo(1);
    assertThat(second.appendTimeMillis()).isEqualTo(1_000_000);
    assertThat(node.append("chat", "b", "", "other").sequenceId()).isEqualTo(1);
    assertThat(node.read("chat", "a")).containsExactly("1=one", "2=two");
  }

  @Test
  void whatWasAcknowledgedIsThereAfterARestartThatReplaysTheLog() throws Exception {
    node.create("chat", HostFixture.DENSE);
    for (int i = 1; i <= 50; i++) {
      node.append("chat", "a", "key" + i, "value" + i);
    }
    restart();
    assertThat(node.host.replayedEntries()).isPositive();
    assertThat(node.read("chat", "a")).hasSize(50).endsWith("50=value50");
    assertThat(node.append("chat", "a", "key7", "value7"))
        .satisfies(
            again -> {
              assertThat(again.duplicate()).isTrue();
              assertThat(again.sequenceId()).isEqualTo(7);
            });
    assertThat(node.append("chat", "a", "", "next").sequenceId()).isEqualTo(51);
  }

  /** Whoever started it waits for its end: nobody else hears of the failure by then. */
  @Test
  @Timeout(60)
  void aNodeThatFailsWhileItWaitsForItsCatalogDoesNotWaitOn() throws Exception {
    FaultFileSystem disk = new FaultFileSystem(new RealFileSystem(), 1);
    List<Throwable> fatal = Collections.synchronizedList(new ArrayList<>());
    Path data = Files.createDirectory(directory.resolve("fails"));
    try (EngineResources resources = EngineResources.create(disk, 64L << 20, 16L << 20, 1);
        ReplicaHost host =
            ReplicaHost.open(
                HostFixture.settings(data),
                resources,
                new ClusterClock(InstantSource.system(), MonotonicClock.SYSTEM, () -> true),
                fatal::add)) {
      await().until(() -> host.catalog().current().get());
      disk.arm(
          FaultRule.always(
              Fault.IO_ERROR,
              Set.of(Operation.FORCE),
              file -> file.startsWith(data.resolve(ReplicaHost.LOG_DIRECTORY))));
      var _ = host.controller().createStore(HostFixture.creation("chat", HostFixture.DENSE));
      await().until(() -> !fatal.isEmpty());
      assertThatThrownBy(host::serve).isInstanceOf(IOException.class);
    }
  }

  @Test
  void aFlushedPartitionReplaysNothing() throws Exception {
    node.create("chat", HostFixture.DENSE);
    for (int i = 1; i <= 50; i++) {
      node.append("chat", "a", "", "value" + i);
    }
    for (Replica partition : node.host.localReplicas().partitions()) {
      partition.flush().get();
    }
    restart();
    assertThat(node.host.replayedEntries()).isZero();
    assertThat(node.read("chat", "a")).hasSize(50);
    assertThat(node.append("chat", "a", "", "next").sequenceId()).isEqualTo(51);
  }

  @Test
  void manyMemtablesWorthOfRowsSurviveFlushesAndRestarts() throws Exception {
    node.create("chat", HostFixture.DENSE);
    String filler = "x".repeat(1_000);
    int rows = 3_000;
    List<CompletableFuture<WriteOutcome<AppendResult>>> writes = new ArrayList<>();
    for (int i = 1; i <= rows; i++) {
      writes.add(node.submit("chat", "a", "", filler + i));
    }
    for (CompletableFuture<WriteOutcome<AppendResult>> write : writes) {
      applied(write);
    }
    Replica partition = node.replica("chat", "a");
    await().until(() -> partition.status().stats().flushes() > 0);
    long entries = partition.status().applied().position().index();
    restart();
    assertThat(node.host.replayedEntries()).isLessThan(entries);
    assertThat(node.read("chat", "a")).hasSize(rows).endsWith(rows + "=" + filler + rows);
  }

  @Test
  void routesByKeyRangeAndKeepsPartitionsApart() throws Exception {
    StoreDescriptor store = node.create("chat", HostFixture.DENSE, "g", "p");
    assertThat(store.partitions()).hasSize(3);
    for (String timeline : List.of("a", "g", "o", "p", "z")) {
      assertThat(node.append("chat", timeline, "", "in " + timeline).sequenceId()).isEqualTo(1);
    }
    assertThat(node.route("chat", "a")).isNotSameAs(node.route("chat", "g"));
    assertThat(node.route("chat", "g")).isSameAs(node.route("chat", "o"));
    restart();
    for (String timeline : List.of("a", "g", "o", "p", "z")) {
      assertThat(node.read("chat", timeline)).containsExactly("1=in " + timeline);
    }
  }

  @Test
  void aBatchIsOneEntryWithAResultPerItem() throws Exception {
    node.create("chat", HostFixture.DENSE);
    Partition partition = node.route("chat", "a");
    List<AppendResult> results =
        applied(
            partition.writeAll(
                List.of(
                    HostFixture.append("a", "k1", "one"),
                    HostFixture.append("a", "k2", "two"),
                    HostFixture.append("b", "", "three"),
                    HostFixture.append("a", "k1", "one"))));
    assertThat(results)
        .extracting(r -> ((AppendResult.Appended) r).sequenceId())
        .containsExactly(1L, 2L, 1L, 1L);
    assertThat(((AppendResult.Appended) results.get(3)).duplicate()).isTrue();
  }

  @Test
  void optionsChangeEverywhereAndSurviveARestart() throws Exception {
    node.create("chat", HostFixture.DENSE, "m");
    done(
        node.host
            .controller()
            .alterStore(HostFixture.alteration("chat", withTtl(3_600_000), "ttl_ms")));
    restart();
    assertThat(node.host.catalog().find("chat").orElseThrow().options().getTtlMs())
        .isEqualTo(3_600_000);
    node.append("chat", "a", "", "old");
    node.nowMillis.addAndGet(3_700_000);
    node.append("chat", "a", "", "new");
    assertThat(node.read("chat", "a")).containsExactly("2=new");
  }

  @Test
  void timeMovesOnWithoutWritesAndNumberingGoesOnAfterEverythingExpired() throws Exception {
    node.create("inbox", withTtl(10_000));
    for (int i = 1; i <= 20; i++) {
      node.append("inbox", "a", "", "value" + i);
    }
    node.nowMillis.addAndGet(60_000);
    await()
        .atMost(Duration.ofSeconds(20))
        .untilAsserted(() -> assertThat(node.read("inbox", "a")).isEmpty());
    node.replica("inbox", "a").flush().get();
    restart();
    assertThat(node.read("inbox", "a")).isEmpty();
    assertThat(node.append("inbox", "a", "", "later").sequenceId()).isEqualTo(21);
    assertThat(node.read("inbox", "a")).containsExactly("21=later");
  }

  @Tag("slow")
  @Test
  void anIdleStoreWithATtlProposesNothingOnceAllIsExpired() throws Exception {
    node.create("inbox", withTtl(1_000));
    node.append("inbox", "a", "", "value");
    node.nowMillis.addAndGet(600_000);
    await()
        .atMost(Duration.ofSeconds(20))
        .untilAsserted(() -> assertThat(node.read("inbox", "a")).isEmpty());
    Replica partition = node.replica("inbox", "a");
    long applied = partition.status().applied().position().index();
    node.nowMillis.addAndGet(600_000);
    await()
        .during(Duration.ofSeconds(3))
        .atMost(Duration.ofSeconds(20))
        .until(() -> partition.status().applied().position().index() == applied);
  }

  @Test
  void aDroppedStoreIsGoneAtOnceAndItsDataAfterTheGracePeriod() throws Exception {
    StoreDescriptor store = node.create("chat", HostFixture.DENSE);
    node.append("chat", "a", "", "value");
    StoreDescriptor dropped = done(node.host.controller().dropStore(HostFixture.dropping("chat")));
    assertThat(node.host.catalog().find("chat")).isEmpty();
    assertThat(node.host.catalog().list(true)).containsExactly(dropped);
    Path data =
        directory
            .resolve("partitions")
            .resolve(Long.toString(store.partitions().getFirst().partitionId()));
    assertThat(data).isDirectory();
    restart();
    assertThat(node.host.catalog().list(true)).containsExactly(dropped);
    node.nowMillis.set(node.host.controller().dataKeptUntilMillis(dropped));
    await()
        .atMost(Duration.ofSeconds(20))
        .until(() -> node.host.catalog().find(store.storeId()).isEmpty());
    assertThat(data).doesNotExist();
    StoreDescriptor second = node.create("chat", HostFixture.DENSE);
    assertThat(second.partitions().getFirst().partitionId())
        .isGreaterThan(store.partitions().getFirst().partitionId());
    assertThat(node.append("chat", "a", "", "value").sequenceId()).isEqualTo(1);
  }

  @Test
  void namesThatAreTakenOrUnknownAreTold() throws Exception {
    node.create("chat", HostFixture.DENSE);
    Changed again =
        applied(
            node.host.controller().createStore(HostFixture.creation("chat", HostFixture.DENSE)));
    assertThat(again.outcome().hasStoreExists()).isTrue();
    assertThat(applied(node.host.controller().dropStore(HostFixture.dropping("nothing"))).outcome())
        .isEqualTo(CatalogOutcome.newBuilder().setStoreNotFound("nothing").build());
  }

  @Test
  void metaIsKeptWithRevisionsAndComparedByVersion() throws Exception {
    node.create("chat", HostFixture.DENSE);
    Partition partition = node.route("chat", "a");
    var first =
        (PutMetaResult.Done)
            applied(
                partition.write(
                    new Command.PutMeta(bytes("a"), Command.PutMeta.ABSENT, bytes("m1"))));
    assertThat(first.revision()).isEqualTo(1);
    assertThat(
            applied(
                partition.write(
                    new Command.PutMeta(bytes("a"), Command.PutMeta.ABSENT, bytes("m2")))))
        .isEqualTo(new PutMetaResult.Conflict(first.version(), 1));
    restart();
    Partition reopened = node.route("chat", "a");
    var second =
        (PutMetaResult.Done)
            applied(reopened.write(new Command.PutMeta(bytes("a"), first.version(), bytes("m2"))));
    assertThat(second.revision()).isEqualTo(2);
    assertThat(applied(reopened.write(new Command.DeleteMeta(bytes("a")))).existed()).isTrue();
    assertThat(applied(reopened.write(new Command.DeleteMeta(bytes("a")))).existed()).isFalse();
  }

  /** Each member would fail at it, and again at each start: all nodes, for good. */
  @Test
  void anEntryThatCannotBeAppliedStopsItsPartitionAlone() throws Exception {
    node.create("chat", HostFixture.DENSE, "m");
    node.append("chat", "a", "", "one");
    PartitionReplica replica = (PartitionReplica) node.replica("chat", "a");
    Command impossible = new Command.ChangeCatalog(new byte[0]);
    assertThat(replica.write(List.of(impossible), true).get(30, TimeUnit.SECONDS))
        .isInstanceOf(WriteOutcome.Unknown.class);
    assertThat(replica.status().role()).isEqualTo(Role.FAILED);
    assertThat(HostFixture.refusal(node.submit("chat", "a", "", "two")).reason())
        .isEqualTo(Refusal.Reason.REPLICA_FAILED);
    assertThat(node.append("chat", "z", "", "one").sequenceId()).isEqualTo(1);
    restart();
    assertThat(node.host.localReplicas().failures())
        .singleElement()
        .satisfies(
            failure ->
                assertThat(failure.message())
                    .contains("cannot be applied", "a catalog change", "its data stays"));
    assertThat(node.append("chat", "z", "", "two").sequenceId()).isEqualTo(2);
  }

  @Test
  void closingRefusesLaterCallsByValue() throws Exception {
    node.create("chat", HostFixture.DENSE);
    Partition partition = node.route("chat", "a");
    Replica replica = node.replica("chat", "a");
    node.host.close();
    assertThat(HostFixture.refusal(partition.write(HostFixture.append("a", "", "late"))).reason())
        .isEqualTo(Refusal.Reason.SHUTTING_DOWN);
    assertThat(partition.read().get()).isInstanceOf(ReadOutcome.Refused.class);
    assertThat(replica.status().role()).isEqualTo(Role.STOPPED);
  }

  @Test
  void aDirectoryInUseIsRefused() {
    assertThatThrownBy(
            () ->
                new HostFixture(
                    new RealFileSystem(),
                    settings.withRaftAddress(FreePorts.takeAddress()),
                    1_000_000))
        .isInstanceOf(IOException.class);
  }

  @Test
  void aRaftPortInUseIsRefusedAndNothingStaysOpen() throws Exception {
    Path other = Files.createDirectory(directory.resolve("other"));
    HostSettings samePort = HostFixture.settings(other).withRaftAddress(settings.raftAddress());
    assertThatThrownBy(() -> new HostFixture(new RealFileSystem(), samePort, 1_000_000))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("cannot listen");
    new HostFixture(
            new RealFileSystem(), samePort.withRaftAddress(FreePorts.takeAddress()), 1_000_000)
        .close();
  }

  private static StoreOptions withTtl(long ttlMillis) {
    return HostFixture.DENSE.toBuilder().setTtlMs(ttlMillis).build();
  }
}
