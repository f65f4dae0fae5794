package io.tideline.server.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.http.Caller.Refusal;
import io.tideline.server.node.TestNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.net.Socket;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Callers by HTTP hold no more than {@code memory.http_bytes}, and hear why not. */
final class HttpMemoryTest {

  private static final String CALLS = "tideline_http_calls_bytes";
  private static final String CALLS_LIMIT = "tideline_http_calls_limit_bytes";
  private static final String CONNECTIONS = "tideline_http_connections";
  private static final String TAILS = "tideline_tails";

  private static final String TAIL =
      "{\"store\":\"im\",\"heartbeatIntervalMs\":60000,\"positions\":[{\"timeline\":"
          + Caller.timeline("c")
          + "}]}";

  @TempDir private Path directory;
  private TestNode node;
  private Caller http;
  private final List<Socket> sockets = new ArrayList<>();

  private void start(String memory) throws Exception {
    node =
        TestNode.start(
            TestNode.config(directory).with("memory.http_bytes=" + memory), InstantSource.system());
    node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
    http = new Caller(node);
  }

  @AfterEach
  void stop() throws IOException {
    hangUp();
    http.close();
    node.close();
  }

  @Test
  void h4BodyOfAGibibyteIsRefusedByName() throws Exception {
    start("64MiB");
    Socket announced = send(Caller.head("Append") + "Content-Length: " + (1 << 30) + "\r\n\r\n");
    assertThat(refusal(announced).detail().getLimit()).isEqualTo("8388608 bytes");

    Socket chunked = send(Caller.head("Append") + "Transfer-Encoding: chunked\r\n\r\n40000000\r\n");
    chunked.getOutputStream().write(new byte[(8 << 20) + 1]);
    assertThat(refusal(chunked).reason()).isEqualTo("TOO_LARGE");
    awaitMetric(CALLS, 0);
  }

  @Test
  void callerWhoSendsAllBeforeReadingHearsTheRefusal() throws Exception {
    start("64MiB");
    int moreThanSocketsBuffer = 9 << 20;
    String head = Caller.head("Append") + "Content-Length: " + moreThanSocketsBuffer + "\r\n";
    for (String header : List.of("", "Connection: close\r\n")) {
      Socket socket = send(head + header + "\r\n");
      socket.getOutputStream().write(new byte[moreThanSocketsBuffer]);
      assertThat(refusal(socket).reason()).isEqualTo("TOO_LARGE");
    }
    assertThat(refusal(send(head + "Expect: 100-continue\r\n\r\n")).reason())
        .isEqualTo("TOO_LARGE");
  }

  @Test
  void h4BodiesThatNeverEndLeaveRoomForSmallCalls() throws Exception {
    start("8MiB");
    String unfinished = Caller.head("Append") + "Content-Length: 4000000\r\n\r\n";
    send(unfinished + " ".repeat((1 << 20) + 1));
    send(unfinished + " ".repeat(1 << 19));
    await().until(() -> Caller.metric(node, CALLS) > 3 << 20);

    Refusal refusal = http.refused(429, http.json("ListStores", " ".repeat(70_000) + "{}"));
    assertThat(refusal.message()).contains("memory.http_bytes");
    var smallUntilInflated =
        http.json("ListStores", "", "Content-Encoding", "gzip")
            .setHeader("Content-Type", "application/proto")
            .POST(BodyPublishers.ofByteArray(RequestBodyTest.gzip(new byte[70_000])));
    assertThat(http.refused(429, smallUntilInflated).message()).contains("memory.http_bytes");
    assertThat(http.send(smallUntilInflated).headers().firstValue("Retry-After")).hasValue("1");
    assertThat(http.send(http.json("ListStores", "{}")).statusCode()).isEqualTo(200);
    hangUp();
    awaitMetric(CALLS, 0);
  }

  @Test
  void h4ReadersWhoTakeNothingHoldOneMessageEachAsLongAsThereIsRoom() throws Exception {
    start("8MiB");
    for (int i = 0; i < 10; i++) {
      node.append("im", "c", "x".repeat(500_000));
    }
    for (int readers = 1; readers <= 5; readers++) {
      send(new Http2Frames().takingNothing().call("Tail", TAIL).toBytes());
      long held = readers * 500_000L;
      await().until(() -> Caller.metric(node, CALLS) > held);
      assertThat(Caller.metric(node, CALLS)).isLessThan(held + 100_000);
    }
    send(new Http2Frames().takingNothing().call("Tail", TAIL).call("Tail", TAIL).toBytes());
    await().until(() -> Caller.metric(node, CALLS) > 3_500_000);

    // As the first event or as the status, whichever is sooner.
    assertThat(http.send(http.json("Tail", TAIL, "Accept", "text/event-stream")).body())
        .contains("ERROR_REASON_IN_FLIGHT_BYTES", "memory.http_bytes");
    assertThat(Caller.metric(node, CALLS)).isLessThan(Caller.metric(node, CALLS_LIMIT));
    hangUp();
    awaitMetric(CALLS, 0);
    awaitMetric(TAILS, 0);
    awaitMetric("tideline_tails_untaken_bytes", 0);
  }

  @Test
  void h4TailsBeyondTheLimitAreRefusedByNameAndMetricsStillAnswer() throws Exception {
    start("8MiB");
    await()
        .atMost(Caller.PATIENCE)
        .pollInterval(Duration.ofMillis(20))
        .untilAsserted(
            () -> {
              openTails(20);
              assertThat(http.send(http.json("ListStores", "{}")).body())
                  .contains("memory.http_bytes");
            });
    await().until(() -> Caller.metric(node, TAILS) > 200);
    assertThat(Caller.metric(node, CALLS)).isLessThan(Caller.metric(node, CALLS_LIMIT) + 100_000);
    assertThat(http.send(http.to("/health/ready")).statusCode()).isEqualTo(200);
  }

  @Test
  void beyondTheLimitOfConnectionsOnlyProbesAreServed() throws Exception {
    start("8MiB");
    long max = Caller.metric(node, CONNECTIONS + "_limit");
    for (int i = 0; i < max + 20; i++) {
      send("");
    }

    await()
        .untilAsserted(
            () ->
                assertThat(answerTo("GET /console/ HTTP/1.0\r\n\r\n"))
                    .contains(" 503 ", "memory.http_bytes"));
    assertThat(answerTo("GET /health/live HTTP/1.0\r\n\r\n")).endsWith("live\n");
    hangUp();
    await()
        .untilAsserted(
            () -> assertThat(answerTo("GET /console/ HTTP/1.0\r\n\r\n")).contains(" 200 "));
  }

  private String answerTo(String request) throws IOException {
    try (Socket socket = send(request)) {
      sockets.remove(socket);
      return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
    }
  }

  @Tag("long")
  @Test
  void h4TenThousandIdleTailsTakeNoMoreHeapThanIsCounted() throws Exception {
    start("256MiB");
    openTails(1);
    awaitMetric(TAILS, 1);
    long before = heapBytes();
    openTails(9_000);
    awaitMetric(TAILS, 9_001);
    long multiplexed = heapBytes();
    long counted = Caller.metric(node, CALLS);
    for (int i = 1; i < 1_000; i++) {
      send(Caller.raw("Tail", TAIL));
    }
    awaitMetric(TAILS, 10_000);
    long each = (heapBytes() - multiplexed) / 1_000;
    System.out.printf(
        "heap of an idle tail: %d bytes on HTTP/2, %d with a connection of its own%n",
        (multiplexed - before) / 9_000, each);
    assertThat(multiplexed - before).isLessThan(counted);
    assertThat(each).isLessThan(Api.CALL_BYTES + HttpPort.CONNECTION_BYTES);
    hangUp();
    await()
        .atMost(Caller.PATIENCE)
        .until(() -> node.append("im", "c", "anybody?") > 0 && Caller.metric(node, CALLS) == 0);
  }

  private void openTails(int count) throws IOException {
    for (int left = count; left > 0; left -= 100) {
      Http2Frames frames = new Http2Frames();
      for (int i = 0; i < Math.min(left, 100); i++) {
        frames.call("Tail", TAIL);
      }
      send(frames.toBytes());
    }
  }

  private Socket send(String text) throws IOException {
    return send(text.getBytes(ISO_8859_1));
  }

  private Socket send(byte[] bytes) throws IOException {
    Socket socket = http.connect();
    sockets.add(socket);
    socket.getOutputStream().write(bytes);
    return socket;
  }

  private void hangUp() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    sockets.clear();
  }

  /** Of a request whose rest is not read: the node ends the connection behind it. */
  private static Refusal refusal(Socket socket) throws IOException {
    var lines = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
    return Refusal.of(lines.lines().filter(line -> line.startsWith("{")).findFirst().orElseThrow());
  }

  private void awaitMetric(String name, long value) {
    await()
        .atMost(Caller.PATIENCE)
        .untilAsserted(() -> assertThat(Caller.metric(node, name)).as(name).isEqualTo(value));
  }

  private static long heapBytes() {
    // The serial collector leaves garbage in place but at every fourth time.
    for (int i = 0; i < 4; i++) {
      ManagementFactory.getMemoryMXBean().gc();
    }
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }
}
