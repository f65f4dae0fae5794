package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNAUTHENTICATED;
import static io.tideline.proto.v1.Right.RIGHT_READ;
import static io.tideline.server.access.Callers.access;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.on;
import static io.tideline.server.access.Callers.scan;
import static io.tideline.server.access.Callers.service;
import static io.tideline.server.access.Callers.with;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Channel;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.WriteRequest;
import io.tideline.proto.v1.CreateIssuerRequest;
import io.tideline.proto.v1.DropAccountRequest;
import io.tideline.proto.v1.DropIssuerRequest;
import io.tideline.proto.v1.RemoveNodeRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.host.NotAMemberException;
import io.tideline.server.node.StartException;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.tls.CertificateAuthority;
import io.tideline.server.tls.CertificateFolder;
import io.tideline.server.tls.CertificateIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What was dropped or removed does not come back with its name or its key. */
@Tag("slow")
final class ReusedNamesTest {
  @TempDir private static Path directory;
  private static Callers callers;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    callers = new Callers(directory);
    cluster =
        TestCluster.startSecure(directory, 3, callers.certificates(), Callers.LONG_WAITS).manual();
    cluster.node(0).createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
    cluster.node(0).append("im", "c", "hello");
  }

  @AfterAll
  static void stop() {
    callers.close();
    cluster.close();
  }

  @Test
  void theCertificateOfADroppedAccountDoesNotOpenANewOneOfItsName() throws Exception {
    TestNode node = cluster.node(0);
    Channel old = callers.certified(cluster.node(1), callers.certificates().account("ana"));
    var _ = service(node, "ana", on("im", RIGHT_READ));
    assertThat(scan(old, "im")).isOne();

    var _ =
        access(node.channel()).dropAccount(DropAccountRequest.newBuilder().setName("ana").build());
    var _ = service(node, "ana", on("im", RIGHT_READ));

    assertThatThrownBy(() -> scan(old, "im"))
        .hasMessageContainingAll("UNAUTHENTICATED", "was dropped", "certs renew ana");
    Path renewed = renew(callers.certificates().folder().account("ana"));
    assertThat(scan(callers.certified(cluster.node(2), renewed), "im")).isOne();
  }

  @Test
  void theKeyOfADroppedIssuerBringsNoRevokedUserBackAndNoDiskHasTheirName() throws Exception {
    TestNode node = cluster.node(0);
    TestIssuer app = TestIssuer.create(node, "app", InstantSource.system(), TestIssuer.own("im"));
    String user = "wilhelmina-xq";
    Channel revoked = callers.bearer(cluster.node(1), app.token(user));
    var _ = access(node.channel()).revokeUser(app.revoking(user));
    assertThatThrownBy(() -> scan(revoked, "im")).hasMessageContaining("it was revoked");

    var _ =
        access(node.channel()).dropIssuer(DropIssuerRequest.newBuilder().setName("app").build());

    CreateIssuerRequest again =
        CreateIssuerRequest.newBuilder().setName("app").addKeys(app.key()).build();
    assertRefused(ERROR_REASON_CONDITION_FAILED, () -> access(node.channel()).createIssuer(again));
    assertRefused(ERROR_REASON_UNAUTHENTICATED, () -> scan(revoked, "im"));
    await().until(() -> text(directory.resolve("n1/audit")).contains("DropIssuer"));
    assertThat(text(directory.resolve("n1/audit"))).contains("user_hash").doesNotContain(user);
    assertThat(text(directory.resolve("n1/log")).contains(user)).as("the log has it").isFalse();
  }

  @Test
  void theKeyOfARemovedNodeOpensNothingAndANewOneJoins() throws Exception {
    Path folder = callers.certificates().node("n4");
    TestNode leaving = cluster.join(0, "tls.directory=" + folder);
    Channel key = callers.certified(cluster.node(1), folder);
    assertThat(scan(key, "im")).isOne();

    var _ = leaving.admin().removeNode(RemoveNodeRequest.newBuilder().setNodeId("n4").build());

    assertThat(leaving.server().whenFatal().get(1, TimeUnit.MINUTES))
        .hasMessageContaining("was removed from the cluster");
    cluster.stop(3);
    cluster.awaitSettled();
    assertRefused(ERROR_REASON_UNAUTHENTICATED, () -> scan(key, "im"));
    assertRefused(
        ERROR_REASON_PARTITION_UNAVAILABLE,
        () -> scan(with(key, "tideline-forwarded-by", "n4"), "im"));
    assertRefused(
        ERROR_REASON_UNAUTHENTICATED,
        () -> ReplicaServiceGrpc.newBlockingStub(key).write(WriteRequest.getDefaultInstance()));
    assertThatThrownBy(() -> cluster.start(3)).hasCauseInstanceOf(NotAMemberException.class);
    cluster.configure(3, "node.data_directory=" + directory.resolve("empty"));
    assertThatThrownBy(() -> cluster.start(3))
        .hasCauseInstanceOf(StartException.class)
        .hasMessageContaining("certs renew n4");

    renew(callers.certificates().folder().node("n4"));
    cluster.start(3);

    assertThat(cluster.node(3).scanned("im", "c")).isOne();
    assertRefused(ERROR_REASON_UNAUTHENTICATED, () -> scan(key, "im"));
  }

  private static Path renew(CertificateIdentity holder) throws IOException {
    CertificateFolder folder = callers.certificates().folder();
    List<String> hosts = List.of("localhost", "127.0.0.1");
    return folder
        .issue(holder, hosts, Instant.now(), CertificateAuthority.CERTIFICATE_LIFE)
        .folder();
  }

  private static String text(Path folder) throws IOException {
    StringBuilder all = new StringBuilder();
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        all.append(Files.readString(file, ISO_8859_1));
      }
    }
    return all.toString();
  }
}
