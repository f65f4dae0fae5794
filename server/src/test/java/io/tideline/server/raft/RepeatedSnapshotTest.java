package io.tideline.server.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.core.NodeFacts;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.storage.SnapshotExecutor;
import com.alipay.sofa.jraft.storage.SnapshotStorage;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotCopier;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.google.common.reflect.Reflection;
import io.tideline.server.raft.RaftHosts.Host;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A leader, mostly a new one, offers the snapshot that its follower has copied and is loading. */
final class RepeatedSnapshotTest {

  private static final Duration SOON = Duration.ofSeconds(20);
  private static final String GROUP = new GroupNames("cluster").of(1);

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void eachOfferIsAnsweredOnceAndTheGroupCanEnd(@TempDir Path directory) throws Exception {
    AtomicInteger first = new AtomicInteger();
    AtomicInteger second = new AtomicInteger();
    try (RaftHosts cluster = new RaftHosts(directory, 3, 1, Duration.ofSeconds(2))) {
      cluster.write(1, "before", SOON);
      Host leader = cluster.leader(1, SOON);
      Host follower = cluster.hosts.stream().filter(h -> h != leader).findFirst().orElseThrow();
      await().atMost(SOON).until(() -> RaftHosts.applied(follower, 1).contains("before"));
      NodeImpl node =
          (NodeImpl) NodeManager.getInstance().get(GROUP, Membership.first(follower.name()));
      SnapshotExecutor executor = copyAtOnce(node);
      FakeState state = follower.states.get(1L);
      state.applier = null;
      state.mayApply = new CompletableFuture<>();
      try {
        cluster.write(1, "the load waits behind this", SOON);
        await().atMost(SOON).until(() -> state.applier != null);
        InstallSnapshotRequest offer =
            InstallSnapshotRequest.newBuilder()
                .setGroupId(GROUP)
                .setServerId(node.getLeaderId().toString())
                .setPeerId(node.getNodeId().getPeerId().toString())
                .setTerm(NodeFacts.of(node).term())
                .setMeta(meta(1_000))
                .setUri("unused")
                .build();
        MemberProcessors.Snapshots snapshots =
            new MemberProcessors.Snapshots(Runnable::run, follower.transport.openGroups());

        snapshots.handleRequest(counting(first), offer);
        assertThat(executor.isInstallingSnapshot()).isTrue();
        snapshots.handleRequest(counting(second), offer);
      } finally {
        state.mayApply.complete(null);
      }
    }

    assertThat(first).hasValue(1);
    assertThat(second).hasValue(1);
  }

  private static SnapshotMeta meta(long index) {
    return SnapshotMeta.newBuilder().setLastIncludedIndex(index).setLastIncludedTerm(0).build();
  }

  /** As the transport's: it takes one answer. */
  private static RpcContext counting(AtomicInteger answers) {
    return Reflection.newProxy(
        RpcContext.class,
        (_, method, _) -> {
          if (method.getName().equals("sendResponse") && answers.incrementAndGet() > 1) {
            throw new IllegalStateException("Should not send rpc response repeatedly!");
          }
          return null;
        });
  }

  private static SnapshotExecutor copyAtOnce(NodeImpl node) throws ReflectiveOperationException {
    Field ofNode = NodeImpl.class.getDeclaredField("snapshotExecutor");
    ofNode.setAccessible(true);
    SnapshotExecutor executor = (SnapshotExecutor) ofNode.get(node);
    SnapshotStorage real = executor.getSnapshotStorage();
    Field storage = executor.getClass().getDeclaredField("snapshotStorage");
    storage.setAccessible(true);
    storage.set(
        executor,
        Reflection.newProxy(
            SnapshotStorage.class,
            (_, method, arguments) ->
                method.getName().equals("startToCopyFrom")
                    ? new Copied()
                    : method.invoke(real, arguments)));
    return executor;
  }

  /** Of a snapshot that turns out to be stale, so that its load changes nothing. */
  private static final class Copied extends SnapshotCopier {

    @Override
    public void start() {}

    @Override
    public void cancel() {}

    @Override
    public void join() {}

    @Override
    public SnapshotReader getReader() {
      return new SnapshotReaders.Startup(meta(0));
    }

    @Override
    public void close() {}
  }
}
