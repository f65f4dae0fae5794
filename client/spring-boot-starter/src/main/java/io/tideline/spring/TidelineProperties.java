package io.tideline.spring;

import io.tideline.client.ReadConsistency;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TlsOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties {@code tideline.*}. Each is the setting of {@link TidelineClientBuilder} of that
 * name; what is null keeps its default.
 *
 * @param addresses nodes of the cluster, each "host:port"
 * @param deadline of a call with its retries
 * @param readConsistency how fresh reads must be
 * @param autoMessageKeys whether appends without a message key get one
 * @param gatherReads whether the scans and syncs of a busy client share a stream
 * @param clusterId the only cluster whose nodes are used
 * @param certs a folder for {@link TlsOptions#folder}
 * @param token of an account
 */
@ConfigurationProperties("tideline")
public record TidelineProperties(
    @DefaultValue("localhost:7420") List<String> addresses,
    @Nullable Duration deadline,
    @Nullable ReadConsistency readConsistency,
    @Nullable Boolean autoMessageKeys,
    @Nullable Boolean gatherReads,
    @Nullable String clusterId,
    @Nullable String certs,
    @Nullable String token) {

  void applyTo(TidelineClientBuilder builder) {
    builder.addresses(addresses.toArray(String[]::new));
    if (deadline != null) {
      builder.deadline(deadline);
    }
    if (readConsistency != null) {
      builder.readConsistency(readConsistency);
    }
    if (autoMessageKeys != null) {
      builder.autoMessageKeys(autoMessageKeys);
    }
    if (gatherReads != null) {
      builder.gatherReads(gatherReads);
    }
    if (clusterId != null && !clusterId.isEmpty()) {
      builder.clusterId(clusterId);
    }
    if (certs != null && !certs.isEmpty()) {
      builder.tls(TlsOptions.folder(Path.of(certs)));
    }
    if (token != null && !token.isEmpty()) {
      builder.token(token);
    }
  }

  /** Without the token. */
  @Override
  public String toString() {
    return "TidelineProperties" + addresses;
  }
}
