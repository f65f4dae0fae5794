package io.tideline.it.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.ServerProcess;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.AccessServiceGrpc;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.BackupServiceGrpc;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.RestoreServiceGrpc;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchServiceGrpc;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.Transient;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * No caller can stop a node: each method is called with the largest request that it allows, alone
 * and by many at once, on a heap of 512 MiB. Each call has one of its {@link ExpectedOutcomes}, and
 * others are served meanwhile.
 */
@Tag("slow")
class LargestCallsIT {

  private static final List<ServiceDescriptor> SERVICES =
      List.of(
          StoreServiceGrpc.getServiceDescriptor(),
          TimelineServiceGrpc.getServiceDescriptor(),
          MetaServiceGrpc.getServiceDescriptor(),
          CursorServiceGrpc.getServiceDescriptor(),
          ErasureServiceGrpc.getServiceDescriptor(),
          HistoryServiceGrpc.getServiceDescriptor(),
          BackupServiceGrpc.getServiceDescriptor(),
          RestoreServiceGrpc.getServiceDescriptor(),
          SearchServiceGrpc.getServiceDescriptor(),
          AccessServiceGrpc.getServiceDescriptor(),
          AdminServiceGrpc.getServiceDescriptor());

  private static final boolean FULL = "full".equals(System.getProperty("tideline.scale"));

  /** Enough that the largest requests exceed the memory for calls. */
  private static final int AT_ONCE = 16;

  /** The methods that the gate calls in a crowd. The long tier calls all so. */
  private static final Set<String> ONE_OF_EACH_KIND =
      Set.of(
          "BatchAppend",
          "FanOut",
          "Scan",
          "Sync",
          "Tail",
          "BatchGetMeta",
          "SearchMessages",
          "ChangeMembers",
          "SyncInbox");

  private static final int MANY_AT_ONCE = 64;

  /** So few that a lone search stays far below its time limit on a starved machine. */
  private static final int FEW_INDEXED = 200;

  private static final int LARGE_TIMELINES = FULL ? 700 : 60;
  private static final int FILTERED_ROWS = FULL ? 1_000 : 20;

  /**
   * At the full size no more than a second. The small size also runs on machines that do other
   * things as well: there it tells a busy node from one that serves nobody else.
   */
  private static final long OTHERS_P99_MILLIS_MAX = FULL ? 1_000 : 5_000;

  @RegisterExtension final Nodes nodes = new Nodes();

  private final SoftAssertions softly = new SoftAssertions();
  private ServerProcess node;

  @BeforeEach
  void startNode() {
    // The calls of a crowd take turns, and the node must not give the last one up.
    node =
        nodes.start(
            NodeConfig.defaults()
                .with("grpc.wait_ms_max", 300_000)
                .with("limits.search_ms_max", 60_000));
  }

  @AfterEach
  void checkOutcomesAndLog() {
    softly.assertAll();
    assertThat(node.log()).doesNotContain("OutOfMemoryError").doesNotContain("defect of this");
  }

  @Test
  void everyCallIsAnsweredOrRefusedByNameAndOthersAreServed() {
    LargestRequests requests = prepare(FEW_INDEXED);
    try (Wire other = new Wire(ServerProcess.HOST, node.grpcPort())) {
      for (MethodDescriptor<?, ?> method : methods()) {
        Message request = requests.of(method.getFullMethodName());
        callAlone(method, request);
        if (ONE_OF_EACH_KIND.contains(method.getBareMethodName())) {
          callInACrowd(method, request, AT_ONCE, () -> assertServed(other));
        }
      }
    }
  }

  @Test
  void theCallsOfAMessengerAreAnsweredOrRefusedByName() {
    callAMessenger(ONE_OF_EACH_KIND::contains);
  }

  @Tag("long")
  @Test
  void eachCallOfAMessengerIsInACrowdToo() {
    callAMessenger(_ -> true);
  }

  private void callAMessenger(Predicate<String> isCalledInACrowd) {
    LargestRequests.prepare(node.wire(), 0, 0);
    LargestDeliveries.prepare(node.wire());
    try (Wire other = new Wire(ServerProcess.HOST, node.grpcPort())) {
      LargestDeliveries.requests()
          .forEach(
              (method, request) -> {
                callAlone(method, request);
                if (isCalledInACrowd.test(method.getBareMethodName())) {
                  callInACrowd(method, request, AT_ONCE, () -> assertServed(other));
                }
              });
    }
  }

  @Tag("long")
  @Test
  void othersWaitLittleBesideLargerCrowds() {
    LargestRequests requests = prepare(LargestSearches.MESSAGES);
    try (OtherCaller others = new OtherCaller(node)) {
      for (MethodDescriptor<?, ?> method : methods()) {
        String name = method.getFullMethodName();
        Message request = requests.of(name);
        callAlone(method, request);
        var _ = others.p99Millis();
        callInACrowd(method, request, MANY_AT_ONCE, () -> {});
        LargestRequests.idsOnly(request)
            .ifPresent(projected -> callInACrowd(method, projected, MANY_AT_ONCE, () -> {}));
        softly
            .assertThat(others.p99Millis())
            .as("p99 of others in ms, beside %s", name)
            .isLessThanOrEqualTo(OTHERS_P99_MILLIS_MAX);
        assertThat(others.problem()).as("after %s", name).isEmpty();
      }
    }
  }

  @Tag("long")
  @Test
  void searchesThatPassManyLongNamesAreAnsweredOrRefusedByName() {
    LargestSearches.prepareLongNames(node.wire());
    for (SearchMessagesRequest request : LargestSearches.overLongNames()) {
      Set<String> expected = new TreeSet<>(ExpectedOutcomes.inACrowd("SearchMessages"));
      if (request.hasScope()) {
        // The names that it finds exceed the 4 MiB of a scope.
        expected.remove(ExpectedOutcomes.ANSWERED);
        expected.add("TOO_LARGE");
      }
      assertThat(call(SearchServiceGrpc.getSearchMessagesMethod(), request, MANY_AT_ONCE, () -> {}))
          .isSubsetOf(expected);
      assertThat(node.isAlive()).isTrue();
    }
  }

  private LargestRequests prepare(int indexed) {
    LargestRequests.prepare(node.wire(), LARGE_TIMELINES, FILTERED_ROWS);
    LargestSearches.prepare(node.wire(), indexed);
    return LargestRequests.create(indexed);
  }

  /** All but the stream that carries calls of the others. */
  private static List<MethodDescriptor<?, ?>> methods() {
    return SERVICES.stream()
        .<MethodDescriptor<?, ?>>flatMap(service -> service.getMethods().stream())
        .filter(method -> method.getType().clientSendsOneMessage())
        .toList();
  }

  /** Waits for room, because what the last crowd has written may still be on its way to disk. */
  private void callAlone(MethodDescriptor<?, ?> method, Message request) {
    String name = method.getBareMethodName();
    Set<String> outcomes =
        await("room for " + name)
            .until(
                () -> call(method, request, 1, () -> {}),
                ended -> Collections.disjoint(ended, ExpectedOutcomes.OVERLOAD));
    softly.assertThat(outcomes).as("%s alone", name).containsOnly(ExpectedOutcomes.alone(name));
  }

  private void callInACrowd(
      MethodDescriptor<?, ?> method, Message request, int count, Runnable meanwhile) {
    String name = method.getBareMethodName();
    long start = System.nanoTime();
    Set<String> outcomes = call(method, request, count, meanwhile);
    System.out.printf(
        "%-20s %,6d ms: %s%n", name, (System.nanoTime() - start) / 1_000_000, outcomes);
    softly
        .assertThat(outcomes)
        .as("%s in a crowd", name)
        .isSubsetOf(ExpectedOutcomes.inACrowd(name));
    assertThat(node.isAlive()).as("after %s", name).isTrue();
  }

  private Set<String> call(
      MethodDescriptor<?, ?> method, Message request, int count, Runnable meanwhile) {
    byte[] encoded = request.toByteArray();
    List<LargeCall> calls =
        Stream.generate(() -> new LargeCall(node.wire().channel(), method, encoded))
            .limit(count)
            .toList();
    try {
      meanwhile.run();
      Set<String> outcomes = new TreeSet<>();
      calls.forEach(call -> outcomes.addAll(call.outcomes()));
      return outcomes;
    } finally {
      calls.forEach(LargeCall::close);
    }
  }

  /** A caller on another connection writes, and reads what it wrote. */
  private static void assertServed(Wire other) {
    AppendRequest append =
        AppendRequest.newBuilder()
            .setStore(LargestRequests.DENSE)
            .setTimeline(Wire.id("small"))
            .setMessage(Wire.text("something short"))
            .setMessageKey(UUID.randomUUID().toString())
            .build();
    ConditionFactory room = await("others are served").ignoreExceptionsMatching(Transient.OVERLOAD);
    long id = room.until(() -> other.timelines().append(append), Objects::nonNull).getSequenceId();
    TimelineHead head =
        room.until(() -> other.head(append.getStore(), append.getTimeline()), Objects::nonNull);
    assertThat(head.getLastSequenceId()).isEqualTo(id);
    assertThat(other.health().check(HealthCheckRequest.getDefaultInstance()).getStatus())
        .isEqualTo(ServingStatus.SERVING);
  }
}
