package io.tideline.tools.access;

import io.tideline.client.AccessClient;
import io.tideline.client.access.Account;
import io.tideline.client.access.AccountChange;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.AccountLimits;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tideline account}. */
public final class AccountCommands {
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("ACCOUNT", "name"),
          Column.text("KIND", "kind"),
          Column.number("TOKENS", "tokens"),
          Column.number("CALLS/S", "calls_per_second"),
          Column.size("BYTES/S", "bytes_per_second"),
          Column.number("TAILS", "tails"),
          Column.text("GRANTS", "grants_text"));

  private AccountCommands() {}

  private static void tellGrants(Output output, AccountChange change) {
    Account account = change.account();
    AccessJson.done(
        output,
        account.name()
            + " has "
            + (account.grants().isEmpty() ? "no permissions" : GrantText.write(account.grants()))
            + ".",
        change);
  }

  /** The group itself. */
  @Command(
      name = "account",
      description = "Manage who may do what: accounts and their permissions and limits.",
      footer = {
        "",
        "On stores (a name, a prefix and *, or *): the permissions read, append, edit and manage. The roles",
        "reader, writer, editor and owner are the first one, two, three and four of them.",
        "On the cluster: monitor, operate and secure. The roles viewer and operator are the first one and",
        "two. admin is every permission on the cluster and on all stores.",
        "",
        "Examples:",
        "  tideline account create chat 'writer:chat_*' --service",
        "  tideline account list",
      })
  public static final class Group {}

  /** Makes one. */
  @Command(
      name = "create",
      description = "Make an account for a person or a service.",
      footer = {
        "",
        "On stores (a name, a prefix and *, or *): the permissions read, append, edit and manage. The roles",
        "reader, writer, editor and owner are the first one, two, three and four of them.",
        "On the cluster: monitor, operate and secure. The roles viewer and operator are the first one and",
        "two. admin is every permission on the cluster and on all stores.",
        "",
        "Whatever a person reads or writes is noted in the audit log. 'token create' comes next.",
        "",
        "Examples:",
        "  tideline account create chat 'writer:chat_*' --service",
        "  tideline account create ana operator reader:chat_inboxes",
      })
  public static final class Create extends AccessCommand {
    @Parameters(index = "0", paramLabel = "ACCOUNT", description = "The account's name.")
    private String name;

    @Parameters(
        index = "1..*",
        arity = "0..*",
        paramLabel = "GRANT",
        converter = GrantText.Converter.class,
        description =
            "A role or permissions, and after a colon the stores: writer:chat_*, operator, admin.")
    private List<GrantText> grants = new ArrayList<>();

    @Option(names = "--service", description = "It is a program's, not a person's.")
    private boolean isService;

    public Create(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      tellGrants(
          output,
          access.createAccount(
              name, isService ? AccountKind.SERVICE : AccountKind.PERSON, GrantText.all(grants)));
    }
  }

  /** Lists them. */
  @Command(
      name = "list",
      description = "List the accounts with their permissions and limits.",
      footer = {
        "",
        "With --output json: an object per account.",
        "",
        "Examples:",
        "  tideline account list",
      })
  public static final class ListAccounts extends AccessCommand {
    public ListAccounts(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      output.list(
          COLUMNS,
          access.accounts().stream().map(AccessJson::of),
          "There are no accounts. 'tideline account create' makes one.");
    }
  }

  /** Gives rights. */
  @Command(
      name = "grant",
      description = "Give an account permissions.",
      footer = {
        "",
        "On stores (a name, a prefix and *, or *): the permissions read, append, edit and manage. The roles",
        "reader, writer, editor and owner are the first one, two, three and four of them.",
        "On the cluster: monitor, operate and secure. The roles viewer and operator are the first one and",
        "two. admin is every permission on the cluster and on all stores.",
        "",
        "Examples:",
        "  tideline account grant chat editor:chat_conversations",
        "  tideline account grant prometheus monitor",
      })
  public static final class Give extends AccessCommand {
    @Parameters(index = "0", paramLabel = "ACCOUNT", description = "The account's name.")
    private String name;

    @Parameters(
        index = "1..*",
        arity = "1..*",
        paramLabel = "GRANT",
        converter = GrantText.Converter.class,
        description =
            "A role or permissions, and after a colon the stores: writer:chat_*, operator, admin.")
    private List<GrantText> grants = new ArrayList<>();

    public Give(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      tellGrants(output, access.grant(name, GrantText.all(grants)));
    }
  }

  /** Takes rights away. */
  @Command(
      name = "revoke",
      description = "Take permissions from an account. Its tails that need them end.",
      footer = {
        "",
        "Refused if another grant would still give one of them, as chat_* does for chat_inboxes. To narrow a",
        "grant, revoke it and name with --keep what stays.",
        "",
        "Examples:",
        "  tideline account revoke chat edit:chat_conversations",
        "  tideline account revoke chat 'writer:chat_*' --keep writer:chat_inboxes",
      })
  public static final class Revoke extends AccessCommand {
    @Parameters(index = "0", paramLabel = "ACCOUNT", description = "The account's name.")
    private String name;

    @Parameters(
        index = "1..*",
        arity = "1..*",
        paramLabel = "GRANT",
        converter = GrantText.Converter.class,
        description =
            "A role or permissions, and after a colon the stores: writer:chat_*, operator, admin.")
    private List<GrantText> grants = new ArrayList<>();

    @Option(
        names = "--keep",
        paramLabel = "GRANT",
        converter = GrantText.Converter.class,
        description = "Is granted in the same step; may be repeated.")
    private List<GrantText> kept = new ArrayList<>();

    public Revoke(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      tellGrants(output, access.changeGrants(name, GrantText.all(grants), GrantText.all(kept)));
    }
  }

  /** Sets limits. */
  @Command(
      name = "limit",
      description = "Limit what an account may take of each node.",
      footer = {
        "",
        "0 lifts a limit; those that are not named stay. Beyond a limit calls are refused as RATE_LIMITED,",
        "and clients try again.",
        "",
        "Examples:",
        "  tideline account limit importer --calls 500 --bytes 10MiB",
        "  tideline account limit importer --bytes 0",
      })
  public static final class Limit extends AccessCommand {
    @Parameters(index = "0", paramLabel = "ACCOUNT", description = "The account's name.")
    private String name;

    @Option(names = "--calls", paramLabel = "N", description = "Calls a second.")
    private @Nullable Long calls;

    @Option(
        names = "--bytes",
        paramLabel = "SIZE",
        converter = ConnectionOptions.SizeConverter.class,
        description = "Bytes of requests and replies a second.")
    private @Nullable Long bytes;

    @Option(names = "--tails", paramLabel = "N", description = "Tails that are open at once.")
    private @Nullable Integer tails;

    public Limit(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      AccountLimits present = access.account(name).limits();
      AccountChange change =
          access.limit(
              name,
              new AccountLimits(
                  Objects.requireNonNullElse(calls, present.callsPerSecond()),
                  Objects.requireNonNullElse(bytes, present.bytesPerSecond()),
                  Objects.requireNonNullElse(tails, present.tails())));
      output.record(COLUMNS, AccessJson.of(change.account()));
      AccessJson.warnOfSilent(output, change.silentNodeIds());
    }
  }

  /** Deletes one. */
  @Command(
      name = "drop",
      description = "Delete an account with its tokens.",
      footer = {
        "",
        "Its certificates are refused too, until an account of this name is made again.",
        "",
        "Examples:",
        "  tideline account drop ana",
      })
  public static final class Drop extends AccessCommand {
    @Parameters(index = "0", paramLabel = "ACCOUNT", description = "The account's name.")
    private String name;

    public Drop(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      AccessJson.done(output, "Dropped account " + name + ".", access.dropAccount(name));
    }
  }
}
