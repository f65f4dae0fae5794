package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.ReadView;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.DelegatingFileSystem;
import io.tideline.lsm.testing.FaultFileSystem;
import io.tideline.lsm.testing.FaultRule;
import io.tideline.lsm.testing.FaultRule.Fault;
import io.tideline.lsm.testing.FaultRule.Operation;
import io.tideline.server.replica.PartitionStatus;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.Replica;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three nodes in one process; one is away for longer than the log reaches back, or comes back
 * without its disk, and copies the others' tables.
 */
class SnapshotInstallTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  /** A stall of the machine makes an election, which rightly refuses a read that waits. */
  private static final int READ_ATTEMPTS = 4;

  @TempDir Path directory;
  private final FaultFileSystem disk = new FaultFileSystem(new RealFileSystem(), 1);
  private final AtomicInteger copies = new AtomicInteger();

  /** Runs in the middle of each copy of the chat's partition. */
  private volatile Runnable duringCopy = () -> {};

  /** Runs each time the chat's partition is about to take up a copy. */
  private volatile Runnable beforeInstall = () -> {};

  private ChatNodes nodes;

  @BeforeEach
  void start() throws Exception {
    nodes = new ChatNodes(directory, new CopyWatcher());
  }

  /** A copy has one manifest. */
  private final class CopyWatcher extends DelegatingFileSystem {

    @Override
    protected FileSystem delegate() {
      return disk;
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
      if (to.toString().matches(".*/partitions/[1-9][0-9]*/MANIFEST")) {
        beforeInstall.run();
      }
      disk.rename(from, to);
      if (to.toString().matches(".*/transfer/in/[1-9][0-9]*/MANIFEST")) {
        copies.incrementAndGet();
        duringCopy.run();
      }
    }
  }

  @AfterEach
  void stop() {
    nodes.close();
  }

  private void stopForLongerThanTheLogReachesBack() throws Exception {
    nodes.write(0, 5);
    nodes.cluster.stop(2);
    nodes.write(0, 40);
    nodes.cutLogs(0, 1);
  }

  @Tag("long")
  @Test
  void aMemberAwayForLongerThanTheLogReachesBackCopiesTheTables() throws Exception {
    stopForLongerThanTheLogReachesBack();
    nodes.cluster.start(2);
    nodes.awaitSamePosition();
    assertThat(nodes.cluster.host(2).transfers().receivedBytes()).isPositive();
    assertThat(nodes.ids(2)).isEqualTo(nodes.written());
    nodes.sameContent();
  }

  @Tag("long")
  @Test
  void aMemberThatWasAwayWhileTheOthersFlushedGoesOnWithTheLog() throws Exception {
    nodes.write(0, 5);
    nodes.cluster.stop(2);
    for (int flushes = 0; flushes < 4; flushes++) {
      nodes.write(0, 3);
      nodes.flush(0, 1);
    }
    nodes.cluster.start(2);
    nodes.awaitSamePosition();
    assertThat(nodes.cluster.host(2).transfers().receivedBytes()).isZero();
    nodes.sameContent();
  }

  /** As of a large partition, whose copy takes longer than from one flush to the next. */
  @Tag("long")
  @Test
  void aCopyDuringWhichTheOthersFlushIsGoneOnFrom() throws Exception {
    stopForLongerThanTheLogReachesBack();
    duringCopy =
        () -> {
          if (copies.get() <= 3) {
            nodes.write(0, 3);
            nodes.flush(0, 1);
            nodes.write(0, 3);
            nodes.flush(0, 1);
          }
        };
    nodes.cluster.start(2);
    nodes.awaitSamePosition();
    assertThat(copies).hasValue(1);
    nodes.sameContent();
  }

  /** JRaft itself tells readers of entries alone, and none comes after the copy. */
  @Tag("long")
  @Test
  void aReadThatWaitsForACopyIsAnsweredWhenThatIsThere() throws Exception {
    boolean isAnswered = false;
    for (int attempt = 0; attempt < READ_ATTEMPTS && !isAnswered; attempt++) {
      isAnswered = isReadAnsweredAfterCopy();
    }
    assertThat(isAnswered).isTrue();
  }

  private boolean isReadAnsweredAfterCopy() throws Exception {
    stopForLongerThanTheLogReachesBack();
    int copiesBefore = copies.get();
    CountDownLatch asked = new CountDownLatch(1);
    duringCopy = () -> awaitQuietly(asked);
    CompletableFuture<ReadOutcome> read;
    try {
      nodes.cluster.start(2);
      await().atMost(LONG).until(() -> copies.get() > copiesBefore);
      read = nodes.partition(2).read();
      for (int others = 0; others < 20; others++) {
        isServed(nodes.partition(1).read()); // It has its index when later ones have theirs.
      }
      assertThat(read.isDone() && isServed(read)).as("served without the copy").isFalse();
    } finally {
      asked.countDown(); // Else the node would never stop.
    }
    return isServed(read);
  }

  private static boolean isServed(CompletableFuture<ReadOutcome> read) throws Exception {
    if (read.get(30, TimeUnit.SECONDS) instanceof ReadOutcome.Ready(ReadView view)) {
      view.close();
      return true;
    }
    return false;
  }

  /** JRaft waits for a copy that is being taken up, and for ever if that ends by an exception. */
  @Tag("long")
  @Test
  void aNodeStopsWhileItTakesUpACopy() throws Exception {
    stopForLongerThanTheLogReachesBack();
    CountDownLatch installing = new CountDownLatch(1);
    CountDownLatch stopping = new CountDownLatch(1);
    beforeInstall =
        () -> {
          if (copies.get() > 0) {
            installing.countDown();
            awaitQuietly(stopping);
          }
        };
    Thread stop = Thread.ofVirtual().unstarted(() -> nodes.cluster.stop(2));
    try {
      nodes.cluster.start(2);
      Replica replica = nodes.replica(2);
      assertThat(installing.await(LONG.toSeconds(), TimeUnit.SECONDS)).isTrue();
      stop.start();
      await().atMost(LONG).until(() -> replica.status().role() == PartitionStatus.Role.STOPPED);
    } finally {
      stopping.countDown();
    }
    assertThat(stop.join(LONG)).isTrue();
    nodes.cluster.start(2);
    nodes.awaitSamePosition();
    nodes.sameContent();
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** While files arrive, while they are linked in, and when the engine is opened on them. */
  @Tag("long")
  @Test
  void anErrorOfTheDiskEndsOnlyTheAttempt() throws Exception {
    stopForLongerThanTheLogReachesBack();
    Path partitions = nodes.cluster.data(2).resolve("partitions");
    Path engine = partitions.resolve(Long.toString(nodes.partitionId));
    Path manifest = engine.resolve("MANIFEST");
    AtomicInteger installs = new AtomicInteger();
    disk.arm(once(Operation.FORCE, path -> path.startsWith(partitions.resolve("transfer/in"))));
    disk.arm(once(Operation.LINK, path -> path.startsWith(engine)));
    disk.arm(
        once(Operation.RENAME, path -> path.equals(manifest) && installs.incrementAndGet() == 1));
    disk.arm(once(Operation.LIST, path -> path.equals(engine) && installs.get() == 2));
    nodes.cluster.start(2);
    nodes.awaitSamePosition();
    assertThat(disk.faultsFired()).isEqualTo(4);
    assertThat(nodes.cluster.fatal).isEmpty();
    nodes.sameContent();
  }

  private static FaultRule once(Operation operation, Predicate<Path> paths) {
    return new FaultRule(Fault.IO_ERROR, Set.of(operation), paths, 1, 1);
  }

  @Tag("long")
  @Test
  void aMemberWithAnEmptyDiskGetsEverythingBackWhileTheOthersWriteFlushAndCompact()
      throws Exception {
    nodes.write(0, 40);
    nodes.cutLogs(0, 1, 2);
    nodes.cluster.stop(2);
    nodes.wipe(2);
    nodes.write(0, 10);
    Thread writer =
        Thread.ofVirtual()
            .start(
                () -> {
                  try {
                    for (int i = 0; i < 10; i++) {
                      nodes.write(0, 3);
                      nodes.replica(0).flush().get(30, TimeUnit.SECONDS);
                      nodes.replica(1).flush().get(30, TimeUnit.SECONDS);
                    }
                  } catch (Exception e) {
                    nodes.cluster.fatal.add(e);
                  }
                });
    nodes.cluster.start(2);
    assertThat(writer.join(LONG)).isTrue();
    // Until the member is renewed, the group writes to its log and may refuse a read.
    await().atMost(LONG).until(() -> nodes.cluster.host(2).catalog().image().changing().isEmpty());
    nodes.awaitSamePosition();
    assertThat(nodes.cluster.host(2).transfers().receivedBytes()).isPositive();
    assertThat(nodes.ids(2)).isEqualTo(nodes.written());
    nodes.sameContent();
  }
}
