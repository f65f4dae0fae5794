package io.tideline.server.host;

import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.cluster.JoinCall;
import io.tideline.server.cluster.Joins;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a node that was removed from its cluster, or whose id was given to another disk, while it
 * runs. It hears of no more changes, so it would take tokens that are revoked, and writes for only
 * copies that were given up.
 *
 * <p>Only a node whose catalog is current says so. Silence ends nobody: a node that is cut off
 * learns of it when it reaches one again.
 *
 * <p>Threading: {@link #look} by one thread.
 */
final class MembershipWatch {

  /** A member in good standing pays one linearizable read of the catalog for each question. */
  private static final int LOOKS_PER_QUESTION = 5;

  private static final Logger LOG = LoggerFactory.getLogger(MembershipWatch.class);

  private final Members members;
  private final ClusterNode self;
  private final Catalog catalog;
  private final Joins joins;
  private final Executor threads;
  private final Consumer<Throwable> fatal;
  private final AtomicBoolean asking = new AtomicBoolean();
  private int looks;

  MembershipWatch(
      HostSettings settings,
      Catalog catalog,
      Joins joins,
      Executor threads,
      Consumer<Throwable> fatal) {
    this.members = settings.members();
    this.self =
        ClusterNode.newBuilder()
            .setNodeId(members.self().nodeId())
            .setDataId(settings.dataId())
            .build();
    this.catalog = catalog;
    this.joins = joins;
    this.threads = threads;
    this.fatal = fatal;
  }

  /** Called every second or so while the node serves. Returns at once. */
  void look() {
    boolean isDue = ++looks % LOOKS_PER_QUESTION == 0 && !members.others().isEmpty();
    if (isDue && asking.compareAndSet(false, true)) {
      threads.execute(this::ask);
    }
  }

  private void ask() {
    try {
      dismissal().map(NotAMemberException::new).ifPresent(fatal);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | RuntimeException e) {
      LOG.warn("cannot tell whether this node is still a member; it asks again", e);
    } finally {
      asking.set(false);
    }
  }

  private Optional<String> dismissal() throws InterruptedException, ExecutionException {
    if (catalog.current().get()) {
      return joins.dismissal(self);
    }
    return new JoinCall(members.transport())
        .dismissal(
            members.others().stream().map(Member::grpcAddress).toList(), members.clusterId(), self);
  }
}
