package io.tideline.server.node;

import static io.tideline.server.node.TestNode.message;
import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.lsm.testing.DelegatingFileSystem;
import io.tideline.lsm.testing.FaultFileSystem;
import io.tideline.lsm.testing.FaultRule;
import io.tideline.lsm.testing.FaultRule.Fault;
import io.tideline.lsm.testing.FaultRule.Operation;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.Transient;
import io.tideline.server.clock.MonotonicClock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A disk that fails a sync ends the process, with its exit code and its reason; a defect does not.
 */
@Tag("slow")
final class FatalDiskTest {

  private static final long PATIENCE_SECONDS = 60;
  private static final Duration POLL = Duration.ofMillis(20);

  @TempDir private Path directory;

  @Test
  void failedSyncOfTheLogEndsTheNodeWithItsExitCode() throws Exception {
    Path data = directory.resolve("data");
    FaultFileSystem disk = new FaultFileSystem(new RealFileSystem(), 1);
    CompletableFuture<TidelineServer> started = new CompletableFuture<>();
    ServerMain.Start start =
        config -> {
          TidelineServer server = TidelineServer.start(config, InstantSource.system(), disk);
          started.complete(server);
          return server;
        };
    CompletableFuture<Integer> exitCode = new CompletableFuture<>();
    var config = TestNode.config(data);
    Thread.ofPlatform()
        .name("node")
        .daemon()
        .start(() -> exitCode.complete(ServerMain.run(config, start)));
    TidelineServer server = started.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(server.info().address().grpcAddress()).usePlaintext().build();
    try {
      createStore(channel);
      append(channel);
      disk.arm(
          new FaultRule(
              Fault.IO_ERROR,
              Set.of(Operation.FORCE),
              path -> path.startsWith(data.resolve("log")),
              1,
              1));
      StatusRuntimeException thrown =
          catchThrowableOfType(StatusRuntimeException.class, () -> append(channel));
      assertThat(thrown.getStatus().getCode())
          .isIn(Status.Code.UNKNOWN, Status.Code.UNAVAILABLE, Status.Code.CANCELLED);

      assertThat(exitCode.get(PATIENCE_SECONDS, TimeUnit.SECONDS))
          .isEqualTo(ServerMain.EXIT_FAILURE)
          .isEqualTo(70);
      assertThat(server.awaitFatal()).hasMessageContaining("FORCE of " + data.resolve("log"));
    } finally {
      channel.shutdownNow();
    }
    try (TestNode node = TestNode.start(data)) {
      assertThat(node.timelines().append(request()).getSequenceId()).isBetween(2L, 3L);
    }
  }

  /** No write comes that would find the engine stopped. */
  @Test
  void failedSyncOfAMergeEndsAQuietNode() throws Exception {
    FaultFileSystem disk = new FaultFileSystem(new RealFileSystem(), 1);
    var machine = new TestCluster.Machine(InstantSource.system(), MonotonicClock.SYSTEM, disk);
    var config = TestNode.config(directory).with("engine.runs_per_tier=2");
    try (TestNode node = TestNode.start(config, machine, Recovery.NONE)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      long id = node.partitions("im").getFirst().getPartition().getPartitionId();
      disk.arm(
          FaultRule.always(
              Fault.IO_ERROR,
              Set.of(Operation.FORCE),
              path ->
                  path.startsWith(directory.resolve("partitions/" + id))
                      && Thread.currentThread().getName().startsWith("tideline-compaction-")));
      for (int run = 0; run < 2; run++) {
        node.append("im", "a", "m");
        var _ =
            node.admin()
                .flushPartitions(FlushPartitionsRequest.newBuilder().setPartitionId(id).build());
      }
      assertThat(node.server().whenFatal().get(15, TimeUnit.SECONDS))
          .hasMessageContaining("FORCE of");
    }
  }

  /** What finds the engine stopped. */
  enum Finder {
    WRITE,
    UPKEEP
  }

  static Set<Finder> finders() {
    return "full".equals(System.getProperty("tideline.scale"))
        ? EnumSet.allOf(Finder.class)
        : EnumSet.of(Finder.WRITE);
  }

  /** Each node that has the partition may meet the same defect. */
  @ParameterizedTest
  @MethodSource("finders")
  void aDefectInAMergeStopsOnlyItsPartitionUntilThatIsOpenedAgain(Finder finder) throws Exception {
    FileSystem real = new RealFileSystem();
    AtomicInteger merges = new AtomicInteger();
    Path catalog = directory.resolve("partitions/0");
    FileSystem disk =
        new DelegatingFileSystem() {
          @Override
          protected FileSystem delegate() {
            return real;
          }

          @Override
          public StorageFile open(Path path, Mode mode) throws IOException {
            if (mode == Mode.CREATE_NEW
                && !path.startsWith(catalog)
                && Thread.currentThread().getName().startsWith("tideline-compaction-")
                && merges.incrementAndGet() == 1) {
              throw new IllegalStateException("a defect");
            }
            return real.open(path, mode);
          }
        };
    var machine = new TestCluster.Machine(InstantSource.system(), MonotonicClock.SYSTEM, disk);
    var config = TestNode.config(directory).with("engine.runs_per_tier=2");
    try (TestNode node = TestNode.start(config, machine, Recovery.NONE)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      long id = node.partitions("im").getFirst().getPartition().getPartitionId();
      var flush = FlushPartitionsRequest.newBuilder().setPartitionId(id).build();
      for (int run = 0; run < 2; run++) {
        node.append("im", "a", "m");
        var _ = node.admin().flushPartitions(flush);
      }
      await()
          .pollInterval(POLL)
          .atMost(PATIENCE_SECONDS, TimeUnit.SECONDS)
          .until(() -> merges.get() > 0);
      var fatal = node.server().whenFatal();
      var patiently =
          await()
              .pollInterval(POLL)
              .atMost(PATIENCE_SECONDS, TimeUnit.SECONDS)
              .ignoreExceptionsMatching(Transient.REOPENING);
      patiently.until(
          () -> {
            // Only an engine that was opened again merges again.
            if (merges.get() > 1 || fatal.isDone()) {
              return true;
            }
            if (finder == Finder.WRITE) {
              node.appendDespite(Transient.REOPENING, "im", "b", "m");
            }
            return false;
          });
      assertThat(fatal).isNotDone();
      patiently.until(() -> node.scanned("im", "a") == 2);
      assertThat(node.append("im", "a", "m")).isEqualTo(3);
    }
  }

  private static void createStore(ManagedChannel channel) {
    var unused =
        StoreServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(PATIENCE_SECONDS, TimeUnit.SECONDS)
            .createStore(
                CreateStoreRequest.newBuilder()
                    .setName("im")
                    .addIdentifierSchema(
                        IdentifierField.newBuilder()
                            .setName("conversation")
                            .setType(IdentifierType.IDENTIFIER_TYPE_STRING))
                    .build());
  }

  private static void append(ManagedChannel channel) {
    var unused =
        TimelineServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(PATIENCE_SECONDS, TimeUnit.SECONDS)
            .append(request());
  }

  private static AppendRequest request() {
    return AppendRequest.newBuilder()
        .setStore("im")
        .setTimeline(timeline("a"))
        .setMessage(message("m"))
        .build();
  }
}
