package io.tideline.it.restore;

import static io.tideline.it.restore.Places.PATIENCE;
import static io.tideline.it.restore.Places.connect;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.PartitionStatus;
import io.tideline.client.RestorePlan;
import io.tideline.client.RestoreSpec;
import io.tideline.client.SequenceMode;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.ClientFailures;
import io.tideline.it.harness.Seed;
import io.tideline.it.restore.Content.Fact;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes are backed up under load, and other clusters go back to random times of theirs. */
@Tag("slow")
final class PointInTimeTest {

  private static final List<String> STORES = List.of("chat", "inbox");

  /** What the stores held at a time. */
  private record Moment(Instant time, Map<String, List<Fact>> content) {}

  @TempDir private static Path directory;

  private static final List<Moment> MOMENTS = new ArrayList<>();

  @BeforeAll
  static void backUpUnderLoad() throws Exception {
    SplittableRandom random = Seed.random("PointInTimeTest");
    try (TestCluster cluster =
            TestCluster.start(
                directory.resolve("source"),
                3,
                null,
                "backup.target=" + target(),
                "backup.archive=true",
                "backup.archive_interval_ms=1s");
        TidelineClient client = connect(cluster)) {
      var _ = client.stores().create(Chats.store("chat", "m").build());
      var _ =
          client.stores().create(Chats.store("inbox").sequenceMode(SequenceMode.MONOTONIC).build());
      try (Load load = new Load(client, random)) {
        load.awaitChanges(100);
        awaitBackup(client);
        Places.awaitArchived(cluster);
        load.awaitChanges(random.nextInt(20, 100));
        MOMENTS.add(load.moment());
        long first = client.stores().describe("chat").partitions().getFirst().partitionId();
        assertThat(client.admin().splitPartition(first, Identifier.of("f"))).hasSize(2);
        load.awaitChanges(random.nextInt(20, 100));
        MOMENTS.add(load.moment());
        load.awaitChanges(20);
      }
      RestoreSpec last = at(MOMENTS.getLast()).withStore("chat").withNewName("covered");
      await()
          .atMost(PATIENCE)
          .ignoreExceptionsMatching(
              ClientFailures.failoverOr(
                  ErrorCode.BACKUP_FAILED, ErrorCode.OUT_OF_RANGE, ErrorCode.STORE_NOT_FOUND))
          .until(() -> client.restores().plan(last).time().equals(MOMENTS.getLast().time()));
    }
  }

  /** The node may be making the first one of its schedule. */
  private static void awaitBackup(TidelineClient client) {
    await()
        .atMost(PATIENCE)
        .ignoreExceptionsMatching(ClientFailures.failoverOr(ErrorCode.BACKUP_FAILED))
        .until(() -> client.backups().create().stores() == STORES.size());
  }

  @Test
  void oneNodeGetsEverythingWithOneReplica() throws Exception {
    Moment moment = MOMENTS.getFirst();
    try (TestNode node = TestNode.start(directory.resolve("one"));
        TidelineClient client = connect(node)) {
      RestorePlan done = client.restores().restore(at(moment));

      assertThat(done.warnings())
          .hasSize(2)
          .allMatch(warning -> warning.contains("1 replica instead of 3"));
      assertEqual(client, moment);
    }
    try (TestNode node = TestNode.start(directory.resolve("one"));
        TidelineClient client = connect(node)) {
      STORES.forEach(store -> client.stores().awaitIndexes(store, PATIENCE));
      assertEqual(client, moment);
    }
  }

  @Test
  @Tag("long")
  void fiveNodesShareTheReplicasAndEachHasEverything() throws Exception {
    Moment moment = MOMENTS.getLast();
    try (TestCluster cluster = TestCluster.start(directory.resolve("five"), 5);
        TidelineClient client = connect(cluster)) {
      RestorePlan done = client.restores().restore(at(moment));

      assertThat(done.warnings()).isEmpty();
      assertEqual(client, moment);
      List<PartitionStatus> replicas = client.admin().replicas("chat").replicas();
      assertThat(replicas).hasSize(3 * 3);
      assertThat(replicas.stream().map(PartitionStatus::nodeId).distinct()).hasSize(5);

      cluster.stop(0); // The node that has restored.
      assertEqual(client, moment);
      for (String store : STORES) {
        TimelineKey timeline = TimelineKey.of(store, "a0");
        long last = client.head(timeline).lastSequenceId();
        assertThat(client.append(timeline, Message.of("text", "new")).previousSequenceId())
            .isEqualTo(last);
      }
    }
  }

  private static void assertEqual(TidelineClient client, Moment moment) {
    for (String store : STORES) {
      assertThat(moment.content().get(store))
          .extracting(Fact::kind)
          .contains("entry", "cursor", "meta", "hit", "meta hit");
      assertThat(Content.of(client, store))
          .as(store)
          .containsExactlyInAnyOrderElementsOf(moment.content().get(store));
    }
  }

  private static RestoreSpec at(Moment moment) {
    return RestoreSpec.from(target()).withTime(moment.time());
  }

  private static String target() {
    return directory.resolve("backups").toString();
  }

  /** Writers that pause only while a moment is recorded. */
  private static final class Load implements AutoCloseable {

    /** Ends the writers also if the test hangs. */
    private static final int CHANGES_MAX = 20_000;

    private final TidelineClient client;
    private final ReadWriteLock pause = new ReentrantReadWriteLock(true);
    private final AtomicInteger changes = new AtomicInteger();
    private final AtomicBoolean isOver = new AtomicBoolean();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final List<Future<?>> writers = new ArrayList<>();

    Load(TidelineClient client, SplittableRandom random) {
      this.client = client;
      for (int i = 0; i < 4; i++) {
        List<String> own = List.of("a" + i / 2, "h" + i / 2, "t" + i / 2);
        Chats chats = new Chats(client, STORES.get(i % 2), own, random.split());
        writers.add(threads.submit(() -> write(chats)));
      }
    }

    private void write(Chats chats) {
      while (!isOver.get() && changes.get() < CHANGES_MAX) {
        pause.readLock().lock();
        try {
          chats.change();
          changes.incrementAndGet();
        } finally {
          pause.readLock().unlock();
        }
      }
    }

    void awaitChanges(int moreChanges) {
      int wanted = changes.get() + moreChanges;
      await()
          .atMost(PATIENCE)
          .until(() -> changes.get() >= wanted || writers.stream().anyMatch(Future::isDone));
    }

    Moment moment() {
      pause.writeLock().lock();
      try {
        return new Moment(
            Places.mark(),
            Map.of("chat", Content.of(client, "chat"), "inbox", Content.of(client, "inbox")));
      } finally {
        pause.writeLock().unlock();
      }
    }

    @Override
    public void close() {
      isOver.set(true);
      threads.close();
      assertThat(writers).allSatisfy(Future::get);
    }
  }
}
