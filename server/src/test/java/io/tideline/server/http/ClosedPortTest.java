package io.tideline.server.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Descriptors.MethodDescriptor;
import io.tideline.proto.v1.CreateTokenResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.node.TestNode;
import io.tideline.server.tls.CertifiedKey;
import io.tideline.server.tls.TestCertificates;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The HTTP port of a node with certificates and rights. */
final class ClosedPortTest {

  @TempDir private static Path directory;
  private static TestCertificates certificates;
  private static TestNode node;
  private static Caller admin;

  @BeforeAll
  static void start() throws Exception {
    certificates = new TestCertificates(directory.resolve("certs"));
    node = start("enforce", certificates);
    node.createStore("own", SequenceMode.SEQUENCE_MODE_DENSE);
    node.createStore("other", SequenceMode.SEQUENCE_MODE_DENSE);
    admin = caller(node, Version.HTTP_2, certificates.account("admin"));
  }

  @AfterAll
  static void stop() {
    admin.close();
    node.close();
  }

  @Test
  void s2PlainTextIsRefused() {
    try (Caller plain = new Caller(node)) {
      assertThatThrownBy(() -> plain.send(plain.to("/health/live")))
          .isInstanceOf(IOException.class);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"HTTP_1_1", "HTTP_2"})
  void s8StrangersGetHealthAndNothingElse(Version version) throws Exception {
    try (Caller stranger = caller(node, version, null)) {
      HttpResponse<String> health = stranger.send(stranger.to("/health/ready"));
      assertThat(health.statusCode()).isEqualTo(200);
      assertThat(health.version()).isEqualTo(version);
      assertThat(stranger.refused(401, stranger.to("/metrics")).reason())
          .isEqualTo("UNAUTHENTICATED");
      for (MethodDescriptor method : Contract.METHODS) {
        // Not even read.
        if (method.isServerStreaming()) {
          // A stream of the Connect protocol has its error in its last frame.
          var stream = stranger.to(Contract.path(method), "Content-Type", Codec.JSON.streamType());
          assertThat(stranger.send(stream.POST(BodyPublishers.noBody())).body())
              .as(method.getName())
              .contains("ERROR_REASON_UNAUTHENTICATED");
          if (!method.getName().startsWith("Tail")) {
            continue; // No other is served as events.
          }
        }
        var call = stranger.json(method.getName(), "", "Accept", "text/event-stream");
        assertThat(stranger.refused(401, call).reason())
            .as(method.getName())
            .isEqualTo("UNAUTHENTICATED");
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"HTTP_1_1", "HTTP_2"})
  void s8CertificatesTellWhoCalls(Version version) throws Exception {
    try (Caller known = caller(node, version, certificates.account("admin"))) {
      assertThat(known.send(known.json("DescribeCaller", "{}")).body())
          .contains("\"name\":\"admin\"");
    }
  }

  @Test
  void s8TokensHaveTheRightsOfTheirAccounts() throws Exception {
    String[] reader = bearer("reader", "{\"stores\":\"own\",\"rights\":[\"RIGHT_READ\"]}");
    String[] viewer = bearer("viewer", "{\"rights\":[\"RIGHT_MONITOR\"]}");
    String scan = "{\"store\":\"%s\",\"timeline\":" + Caller.timeline("c") + "}";
    String tail =
        "{\"store\":\"other\",\"positions\":[{\"timeline\":" + Caller.timeline("c") + "}]}";
    try (Caller http = caller(node, Version.HTTP_2, null)) {
      assertThat(http.send(http.json("Scan", scan.formatted("own"), reader)).statusCode())
          .isEqualTo(200);
      http.refused(403, http.json("Scan", scan.formatted("other"), reader));
      http.refused(403, http.json("DeleteTimeline", scan.formatted("own"), reader));
      http.refused(403, http.json("Tail", tail, reader).header("Accept", "text/event-stream"));
      http.refused(403, http.to("/metrics", reader));
      http.refused(403, http.json("Scan", scan.formatted("own"), viewer));
      assertThat(http.send(http.to("/metrics", viewer)).body()).contains("tideline_tails ");
    }
  }

  @Test
  void s19ANodeThatObservesTakesBoth() throws Exception {
    TestCertificates own = new TestCertificates(directory.resolve("other-certs"));
    try (TestNode observing = start("observe", own);
        Caller plain = new Caller(observing);
        Caller secure =
            new Caller(
                observing,
                "https",
                HttpClient.newBuilder()
                    .sslContext(own.clientContext(CertifiedKey.read(own.account("admin")))))) {
      assertThat(plain.send(plain.to("/metrics")).statusCode()).isEqualTo(200);
      assertThat(secure.send(secure.json("CheckAccess", "{}")).body())
          .contains("\"lacks\":\"TLS\"");
      assertThat(secure.send(secure.json("EnforceAccess", "{\"enforce\":true}")).statusCode())
          .isEqualTo(200);
      plain.refused(401, plain.to("/metrics"));
    }
  }

  private static TestNode start(String mode, TestCertificates its) throws Exception {
    its.account("admin");
    return TestNode.start(
        TestNode.config(directory.resolve(mode))
            .with("security.mode=" + mode, "tls.directory=" + its.node("node-1")),
        InstantSource.system());
  }

  private static Caller caller(TestNode of, Version version, @Nullable Path holder)
      throws Exception {
    CertifiedKey shown = holder == null ? null : CertifiedKey.read(holder);
    return new Caller(
        of,
        "https",
        HttpClient.newBuilder().version(version).sslContext(certificates.clientContext(shown)));
  }

  /** The header with a token of a new account. */
  private static String[] bearer(String name, String grant) throws Exception {
    String account = "{\"name\":\"%s\",\"kind\":\"ACCOUNT_KIND_SERVICE\",\"grants\":[%s]}";
    HttpResponse<String> made =
        admin.send(admin.json("CreateAccount", account.formatted(name, grant)));
    assertThat(made.statusCode()).as(made.body()).isEqualTo(200);
    String token = admin.send(admin.json("CreateToken", "{\"account\":\"" + name + "\"}")).body();
    return new String[] {
      "Authorization", "Bearer " + Caller.parse(token, CreateTokenResponse.newBuilder()).getToken()
    };
  }
}
