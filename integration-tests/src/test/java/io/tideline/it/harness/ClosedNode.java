package io.tideline.it.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TlsOptions;
import io.tideline.server.node.TestNode;
import io.tideline.server.tls.CertifiedKey;
import io.tideline.server.tls.TestCertificates;
import io.tideline.tools.Main;
import io.tideline.tools.cli.ToolContext;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/** A node in this process that enforces rights, and a command line that is logged in as admin. */
public final class ClosedNode implements AutoCloseable {

  private final Path directory;
  private final InstantSource clock;
  private final TestCertificates certificates;
  private final TestNode node;

  /**
   * @param clock of the node and of the commands
   * @param settings further ones, as KEY=VALUE
   */
  public ClosedNode(Path directory, InstantSource clock, String... settings) throws Exception {
    this.directory = directory;
    this.clock = clock;
    this.certificates = new TestCertificates(directory.resolve("certs"));
    this.node =
        TestNode.start(
            TestNode.config(directory.resolve("data"))
                .with("tls.directory=" + certificates.node("node-1"))
                .with(settings),
            clock);
    tideline("login " + endpoint() + " --certs ./certs/accounts/admin");
  }

  public TestCertificates certificates() {
    return certificates;
  }

  public String endpoint() {
    return node.server().info().address().grpcAddress();
  }

  /** Lets the end user ana use the messenger "im". Returns what a client's tests need for that. */
  public Map<String, String> admitEndUser() {
    tideline("issuer create app --preset im --dir ./");
    return Map.of(
        "TIDELINE_SECURED_ENDPOINT", endpoint(),
        "TIDELINE_SECURED_CERTS", directory.resolve("certs/accounts/admin").toString(),
        "TIDELINE_USER_TOKEN", tideline("token sign ana --issuer-key ./app.1.pem"));
  }

  /** As Prometheus reads them. */
  public String metrics() throws Exception {
    URI uri = URI.create("https://" + node.server().info().address().httpAddress() + "/metrics");
    SSLContext admin = certificates.clientContext(CertifiedKey.read(certificates.account("admin")));
    try (HttpClient http =
        HttpClient.newBuilder().sslContext(admin).version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  /** One that trusts the node, and has no credentials yet. */
  public TidelineClientBuilder client() {
    return TidelineClient.builder()
        .addresses(endpoint())
        .tls(TlsOptions.trusting(certificates.ca()));
  }

  /**
   * Runs a command, which must succeed; returns its standard output. "./" is the node's directory.
   */
  public String tideline(String line) {
    StringWriter out = new StringWriter();
    tideline(line, out);
    return out.toString().strip();
  }

  /** The same, for one whose output is looked at while it runs. */
  public void tideline(String line, StringWriter out) {
    StringWriter err = new StringWriter();
    ToolContext context =
        new ToolContext(
            InputStream.nullInputStream(),
            OutputStream.nullOutputStream(),
            new PrintWriter(out, true),
            new PrintWriter(err, true),
            false,
            100,
            Map.of("HOME", directory.toString()),
            clock,
            System::nanoTime);
    String[] words =
        Stream.of(line.split(" "))
            .map(word -> word.startsWith("./") ? directory.resolve(word).toString() : word)
            .toArray(String[]::new);
    assertThat(Main.execute(context, words)).as("%s: %s", line, err).isZero();
  }

  @Override
  public void close() {
    node.close();
  }
}
