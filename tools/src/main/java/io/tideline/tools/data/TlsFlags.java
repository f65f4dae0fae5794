package io.tideline.tools.data;

import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TlsOptions;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** {@code --certs} and {@code --ca}: with either, a command talks to nodes by TLS. */
public final class TlsFlags {

  private static final String SYSTEM = "system";

  @Option(
      names = "--certs",
      paramLabel = "DIR",
      defaultValue = "${env:TIDELINE_CERTS}",
      description =
          "Use TLS with this folder of 'tideline certs', like certs/accounts/admin; also from"
              + " TIDELINE_CERTS.")
  private @Nullable String folder;

  @Option(
      names = "--ca",
      paramLabel = "FILE",
      defaultValue = "${env:TIDELINE_CA}",
      description =
          "Use TLS and trust the CAs in this file, or with 'system' the public ones; also from"
              + " TIDELINE_CA.")
  private @Nullable String ca;

  /** As if these had been given; an empty one was not. */
  static TlsFlags of(String folder, String ca) {
    TlsFlags flags = new TlsFlags();
    flags.folder = folder;
    flags.ca = ca;
    return flags;
  }

  /** The value of {@code --certs} as it holds in any working directory; empty if there is none. */
  String folderPath() {
    return given(folder).map(TlsFlags::absolute).orElse("");
  }

  /** The same of {@code --ca}. */
  String caPath() {
    return given(ca).map(name -> name.equals(SYSTEM) ? name : absolute(name)).orElse("");
  }

  private static String absolute(String path) {
    return Path.of(path).toAbsolutePath().toString();
  }

  /**
   * Has a client use TLS, if that is asked for.
   *
   * @throws ToolException if a file is missing or damaged
   */
  public TidelineClientBuilder applyTo(TidelineClientBuilder client) {
    try {
      return isGiven() ? client.tls(options().orElseThrow()) : client;
    } catch (IllegalArgumentException unusable) {
      throw new ToolException(
          ExitCode.NO_INPUT,
          String.valueOf(unusable.getMessage()),
          "Correct --certs or --ca; 'tideline certs create' makes these files.",
          unusable);
    }
  }

  private Optional<TlsOptions> options() {
    Optional<TlsOptions> ofFolder = given(folder).map(name -> TlsOptions.folder(Path.of(name)));
    return given(ca)
        .map(
            name ->
                ofFolder
                    .orElseGet(TlsOptions::systemCas)
                    .withCas(name.equals(SYSTEM) ? null : Path.of(name)))
        .or(() -> ofFolder);
  }

  /** Whether there is TLS. An empty value, as of a variable, is none. */
  public boolean isGiven() {
    return given(folder).isPresent() || given(ca).isPresent();
  }

  private static Optional<String> given(@Nullable String value) {
    return value == null || value.isEmpty() ? Optional.empty() : Optional.of(value);
  }
}
