package io.tideline.server.backup.storage;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.tideline.server.backup.repository.Lease;
import io.tideline.server.backup.repository.ProgressListener;
import io.tideline.server.backup.repository.Prune;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.repository.RepositoryKey;
import io.tideline.server.backup.repository.SampleBackups;
import io.tideline.server.backup.repository.Verification;
import io.tideline.server.backup.storage.TargetException.Kind;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.config.NodeConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** The S3 target against a real server. Every test also shows that no other host is called. */
@Tag("slow")
final class S3StoreTest extends ObjectStoreContract {
  @TempDir static Path directory;

  private static S3Server server;

  private final Set<String> called = ConcurrentHashMap.newKeySet();
  private final ProxySelector usualSelector = ProxySelector.getDefault();
  private String target;
  private ObjectStore store;
  private HttpServer faulty;

  @BeforeAll
  static void startServer() throws IOException {
    server = new S3Server(directory);
  }

  @AfterAll
  static void stopServer() {
    server.close();
  }

  /** The JDK asks the selector before each connection, so it can note and stop any. */
  @BeforeEach
  void open(TestInfo test) throws IOException {
    ProxySelector.setDefault(
        new ProxySelector() {
          @Override
          public List<Proxy> select(URI uri) {
            called.add(uri.getHost());
            assertThat(uri.getHost()).isEqualTo("127.0.0.1");
            return List.of(Proxy.NO_PROXY);
          }

          @Override
          public void connectFailed(URI uri, SocketAddress address, IOException failure) {}
        });
    target =
        "s3://" + S3Server.BUCKET + "/" + test.getTestMethod().orElseThrow().getName() + "/a b+c";
    store = new S3Store(TargetName.bucket(target), server.settings(), 4, Scheduler.REAL);
  }

  @AfterEach
  void close() throws IOException {
    ProxySelector.setDefault(usualSelector);
    store.close();
    if (faulty != null) {
      faulty.stop(0);
    }
    assertThat(called).isSubsetOf("127.0.0.1");
  }

  @Override
  ObjectStore store() {
    return store;
  }

  @Test
  void anEncryptedRepositoryIsVerifiedAndPruned() throws Exception {
    Path key = directory.resolve("key");
    RepositoryKey.create(key);
    TargetSettings settings =
        NodeConfig.load(null, Map.of(), server.nodeSettings()).targetSettings().withKeyFile(key);
    try (Repository repository = Repository.openOrCreate(target, settings, SampleBackups.CLUSTER)) {
      List<String> ids = new SampleBackups(repository).three();
      Prune.Choice newest = Prune.Choice.keeping(1, Long.MAX_VALUE);

      try (Lease _ = repository.lease(Lease.Purpose.RESTORE, MonotonicClock.SYSTEM)) {
        assertThat(SampleBackups.prune(repository, newest).sweptObjects()).isZero();
      }
      assertThat(SampleBackups.prune(repository, newest).sweptObjects()).isPositive();

      assertThat(repository.backupIds()).containsExactly(ids.getLast());
      assertThat(Verification.run(repository, ProgressListener.NONE).problems()).isEmpty();
    }
    assertThat(called).containsExactly("127.0.0.1");
    assertFails(Kind.WRONG_KEY, () -> Repository.open(target, server.settings()));
  }

  @Test
  void missingSettingsAreNamedBeforeAnyConnection() throws Exception {
    assertFails(Kind.INVALID, () -> ObjectStore.of(target, NodeConfig.defaults().targetSettings()))
        .hasMessageContaining("backup.s3_endpoint");
    NodeConfig config = NodeConfig.defaults().with("backup.s3_endpoint=" + server.endpoint());
    assertFails(Kind.INVALID, () -> ObjectStore.of(target, config.targetSettings()))
        .hasMessageContainingAll("needs credentials", "backup.s3_credentials_file");

    Path file = directory.resolve("bad-credentials");
    TargetSettings settings = config.with("backup.s3_credentials_file=" + file).targetSettings();
    for (String content :
        List.of("hidden-secret", "[default]\naws_secret_access_key=hidden-secret")) {
      Files.writeString(file, content);
      assertFails(Kind.INVALID, () -> ObjectStore.of(target, settings))
          .hasMessageContaining(file.toString())
          .hasMessageNotContaining("hidden-secret")
          .hasNoCause();
    }
    assertThat(called).isEmpty();
  }

  @Test
  void aWrongSecretAndAMissingBucketAreNamed() {
    TargetSettings settings = S3Server.settings(server.endpoint(), "hidden-secret");

    assertFails(Kind.DENIED, () -> Repository.open(target, settings))
        .hasMessageContainingAll("SignatureDoesNotMatch", "check the credentials")
        .hasMessageNotContaining("hidden-secret");
    assertFails(Kind.MISSING, () -> Repository.openOrCreate("s3://absent", server.settings(), "c"))
        .hasMessageContaining("has no bucket absent");
  }

  @Test
  void aDownloadThatBreaksOffContinuesAndIsNeverTakenForAShortObject() throws IOException {
    byte[] content = bytes(50_000);
    List<String> ranges = new CopyOnWriteArrayList<>();
    try (ObjectStore breaking =
        storeAt(
            exchange -> {
              String range = exchange.getRequestHeaders().getFirst("Range");
              ranges.add(String.valueOf(range));
              int from = range == null ? 0 : Integer.parseInt(range.split("[=-]", -1)[1]);
              boolean isStuck = exchange.getRequestURI().getPath().endsWith("stuck");
              exchange.sendResponseHeaders(range == null ? 200 : 206, content.length - from);
              exchange.getResponseBody().write(content, from, isStuck ? 0 : 25_000);
              exchange.getResponseBody().flush();
              exchange.close();
            })) {
      assertThat(get(breaking, "object", 0, Long.MAX_VALUE)).isEqualTo(content);
      assertThat(ranges).containsExactly("null", "bytes=25000-49999");
      assertFails(Kind.UNAVAILABLE, () -> get(breaking, "stuck", 0, Long.MAX_VALUE));
    }
  }

  @Test
  void aFullServerAndAStoppedOneAreNamedAndARedirectIsNotFollowed() throws IOException {
    try (ObjectStore refusing =
        storeAt(
            exchange -> {
              exchange.getRequestBody().readAllBytes();
              boolean isWrite = exchange.getRequestMethod().equals("PUT");
              byte[] error =
                  "<Error><Code>%s</Code></Error>"
                      .formatted(isWrite ? "StorageFull" : "TemporaryRedirect")
                      .getBytes(US_ASCII);
              exchange.getResponseHeaders().add("Location", server.endpoint());
              exchange.sendResponseHeaders(isWrite ? 507 : 307, error.length);
              exchange.getResponseBody().write(error);
              exchange.close();
            })) {
      assertFails(Kind.FULL, () -> put(refusing, "object", bytes(1)));
      assertFails(Kind.INVALID, () -> refusing.list("tables")).hasMessageContaining("s3_region");
      faulty.stop(0);
      assertFails(Kind.UNAVAILABLE, () -> refusing.list("tables"))
          .hasMessageContaining("check backup.s3_endpoint");
    }
  }

  /** For answers that the real server does not give. */
  private ObjectStore storeAt(HttpHandler handler) throws IOException {
    faulty = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0, "/", handler);
    faulty.start();
    String endpoint = "http://127.0.0.1:" + faulty.getAddress().getPort();
    return ObjectStore.of(target, S3Server.settings(endpoint, S3Server.SECRET));
  }
}
