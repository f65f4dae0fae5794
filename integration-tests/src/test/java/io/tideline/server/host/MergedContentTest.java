package io.tideline.server.host;

import static io.tideline.server.host.HostFixture.applied;
import static io.tideline.server.host.HostFixture.bytes;
import static io.tideline.server.host.HostFixture.done;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BeginMerge;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.proto.internal.v1.InvalidField;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.catalog.Changed;
import io.tideline.server.command.Command;
import io.tideline.server.command.Command.CursorMove;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.CursorsResult;
import io.tideline.server.command.result.PutMetaResult;
import io.tideline.server.controller.MergeSteps;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What partitions know besides rows is the same after they were merged, on a node on its own. */
final class MergedContentTest {

  private static final long START_MILLIS = 1_000_000;
  private static final StoreOptions MONOTONIC =
      HostFixture.DENSE.toBuilder().setSequenceMode(SequenceMode.SEQUENCE_MODE_MONOTONIC).build();

  @TempDir Path directory;
  private HostSettings settings;
  private HostFixture node;

  @BeforeEach
  void start() throws Exception {
    settings = HostFixture.settings(directory);
    node = new HostFixture(new RealFileSystem(), settings, START_MILLIS);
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

  /** The log of one partition is much longer than that of the other. */
  @Tag("slow")
  @Test
  void acrossMergesAndSplitsIdsRiseOldVersionsNeverMatchAndRetentionHolds() throws Exception {
    int kept = 40;
    node.create("ids", MONOTONIC.toBuilder().setRetentionMaxEntries(kept).build(), "m");
    long last = node.append("ids", "a", "", "quiet").sequenceId();
    for (int i = 0; i < 50; i++) {
      last = Math.max(last, node.append("ids", "z", "", "busy").sequenceId());
    }
    PutMetaResult.Done meta = putMeta("a", Command.PutMeta.ABSENT);
    List<Long> oldVersions = new ArrayList<>();
    PutMetaResult.Done deleted = putMeta("y", Command.PutMeta.ABSENT);
    var _ = applied(node.route("ids", "y").write(new Command.DeleteMeta(bytes("y"))));
    for (int change = 0; change < 6; change++) {
      if (change % 2 == 0) {
        merge("ids");
      } else {
        split("ids", "f");
        restart();
      }
      long quiet = node.append("ids", "a", "", "after a change").sequenceId();
      long busy = node.append("ids", "z", "", "after a change").sequenceId();
      assertThat(Math.min(quiet, busy)).as("change %d", change).isGreaterThan(last);
      for (int i = 0; i < kept / 4; i++) {
        busy = node.append("ids", "z", "", "busy").sequenceId();
      }
      last = Math.max(quiet, busy);
      assertThat(node.read("ids", "z")).hasSizeBetween(kept, kept + kept / 8);

      for (long version : oldVersions) {
        assertThat(tryPutMeta("a", version)).isInstanceOf(PutMetaResult.Conflict.class);
      }
      PutMetaResult.Done later = putMeta("a", meta.version());
      assertThat(later.revision()).isEqualTo(meta.revision() + 1);
      assertThat(later.version()).isGreaterThan(meta.version());
      oldVersions.add(meta.version());
      meta = later;
      PutMetaResult.Done again = putMeta("y", Command.PutMeta.ABSENT);
      assertThat(again.revision()).as("of one that was deleted").isGreaterThan(deleted.revision());
      deleted = again;
      var _ = applied(node.route("ids", "y").write(new Command.DeleteMeta(bytes("y"))));
    }
  }

  private PutMetaResult.Done putMeta(String timeline, long expected) throws Exception {
    PutMetaResult result = tryPutMeta(timeline, expected);
    assertThat(result).isInstanceOf(PutMetaResult.Done.class);
    return (PutMetaResult.Done) result;
  }

  private PutMetaResult tryPutMeta(String timeline, long expected) throws Exception {
    return applied(
        node.route("ids", timeline)
            .write(new Command.PutMeta(bytes(timeline), expected, bytes("meta"))));
  }

  @Test
  void messageKeysCursorsAndRetentionAreKept() throws Exception {
    node.create("kept", HostFixture.DENSE.toBuilder().setRetentionMaxBytes(1_000).build(), "m");
    for (String timeline : List.of("a", "z")) {
      for (int i = 1; i <= 20; i++) {
        node.append("kept", timeline, "key" + i, "x".repeat(100));
      }
      assertThat(moveCursor(timeline, 15)).isEqualTo(15);
    }
    List<String> before = node.read("kept", "a");
    assertThat(before).hasSizeLessThan(20);
    merge("kept");
    restart();
    for (String timeline : List.of("a", "z")) {
      assertThat(node.read("kept", timeline)).isEqualTo(before);
      AppendResult.Appended known = node.append("kept", timeline, "key3", "x".repeat(100));
      assertThat(known.duplicate()).isTrue();
      assertThat(known.sequenceId()).isEqualTo(3);
      assertThat(moveCursor(timeline, 7)).as("it never goes back").isEqualTo(15);
      for (int i = 21; i <= 40; i++) {
        assertThat(node.append("kept", timeline, "key" + i, "x".repeat(100)).sequenceId())
            .isEqualTo(i);
      }
      assertThat(node.read("kept", timeline))
          .hasSizeBetween(9, 12)
          .last()
          .asString()
          .contains("40");
    }
    node.nowMillis.addAndGet(HostFixture.DENSE.getDedupWindowMs() - 1_000);
    assertThat(node.append("kept", "a", "key1", "x".repeat(100)).duplicate())
        .as("for as long as before")
        .isTrue();
    AppendResult expired =
        applied(
            node.route("kept", "a")
                .write(
                    new Command.Append(
                        bytes("a"),
                        bytes("lost"),
                        OptionalLong.empty(),
                        START_MILLIS - 2_000,
                        1,
                        bytes("?"))));
    assertThat(expired).isInstanceOf(AppendResult.DedupWindowExpired.class);
  }

  @Tag("slow")
  @Test
  void keysInReceiptsAreKeptThroughSplitsMergesAndRestarts() throws Exception {
    var _ = applied(node.host.controller().finalizeVersion());
    node.create("receipts", HostFixture.DENSE);
    appendGenerated(0);
    split("receipts", "m");
    appendGenerated(10);
    restart();
    assertGeneratedAreKnown(20);
    merge("receipts");
    appendGenerated(20);
    restart();
    assertGeneratedAreKnown(30);
    try (ReadView view = node.view("receipts", "a");
        RecordCursor records = view.records(RecordTables.DEDUP, null, null)) {
      assertThat(records.next()).as("a key that is in no receipt").isFalse();
    }
  }

  /** One log entry for each of two timelines, with ten keys that go on from a counter. */
  private void appendGenerated(int from) throws Exception {
    for (String timeline : List.of("a", "z")) {
      List<Command> batch = new ArrayList<>();
      for (int n = from; n < from + 10; n++) {
        byte[] key = bytes(generated(timeline, n));
        batch.add(new Command.Append(bytes(timeline), key, OptionalLong.empty(), 0, 1, bytes("x")));
      }
      var _ = applied(((PartitionReplica) node.replica("receipts", timeline)).write(batch, true));
    }
  }

  private void assertGeneratedAreKnown(int count) throws Exception {
    for (String timeline : List.of("a", "z")) {
      for (int n = 0; n < count; n++) {
        AppendResult.Appended known =
            node.append("receipts", timeline, generated(timeline, n), "x");
        assertThat(known.duplicate()).isTrue();
        assertThat(known.sequenceId()).isEqualTo(n + 1);
      }
    }
  }

  private static String generated(String timeline, int n) {
    return "Zm9v_mFy-mF6cXV4-" + Integer.toString(2 * n + (timeline.equals("a") ? 0 : 1), 36);
  }

  private long moveCursor(String timeline, long sequenceId) throws Exception {
    CursorsResult result =
        applied(
            node.route("kept", timeline)
                .write(
                    new Command.CommitCursors(
                        List.of(new CursorMove(bytes(timeline), bytes("phone"), sequenceId)))));
    assertThat(result.results().getFirst()).isInstanceOf(CursorsResult.Stored.class);
    return ((CursorsResult.Stored) result.results().getFirst()).sequenceId();
  }

  /** The merged partition would have that time, and the other one's entries would be too old. */
  @Tag("slow")
  @Test
  void aPartitionWhoseTimeIsAheadIsNotMerged() throws Exception {
    node.create("ahead", HostFixture.DENSE, "m");
    node.append("ahead", "a", "key", "early");
    node.nowMillis.addAndGet(TimeUnit.HOURS.toMillis(2));
    node.append("ahead", "z", "", "when the clock was wrong");
    node.nowMillis.addAndGet(-TimeUnit.HOURS.toMillis(2));
    restart();
    InvalidField problem =
        applied(node.host.controller().mergePartitions(both("ahead"))).outcome().getInvalid();
    assertThat(problem.getField()).isEqualTo("right_partition_id");
    assertThat(problem.getProblem())
        .contains("ahead of the clock")
        .contains("1970-01-01T02:16:40Z");
    node.append("ahead", "a", "", "as before");
    node.append("ahead", "z", "", "as before");
    node.nowMillis.addAndGet(TimeUnit.HOURS.toMillis(2));
    merge("ahead");
    assertThat(node.append("ahead", "a", "key", "early").duplicate()).isTrue();
  }

  /** The catalog has decided, so the partition is made of what there is. */
  @Test
  void theLogMayBeLostBeforeTheMergedPartitionIsMade() throws Exception {
    node.create("lost", MONOTONIC, "m");
    long last = 0;
    for (String timeline : List.of("a", "z")) {
      last = node.append("lost", timeline, "", "flushed").sequenceId();
      var _ = node.replica("lost", timeline).flush().get(30, TimeUnit.SECONDS);
    }
    BeginMerge both = both("lost");
    MergeSteps steps = MergeSteps.plan(node.host, both);
    assertThat(steps.seal(both.getLeftPartitionId())).isEqualTo(CommandResult.Done.INSTANCE);
    assertThat(steps.seal(both.getRightPartitionId())).isEqualTo(CommandResult.Done.INSTANCE);
    steps.end();
    var _ = node.host.localReplicas().partition(0).orElseThrow().flush().get(30, TimeUnit.SECONDS);
    loseLog();

    assertThat(node.read("lost", "a")).hasSize(1);
    assertThat(node.read("lost", "z")).hasSize(1);
    assertThat(node.append("lost", "a", "", "goes on").sequenceId()).isGreaterThan(last);
    assertThat(node.host.catalog().find("lost").orElseThrow().partitions())
        .extracting(PartitionDescriptor::partitionId)
        .containsExactly(steps.id());
  }

  /** A restore knows nothing of the lost logs, and sets its floor by the time alone. */
  @Tag("slow")
  @Test
  void idsAfterLostLogsStayBelowTheFloorOfALaterRestore() throws Exception {
    node.nowMillis.set(1_800_000_000_000L);
    node.create("lost", MONOTONIC);
    long last = node.append("lost", "a", "", "flushed").sequenceId();
    var _ = node.replica("lost", "a").flush().get(30, TimeUnit.SECONDS);
    var _ = node.host.localReplicas().partition(0).orElseThrow().flush().get(30, TimeUnit.SECONDS);
    for (int losses = 0; losses < 2; losses++) {
      last = idAfterLoss(1_000, last);
      assertThat(idAfterRestore(node.nowMillis.get() + 1_000)).isGreaterThan(last);
    }
    // Under a clock that stands still the ids leap, and are still ahead of it at the next loss.
    var _ = idAfterLoss(1_000, idAfterLoss(0, last));
  }

  private long idAfterLoss(long passedMillis, long last) throws Exception {
    node.nowMillis.addAndGet(passedMillis);
    loseLog();
    assertThat(node.append("lost", "a", "", "not flushed").sequenceId()).isGreaterThan(last);
    return node.append("lost", "a", "", "nor this").sequenceId();
  }

  private long idAfterRestore(long nowMillis) throws Exception {
    String name = "restored" + nowMillis;
    node.create(name, MONOTONIC);
    var _ =
        ((PartitionReplica) node.replica(name, "a"))
            .write(List.of(new Command.RaiseIdFloor(nowMillis)), true)
            .get(30, TimeUnit.SECONDS);
    return node.append(name, "a", "", "first").sequenceId();
  }

  private void loseLog() throws Exception {
    stop();
    try (EngineResources resources =
        EngineResources.create(new RealFileSystem(), 64L << 20, 16L << 20, 1)) {
      FlushedOnly.goOn(
          settings, resources, false, node.nowMillis.get(), new IOException("the log is lost"));
    }
    node = new HostFixture(new RealFileSystem(), settings, node.nowMillis.get());
  }

  /** They take no writes, so not their options either; the merged partition has them. */
  @Tag("long")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStoreIsAlteredAndOpenedWhileItsPartitionsAreSealed(boolean isOpened) throws Exception {
    node.create("altered", HostFixture.DENSE, "m");
    BeginMerge both = both("altered");
    MergeSteps steps = MergeSteps.plan(node.host, both);
    assertThat(steps.seal(both.getLeftPartitionId())).isEqualTo(CommandResult.Done.INSTANCE);
    assertThat(steps.seal(both.getRightPartitionId())).isEqualTo(CommandResult.Done.INSTANCE);
    StoreOptions three = HostFixture.DENSE.toBuilder().setRetentionMaxEntries(3).build();
    CompletableFuture<WriteOutcome<Changed>> altering =
        node.host
            .controller()
            .alterStore(HostFixture.alteration("altered", three, "retention_max_entries"));
    await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> node.host.catalog().find("altered").orElseThrow().options().equals(three));
    if (isOpened) {
      restart();
    }
    // Long enough for the merge to count as abandoned.
    await()
        .atMost(Duration.ofSeconds(30))
        .until(
            () -> {
              node.nowMillis.addAndGet(1_000);
              return node.host.catalog().find("altered").orElseThrow().partitions().size() == 1;
            });
    if (!isOpened) {
      assertThat(HostFixture.done(altering).options()).isEqualTo(three);
    }
    await().atMost(Duration.ofSeconds(30)).until(() -> takesWrites("altered"));
    for (int i = 0; i < 9; i++) {
      node.append("altered", "a", "", "x");
    }
    assertThat(node.read("altered", "a")).hasSizeLessThan(9);
  }

  private boolean takesWrites(String store) throws Exception {
    return node.host
            .router()
            .route(node.host.catalog().find(store).orElseThrow(), bytes("a"))
            .isPresent()
        && node.submit(store, "a", "", "x").get(30, TimeUnit.SECONDS)
            instanceof WriteOutcome.Applied;
  }

  private BeginMerge both(String store) {
    List<PartitionDescriptor> both =
        List.copyOf(node.host.catalog().find(store).orElseThrow().partitions());
    return BeginMerge.newBuilder()
        .setLeftPartitionId(both.getFirst().partitionId())
        .setRightPartitionId(both.get(1).partitionId())
        .build();
  }

  private void merge(String store) throws Exception {
    // Not before the partitions are gone of which these were made.
    await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> node.host.catalog().find(store).orElseThrow().formerPartitions().isEmpty());
    BeginMerge both = both(store);
    StoreDescriptor merged = done(node.host.controller().mergePartitions(both));
    assertThat(merged.partitions()).hasSize(1);
    WriteOutcome<?> repeated =
        node.host.controller().mergePartitions(both).get(30, TimeUnit.SECONDS);
    assertThat(repeated).isInstanceOf(WriteOutcome.Applied.class);
  }

  private void split(String store, String point) throws Exception {
    long id = node.host.catalog().find(store).orElseThrow().partitions().getFirst().partitionId();
    StoreDescriptor split =
        done(
            node.host
                .controller()
                .splitPartition(
                    BeginSplit.newBuilder()
                        .setPartitionId(id)
                        .addSplitPoints(ByteString.copyFromUtf8(point))
                        .build()));
    assertThat(split.partitions()).hasSize(2);
  }
}
