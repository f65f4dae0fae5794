package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.StatusRuntimeException;
import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.Transient;
import io.tideline.server.config.NodeConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A node that finds something of its data gone, or another's in its place, either says so or has
 * everything it has acknowledged.
 */
@Tag("slow")
final class MissingPartsTest {

  private static final List<String> PARTS = List.of("log", "partitions");
  private static final int ENTRIES = 5;

  @TempDir Path directory;
  private Path data;
  private Path elsewhere;

  /** What an operator, a disk or a mount table may do to a directory. */
  enum Mishap {
    GONE,
    EMPTY,
    OF_ANOTHER_NODE,
    OF_AN_EARLIER_LIFE
  }

  @BeforeEach
  void nameDirectories() {
    data = directory.resolve("data");
    elsewhere = directory.resolve("elsewhere");
  }

  @ParameterizedTest
  @EnumSource
  void aPartOfTheDataThatIsNotThereIsNamedAndMissedUntilItIsBack(Mishap mishap) throws Exception {
    write(data, mishap == Mishap.GONE);
    for (String part : PARTS) {
      Path there = data.resolve(part);
      Files.move(there, elsewhere);
      switch (mishap) {
        case GONE -> {}
        case EMPTY -> Files.createDirectories(there.resolve("lost+found"));
        case OF_ANOTHER_NODE -> {
          write(directory.resolve("other-" + part), false);
          Files.move(directory.resolve("other-" + part).resolve(part), there);
        }
        case OF_AN_EARLIER_LIFE -> {
          copy(elsewhere, there);
          Path identity = there.resolve("IDENTITY");
          Files.delete(identity);
          Files.write(identity, NodeIdentity.first("c", "node-1", "earlier", List.of()).encode());
        }
      }
      assertThatThrownBy(() -> TestNode.start(data).close())
          .isInstanceOf(StartException.class)
          .hasMessageContaining(there.toString())
          .hasMessageContaining("not complete")
          .hasMessageContaining("Mount it");
      assertThat(DataCheck.problems(TestNode.config(data)))
          .singleElement()
          .asString()
          .contains(there.toString());
      delete(there);
      Files.move(elsewhere, there);
    }
    assertThat(DataCheck.problems(TestNode.config(data))).isEmpty();
    readAndGoOn(data);
  }

  /** One directory of several below {@code partitions}, with the log cut up to a flush or not. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPartitionWhoseFilesAreGoneIsReadFromTheLogOrNotServed(boolean flushed) throws Exception {
    write(data, flushed);
    Path partition = data.resolve("partitions").resolve("1");
    Files.move(partition, elsewhere);
    if (flushed) {
      try (TestNode node = TestNode.start(data)) {
        assertThatThrownBy(() -> node.append("chat", "a", "more"))
            .isInstanceOf(StatusRuntimeException.class)
            .hasMessageContaining("partition 1 cannot be opened")
            .hasMessageContaining("the files are gone");
        assertThat(node.append("chat", "p", "of another partition")).isEqualTo(ENTRIES + 1);
      }
      delete(partition);
      Files.move(elsewhere, partition);
    }
    readAndGoOn(data);
  }

  /** Disks for the parts may be mounted before the first start. */
  @Test
  void emptyPartsOfAnUnusedDirectoryAreTaken() throws Exception {
    Files.createDirectories(data.resolve("log").resolve("lost+found"));
    Files.createDirectories(data.resolve("partitions"));
    write(data, false);
    readAndGoOn(data);
  }

  /** As when it is run by hand, and only the service's command line names the data directory. */
  @ParameterizedTest
  @EnumSource(names = {"REJOIN", "ACCEPT_LOSS"})
  void nothingIsRecoveredInADirectoryThatNoNodeHasUsed(Recovery recovery) {
    assertThatThrownBy(() -> TidelineServer.start(TestNode.config(data), recovery).close())
        .isInstanceOf(StartException.class)
        .hasMessageContainingAll(data + " has no IDENTITY", "--data");
    assertThat(data).doesNotExist();
  }

  /** Its disk is lost, or only was not mounted that day. */
  @ParameterizedTest
  @EnumSource(names = {"SEQUENCE_MODE_DENSE", "SEQUENCE_MODE_MONOTONIC"})
  void aNodeOnItsOwnWithoutItsLogGoesOnWithWhatWasFlushedWhenItIsTold(SequenceMode mode)
      throws Exception {
    NodeConfig config = TestNode.config(data);
    long given;
    try (TestNode node = TestNode.start(data)) {
      node.createStore("chat", mode, "m");
      node.append("chat", "a", "flushed");
      var unused = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
      node.append("chat", "a", "not flushed");
      given = node.append("chat", "a", "not flushed");
      copy(data, elsewhere);
    }
    delete(data);
    copy(elsewhere, data);
    Path log = data.resolve("log");
    Files.move(log, directory.resolve("log-of-then"));
    assertThatThrownBy(() -> TestNode.start(data).close()).hasMessageContaining("--accept-loss");
    TidelineServer.start(config, Recovery.ACCEPT_LOSS).close();
    try (TestNode node = TestNode.start(data)) {
      assertThat(node.scanned("chat", "a")).isEqualTo(1);
      // Whatever was not flushed at all has its store's options.
      assertThat(node.append("chat", "p", "next")).isPositive();
      assertThat(node.append("chat", "a", "next")).isGreaterThan(given);
    }
    delete(log);
    Files.move(directory.resolve("log-of-then"), log);
    assertThatThrownBy(() -> TestNode.start(data).close()).hasMessageContaining("an old copy");
  }

  @Test
  void aDamagedLogIsGivenUpForWhatWasFlushedWhenTheNodeIsTold() throws Exception {
    write(data, false);
    try (Stream<Path> files = Files.list(data.resolve("log"))) {
      Path segment =
          files.filter(file -> file.toString().endsWith(".log")).min(Path::compareTo).get();
      try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
        file.write(ByteBuffer.wrap(new byte[] {77, 77, 77}), 500);
      }
    }
    assertThatThrownBy(() -> TestNode.start(data).close()).isInstanceOf(CorruptionException.class);
    TidelineServer.start(TestNode.config(data), Recovery.ACCEPT_LOSS).close();
    assertThat(data.resolve("set-aside-1").resolve("log")).exists();
    // The last stop has flushed all of it.
    readAndGoOnAboveLostIds(data);
  }

  /** The copy has the catalog's term, so only the store's partitions show that it is old. */
  @Test
  void aLogFromBeforeAStoreIsGivenUpWhenTheNodeIsTold() throws Exception {
    Path log = data.resolve("log");
    try (TestNode node = TestNode.start(data)) {
      copy(log, elsewhere);
      node.createStore("chat", SequenceMode.SEQUENCE_MODE_DENSE, "m");
      appendAll(node);
    }
    delete(log);
    Files.move(elsewhere, log);
    TidelineServer.start(TestNode.config(data), Recovery.ACCEPT_LOSS).close();
    assertThat(data.resolve("set-aside-1").resolve("log")).exists();
    readAndGoOnAboveLostIds(data);
  }

  /** The catalog has not forgotten the partition yet, so it is opened. */
  @Test
  void theLogMayBeLostRightAfterASplit() throws Exception {
    try (TestNode node = TestNode.start(data)) {
      node.createStore("chat", SequenceMode.SEQUENCE_MODE_DENSE);
      appendAll(node);
      var unused =
          node.admin()
              .splitPartition(
                  SplitPartitionRequest.newBuilder()
                      .setPartitionId(
                          node.partitions("chat").getFirst().getPartition().getPartitionId())
                      .setSplitPoint(TestNode.timeline("m"))
                      .build());
    }
    delete(data.resolve("log"));
    assertThatThrownBy(() -> TestNode.start(data).close())
        .hasMessageContainingAll("its configuration", "--data " + data, "--accept-loss");
    TidelineServer.start(TestNode.config(data), Recovery.ACCEPT_LOSS).close();
    readAndGoOnAboveLostIds(data);
  }

  @Test
  void aMemberWithoutItsLogRejoinsWhenItIsTold() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      cluster
          .node(0)
          .createStore(
              "chat",
              StoreOptions.newBuilder()
                  .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
                  .setReplicas(3)
                  .build());
      appendAll(cluster.node(0));
      cluster.stop(2);
      Path log = directory.resolve("n3").resolve("log");
      delete(log);
      NodeConfig config = cluster.config(2);
      assertThatThrownBy(() -> TestNode.start(config, InstantSource.system()).close())
          .hasMessageContaining(log + " is missing")
          .hasMessageContaining("--rejoin");
      try (TidelineServer again = TidelineServer.start(config, Recovery.REJOIN)) {
        assertThat(directory.resolve("n3").resolve("set-aside-1").resolve("partitions")).exists();
        assertThat(again.info().clusterId()).isEqualTo(cluster.node(0).server().info().clusterId());
      }
      // It has a complete identity again.
      TestNode third = cluster.beginStart(2).get();
      Awaitility.await()
          .atMost(Duration.ofSeconds(60))
          .ignoreExceptionsMatching(Transient.REOPENING)
          .until(() -> third.scanned("chat", "a") == ENTRIES);
    }
  }

  /** The catalog has no list of nodes then, and knows the member by its last disk. */
  @Tag("long")
  @Test
  void aFounderRejoinsAlsoWithAnAddressToJoin() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      cluster.node(0).createStore("chat", SequenceMode.SEQUENCE_MODE_DENSE);
      appendAll(cluster.node(0));
      awaitDiskIsKnown(directory.resolve("n3"));
      cluster.stop(2);
      delete(directory.resolve("n3").resolve("log"));
      cluster.configure(2, "cluster.join=" + cluster.grpcAddress(0));

      TestNode third = cluster.beginStart(2, Recovery.REJOIN).get();

      Awaitility.await()
          .atMost(Duration.ofSeconds(60))
          .ignoreExceptionsMatching(Transient.REOPENING)
          .until(() -> third.scanned("chat", "a") == ENTRIES);
    }
  }

  /** Meanwhile the member has voted and acknowledged with what it copied from the others. */
  @Test
  @Tag("long")
  void aDirectoryThatWasNotMountedForOneStartIsAnOldCopy() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      Path third = directory.resolve("n3");
      cluster.stop(2);
      Files.move(third, elsewhere);
      var unused = cluster.beginStart(2).get();
      cluster.stop(2);
      delete(third);
      Files.move(elsewhere, third);
      assertThatThrownBy(() -> cluster.beginStart(2).get())
          .hasMessageContaining("an old copy; the other members know newer data")
          .hasMessageContaining("--rejoin");
      TidelineServer.start(cluster.config(2), Recovery.REJOIN).close();
      cluster.beginStart(2).get();
    }
  }

  /** The others have restarted, so only the catalog knows that the first disk is the older one. */
  @Test
  @Tag("long")
  void aStartOnAnOldCopyDoesNotCostTheNewestDisk() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      cluster.node(0).createStore("chat", StoreOptions.newBuilder().setReplicas(3).build());
      cluster.node(2).append("chat", "a", "first");
      Awaitility.await().until(() -> !cluster.node(2).partitions("chat").isEmpty());
      Path third = directory.resolve("n3");
      awaitDiskIsKnown(third);
      cluster.stop(2, 1, 0);
      Path old = Files.move(third, directory.resolve("old"));
      cluster.start(0, 1);
      cluster.start(2);
      cluster.stop(2);
      Files.move(third, elsewhere);
      Files.move(old, third);
      assertThatThrownBy(() -> cluster.start(2))
          .hasMessageContainingAll("an old copy", "Start it on that disk");
      delete(third);
      Files.move(elsewhere, third);
      cluster.start(2);
      // UNAVAILABLE until its copy is a member of the group again.
      Awaitility.await()
          .atMost(Duration.ofSeconds(60))
          .ignoreExceptionsMatching(Transient.REOPENING)
          .until(() -> cluster.node(2).scanned("chat", "a") == 1);
    }
  }

  /** The catalog is told of a node's first disk some time after the start. */
  private void awaitDiskIsKnown(Path data) throws Exception {
    String id = IdentityFile.read(new RealFileSystem(), data).dataId();
    Awaitility.await().until(() -> isInLog("n1", id) && isInLog("n2", id));
  }

  private boolean isInLog(String node, String text) throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve(node).resolve("log"))) {
      for (Path segment : files.filter(file -> file.toString().endsWith(".log")).toList()) {
        if (Files.readString(segment, StandardCharsets.ISO_8859_1).contains(text)) {
          return true;
        }
      }
    }
    return false;
  }

  private static void write(Path data, boolean flushed) throws Exception {
    try (TestNode node = TestNode.start(data)) {
      node.createStore("chat", SequenceMode.SEQUENCE_MODE_DENSE, "m");
      appendAll(node);
      if (flushed) {
        // The log is cut up to the flush before the last.
        for (int i = 0; i < 2; i++) {
          var unused = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
          node.append("chat", "flushes", "there is something to flush");
          node.append("chat", "there", "and in the other partition");
        }
        var unused = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
      }
    }
  }

  private static void appendAll(TestNode node) {
    for (int i = 1; i <= ENTRIES; i++) {
      assertThat(node.append("chat", "a", "entry " + i)).isEqualTo(i);
      assertThat(node.append("chat", "p", "entry " + i)).isEqualTo(i);
    }
  }

  private static void readAndGoOn(Path data) throws Exception {
    try (TestNode node = TestNode.start(data)) {
      assertThat(node.scanned("chat", "a")).isEqualTo(ENTRIES);
      assertThat(node.append("chat", "a", "next")).isEqualTo(ENTRIES + 1);
    }
  }

  private static void readAndGoOnAboveLostIds(Path data) throws Exception {
    try (TestNode node = TestNode.start(data)) {
      assertThat(node.scanned("chat", "a")).isEqualTo(ENTRIES);
      assertThat(node.append("chat", "a", "next")).isGreaterThan(1_000_000_000_000_000L);
    }
  }

  static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  static void delete(Path root) throws IOException {
    if (!Files.exists(root)) {
      return;
    }
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
