package io.tideline.tools.access;

import io.tideline.client.AccessClient;
import io.tideline.client.IssuerSettings;
import io.tideline.client.access.Issuer;
import io.tideline.client.access.IssuerChange;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tideline issuer key}. */
public final class IssuerKeyCommands {
  private IssuerKeyCommands() {}

  /** The group itself. */
  @Command(
      name = "key",
      description = "Replace the key of an issuer.",
      footer = {
        "",
        "An issuer may have two. Add one, have the application sign with it, and remove the old one when",
        "its last tokens have ended.",
        "",
        "Examples:",
        "  tideline issuer key add app",
        "  tideline issuer key remove app.1",
      })
  public static final class Group {}

  /** Adds one. */
  @Command(
      name = "add",
      description = "Give an issuer another key. The private half stays in a file here.",
      footer = {
        "",
        "Examples:",
        "  tideline issuer key add app",
        "  tideline issuer key add app --key-id 2027 --public-key app.pub",
      })
  public static final class Add extends AccessCommand {
    @Parameters(index = "0", paramLabel = "ISSUER", description = "The issuer's name.")
    private String name;

    @Mixin private NewKeyOptions key;

    public Add(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      key.add(
          name,
          access.issuer(name).nextKeyId(),
          IssuerSettings.builder(),
          added -> access.alterIssuer(name, added),
          output);
    }
  }

  /** Removes one. */
  @Command(
      name = "remove",
      description = "Make all tokens worthless that were signed with a key. Their tails end.",
      footer = {
        "",
        "Examples:",
        "  tideline issuer key remove app.1",
      })
  public static final class Remove extends AccessCommand {
    @Parameters(paramLabel = "KID", description = "The issuer's name, a dot and the key's id.")
    private String kid;

    public Remove(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      if (kid.indexOf('.') <= 0) {
        throw new ToolException(
            ExitCode.USAGE,
            "'" + kid + "' is not like app.1",
            "'tideline issuer list' shows the keys.");
      }
      Issuer issuer = access.issuer(kid.substring(0, kid.indexOf('.')));
      // A node skips an id that it does not have; who mistypes must not think a stolen key gone.
      Issuer.Key key =
          issuer.keys().stream()
              .filter(one -> one.kid().equals(kid))
              .findFirst()
              .orElseThrow(
                  () ->
                      new ToolException(
                          ExitCode.FAILED,
                          "there is no key " + kid,
                          "'tideline issuer list' shows the keys."));
      IssuerChange change = access.removeIssuerKey(issuer.name(), key.id());
      String left = change.issuer().keys().isEmpty() ? "none" : IssuerJson.kids(change.issuer());
      IssuerJson.done(
          output, "Removed key " + kid + "; " + issuer.name() + " has " + left + ".", change);
    }
  }
}
