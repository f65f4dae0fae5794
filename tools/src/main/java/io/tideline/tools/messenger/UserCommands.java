package io.tideline.tools.messenger;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Conversation;
import io.tideline.client.ErasureReport;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierField;
import io.tideline.client.IdentifierType;
import io.tideline.client.ListOptions;
import io.tideline.client.Messenger;
import io.tideline.client.StoreDefinition;
import io.tideline.client.TidelineClient;
import io.tideline.client.UnreadTotal;
import io.tideline.client.Value;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.EntryJson;
import io.tideline.tools.data.EraseCommand;
import io.tideline.tools.data.IdentifierText;
import io.tideline.tools.data.MissedTargetFlag;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.StreamSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands about a user in all conversations. */
public final class UserCommands {
  private UserCommands() {}

  /** Chooses between an exact answer and a quick one. */
  static final class FromInboxFlag {
    @Option(
        names = "--from-inbox",
        description = "Quicker with many conversations, but may lack what is not delivered yet.")
    private boolean isSet;

    ListOptions options() {
      return isSet ? ListOptions.defaults().fromInbox() : ListOptions.defaults();
    }
  }

  /** Lists a user's conversations. */
  @Command(
      name = "list",
      description = "List a user's conversations, newest first.",
      footer = {
        "",
        "Examples:",
        "  tideline messenger list chat bob --from-inbox",
      })
  public static final class ListConversations extends MessengerCommand {
    private static final List<Column> COLUMNS =
        List.of(
            Column.text("CONVERSATION", "conversation"),
            new Column("UNREAD", true, ConversationJson::unread),
            new Column("LAST MESSAGE", false, ConversationJson::lastMessage));

    @Parameters(index = "1", paramLabel = "USER", description = "Name of the user.")
    private String user;

    @Mixin private FromInboxFlag delivered;

    public ListConversations(ToolContext context) {
      super(context);
    }

    @Override
    int run(Messenger chat, Output output) {
      Iterable<Conversation> rows = chat.conversations(user, delivered.options());
      output.list(
          COLUMNS,
          StreamSupport.stream(rows.spliterator(), false).map(row -> json(row.orThrow())),
          user + " has no conversations.");
      return ExitCode.OK;
    }

    private static ObjectNode json(Conversation row) {
      Identifier id = row.timeline().identifier();
      String name =
          id.values().size() == 1 && id.values().getFirst() instanceof Value.Text(String text)
              ? text
              : IdentifierText.write(id);
      return Json.object().put("conversation", name).setAll(ConversationJson.write(row));
    }
  }

  /** Counts unread messages. */
  @Command(
      name = "unread",
      description = "Count a user's unread messages in all conversations.",
      footer = {
        "",
        "A + means that counting reached its cap.",
        "",
        "Examples:",
        "  tideline messenger unread chat bob",
      })
  public static final class CountUnread extends MessengerCommand {
    @Parameters(index = "1", paramLabel = "USER", description = "Name of the user.")
    private String user;

    @Mixin private FromInboxFlag delivered;

    public CountUnread(ToolContext context) {
      super(context);
    }

    @Override
    int run(Messenger chat, Output output) {
      UnreadTotal total = chat.unread(user, delivered.options());
      output.done(
          "%s%s unread in %d conversation%s."
              .formatted(
                  Humans.count(total.messages()),
                  total.isCapped() ? "+" : "",
                  total.conversations(),
                  total.conversations() == 1 ? "" : "s"),
          Json.object()
              .put("messages", total.messages())
              .put("conversations", total.conversations())
              .put("capped", total.isCapped()));
      return ExitCode.OK;
    }
  }

  /** Prints what is stored about a user. */
  @Command(
      name = "export-user",
      description = "Print all that is stored about a user; the twin of erase-user.",
      footer = {
        "",
        "It has their memberships, messages, reactions and cursors, and what the application has put",
        "into their inbox. It also has their messages that they have hidden, cleared or forgotten.",
        "A message that was edited after they left is listed without its content.",
        "It reads all conversations.",
        "",
        "Examples:",
        "  tideline messenger export-user chat bob --output json",
      })
  public static final class Export extends MessengerCommand {
    private static final List<Column> COLUMNS =
        List.of(
            Column.text("TYPE", "type"),
            Column.text("CONVERSATION", "conversation"),
            Column.id("ID", "sequence_id"),
            new Column("CONTENT", false, Export::content));

    @Parameters(index = "1", paramLabel = "USER", description = "Name of the user.")
    private String user;

    @Option(
        names = "--as-author",
        description = "Also the meta and members of the conversation of this name, as in a feed.")
    private boolean isAuthor;

    public Export(ToolContext context) {
      super(context);
    }

    @Override
    int run(Messenger chat, Output output) {
      try (TidelineClient client = connect()) {
        StoreDefinition store = client.stores().definition(chat.store());
        List<IdentifierField> schema = store.info().identifierSchema();
        if (store.delivery().isEmpty()
            || schema.size() > 1
            || schema.getFirst().type() != IdentifierType.STRING) {
          throw new ToolException(
              ExitCode.FAILED,
              "store "
                  + chat.store()
                  + " has no delivery, or its conversations are not named by one string",
              "Read it with 'tideline store dump'.");
        }
        output.list(
            COLUMNS,
            new UserExport(client, chat, store.delivery().get(), user)
                .records(isAuthor || chat.isFeed()),
            "Nothing is stored about " + user + ".");
      }
      return ExitCode.OK;
    }

    private static String content(ObjectNode record) {
      return switch (record.path("type").asText()) {
        case "reaction" -> record.path("kind").asText();
        case "cursor" -> record.path("reader").asText();
        case "follower" -> record.path("user").asText();
        default ->
            record.has("withheld") ? "(edited after the user left)" : EntryJson.content(record);
      };
    }
  }

  /** Erases a user. */
  @Command(
      name = "erase-user",
      description = "Erase a user's inbox, memberships, cursors and reactions for good.",
      footer = {
        "",
        "If it fails, repeat it.",
        "",
        "Examples:",
        "  tideline messenger erase-user chat bob --with-messages --yes",
      })
  public static final class Erase extends MessengerCommand {
    @Parameters(index = "1", paramLabel = "USER", description = "Name of the user.")
    private String user;

    @Option(names = "--with-messages", description = "Also recall all that the user has sent.")
    private boolean withMessages;

    @Option(
        names = "--as-author",
        description =
            "Also erase the conversation of this name. In a feed, that happens without it.")
    private boolean isAuthor;

    @Option(names = "--yes", description = "Required to confirm.")
    private boolean yes;

    @Mixin private MissedTargetFlag missedTargets;

    public Erase(ToolContext context) {
      super(context);
    }

    @Override
    int run(Messenger chat, Output output) {
      if (!yes) {
        throw wrong("erasing user " + user + " needs --yes: it cannot be undone");
      }
      try (TidelineClient client = connect()) {
        OldMembers.eraseOrWarn(client, prefix(), user, output);
      }
      Set<String> told = new HashSet<>();
      Consumer<String> progress =
          waitsFor -> {
            if (told.add(waitsFor)) {
              output.note(waitsFor);
            }
          };
      boolean erasesPage = isAuthor || chat.isFeed();
      if (erasesPage) {
        var _ = chat.eraseConversation(user, progress);
      }
      ErasureReport report = chat.eraseUser(user, withMessages, progress);
      EraseCommand.print(
          report,
          "Erased the user on all nodes, "
              + (withMessages || erasesPage ? "with" : "but not")
              + " their messages.",
          Json.object()
              .put("store", chat.store())
              .put("with_messages", withMessages)
              .put("as_author", erasesPage),
          output);
      return missedTargets.exitCode(report);
    }
  }
}
