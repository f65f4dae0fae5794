package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNAUTHENTICATED;
import static io.tideline.proto.v1.Right.RIGHT_READ;
import static io.tideline.server.access.Callers.access;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.on;
import static io.tideline.server.access.Callers.scan;
import static io.tideline.server.access.Callers.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.AlterAccountRequest;
import io.tideline.proto.v1.AlterIssuerRequest;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.node.TestNode;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that checks nobody does not pretend to. */
final class OpenNodeTest {
  @TempDir private static Path directory;
  private static TestNode node;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory);
    node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
    node.append("im", "c", "hello");
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void itRefusesEverySettingOfAccessThatItWouldNotEnforce() {
    StoreOptions audited = StoreOptions.newBuilder().setAuditAll(true).build();
    AlterStoreRequest audit =
        AlterStoreRequest.newBuilder()
            .setName("im")
            .setOptions(audited)
            .addUpdateFields("audit_all")
            .build();
    AlterAccountRequest grant =
        AlterAccountRequest.newBuilder().setName("a").addGrant(on("im", RIGHT_READ)).build();
    AlterIssuerRequest limit =
        AlterIssuerRequest.newBuilder().setName("app").setTtlMaxMs(60_000).build();

    for (Runnable call :
        List.<Runnable>of(
            () -> TestIssuer.create(node, "app", InstantSource.system(), TestIssuer.own("im")),
            () -> access(node.channel()).alterIssuer(limit),
            () -> Callers.service(node, "a", on("im", RIGHT_READ)),
            () -> access(node.channel()).alterAccount(grant),
            () -> Callers.token(node, "a", 0),
            () -> node.createStore("watched", audited),
            () -> node.stores().alterStore(audit))) {
      assertThat(assertRefused(ERROR_REASON_FEATURE_NOT_ACTIVE, call).getLimit())
          .isEqualTo("a secured node");
    }
  }

  @Test
  void itRefusesEveryTokenButNotTheLoginOfAProxy() throws Exception {
    String ofUser = new TestIssuer("app", "1", "any", InstantSource.system()).token("ana");
    for (String token : List.of(ofUser, Tokens.create(new SecureRandom()))) {
      assertRefused(
          ERROR_REASON_UNAUTHENTICATED,
          () -> scan(with(node.channel(), "authorization", "Bearer " + token), "im"));
      assertThat(listByHttp("Bearer " + token).body()).contains("this node is unsecured");
    }

    assertThat(scan(with(node.channel(), "authorization", "Basic YTpi"), "im")).isOne();
    assertThat(listByHttp("Basic YTpi").statusCode()).isEqualTo(200);
  }

  private static HttpResponse<String> listByHttp(String authorization) throws Exception {
    String address = node.server().info().address().httpAddress();
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create("http://" + address + "/tideline.v1.StoreService/ListStores"))
            .header("Content-Type", "application/json")
            .header("Authorization", authorization)
            .POST(HttpRequest.BodyPublishers.ofString("{}"))
            .build();
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(request, HttpResponse.BodyHandlers.ofString());
    }
  }
}
