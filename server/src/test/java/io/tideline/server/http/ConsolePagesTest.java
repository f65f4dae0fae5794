package io.tideline.server.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The console of an open node without TLS. */
final class ConsolePagesTest {

  @TempDir private static Path directory;
  private static TestNode node;
  private static Caller http;

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            TestNode.config(directory).with("http.origins=http://listed.example:8080"),
            InstantSource.system());
    http = new Caller(node);
  }

  @AfterAll
  static void stop() {
    http.close();
    node.close();
  }

  @Test
  void theRootLeadsToThePage() throws Exception {
    for (String path : List.of("/", "/console")) {
      HttpResponse<String> moved = http.send(http.to(path));
      assertThat(moved.statusCode()).isEqualTo(302);
      assertThat(moved.uri().resolve(header(moved, "Location"))).hasPath("/console/");
    }
    HttpResponse<String> page = http.send(http.to("/console/"));

    assertThat(page.body()).contains("<tl-app>");
    assertThat(header(page, "Content-Type")).isEqualTo("text/html; charset=utf-8");
    assertThat(header(page, "X-Content-Type-Options")).isEqualTo("nosniff");
    assertThat(header(page, "Content-Security-Policy"))
        .contains("default-src 'none'", "frame-ancestors 'none'", "'self' 'sha256-")
        .doesNotContain("unsafe", "*");
  }

  @Test
  void aFileIsSentAgainOnlyIfItIsAnother() throws Exception {
    String lit = "/console/lib/lit/index.js";
    HttpResponse<String> first = http.send(http.to(lit));
    String etag = header(first, "ETag");

    for (String kept : List.of(etag, "\"old\", W/" + etag)) {
      assertThat(http.send(http.to(lit, "If-None-Match", kept)).statusCode()).isEqualTo(304);
    }
    assertThat(http.send(http.to("/console/shell/app.js", "If-None-Match", etag)).body())
        .contains("tl-app");
    HttpResponse<String> head = http.send(http.to(lit).HEAD());
    assertThat(head.body()).isEmpty();
    assertThat(header(head, "Content-Length")).isEqualTo("" + first.body().length());
  }

  @Test
  void otherPathsAndMethodsAreRefused() throws Exception {
    for (String path :
        List.of(
            "none.js",
            "shell/",
            "lib/lit/package.json",
            "lib/lit/../../lit-html/3.3.2/lit-html.js")) {
      assertThat(answer("GET /console/" + path + " HTTP/1.1\r\nHost: node\r\n", ""))
          .startsWith("HTTP/1.1 404");
    }
    http.refused(405, http.to("/console/").POST(BodyPublishers.noBody()));
    String own = http.to("").build().uri().toString();
    assertThat(http.refused(501, http.to("/session", "Origin", own).DELETE()).message())
        .contains("is open");
  }

  @ParameterizedTest
  @CsvSource({
    "http://localhost:7422, localhost:7422, , 200",
    "http://[::1]:7422, [::1]:7422, same-origin, 200",
    "http://192.0.2.7, 192.0.2.7, , 200",
    // Through a tunnel, and through proxies that end TLS.
    "http://localhost:9000, localhost:9000, same-origin, 200",
    "https://ops.example, ops.example, same-origin, 200",
    "https://ops.example, 127.0.0.1:7422, same-origin, 200",
    "http://listed.example:8080, listed.example:8080, , 200",
    // Other sites, also of the same host.
    "http://localhost:3000, localhost:7422, , 403",
    "http://localhost:3000, localhost:7422, same-site, 403",
    "https://evil.example:7422, evil.example:7422, , 403",
    "null, localhost:7422, same-origin, 403",
    // Names that a stranger has pointed at the node.
    "http://evil.example:7422, evil.example:7422, , 403",
    "http://localhost.evil.example:7422, localhost.evil.example:7422, same-origin, 403",
  })
  void onlyPagesThatAreSurelyItsOwnMayCall(String origin, String host, String site, int status)
      throws IOException {
    assertThat(call(origin, host, site)).startsWith("HTTP/1.1 " + status);
  }

  @Test
  void whoOpensItUnderAnUnknownNameLearnsWhatToDo() throws IOException {
    assertThat(call("http://db.example:7422", "db.example:7422", null))
        .contains("db.example", "by its IP address", "http.origins");
  }

  @Test
  void callersWhoTakeNoFilesAreCutOffAndKeepNothingFromOthers() throws Exception {
    int each = 64;
    List<Socket> sockets = new ArrayList<>();
    try {
      for (int waiting = 0; waiting <= FrontDoor.UNTAKEN_MAX; waiting += each) {
        Http2Frames requests = new Http2Frames().takingNothing();
        for (int i = 0; i < each; i++) {
          requests.get("/console/lib/uplot/dist/uPlot.esm.js");
        }
        sockets.add(http.connect());
        sockets.getLast().getOutputStream().write(requests.toBytes());
        Http2Frames.awaitResponses(sockets.getLast().getInputStream(), each);
      }

      Http2Frames.awaitReset(sockets.getFirst().getInputStream());
      assertThat(http.send(http.to("/console/")).statusCode()).isEqualTo(200);
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  private static String call(String origin, String host, String site) throws IOException {
    return answer(
        Caller.head("ListStores").replace("Host: node", "Host: " + host)
            + ("Origin: " + origin + "\r\n")
            + (site == null ? "" : "Sec-Fetch-Site: " + site + "\r\n"),
        "{}");
  }

  /** The JDK's client would neither send another host nor leave a path as it is. */
  private static String answer(String head, String body) throws IOException {
    String rest = "Connection: close\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
    try (Socket socket = http.connect()) {
      socket.getOutputStream().write((head + rest).getBytes(ISO_8859_1));
      return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
    }
  }

  private static String header(HttpResponse<?> response, String name) {
    return response.headers().firstValue(name).orElseThrow();
  }
}
