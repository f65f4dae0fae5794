package io.tideline.tools.access;

import io.tideline.client.AccessClient;
import io.tideline.client.IssuerSettings;
import io.tideline.client.TidelineClient;
import io.tideline.client.access.IssuerChange;
import io.tideline.client.access.PolicyRule;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tideline issuer}. */
public final class IssuerCommands {
  private IssuerCommands() {}

  /** The group itself. */
  @Command(
      name = "issuer",
      description = "Let phones and browsers read: who signs their tokens, and what they may read.",
      footer = {
        "",
        "An issuer is an application server. It signs a token for each of its end users, without calling",
        "the cluster, which has its public keys and its policy. docs/coding/end-users.md goes through it.",
        "",
        "Examples:",
        "  tideline issuer create app --preset chat",
        "  tideline issuer list",
      })
  public static final class Group {}

  /** Makes one. */
  @Command(
      name = "create",
      description = "Make an issuer with its first key. The private half stays in a file here.",
      footer = {
        "",
        RuleText.HELP,
        "",
        "Examples:",
        "  tideline issuer create app --preset chat",
        "  tideline issuer create web --preset chat --allow receipts,signal,react,send",
        "  tideline issuer create news feeds:own,cursors --ttl-max 1h",
        "  tideline issuer create shop orders:own --public-key shop.pub",
      })
  public static final class Create extends AccessCommand {
    @Mixin private PolicyOptions policy;
    @Mixin private NewKeyOptions key;
    @Mixin private UserLimitOptions limits;

    public Create(ToolContext context) {
      super(context);
    }

    @Override
    void check(TidelineClient client) {
      policy.requireMessenger(client);
    }

    @Override
    void run(AccessClient access, Output output) {
      String name = policy.issuer();
      List<PolicyRule> rules = policy.rules();
      key.add(
          name,
          "1",
          limits.settings().policy(rules),
          all -> access.createIssuer(name, all),
          output);
      if (rules.isEmpty()) {
        output.note("Its users may read nothing yet; 'tideline issuer policy' allows it.");
      }
    }
  }

  /** Lists them. */
  @Command(
      name = "list",
      description = "List the issuers with their keys, limits and policies.",
      footer = {
        "",
        "With --output json: an object per issuer.",
        "",
        "Examples:",
        "  tideline issuer list",
      })
  public static final class ListIssuers extends AccessCommand {

    public ListIssuers(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      output.list(
          IssuerJson.COLUMNS,
          access.issuers().stream().map(IssuerJson::of),
          "There are no issuers. 'tideline issuer create' makes one.");
    }
  }

  /** Shows one. */
  @Command(
      name = "show",
      description = "Show an issuer, and the audience that its tokens must name.",
      footer = {
        "",
        "With --output json it has the public keys, too.",
        "",
        "Examples:",
        "  tideline issuer show app",
      })
  public static final class Show extends AccessCommand {
    @Parameters(index = "0", paramLabel = "ISSUER", description = "The issuer's name.")
    private String name;

    public Show(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      output.record(IssuerJson.DETAILS, IssuerJson.of(access.issuer(name)));
    }
  }

  /** Replaces a policy. */
  @Command(
      name = "policy",
      description =
          "Replace what an issuer's users may read. It holds at once, for all their tokens.",
      footer = {
        "",
        RuleText.HELP,
        "",
        "Examples:",
        "  tideline issuer policy app --preset chat feeds:own",
        "  tideline issuer policy app inbox:own,cursors rooms:member=memberships",
      })
  public static final class SetPolicy extends AccessCommand {
    @Mixin private PolicyOptions policy;

    @Option(names = "--nothing", description = "In place of rules: they may read nothing.")
    private boolean isNothing;

    public SetPolicy(ToolContext context) {
      super(context);
    }

    @Override
    void check(TidelineClient client) {
      policy.requireMessenger(client);
    }

    @Override
    void run(AccessClient access, Output output) {
      String name = policy.issuer();
      List<PolicyRule> rules = policy.rules();
      if (rules.isEmpty() != isNothing) {
        throw new ToolException(
            ExitCode.USAGE,
            "a policy has either rules or --nothing",
            "'tideline issuer show " + name + "' shows the present one.");
      }
      IssuerChange change =
          access.alterIssuer(name, IssuerSettings.builder().policy(rules).build());
      String allowed = isNothing ? "nothing" : RuleText.write(change.issuer().policy());
      IssuerJson.done(output, "Users of " + name + " may read " + allowed + ".", change);
    }
  }

  /** Sets limits. */
  @Command(
      name = "limit",
      description = "Limit what each user of an issuer may take of each node, and for how long.",
      footer = {
        "",
        "Limits that are not named stay. Beyond one, calls are refused as RATE_LIMITED.",
        "",
        "Examples:",
        "  tideline issuer limit app --calls 50 --tails 8",
        "  tideline issuer limit app --ttl-max 1h",
      })
  public static final class Limit extends AccessCommand {
    @Parameters(index = "0", paramLabel = "ISSUER", description = "The issuer's name.")
    private String name;

    @Mixin private UserLimitOptions limits;

    public Limit(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      IssuerChange change = access.alterIssuer(name, limits.settings().build());
      output.record(IssuerJson.COLUMNS, IssuerJson.of(change.issuer()));
      AccessJson.warnOfSilent(output, change.silentNodeIds());
    }
  }

  /** Deletes one. */
  @Command(
      name = "drop",
      description = "Delete an issuer with its keys. All tokens of its users become worthless.",
      footer = {
        "",
        "Examples:",
        "  tideline issuer drop app",
      })
  public static final class Drop extends AccessCommand {
    @Parameters(index = "0", paramLabel = "ISSUER", description = "The issuer's name.")
    private String name;

    public Drop(ToolContext context) {
      super(context);
    }

    @Override
    void run(AccessClient access, Output output) {
      IssuerJson.done(output, "Dropped issuer " + name + ".", access.dropIssuer(name));
    }
  }
}
