package io.tideline.tools.access;

import io.tideline.client.IssuerSettings;
import io.tideline.tools.data.ConnectionOptions;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** What each user of an issuer may take. */
final class UserLimitOptions {
  @Option(
      names = "--ttl-max",
      paramLabel = "DURATION",
      converter = ConnectionOptions.PositiveDurationConverter.class,
      description = "Tokens that are valid for longer are refused (at first: 24h).")
  private @Nullable Duration ttlMax;

  @Option(
      names = "--calls",
      paramLabel = "N",
      description = "Calls a second, of a user on a node (at first: 20).")
  private @Nullable Integer calls;

  @Option(
      names = "--burst",
      paramLabel = "N",
      description = "Calls that may come at once (at first: 100).")
  private @Nullable Integer burst;

  @Option(
      names = "--tails",
      paramLabel = "N",
      description = "Tails that are open at once (at first: 4).")
  private @Nullable Integer tails;

  @Option(
      names = "--bytes",
      paramLabel = "SIZE",
      converter = ConnectionOptions.SizeConverter.class,
      description = "Bytes of requests and replies a second (at first: 1MiB).")
  private @Nullable Long bytes;

  /** With those that are named. */
  IssuerSettings.Builder settings() {
    IssuerSettings.Builder settings = IssuerSettings.builder();
    Optional.ofNullable(ttlMax).ifPresent(settings::ttlMax);
    Optional.ofNullable(calls).ifPresent(settings::callsPerSecond);
    Optional.ofNullable(burst).ifPresent(settings::burst);
    Optional.ofNullable(tails).ifPresent(settings::tails);
    Optional.ofNullable(bytes).ifPresent(settings::bytesPerSecond);
    return settings;
  }
}
