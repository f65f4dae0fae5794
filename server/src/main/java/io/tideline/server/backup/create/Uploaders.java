package io.tideline.server.backup.create;

import io.tideline.proto.internal.v1.UploadTarget;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.Member;
import io.tideline.server.job.TaskGroup;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The other nodes that upload their own tables for one backup, and the open calls to them. A node
 * that fails, for whatever reason, is left out for a while. That never fails the backup, because
 * this node can fetch the tables and upload them itself.
 *
 * <p>Threading: safe for many threads. Lifetime: {@link #close} after the last upload has ended.
 */
final class Uploaders implements AutoCloseable {

  /** A node that has restarted rejoins a long backup, and one that hangs seldom delays it. */
  private static final long LEFT_OUT_MINUTES = 10;

  private static final Logger LOG = LoggerFactory.getLogger(Uploaders.class);

  private static final class Node {
    final Semaphore streams = new Semaphore(TableUploads.STREAMS_MAX, true);
    final Queue<UploadCall> idle = new ConcurrentLinkedQueue<>();
    volatile @Nullable Timeout leftOut;

    void closeIdle() {
      for (UploadCall call = idle.poll(); call != null; call = idle.poll()) {
        call.close();
      }
    }
  }

  private final Cluster cluster;
  private final UploadTarget target;
  private final Map<Member, Node> nodes = new ConcurrentHashMap<>();

  Uploaders(Cluster cluster, String location, String leaseName) {
    this.cluster = cluster;
    this.target = UploadTarget.newBuilder().setLocation(location).setLeaseName(leaseName).build();
  }

  /** Finds out which nodes reach the target. */
  void probe() throws IOException, InterruptedException {
    List<Member> others = cluster.members().others();
    TaskGroup.forEach(
        Thread.ofVirtual().name("backup-probe"),
        Math.max(1, others.size()),
        others,
        other -> tryOn(other, _ -> {}));
  }

  /** Whether a node uploads its own tables, as far as is known. Never true of this node. */
  boolean includes(Member member) {
    Timeout leftOut = node(member).leftOut;
    return (leftOut == null || leftOut.isExpired()) && !member.equals(cluster.members().self());
  }

  /** Runs an upload on one of a node's calls, and returns whether it has succeeded. */
  boolean tryOn(Member member, TaskGroup.ItemTask<UploadCall> upload) throws InterruptedException {
    Node node = node(member);
    node.streams.acquire();
    try {
      if (!includes(member)) {
        return false;
      }
      UploadCall idle = node.idle.poll();
      UploadCall call = idle != null ? idle : UploadCall.open(cluster.peers(), member, target);
      try {
        upload.run(call);
      } catch (IOException | InterruptedException | RuntimeException e) {
        call.close();
        throw e;
      }
      node.idle.add(call);
      return true;
    } catch (IOException e) {
      if (includes(member)) {
        LOG.info(
            "{} does not upload to {}, so this node fetches its tables: {}",
            member.nodeId(),
            target.getLocation(),
            e.getMessage());
      }
      node.leftOut = cluster.monotonic().after(LEFT_OUT_MINUTES, TimeUnit.MINUTES);
      node.closeIdle();
      return false;
    } finally {
      node.streams.release();
    }
  }

  private Node node(Member member) {
    return nodes.computeIfAbsent(member, _ -> new Node());
  }

  @Override
  public void close() {
    nodes.values().forEach(Node::closeIdle);
  }
}
