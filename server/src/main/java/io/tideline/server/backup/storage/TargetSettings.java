package io.tideline.server.backup.storage;

import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What is needed to use a target, apart from its name.
 *
 * @param keyFile holds the key that encrypts the repository; null for none
 * @param endpoint URL of the S3 server; empty if there is none
 * @param isVirtualHosted whether the bucket is a part of the host's name, and not of the path
 * @param retryMillis for how long a request to a failing server is {@linkplain Retries repeated}
 */
public record TargetSettings(
    @Nullable Path keyFile,
    String endpoint,
    String region,
    boolean isVirtualHosted,
    Credentials credentials,
    Transport transport,
    long retryMillis) {

  private static final long JOB_RETRY_MILLIS = 5 * 60_000;

  /** Enough for a folder without encryption. */
  public static final TargetSettings DEFAULTS =
      new TargetSettings(
          null,
          "",
          "us-east-1",
          false,
          new Credentials(Provider.KEYS, null, false, "", Map.of()),
          Transport.DEFAULTS,
          0);

  /**
   * How requests reach S3.
   *
   * @param caFile has the certificates to trust in place of the JVM's; null for those
   * @param proxy URL of an HTTP proxy; empty for none
   * @param kmsKeyId with which the server encrypts new objects; empty for the bucket's default
   * @param timeoutMillis for the server's silence, and for each MiB of an upload
   */
  public record Transport(
      @Nullable Path caFile, String proxy, String kmsKeyId, long timeoutMillis) {

    public static final Transport DEFAULTS = new Transport(null, "", "", 30_000);
  }

  /** The values of backup.s3_credentials_provider. */
  public enum Provider {
    KEYS,
    WEB_IDENTITY,
    CONTAINER
  }

  /**
   * Where the credentials for S3 come from.
   *
   * @param file has keys in the format of AWS; null to take them from the environment
   * @param usesInstanceRole whether the machine's metadata service is asked if there are no keys
   * @param stsEndpoint URL of the service that takes a web identity; empty if there is none
   * @param environment may hold secrets
   */
  public record Credentials(
      Provider provider,
      @Nullable Path file,
      boolean usesInstanceRole,
      String stsEndpoint,
      Map<String, String> environment) {

    public Credentials {
      environment = Map.copyOf(environment);
    }

    /** Without the environment. */
    @Override
    public String toString() {
      return "Credentials[provider=" + provider + ", file=" + file + "]";
    }
  }

  public TargetSettings withKeyFile(@Nullable Path file) {
    return new TargetSettings(
        file, endpoint, region, isVirtualHosted, credentials, transport, retryMillis);
  }

  /**
   * For work that a failure would waste, and that therefore waits for a failing server. Work that
   * repeats by itself, such as the archive, should report the failure instead.
   */
  public TargetSettings forJob() {
    return new TargetSettings(
        keyFile, endpoint, region, isVirtualHosted, credentials, transport, JOB_RETRY_MILLIS);
  }
}
