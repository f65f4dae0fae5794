package io.tideline.tools.data;

import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.server.text.NotTextException;
import io.tideline.server.text.TextInput;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Those of TLS and {@code --token-file}. No option takes a token itself: others on the machine can
 * read command lines.
 */
public final class CredentialFlags {
  /** Far more than a node takes in a header. */
  private static final int TOKEN_BYTES_MAX = 64 << 10;

  private static final String NAME_A_FILE =
      "Name a file that has the token; 'tideline token create ACCOUNT --out FILE' makes one.";

  @Mixin private TlsFlags tls;

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description =
          "Has an account's or user's token; or put the token itself into TIDELINE_TOKEN.")
  private @Nullable Path tokenFile;

  /**
   * What the options and the environment say, and nothing of earlier logins.
   *
   * @throws ToolException if the token's file cannot be read
   */
  public Login given(List<String> endpoints, Map<String, String> environment) {
    return new Login(endpoints, tls.folderPath(), tls.caPath(), token(environment));
  }

  private String token(Map<String, String> environment) {
    if (tokenFile == null) {
      return TextInput.withoutByteOrderMark(environment.getOrDefault("TIDELINE_TOKEN", "")).strip();
    }
    return readToken(tokenFile, "--token-file");
  }

  /**
   * @param option that named the file
   * @throws ToolException if it has no token
   */
  public static String readToken(Path tokenFile, String option) {
    String token;
    try {
      token = TextInput.read(tokenFile, "a token", TOKEN_BYTES_MAX).strip();
    } catch (NotTextException wrong) {
      throw new ToolException(
          ExitCode.DATA, "the file of " + option + " " + wrong.getMessage(), NAME_A_FILE);
    } catch (IOException e) {
      // Without its name: that may be the token itself.
      throw new ToolException(
          ExitCode.NO_INPUT,
          "the file of " + option + " cannot be read (" + e.getClass().getSimpleName() + ")",
          NAME_A_FILE);
    }
    if (token.isEmpty()) {
      throw new ToolException(
          ExitCode.NO_INPUT,
          tokenFile + " is empty",
          "'tideline token create ACCOUNT --out FILE' makes a new file with a token.");
    }
    return token;
  }

  /**
   * A client of some nodes with the credentials of a login.
   *
   * @throws ToolException if they cannot be used
   */
  public static TidelineClientBuilder client(Login login, List<String> addresses) {
    TidelineClientBuilder client =
        TlsFlags.of(login.certs(), login.ca())
            .applyTo(TidelineClient.builder().addresses(addresses.toArray(String[]::new)));
    if (login.token().isEmpty()) {
      return client;
    }
    if (!login.hasTls()) {
      throw new ToolException(
          ExitCode.USAGE,
          "there is a token, but no TLS: whoever listens could take it",
          "Give --ca; for an open node, leave out --token-file and unset TIDELINE_TOKEN.");
    }
    try {
      return client.token(login.token());
    } catch (IllegalArgumentException wrongForm) {
      throw new ToolException(
          ExitCode.DATA,
          String.valueOf(wrongForm.getMessage()),
          "Correct --token-file or TIDELINE_TOKEN.",
          wrongForm);
    }
  }
}
