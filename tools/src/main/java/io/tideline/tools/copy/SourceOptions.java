package io.tideline.tools.copy;

import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.CredentialFlags;
import io.tideline.tools.data.Login;
import io.tideline.tools.data.Logins;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Where the source is, and as whom to read it. The target's credentials never go there. */
final class SourceOptions {

  @Option(
      names = "--from",
      paramLabel = "HOST:PORT",
      required = true,
      converter = ConnectionOptions.EndpointConverter.class,
      description =
          "Any node of the source cluster, its gRPC port. It needs cluster version 0.7 or later; 'store copy' also reads 0.1.")
  private String endpoint;

  @Option(
      names = "--from-certs",
      paramLabel = "DIR",
      description = "As --certs, for the source (default: that of 'tideline login' there).")
  private String certs = "";

  @Option(names = "--from-ca", paramLabel = "FILE", description = "As --ca, for the source.")
  private String ca = "";

  @Option(
      names = "--from-token-file",
      paramLabel = "FILE",
      description = "As --token-file, for the source.")
  private @Nullable Path tokenFile;

  /** Reads the token's file, which may be a pipe, so call it once. */
  Login login(Map<String, String> environment) {
    List<String> endpoints = List.of(endpoint);
    String token =
        tokenFile == null ? "" : CredentialFlags.readToken(tokenFile, "--from-token-file");
    Login login = Logins.of(environment).complete(new Login(endpoints, certs, ca, token));
    if (!login.hasTls() && !token.isEmpty()) {
      throw new ToolException(
          ExitCode.USAGE,
          "there is a token for the source, but no TLS: whoever listens could take it",
          "Give --from-ca; for an open source, leave out --from-token-file.");
    }
    return login;
  }
}
