package io.tideline.lab.bench.devices;

import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.IssuerSettings;
import io.tideline.client.Messenger;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.access.IssuerKeyPair;
import io.tideline.client.access.PolicyRule;
import io.tideline.client.access.UserTokenSigner;
import io.tideline.lab.bench.NodeLaunch;
import io.tideline.lab.bench.ThreadTimes;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.server.tls.CertificateAuthority;
import io.tideline.server.tls.CertificateFolder;
import io.tideline.server.tls.CertifiedKey;
import io.tideline.server.tls.TlsException;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;

/**
 * Secured nodes with default settings, a messenger and an issuer.
 *
 * <p>Lifetime: {@link #close} ends its client. The nodes end with their directory.
 */
final class LiveCluster implements AutoCloseable {
  static final String PREFIX = "chat";
  static final String STORE = PREFIX + "_conversations";

  private static final Duration DEADLINE = Duration.ofMinutes(2);
  private static final Duration TOKEN_TTL = Duration.ofHours(12);

  final LocalCluster nodes;
  final TidelineClient client;
  final Messenger chat;
  final Path authority;

  private final int partitions;
  private final UserTokenSigner signer;

  LiveCluster(WorkDirectory where, int nodeCount, int partitions, int heapMebibytes, Instant now)
      throws IOException, TlsException {
    this.partitions = partitions;
    Path certificates = where.path().resolve("certs");
    String clusterId = UUID.randomUUID().toString();
    CertificateFolder folder = CertificateFolder.create(certificates, clusterId, now);
    Duration life = CertificateAuthority.CERTIFICATE_LIFE;
    var _ = folder.issue(folder.account(CertificateFolder.ADMIN), List.of(), now, life);
    for (int node = 0; node < nodeCount; node++) {
      var _ = folder.issue(folder.node(LocalCluster.nodeId(node)), List.of("127.0.0.1"), now, life);
    }
    this.authority = certificates.resolve(CertifiedKey.CA_FILE);
    this.nodes =
        where.cluster(
            nodeCount,
            List.of(),
            NodeLaunch.of(NodeLaunch.ownClassPath(), false, List.of("-Xmx" + heapMebibytes + "m")));
    nodes.useCertificates(certificates);
    var _ = nodes.startAll();
    this.client = nodes.connect(DEADLINE);
    divide(PREFIX + "_inboxes", "user");
    divide(PREFIX + "_memberships", "user", "conversation");
    divide(STORE, "conversation");
    this.chat = client.messenger(PREFIX).createStores();
    IssuerKeyPair keys = IssuerKeyPair.generate();
    var _ =
        client
            .access()
            .createIssuer(
                "app",
                IssuerSettings.builder()
                    .addKey("1", keys.publicPem())
                    .policy(List.of(PolicyRule.member(STORE, PREFIX + "_memberships")))
                    .build());
    this.signer = UserTokenSigner.of(clusterId, "app.1", keys.privatePem());
  }

  private void divide(String store, String... fields) {
    StoreSpec.Builder spec = StoreSpec.builder(store);
    for (String field : fields) {
      spec.identifierField(field, IdentifierType.STRING);
    }
    for (int part = 1; part < partitions; part++) {
      String start = name("", part);
      String point = start.substring(0, start.indexOf('-'));
      spec.splitPoint(fields.length == 1 ? Identifier.of(point) : Identifier.of(point, "a"));
    }
    var _ = client.stores().create(spec.build());
  }

  /** Of a user or a conversation. Consecutive numbers lie in different partitions. */
  String name(String kind, int number) {
    return "%04d-%s%d".formatted(number % partitions, kind, number);
  }

  String token(String user) {
    return signer.sign(user, TOKEN_TTL);
  }

  /** The CPU time of all nodes so far. All must run. */
  ThreadTimes times() throws IOException {
    return new ThreadTimes(nodes);
  }

  @Override
  public void close() {
    client.close();
  }
}
