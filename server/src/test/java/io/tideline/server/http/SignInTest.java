package io.tideline.server.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Struct;
import io.tideline.proto.v1.CreateTokenResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.access.AuditLog;
import io.tideline.server.access.Tokens;
import io.tideline.server.node.TestNode;
import io.tideline.server.tls.CertifiedKey;
import io.tideline.server.tls.TestCertificates;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Sessions of the console on a secured node, with the headers that a browser would send. */
@Tag("slow")
@Timeout(60)
final class SignInTest {

  private static final String LISTED = "https://chat.example.org";
  private static final String SCAN = "{\"store\":\"im\",\"timeline\":" + Caller.timeline("c") + "}";

  @TempDir private static Path directory;
  private static TestCertificates certificates;
  private static TestNode node;
  private static Caller admin;
  private static Caller browser;
  private static String own;

  private record Session(String setCookie, String proof) {
    String cookie() {
      return setCookie.substring(0, setCookie.indexOf(';'));
    }

    String[] from(String origin) {
      return new String[] {
        "Origin", origin, "Cookie", "a=\"; " + cookie(), "Tideline-Session", proof
      };
    }
  }

  @BeforeAll
  static void start() throws Exception {
    certificates = new TestCertificates(directory.resolve("certs"));
    CertifiedKey key = CertifiedKey.read(certificates.account("admin"));
    node =
        TestNode.start(
            TestNode.config(directory.resolve("data"))
                .with(
                    "security.mode=enforce",
                    "tls.directory=" + certificates.node("node-1"),
                    "http.origins=" + LISTED),
            InstantSource.system());
    node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
    admin =
        new Caller(
            node, "https", HttpClient.newBuilder().sslContext(certificates.clientContext(key)));
    browser =
        new Caller(
            node, "https", HttpClient.newBuilder().sslContext(certificates.clientContext(null)));
    own = "https://" + node.server().info().address().httpAddress();
  }

  @AfterAll
  static void stop() {
    admin.close();
    browser.close();
    node.close();
  }

  @Test
  void aSessionHasTheRightsOfItsAccountWhichTheAuditLogNames() throws Exception {
    String token = tokenOfReader("ana");
    Session session = signIn(token);

    assertThat(session.setCookie())
        .contains("; Secure", "; HttpOnly", "; SameSite=Strict", "; Max-Age=43200");
    assertThat(browser.send(browser.json("Scan", SCAN, session.from(own))).statusCode())
        .isEqualTo(200);
    browser.refused(403, browser.json("DeleteTimeline", SCAN, session.from(own)));
    browser.send(browser.to("/session", session.from(own)).DELETE());

    browser.refused(401, browser.json("Scan", SCAN, session.from(own)));
    for (String method : List.of("Console/SignIn", "TimelineService/Scan", "Console/SignOut")) {
      awaitAuditLine("\"caller\":\"ana\"", method, Tokens.id(token), "OK");
    }
  }

  @Test
  void bothSecretsAreNeededAndOnlyOnTheNodesOwnPages() throws Exception {
    String token = tokenOfReader("bob");
    Session session = signIn(token);
    Session mixed = new Session(signIn(token).setCookie(), session.proof());

    for (String[] headers :
        List.of(
            new String[] {"Origin", own, "Cookie", session.cookie()},
            new String[] {"Origin", own, "Tideline-Session", session.proof()},
            new String[] {"Cookie", session.cookie(), "Tideline-Session", session.proof()},
            mixed.from(own),
            session.from(LISTED))) {
      browser.refused(401, browser.json("Scan", SCAN, headers));
    }
    browser.refused(403, browser.json("Scan", SCAN, session.from("https://127.0.0.1:1")));
    browser.refused(403, browser.to("/session", session.from(LISTED)).DELETE());
    browser.refused(403, signingIn(token).setHeader("Origin", LISTED));
    assertThat(browser.send(browser.json("Scan", SCAN, session.from(own))).statusCode())
        .isEqualTo(200);
  }

  @Test
  void aBrowsersCertificateCountsOnTheNodesOwnPagesAndNotOnAStrangers() throws Exception {
    assertThat(admin.send(admin.json("DescribeCaller", "{}", "Origin", own)).body())
        .contains("\"admin\"");
    admin.refused(403, admin.json("DescribeCaller", "{}", "Origin", "https://127.0.0.1:1"));
    admin.refused(
        401, admin.json("DescribeCaller", "{}", "Origin", own, "Tideline-Session", "ended"));
    admin.refused(401, admin.to("/session", "Origin", own).POST(BodyPublishers.noBody()));
  }

  @Test
  void aGatewaysCertificateCountsWhenItPassesOnAListedOrigin() throws Exception {
    assertThat(statusFromListedSite("gateway", "ACCOUNT_KIND_SERVICE")).isEqualTo(200);
    assertThat(statusFromListedSite("eva", "ACCOUNT_KIND_PERSON")).isEqualTo(200);
  }

  private static int statusFromListedSite(String name, String kind) throws Exception {
    createReader(name, kind);
    CertifiedKey key = CertifiedKey.read(certificates.account(name));
    try (Caller holder =
        new Caller(
            node, "https", HttpClient.newBuilder().sslContext(certificates.clientContext(key)))) {
      assertThat(holder.send(holder.json("Scan", SCAN)).statusCode()).isEqualTo(200);
      return holder.send(holder.json("Scan", SCAN, "Origin", LISTED)).statusCode();
    }
  }

  @Test
  void aWrongTokenIsCountedAndAudited() throws Exception {
    double before = authFailures();

    assertThat(browser.refused(401, signingIn(Tokens.create(new SecureRandom()))).message())
        .contains("unknown");

    assertThat(authFailures()).isGreaterThan(before);
    awaitAuditLine("Console/SignIn", "UNAUTHENTICATED");
  }

  @Test
  void aTailEndsWithItsToken() throws Exception {
    String token = tokenOfReader("cem");
    Session session = signIn(token);
    try (Stream<String> events = tail(session)) {
      String revoke = "{\"tokenId\":\"" + Tokens.id(token) + "\"}";
      assertThat(admin.send(admin.json("RevokeToken", revoke)).statusCode()).isEqualTo(200);

      assertThat(events.toList()).anyMatch(line -> line.contains("was revoked"));
    }
    browser.refused(401, browser.json("Scan", SCAN, session.from(own)));
  }

  @Test
  void aTailGetsNothingAfterSigningOut() throws Exception {
    Session session = signIn(tokenOfReader("dan"));
    try (Stream<String> events = tail(session)) {
      browser.send(browser.to("/session", session.from(own)).DELETE());
      node.append("im", "c", "after it");

      assertThat(String.join("\n", events.toList()))
          .contains("the session has ended")
          .doesNotContain("after it");
    }
  }

  private static double authFailures() throws Exception {
    String name = "tideline_auth_failures_total ";
    String page = admin.send(admin.to("/metrics")).body();
    return Double.parseDouble(
        page.lines()
            .filter(line -> line.startsWith(name))
            .findFirst()
            .orElseThrow()
            .substring(name.length()));
  }

  private static Stream<String> tail(Session session) throws Exception {
    String tail = "{\"store\":\"im\",\"positions\":[{\"timeline\":" + Caller.timeline("c") + "}]}";
    HttpResponse<Stream<String>> response =
        browser.send(
            browser.json("Tail", tail, session.from(own)).header("Accept", "text/event-stream"),
            BodyHandlers.ofLines());
    assertThat(response.statusCode()).isEqualTo(200);
    return response.body();
  }

  private static HttpRequest.Builder signingIn(String token) {
    return browser
        .to("/session", "Origin", own, "Authorization", "Bearer " + token)
        .POST(BodyPublishers.noBody());
  }

  private static Session signIn(String token) throws Exception {
    HttpResponse<String> response = browser.send(signingIn(token));
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return new Session(
        response.headers().firstValue("Set-Cookie").orElseThrow(),
        Caller.parse(response.body(), Struct.newBuilder())
            .getFieldsOrThrow("proof")
            .getStringValue());
  }

  private static void createReader(String name, String kind) throws Exception {
    String account =
        """
        {"name":"%s","kind":"%s","grants":[{"stores":"im","rights":["RIGHT_READ"]}]}
        """;
    admin.send(admin.json("CreateAccount", account.formatted(name, kind)));
  }

  private static String tokenOfReader(String name) throws Exception {
    createReader(name, "ACCOUNT_KIND_PERSON");
    String made = admin.send(admin.json("CreateToken", "{\"account\":\"" + name + "\"}")).body();
    return Caller.parse(made, CreateTokenResponse.newBuilder()).getToken();
  }

  private static void awaitAuditLine(String... parts) {
    await()
        .atMost(Caller.PATIENCE)
        .untilAsserted(
            () -> assertThat(auditLines()).anySatisfy(line -> assertThat(line).contains(parts)));
  }

  private static List<String> auditLines() throws IOException {
    List<String> lines = new ArrayList<>();
    try (Stream<Path> days = Files.list(directory.resolve("data").resolve(AuditLog.DIRECTORY))) {
      for (Path day : days.toList()) {
        lines.addAll(Files.readAllLines(day));
      }
    }
    return lines;
  }
}
