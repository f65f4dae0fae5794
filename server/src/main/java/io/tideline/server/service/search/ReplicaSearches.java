package io.tideline.server.service.search;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_WRONG_CLUSTER;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Context;
import io.grpc.Status;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.PartitionResult;
import io.tideline.proto.internal.v1.PartitionSearch;
import io.tideline.proto.internal.v1.PartitionSearchServiceGrpc;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.NodeCover;
import io.tideline.server.slowlog.Phase;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Has one partition searched by whichever of its replicas answers first. That on this node is asked
 * first, then followers, then the leader: the next one when those before have failed, or have been
 * silent for a second. They go on meanwhile, for a search may rightly take longer.
 *
 * <p>Threading: safe for many threads; blocks the caller's.
 */
public final class ReplicaSearches {

  /** Far more than ordinary searches take, and little of a deadline. */
  private static final long PATIENCE_MILLIS = 1_000;

  /** A node that was silent while another one answered at once is asked last for so long. */
  private static final long AVOIDED_SECONDS = 10;

  private static final long RETRY_AFTER_MILLIS = 100;

  /** How it ended with one node: with a result, or with a failure. */
  private record Answer(Member node, Result result, @Nullable Failure failure) {}

  /** That of another node is parsed only when it is taken: groups take many times their bytes. */
  interface Result {
    PartitionResult take() throws InvalidProtocolBufferException;

    static Result of(byte[] encoded) {
      return () -> PartitionResult.parseFrom(encoded);
    }

    static Result of(PartitionResult made) {
      return made.getGroupsCount() > 0 ? of(made.toByteArray()) : () -> made;
    }
  }

  /** Searches the replica on this node, as {@link PartitionSearches#search} does. */
  interface Here {
    PartitionResult search(CallContext context) throws Exception;
  }

  private final Members members;
  private final Forwarding.Peer peers;

  private final MonotonicClock monotonic;
  private final Map<String, Timeout> avoided = new ConcurrentHashMap<>();
  private final NodeCover cover;

  public ReplicaSearches(Members members, Forwarding.Peer peers, MonotonicClock monotonic) {
    this.monotonic = monotonic;
    this.cover = new NodeCover(members, monotonic);
    this.members = members;
    this.peers = peers;
  }

  /**
   * Returns the first answer.
   *
   * @param request for other nodes
   * @throws FailureException with the reason that says most, if none answers
   */
  Result search(
      PartitionDescriptor partition,
      Here here,
      Supplier<PartitionSearch> request,
      CallContext context)
      throws Exception {
    context.refuseIfOver();
    if (partition.replicas().size() == 1 && partition.isOn(members.self().nodeId())) {
      return Result.of(here.search(context));
    }
    List<Member> nodes = new ArrayList<>(members.of(partition.replicas()).reversed());
    nodes.sort(
        Comparator.comparing(this::isAvoided)
            .thenComparing(node -> !node.equals(members.self()))
            .thenComparing(cover::avoids)
            .thenComparing(members.zones()::isFar));
    if (nodes.isEmpty() || nodes.equals(List.of(members.self()))) {
      return Result.of(here.search(context));
    }
    // With its end the searches of the others end, too.
    try (Context.CancellableContext race = Context.current().withCancellation()) {
      BlockingQueue<Answer> answers = new LinkedBlockingQueue<>();
      Consumer<Member> ask =
          node ->
              Thread.ofVirtual()
                  .name("search-replica")
                  .start(
                      race.wrap(
                          () -> {
                            answers.add(ask(node, here, request, context));
                          }));
      return first(partition, nodes, ask, answers, context);
    }
  }

  /** Whether the replica on this node would be asked first. */
  boolean beginsHere(PartitionDescriptor partition) {
    return partition.isOn(members.self().nodeId()) && !isAvoided(members.self());
  }

  private boolean isAvoided(Member node) {
    Timeout end = avoided.get(node.nodeId());
    return end != null && !end.isExpired();
  }

  NodeCover cover() {
    return cover;
  }

  /** Asks one node, briefly. Empty if it fails, or is slow. */
  Optional<Result> attempt(Member node, PartitionSearch request, CallContext whole) {
    try (CallContext.Part part = whole.part(Math.min(PATIENCE_MILLIS, whole.millisLeft() / 4))) {
      return Optional.of(Result.of(cover.call(node, () -> call(node, request, part.context()))));
    } catch (Exception e) {
      if (!whole.isOver() && isOfPartition(CallErrors.toFailure(e))) {
        cover.avoid(node);
      }
      return Optional.empty();
    }
  }

  private Result first(
      PartitionDescriptor partition,
      List<Member> nodes,
      Consumer<Member> ask,
      BlockingQueue<Answer> answers,
      CallContext context)
      throws InterruptedException {
    List<Member> silent = new ArrayList<>();
    List<Member> slow = List.of();
    List<Failure> failures = new ArrayList<>();
    for (int asked = 0; failures.size() < nodes.size() && !context.isOver(); ) {
      if (asked < nodes.size()) {
        silent.add(nodes.get(asked));
        ask.accept(nodes.get(asked++));
      }
      Answer answer =
          answers.poll(Math.min(PATIENCE_MILLIS, context.millisLeft()), TimeUnit.MILLISECONDS);
      if (answer == null) {
        slow = List.copyOf(silent);
        if (asked == nodes.size() && isBetterToRetry(silent, failures)) {
          silent.clear();
          break;
        }
        continue;
      }
      Failure failure = answer.failure();
      if (failure == null) {
        // If the winner was slow too, it is the search that takes long.
        if (!slow.contains(answer.node())) {
          Timeout end = monotonic.after(AVOIDED_SECONDS, TimeUnit.SECONDS);
          for (Member node : silent.subList(0, silent.indexOf(answer.node()))) {
            avoided.put(node.nodeId(), end);
            cover.avoid(node);
          }
        }
        return answer.result();
      }
      if (!isOfPartition(failure)) {
        throw failure.toException();
      }
      silent.remove(answer.node());
      failures.add(failure);
    }
    if (!silent.isEmpty() || failures.isEmpty()) {
      failures.add(PartitionSearches.timedOut(partition.partitionId()));
    }
    throw Collections.max(failures, Comparator.comparingInt(ReplicaSearches::weight)).toException();
  }

  /** Whether those that have refused will answer sooner than those that are silent. */
  private boolean isBetterToRetry(List<Member> silent, List<Failure> failures) {
    return failures.stream().anyMatch(CallContext::isMomentary)
        || (!failures.isEmpty() && silent.stream().allMatch(this::isAvoided));
  }

  /** What helps the caller most, where replicas fail for different reasons. */
  private static int weight(Failure failure) {
    return switch (failure.reason()) {
      case ERROR_REASON_PARTITION_UNAVAILABLE -> CallContext.isMomentary(failure) ? 2 : 0;
      case ERROR_REASON_INDEX_REBUILDING -> 3;
      case ERROR_REASON_DEADLINE_EXCEEDED -> 4;
      default -> 1;
    };
  }

  /**
   * Whether it says nothing against the search, so that other replicas or partitions may answer.
   */
  static boolean isOfPartition(Failure failure) {
    return switch (ErrorMapper.code(failure.reason())) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, DATA_LOSS, INTERNAL -> true;
      default -> false;
    };
  }

  private Answer ask(Member node, Here here, Supplier<PartitionSearch> request, CallContext whole) {
    try (CallContext.Part part = whole.part(whole.millisLeft())) {
      CallContext context = part.context();
      return new Answer(
          node,
          node.equals(members.self())
              ? Result.of(here.search(context))
              : Result.of(call(node, request.get(), context)),
          null);
    } catch (Throwable e) {
      return new Answer(node, PartitionResult::getDefaultInstance, CallErrors.toFailure(e));
    }
  }

  private byte[] call(Member node, PartitionSearch request, CallContext context) throws Exception {
    context.watch().begin(Phase.FORWARDING);
    try {
      return peers
          .call(
              node,
              PartitionSearchServiceGrpc.getSearchPartitionMethod(),
              request.toByteArray(),
              Math.max(1, context.millisLeft()),
              PeerCalls.NO_LIMIT,
              context.mayUseLeases() ? List.of(PeerCalls.BY_LEASE) : List.of())
          .get();
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof PeerCalls.PeerCallException failed)) {
        throw e;
      }
      throw ErrorMapper.fromStatus(failed.status())
          // A stranger at a member's address has nothing to say to the caller.
          .filter(told -> told.reason() != ERROR_REASON_WRONG_CLUSTER)
          .orElseGet(() -> noAnswer(node, request.getPartitionId(), failed))
          .toException();
    } finally {
      context.watch().end(Phase.FORWARDING);
    }
  }

  private static Failure noAnswer(Member node, long partitionId, PeerCalls.PeerCallException why) {
    return why.status().getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED
        ? PartitionSearches.timedOut(partitionId)
        : Failure.of(
                ERROR_REASON_PARTITION_UNAVAILABLE,
                "no replica of partition %d answers (node %s: %s); retry"
                    .formatted(partitionId, node.nodeId(), why.getMessage()))
            .withRetryAfterMillis(RETRY_AFTER_MILLIS);
  }
}
