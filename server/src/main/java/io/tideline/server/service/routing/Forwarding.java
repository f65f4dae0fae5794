package io.tideline.server.service.routing;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REPLICA_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_WRONG_CLUSTER;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tideline.lsm.MemoryOnly;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.HeadsResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.cluster.PeerCalls.PeerCallException;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.ObjectSize;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.Outcomes;
import io.tideline.server.slowlog.Phase;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Passes calls about partitions that have no replica on this node on to nodes that have one, in
 * turn until one answers. Which did is asked first the next time, unless there are so many reads
 * that the nodes {@linkplain ReadTurns take turns}.
 *
 * <p>Threading: safe for many threads; blocks the caller's.
 */
public final class Forwarding {

  /** As {@link io.tideline.server.cluster.PeerCalls#call}. */
  public interface Peer {
    CompletableFuture<byte[]> call(
        Member target,
        MethodDescriptor<?, ?> method,
        byte[] request,
        long millis,
        int entryBytesMax,
        List<Metadata.Key<String>> flags);
  }

  /**
   * How long a node is waited for while there are others to ask: longer than a large page takes
   * from a busy disk, and many fit into a caller's deadline.
   */
  private static final long ATTEMPT_MILLIS = 3_000;

  private static final long RETRY_AFTER_MILLIS = 100;
  private static final long PASSED_OVER_SECONDS = 10;

  private final Members members;
  private final String nodeId;
  private final Peer peers;

  /** What replies take once they are parsed, by method. */
  private final Map<String, ObjectSize> replySizes = new ConcurrentHashMap<>();

  /**
   * Node to ask first, by partition: that which answered last, or the one after that which did not.
   */
  private final Map<Long, Member> preferred = new ConcurrentHashMap<>();

  /** Nodes that have failed, and until when they are asked last in a cluster with a home. */
  private final Map<Member, Timeout> passedOver = new ConcurrentHashMap<>();

  private final MonotonicClock monotonic;
  private final ReadTurns turns;
  private final NodeCover cover;

  public Forwarding(Members members, Peer peers, MonotonicClock monotonic) {
    this.monotonic = monotonic;
    this.turns = new ReadTurns(monotonic);
    this.cover = new NodeCover(members, monotonic);
    this.members = members;
    this.nodeId = members.self().nodeId();
    this.peers = peers;
  }

  /**
   * Whether a call about this partition is to be forwarded. One that was forwarded stays here, so
   * two nodes that disagree about the replicas cannot pass it back and forth.
   */
  public boolean isElsewhere(PartitionDescriptor partition, CallContext context) {
    return !context.isForwarded() && !hasReplica(partition);
  }

  /** Whether this node has, or is to have, a replica. */
  public boolean hasReplica(PartitionDescriptor partition) {
    return partition.isOn(nodeId);
  }

  /** The encoded reply to a read of a partition that {@link #isElsewhere}. */
  public Reply read(
      PartitionDescriptor partition,
      MethodDescriptor<?, ?> method,
      Message request,
      CallContext context)
      throws Exception {
    assert isElsewhere(partition, context) : partition;
    byte[] reply = call(partition, method, request, context, true, PeerCalls.NO_LIMIT);
    context.reserve(reply.length);
    return new Reply(reply, reply.length);
  }

  /** The reply to a read of what is elsewhere; its objects are in memory of the call. */
  public <R> R read(
      PartitionDescriptor partition,
      MethodDescriptor<?, R> method,
      Message request,
      Parser<R> parser,
      CallContext context)
      throws Exception {
    return read(partition, method, request, parser, context, PeerCalls.NO_LIMIT);
  }

  /**
   * As above, of one part of several.
   *
   * @param entryBytesMax see {@link PeerCalls#ENTRY_BYTES_MAX}
   */
  public <R> R read(
      PartitionDescriptor partition,
      MethodDescriptor<?, R> method,
      Message request,
      Parser<R> parser,
      CallContext context,
      int entryBytesMax)
      throws Exception {
    return parse(
        call(partition, method, request, context, true, entryBytesMax), method, parser, context);
  }

  NodeCover cover() {
    return cover;
  }

  /** A read of several partitions on one node. If it fails, others are asked first. */
  <R> R read(
      Member node,
      List<PartitionDescriptor> partitions,
      MethodDescriptor<?, R> method,
      Message request,
      Parser<R> parser,
      CallContext context)
      throws Exception {
    MemoryOnly.beforeWaiting();
    partitions.forEach(partition -> context.watch().usesPartition(partition.partitionId()));
    byte[] reply;
    long millis = Math.clamp(context.millisLeft(), 1, ATTEMPT_MILLIS);
    context.watch().begin(Phase.FORWARDING);
    try {
      CompletableFuture<byte[]> call =
          peers.call(
              node, method, request.toByteArray(), millis, PeerCalls.NO_LIMIT, context.flags());
      reply = cover.call(node, () -> context.awaitRead(call));
    } catch (ExecutionException | FailureException e) {
      context.refuseIfOver();
      Optional<Failure> told =
          e.getCause() instanceof PeerCallException failed
              ? ErrorMapper.fromStatus(failed.status())
              : Optional.empty();
      if (told.isEmpty() || mayGoOn(told.get().reason(), true)) {
        cover.avoid(node);
        partitions.forEach(partition -> avoid(partition, node));
      }
      throw e;
    } finally {
      context.watch().end(Phase.FORWARDING);
    }
    return parse(reply, method, parser, context);
  }

  private <R> R parse(
      byte[] reply, MethodDescriptor<?, R> method, Parser<R> parser, CallContext context) {
    context.reserve(reply.length);
    context.reserve(
        replySizes
            .computeIfAbsent(method.getFullMethodName(), name -> replySize(method))
            .measure(reply, reply.length));
    try {
      return parser.parseFrom(reply);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("another node's reply cannot be read", e);
    }
  }

  private static ObjectSize replySize(MethodDescriptor<?, ?> method) {
    var marshaller = (MethodDescriptor.PrototypeMarshaller<?>) method.getResponseMarshaller();
    Message prototype = (Message) Objects.requireNonNull(marshaller.getMessagePrototype());
    return ObjectSize.of(prototype.getDescriptorForType());
  }

  /**
   * The encoded reply to a write that reads first, in a partition that {@link #isElsewhere}. It is
   * small, and no want of memory may hide what was written.
   */
  public Reply write(
      PartitionDescriptor partition,
      MethodDescriptor<?, ?> method,
      Message request,
      CallContext context)
      throws Exception {
    assert isElsewhere(partition, context) : partition;
    byte[] reply = call(partition, method, request, context, false, PeerCalls.NO_LIMIT);
    return new Reply(reply, reply.length);
  }

  /**
   * @param repeatable whether the call may be made again where it is not known what became of it
   */
  private byte[] call(
      PartitionDescriptor partition,
      MethodDescriptor<?, ?> method,
      Message request,
      CallContext context,
      boolean repeatable,
      int entryBytesMax)
      throws Exception {
    MemoryOnly.beforeWaiting();
    List<Member> holders = holders(partition);
    context.watch().usesPartition(partition.partitionId());
    context.watch().begin(Phase.FORWARDING);
    try (ReadTurns.Turn turn =
        repeatable ? turns.next(partition.partitionId(), takingTurns(holders)) : null) {
      Consumer<Member> prefer = holder -> preferred.put(partition.partitionId(), holder);
      if (turn != null) {
        Collections.swap(holders, 0, holders.indexOf(turn.holder()));
        prefer = _ -> {};
      }
      return ask(holders, prefer, partition, method, request, context, repeatable, entryBytesMax);
    } finally {
      context.watch().end(Phase.FORWARDING);
    }
  }

  /**
   * @param holders are asked in this order, until one answers
   * @param prefer told which one should be asked first the next time
   */
  private byte[] ask(
      List<Member> holders,
      Consumer<Member> prefer,
      PartitionDescriptor partition,
      MethodDescriptor<?, ?> method,
      Message request,
      CallContext context,
      boolean repeatable,
      int entryBytesMax)
      throws Exception {
    byte[] bytes = request.toByteArray();
    Failure failure = nobodyAnswers(partition, holders, "there are none");
    for (int i = 0; i < holders.size(); i++) {
      Member holder = holders.get(i);
      boolean last = !repeatable || i == holders.size() - 1;
      long millis = last ? context.millisLeft() : Math.min(context.millisLeft(), ATTEMPT_MILLIS);
      try {
        CompletableFuture<byte[]> call =
            peers.call(holder, method, bytes, Math.max(1, millis), entryBytesMax, context.flags());
        byte[] reply = repeatable ? context.awaitRead(call) : context.awaitWrite(call);
        prefer.accept(holder);
        return reply;
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof PeerCallException failed)) {
          throw e;
        }
        if (repeatable && failed.status().getStatus().getCode() == Status.Code.CANCELLED) {
          // With its own call: that says nothing of the holder, and no other is to be asked.
          context.refuseIfOver();
        }
        Optional<Failure> told = ErrorMapper.fromStatus(failed.status());
        if (told.isPresent() && !mayGoOn(told.get().reason(), repeatable)) {
          throw told.get().toException();
        }
        prefer.accept(holders.get((i + 1) % holders.size()));
        passOver(holder);
        String why = "node " + holder.nodeId() + ": " + failed.getMessage();
        if (told.isEmpty() && failed.wasSent() && !repeatable) {
          throw Outcomes.unknown(why).toException();
        }
        // A stranger at a member's address has nothing to say to the caller.
        failure =
            told.filter(known -> known.reason() != ERROR_REASON_WRONG_CLUSTER)
                .orElseGet(() -> nobodyAnswers(partition, holders, why));
      }
    }
    throw failure.toException();
  }

  /**
   * Whether another node may do what this one has refused: what its replica, disk or memory keeps
   * it from; of a write, only if it was surely not done.
   */
  private static boolean mayGoOn(ErrorReason reason, boolean repeatable) {
    return switch (ErrorMapper.code(reason)) {
      case UNAVAILABLE -> repeatable || reason != ERROR_REASON_REPLICA_FAILED;
      case RESOURCE_EXHAUSTED -> true;
      case DEADLINE_EXCEEDED, DATA_LOSS -> repeatable;
      case FAILED_PRECONDITION -> reason == ERROR_REASON_WRONG_CLUSTER;
      default -> false;
    };
  }

  /**
   * Whether another node reads a partition, which may have a replica here as well. Asks all that
   * have one at once, and does not block.
   *
   * @param read of one of its timelines
   */
  public CompletableFuture<Boolean> isServedElsewhere(
      PartitionDescriptor partition, HeadsRequest read) {
    CompletableFuture<Boolean> isServed = new CompletableFuture<>();
    byte[] request = read.toByteArray();
    CompletableFuture<?>[] answers =
        holders(partition).stream()
            .map(
                holder ->
                    peers
                        .call(
                            holder,
                            TimelineServiceGrpc.getHeadsMethod(),
                            request,
                            ATTEMPT_MILLIS,
                            PeerCalls.NO_LIMIT,
                            List.of())
                        .thenAccept(
                            reply -> {
                              if (hasHead(reply)) {
                                isServed.complete(true);
                              }
                            }))
            .toArray(CompletableFuture<?>[]::new);
    var _ =
        CompletableFuture.allOf(answers).whenComplete((all, failure) -> isServed.complete(false));
    return isServed;
  }

  private static boolean hasHead(byte[] reply) {
    try {
      return HeadsResponse.parseFrom(reply).getResults(0).hasHead();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("another node's reply cannot be read", e);
    }
  }

  /**
   * @throws IllegalStateException if another node has answered a different number of results
   */
  public static void requireCount(int asked, int answered) {
    if (asked != answered) {
      throw new IllegalStateException(
          "another node answers " + answered + " results to " + asked + " timelines");
    }
  }

  /** Other nodes that have a replica, the one to ask first in front. */
  public List<Member> holders(PartitionDescriptor partition) {
    List<Member> holders = new ArrayList<>(members.of(partition.replicas()));
    holders.remove(members.self());
    Member known = preferred.get(partition.partitionId());
    if (known != null && holders.remove(known)) {
      holders.addFirst(known);
    }
    if (members.zones().hasHome()) {
      Map<Member, Integer> distances = new HashMap<>();
      holders.forEach(holder -> distances.put(holder, distance(holder)));
      holders.sort(Comparator.comparing(distances::get));
    }
    return holders;
  }

  /** 0 for a node of this zone, 1 for one of another zone, and 2 for one that has just failed. */
  private int distance(Member holder) {
    Timeout end = passedOver.get(holder);
    return end != null && !end.isExpired() ? 2 : members.zones().isFar(holder) ? 1 : 0;
  }

  private List<Member> takingTurns(List<Member> holders) {
    return members.zones().hasHome()
        ? holders.stream()
            .filter(holder -> holder.equals(holders.getFirst()) || distance(holder) == 0)
            .toList()
        : holders;
  }

  private void passOver(Member holder) {
    passedOver.put(holder, monotonic.after(PASSED_OVER_SECONDS, TimeUnit.SECONDS));
  }

  /** Asks the next of those that have the partition first, for this one does not answer. */
  public void avoid(PartitionDescriptor partition, Member holder) {
    passOver(holder);
    List<Member> others = new ArrayList<>(members.of(partition.replicas()));
    others.remove(members.self());
    if (!others.isEmpty()) {
      preferred.put(
          partition.partitionId(), others.get((others.indexOf(holder) + 1) % others.size()));
    }
  }

  private static Failure nobodyAnswers(
      PartitionDescriptor partition, List<Member> holders, String why) {
    return Failure.of(
            ERROR_REASON_PARTITION_UNAVAILABLE,
            "partition "
                + partition.partitionId()
                + " has no replica here, and the nodes that have one, "
                + holders.stream().map(Member::nodeId).toList()
                + ", do not answer: "
                + why)
        .withRetryAfterMillis(RETRY_AFTER_MILLIS);
  }
}
