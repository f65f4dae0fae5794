package io.tideline.tools.certs;

import io.tideline.server.tls.CertificateAuthority;
import io.tideline.tools.data.ConnectionOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options of the commands that sign. */
final class FolderOptions {

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "The folder of the CA and all certificates (default: certs).")
  private String directory = "certs";

  @Option(
      names = "--host",
      paramLabel = "HOST",
      split = ",",
      description = "A further name or address by which clients call the nodes; repeat for more.")
  private List<String> hosts = new ArrayList<>();

  @Option(
      names = "--valid",
      paramLabel = "DURATION",
      converter = ConnectionOptions.DurationConverter.class,
      description = "How long the certificates are valid (default: 730d; renewed ones as before).")
  private @Nullable Duration life;

  Path directory() {
    return Path.of(directory);
  }

  /** These, and those of {@code --host}. */
  List<String> hostsBeside(List<String> known) {
    List<String> all = new ArrayList<>(known);
    all.addAll(hosts);
    return all;
  }

  boolean namesHosts() {
    return !hosts.isEmpty();
  }

  boolean namesLife() {
    return life != null;
  }

  /**
   * @throws IllegalArgumentException if it is zero
   */
  Duration life() {
    if (life != null && life.isZero()) {
      throw new IllegalArgumentException("--valid is 0; give a time, for example 90d");
    }
    return life == null ? CertificateAuthority.CERTIFICATE_LIFE : life;
  }
}
