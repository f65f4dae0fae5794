package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_RATE_LIMITED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;
import static io.tideline.server.access.Callers.access;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.scan;
import static io.tideline.server.access.Callers.timelines;
import static io.tideline.server.access.TestIssuer.own;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.common.primitives.Bytes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tideline.proto.v1.DropIssuerRequest;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.FilterList;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.LatestRequest;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.Right;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.UserLimits;
import io.tideline.server.Transient;
import io.tideline.server.access.Visitor.Way;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.error.Limits;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.Socket;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What one end user who means harm can take from a node, and from its other callers. */
@Tag("slow")
final class HostileUsersTest {
  private static final String INBOXES = "inboxes";
  private static final String WATCHED = "watched";
  private static final Duration PATIENCE = Duration.ofSeconds(20);
  private static final MethodDescriptor<ScanRequest, ScanResponse> SCAN =
      TimelineServiceGrpc.getScanMethod();
  private static final String SCAN_PATH = "/" + SCAN.getFullMethodName();
  private static final String TAIL_PATH = "/tideline.v1.TimelineService/Tail";

  /** Less than the refused requests of any one caller in a test would keep. */
  private static final long KEPT_BYTES_MAX = 7 << 20;

  @TempDir private static Path directory;
  private static Callers callers;
  private static TestNode node;

  private final List<AutoCloseable> opened = new ArrayList<>();

  /** Of the calls that were {@linkplain #begin begun}. */
  private final Queue<String> ends = new ConcurrentLinkedQueue<>();

  private TestIssuer app;

  @BeforeAll
  static void start() throws Exception {
    callers = new Callers(directory);
    node =
        callers.start(directory.resolve("data"), InstantSource.system(), "memory.http_bytes=16MiB");
    node.createStore(INBOXES, SequenceMode.SEQUENCE_MODE_DENSE);
    node.append(INBOXES, "c", "hello");
    for (int i = 0; i < 7; i++) {
      node.append(INBOXES, "large", "x".repeat(500_000));
    }
    for (int i = 0; i < 140; i++) {
      node.append(INBOXES, "many", "hello");
    }
    for (int i = 0; i < 9; i++) {
      node.append(INBOXES, "wide", "x".repeat(500_000));
    }
    TestIssuer.createPairs(node, WATCHED, StoreOptions.newBuilder().setAuditAll(true).build());
  }

  @BeforeEach
  void createIssuer() {
    app = TestIssuer.create(node, "app", InstantSource.system(), own(INBOXES), own(WATCHED));
  }

  @AfterEach
  void hangUp() throws Exception {
    closeOpened();
    var _ =
        access(node.channel()).dropIssuer(DropIssuerRequest.newBuilder().setName("app").build());
  }

  @AfterAll
  static void stop() {
    callers.close();
    node.close();
  }

  /** Only the handshake makes one. A later ticket would arrive on an idle connection. */
  @Test
  void changingAndForgedTokensMakeNoSessionTickets() throws Exception {
    SSLContext tls = callers.certificates().clientContext(null);
    HttpClient http = HttpClient.newBuilder().sslContext(tls).build();
    opened.add(http::shutdownNow);
    List<String> tokens =
        List.of(app.token("c"), app.token("d"), app.withNewKey("1").token("forged"));
    var _ = new Visitor(node, callers.stranger(node), http, null).get("/health/live");
    int ofHandshake = Collections.list(tls.getClientSessionContext().getIds()).size();
    for (int i = 0; i < 45; i++) {
      var _ =
          new Visitor(node, callers.stranger(node), http, tokens.get(i % 3))
              .call(Way.CONNECT, SCAN, scanOf("c"));
    }

    assertThat(Collections.list(tls.getClientSessionContext().getIds()))
        .isNotEmpty()
        .hasSize(ofHandshake);
  }

  @Test
  void auditHasNoNamesOfRefusedCallsAndLongLinesCostCalls() {
    limit(UserLimits.newBuilder().setCallsPerSecond(1));
    for (String user : List.of("own", "prying")) {
      Channel channel = as(user);
      HeadsRequest.Builder heads = HeadsRequest.newBuilder().setStore(WATCHED);
      for (int i = 0; i < 1_000; i++) {
        heads.addTimelines(TestIssuer.pair("own", i + user + "-".repeat(100)));
      }
      for (int i = 0; i < 10; i++) {
        var _ = catchThrowable(() -> timelines(channel).heads(heads.build()));
      }
    }
    var _ =
        timelines(as("last"))
            .heads(
                HeadsRequest.newBuilder()
                    .setStore(WATCHED)
                    .addTimelines(TestIssuer.pair("last", "marker"))
                    .build());

    String audit = await().atMost(PATIENCE).until(this::audit, text -> text.contains("marker"));
    Stream<String> theirs = audit.lines().filter(line -> line.matches(".*user:app/(own|prying).*"));
    assertThat(theirs.mapToInt(String::length).sum()).isBetween(16 << 10, 64 << 10);
    assertThat(audit).contains("0own-", "more_timelines", "user:app/prying");
    assertThat(audit).doesNotContain("0prying-");
  }

  /** Their replies are a few bytes, and they are no more than his burst. */
  @Test
  void costlyReadsEndInRateLimited() {
    limit(UserLimits.newBuilder().setCallsPerSecond(1).setBurst(20));
    FilterList.Builder absent = FilterList.newBuilder();
    absent.addAllFilters(Collections.nCopies(1_023, Filter.newBuilder().setExists("no").build()));
    Projection ids = Projection.newBuilder().setIdsOnly(true).build();
    ScanRequest filtered =
        scanOf("many").toBuilder().setFilter(Filter.newBuilder().setOr(absent)).build();
    ScanRequest projected = scanOf("wide").toBuilder().setProjection(ids).build();
    LatestRequest.Builder latest = LatestRequest.newBuilder().setStore(INBOXES).setProjection(ids);
    SyncRequest.Builder sync = SyncRequest.newBuilder().setStore(INBOXES).setProjection(ids);
    for (int i = 0; i < 9; i++) {
      latest.addTimelines(TestNode.timeline("latest"));
      sync.addPositionsBuilder().setTimeline(TestNode.timeline("sync"));
    }
    node.append(INBOXES, "latest", "x".repeat(500_000));
    node.append(INBOXES, "sync", "x".repeat(500_000));
    Map<String, Function<Channel, Object>> costly =
        Map.of(
            "many", user -> timelines(user).scan(filtered),
            "wide", user -> timelines(user).scan(projected),
            "latest", user -> timelines(user).latest(latest.build()),
            "sync", user -> timelines(user).sync(sync.build()));

    costly.forEach(
        (user, read) -> {
          Channel channel = as(user);
          assertRefused(ERROR_REASON_RATE_LIMITED, () -> readAWholeBurst(channel, read));
        });
    readAWholeBurst(as("c"), user -> timelines(user).scan(scanOf("c")));
  }

  private static void readAWholeBurst(Channel channel, Function<Channel, Object> read) {
    for (int i = 0; i < 20; i++) {
      var _ = read.apply(channel);
    }
  }

  private String audit() throws IOException {
    StringBuilder text = new StringBuilder();
    try (Stream<Path> files = Files.list(directory.resolve("data").resolve(AuditLog.DIRECTORY))) {
      for (Path file : files.toList()) {
        text.append(Files.readString(file));
      }
    }
    return text.toString();
  }

  @Test
  void bodiesThatNeverEndLeaveTheHttpPortToOthers() throws Exception {
    String head =
        "POST %s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                .formatted(SCAN_PATH)
            + "Content-Length: 200000\r\nAuthorization: Bearer %s\r\n\r\n"
                .formatted(app.token("stalling"));
    int sent = 0;
    for (int i = 0; i < 60; i++) {
      Socket socket =
          RawConnection.connect(callers, node.server().info().address().httpAddress(), "http/1.1");
      opened.add(socket);
      byte[] begun = (head + " ".repeat(i < 28 ? 140_000 : 33_000 / 2)).getBytes(US_ASCII);
      // One that is refused may be cut off.
      sent += catchThrowable(() -> socket.getOutputStream().write(begun)) == null ? 1 : 0;
    }
    assertThat(sent).as("bodies that were begun").isPositive();

    Visitor other = callers.visitor(node, app.token("c"));
    for (int i = 0; i < 10; i++) {
      Visitor.Answer answer = other.call(Way.CONNECT, SCAN, scanOf("c"));
      assertThat(answer.code()).as(answer.text()).isEqualTo(Status.Code.OK);
    }
  }

  @Test
  void requestsAreSmallHoweverTheyTravel() throws Exception {
    ScanRequest large = scanOf("c".repeat(256 << 10));
    Visitor user = callers.visitor(node, app.token("c"));

    for (String compression : List.of("identity", "gzip")) {
      ErrorDetail told =
          assertRefused(
              ERROR_REASON_TOO_LARGE,
              () -> timelines(as("c")).withCompression(compression).scan(large));
      assertThat(told.getLimit()).isEqualTo("262144 bytes");
    }
    assertThat(user.call(Way.CONNECT, SCAN, large).text()).contains("TOO_LARGE", "262144 bytes");
  }

  @Test
  void requestsThatHaveArrivedHoldNothingOfTheUsers() throws Exception {
    Visitor user = callers.visitor(node, app.token("c"));
    for (int i = 0; i < 18; i++) {
      for (Way way : Way.of(SCAN)) {
        assertThat(user.call(way, SCAN, scanOf("d".repeat(200_000))).code())
            .isEqualTo(Status.Code.PERMISSION_DENIED);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"identity", "gzip"})
  void requestsThatAreNotEndedCountAsWhatTheyGrowTo(String compression) {
    Channel user = as(compression);
    for (int i = 0; i < 18; i++) {
      begin(user, compression).sendMessage(scanOf("d".repeat(200_000)));
    }

    await().atMost(PATIENCE).until(() -> ends.size() >= 3);
    assertThat(ends).allMatch(end -> end.contains("requests that have not arrived whole"));
  }

  @Test
  void callsWithoutARequestDoNotPileUp() throws Exception {
    limit(UserLimits.newBuilder().setBurst(5).setTails(1));
    Channel user = as("piling");
    for (int i = 0; i < 20; i++) {
      var _ = begin(user);
    }

    await().atMost(PATIENCE).until(() -> ends.size() == 14);
    assertThat(ends).allMatch(end -> end.contains("6 calls that have not ended"));
    assertThat(scan(as("c"), INBOXES)).isOne();
    closeOpened();
    await()
        .ignoreExceptionsMatching(Transient.reasons(ErrorReason.ERROR_REASON_RATE_LIMITED))
        .until(() -> timelines(user).scan(scanOf("piling")) != null);
  }

  @Tag("long")
  @Test
  void callWhoseRequestDoesNotComeEndsAndATailDoesNot() {
    var tail = Callers.tail(as("patient"), INBOXES, "patient");
    var _ = begin(as("patient"));

    await().atMost(PATIENCE).until(() -> !ends.isEmpty());
    assertThat(ends.peek()).contains("DEADLINE_EXCEEDED", "did not arrive");
    node.append(INBOXES, "patient", "still there");
    assertThat(tail.next().toString()).contains("still there");
  }

  @Test
  void refusedCallsThatTheirCallerNeverEndsKeepNothing() throws Exception {
    limit(UserLimits.newBuilder().setCallsPerSecond(1_000).setBurst(1_000));
    String user = app.token("lingering");
    String account = Callers.service(node, "lingering", Callers.on(INBOXES, Right.RIGHT_READ));
    try (RawConnection raw = RawConnection.toGrpc(callers, node)) {
      long before = liveHeap();
      leaveRefused(raw, user, Limits.USER_REQUEST_BYTES_MAX, 20, SCAN_PATH, TAIL_PATH);
      awaitHeapAsBefore(before, "of a user");
      leaveRefused(raw, account, Limits.REQUEST_BYTES_MAX, 1, SCAN_PATH, TAIL_PATH);
      awaitHeapAsBefore(before, "of an account");

      // Those that are refused before their request is read keep their streams and headers.
      leaveRefused(raw, user, 0, 1, "/tideline.v1.TimelineService/Append", "/no.Such/Method");
      leaveRefused(raw, null, Limits.STOCK_REQUEST_BYTES_MAX, 1, SCAN_PATH, RawConnection.HEALTH);
      assertThat(raw.answeredAndNotReset()).isZero();
    }
  }

  /** There the streams of some callers stay. */
  @Tag("long")
  @Test
  void norDoTheyKeepTheirRequestsOnAnOpenNode() throws Exception {
    try (TestNode open =
            TestNode.start(TestNode.config(directory.resolve("open")), InstantSource.system());
        RawConnection raw = RawConnection.inPlainText(open)) {
      long before = liveHeap();
      leaveRefused(raw, null, Limits.REQUEST_BYTES_MAX, 1, SCAN_PATH, TAIL_PATH);
      awaitHeapAsBefore(before, "of anybody");
    }
  }

  /**
   * Makes calls whose request is too large, or is two, and neither ends nor resets them.
   *
   * @param times of each that is compressed
   */
  private static void leaveRefused(
      RawConnection raw, @Nullable String token, int bytesMax, int times, String... paths)
      throws IOException {
    byte[] tooLarge = RawConnection.message(bytesMax + 1, true);
    byte[] packed = RawConnection.message(200_000, true);
    byte[] plain = RawConnection.message(200_000, false);
    for (String agent : List.of("user-agent grpc-c/1", "user-agent other")) {
      for (String path : paths) {
        raw.begin(path, token, agent);
        raw.sendUnended(Bytes.concat(plain, plain));
        for (int i = 0; i < 2 * times; i++) {
          raw.begin(path, token, agent, "grpc-encoding gzip");
          raw.sendUnended(i % 2 == 0 ? tooLarge : Bytes.concat(packed, packed));
        }
      }
    }
  }

  /** A call's thread may hold its request a moment longer than its caller waits. */
  private static void awaitHeapAsBefore(long before, String whose) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(liveHeap() - before).as(whose).isLessThan(KEPT_BYTES_MAX));
  }

  private static long liveHeap() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  @Test
  void framesOfOneByteHoldNoMemory() throws Exception {
    try (RawConnection user = RawConnection.toGrpc(callers, node)) {
      assertThat(user.bytesHeldByTrickles(SCAN_PATH, app.token("trickling"))).isLessThan(16 << 20);
    }
  }

  @Test
  void norDoThoseOfHealthChecksOnAUsersConnection() throws Exception {
    try (RawConnection user = RawConnection.toGrpc(callers, node)) {
      user.begin(SCAN_PATH, app.token("healthy"));
      assertThat(user.bytesHeldByTrickles(RawConnection.HEALTH, null)).isLessThan(16 << 20);
    }
  }

  @Tag("long")
  @Test
  void whoReadsNoRefusalsIsCutOff() throws Exception {
    var trim = TimelineServiceGrpc.getTrimMethod();
    assertThat(MethodRule.of(trim).isForUsers()).as("its headers alone are refused").isFalse();
    String token = app.token("deaf".repeat(32));
    try (RawConnection user = RawConnection.toGrpc(callers, node)) {
      user.begin(SCAN_PATH, token);
      var _ = catchThrowable(() -> user.beginUnread(10_000, "/" + trim.getFullMethodName(), token));

      // Sooner than a connection that says nothing is given up.
      await().atMost(PATIENCE).until(() -> catchThrowable(user::poke) instanceof IOException);
    }
  }

  @Test
  void repliesThatAreNotTakenDoNotPileUp() throws Exception {
    Channel user = as("large");
    for (int i = 0; i < 4; i++) {
      ClientCall<ScanRequest, ScanResponse> call = begin(user);
      call.sendMessage(scanOf("large").toBuilder().setLimitBytes(4 << 20).build());
      call.halfClose();
    }

    await().atMost(PATIENCE).until(() -> ends.size() == 2);
    assertThat(ends).allMatch(end -> end.contains("replies that they have not taken"));
    closeOpened();
    await()
        .ignoreExceptionsMatching(
            Transient.reasons(
                ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES, ErrorReason.ERROR_REASON_RATE_LIMITED))
        .until(() -> timelines(user).scan(scanOf("large")) != null);
  }

  @Test
  void bytesAreLimitedForCallsAndTails() {
    limit(UserLimits.newBuilder().setBytesPerSecond(100_000));
    node.append(INBOXES, "tailing", "x".repeat(500_000));
    node.append(INBOXES, "scanning", "x".repeat(500_000));

    var _ = timelines(as("scanning")).scan(scanOf("scanning"));
    var _ = timelines(as("tailing")).tail(tailOf("tailing", 1)).next();

    for (String user : List.of("tailing", "scanning")) {
      ErrorDetail told =
          assertRefused(ERROR_REASON_RATE_LIMITED, () -> timelines(as(user)).scan(scanOf(user)));
      assertThat(told.getLimit()).isEqualTo("100000 bytes a second");
      assertThat(told.getRetryAfterMs()).isBetween(1L, 4_100L);
    }
    assertThat(scan(as("c"), INBOXES)).isOne();
  }

  @Test
  void tailNamesATimelineOnce() {
    ErrorDetail told =
        assertRefused(
            ERROR_REASON_OUT_OF_RANGE, () -> timelines(as("c")).tail(tailOf("c", 2)).next());

    assertThat(told.getField()).isEqualTo("positions[1].timeline");
  }

  /** What docs/operating/security.md says is not defended. */
  @Test
  void forgerKeepsNewTokensOffAConnectionThatHeShares() {
    ManagedChannel proxy =
        callers.certificates().channel(node.server().info().address().grpcAddress(), null);
    opened.add(proxy::shutdownNow);
    Channel forger = Callers.with(proxy, "authorization", "Bearer " + app.forgedToken("c"));

    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(1))
        .untilAsserted(
            () -> {
              Channel honest = Callers.with(proxy, "authorization", "Bearer " + app.token("c"));
              for (int i = 0; i < 20; i++) {
                var _ = catchThrowable(() -> scan(forger, INBOXES));
              }
              assertRefused(ERROR_REASON_RATE_LIMITED, () -> scan(honest, INBOXES));
            });
  }

  private Channel as(String user) {
    return callers.bearer(node, app.token(user));
  }

  private void limit(UserLimits.Builder limits) {
    var _ = access(node.channel()).alterIssuer(app.alter().setLimits(limits).build());
  }

  /** A call that has sent no request, and takes no reply. */
  private ClientCall<ScanRequest, ScanResponse> begin(Channel channel) {
    return begin(channel, "identity");
  }

  private ClientCall<ScanRequest, ScanResponse> begin(Channel channel, String compression) {
    ClientCall<ScanRequest, ScanResponse> call =
        channel.newCall(
            // Or its headers would wait for the request.
            SCAN.toBuilder().setType(MethodDescriptor.MethodType.BIDI_STREAMING).build(),
            CallOptions.DEFAULT.withCompression(compression));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            ends.add(status.toString());
          }
        },
        new Metadata());
    opened.add(() -> call.cancel("the test hangs up", null));
    return call;
  }

  private void closeOpened() throws Exception {
    for (AutoCloseable one : opened) {
      one.close();
    }
    opened.clear();
  }

  private static ScanRequest scanOf(String timeline) {
    return ScanRequest.newBuilder()
        .setStore(INBOXES)
        .setTimeline(TestNode.timeline(timeline))
        .build();
  }

  private static TailRequest tailOf(String timeline, int times) {
    SyncPosition start = SyncPosition.newBuilder().setTimeline(TestNode.timeline(timeline)).build();
    return TailRequest.newBuilder()
        .setStore(INBOXES)
        .addAllPositions(Collections.nCopies(times, start))
        .build();
  }
}
