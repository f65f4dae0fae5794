package io.tideline.tools.messenger;

import io.tideline.client.Messenger;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The commands that take something away for one user alone. */
public final class HidingCommands {
  private HidingCommands() {}

  /** Hides single messages. */
  @Command(
      name = "hide",
      description = "Delete messages for one user alone.",
      footer = {
        "",
        "Examples:",
        "  tideline messenger hide chat team bob 7 9",
      })
  public static final class Hide extends MessengerCommand {
    @Parameters(index = "1", paramLabel = "CONVERSATION", description = "Name of the conversation.")
    private String conversation;

    @Parameters(index = "2", paramLabel = "USER", description = "Name of the user.")
    private String user;

    @Parameters(index = "3..*", arity = "1..*", paramLabel = "ID", description = "Up to 1,000 ids.")
    private List<Long> ids;

    public Hide(ToolContext context) {
      super(context);
    }

    @Override
    int run(Messenger chat, Output output) {
      chat.hide(conversation, user, ids);
      output.done(
          user + " no longer sees these messages of " + conversation + ".",
          Json.object().put("conversation", conversation).put("user", user));
      return ExitCode.OK;
    }
  }

  /** Hides all messages through an id. */
  @Command(
      name = "clear",
      description = "Delete all messages through an id for one user alone.",
      footer = {
        "",
        "Examples:",
        "  tideline messenger clear chat team bob 42",
      })
  public static final class Clear extends MessengerCommand {
    @Parameters(index = "1", paramLabel = "CONVERSATION", description = "Name of the conversation.")
    private String conversation;

    @Parameters(index = "2", paramLabel = "USER", description = "Name of the user.")
    private String user;

    @Parameters(index = "3", paramLabel = "ID", description = "The last id to delete.")
    private long through;

    public Clear(ToolContext context) {
      super(context);
    }

    @Override
    int run(Messenger chat, Output output) {
      chat.clear(conversation, user, through);
      output.done(
          "Cleared " + conversation + " through id " + through + " for " + user + ".",
          Json.object().put("conversation", conversation).put("user", user));
      return ExitCode.OK;
    }
  }

  /** Makes a former member a stranger. */
  @Command(
      name = "forget",
      description = "Take a conversation and its history from a user who has left it.",
      footer = {
        "",
        "Examples:",
        "  tideline messenger forget chat team bob",
      })
  public static final class Forget extends MessengerCommand {
    @Parameters(index = "1", paramLabel = "CONVERSATION", description = "Name of the conversation.")
    private String conversation;

    @Parameters(index = "2", paramLabel = "USER", description = "Name of the user.")
    private String user;

    public Forget(ToolContext context) {
      super(context);
    }

    @Override
    int run(Messenger chat, Output output) {
      chat.forget(conversation, user);
      output.done(
          user + " is a stranger to " + conversation + ".",
          Json.object().put("conversation", conversation).put("user", user));
      return ExitCode.OK;
    }
  }
}
