package io.tideline.server.service.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.GetMetaRequest;
import io.tideline.proto.v1.GetMetaResponse;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls.PeerCallException;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Whom a call is passed on to, and when another node is asked. */
class ForwardingTest {

  private static final List<Member> NODES = List.of(node("n1"), node("n2"), node("n3"), node("n4"));
  private static final byte[] REPLY =
      GetMetaResponse.newBuilder().setMeta(Meta.newBuilder().setRevision(7)).build().toByteArray();

  private static final int SMALL = (int) CallMemory.SMALL_BYTES_MAX;

  private final List<String> asked = new ArrayList<>();
  private final Map<String, PeerCallException> failing = new HashMap<>();
  private final AtomicLong now = new AtomicLong();
  private Runnable answering = () -> {};
  private final Forwarding forwarding =
      new Forwarding(
          new Members("cluster", NODES.getFirst(), NODES),
          (target, method, request, millis, entryBytesMax, onlyIfSmall) -> {
            asked.add(target.nodeId());
            answering.run();
            PeerCallException failure = failing.get(target.nodeId());
            return failure == null
                ? CompletableFuture.completedFuture(REPLY)
                : CompletableFuture.failedFuture(failure);
          },
          now::get);
  private final CallMemory memory = new CallMemory(1 << 20, MonotonicClock.SYSTEM);
  private final CallContext context = new CallContext(null, 30_000, memory);
  private final CallContext forwarded =
      new CallContext(null, 30_000, new CallMemory(1 << 20, MonotonicClock.SYSTEM), true);

  @Test
  void onlyWhatHasNoReplicaHereIsPassedOnAndOnlyOnce() throws Exception {
    assertThat(forwarding.isElsewhere(partition("n1", "n2", "n3"), context)).isFalse();
    assertThat(forwarding.isElsewhere(partition("n2", "n3", "n4"), context)).isTrue();
    assertThat(forwarding.isElsewhere(partition("n2", "n3", "n4"), forwarded)).isFalse();
    assertThat(forwarding.isElsewhere(partition(), context)).as("it is everywhere").isFalse();
    assertThatThrownBy(() -> read(forwarded)).isInstanceOf(AssertionError.class);
    assertThat(asked).isEmpty();
  }

  @Test
  void theNodeThatAnsweredIsAskedFirstTheNextTime() throws Exception {
    failing.put("n2", silent(Status.UNAVAILABLE, false));
    failing.put("n3", told(ErrorReason.ERROR_REASON_CORRUPTION));
    assertThat(read(context)).isEqualTo(REPLY);
    assertThat(asked).containsExactly("n2", "n3", "n4");
    assertThat(read(context)).isEqualTo(REPLY);
    assertThat(asked).endsWith("n4", "n4");
  }

  @Test
  void fewNodesCoverManyPartitionsAndASilentOneIsLeftOutForAWhile() throws Exception {
    Map<String, PartitionDescriptor> parts =
        new TreeMap<>(
            Map.of(
                "a",
                partition("n2", "n3"),
                "b",
                partition("n2", "n3"),
                "c",
                partition("n3", "n4"),
                "d",
                partition("n1", "n4")));
    Map<Member, List<String>> best = Map.of(node("n3"), List.of("a", "b", "c"));
    assertThat(forwarding.cover().of(parts.keySet(), parts::get)).isEqualTo(best);

    failing.put("n3", silent(Status.DEADLINE_EXCEEDED, true));
    assertThatThrownBy(
            () ->
                forwarding.read(
                    node("n3"),
                    List.of(parts.get("a")),
                    MetaServiceGrpc.getGetMetaMethod(),
                    GetMetaRequest.getDefaultInstance(),
                    GetMetaResponse.parser(),
                    context))
        .hasCause(failing.get("n3"));
    assertThat(forwarding.cover().of(parts.keySet(), parts::get))
        .isEqualTo(Map.of(node("n2"), List.of("a", "b"), node("n4"), List.of("c", "d")));

    now.addAndGet(11_000);
    assertThat(forwarding.cover().of(parts.keySet(), parts::get)).isEqualTo(best);
    assertThat(forwarding.cover().of(parts.keySet(), parts::get))
        .as("one probe")
        .doesNotContainKey(node("n3"));

    var _ = forwarding.cover().call(node("n3"), () -> REPLY);
    assertThat(forwarding.cover().of(parts.keySet(), parts::get)).isEqualTo(best);
    var _ =
        forwarding
            .cover()
            .call(
                node("n3"),
                () -> {
                  assertThat(forwarding.cover().of(parts.keySet(), parts::get))
                      .as("while it is busy")
                      .doesNotContainKey(node("n3"));
                  return REPLY;
                });
  }

  @Test
  void manyReadsOfAPartitionGoToAllItsCopies() throws Exception {
    assertThat(reads(ReadTurns.READS_OF_ONE)).containsOnlyKeys("n2");
    assertThat(reads(300)).isEqualTo(Map.of("n2", 100L, "n3", 100L, "n4", 100L));
    asked.clear();
    assertThat(write()).isEqualTo(REPLY);
    assertThat(asked).containsExactly("n2");
    now.addAndGet(1_000);
    assertThat(reads(ReadTurns.READS_OF_ONE)).as("few again").containsOnlyKeys("n2");
  }

  @Test
  void aCopyGetsNoneOfThemWhileItIsSlowerThanTheOthers() throws Exception {
    var _ = reads(ReadTurns.READS_OF_ONE);
    Map<String, Long> meanwhile = new HashMap<>();
    List<String> slow = new ArrayList<>();
    answering =
        () -> {
          answering = () -> {};
          slow.add(asked.getLast());
          assertThatCode(() -> meanwhile.putAll(reads(300))).doesNotThrowAnyException();
        };
    assertThat(read(context)).isEqualTo(REPLY);
    assertThat(meanwhile).hasSize(2).doesNotContainKey(slow.getFirst());
    assertThat(reads(300)).containsEntry(slow.getFirst(), 100L);
  }

  @Test
  void aCopyThatFailsInItsTurnIsPassedOver() throws Exception {
    failing.put("n3", silent(Status.UNAVAILABLE, false));
    assertThat(reads(400)).containsKeys("n2", "n3", "n4");
  }

  /** How often each node is asked for so many reads. */
  private Map<String, Long> reads(int count) throws Exception {
    asked.clear();
    for (int i = 0; i < count; i++) {
      assertThat(
              read(new CallContext(null, 30_000, new CallMemory(1 << 20, MonotonicClock.SYSTEM))))
          .isEqualTo(REPLY);
    }
    return asked.stream().collect(Collectors.groupingBy(node -> node, Collectors.counting()));
  }

  @Test
  void aReadThatWasSentIsRepeatedElsewhere() throws Exception {
    failing.put("n2", silent(Status.DEADLINE_EXCEEDED, true));
    failing.put("n3", told(ErrorReason.ERROR_REASON_REPLICA_FAILED));
    assertThat(read(context)).isEqualTo(REPLY);
    assertThat(asked).containsExactly("n2", "n3", "n4");
  }

  @Test
  void whatIsWrongWithTheCallIsWrongEverywhere() {
    failing.put("n2", told(ErrorReason.ERROR_REASON_META_NOT_FOUND));
    assertThat(refusal(() -> read(context)).reason())
        .isEqualTo(ErrorReason.ERROR_REASON_META_NOT_FOUND);
    assertThat(asked).containsExactly("n2");
  }

  @Test
  void ifNobodyAnswersTheHoldersAreNamed() {
    for (Member node : NODES) {
      failing.put(node.nodeId(), silent(Status.UNAVAILABLE, false));
    }
    Failure failure = refusal(() -> read(context));
    assertThat(failure.reason()).isEqualTo(ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE);
    assertThat(failure.message()).contains("n2, n3, n4");
    assertThat(failure.retryAfterMillis()).isPositive();
  }

  @Test
  void aWriteThatWasSentAndNotAnsweredIsUnknownAndNotRepeated() throws Exception {
    failing.put("n2", silent(Status.UNAVAILABLE, true));
    assertThat(refusal(() -> write()).reason()).isEqualTo(ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN);
    assertThat(asked).containsExactly("n2");
    assertThat(write()).as("the next one begins elsewhere").isEqualTo(REPLY);
    assertThat(asked).containsExactly("n2", "n3");
  }

  @Test
  void aWriteGoesOnOnlyWhereItWasSurelyNotDone() throws Exception {
    failing.put("n2", silent(Status.UNAVAILABLE, false));
    failing.put("n3", told(ErrorReason.ERROR_REASON_SHUTTING_DOWN));
    assertThat(write()).isEqualTo(REPLY);
    assertThat(asked).containsExactly("n2", "n3", "n4");
    for (ErrorReason reason :
        List.of(
            ErrorReason.ERROR_REASON_REPLICA_FAILED,
            ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED,
            ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN)) {
      asked.clear();
      failing.put("n4", told(reason));
      assertThat(refusal(() -> write()).reason()).isEqualTo(reason);
      assertThat(asked).containsExactly("n4");
    }
  }

  @Test
  void aWriteIsToldThoughOtherCallsHaveFilledTheMemoryMeanwhile() throws Exception {
    answering =
        () -> {
          CallContext others = new CallContext(null, 30_000, memory);
          others.reserve(memory.limitBytes());
          for (int i = 0; i < memory.limitBytes() / CallMemory.SMALL_SHARE; i += SMALL) {
            others.reserve(SMALL);
          }
        };
    assertThat(write()).isEqualTo(REPLY);
    assertThat(refusal(() -> read(context)).reason())
        .as("a read may be made again")
        .isEqualTo(ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES);
  }

  private byte[] read(CallContext by) throws Exception {
    return forwarding
        .read(
            partition("n2", "n3", "n4"),
            MetaServiceGrpc.getGetMetaMethod(),
            GetMetaRequest.getDefaultInstance(),
            by)
        .bytes();
  }

  private byte[] write() throws Exception {
    return forwarding
        .write(
            partition("n2", "n3", "n4"),
            MetaServiceGrpc.getUpdateMetaMethod(),
            GetMetaRequest.getDefaultInstance(),
            context)
        .bytes();
  }

  private static Failure refusal(org.assertj.core.api.ThrowableAssert.ThrowingCallable call) {
    FailureException refused = catchThrowableOfType(FailureException.class, call);
    assertThat(refused).isNotNull();
    return refused.failure();
  }

  private static PeerCallException silent(Status status, boolean sent) {
    return new PeerCallException(status.asRuntimeException(), sent);
  }

  private static PeerCallException told(ErrorReason reason) {
    StatusRuntimeException status =
        ErrorMapper.toStatus(Failure.of(reason, "on purpose").withRetryAfterMillis(5));
    return new PeerCallException(status, true);
  }

  private static PartitionDescriptor partition(String... nodes) {
    return new PartitionDescriptor(3, 1, new byte[0], new byte[0], List.of(nodes), 1, 1);
  }

  private static Member node(String id) {
    return new Member(id, "127.0.0.1:" + (7_000 + id.charAt(1)), "127.0.0.1:" + id.charAt(1));
  }
}
