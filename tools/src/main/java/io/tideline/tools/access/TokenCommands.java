package io.tideline.tools.access;

import io.tideline.client.access.Account;
import io.tideline.client.access.AccountChange;
import io.tideline.client.access.NewToken;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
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
      description = "Make, list and revoke the tokens of accounts.",
      footer = {
        "",
        "An account may have five, so that one can be replaced without a pause.",
        "",
        "Examples:",
        "  tideline token create chat > chat.token",
        "  tideline token list",
      })
  public static final class Group {}

  /** Makes one. */
  @Command(
      name = "create",
      description = "Make a token and print it. It cannot be shown again.",
      footer = {
        "",
        "Standard output gets the token alone.",
        "",
        "Examples:",
        "  tideline token create chat > chat.token",
        "  tideline token create ana --ttl 30d --note laptop",
      })
  public static final class Create implements Callable<Integer> {
    private final ToolContext context;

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

    @Mixin private ClusterCall cluster;

    public Create(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      return cluster.run(
          context,
          (access, output) -> {
            NewToken made = access.createToken(name, note, ttl);
            output.done(made.token(), AccessJson.of(name, made.info()).put("token", made.token()));
            output.note("This is token " + made.info().id() + " of " + name + ". Keep it secret.");
            AccessJson.warnOfSilent(output, made.silentNodeIds());
          });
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
  public static final class ListTokens implements Callable<Integer> {
    private final ToolContext context;

    @Parameters(arity = "0..1", paramLabel = "ACCOUNT", description = "Only those of this one.")
    private String name = "";

    @Mixin private ClusterCall cluster;

    public ListTokens(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      return cluster.run(
          context,
          (access, output) -> {
            List<Account> accounts =
                name.isEmpty() ? access.accounts() : List.of(access.account(name));
            output.list(
                COLUMNS,
                accounts.stream()
                    .flatMap(
                        one ->
                            one.tokens().stream().map(token -> AccessJson.of(one.name(), token))),
                "There are no tokens. 'tideline token create' makes one.");
          });
    }
  }

  /** Deletes one. */
  @Command(
      name = "revoke",
      description = "Make a token worthless. Tails that were opened with it end.",
      footer = {
        "",
        "Examples:",
        "  tideline token revoke 3f9a0c71be42",
      })
  public static final class Revoke implements Callable<Integer> {
    private final ToolContext context;

    @Parameters(paramLabel = "TOKEN", description = "Its id: the 12 characters after tl_.")
    private String id;

    @Mixin private ClusterCall cluster;

    public Revoke(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      return cluster.run(
          context,
          (access, output) -> {
            AccountChange change = access.revokeToken(id);
            AccessJson.done(
                output, "Revoked token " + id + " of " + change.account().name() + ".", change);
          });
    }
  }
}
