package io.tideline.tools.access;

import io.tideline.client.AccessClient;
import io.tideline.client.access.AccessKeyInfo;
import io.tideline.client.access.AccountChange;
import io.tideline.client.access.NewAccessKey;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tideline access-key}. */
public final class AccessKeyCommands {
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("ACCESS KEY", "id"),
          Column.text("ACCOUNT", "account"),
          Column.time("MADE", "create_time_ms"),
          Column.time("ENDS", "end_time_ms"),
          Column.time("USED", "last_use_time_ms"),
          Column.text("MASTER KEY", "master_key_fingerprint"),
          Column.text("NOTE", "note"));

  private AccessKeyCommands() {}

  /** The group itself. */
  @Command(
      name = "access-key",
      description = "Make, list and revoke the keys with which accounts sign requests.",
      footer = {
        "",
        "The Tablestore gateway takes them in place of tokens. An account may have five.",
        "",
        "Examples:",
        "  tideline access-key create chat",
        "  tideline access-key list",
      })
  public static final class Group {}

  /** Makes one. */
  @Command(
      name = "create",
      description = "Make an access key and print it. Its secret is not shown again.",
      footer = {
        "",
        "Standard output gets the id, a space and the secret.",
        "",
        "Examples:",
        "  tideline access-key create chat",
        "  tideline access-key create chat --ttl 90d --note staging --output json",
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

    public Create(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      NewAccessKey made = access.createAccessKey(name, note, ttl);
      output.done(
          made.info().id() + " " + made.secret(),
          AccessJson.of(made.info()).put("secret", made.secret()));
      output.note(
          "These are the id and the secret of an access key of "
              + name
              + ". Keep the secret safe.");
      AccessJson.warnOfSilent(output, made.silentNodeIds());
    }
  }

  /** Lists them. */
  @Command(
      name = "list",
      description = "List access keys, without their secrets.",
      footer = {
        "",
        "USED is the last use, or up to a day before it. With --output json: an object per key.",
        "",
        "Examples:",
        "  tideline access-key list",
        "  tideline access-key list chat",
      })
  public static final class ListKeys extends AccessCommand {
    @Parameters(arity = "0..1", paramLabel = "ACCOUNT", description = "Only those of this one.")
    private String name = "";

    public ListKeys(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      List<AccessKeyInfo> keys = name.isEmpty() ? access.accessKeys() : access.accessKeys(name);
      output.list(
          COLUMNS,
          keys.stream().map(AccessJson::of),
          "There are no access keys. 'tideline access-key create' makes one.");
    }
  }

  /** Deletes one. */
  @Command(
      name = "revoke",
      description = "Make an access key worthless.",
      footer = {"", "Examples:", "  tideline access-key revoke tlk3f9a0c71be42d805"})
  public static final class Revoke extends AccessCommand {
    @Parameters(paramLabel = "ID", description = "The key's id, which begins with tlk.")
    private String id;

    public Revoke(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      AccountChange change = access.revokeAccessKey(id);
      AccessJson.done(
          output, "Revoked access key " + id + " of " + change.account().name() + ".", change);
    }
  }
}
