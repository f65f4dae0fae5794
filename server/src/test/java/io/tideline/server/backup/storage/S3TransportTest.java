package io.tideline.server.backup.storage;

import static io.tideline.server.backup.storage.ObjectStoreContract.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.tideline.server.FreePorts;
import io.tideline.server.tls.CertifiedKey;
import io.tideline.server.tls.TestCertificates;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** How requests reach S3: a private CA, a proxy, SSE-KMS, and a server that hangs. */
final class S3TransportTest {

  private static final byte[] SMALL = {1};

  @AutoClose private final MockServer server = new MockServer();

  S3TransportTest() throws IOException {}

  private ObjectStore store(String... settings) throws Exception {
    return server.store(server.settings(MockServer.KEYS, settings));
  }

  @Test
  void objectsAskForTheKmsKey() throws Exception {
    put(store("backup.s3_kms_key_id=alias/backups"), "a", SMALL);

    assertThat(server.requests.getFirst().header("x-amz-server-side-encryption"))
        .isEqualTo("aws:kms");
    assertThat(server.requests.getFirst().header("x-amz-server-side-encryption-aws-kms-key-id"))
        .isEqualTo("alias/backups");
  }

  @Test
  void requestsGoThroughTheProxy() throws Exception {
    String nobody = "http://127.0.0.1:" + FreePorts.take();

    put(store("backup.s3_endpoint=" + nobody, "backup.s3_proxy=" + server.endpoint()), "a", SMALL);

    assertThat(server.requests.getFirst().uri()).hasToString(nobody + "/bucket/p/a");
  }

  @Test
  void aPrivateCaIsTrustedOnlyByItsSetting(@TempDir Path directory) throws Exception {
    TestCertificates certificates = new TestCertificates(directory.resolve("certs"));
    HttpsServer secure =
        HttpsServer.create(
            new InetSocketAddress("127.0.0.1", 0),
            0,
            "/",
            exchange -> {
              try (exchange) {
                exchange.getRequestBody().readAllBytes();
                exchange.sendResponseHeaders(200, -1);
              }
            });
    CertifiedKey key = CertifiedKey.read(certificates.node("s3"));
    KeyStore keys = KeyStore.getInstance("PKCS12");
    keys.load(null, null);
    keys.setKeyEntry("s3", key.key(), new char[0], key.chain().toArray(Certificate[]::new));
    KeyManagerFactory managers = KeyManagerFactory.getInstance("PKIX");
    managers.init(keys, new char[0]);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(managers.getKeyManagers(), null, null);
    secure.setHttpsConfigurator(new HttpsConfigurator(context));
    secure.start();
    try {
      String endpoint = "backup.s3_endpoint=https://127.0.0.1:" + secure.getAddress().getPort();

      assertThatThrownBy(() -> put(store(endpoint), "a", SMALL))
          .hasMessageContaining("backup.s3_ca_file");
      put(store(endpoint, "backup.s3_ca_file=" + certificates.ca()), "a", SMALL);
    } finally {
      secure.stop(0);
    }
  }

  @Test
  @Timeout(120)
  void anUploadThatNobodyReadsEnds() throws Exception {
    try (ServerSocket deaf = new ServerSocket()) {
      deaf.setReceiveBufferSize(1_024);
      deaf.bind(new InetSocketAddress("127.0.0.1", 0));
      ObjectStore store =
          store(
              "backup.s3_endpoint=http://127.0.0.1:" + deaf.getLocalPort(),
              "backup.s3_timeout_ms=100");

      assertThatThrownBy(() -> put(store, "a", new byte[S3Store.PART_BYTES_MIN - 1]))
          .isInstanceOfSatisfying(
              TargetException.class,
              e -> assertThat(e.kind()).isEqualTo(TargetException.Kind.UNAVAILABLE));
    }
  }
}
