package io.tideline.server.service;

import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.DelegatingFileSystem;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Five nodes; a store whose three partitions have one copy each, and one with three copies. Two
 * nodes have nothing of the first.
 */
final class FiveNodes implements AutoCloseable {

  /** Of the store "spread", three in each partition. */
  static final List<String> TIMELINES =
      List.of("a1", "a2", "a3", "h1", "h2", "h3", "p1", "p2", "p3");

  /** Of each of them: "NAME 1" and on. */
  static final int ENTRIES = 4;

  /** The nodes whose disks say that they are full. */
  private final Set<Integer> full = ConcurrentHashMap.newKeySet();

  final TestCluster cluster;

  FiveNodes(Path directory) throws Exception {
    cluster = TestCluster.start(directory, 5, this::machine).manual();
    cluster.node(0).createStore("spread", replicas(1), "g", "m");
    cluster.node(0).createStore("three", replicas(3));
    for (int i = 1; i <= ENTRIES; i++) {
      for (String timeline : TIMELINES) {
        TestNode writer = cluster.node((i + timeline.hashCode()) % 5);
        assertThat(writer.append("spread", timeline, timeline + " " + i)).isEqualTo(i);
      }
    }
  }

  private TestCluster.Machine machine(int node) {
    FileSystem disk =
        new DelegatingFileSystem() {
          private final FileSystem real = new RealFileSystem();

          @Override
          protected FileSystem delegate() {
            return real;
          }

          @Override
          public long usableBytes(Path directory) throws IOException {
            return full.contains(node) ? 0 : real.usableBytes(directory);
          }
        };
    return new TestCluster.Machine(InstantSource.system(), MonotonicClock.SYSTEM, disk);
  }

  private static StoreOptions replicas(int count) {
    return StoreOptions.newBuilder()
        .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
        .setReplicas(count)
        .build();
  }

  void setDiskFull(int node, boolean isFull) {
    if (isFull) {
      full.add(node);
    } else {
      full.remove(node);
    }
  }

  static CursorServiceGrpc.CursorServiceBlockingStub cursors(TestNode node) {
    return CursorServiceGrpc.newBlockingStub(node.channel());
  }

  /** Of all {@link #TIMELINES}. */
  static SyncRequest.Builder sync(Map<String, Long> positions) {
    SyncRequest.Builder request = SyncRequest.newBuilder().setStore("spread");
    TIMELINES.forEach(
        name ->
            request.addPositions(
                SyncPosition.newBuilder()
                    .setTimeline(timeline(name))
                    .setAfterSequenceId(positions.get(name))));
    return request;
  }

  @Override
  public void close() {
    cluster.close();
  }
}
