package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_RATE_LIMITED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SHUTTING_DOWN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNAUTHENTICATED;
import static io.tideline.proto.v1.Right.RIGHT_APPEND;
import static io.tideline.proto.v1.Right.RIGHT_READ;
import static io.tideline.proto.v1.TimelineServiceGrpc.getAppendMethod;
import static io.tideline.proto.v1.TimelineServiceGrpc.getScanMethod;
import static io.tideline.server.access.Callers.access;
import static io.tideline.server.access.Callers.on;
import static io.tideline.server.node.TestNode.appending;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Deadline;
import io.tideline.proto.internal.v1.NodeAccessServiceGrpc;
import io.tideline.proto.v1.AccountKind;
import io.tideline.proto.v1.AccountLimits;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.CreateAccountRequest;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.ListSlowCallsRequest;
import io.tideline.proto.v1.RevokeTokenRequest;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SlowCall;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.local.LocalCalls;
import io.tideline.server.service.local.LocalRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What holds for a gRPC call holds for the calls of an adapter. */
@Tag("slow")
final class LocalCallsTest {
  private static final int CALL_BYTES = 8 << 20;
  private static final String TRACE_ID = "4bf92f3577b34da6a3ce929d0e0e4736";
  private static final Caller ADMIN = new Caller.Certified(Caller.ADMIN, 0, Long.MAX_VALUE);

  @TempDir private static Path directory;
  private static Callers callers;
  private static TestNode node;

  @BeforeAll
  static void start() throws Exception {
    callers = new Callers(directory);
    node =
        callers.start(
            directory.resolve("data"),
            InstantSource.system(),
            "memory.call_bytes=" + CALL_BYTES,
            "slow_log.write_ms=1");
    node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
    node.createStore("other", SequenceMode.SEQUENCE_MODE_DENSE);
  }

  @AfterAll
  static void stop() {
    node.close();
    callers.close();
  }

  @Test
  void rightsAreThoseOfTheCallerAtEachCall() {
    String token = Callers.service(node, "reader", on("im", RIGHT_READ), on("new", RIGHT_READ));
    try (LocalRequest request = open(new Caller.Bearer("reader", Tokens.id(token)))) {
      assertThat(request.call(getScanMethod(), scan("im", "rights")).getEntriesList()).isEmpty();
      assertThat(request.store("im").getName()).isEqualTo("im");
      assertThat(request.store("im")).isSameAs(request.store("im"));
      assertFails(ERROR_REASON_STORE_NOT_FOUND, () -> request.store("new"));
      assertFails(ERROR_REASON_PERMISSION_DENIED, () -> request.store("other"));
      assertFails(ERROR_REASON_PERMISSION_DENIED, () -> request.store("absent"));
      assertFails(
          ERROR_REASON_PERMISSION_DENIED, () -> request.call(getScanMethod(), scan("other", "c")));
      assertFails(ERROR_REASON_PERMISSION_DENIED, () -> append(request, "rights"));

      var _ =
          access(node.channel())
              .revokeToken(RevokeTokenRequest.newBuilder().setTokenId(Tokens.id(token)).build());

      assertFails(
          ERROR_REASON_UNAUTHENTICATED, () -> request.call(getScanMethod(), scan("im", "rights")));
      assertFails(ERROR_REASON_UNAUTHENTICATED, () -> request.store("im"));
    }
    assertThat(node.scanned("im", "rights")).isZero();
  }

  @Test
  void callsCountAgainstTheAccountsLimitsAndLookUpsDoNot() {
    var _ =
        access(node.channel())
            .createAccount(
                CreateAccountRequest.newBuilder()
                    .setName("limited")
                    .setKind(AccountKind.ACCOUNT_KIND_SERVICE)
                    .addGrants(on("im", RIGHT_APPEND))
                    .setLimits(AccountLimits.newBuilder().setBytesPerSecond(1_024))
                    .build());
    Caller limited = new Caller.Bearer("limited", Tokens.id(Callers.token(node, "limited", 0)));
    try (LocalRequest request = open(limited)) {
      // It takes the account ten minutes to make up for these.
      var _ = request.call(getAppendMethod(), appending("im", "limits", "x".repeat(600 << 10)));

      assertFails(ERROR_REASON_RATE_LIMITED, () -> append(request, "limits"));
      assertThat(request.store("im").getName()).isEqualTo("im");
    }
    assertThat(node.scanned("im", "limits")).isEqualTo(1);
  }

  @Test
  void auditLogHasTheCallerAndTheAddress() {
    String token =
        Callers.account(node, "ana", AccountKind.ACCOUNT_KIND_PERSON, on("im", RIGHT_APPEND));
    try (LocalRequest request = open(new Caller.Bearer("ana", Tokens.id(token)))) {
      var _ = append(request, "audited");
      assertFails(
          ERROR_REASON_PERMISSION_DENIED, () -> request.call(getScanMethod(), scan("im", "c")));
    }

    String ana = "\"caller\":\"ana\",\"address\":\"127.0.0.9\",\"method\":\"TimelineService/";
    String done = "\"token_id\":\"" + Tokens.id(token) + "\"";
    await()
        .untilAsserted(
            () ->
                assertThat(auditLog().lines().filter(line -> line.contains(ana)))
                    .satisfiesExactlyInAnyOrder(
                        line ->
                            assertThat(line)
                                .contains("/Append", done, TRACE_ID, "\"OK\"", "[[\"audited\"]]"),
                        line -> assertThat(line).contains("/Scan", "PERMISSION_DENIED")));
  }

  @Test
  void slowLogAndMetricsHaveTheCalls() throws Exception {
    ListSlowCallsRequest traced = ListSlowCallsRequest.newBuilder().setTraceId(TRACE_ID).build();
    try (LocalRequest request = open(ADMIN)) {
      await()
          .until(
              () -> {
                var _ =
                    request.call(getAppendMethod(), appending("other", "c", "x".repeat(1 << 19)));
                return node.admin().listSlowCalls(traced).getCallsCount() > 0;
              });
      assertFails(
          ERROR_REASON_MALFORMED_REQUEST,
          () -> request.callEncoded(TimelineServiceGrpc.getTrimMethod(), new byte[] {-1}));
    }

    assertThat(node.admin().listSlowCalls(traced).getCallsList())
        .extracting(SlowCall::getMethod)
        .contains("TimelineService/Append");
    assertThat(metrics())
        .containsPattern("_count\\{code=\"INVALID_ARGUMENT\",method=\"TimelineService/Trim\"} 1");
  }

  @Test
  void memoryOfARequestRefusesOthersButNotItsOwnCalls() {
    String large = "x".repeat(100 << 10);
    try (LocalRequest other = open(ADMIN)) {
      try (LocalRequest holder = open(ADMIN)) {
        holder.reserve(2L * CALL_BYTES);

        var _ = holder.call(getAppendMethod(), appending("im", "memory", large));
        assertFails(ERROR_REASON_IN_FLIGHT_BYTES, () -> other.reserve(1 << 20));
        assertFails(
            ERROR_REASON_IN_FLIGHT_BYTES,
            () -> other.call(getAppendMethod(), appending("im", "memory", large)));
        Callers.assertRefused(
            ERROR_REASON_IN_FLIGHT_BYTES,
            () -> node.timelines().append(appending("im", "memory", large)));
      }
      assertThat(other.call(getAppendMethod(), appending("im", "memory", large)).getSequenceId())
          .isEqualTo(2);
    }
    await().until(() -> bytesInFlight() == 0);
  }

  @Test
  void repliesCountUntilTheirScopeOrTheRequestEnds() throws Exception {
    int size = 900 << 10;
    node.append("im", "pages", "x".repeat(size));
    try (LocalRequest request = open(ADMIN)) {
      for (int page = 0; page < 50; page++) {
        try (LocalCalls.Scope scope = request.scope()) {
          assertThat(scope.call(getScanMethod(), scan("im", "pages")).getEntriesCount()).isOne();
        }
      }
      await().until(() -> bytesInFlight() == 0);

      var _ = request.call(getScanMethod(), scan("im", "pages"));
      assertThat(bytesInFlight()).isBetween((long) size, 2L * size);
      assertFails(
          ERROR_REASON_IN_FLIGHT_BYTES,
          () -> {
            for (int page = 0; page < 50; page++) {
              var _ = request.call(getScanMethod(), scan("im", "pages"));
            }
          });
    }
    assertThat(bytesInFlight()).isZero();
  }

  @Test
  void concurrentCallsAnswerInTheOrderOfTheirItems() {
    List<Integer> items = IntStream.range(0, 100).boxed().toList();
    try (LocalRequest request = open(ADMIN)) {
      List<String> answers =
          request.mapConcurrently(
              items, item -> item + ":" + append(request, "row-" + item).getSequenceId());

      assertThat(answers).isEqualTo(items.stream().map(item -> item + ":1").toList());
    }
  }

  @Test
  void noCallBeginsAfterTheDeadlineOrOnceTheCallerHasGone() {
    Deadline passed = Deadline.after(-1, TimeUnit.SECONDS);
    try (LocalRequest late = node.server().localDoor().open(ADMIN, null, passed, null);
        LocalRequest gone = open(ADMIN)) {
      gone.cancel();

      for (LocalRequest request : List.of(late, gone)) {
        assertThat(request.remainingMillis()).isZero();
        assertFails(ERROR_REASON_DEADLINE_EXCEEDED, () -> append(request, "late"));
        try (LocalCalls.Scope scope = request.scope()) {
          assertFails(ERROR_REASON_DEADLINE_EXCEEDED, () -> scope.work(1 << 20));
        }
      }
    }
    assertThat(node.scanned("im", "late")).isZero();
  }

  @Test
  void streamsAndTheMethodsOfNodesAreNotServed() {
    try (LocalRequest request = open(ADMIN)) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> request.callEncoded(TimelineServiceGrpc.getTailMethod(), new byte[0]));
      assertThatIllegalArgumentException()
          .isThrownBy(
              () -> request.callEncoded(NodeAccessServiceGrpc.getShowAccessMethod(), new byte[0]));
    }
  }

  @Test
  void openNodeServesAnybodyUntilItStops() throws Exception {
    TestNode open = TestNode.start(directory.resolve("open"));
    Deadline deadline = Deadline.after(1, TimeUnit.MINUTES);
    try (LocalRequest request =
        open.server().localDoor().open(new Caller.Stranger("nobody"), null, deadline, null)) {
      try (open) {
        open.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
        assertThat(append(request, "c").getSequenceId()).isOne();
      }
      assertFails(ERROR_REASON_SHUTTING_DOWN, () -> append(request, "c"));
      assertFails(ERROR_REASON_SHUTTING_DOWN, () -> request.store("im"));
    }
  }

  private static LocalRequest open(Caller caller) {
    return node.server()
        .localDoor()
        .open(
            caller,
            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.9"), 1),
            Deadline.after(1, TimeUnit.MINUTES),
            "00-" + TRACE_ID + "-00f067aa0ba902b7-01");
  }

  private static AppendResponse append(LocalCalls calls, String conversation) {
    return calls.call(getAppendMethod(), appending("im", conversation, "hello"));
  }

  private static ScanRequest scan(String store, String conversation) {
    return ScanRequest.newBuilder()
        .setStore(store)
        .setTimeline(TestNode.timeline(conversation))
        .build();
  }

  private static String metrics() throws Exception {
    Path admin = callers.certificates().account(Caller.ADMIN);
    return callers.certifiedVisitor(node, admin).get("/metrics").text();
  }

  private static long bytesInFlight() throws Exception {
    String name = "tideline_calls_in_flight_bytes ";
    String line = metrics().lines().filter(it -> it.startsWith(name)).findAny().orElseThrow();
    return (long) Double.parseDouble(line.substring(name.length()));
  }

  private static String auditLog() throws IOException {
    StringBuilder text = new StringBuilder();
    try (Stream<Path> files = Files.list(directory.resolve("data").resolve(AuditLog.DIRECTORY))) {
      for (Path file : files.toList()) {
        text.append(Files.readString(file));
      }
    }
    return text.toString();
  }

  private static void assertFails(ErrorReason reason, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            FailureException.class,
            thrown -> assertThat(thrown.failure().reason()).as("%s", thrown).isEqualTo(reason));
  }
}
