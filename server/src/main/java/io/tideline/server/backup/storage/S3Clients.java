package io.tideline.server.backup.storage;

import io.tideline.server.backup.storage.TargetException.Kind;
import io.tideline.server.text.TextInput;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.retry.RetryMode;
import software.amazon.awssdk.http.urlconnection.ProxyConfiguration;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Makes clients that call the configured endpoint and no other host. The SDK would otherwise look
 * for a region, credentials, a proxy and its defaults in files, variables and the machine's
 * metadata service, so each of these is set here.
 */
final class S3Clients {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration SILENCE_MAX = Duration.ofSeconds(30);
  private static final int CREDENTIALS_BYTES_MAX = 1 << 20;

  private S3Clients() {}

  static S3Client create(String location, TargetSettings settings) throws TargetException {
    if (settings.endpoint().isEmpty()) {
      throw new TargetException(
          Kind.INVALID,
          location
              + " needs the setting backup.s3_endpoint, for example"
              + " https://s3.eu-central-1.amazonaws.com");
    }
    AwsCredentialsProvider credentials = credentials(location, settings);
    ProxyConfiguration noProxy =
        ProxyConfiguration.builder()
            .useSystemPropertyValues(false)
            .useEnvironmentVariablesValues(false)
            .build();
    return S3Client.builder()
        .endpointOverride(URI.create(settings.endpoint()))
        .region(Region.of(settings.region()))
        .credentialsProvider(credentials)
        .defaultsMode(DefaultsMode.STANDARD)
        .crossRegionAccessEnabled(false)
        .disableS3ExpressSessionAuth(true)
        .dualstackEnabled(false)
        .fipsEnabled(false)
        // Other makers' servers lack host names for buckets, trailing checksums and signed chunks.
        .forcePathStyle(true)
        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
        .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false).expectContinueEnabled(false))
        .overrideConfiguration(
            client ->
                client
                    .defaultProfileFile(ProfileFile.aggregator().build())
                    .retryStrategy(RetryMode.STANDARD))
        .httpClientBuilder(
            UrlConnectionHttpClient.builder()
                .proxyConfiguration(noProxy)
                .connectionTimeout(CONNECT_TIMEOUT)
                .socketTimeout(SILENCE_MAX))
        .build();
  }

  private static AwsCredentialsProvider credentials(String location, TargetSettings settings)
      throws TargetException {
    Map<String, String> environment = settings.environment();
    if (settings.credentialsFile() != null) {
      return fromFile(
          settings.credentialsFile(), environment.getOrDefault("AWS_PROFILE", "default"));
    }
    Optional<AwsCredentialsProvider> given =
        fixed(environment, "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN");
    if (given.isPresent()) {
      return given.get();
    }
    if (settings.usesInstanceRole()) {
      return InstanceProfileCredentialsProvider.create();
    }
    throw new TargetException(
        Kind.INVALID,
        location
            + " needs credentials; set backup.s3_credentials_file, or AWS_ACCESS_KEY_ID and"
            + " AWS_SECRET_ACCESS_KEY in the environment, or on EC2 backup.s3_instance_role");
  }

  /** Takes keys only. A profile could also name a program to run, or a service to ask. */
  private static AwsCredentialsProvider fromFile(Path file, String profile) throws TargetException {
    String refusal = "backup.s3_credentials_file is " + file + ", which ";
    Map<String, String> properties;
    try {
      properties =
          ProfileFile.builder()
              .type(ProfileFile.Type.CREDENTIALS)
              .content(TextInput.read(file, "credentials", CREDENTIALS_BYTES_MAX))
              .build()
              .profile(profile)
              .map(Profile::properties)
              .orElse(Map.of());
    } catch (IOException e) {
      throw new TargetException(Kind.INVALID, refusal + "cannot be read: " + e, e);
    } catch (IllegalArgumentException | IllegalStateException malformed) {
      // The parser's message may quote a secret.
      throw new TargetException(
          Kind.INVALID, refusal + "is not in the format of ~/.aws/credentials");
    }
    return fixed(properties, "aws_access_key_id", "aws_secret_access_key", "aws_session_token")
        .orElseThrow(
            () ->
                new TargetException(
                    Kind.INVALID,
                    refusal
                        + "lacks aws_access_key_id or aws_secret_access_key in its section"
                        + (" [" + profile + "]")));
  }

  private static Optional<AwsCredentialsProvider> fixed(
      Map<String, String> values, String idName, String secretName, String tokenName) {
    String id = values.getOrDefault(idName, "").strip();
    String secret = values.getOrDefault(secretName, "").strip();
    String token = values.getOrDefault(tokenName, "").strip();
    if (id.isEmpty() || secret.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        StaticCredentialsProvider.create(
            token.isEmpty()
                ? AwsBasicCredentials.create(id, secret)
                : AwsSessionCredentials.create(id, secret, token)));
  }
}
