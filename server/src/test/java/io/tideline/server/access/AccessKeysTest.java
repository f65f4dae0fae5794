package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ACCOUNT_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_QUOTA_EXCEEDED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOKEN_NOT_FOUND;
import static io.tideline.server.access.Callers.access;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.service;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.AccessKeyInfo;
import io.tideline.proto.v1.CreateAccessKeyRequest;
import io.tideline.proto.v1.CreateAccessKeyResponse;
import io.tideline.proto.v1.DropAccountRequest;
import io.tideline.proto.v1.ListAccountsRequest;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.RevokeAccessKeyRequest;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.tls.MasterKey;
import io.tideline.server.tls.TlsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Access keys in the catalog, and the master key. SecuredGatewayTest signs requests with them. */
@Tag("slow")
final class AccessKeysTest {
  @TempDir private static Path directory;
  private static Callers callers;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    callers = new Callers(directory);
    cluster =
        TestCluster.startSecure(
                directory, 3, callers.certificates(), "tls.reload_ms=100", Callers.LONG_WAITS)
            .manual();
  }

  @AfterAll
  static void stop() {
    callers.close();
    cluster.close();
  }

  /** The expected values are from another implementation of HKDF. */
  @Test
  void secretsAndFingerprintsStayAsTheyWereDerived(@TempDir Path folder) throws Exception {
    Path file = folder.resolve(MasterKey.FILE);
    String digits = "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f";
    Files.writeString(file, digits + "\n");
    MasterKey key = MasterKey.read(folder).orElseThrow();

    assertThat(key.fingerprint()).isEqualTo("496f1bc408e051d4");
    assertThat(AccessKeys.secretOf("tlk0123456789abcdef", key))
        .isEqualTo("tlsk_d58c0e0a7a8e148641dcd4734cf40a624c3e3abe024713f5a13d8dbefcee210e");

    Files.writeString(file, digits.substring(2));
    assertThatThrownBy(() -> MasterKey.read(folder))
        .isInstanceOf(TlsException.class)
        .hasMessageContainingAll("master.key is damaged", "64 hexadecimal digits")
        .hasMessageNotContaining(digits.substring(2, 20));
  }

  @Test
  void anAccountHasFiveKeysUntilTheyAreRevokedOrItIsDropped() {
    var _ = service(cluster.node(0), "five");
    List<AccessKeyInfo> keys =
        IntStream.range(0, 5).mapToObj(i -> create(i % 3, "five").getInfo()).toList();
    assertRefused(ERROR_REASON_QUOTA_EXCEEDED, () -> create(0, "five"));
    assertRefused(ERROR_REASON_ACCOUNT_NOT_FOUND, () -> create(0, "nobody"));

    revoke(keys.getFirst());

    assertRefused(ERROR_REASON_TOKEN_NOT_FOUND, () -> revoke(keys.getFirst()));
    var list = ListAccountsRequest.newBuilder().setName("five").build();
    assertThat(
            access(cluster.node(2).channel()).listAccounts(list).getAccounts(0).getAccessKeysList())
        .isEqualTo(keys.subList(1, 5));

    drop("five");
    var _ = service(cluster.node(0), "five");
    assertRefused(ERROR_REASON_TOKEN_NOT_FOUND, () -> revoke(keys.getLast()));
  }

  @Test
  void aNodeWithoutTheMasterKeySaysSoAndTakesItWithoutARestart() throws Exception {
    var _ = service(cluster.node(0), "app");
    AccessKeyInfo key = create(0, "app").getInfo();
    Path file = callers.certificates().node("n2").resolve(MasterKey.FILE);
    String right = Files.readString(file);
    TestNode odd = cluster.node(1);

    try (LogTrap trap = new LogTrap()) {
      Files.delete(file);
      awaitWarning(odd, key.getMasterKeyFingerprint() + ", and the node has none");
      assertThat(trap.events())
          .anyMatch(event -> event.contains("refuses access key " + key.getAccessKeyId()));
    }
    for (int asked : List.of(0, 1)) {
      assertThatThrownBy(() -> create(asked, "app"))
          .hasMessageContainingAll("n2 has none", "certs renew");
    }

    Files.writeString(file, "0".repeat(64));
    String other = MasterKey.read(file.getParent()).orElseThrow().fingerprint();
    awaitWarning(odd, "the node has " + other);
    assertRefused(ERROR_REASON_FEATURE_NOT_ACTIVE, () -> create(0, "app"));
    assertThat(warnings(cluster.node(0))).noneMatch(text -> text.contains("master key"));

    Files.writeString(file, right);
    await().until(() -> warnings(odd).stream().noneMatch(text -> text.contains("master key")));
    assertThat(create(1, "app").getInfo().getMasterKeyFingerprint())
        .isEqualTo(key.getMasterKeyFingerprint());
    drop("app");
  }

  private static void awaitWarning(TestNode node, String part) {
    await().untilAsserted(() -> assertThat(warnings(node)).anyMatch(text -> text.contains(part)));
  }

  private static List<String> warnings(TestNode node) {
    return node.admin().listNodes(ListNodesRequest.getDefaultInstance()).getNodesList().stream()
        .filter(one -> one.getNodeId().equals(node.server().info().address().nodeId()))
        .flatMap(one -> one.getWarningsList().stream())
        .toList();
  }

  private static CreateAccessKeyResponse create(int node, String account) {
    return access(cluster.node(node).channel())
        .createAccessKey(CreateAccessKeyRequest.newBuilder().setAccount(account).build());
  }

  private static void revoke(AccessKeyInfo key) {
    var _ =
        access(cluster.node(1).channel())
            .revokeAccessKey(
                RevokeAccessKeyRequest.newBuilder().setAccessKeyId(key.getAccessKeyId()).build());
  }

  private static void drop(String account) {
    var _ =
        access(cluster.node(0).channel())
            .dropAccount(DropAccountRequest.newBuilder().setName(account).build());
  }
}
