package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.UnsupportedFormatException;
import io.tideline.lsm.fs.FileSystem.Mode;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.lsm.testing.CrashFileSystem;
import io.tideline.lsm.testing.FaultFileSystem;
import io.tideline.lsm.testing.FaultRule;
import io.tideline.lsm.testing.FaultRule.Fault;
import io.tideline.lsm.testing.FaultRule.Operation;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.TrimResult;
import io.tideline.server.partition.PartitionFailure;
import io.tideline.server.replica.ChangeListener;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Damage that is not seen when a partition is opened but when the log is applied to it again. */
@Tag("slow")
final class ReplicaDamageTest {

  private static final Path DIRECTORY = Path.of("/data");

  @Test
  void damageMetWhileTheLogIsAppliedAgainIsOfOnePartition() throws Exception {
    CrashFileSystem disk = new CrashFileSystem(CrashFileSystem.Order.ORDERED);
    disk.createDirectories(DIRECTORY);
    disk.syncDirectory(Path.of("/"));
    HostSettings settings = HostFixture.settings(DIRECTORY);
    CrashFileSystem crashed;
    long damagedId;
    try (HostFixture node = new HostFixture(disk, settings, 1_000_000)) {
      node.create("chat", HostFixture.DENSE, "m");
      for (String timeline : new String[] {"a", "z"}) {
        node.append("chat", timeline, "", "flushed");
        node.replica("chat", timeline).flush().get();
        node.append("chat", timeline, "", "in the log");
      }
      damagedId = node.route("chat", "z").partitionId();
      crashed = disk.crashClone(1, 0);
    }
    Path partition = DIRECTORY.resolve("partitions").resolve(Long.toString(damagedId));
    String table =
        crashed.list(partition).stream().filter(n -> n.endsWith(".sst")).findFirst().orElseThrow();
    damageWhatOpeningDoesNotRead(crashed, partition, table, settings);

    try (HostFixture node = new HostFixture(crashed, settings, 2_000_000)) {
      PartitionFailure failure = node.host.localReplicas().failure(damagedId).orElseThrow();
      assertThat(failure.place()).contains(table);
      assertThat(failure.message()).contains("tideline inspect");
      assertThat(node.host.localReplicas().partition(damagedId)).isEmpty();
      assertThat(node.append("chat", "a", "", "later").sequenceId()).isEqualTo(3);
      assertThat(node.fatal).isEmpty();
    }
  }

  /** Neither opening a partition nor applying an entry can do without its tables. */
  @Test
  void aDiskThatDoesNotAnswerNowAndThenOnlyDelays() throws Exception {
    HostSettings settings = HostFixture.settings(DIRECTORY);
    FaultFileSystem disk = flushedTimelines(settings);
    disk.arm(unreadable("", 3));
    try (HostFixture node = new HostFixture(disk, settings, 2_000_000)) {
      disk.arm(unreadable("", 3));
      assertThat(node.append("chat", "z1", "", "2").sequenceId()).isEqualTo(2);
      var trim = node.route("chat", "a1").write(new Command.Trim(HostFixture.bytes("a1"), 1));
      assertThat(HostFixture.applied(trim)).isEqualTo(new TrimResult.Done(2));
      assertThat(disk.faultsFired()).isEqualTo(6);
      assertThat(node.fatal).isEmpty();
    }
  }

  @Test
  @Tag("long")
  void anErasureWaitsForADiskThatDoesNotAnswerForAWhile() throws Exception {
    HostSettings settings = HostFixture.settings(DIRECTORY);
    FaultFileSystem disk = flushedTimelines(settings);
    try (HostFixture node = new HostFixture(disk, settings, 2_000_000)) {
      var partition = node.host.catalog().find("chat").orElseThrow().partitions().getLast();
      Thread apply = applyThread(node, "zz");
      disk.arm(new FaultRule(Fault.IO_ERROR, Set.of(Operation.READ), _ -> isExcising(apply), 1, 9));
      Command erase = new Command.Erase(1, new byte[16], List.of(HostFixture.bytes("z1")));

      assertThat(node.host.router().routed(partition).execute(erase).get(120, TimeUnit.SECONDS))
          .isInstanceOf(WriteOutcome.Applied.class);

      assertThat(disk.faultsFired()).isEqualTo(9);
      assertThat(node.read("chat", "z1")).isEmpty();
      assertThat(node.read("chat", "z0")).hasSize(1);
    }
  }

  /** Whether this read finds the keys to erase. Apply may hand it to a reader thread. */
  private static boolean isExcising(Thread apply) {
    Thread reader = Thread.currentThread();
    return (reader.equals(apply) || reader.getName().startsWith("tideline-read-"))
        && Stream.of(apply.getStackTrace())
            .anyMatch(frame -> frame.getClassName().endsWith(".Excision"));
  }

  private static Thread applyThread(HostFixture node, String newTimeline) throws Exception {
    long wanted = node.route("chat", newTimeline).partitionId();
    CompletableFuture<Thread> thread = new CompletableFuture<>();
    node.host.addListener(
        new ChangeListener() {
          @Override
          public void applied(long partitionId, List<Command> commands) {
            if (partitionId == wanted) {
              thread.complete(Thread.currentThread());
            }
          }

          @Override
          public void replaced(long partitionId) {}

          @Override
          public void split(long partitionId, List<Long> successors) {}
        });
    node.append("chat", newTimeline, "", "1");
    return thread.get(60, TimeUnit.SECONDS);
  }

  @Tag("long") // It is waited for.
  @Test
  void aSectorThatStaysUnreadableIsOfOnePartition() throws Exception {
    HostSettings settings = HostFixture.settings(DIRECTORY);
    FaultFileSystem disk = flushedTimelines(settings);
    try (HostFixture node = new HostFixture(disk, settings, 2_000_000)) {
      String damaged = "partitions/" + node.route("chat", "z1").partitionId();
      disk.arm(unreadable(damaged, Long.MAX_VALUE));
      assertThat(node.submit("chat", "z1", "", "2").get(60, TimeUnit.SECONDS))
          .isInstanceOf(WriteOutcome.Refused.class);
      await()
          .atMost(Duration.ofSeconds(60)) // Until the file is known to be damaged.
          .until(
              () -> HostFixture.refusal(node.submit("chat", "z1", "", "3")).reason(),
              Refusal.Reason.DAMAGED::equals);
      Command erase = new Command.Erase(1, new byte[16], List.of(HostFixture.bytes("z0")));
      assertThat(
              HostFixture.refusal(
                      node.host
                          .router()
                          .routed(
                              node.host.catalog().find("chat").orElseThrow().partitions().getLast())
                          .execute(erase))
                  .reason())
          .isEqualTo(Refusal.Reason.DAMAGED);
      assertThat(node.append("chat", "z", "", "new").sequenceId()).isEqualTo(1);
      assertThat(node.append("chat", "a1", "", "2").sequenceId()).isEqualTo(2);
      assertThat(node.fatal).isEmpty();
    }
    try (HostFixture node = new HostFixture(disk, settings, 3_000_000)) {
      assertThat(node.host.localReplicas().failures()).hasSize(1);
      assertThat(node.append("chat", "a1", "", "3").sequenceId()).isEqualTo(3);
      disk.disarm();
      awaitAppended(node, "z1");
      assertThat(node.host.localReplicas().failures()).isEmpty();
    }
  }

  /** As of want of memory at that moment: what stopped it is over when it is opened again. */
  @Test
  void aReplicaThatCouldNotApplyAnEntryIsOpenedAgain() throws Exception {
    HostSettings settings = HostFixture.settings(DIRECTORY);
    FaultFileSystem disk = flushedTimelines(settings);
    try (HostFixture node = new HostFixture(disk, settings, 2_000_000)) {
      disk.arm(FaultRule.always(Fault.IO_ERROR, Set.of(Operation.READ), ReplicaDamageTest::fail));
      assertThat(node.submit("chat", "z1", "", "2").get(60, TimeUnit.SECONDS))
          .isInstanceOf(WriteOutcome.Unknown.class);
      disk.disarm();

      awaitAppended(node, "z1");
      assertThat(node.read("chat", "z1")).as("the entry is in the log").hasSize(3);
      assertThat(node.fatal).isEmpty();
    }
  }

  private static boolean fail(Path file) {
    if (file.toString().endsWith(".sst")) {
      throw new IllegalStateException("a defect that is met once");
    }
    return false;
  }

  private static void awaitAppended(HostFixture node, String timeline) {
    String key = UUID.randomUUID().toString();
    await()
        .atMost(Duration.ofSeconds(60))
        .ignoreException(NoSuchElementException.class) // While it is opened there is no partition.
        .until(
            () ->
                node.submit("chat", timeline, key, "later").get(60, TimeUnit.SECONDS)
                    instanceof WriteOutcome.Applied);
  }

  private static FaultFileSystem flushedTimelines(HostSettings settings) throws Exception {
    CrashFileSystem disk = new CrashFileSystem(CrashFileSystem.Order.ORDERED);
    disk.createDirectories(DIRECTORY);
    try (HostFixture node = new HostFixture(disk, settings, 1_000_000)) {
      node.create("chat", HostFixture.DENSE, "m");
      for (String timeline : new String[] {"a", "z"}) {
        for (int i = 0; i < 3; i++) { // Each in a block of its own: opening reads but the last.
          node.append("chat", timeline + i, "", "v".repeat(20_000));
        }
        node.replica("chat", timeline).flush().get();
      }
    }
    return new FaultFileSystem(disk, 1);
  }

  private static FaultRule unreadable(String directory, long reads) {
    return new FaultRule(
        Fault.IO_ERROR,
        Set.of(Operation.READ),
        path -> path.toString().contains(directory) && path.toString().endsWith(".sst"),
        1,
        reads);
  }

  /** Flips a byte with which the engine still opens, but cannot tell the head of "z". */
  private static void damageWhatOpeningDoesNotRead(
      CrashFileSystem disk, Path partition, String table, HostSettings settings)
      throws IOException {
    try (StorageFile file = disk.open(partition.resolve(table), Mode.READ_WRITE)) {
      for (long offset = 0; offset < file.size(); offset++) {
        flip(file, offset);
        if (isMetByReadsAlone(disk, partition, settings)) {
          return;
        }
        flip(file, offset);
      }
    }
    throw new AssertionError("no byte of " + table + " is read but not at the opening");
  }

  private static void flip(StorageFile file, long offset) throws IOException {
    ByteBuffer one = ByteBuffer.allocate(1);
    file.read(one, offset);
    one.put(0, (byte) (one.get(0) ^ 1)).rewind();
    file.write(one, offset);
  }

  private static boolean isMetByReadsAlone(
      CrashFileSystem disk, Path partition, HostSettings settings) throws IOException {
    try (EngineResources resources = EngineResources.create(disk, 4 << 20, 1 << 20, 1)) {
      Engine engine;
      try {
        engine = Engine.open(partition, settings.engineOptions(), resources);
      } catch (CorruptionException | UnsupportedFormatException e) {
        return false;
      }
      try (engine;
          ReadView view = engine.view()) {
        var unused = view.head(HostFixture.bytes("z"));
        return false;
      } catch (CorruptionException e) {
        return true;
      }
    }
  }
}
