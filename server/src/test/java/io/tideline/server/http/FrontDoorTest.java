package io.tideline.server.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.http.Caller.Refusal;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** What the port does with requests that are not ordinary calls. */
final class FrontDoorTest {

  /** More with {@code -Dtideline.rounds=N}. */
  private static final int ROUNDS = 50 * Integer.getInteger("tideline.rounds", 10);

  private static final String SITE = "https://chat.example.org";

  private static final String APPEND =
      "{\"store\":\"im\",\"timeline\":"
          + Caller.timeline("c")
          + ",\"message\":{\"fields\":{\"n\":{\"int64Value\":1}}}}";

  @TempDir private static Path directory;
  private static TestNode node;
  private static Caller http;

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            TestNode.config(directory).with("http.origins=http://localhost:3000, " + SITE),
            InstantSource.system());
    node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
    http = new Caller(node);
  }

  @AfterAll
  static void stop() {
    http.close();
    node.close();
  }

  /** After any other code than NO_ERROR, clients drop the answer that they have got. */
  @Test
  void aRefusalBeforeTheBodyDoesNotCancelTheStreamOfHttp2() throws Exception {
    try (Socket socket = http.connect()) {
      socket.getOutputStream().write(new Http2Frames().begin("Append", "text/plain").toBytes());

      assertThat(Http2Frames.awaitReset(socket.getInputStream())).isZero();
    }
  }

  /** Else a client sends its next call over the connection that is being closed, and loses it. */
  @Test
  void aRefusalBeforeTheBodySaysThatTheConnectionOfHttp1Ends() throws Exception {
    for (String wrong : List.of("Content-Encoding: br", "Origin: http://elsewhere")) {
      try (Socket socket = http.connect()) {
        String head = Caller.head("ListStores") + wrong + "\r\nContent-Length: 2\r\n\r\n";
        socket.getOutputStream().write(bytes(head));
        assertThat(new String(socket.getInputStream().readAllBytes(), ISO_8859_1))
            .contains("Connection: close");
      }
    }
    HttpResponse<String> whole = http.send(http.json("Append", "{}"));
    assertThat(whole.statusCode()).isEqualTo(400);
    assertThat(whole.headers().firstValue("Connection")).isEmpty();
  }

  @Test
  void whatNodesCallOfEachOtherIsNotThere() throws Exception {
    for (String path :
        List.of(
            "/tideline.internal.v1.ReplicaService/Write",
            "/tideline.internal.v1.NewsService/Follow",
            "/tideline.internal.v1.PartitionSearchService/Search",
            "/grpc.health.v1.Health/Check",
            "/consoles")) {
      var call =
          http.to(path, "Content-Type", "application/json").POST(BodyPublishers.ofString("{}"));
      assertThat(http.refused(404, call).code()).isEqualTo("unimplemented");
    }
  }

  @Test
  void wrongRequestsAreToldWhatIsRight() throws Exception {
    String path = Contract.path(Contract.method("ListStores"));
    assertThat(http.refused(405, http.to(path)).message()).contains("use POST");
    assertThat(
            http.refused(415, http.json("ListStores", "{}").setHeader("Content-Type", "text/plain"))
                .message())
        .contains("application/json or application/proto");
    assertThat(http.refused(415, http.json("Tail", "{}")).message()).contains("text/event-stream");
    assertThat(http.refused(501, http.json("ListStores", "{}", "Content-Encoding", "br")).message())
        .contains("Content-Encoding", "\"br\"", "gzip or identity");
    for (String header : List.of("Connect-Timeout-Ms", "Connect-Protocol-Version")) {
      assertThat(http.refused(400, http.json("ListStores", "{}", header, "2s")).detail().getField())
          .isEqualTo(header);
    }
    assertThat(
            http.refused(431, http.json("ListStores", "{}", "Cookie", "x".repeat(9_000))).message())
        .contains("8192 bytes");
  }

  @Test
  void manySmallHeadersAreRefusedBeforeTheyEnd() throws Exception {
    try (Socket socket = http.connect()) {
      socket.getOutputStream().write(bytes(Caller.head("ListStores") + "a:\r\n".repeat(100)));
      assertThat(new String(socket.getInputStream().readAllBytes(), ISO_8859_1))
          .startsWith("HTTP/1.1 431")
          .contains("more than 64 headers");
    }
  }

  /** Each byte keeps the connection from being idle, and none is one of the body. */
  @Test
  @Tag("long")
  void aRequestWhoseTrailersTrickleIsRefusedInTime() throws Exception {
    try (Socket socket = http.connect()) {
      String unended = "Transfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\nX: ";
      socket.getOutputStream().write(bytes(Caller.head("ListStores") + unended));
      await()
          .atMost(Duration.ofSeconds(55))
          .pollInterval(Duration.ofSeconds(3))
          .until(
              () -> {
                boolean isAnswered = socket.getInputStream().available() > 0;
                if (!isAnswered) {
                  socket.getOutputStream().write('x');
                }
                return isAnswered;
              });

      assertThat(new String(socket.getInputStream().readAllBytes(), ISO_8859_1))
          .contains("did not arrive within 40 s");
    }
  }

  @Test
  void errorsNameTheTraceWhetherOrNotTheRequestCanBeRead() throws Exception {
    String id = "a".repeat(32);
    String traceparent = "00-" + id + "-1d7e3a90c4b2f658-01";
    for (String body : List.of("{}", "{\"nonsense\":1}")) {
      assertThat(http.refused(400, http.json("Get", body, "traceparent", traceparent)).detail())
          .matches(detail -> detail.getTraceId().equals(id), "names the trace for " + body);
    }
  }

  @Test
  void deadlineAndClusterOfACallCount() throws Exception {
    assertThat(http.refused(504, http.json("ListStores", "{}", "Connect-Timeout-Ms", "0")).reason())
        .isEqualTo("DEADLINE_EXCEEDED");
    assertThat(
            http.refused(400, http.json("ListStores", "{}", "Tideline-Cluster-Id", "x")).reason())
        .isEqualTo("WRONG_CLUSTER");
    assertThat(http.send(http.json("ListStores", "{}")).headers().firstValue("Tideline-Cluster-Id"))
        .hasValue(node.server().info().clusterId());
  }

  @Test
  void pagesOfListedSitesMayCall() throws Exception {
    HttpResponse<String> preflight =
        http.send(
            http.json("Append", "", "Origin", SITE).method("OPTIONS", BodyPublishers.noBody()));
    assertThat(preflight.statusCode()).isEqualTo(204);
    assertThat(preflight.headers().firstValue("Access-Control-Allow-Headers").orElseThrow())
        .contains("Authorization", "Last-Event-ID", "Connect-Protocol-Version");
    for (HttpResponse<String> response :
        List.of(
            preflight,
            http.send(http.json("ListStores", "{}", "Origin", SITE)),
            http.send(http.json("Append", "{}", "Origin", SITE)))) {
      assertThat(response.headers().allValues("Access-Control-Allow-Origin")).containsExactly(SITE);
    }
  }

  @Test
  void pagesOfOtherSitesWriteNothing() throws Exception {
    String append = APPEND.replace("\"c\"", "\"untouched\"");
    for (String origin : List.of(SITE + ".evil.example", "http://chat.example.org", "null")) {
      Refusal refusal = http.refused(403, http.json("Append", append, "Origin", origin));
      assertThat(refusal.message()).contains(origin, "http.origins");
    }
    assertThat(node.scanned("im", "untouched")).isZero();
  }

  @Test
  void pagesWhoseHostNamePointsToLoopbackReadNoMetrics() throws Exception {
    String get = "GET /metrics HTTP/1.1\r\nHost: %s:7422\r\n\r\n";
    for (String host : List.of("evil.example", "localhost.evil.example", "example.org")) {
      assertThat(firstAnswer(bytes(get.formatted(host)))).startsWith("HTTP/1.1 403").contains(host);
    }
    for (String host : List.of("LocalHost", "127.0.0.1", "[::1]", "chat.example.org")) {
      assertThat(firstAnswer(bytes(get.formatted(host)))).startsWith("HTTP/1.1 200");
    }
  }

  @Test
  void callersWhoTakeNoAnswersKeepNothingFromOthers() throws Exception {
    int each = 50;
    List<Socket> sockets = new ArrayList<>();
    try {
      // One after the other: else the first would be refused for each other.
      for (int i = 0; i < 3 * Api.SCRAPES_MAX; i++) {
        sockets.add(answered(new Http2Frames().takingNothing().get("/metrics"), 1));
      }
      for (int waiting = 0; waiting < 2 * FrontDoor.UNTAKEN_MAX; waiting += each) {
        Http2Frames refused = new Http2Frames().takingNothing();
        for (int i = 0; i < each; i++) {
          refused.call(i % 2 == 0 ? "Append" : "Tail", "{}");
        }
        sockets.add(answered(refused, each));
      }

      assertThat(http.send(http.to("/metrics")).statusCode()).isEqualTo(200);
      assertThat(Caller.metric(node, "tideline_http_calls_bytes")).isZero();
      assertThat(http.refused(400, http.json("Append", "{}")).message()).contains("is missing");
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  private static Socket answered(Http2Frames requests, int count) throws IOException {
    Socket socket = http.connect();
    socket.getOutputStream().write(requests.toBytes());
    Http2Frames.awaitResponses(socket.getInputStream(), count);
    return socket;
  }

  @Test
  void damagedRequestsGetAnAnswerOfTheContractAndLeaveNothingBehind() throws Exception {
    long seed = Contract.seed();
    Random random = new Random(seed);
    String tail = "{\"store\":\"im\",\"positions\":[{\"timeline\":" + Caller.timeline("c") + "}]}";
    String chunks = Integer.toHexString(APPEND.length()) + "\r\n" + APPEND + "\r\n0\r\n\r\n";
    List<byte[]> sound =
        List.of(
            bytes(Caller.raw("Append", APPEND)),
            bytes(
                Caller.head("Append")
                    + "Expect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n"
                    + chunks),
            bytes(
                Caller.raw("Tail", tail)
                    .replace("Host:", "Connect-Timeout-Ms: 5\r\nLast-Event-ID: 1\r\nHost:")),
            bytes("GET /health/ready HTTP/1.1\r\nHost: node\r\nOrigin: " + SITE + "\r\n\r\n"),
            new Http2Frames().call("Append", APPEND).call("Tail", tail).toBytes());
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    logged.start();
    root.addAppender(logged);
    int refusals = 0;
    try {
      for (int round = 0; round < ROUNDS; round++) {
        byte[] request = Contract.damage(sound.get(round % sound.size()), random);
        String answer = firstAnswer(request);
        String story = "seed " + seed + ": " + new String(request, ISO_8859_1) + " -> " + answer;
        assertThat(answer)
            .as(story)
            .doesNotContain("ERROR_REASON_INTERNAL")
            .doesNotStartWith("HTTP/1.1 500");
        if (answer.matches("(?s)HTTP/1.1 [45].*")) {
          refusals++;
          assertThat(answer).as(story).contains("tideline.v1.ErrorDetail");
        }
      }
    } finally {
      root.detachAppender(logged);
    }
    assertThat(refusals).as("seed %d", seed).isGreaterThan(ROUNDS / 4);
    assertThat(logged.list)
        .as("seed %d: strangers cannot fill the log", seed)
        .filteredOn(event -> event.getLoggerName().matches(".*(jetty|\\.http\\.|CallErrors).*"))
        // A node's logback-node.xml silences these.
        .filteredOn(event -> !event.getLoggerName().matches(".*\\.(HostPort|HttpParser)"))
        .isEmpty();
    // The node finds that the reader of a tail has gone when it writes to him.
    await()
        .atMost(Caller.PATIENCE)
        .until(
            () -> {
              node.append("im", "c", "are you there?");
              return Caller.metric(node, "tideline_http_calls_bytes") == 0
                  && Caller.metric(node, "tideline_calls_in_flight_bytes") == 0;
            });
  }

  /** What comes at once; nothing if the node ends the connection. */
  private static String firstAnswer(byte[] request) throws IOException {
    try (Socket socket = http.connect()) {
      socket.getOutputStream().write(request);
      socket.shutdownOutput();
      byte[] answer = new byte[4 << 10];
      return new String(answer, 0, Math.max(0, socket.getInputStream().read(answer)), ISO_8859_1);
    } catch (SocketException reset) {
      return "";
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }
}
