package io.tideline.server.backup.storage;

import static io.tideline.server.backup.storage.ObjectStoreContract.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.tideline.server.tls.CertifiedKey;
import io.tideline.server.tls.TestCertificates;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How requests reach S3: a private CA, a proxy, SSE-KMS, and a server that hangs. */
final class S3TransportTest {

  private static final byte[] SMALL = {1};

  private static SSLContext tls;
  private static String trust;

  @AutoClose private final MockServer server = new MockServer();

  S3TransportTest() throws IOException {}

  @BeforeAll
  static void makeCertificates(@TempDir Path directory) throws Exception {
    TestCertificates certificates = new TestCertificates(directory.resolve("certs"));
    CertifiedKey key = CertifiedKey.read(certificates.node("s3"));
    KeyStore keys = KeyStore.getInstance("PKCS12");
    keys.load(null, null);
    keys.setKeyEntry("s3", key.key(), new char[0], key.chain().toArray(Certificate[]::new));
    KeyManagerFactory managers = KeyManagerFactory.getInstance("PKIX");
    managers.init(keys, new char[0]);
    tls = SSLContext.getInstance("TLS");
    tls.init(managers.getKeyManagers(), null, null);
    trust = "backup.s3_ca_file=" + certificates.ca();
  }

  private static Relay relay(String scheme, String target) throws IOException {
    return new Relay(scheme.equals("https") ? tls : null, target);
  }

  private ObjectStore store(Relay s3, String... more) throws Exception {
    Stream<String> settings =
        Stream.concat(Stream.of("backup.s3_endpoint=" + s3.endpoint()), Stream.of(more));
    return server.store(server.settings(MockServer.KEYS, settings.toArray(String[]::new)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "https"})
  void objectsAskForTheKmsKey(String scheme) throws Exception {
    try (Relay s3 = relay(scheme, server.endpoint())) {
      put(store(s3, trust, "backup.s3_kms_key_id=alias/backups"), "a", SMALL);
    }

    assertThat(server.requests.getFirst().header("x-amz-server-side-encryption"))
        .isEqualTo("aws:kms");
    assertThat(server.requests.getFirst().header("x-amz-server-side-encryption-aws-kms-key-id"))
        .isEqualTo("alias/backups");
  }

  @ParameterizedTest
  @CsvSource({"http, http", "http, https", "https, http", "https, https"})
  void requestsGoThroughTheProxy(String ofProxy, String ofS3) throws Exception {
    try (Relay s3 = relay(ofS3, server.endpoint());
        Relay proxy = relay(ofProxy, s3.endpoint())) {
      put(store(s3, trust, "backup.s3_proxy=" + proxy.endpoint()), "a", SMALL);

      assertThat(proxy.firstLines.getFirst())
          .startsWith(
              ofS3.equals("https")
                  ? "CONNECT " + URI.create(s3.endpoint()).getAuthority()
                  : "PUT " + s3.endpoint() + "/bucket/p/a");
    }
    assertThat(server.requests)
        .singleElement()
        .extracting(MockServer.Request::body)
        .isEqualTo("\1");
  }

  @ParameterizedTest
  @CsvSource({"http://proxy.example, 80", "https://proxy.example/, 443", "https://[::1]:8, 8"})
  void aProxyWithoutAPortHasThatOfItsScheme(String url, int port) throws TargetException {
    assertThatThrownBy(() -> S3Clients.proxyEndpoint("http://a_b"))
        .hasMessageContaining("backup.s3_proxy");
    assertThat(S3Clients.proxyEndpoint(url))
        .hasPort(port)
        .hasHost(URI.create(url).getHost())
        .hasPath("");
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "https"})
  void theProxyOfTheJvmIsNotUsed(String scheme) throws Exception {
    ProxySelector usual = ProxySelector.getDefault();
    try (Relay s3 = relay(scheme, server.endpoint());
        Relay proxy = relay("http", s3.endpoint())) {
      int port = URI.create(proxy.endpoint()).getPort();
      ProxySelector.setDefault(ProxySelector.of(new InetSocketAddress("127.0.0.1", port)));
      put(store(s3, trust), "a", SMALL);

      assertThat(proxy.firstLines).isEmpty();
    } finally {
      ProxySelector.setDefault(usual);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "https"})
  @Timeout(120)
  void aDownloadThatIsLeftEarlyIsNotReadToItsEnd(String scheme) throws Exception {
    HttpServer endless = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    endless.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(200, 1L << 50);
          while (true) {
            exchange.getResponseBody().write(new byte[1 << 16]);
          }
        });
    endless.start();
    try (Relay s3 = relay(scheme, "http://127.0.0.1:" + endless.getAddress().getPort());
        InputStream download = store(s3, trust).read("a", 0, 1L << 50)) {
      assertThat(download.read()).isZero();
    } finally {
      endless.stop(0);
    }
  }

  @Test
  void aPrivateCaIsTrustedOnlyByItsSetting() throws Exception {
    try (Relay s3 = relay("https", server.endpoint())) {
      assertThatThrownBy(() -> put(store(s3), "a", SMALL))
          .hasMessageContaining("backup.s3_ca_file");
      put(store(s3, trust), "a", SMALL);
    }
  }

  @ParameterizedTest
  @CsvSource({"http, ''", "https, ''", "https, https"})
  @Timeout(120)
  void anUploadThatNobodyReadsEnds(String scheme, String ofProxy) throws Exception {
    try (Relay deaf = relay(scheme, null);
        Relay proxy = relay(ofProxy, deaf.endpoint())) {
      String through = "backup.s3_proxy=" + (ofProxy.isEmpty() ? "" : proxy.endpoint());
      ObjectStore store = store(deaf, trust, through, "backup.s3_timeout_ms=100");

      assertThatThrownBy(() -> put(store, "a", new byte[S3Store.PART_BYTES_MIN - 1]))
          .isInstanceOfSatisfying(
              TargetException.class,
              e -> assertThat(e.kind()).isEqualTo(TargetException.Kind.UNAVAILABLE));
    }
  }
}
