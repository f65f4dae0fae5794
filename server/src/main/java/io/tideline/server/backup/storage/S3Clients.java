package io.tideline.server.backup.storage;

import java.net.URI;
import java.time.Duration;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.urlconnection.ProxyConfiguration;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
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
  private static final Duration SILENCE_MAX = Duration.ofSeconds(30);

  private S3Clients() {}

  static S3Client s3(TargetSettings settings, AwsCredentialsProvider credentials) {
    return pinned(S3Client.builder(), settings.endpoint(), settings.region(), credentials)
        .crossRegionAccessEnabled(false)
        .disableS3ExpressSessionAuth(true)
        .forcePathStyle(!settings.isVirtualHosted())
        // Other makers' servers lack trailing checksums and signed chunks.
        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
        .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false).expectContinueEnabled(false))
        .httpClientBuilder(http())
        .build();
  }

  static StsClient sts(String endpoint, String region) {
    return pinned(StsClient.builder(), endpoint, region, AnonymousCredentialsProvider.create())
        .httpClientBuilder(http())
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

  private static UrlConnectionHttpClient.Builder http() {
    ProxyConfiguration noProxy =
        ProxyConfiguration.builder()
            .useSystemPropertyValues(false)
            .useEnvironmentVariablesValues(false)
            .build();
    return UrlConnectionHttpClient.builder()
        .proxyConfiguration(noProxy)
        .connectionTimeout(CONNECT_TIMEOUT)
        .socketTimeout(SILENCE_MAX);
  }
}
