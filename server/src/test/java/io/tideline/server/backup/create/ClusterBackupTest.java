package io.tideline.server.backup.create;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_BACKUP_FAILED;
import static io.tideline.proto.v1.SequenceMode.SEQUENCE_MODE_DENSE;
import static io.tideline.server.backup.create.TestBackups.begin;
import static io.tideline.server.backup.create.TestBackups.create;
import static io.tideline.server.backup.create.TestBackups.metric;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Iterators;
import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.FitToLeadRequest;
import io.tideline.proto.internal.v1.PartitionBackup;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.TableUploadServiceGrpc;
import io.tideline.proto.internal.v1.UploadTablesRequest;
import io.tideline.proto.internal.v1.UploadTarget;
import io.tideline.proto.v1.CreateBackupResponse;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.DropStoreRequest;
import io.tideline.proto.v1.MergePartitionsRequest;
import io.tideline.proto.v1.MoveReplicaRequest;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.ReplicaDescriptor;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TransferLeaderRequest;
import io.tideline.server.Transient;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.repository.Verification;
import io.tideline.server.backup.storage.S3Server;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups of three nodes, to which things happen meanwhile. */
@Tag("slow")
final class ClusterBackupTest {

  private static final Duration LONG = Duration.ofMinutes(2);
  private static final List<String> TIMELINES = List.of("a", "az", "b", "c", "d", "e", "f");
  private static final HeldSnapshots SNAPSHOTS = new HeldSnapshots();

  @TempDir private static Path home;
  private static TestCluster cluster;

  @TempDir private Path directory;
  private Path target;
  private final List<String> stores = new ArrayList<>();

  @BeforeAll
  static void start() throws Exception {
    cluster =
        TestCluster.startWith(
                home,
                3,
                _ ->
                    new TestCluster.Machine(
                        InstantSource.system(), MonotonicClock.SYSTEM, SNAPSHOTS.disk()),
                i ->
                    List.of(
                        "partition.split_load=0",
                        "grpc.wait_ms_max=15s",
                        "backup.key_file=" + keyFile(i)))
            .manual();
    cluster.awaitNewestVersion();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void nameTargetAndWriteKeys() throws IOException {
    for (int i = 0; i < 3; i++) {
      Files.writeString(keyFile(i), "0123456789abcdef".repeat(4));
    }
    cluster.awaitSettled();
    target = directory.resolve("target");
  }

  @AfterEach
  void dropStores() {
    SNAPSHOTS.release();
    List.copyOf(stores).forEach(this::drop);
  }

  @Test
  void b1NoWriteIsRefusedAndAllBeforeTheBackupAreInIt() throws Exception {
    createStore("busy", 3, "c2", "c4");
    AtomicLong acknowledged = new AtomicLong();
    AtomicLong begun = new AtomicLong();
    AtomicBoolean writing = new AtomicBoolean(true);
    List<Future<?>> writers = new ArrayList<>();
    long before;
    long after;
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < 6; i++) {
        int writer = i;
        var _ = node(writer % 3).append("busy", "c" + writer, "first");
        writers.add(
            threads.submit(
                () -> {
                  for (Random random = new Random(writer); writing.get(); ) {
                    begun.incrementAndGet();
                    TestBackups.append(node(writer % 3), "busy", "c" + writer, 500, random);
                    acknowledged.incrementAndGet();
                  }
                }));
      }
      try {
        await().atMost(LONG).until(() -> acknowledged.get() > 200);
        awaitFollowers("busy", List.of("c0", "c2", "c4"));
        var _ = create(node(1).channel(), target);
        before = acknowledged.get();
        var _ = create(node(2).channel(), target);
        after = begun.get();
      } finally {
        writing.set(false);
      }
    }

    for (Future<?> writer : writers) {
      writer.get(); // The stubs do not retry, so one refusal ends a writer.
    }
    assertThat(entries(target).get("busy")).isBetween(6 + before, 6 + after);
    assertThat(replicasOf(backups(target).getLast()))
        .as("the second backup stays with the replicas of the first")
        .isEqualTo(replicasOf(backups(target).getFirst()));
    for (TestNode node : cluster.nodes()) {
      double newest = backups(target).getLast().getTimeMs() / 1e3;
      await()
          .atMost(LONG)
          .until(() -> metric(node, "tideline_backup_last_success_timestamp_seconds") == newest);
    }
  }

  @Test
  void allNodesUploadTheirSharesAtOnceAndOnlyOnce() throws Exception {
    Set<Long> ids = Set.copyOf(createStore("shared", 3, "b", "c", "d", "e", "f"));
    Random random = new Random(1);
    for (int i = 0; i < 10; i++) {
      TestBackups.append(node(0), "shared", "bb", 500_000, random); // More than one grant.
    }
    appendToAll("shared");

    Iterator<CreateBackupResponse> backup = beginHeld(ids);
    SNAPSHOTS.release();
    CreateBackupResponse first = Iterators.getLast(backup);

    assertThat(copiedFrom(ids)).containsExactlyInAnyOrder("n1", "n1", "n2", "n2", "n3", "n3");
    assertThat(SNAPSHOTS.fetched()).doesNotContainAnyElementsOf(ids);
    assertThat(first.getBytesDone()).isEqualTo(first.getBytes());
    assertThat(first.getBytesSent()).isBetween(5_000_000L, 5_500_000L);
    assertThat(create(node(1).channel(), target).getBytesSent()).isLessThan(500_000);
    assertThat(entries(target)).isEqualTo(Map.of("shared", 17L));
    await()
        .atMost(LONG)
        .until(
            () ->
                Thread.getAllStackTraces().keySet().stream()
                    .noneMatch(thread -> thread.getName().equals("backup-upload")));
  }

  @Test
  void theTablesOfNodesThatCannotUploadAreFetched() throws Exception {
    Set<Long> lone = Set.copyOf(createStore("single", 1, "c", "e"));
    Set<Long> everywhere = Set.copyOf(createStore("triple", 3, "c"));
    appendToAll("single", "triple");

    SNAPSHOTS.failUploads();
    var _ = create(node(0).channel(), target);
    SNAPSHOTS.release();
    assertThat(SNAPSHOTS.fetched()).containsAnyElementsOf(lone);
    assertThat(entries(target)).isEqualTo(Map.of("single", 7L, "triple", 7L));

    target = directory.resolve("second");
    hideTargetFromOthers();
    var _ = create(node(0).channel(), target);
    assertThat(copiedFrom(everywhere)).containsOnly("n1");
    assertThat(entries(target)).isEqualTo(Map.of("single", 7L, "triple", 7L));
  }

  @Test
  void aNodeRefusesAFolderOfTheSameClusterThatLacksTheLease() throws Exception {
    var _ = create(node(1).channel(), target);
    UploadTarget.Builder namesake =
        UploadTarget.newBuilder().setLocation(target.toString()).setLeaseName("leases/backup-1");

    var call = TableUploadServiceGrpc.newBlockingV2Stub(node(1).channel()).uploadTables();
    var _ = call.write(UploadTablesRequest.newBuilder().setTarget(namesake).build());

    assertThatThrownBy(call::read).hasMessageContaining("the nodes do not share it");
  }

  @Test
  @Tag("long")
  void aFixedRateHoldsForAllNodesTogether() throws Exception {
    Set<Long> ids = Set.copyOf(createStore("paced", 3, "c", "e"));
    Random random = new Random(1);
    TIMELINES.forEach(
        timeline -> TestBackups.append(node(0), "paced", timeline, 512 << 10, random));
    restart(0, "backup.bytes_per_second=1MiB");
    try {
      awaitFollowers("paced", TIMELINES);
      // 3.5 MiB, of which the last burst is not waited for. No share has more than 1.5 MiB.
      assertThat(create(node(0).channel(), target).getBackup().getDurationMs())
          .isGreaterThan(3_000);
      assertThat(copiedFrom(ids)).containsExactlyInAnyOrder("n1", "n2", "n3");
      assertThat(SNAPSHOTS.fetched()).doesNotContainAnyElementsOf(ids);
    } finally {
      restart(0, "backup.bytes_per_second=0");
    }
  }

  @Test
  @Tag("long")
  void theNodesWithCredentialsShareABackupToS3() throws Exception {
    String bucket = "s3://" + S3Server.BUCKET + "/chat";
    try (S3Server s3 = new S3Server(directory.resolve("s3"))) {
      restart(0, s3.nodeSettings().toArray(String[]::new));
      restart(1, s3.nodeSettings().toArray(String[]::new));
      Set<Long> ids = Set.copyOf(createStore("bucket", 3, "c", "e"));
      appendToAll("bucket");

      var _ = create(node(0).channel(), bucket);

      assertThat(SNAPSHOTS.fetched()).doesNotContainAnyElementsOf(ids);
      try (Repository repository = Repository.open(bucket, cluster.config(0).targetSettings())) {
        // A store that another test has just dropped may be there too, by its log alone.
        Map<Long, String> replicas = replicasOf(repository.backups().getLast());
        assertThat(ids.stream().map(replicas::get)).containsOnly("n1", "n2");
        assertThat(Verification.run(repository, (_, _) -> {}).problems()).isEmpty();
      }
    }
  }

  @Tag("long")
  @Test
  void aBackupIsWholeWhateverTheClusterDoesMeanwhile() throws Exception {
    List<Long> im = createStore("im", 3, "b", "c", "d", "e", "f");
    List<Long> feed = createStore("feed", 3);
    List<Long> lone = createStore("lone", 1);
    var _ = createStore("doomed", 3);
    appendToAll("im", "feed", "lone", "doomed");
    hideTargetFromOthers();
    // The first four have their snapshots, and keep the others from getting theirs.
    SNAPSHOTS.hold(Set.copyOf(im.subList(0, 4)));
    Iterator<CreateBackupResponse> backup = begin(node(0).channel(), target);
    await().atMost(LONG).until(() -> SNAPSHOTS.waiting().size() == 4);

    appendToAll("im", "feed", "lone");
    split(im.get(0), "am");
    split(feed.getFirst(), "c");
    merge(im.get(1), im.get(2));
    merge(im.get(3), im.get(4));
    changeLeader(im.get(5), "");
    move("lone", lone.getFirst());
    drop("doomed");
    var _ = createStore("late", 3, "c");
    appendToAll("im", "feed", "lone", "late");
    SNAPSHOTS.release();

    assertThat(Iterators.getLast(backup).getBackup().getStores()).isEqualTo(4);
    assertThat(entries(target)).isEqualTo(Map.of("im", 21L, "feed", 21L, "lone", 21L, "late", 7L));
  }

  @Test
  void theLogLeadsOnFromSnapshotsOfPartitionsThatAreGone() throws Exception {
    List<Long> ids = createStore("gone", 3, "c", "e");
    appendToAll("gone");
    SNAPSHOTS.hold(Set.copyOf(ids));
    Iterator<CreateBackupResponse> backup = begin(node(0).channel(), target);
    await().atMost(LONG).until(() -> SNAPSHOTS.waiting().size() == 3);

    appendToAll("gone");
    split(ids.get(0), "b");
    merge(ids.get(1), ids.get(2));
    appendToAll("gone");
    SNAPSHOTS.release();

    assertThat(Iterators.getLast(backup).hasBackup()).isTrue();
    assertThat(entries(target)).isEqualTo(Map.of("gone", 21L));
  }

  @Test
  void b5ABackupThatEndsEarlyLeavesNothingVisibleAndNoPins() throws Exception {
    // One copy of each, on different nodes.
    Set<Long> ids = Set.copyOf(createStore("spread", 1, "c", "e"));
    appendToAll("spread");

    try (Context.CancellableContext call = Context.current().withCancellation()) {
      var _ = call.call(() -> beginHeld(ids));
    }
    assertNothingIsLeft();

    Iterator<CreateBackupResponse> withoutTarget = beginHeld(ids);
    Files.move(target, directory.resolve("away"));
    SNAPSHOTS.release();
    var _ =
        Refusals.assertRefused(
            ERROR_REASON_BACKUP_FAILED, () -> withoutTarget.forEachRemaining(_ -> {}));
    assertThat(target).doesNotExist();
    Files.move(directory.resolve("away"), target);
    assertNothingIsLeft();

    Iterator<CreateBackupResponse> withoutUploader = beginHeld(ids);
    cluster.stop(0);
    assertThatThrownBy(() -> withoutUploader.forEachRemaining(_ -> {}))
        .isInstanceOf(StatusRuntimeException.class);
    cluster.start(0);
    assertNothingIsLeft();

    assertThat(create(node(0).channel(), target).hasBackup()).isTrue();
    assertThat(entries(target)).isEqualTo(Map.of("spread", 7L));
  }

  @Test
  @Tag("long")
  void b5AnotherReplicaTakesOverFromANodeThatStops() throws Exception {
    Set<Long> ids = Set.copyOf(createStore("kept", 3));
    // Else the stop may cause an election, during which n1 is no replica to copy.
    ids.forEach(id -> changeLeader(id, "n1"));
    appendToAll("kept");
    var _ = create(node(2).channel(), target);
    assertThat(copiedFrom(ids)).containsExactly("n3");
    appendToAll("kept");

    Iterator<CreateBackupResponse> backup = beginHeld(ids);
    cluster.stop(2);
    try {
      SNAPSHOTS.release();
      assertThat(Iterators.getLast(backup).hasBackup()).isTrue();
    } finally {
      cluster.start(2);
    }

    assertThat(entries(target)).isEqualTo(Map.of("kept", 14L));
    assertThat(copiedFrom(ids)).containsExactly("n1");
  }

  private static Path keyFile(int node) {
    return home.resolve("key-" + node);
  }

  private static void hideTargetFromOthers() throws IOException {
    Files.delete(keyFile(1));
    Files.writeString(keyFile(2), "fedcba9876543210".repeat(4));
  }

  private static void restart(int node, String... settings) throws Exception {
    cluster.stop(node);
    cluster.configure(node, settings);
    cluster.start(node);
    cluster.awaitSettled();
  }

  private static Map<String, Long> entries(Path target) throws IOException {
    return TestBackups.entries(target, cluster.config(0).targetSettings());
  }

  private static List<BackupManifest> backups(Path target) throws IOException {
    try (Repository repository =
        Repository.open(target.toString(), cluster.config(0).targetSettings())) {
      return repository.backups();
    }
  }

  /** Of snapshots. A store that another test has just dropped may be there with only its log. */
  private static Map<Long, String> replicasOf(BackupManifest backup) {
    return backup.getPartitionsList().stream()
        .filter(partition -> partition.getFilesCount() > 0)
        .collect(
            Collectors.toMap(
                snapshot -> snapshot.getLineage().getPartitionId(), PartitionBackup::getNodeId));
  }

  /** The nodes whose replicas the newest backup holds. */
  private List<String> copiedFrom(Set<Long> ids) throws IOException {
    return backups(target).getLast().getPartitionsList().stream()
        .filter(snapshot -> ids.contains(snapshot.getLineage().getPartitionId()))
        .map(PartitionBackup::getNodeId)
        .toList();
  }

  /**
   * A backup passes over a replica that is behind, or that cannot tell yet. A read on each node
   * waits for the entries.
   */
  private static void awaitFollowers(String store, List<String> timelines) {
    for (TestNode node : cluster.nodes()) {
      for (String timeline : timelines) {
        patiently(() -> node.scanned(store, timeline));
      }
      var replicas = ReplicaServiceGrpc.newBlockingStub(node.channel());
      for (PartitionStatus replica : node.partitions(store)) {
        FitToLeadRequest request =
            FitToLeadRequest.newBuilder()
                .setPartitionId(replica.getPartition().getPartitionId())
                .build();
        await().atMost(LONG).until(() -> replicas.fitToLead(request).getIncomplete().isEmpty());
      }
    }
  }

  private Iterator<CreateBackupResponse> beginHeld(Set<Long> partitionIds) throws IOException {
    SNAPSHOTS.hold(partitionIds);
    Iterator<CreateBackupResponse> backup = begin(node(0).channel(), target);
    await().atMost(LONG).until(() -> SNAPSHOTS.waiting().equals(partitionIds));
    assertThat(pins()).hasSizeGreaterThanOrEqualTo(partitionIds.size());
    return backup;
  }

  private void assertNothingIsLeft() throws IOException {
    await().atMost(LONG).until(() -> metric(node(0), "tideline_backup_running") == 0);
    await()
        .atMost(LONG)
        .ignoreExceptionsMatching(Transient.MISSING_FILE)
        .until(() -> pins().isEmpty());
    SNAPSHOTS.release();
    assertThat(backups(target)).isEmpty();
  }

  private static List<Path> pins() throws IOException {
    List<Path> pins = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      Path out = cluster.config(i).dataDirectory().resolve("partitions/transfer/out");
      try (Stream<Path> found = Files.list(out)) {
        found.forEach(pins::add);
      }
    }
    return pins;
  }

  private static TestNode node(int i) {
    return cluster.node(i);
  }

  /** Its partitions, in key order. */
  private List<Long> createStore(String name, int replicas, String... splitPoints) {
    node(0)
        .createStore(
            name,
            StoreOptions.newBuilder()
                .setSequenceMode(SEQUENCE_MODE_DENSE)
                .setReplicas(replicas)
                .build(),
            splitPoints);
    stores.add(name);
    return partitions(name).stream().map(PartitionDescriptor::getPartitionId).toList();
  }

  private static List<PartitionDescriptor> partitions(String store) {
    return node(0)
        .stores()
        .describeStore(DescribeStoreRequest.newBuilder().setName(store).build())
        .getPartitionsList();
  }

  private void drop(String store) {
    stores.remove(store);
    DropStoreRequest request =
        DropStoreRequest.newBuilder().setName(store).setRequestId("drop-" + store).build();
    patiently(() -> node(0).stores().dropStore(request));
  }

  /** Seven entries for each store, and at least one for each partition. */
  private static void appendToAll(String... names) {
    for (String store : names) {
      for (String timeline : TIMELINES) {
        var request = TestNode.appending(store, timeline, "hello").toBuilder();
        request.setMessageKey(UUID.randomUUID().toString());
        patiently(() -> node(0).timelines().append(request.build()));
      }
      awaitFollowers(store, TIMELINES);
    }
  }

  private static void split(long id, String at) {
    var _ =
        node(0)
            .admin()
            .splitPartition(
                SplitPartitionRequest.newBuilder()
                    .setPartitionId(id)
                    .setSplitPoint(TestNode.timeline(at))
                    .build());
  }

  private static void merge(long left, long right) {
    MergePartitionsRequest request =
        MergePartitionsRequest.newBuilder()
            .setLeftPartitionId(left)
            .setRightPartitionId(right)
            .build();
    await()
        .atMost(LONG)
        .ignoreExceptionsMatching(Transient.RESHAPING)
        .until(() -> node(0).admin().mergePartitions(request).hasMerged());
  }

  private static void changeLeader(long id, String to) {
    TransferLeaderRequest request =
        TransferLeaderRequest.newBuilder().setPartitionId(id).setTargetNodeId(to).build();
    patiently(() -> node(0).admin().transferLeader(request));
  }

  private static void move(String store, long id) {
    String from = holders(store).getFirst();
    String to =
        IntStream.rangeClosed(1, 3)
            .mapToObj(i -> "n" + i)
            .filter(n -> !n.equals(from))
            .findFirst()
            .orElseThrow();
    var _ =
        node(0)
            .admin()
            .moveReplica(
                MoveReplicaRequest.newBuilder()
                    .setPartitionId(id)
                    .setFromNodeId(from)
                    .setToNodeId(to)
                    .build());
    await().atMost(LONG).until(() -> holders(store).equals(List.of(to)));
  }

  private static List<String> holders(String store) {
    return partitions(store).getFirst().getReplicasList().stream()
        .map(ReplicaDescriptor::getNodeId)
        .toList();
  }

  /** For calls that may be repeated. */
  private static void patiently(Callable<?> call) {
    await()
        .atMost(LONG)
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsMatching(Transient.FAILOVER)
        .until(() -> call.call() != null);
  }
}
