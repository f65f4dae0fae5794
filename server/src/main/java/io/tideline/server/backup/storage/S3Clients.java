package io.tideline.server.backup.storage;

import io.tideline.server.tls.Pem;
import io.tideline.server.tls.TlsException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.sts.StsClient;

/**
 * Makes clients that call the configured endpoint and no other host. The SDK would otherwise look
 * for a region, credentials, a proxy and its defaults in files, variables and the machine's
 * metadata service, so each of these is set here.
 */
final class S3Clients {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

  private S3Clients() {}

  static S3Client s3(TargetSettings settings, AwsCredentialsProvider credentials)
      throws TargetException {
    return pinned(S3Client.builder(), settings.endpoint(), settings.region(), credentials)
        .crossRegionAccessEnabled(false)
        .disableS3ExpressSessionAuth(true)
        .forcePathStyle(!settings.isVirtualHosted())
        // Other makers' servers lack trailing checksums and signed chunks.
        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
        .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false).expectContinueEnabled(false))
        .httpClientBuilder(http(settings.transport()))
        .build();
  }

  /**
   * A socket's timeout covers only reads, so a server that stops reading would hold an upload for
   * ever.
   */
  static AwsRequestOverrideConfiguration ofUpload(TargetSettings.Transport transport, int bytes) {
    return AwsRequestOverrideConfiguration.builder()
        .apiCallAttemptTimeout(
            Duration.ofMillis(transport.timeoutMillis()).multipliedBy(2L + (bytes >> 20)))
        .build();
  }

  static StsClient sts(String endpoint, String region, TargetSettings.Transport transport)
      throws TargetException {
    return pinned(StsClient.builder(), endpoint, region, AnonymousCredentialsProvider.create())
        .httpClientBuilder(http(transport))
        .build();
  }

  /** The client makes one attempt, because {@link S3Requests} makes the others. */
  private static <B extends AwsClientBuilder<B, ?>> B pinned(
      B builder, String endpoint, String region, AwsCredentialsProvider credentials) {
    return builder
        .endpointOverride(URI.create(endpoint))
        .region(Region.of(region))
        .credentialsProvider(credentials)
        .defaultsMode(DefaultsMode.STANDARD)
        .dualstackEnabled(false)
        .fipsEnabled(false)
        .overrideConfiguration(
            client ->
                client
                    .defaultProfileFile(ProfileFile.aggregator().build())
                    .retryStrategy(AwsRetryStrategy.doNotRetry()));
  }

  /** The JDK's own client can neither end an upload that hangs in TLS, nor speak TLS to a proxy. */
  private static Apache5HttpClient.Builder http(TargetSettings.Transport transport)
      throws TargetException {
    ProxyConfiguration.Builder proxy =
        ProxyConfiguration.builder()
            .useSystemPropertyValues(false)
            .useEnvironmentVariableValues(false);
    if (!transport.proxy().isEmpty()) {
      proxy.endpoint(proxyEndpoint(transport.proxy()));
    }
    Apache5HttpClient.Builder http =
        Apache5HttpClient.builder()
            .maxConnections(Integer.MAX_VALUE) // The callers limit how many requests run.
            .expectContinueEnabled(false)
            .useIdleConnectionReaper(false)
            .proxyConfiguration(proxy.build())
            .connectionTimeout(CONNECT_TIMEOUT)
            .socketTimeout(Duration.ofMillis(transport.timeoutMillis()));
    if (transport.caFile() != null) {
      TrustManager[] trusted = trusting(transport.caFile());
      http.tlsTrustManagersProvider(() -> trusted);
    }
    return http;
  }

  /** Without a port, the SDK would go round the proxy. */
  static URI proxyEndpoint(String url) throws TargetException {
    URI given = URI.create(url);
    if (given.getHost() == null) {
      throw new TargetException(
          TargetException.Kind.INVALID,
          "backup.s3_proxy is "
              + url
              + ", but a host may have only letters, digits, dots and hyphens");
    }
    int usual = given.getScheme().equals("https") ? 443 : 80;
    return URI.create(
        given.getScheme()
            + "://"
            + given.getHost()
            + ":"
            + (given.getPort() > 0 ? given.getPort() : usual));
  }

  private static TrustManager[] trusting(Path caFile) throws TargetException {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (X509Certificate certificate : Pem.certificates(caFile)) {
        store.setCertificateEntry("ca-" + store.size(), certificate);
      }
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      return factory.getTrustManagers();
    } catch (TlsException | GeneralSecurityException | IOException e) {
      throw new TargetException(
          TargetException.Kind.INVALID, "backup.s3_ca_file: " + e.getMessage(), e);
    }
  }
}
