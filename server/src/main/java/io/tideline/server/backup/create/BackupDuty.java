package io.tideline.server.backup.create;

import io.grpc.BindableService;
import io.grpc.stub.StreamObserver;
import io.tideline.proto.internal.v1.BackupNodeServiceGrpc;
import io.tideline.proto.internal.v1.HasTargetRequest;
import io.tideline.proto.internal.v1.HasTargetResponse;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.CallPeriod;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the node that runs the schedule and the archive: the first one by id that has a target
 * and reaches a majority. The choice is stable, so a folder stays on one machine while it runs.
 *
 * <p>Each node decides for itself. So two may be on duty for some seconds, which the repository
 * tolerates.
 *
 * <p>Threading: {@link #look} by one thread; all else by any.
 */
public final class BackupDuty {

  /** Looks without an answer after which a node counts as gone, and a majority as lost. */
  private static final int MISSES_MAX = 5;

  private static final long ANSWER_MILLIS = 2_000;

  private static final Logger LOG = LoggerFactory.getLogger(BackupDuty.class);

  private final Catalog catalog;
  private final Members members;
  private final PeerCalls calls;
  private final BooleanSupplier hasTarget;

  /** For each node before this one, the looks since it last said that it has a target. */
  private final Map<String, Integer> misses = new ConcurrentHashMap<>();

  private int looksWithoutMajority = MISSES_MAX;
  private long standbyLooks;

  /** Whether this node has a target and reaches a majority. */
  private volatile boolean isAble;

  private volatile boolean isOnDuty;

  public BackupDuty(Catalog catalog, Members members, PeerCalls calls, BooleanSupplier hasTarget) {
    this.catalog = catalog;
    this.members = members;
    this.calls = calls;
    this.hasTarget = hasTarget;
  }

  public boolean isOnDuty() {
    return isOnDuty;
  }

  /** What other nodes call. */
  public BindableService service() {
    return new BackupNodeServiceGrpc.BackupNodeServiceImplBase() {
      @Override
      public void hasTarget(HasTargetRequest request, StreamObserver<HasTargetResponse> answer) {
        answer.onNext(HasTargetResponse.newBuilder().setHasTarget(isAble).build());
        answer.onCompleted();
      }
    };
  }

  /** Decides anew. Blocks for seconds if nodes are silent. */
  void look() throws InterruptedException {
    if (staysOnStandby()) {
      return;
    }
    isAble =
        hasTarget.getAsBoolean()
            && !catalog.image().activeVersion().isBelowFloor()
            && reachesMajority();
    boolean was = isOnDuty;
    isOnDuty = isAble && isFirst();
    if (isOnDuty != was) {
      LOG.info("this node {} the backup schedule and the archive", isOnDuty ? "runs" : "leaves");
    }
  }

  /**
   * In a large cluster, a node behind an able one only asks that one, once in a {@link CallPeriod}.
   * From the first miss on it checks its majority again, so it knows of a loss before it takes
   * over.
   */
  private boolean staysOnStandby() throws InterruptedException {
    int factor = CallPeriod.factor(members);
    if (factor == 1 || !isAble || !hasTarget.getAsBoolean()) {
      return false;
    }
    List<Member> lastAble = lastAble();
    return !lastAble.isEmpty() && (++standbyLooks % factor != 0 || !withTarget(lastAble).isEmpty());
  }

  /** The first node before this one that was able when it was last asked, if there is one. */
  private List<Member> lastAble() {
    return members.all().stream()
        .filter(member -> misses.getOrDefault(member.nodeId(), 1) == 0)
        .limit(1)
        .toList();
  }

  private boolean reachesMajority() throws InterruptedException {
    boolean isCurrent = answer(catalog.current()).orElse(false);
    looksWithoutMajority = isCurrent ? 0 : Math.min(MISSES_MAX, looksWithoutMajority + 1);
    return looksWithoutMajority < MISSES_MAX;
  }

  /** A node that says no counts as a miss too: it may have just started. */
  private boolean isFirst() throws InterruptedException {
    List<Member> before =
        members.all().stream().takeWhile(member -> !member.equals(members.self())).toList();
    // One able node settles it, so the others are asked only if that one fails.
    List<Member> lastAble = lastAble();
    if (!withTarget(lastAble).isEmpty()) {
      misses.keySet().retainAll(List.of(lastAble.getFirst().nodeId()));
      return false;
    }
    List<Member> able =
        withTarget(before.stream().filter(member -> !lastAble.contains(member)).toList());
    misses.keySet().retainAll(before.stream().map(Member::nodeId).toList());
    for (Member member : before) {
      if (able.contains(member)) {
        misses.put(member.nodeId(), 0);
      } else {
        misses.merge(member.nodeId(), 1, (count, _) -> Math.min(MISSES_MAX, count + 1));
      }
    }
    return misses.values().stream().allMatch(count -> count == MISSES_MAX);
  }

  /** The first other node that has a target, for a caller who has asked the wrong one. */
  public Optional<Member> otherWithTarget() throws InterruptedException {
    return withTarget(members.others()).stream().findFirst();
  }

  private List<Member> withTarget(List<Member> nodes) throws InterruptedException {
    Map<String, Boolean> answers =
        Broadcast.call(
                nodes,
                calls,
                BackupNodeServiceGrpc.getHasTargetMethod(),
                HasTargetRequest.getDefaultInstance(),
                ANSWER_MILLIS)
            .await()
            .parse(reply -> HasTargetResponse.parseFrom(reply).getHasTarget())
            .answers();
    return nodes.stream().filter(node -> answers.getOrDefault(node.nodeId(), false)).toList();
  }

  private static Optional<Boolean> answer(CompletableFuture<Boolean> asked)
      throws InterruptedException {
    try {
      return Optional.of(asked.get(ANSWER_MILLIS, TimeUnit.MILLISECONDS));
    } catch (ExecutionException | TimeoutException silence) {
      LOG.debug("no answer for the choice of the backup node", silence);
      return Optional.empty();
    }
  }
}
