package io.tideline.tools.messenger;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.PartitionBacklog;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tideline messenger}, and its commands about a whole messenger. */
public final class MessengerCommands {
  private MessengerCommands() {}

  /** The group. */
  @Command(
      name = "messenger",
      description = "Run a messenger whose messages the cluster delivers.",
      synopsisSubcommandLabel = "COMMAND",
      footer = {
        "",
        "Examples:",
        "  tideline messenger create chat",
        "  tideline messenger join chat team ana bob",
        "  tideline messenger send chat team ana --field text=hi --wait",
        "  tideline messenger sync chat bob",
      })
  public static final class Group {}

  /** Creates the stores. */
  @Command(
      name = "create",
      description =
          "Create the stores PREFIX_conversations, PREFIX_inboxes and PREFIX_memberships.",
      footer = {
        "",
        "Stores that exist keep their options, and must have those that you give. If they have no delivery,",
        "they are taken over, with the members that their records name. It may be repeated.",
        "",
        "Examples:",
        "  tideline messenger create chat --inbox-ttl 30d",
        "  tideline messenger create social --feed",
      })
  public static final class Create extends MessengerCommand {
    @Option(
        names = "--inbox-ttl",
        paramLabel = "DURATION",
        converter = ConnectionOptions.DurationConverter.class,
        description = "How long inboxes keep copies (default: 14d).")
    private @Nullable Duration inboxTtl;

    @Option(names = "--no-index", description = "Do not index sender and text for search.")
    private boolean noIndex;

    @Option(
        names = "--feed",
        description = "Mark the stores as a feed's, where only an author posts to their page.")
    private boolean isFeed;

    public Create(ToolContext context) {
      super(context);
    }

    @Override
    int run(Messenger chat, Output output) {
      MessengerSettings settings = MessengerSettings.defaults();
      if (inboxTtl != null) {
        settings = settings.withInboxTtl(inboxTtl);
      }
      if (noIndex) {
        settings = settings.withoutIndex();
      }
      if (isFeed) {
        try (TidelineClient client = connect()) {
          client.feed(prefix()).createStores(settings);
        }
      } else {
        chat.createStores(settings);
      }
      output.done(
          "The cluster delivers the messages of store " + chat.store() + ".",
          Json.object().put("store", chat.store()));
      return ExitCode.OK;
    }
  }

  /** Shows what waits for delivery. */
  @Command(
      name = "backlog",
      description = "Show what waits for delivery, by partition.",
      footer = {
        "",
        "It exits with 1 if a partition has a problem.",
        "",
        "Examples:",
        "  tideline messenger backlog chat",
      })
  public static final class Backlog extends MessengerCommand {
    private static final List<Column> COLUMNS =
        List.of(
            Column.id("PARTITION", "partition_id"),
            Column.number("CONVERSATIONS", "conversations"),
            Column.number("ENTRIES", "entries"),
            Column.number("LAG MS", "lag_ms"),
            new Column("REPAIRING", false, row -> row.path("repairing").asBoolean() ? "yes" : ""),
            Column.text("PROBLEM", "problem"));

    public Backlog(ToolContext context) {
      super(context);
    }

    @Override
    int run(Messenger chat, Output output) {
      List<PartitionBacklog> partitions = chat.backlog();
      output.list(COLUMNS, partitions.stream().map(Backlog::json), "");
      return ExitCode.okIf(partitions.stream().allMatch(one -> one.problem().isEmpty()));
    }

    private static ObjectNode json(PartitionBacklog partition) {
      return Json.object()
          .put("partition_id", partition.partitionId())
          .put("conversations", partition.conversations())
          .put("entries", partition.entries())
          .put("lag_ms", partition.lag().toMillis())
          .put("repairing", partition.isRepairing())
          .put("problem", partition.problem());
    }
  }
}
