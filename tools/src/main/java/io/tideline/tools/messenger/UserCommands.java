package io.tideline.tools.messenger;

import io.tideline.client.ErasureReport;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineClient;
import io.tideline.client.UnreadTotal;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.EraseCommand;
import io.tideline.tools.data.MissedTargetFlag;
import java.util.HashSet;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands about a user in all conversations. */
public final class UserCommands {
  private UserCommands() {}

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

    public CountUnread(ToolContext context) {
      super(context);
    }

    @Override
    int run(Messenger chat, Output output) {
      UnreadTotal total = chat.unread(user);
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

  /** Erases a user. */
  @Command(
      name = "erase-user",
      description = "Erase a user's inbox, memberships, cursors and reactions for good.",
      footer = {
        "",
        "If it fails, repeat it. Repeat it also after a restore to an earlier time.",
        "",
        "Examples:",
        "  tideline messenger erase-user chat bob --with-messages --yes",
      })
  public static final class Erase extends MessengerCommand {
    @Parameters(index = "1", paramLabel = "USER", description = "Name of the user.")
    private String user;

    @Option(names = "--with-messages", description = "Also recall all that the user has sent.")
    private boolean withMessages;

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
      ErasureReport report =
          chat.eraseUser(
              user,
              withMessages,
              waitsFor -> {
                if (told.add(waitsFor)) {
                  output.note(waitsFor);
                }
              });
      EraseCommand.print(
          report,
          "Erased the user on all nodes, "
              + (withMessages ? "with" : "but not")
              + " their messages.",
          Json.object().put("store", chat.store()).put("with_messages", withMessages),
          output);
      return missedTargets.exitCode(report);
    }
  }
}
