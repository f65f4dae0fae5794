package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.StatusRuntimeException;
import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.DelegatingFileSystem;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.MergePartitionsRequest;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.StorageType;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.Transient;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node with an SSD and an HDD, one of which may be gone one day. */
@Tag("slow")
final class NodeDisksTest {

  private static final Duration LONG = Duration.ofSeconds(30);
  private static final long RESERVE_BYTES = 1L << 30;

  /** After a lost log, DENSE ids continue above the time in microseconds. */
  private static final long ID_FLOOR_MIN = 1_000_000_000_000_000L;

  @TempDir Path directory;
  private Path data;
  private Path hdd;

  @BeforeEach
  void nameDirectories() {
    data = directory.resolve("data");
    hdd = directory.resolve("hdd");
  }

  private NodeConfig config(String disks) throws Exception {
    return TestNode.config(data).with("node.disks=" + disks);
  }

  private TestNode start(String disks) throws Exception {
    return TestNode.start(config(disks), InstantSource.system());
  }

  /** Two stores with an entry each. */
  private void write() throws Exception {
    try (TestNode node = start("hdd=" + hdd)) {
      create(node, "inbox", StorageType.STORAGE_TYPE_SSD);
      create(node, "library", StorageType.STORAGE_TYPE_HDD);
    }
  }

  private static void create(TestNode node, String store, StorageType type) {
    node.createStore(store, StoreOptions.newBuilder().setStorageType(type).build());
    assertThat(node.append(store, "a", "one")).isEqualTo(1);
    for (int round = 0; round < 2; round++) { // So that the log has nothing from before.
      var unused = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
    }
  }

  private static StorageType disk(TestNode node, String store) {
    return node.partitions(store).getFirst().getMedium();
  }

  private static List<Path> partitions(Path disk) throws IOException {
    try (var files = Files.list(disk)) {
      return files.filter(file -> file.getFileName().toString().matches("[1-9][0-9]*")).toList();
    }
  }

  @Test
  void storesAreOnTheDisksTheyAskForAndChangeThem() throws Exception {
    write();
    assertThat(partitions(hdd)).hasSize(1);
    // It is known by its id, wherever it is mounted.
    Path elsewhere = Files.move(hdd, directory.resolve("elsewhere"));
    try (TestNode node = start("hdd=" + elsewhere)) {
      assertThat(disk(node, "inbox")).isEqualTo(StorageType.STORAGE_TYPE_SSD);
      assertThat(disk(node, "library")).isEqualTo(StorageType.STORAGE_TYPE_HDD);
      assertThat(
              node.admin()
                  .listNodes(ListNodesRequest.getDefaultInstance())
                  .getNodes(0)
                  .getDisksList())
          .hasSize(2);
      var unused =
          node.stores()
              .alterStore(
                  AlterStoreRequest.newBuilder()
                      .setName("library")
                      .setOptions(
                          StoreOptions.newBuilder().setStorageType(StorageType.STORAGE_TYPE_SSD))
                      .addUpdateFields("storage_type")
                      .build());
      await().atMost(LONG).until(() -> disk(node, "library") == StorageType.STORAGE_TYPE_SSD);

      assertThat(node.append("library", "a", "two")).isEqualTo(2);
      await().atMost(LONG).until(() -> partitions(elsewhere).isEmpty());
    }
    // Nothing is on it any more, so it may go.
    try (TestNode node = TestNode.start(data)) {
      assertThat(node.scanned("library", "a")).isEqualTo(2);
      assertThat(node.scanned("inbox", "a")).isEqualTo(1);
      assertThatThrownBy(() -> create(node, "logs", StorageType.STORAGE_TYPE_HDD))
          .isInstanceOf(StatusRuntimeException.class)
          .hasMessageContaining("options.storage_type")
          .hasMessageContaining("node.disks");
    }
  }

  @Test
  void aDiskThatIsNotThereIsNamedAndMissedUntilItIsBack() throws Exception {
    write();
    Path away = directory.resolve("away");
    for (String disks : List.of("hdd=" + hdd, "")) {
      Files.move(hdd, away);
      assertRefused(disks, hdd + (disks.isEmpty() ? " is not in node.disks" : " is missing"));
      Files.createDirectories(hdd.resolve("lost+found"));
      assertRefused(disks, hdd + (disks.isEmpty() ? " is not in node.disks" : " is empty"));
      Files.delete(hdd.resolve("lost+found"));
      Files.delete(hdd);
      Files.move(away, hdd);
    }
    assertRefused("", hdd + " is not in node.disks");
    assertThat(DataCheck.problems(config("hdd=" + hdd))).isEmpty();
    try (TestNode node = start("hdd=" + hdd)) {
      assertThat(node.append("library", "a", "two")).isEqualTo(2);
    }
  }

  /** A disk with partitions is refused by such a start; this one has none yet. */
  @Test
  void aStartWithoutTheDataDirectoryDoesNotCostADisk() throws Exception {
    start("hdd=" + hdd).close();
    Path away = Files.move(data, directory.resolve("away"));
    start("hdd=" + hdd).close();
    MissingPartsTest.delete(data);
    Files.move(away, data);
    write();
    assertThat(partitions(hdd)).hasSize(1);
    assertThat(DataCheck.problems(config("hdd=" + hdd))).isEmpty();
  }

  @Test
  void aSoundDiskIsNotBlamedForADataDirectoryThatIsNotMounted() throws Exception {
    write();
    Files.move(data, directory.resolve("away"));
    assertThatThrownBy(() -> start("hdd=" + hdd).close())
        .hasMessageContaining("If the data directory is not mounted");
  }

  @Test
  void aLostIdentityIsTakenFromTheLog() throws Exception {
    write();
    Files.delete(data.resolve("IDENTITY"));
    assertThatThrownBy(() -> start("hdd=" + hdd).close())
        .hasMessageContaining("can take the file of log/");
    Files.copy(data.resolve("log").resolve("IDENTITY"), data.resolve("IDENTITY"));
    try (TestNode node = start("hdd=" + hdd)) {
      assertThat(node.append("library", "a", "two")).isEqualTo(2);
    }
  }

  @Test
  void theCopyOfADamagedIdentityKnowsDisksThatWereAddedLater() throws Exception {
    TestNode.start(data).close();
    write();
    Path identity = data.resolve("IDENTITY");
    Files.writeString(identity, Files.readString(identity).replace("cluster ", "clutter "));
    assertThatThrownBy(() -> start("hdd=" + hdd).close())
        .hasMessageContaining("can take the file of log/");
    Files.write(identity, Files.readAllBytes(data.resolve("log").resolve("IDENTITY")));
    try (TestNode node = start("hdd=" + hdd)) {
      assertThat(node.append("library", "a", "two")).isEqualTo(2);
    }
  }

  /** The packaged unit makes all but the data directory read-only. */
  @Test
  void aDiskThatCannotBeWrittenIsNamedWithWhatSystemdNeeds() throws Exception {
    Path unusable = Files.createFile(hdd).resolve("below-a-file");
    assertThatThrownBy(() -> start("hdd=" + unusable).close())
        .isInstanceOf(StartException.class)
        .hasMessageStartingWith(unusable + " of node.disks")
        .hasMessageContaining("ReadWritePaths=-" + unusable);
  }

  private void assertRefused(String disks, String why) throws Exception {
    assertThatThrownBy(() -> start(disks).close())
        .isInstanceOf(StartException.class)
        .hasMessageContaining(why)
        .hasMessageContaining("--accept-loss");
    assertThat(DataCheck.problems(config(disks))).singleElement().asString().contains(why);
  }

  private TestNode startWithHddThatMayFill(AtomicBoolean isFull) throws Exception {
    FileSystem real = new RealFileSystem();
    FileSystem files =
        new DelegatingFileSystem() {
          @Override
          protected FileSystem delegate() {
            return real;
          }

          @Override
          public long usableBytes(Path path) throws IOException {
            return isFull.get() && path.startsWith(hdd) ? 0 : real.usableBytes(path);
          }
        };
    return TestNode.start(
        config("hdd=" + hdd),
        new TestCluster.Machine(InstantSource.system(), MonotonicClock.SYSTEM, files),
        Recovery.NONE);
  }

  private static List<String> warnings(TestNode node) {
    return node.admin()
        .listNodes(ListNodesRequest.getDefaultInstance())
        .getNodes(0)
        .getWarningsList();
  }

  /** Followers on it take no entries either, and may be missed for a majority. */
  @Test
  void aFullDiskIsToldOfThoughNoPartitionOnItLeads() throws Exception {
    try (TestNode node = startWithHddThatMayFill(new AtomicBoolean(true))) {
      assertThat(warnings(node))
          .singleElement()
          .asString()
          .contains("refuses writes", "the disk at " + hdd);
      assertThat(node.metrics())
          .contains("tideline_writes_stopped 1.0")
          .containsPattern("tideline_disk_free_bytes\\{directory=\"" + hdd + ".*\"} 0.0");
    }
  }

  @Test
  void aFullDiskStopsItsOwnPartitionsAlone() throws Exception {
    write();
    AtomicBoolean isFull = new AtomicBoolean();
    try (TestNode node = startWithHddThatMayFill(isFull)) {
      isFull.set(true);
      await()
          .atMost(LONG)
          .untilAsserted(
              () ->
                  assertThatThrownBy(() -> node.append("library", "b", "refused"))
                      .hasMessageContaining("the disk at " + hdd));
      assertThat(node.append("inbox", "a", "two")).isEqualTo(2);
      assertThat(warnings(node)).singleElement().asString().contains("the disk at " + hdd);
      isFull.set(false);
      assertThat(
              node.appendDespite(
                  Transient.FAILOVER.or(Transient.reasons(ErrorReason.ERROR_REASON_DISK_FULL)),
                  "library",
                  "a",
                  "x"))
          .isEqualTo(2);
      assertThat(warnings(node)).isEmpty();
    }
  }

  /** Once it is decided, neither of the two serves until they are on one disk. */
  @Test
  void neighboursAreNotMergedWhileThereIsRoomForTheirTablesAlone() throws Exception {
    StoreOptions.Builder options = StoreOptions.newBuilder();
    options
        .getMessageIndexBuilder()
        .addFieldsBuilder()
        .setName("text")
        .setType(IndexFieldType.INDEX_FIELD_TYPE_TEXT);
    List<PartitionStatus> both;
    try (TestNode node = start("hdd=" + hdd)) {
      node.createStore("chat", options.build(), "m");
      String text = IntStream.range(0, 5_000).mapToObj(i -> i + " ").collect(Collectors.joining());
      assertThat(node.append("chat", "a", text) + node.append("chat", "z", text)).isEqualTo(2);
      var unused = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
      both = node.partitions("chat");
    }
    long left = both.getFirst().getPartition().getPartitionId();
    long right = both.getLast().getPartition().getPartitionId();
    putOn(data.resolve("partitions"), left);
    putOn(hdd, right);
    NodeConfig config = config("hdd=" + hdd).with("disk.reserve_bytes=" + RESERVE_BYTES);
    AtomicLong usable = new AtomicLong(RESERVE_BYTES + both.getFirst().getTableBytes() + 2_000);
    MergePartitionsRequest merge =
        MergePartitionsRequest.newBuilder()
            .setLeftPartitionId(left)
            .setRightPartitionId(right)
            .build();
    try (TestNode node = startOn(config, usable)) {
      await()
          .atMost(LONG)
          .untilAsserted(
              () ->
                  assertThatThrownBy(() -> node.admin().mergePartitions(merge))
                      .hasMessageContaining("stay as they are")
                      .hasMessageContaining("neither has room for both"));
      assertThat(node.scanned("chat", "z")).isEqualTo(1);
      usable.addAndGet(RESERVE_BYTES);
      await()
          .atMost(LONG)
          .ignoreExceptionsMatching(Transient.RESHAPING)
          .until(() -> node.admin().mergePartitions(merge).hasMerged());
      assertThat(node.append("chat", "z", "two")).isEqualTo(2);
    }
  }

  private void putOn(Path disk, long partition) throws IOException {
    String name = Long.toString(partition);
    Path other = (disk.equals(hdd) ? data.resolve("partitions") : hdd).resolve(name);
    if (Files.exists(other)) {
      Files.move(other, disk.resolve(name));
    }
  }

  /** On disks that all have so much free. */
  private static TestNode startOn(NodeConfig config, AtomicLong usableBytes) throws Exception {
    FileSystem real = new RealFileSystem();
    FileSystem files =
        new DelegatingFileSystem() {
          @Override
          protected FileSystem delegate() {
            return real;
          }

          @Override
          public long usableBytes(Path path) {
            return usableBytes.get();
          }
        };
    return TestNode.start(
        config,
        new TestCluster.Machine(InstantSource.system(), MonotonicClock.SYSTEM, files),
        Recovery.NONE);
  }

  /** Nobody else has what was on it. */
  @Test
  void withoutALostDiskTheRestIsServedWhenTheNodeIsTold() throws Exception {
    write();
    Files.move(hdd, directory.resolve("lost"));
    TidelineServer.start(config("hdd=" + hdd), Recovery.ACCEPT_LOSS).close();
    try (TestNode node = start("hdd=" + hdd)) {
      assertThat(node.append("inbox", "a", "two")).isEqualTo(2);
      assertThatThrownBy(() -> node.append("library", "a", "two"))
          .isInstanceOf(StatusRuntimeException.class)
          .hasMessageContaining("cannot be opened");
    }
  }

  @Test
  void aDiskOfAnotherNodeIsLeftAlone() throws Exception {
    write();
    Path other = directory.resolve("other");
    assertThatThrownBy(
            () ->
                TestNode.start(
                        TestNode.config(other).with("node.disks=hdd=" + hdd),
                        InstantSource.system())
                    .close())
        .isInstanceOf(StartException.class)
        .hasMessageContaining(hdd + " has files that are not this node's");
    assertThat(partitions(hdd)).hasSize(1);
  }

  /** It was not mounted that day, and the node was told to go on without it. */
  @Test
  void aDiskThatWasGivenUpAndReturnsHasItsPartitionsStill() throws Exception {
    write();
    Path away = directory.resolve("away");
    Files.move(hdd, away);
    TidelineServer.start(config(""), Recovery.ACCEPT_LOSS).close();
    assertThat(appendWithoutLibrary("")).isEqualTo(1);
    Files.move(away, hdd);
    try (TestNode node = start("hdd=" + hdd)) {
      assertThat(node.append("library", "a", "two")).isEqualTo(2);
      assertThat(disk(node, "library")).isEqualTo(StorageType.STORAGE_TYPE_HDD);
    }
    // Now with another one in its place, which was this node's for a while.
    Files.move(hdd, away);
    TidelineServer.start(config("hdd=" + hdd), Recovery.ACCEPT_LOSS).close();
    Files.move(hdd, directory.resolve("replacement"));
    Files.move(away, hdd);
    assertRefused("hdd=" + hdd, hdd + " is not the disk that was there");
    TidelineServer.start(config("hdd=" + hdd), Recovery.ACCEPT_LOSS).close();
    try (TestNode node = start("hdd=" + hdd)) {
      assertThat(node.append("library", "a", "three")).isEqualTo(3);
    }
  }

  /** As when the command is typed without the configuration file. */
  @Test
  void aDiskThatIsOnlyLeftOutOfTheConfigurationIsNotGivenUp() throws Exception {
    write();
    assertIsNotGivenUp();
    // Nor for good, when it was given up while it was away.
    Path away = Files.move(hdd, directory.resolve("away"));
    TidelineServer.start(config(""), Recovery.ACCEPT_LOSS).close();
    Files.move(away, hdd);
    Files.move(data.resolve("log"), directory.resolve("log"));
    assertIsNotGivenUp();
    assertLibraryIsServedAfterTheLoss();
  }

  private void assertIsNotGivenUp() {
    assertThatThrownBy(() -> TidelineServer.start(config(""), Recovery.ACCEPT_LOSS).close())
        .isInstanceOf(StartException.class)
        .hasMessageContaining(hdd + " has partitions of this node");
  }

  private void assertLibraryIsServedAfterTheLoss() throws Exception {
    try (TestNode node =
        TestNode.start(
            config("hdd=" + hdd),
            new TestCluster.Machine(
                InstantSource.system(), MonotonicClock.SYSTEM, new RealFileSystem()),
            Recovery.ACCEPT_LOSS)) {
      assertThat(node.scanned("library", "a")).isEqualTo(1);
      assertThat(node.append("library", "a", "two")).isGreaterThan(ID_FLOOR_MIN);
    }
  }

  /** Without the log, the disk could not come back. */
  @Test
  void oneStartDoesNotGiveUpBothADiskAndTheLog() throws Exception {
    Path log = data.resolve("log");
    Path old = directory.resolve("old");
    try (TestNode node = start("hdd=" + hdd)) {
      MissingPartsTest.copy(log, old);
      create(node, "inbox", StorageType.STORAGE_TYPE_SSD);
      create(node, "library", StorageType.STORAGE_TYPE_HDD);
    }
    Files.move(log, directory.resolve("new"));
    Files.move(old, log);
    Path away = Files.move(hdd, directory.resolve("away"));
    assertThatThrownBy(() -> TidelineServer.start(config(""), Recovery.ACCEPT_LOSS).close())
        .isInstanceOf(CorruptionException.class);
    Files.move(away, hdd);
    assertLibraryIsServedAfterTheLoss();
  }

  /** Returns the id of an append to the other store. */
  private long appendWithoutLibrary(String disks) throws Exception {
    try (TestNode node = start(disks)) {
      long id = node.append("inbox", "b", "one");
      assertThatThrownBy(() -> node.append("library", "a", "again"))
          .isInstanceOf(StatusRuntimeException.class)
          .hasMessageContaining("cannot be opened");
      return id;
    }
  }

  /** The log, made anew, does not fit the disk any more. */
  @Test
  void partitionsOfALostDiskDoNotBeginAnewWhenTheLogIsLostToo() throws Exception {
    write();
    Path away = directory.resolve("away");
    Files.move(hdd, away);
    TidelineServer.start(config(""), Recovery.ACCEPT_LOSS).close();
    Files.move(data.resolve("log"), directory.resolve("log"));
    TidelineServer.start(config(""), Recovery.ACCEPT_LOSS).close();
    assertThat(appendWithoutLibrary("")).isGreaterThan(ID_FLOOR_MIN);
    Files.move(away, hdd);
    assertThatThrownBy(() -> start("hdd=" + hdd).close())
        .isInstanceOf(StartException.class)
        .hasMessageContaining("do not fit its data any more");
    assertThat(partitions(hdd)).hasSize(1);
  }

  @Test
  void aDiskOfAnotherNodeIsLeftAloneAlsoInPlaceOfALostOne() throws Exception {
    Path mine = directory.resolve("mine");
    write();
    Path ofOther = Files.move(hdd, directory.resolve("of-other"));
    data = mine;
    write();
    Files.move(hdd, directory.resolve("away"));
    Files.move(ofOther, hdd);
    for (Recovery recovery : Recovery.values()) {
      assertThatThrownBy(() -> TidelineServer.start(config("hdd=" + hdd), recovery).close())
          .isInstanceOf(StartException.class)
          .hasMessageContaining(hdd + " has files that are not this node's");
    }
    assertThat(partitions(hdd)).hasSize(1);
  }

  /** The mount point is a directory of the system's disk. */
  @Test
  void aLostDiskIsNotReplacedByItsMountPoint() throws Exception {
    AtomicBoolean isMounted = new AtomicBoolean(true);
    FileSystem real = new RealFileSystem();
    FileSystem files =
        new DelegatingFileSystem() {
          @Override
          protected FileSystem delegate() {
            return real;
          }

          @Override
          public boolean isMounted(Path path) {
            return isMounted.get() && path.equals(hdd);
          }
        };
    TestCluster.Machine machine =
        new TestCluster.Machine(InstantSource.system(), MonotonicClock.SYSTEM, files);
    try (TestNode node = TestNode.start(config("hdd=" + hdd), machine, Recovery.NONE)) {
      create(node, "library", StorageType.STORAGE_TYPE_HDD);
    }
    Files.move(hdd, directory.resolve("away"));
    Files.createDirectory(hdd);
    isMounted.set(false);
    assertThatThrownBy(
            () -> TestNode.start(config("hdd=" + hdd), machine, Recovery.ACCEPT_LOSS).close())
        .isInstanceOf(StartException.class)
        .hasMessageContaining(hdd + " is not mounted");
    TestNode.start(config(""), machine, Recovery.ACCEPT_LOSS).close();
  }
}
