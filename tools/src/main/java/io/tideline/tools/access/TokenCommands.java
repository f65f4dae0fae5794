package io.tideline.tools.access;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.AccessClient;
import io.tideline.client.TidelineClient;
import io.tideline.client.access.Account;
import io.tideline.client.access.AccountChange;
import io.tideline.client.access.NewToken;
import io.tideline.client.access.UserRevocation;
import io.tideline.client.access.UserTokenSigner;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.IssuerKeyFlags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tideline token}. */
public final class TokenCommands {
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("TOKEN", "id"),
          Column.text("ACCOUNT", "account"),
          Column.time("MADE", "create_time_ms"),
          Column.time("ENDS", "end_time_ms"),
          Column.time("USED", "last_use_time_ms"),
          Column.text("NOTE", "note"));

  private TokenCommands() {}

  /** The group itself. */
  @Command(
      name = "token",
      description =
          "Make, list and revoke the tokens of accounts; sign and revoke those of end users.",
      footer = {
        "",
        "An account may have five, so that one can be replaced without a pause.",
        "",
        "Examples:",
        "  tideline token create chat --out chat.token",
        "  tideline token list",
        "  tideline token sign ana --issuer-key app.1.pem",
      })
  public static final class Group {}

  /** Makes one. */
  @Command(
      name = "create",
      description = "Make a token and print it. It cannot be shown again.",
      footer = {
        "",
        "Without --out, standard output gets the token alone.",
        "",
        "Examples:",
        "  tideline token create chat --out chat.token",
        "  tideline token create ana --ttl 30d --note laptop",
      })
  public static final class Create extends AccessCommand {
    @Parameters(index = "0", paramLabel = "ACCOUNT", description = "The account's name.")
    private String name;

    @Option(
        names = "--ttl",
        paramLabel = "DURATION",
        converter = ConnectionOptions.DurationConverter.class,
        description = "How long it is valid (default: for ever).")
    private Duration ttl = Duration.ZERO;

    @Option(names = "--note", paramLabel = "TEXT", description = "What uses it.")
    private String note = "";

    @Option(
        names = "--out",
        paramLabel = "FILE",
        description = "Write it to this new file, which only you can read, and do not print it.")
    private @Nullable Path out;

    public Create(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      NewToken made =
          out == null ? access.createToken(name, note, ttl) : createIn(out, access, output);
      ObjectNode json = AccessJson.of(name, made.info());
      if (out == null) {
        output.done(made.token(), json.put("token", made.token()));
      } else {
        output.done("The token is in " + out + ".", json.put("file", out.toString()));
      }
      output.note("This is token " + made.info().id() + " of " + name + ". Keep it secret.");
      AccessJson.warnOfSilent(output, made.silentNodeIds());
    }

    /** The file first: an account shall have no token that nobody has got. */
    private NewToken createIn(Path file, AccessClient access, Output output) {
      try {
        SecretFiles.create(file);
        NewToken made;
        try {
          made = access.createToken(name, note, ttl);
        } catch (RuntimeException refused) {
          Files.delete(file);
          throw refused;
        }
        try {
          SecretFiles.fill(file, made.token() + "\n");
        } catch (IOException unwritten) {
          Files.delete(file);
          output.warn("Token " + made.info().id() + " could not be kept, and is to be revoked.");
          var _ = access.revokeToken(made.info().id());
          throw unwritten;
        }
        return made;
      } catch (IOException e) {
        throw new ToolException(
            ExitCode.CANNOT_CREATE,
            file + " cannot be written (" + e.getClass().getSimpleName() + ")",
            "Name with --out a new file in a directory of yours.",
            e);
      }
    }
  }

  /** Lists them. */
  @Command(
      name = "list",
      description = "List tokens, without their secrets.",
      footer = {
        "",
        "USED is the last use, or up to a day before it. With --output json: an object per token.",
        "",
        "Examples:",
        "  tideline token list",
        "  tideline token list chat",
      })
  public static final class ListTokens extends AccessCommand {
    @Parameters(arity = "0..1", paramLabel = "ACCOUNT", description = "Only those of this one.")
    private String name = "";

    public ListTokens(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      List<Account> accounts = name.isEmpty() ? access.accounts() : List.of(access.account(name));
      output.list(
          COLUMNS,
          accounts.stream()
              .flatMap(one -> one.tokens().stream().map(token -> AccessJson.of(one.name(), token))),
          "There are no tokens. 'tideline token create' makes one.");
    }
  }

  /** Signs one of an end user. */
  @Command(
      name = "sign",
      description = "Sign a token for an end user, as an application server does, and print it.",
      footer = {
        "",
        "Standard output gets the token alone. With --cluster-id no node is called.",
        "",
        "Examples:",
        "  tideline token sign ana --issuer-key app.1.pem > ana.token",
        "  tideline token sign ana --issuer-key app.1.pem --ttl 1h --only chat_inboxes",
      })
  public static final class Sign implements Callable<Integer> {
    private final ToolContext context;

    @Parameters(paramLabel = "USER", description = "As the identifiers of timelines have them.")
    private String user;

    @Mixin private IssuerKeyFlags key;

    @Option(
        names = "--only",
        paramLabel = "STORE",
        split = ",",
        description = "It is good for these stores of the policy, and no others.")
    private List<String> only = new ArrayList<>();

    @Option(
        names = "--cluster-id",
        paramLabel = "ID",
        description = "Of the cluster that is to take it (default: a node is asked).")
    private @Nullable String clusterId;

    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    public Sign(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      UserTokenSigner signer = key.signer(context, this::clusterId);
      String token;
      try {
        token = signer.sign(user, key.ttl(), only);
      } catch (IllegalArgumentException wrong) {
        throw new ToolException(
            ExitCode.USAGE, String.valueOf(wrong.getMessage()), "Correct it.", wrong);
      }
      outputOptions
          .output(context)
          .done(token, Json.object().put("user", user).put("token", token));
      return ExitCode.OK;
    }

    private String clusterId() {
      if (clusterId != null) {
        return clusterId;
      }
      try (TidelineClient client = connection.connect()) {
        return client.access().caller().clusterId();
      }
    }
  }

  /** Deletes one, or refuses those of an end user. */
  @Command(
      name = "revoke",
      description = "Make a token worthless, or all of an end user. Tails that have them end.",
      footer = {
        "",
        "Of an end user, those signed until 30 s from now. To keep them out, also sign no more.",
        "",
        "Examples:",
        "  tideline token revoke 3f9a0c71be42",
        "  tideline token revoke --issuer app --user ana",
      })
  public static final class Revoke extends AccessCommand {
    @Parameters(
        arity = "0..1",
        paramLabel = "TOKEN",
        description = "The id of an account's token: the 12 characters after tl_.")
    private @Nullable String id;

    @Option(names = "--issuer", paramLabel = "ISSUER", description = "Who signs the user's tokens.")
    private @Nullable String issuer;

    @Option(names = "--user", paramLabel = "USER", description = "As their tokens name them.")
    private @Nullable String user;

    public Revoke(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      if (id != null && issuer == null && user == null) {
        AccountChange change = access.revokeToken(id);
        AccessJson.done(
            output, "Revoked token " + id + " of " + change.account().name() + ".", change);
      } else if (id == null && issuer != null && user != null) {
        UserRevocation revoked = access.revokeUser(issuer, user);
        output.done(
            "Revoked the tokens of "
                + user
                + " that "
                + issuer
                + " signs until "
                + Humans.time(revoked.time().toEpochMilli())
                + ".",
            Json.object()
                .put("issuer", issuer)
                .put("user", user)
                .put("revoke_time_ms", revoked.time().toEpochMilli()));
        AccessJson.warnOfSilent(output, revoked.silentNodeIds());
      } else {
        throw new ToolException(
            ExitCode.USAGE,
            "name either a token's id, or both --issuer and --user",
            "'tideline token list' shows the ids, 'tideline issuer list' the issuers.");
      }
    }
  }
}
