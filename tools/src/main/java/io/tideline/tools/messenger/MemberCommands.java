package io.tideline.tools.messenger;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.MemberChange;
import io.tideline.client.MemberChangeResult;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.FieldChangeOptions;
import java.util.List;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands about the members of a conversation. */
public final class MemberCommands {
  private MemberCommands() {}

  /** What joining and leaving share. */
  abstract static class Change extends MessengerCommand {
    @Parameters(index = "1", paramLabel = "CONVERSATION", description = "Name of the conversation.")
    private String conversation;

    @Parameters(
        index = "2..*",
        arity = "1..*",
        paramLabel = "USER",
        description = "Names of users.")
    private List<String> users = List.of();

    @Option(
        names = "--text",
        paramLabel = "TEXT",
        description = "A message that is sent in the same step, if anything changes.")
    private @Nullable String text;

    private final String verb;

    Change(ToolContext context, String verb) {
      super(context);
      this.verb = verb;
    }

    abstract MemberChange.Builder of(List<String> names);

    @Override
    final int run(Messenger chat, Output output) {
      MemberChange.Builder change = of(users);
      if (text != null) {
        change.message(Message.of("text", text));
      }
      MemberChangeResult result = chat.changeMembers(conversation, change.build());
      ObjectNode json =
          Json.object()
              .put("changed_count", result.changedCount())
              .put("member_count", result.memberCount());
      result.sequenceId().ifPresent(id -> json.put("sequence_id", id));
      output.done(
          "%d %s; %s has %d member%s."
              .formatted(
                  result.changedCount(),
                  verb,
                  conversation,
                  result.memberCount(),
                  result.memberCount() == 1 ? "" : "s"),
          json);
      return ExitCode.OK;
    }
  }

  /** Joins users. */
  @Command(
      name = "join",
      description = "Make users members of a conversation.",
      footer = {
        "",
        "Examples:",
        "  tideline messenger join chat team ana bob --with-history",
      })
  public static final class Join extends Change {
    @Option(
        names = "--with-history",
        description = "They may also read and search all earlier messages.")
    private boolean withHistory;

    public Join(ToolContext context) {
      super(context, "joined");
    }

    @Override
    MemberChange.Builder of(List<String> names) {
      MemberChange.Builder change = MemberChange.builder().join(names);
      return withHistory ? change.withHistory() : change;
    }
  }

  /** Removes members. */
  @Command(
      name = "leave",
      description = "Remove members; they may still read what they could.",
      footer = {
        "",
        "Examples:",
        "  tideline messenger leave chat team bob",
      })
  public static final class Leave extends Change {
    public Leave(ToolContext context) {
      super(context, "left");
    }

    @Override
    MemberChange.Builder of(List<String> names) {
      return MemberChange.builder().leave(names);
    }
  }

  /** Changes a member's fields. */
  @Command(
      name = "update-member",
      description = "Change fields of a present or former member; it grants no access.",
      footer = {
        "",
        "Examples:",
        "  tideline messenger update-member chat team bob --field muted:bool=true",
      })
  public static final class Update extends MessengerCommand {
    @Mixin private FieldChangeOptions change;

    @Parameters(index = "1", paramLabel = "CONVERSATION", description = "Name of the conversation.")
    private String conversation;

    @Parameters(index = "2", paramLabel = "USER", description = "Name of the user.")
    private String user;

    public Update(ToolContext context) {
      super(context);
    }

    @Override
    int run(Messenger chat, Output output) {
      chat.updateMember(conversation, user, change.ofMeta(context).build());
      output.done(
          "Updated " + user + " in " + conversation + ".",
          Json.object().put("conversation", conversation).put("user", user));
      return ExitCode.OK;
    }
  }

  /** Lists the members. */
  @Command(
      name = "members",
      description = "List the present members of a conversation.",
      footer = {
        "",
        "Examples:",
        "  tideline messenger members chat team",
      })
  public static final class ListMembers extends MessengerCommand {
    @Parameters(index = "1", paramLabel = "CONVERSATION", description = "Name of the conversation.")
    private String conversation;

    public ListMembers(ToolContext context) {
      super(context);
    }

    @Override
    int run(Messenger chat, Output output) {
      output.list(
          List.of(Column.text("USER", "user")),
          StreamSupport.stream(chat.members(conversation).spliterator(), false)
              .map(user -> Json.object().put("user", user)),
          conversation + " has no members.");
      return ExitCode.OK;
    }
  }
}
