package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.GetNodeStatusRequest;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.SyncResponse;
import io.tideline.proto.v1.SyncResult;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TailResponse;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.server.Transient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Damage that comes while a node runs: one read meets it, then everybody can see it. */
@Tag("slow")
final class TableDamageTest {

  /** So many rows of so many letters make several blocks, of which a start reads one. */
  private static final int ROWS = 20;

  private static final int ROW_LETTERS = 8 << 10;

  @TempDir private Path directory;

  private final Random random = new Random(7);

  private final ListAppender<ILoggingEvent> told = new ListAppender<>();

  private final Logger log =
      (Logger) LoggerFactory.getLogger("io.tideline.server.partition.DamageLog");

  @BeforeEach
  void listen() {
    told.start();
    log.addAppender(told);
  }

  @AfterEach
  void listenNoMore() {
    log.detachAppender(told);
  }

  @Test
  void aReadThatMeetsDamageMakesItKnown() throws Exception {
    Path data = directory.resolve("data");
    long damagedId;
    try (TestNode node = TestNode.start(data)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE, "m");
      append(node, "a");
      for (int i = 0; i < ROWS; i++) {
        append(node, "z");
      }
      var unused = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
      damagedId = node.partitions("im").get(1).getPartition().getPartitionId();
    }

    Path table = table(data.resolve("partitions").resolve(Long.toString(damagedId)));
    try (TestNode node = TestNode.start(data)) {
      assertThat(node.partitions("im")).allMatch(status -> status.getDamagedTableCount() == 0);
      assertThat(node.metrics())
          .contains("tideline_engine_tables_damaged 0.0")
          .contains("tideline_partitions_damaged 0.0");
      flipMiddle(table);

      StatusRuntimeException read =
          catchThrowableOfType(StatusRuntimeException.class, () -> node.scanned("im", "z"));
      ErrorDetail detail = StatusProto.fromThrowable(read).getDetails(0).unpack(ErrorDetail.class);
      assertThat(detail.getReason()).isEqualTo(ErrorReason.ERROR_REASON_CORRUPTION);
      assertThat(detail.getValue()).contains(table.getFileName().toString());

      await()
          .atMost(Duration.ofSeconds(30))
          .untilAsserted(
              () -> assertThat(node.partitions("im").get(1).getDamagedTableCount()).isEqualTo(1));
      PartitionStatus damaged = node.partitions("im").get(1);
      assertThat(damaged.getRole()).isEqualTo("LEADER");
      assertThat(damaged.getDamage(0).getFile()).isEqualTo(table.toString());
      assertThat(damaged.getDamage(0).getProblem()).contains("expected").contains("found");
      assertThat(damaged.getDamage(0).getFirstKey()).startsWith("timeline");
      assertThat(damaged.getScrub().getFilesVerified()).isPositive();
      assertThat(node.partitions("im").get(0).getDamagedTableCount()).isZero();
      assertThat(
              node.admin()
                  .getNodeStatus(GetNodeStatusRequest.getDefaultInstance())
                  .getDamagedTableCount())
          .isEqualTo(1);
      assertThat(node.metrics())
          .contains("tideline_engine_tables_damaged 1.0")
          .contains("tideline_partitions_damaged 1.0");
      assertThat(table.resolveSibling("quarantine").resolve(table.getFileName())).exists();

      var split =
          SplitPartitionRequest.newBuilder()
              .setPartitionId(damagedId)
              .setSplitPoint(TestNode.timeline("x"));
      assertThatThrownBy(() -> node.admin().splitPartition(split.build()))
          .as("its parts would have to open the files anew")
          .hasMessageContaining("cannot be split while its only copy is damaged");

      SyncRequest.Builder both = SyncRequest.newBuilder().setStore("im");
      both.addPositionsBuilder().setTimeline(TestNode.timeline("z"));
      both.addPositionsBuilder().setTimeline(TestNode.timeline("a"));
      SyncResponse synced = node.timelines().sync(both.build());
      assertThat(synced.getResults(0).getError().getDetail().getReason())
          .isEqualTo(ErrorReason.ERROR_REASON_CORRUPTION);
      assertThat(synced.getResults(1).getEntriesCount()).isEqualTo(1);
      SyncResponse alone = node.timelines().sync(both.clone().removePositions(1).build());
      assertThat(alone.getResultsList()).containsExactly(synced.getResults(0));
      assertThat(node.scanned("im", "a")).isEqualTo(1);
      Iterator<TailResponse> tail =
          node.timelines()
              .tail(
                  TailRequest.newBuilder()
                      .setStore("im")
                      .addAllPositions(both.getPositionsList())
                      .build());
      SyncResult tailed = tail.next().getEntries();
      while (!tailed.hasError()) {
        tailed = tail.next().getEntries();
      }
      assertThat(tailed.getTimeline()).isEqualTo(TestNode.timeline("z"));
      assertThat(tailed.getError().getDetail().getReason())
          .isEqualTo(ErrorReason.ERROR_REASON_CORRUPTION);
      append(node, "a");
      while (tailed.getEntriesCount() == 0 || tailed.getEntries(0).getSequenceId() != 2) {
        tailed = tail.next().getEntries();
      }
      assertThat(tailed.getTimeline()).as("it goes on").isEqualTo(TestNode.timeline("a"));
      assertThat(node.scanned("im", "a")).isEqualTo(2);
      await().atMost(Duration.ofSeconds(30)).until(() -> !told.list.isEmpty());
    }
    // Closed: nothing is told any more.
    assertThat(told.list)
        .singleElement()
        .satisfies(
            event -> {
              assertThat(event.getLevel()).isEqualTo(Level.ERROR);
              assertThat(event.getFormattedMessage())
                  .contains("partition " + damagedId, table.toString(), "tideline inspect --data")
                  .contains("restore from a backup", "before you stop")
                  .doesNotContain("no backups");
            });
  }

  /** There is no other copy, and what is in the log has to be applied. */
  @Test
  void aWriteThatNeedsWhatIsDamagedCostsNothingElse() throws Exception {
    Path data = directory.resolve("data");
    try (TestNode node = TestNode.start(data)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      for (int i = 0; i < ROWS; i++) {
        append(node, i < ROWS / 2 ? "a" : "m");
      }
      append(node, "z");
      var unused = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
    }

    // What the last id of "m" is stands beside its first row.
    long firstRow = ROWS / 2 * ROW_LETTERS + ROW_LETTERS / 2;
    try (TestNode node = TestNode.start(data)) {
      long id = node.partitions("im").getFirst().getPartition().getPartitionId();
      flip(table(data.resolve("partitions").resolve(Long.toString(id))), firstRow);
      for (int i = 0; i < 3; i++) {
        awaitRefusedAsDamaged(() -> append(node, "m"));
        append(node, "z");
      }
      assertThat(node.scanned("im", "z")).isEqualTo(4);
    }
    try (TestNode node = TestNode.start(data)) {
      assertThat(node.scanned("im", "z")).isEqualTo(4);
      awaitRefusedAsDamaged(() -> append(node, "m"));
      append(node, "z");
    }
  }

  /** A new member cannot get its files, so there still is no other copy. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("long")
  void anAttemptToCopyWhatIsDamagedCostsNothingElse(boolean isKnownBefore) throws Exception {
    Logger moves = (Logger) LoggerFactory.getLogger("io.tideline.server.controller.ReplicaMoves");
    moves.addAppender(told);
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      TestNode node = cluster.node(0);
      node.createStore("im", StoreOptions.newBuilder().setReplicas(1).build());
      for (int i = 0; i < ROWS; i++) {
        append(node, i < ROWS / 2 ? "a" : "m");
      }
      int holder =
          IntStream.range(0, 3)
              .filter(i -> !cluster.node(i).partitions("im").isEmpty())
              .findFirst()
              .orElseThrow();
      // Twice, so that the log is cut and the new member needs the files.
      for (int i = 0; i < 2; i++) {
        var _ =
            cluster
                .node(holder)
                .admin()
                .flushPartitions(FlushPartitionsRequest.getDefaultInstance());
        append(node, "z");
      }
      cluster.stop(holder);
      cluster.start(holder);
      TestNode only = cluster.node(holder);
      long id = only.partitions("im").getFirst().getPartition().getPartitionId();
      flip(
          tables(directory.resolve("n" + (holder + 1)).resolve("partitions").resolve(id + ""))
              .getFirst(),
          ROWS / 2 * ROW_LETTERS + ROW_LETTERS / 2);
      if (isKnownBefore) {
        awaitRefusedAsDamaged(() -> only.scanned("im", "m"));
        await().atMost(Duration.ofSeconds(30)).until(() -> has(told, "DAMAGED"));
      }
      var _ =
          only.stores()
              .alterStore(
                  AlterStoreRequest.newBuilder()
                      .setName("im")
                      .setOptions(StoreOptions.newBuilder().setReplicas(3))
                      .addUpdateFields("replicas")
                      .build());
      String awaited = isKnownBefore ? "is damaged: its move" : "DAMAGED";
      await().atMost(Duration.ofSeconds(30)).until(() -> has(told, awaited));

      awaitRefusedAsDamaged(() -> append(only, "m"));
      append(only, "z");
      assertThat(only.scanned("im", "z")).isEqualTo(3);
      assertThat(has(told, "before you stop")).isTrue();
    } finally {
      moves.detachAppender(told);
    }
  }

  @Test
  void whatIsDamagedCanBeTrimmedAway() throws Exception {
    Path data = directory.resolve("data");
    try (TestNode node = TestNode.start(data)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      for (int i = 0; i < ROWS; i++) {
        append(node, "a");
      }
      var unused = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
    }
    try (TestNode node = TestNode.start(data)) {
      long id = node.partitions("im").getFirst().getPartition().getPartitionId();
      flipMiddle(table(data.resolve("partitions").resolve(Long.toString(id))));
      assertThat(refusal(() -> node.scanned("im", "a")))
          .isEqualTo(ErrorReason.ERROR_REASON_CORRUPTION);
      for (int through = 1; through <= ROWS; through++) {
        assertThat(trim(node, "a", through)).isEqualTo(through + 1);
      }
      append(node, "a");
      assertThat(node.scanned("im", "a")).isEqualTo(1);
    }
  }

  /**
   * Of three copies two are damaged, and the one that has everything is the first to go. It was
   * away when the others wanted to be repaired, so they try again only later.
   */
  @Test
  @Tag("long")
  void noGoodCopyGoesWhileOthersAreDamaged() throws Exception {
    ListAppender<ILoggingEvent> repairs = new ListAppender<>();
    Logger parent = (Logger) LoggerFactory.getLogger("io.tideline.server.partition");
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      TestNode first = cluster.node(0);
      first.createStore(
          "im",
          StoreOptions.newBuilder()
              .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
              .setReplicas(3)
              .build());
      for (int i = 0; i < ROWS; i++) {
        append(first, "a");
      }
      long id = first.partitions("im").getFirst().getPartition().getPartitionId();
      for (TestNode node : cluster.nodes()) {
        await().atMost(Duration.ofSeconds(30)).until(() -> node.scanned("im", "a") == ROWS);
        var _ = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
      }
      cluster.stop(2);
      repairs.start();
      parent.addAppender(repairs);
      for (String node : List.of("n1", "n2")) {
        flipMiddle(table(directory.resolve(node).resolve("partitions").resolve(id + "")));
      }
      for (TestNode node : cluster.nodes()) {
        awaitRefusedAsDamaged(() -> node.scanned("im", "a"));
      }
      for (String failed : List.of("needs another leader", "is not repaired yet")) {
        await().atMost(Duration.ofSeconds(30)).until(() -> has(repairs, failed));
      }
      cluster.start(2);
      var _ =
          first
              .stores()
              .alterStore(
                  AlterStoreRequest.newBuilder()
                      .setName("im")
                      .setOptions(StoreOptions.newBuilder().setReplicas(1))
                      .addUpdateFields("replicas")
                      .build());
      // The node that returns may make the catalog elect a leader, and no store is described then.
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptionsMatching(Transient.FAILOVER)
          .until(() -> copies(first) == 1);
      await()
          .atMost(Duration.ofSeconds(30))
          .ignoreExceptionsMatching(
              Transient.REOPENING.or(Transient.reasons(ErrorReason.ERROR_REASON_CORRUPTION)))
          .until(() -> first.scanned("im", "a") == ROWS);
    } finally {
      parent.detachAppender(repairs);
    }
  }

  private static boolean has(ListAppender<ILoggingEvent> events, String text) {
    return List.copyOf(events.list).stream().anyMatch(e -> e.getFormattedMessage().contains(text));
  }

  private static int copies(TestNode asked) {
    return asked
        .stores()
        .describeStore(DescribeStoreRequest.newBuilder().setName("im").build())
        .getPartitions(0)
        .getReplicasCount();
  }

  /** Returns the first id that is retained. */
  private static long trim(TestNode node, String conversation, long through) {
    return node.timelines()
        .trim(
            TrimRequest.newBuilder()
                .setStore("im")
                .setTimeline(TestNode.timeline(conversation))
                .setThroughSequenceId(through)
                .build())
        .getFirstRetainedSequenceId();
  }

  /** Who comes first is told to try again. */
  private static void awaitRefusedAsDamaged(Runnable call) {
    await()
        .atMost(Duration.ofSeconds(30))
        .until(
            () -> refusal(call),
            reason -> {
              assertThat(reason)
                  .isIn(
                      ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE,
                      ErrorReason.ERROR_REASON_CORRUPTION);
              return reason == ErrorReason.ERROR_REASON_CORRUPTION;
            });
  }

  private static ErrorReason refusal(Runnable call) throws IOException {
    StatusRuntimeException refused = catchThrowableOfType(StatusRuntimeException.class, call::run);
    assertThat(refused).as("refused").isNotNull();
    return StatusProto.fromThrowable(refused).getDetails(0).unpack(ErrorDetail.class).getReason();
  }

  /** Rows are by far the most of it. */
  private static void flipMiddle(Path table) throws IOException {
    flip(table, Files.size(table) / 2);
  }

  /** In place, under the open file. */
  private static void flip(Path table, long offset) throws IOException {
    try (FileChannel file =
        FileChannel.open(table, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer one = ByteBuffer.allocate(1);
      file.read(one, offset);
      one.put(0, (byte) (one.get(0) ^ 1)).rewind();
      file.write(one, offset);
    }
  }

  private static Path table(Path partition) throws IOException {
    List<Path> tables = tables(partition);
    assertThat(tables).hasSize(1);
    return tables.getFirst();
  }

  /** The oldest first. */
  private static List<Path> tables(Path partition) throws IOException {
    try (Stream<Path> files = Files.list(partition)) {
      return files.filter(file -> file.toString().endsWith(".sst")).sorted().toList();
    }
  }

  private void append(TestNode node, String conversation) {
    assertThat(node.append("im", conversation, letters())).isPositive();
  }

  private String letters() {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < ROW_LETTERS; i++) {
      text.append((char) ('a' + random.nextInt(26)));
    }
    return text.toString();
  }
}
