package io.tideline.server.backup.storage;

import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What is needed to use a target, apart from its name.
 *
 * @param keyFile holds the key that encrypts the repository; null for none
 * @param endpoint URL of the S3 server; empty if there is none
 * @param credentialsFile in the format of AWS; null to take credentials from the environment
 * @param usesInstanceRole whether the machine's metadata service may be asked for credentials
 * @param environment may hold secrets
 */
public record TargetSettings(
    @Nullable Path keyFile,
    String endpoint,
    String region,
    @Nullable Path credentialsFile,
    boolean usesInstanceRole,
    Map<String, String> environment) {

  /** Enough for a folder without encryption. */
  public static final TargetSettings DEFAULTS =
      new TargetSettings(null, "", "us-east-1", null, false, Map.of());

  public TargetSettings {
    environment = Map.copyOf(environment);
  }

  public TargetSettings withKeyFile(@Nullable Path file) {
    return new TargetSettings(
        file, endpoint, region, credentialsFile, usesInstanceRole, environment);
  }

  /** Without the environment. */
  @Override
  public String toString() {
    return "TargetSettings[keyFile=" + keyFile + ", endpoint=" + endpoint + "]";
  }
}
