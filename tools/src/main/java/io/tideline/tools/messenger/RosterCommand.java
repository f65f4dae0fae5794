package io.tideline.tools.messenger;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Messenger;
import io.tideline.client.RosterMember;
import io.tideline.client.RosterSpec;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ValueJson;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists members with their fields and cursors. */
@Command(
    name = "roster",
    description = "List members with their fields, and how far they have read.",
    footer = {
      "",
      "Examples:",
      "  tideline messenger roster chat team",
      "  tideline messenger roster chat team --unread --where-not muted:bool=true",
      "  tideline messenger roster chat team --where-shared role=admin",
    })
public final class RosterCommand extends MessengerCommand {

  private static final List<Column> COLUMNS =
      List.of(
          Column.text("USER", "user"),
          new Column("PRESENT", false, row -> row.path("present").asBoolean() ? "yes" : "no"),
          Column.id("CURSOR", "cursor_sequence_id"),
          new Column("FIELDS", false, row -> Json.write(row.path("fields"))),
          new Column(
              "SHARED", false, row -> row.has("shared") ? Json.write(row.path("shared")) : ""));

  @Parameters(index = "1", paramLabel = "CONVERSATION", description = "Name of the conversation.")
  private String conversation;

  @Option(
      names = "--at",
      paramLabel = "ID",
      description = "The members when this message was sent (default: the present ones).")
  private @Nullable Long at;

  @Option(
      names = "--unread",
      description = "Only those who have yet to read the message of --at, or else the newest.")
  private boolean unread;

  @Option(names = "--banned", description = "The banned users instead of the members.")
  private boolean banned;

  @Option(
      names = "--where",
      paramLabel = "NAME[:TYPE]=VALUE",
      description = "Only members whose own field has this value; repeat for more.")
  private List<String> wanted = new ArrayList<>();

  @Option(
      names = "--where-not",
      paramLabel = "NAME[:TYPE]=VALUE",
      description = "Leave out members whose own field has this value; repeat for more.")
  private List<String> unwanted = new ArrayList<>();

  @Option(
      names = "--where-shared",
      paramLabel = "NAME[:TYPE]=VALUE",
      description = "Only members whose shared field has this value; repeat for more.")
  private List<String> shared = new ArrayList<>();

  public RosterCommand(ToolContext context) {
    super(context);
  }

  @Override
  int run(Messenger chat, Output output) {
    output.list(
        COLUMNS,
        StreamSupport.stream(chat.roster(conversation, spec()).spliterator(), false)
            .map(RosterCommand::json),
        conversation + " has no such members.");
    return ExitCode.OK;
  }

  private RosterSpec spec() {
    if (banned && at != null) {
      throw wrong("give --banned or --at, not both");
    }
    RosterSpec spec = banned ? RosterSpec.banned() : RosterSpec.present();
    if (at != null) {
      spec = RosterSpec.at(at);
    }
    spec = Conditions.of(wanted, unwanted).map(spec::whereMember).orElse(spec);
    spec = Conditions.of(shared, List.of()).map(spec::whereShared).orElse(spec);
    return unread ? spec.unreadOnly() : spec;
  }

  private static ObjectNode json(RosterMember member) {
    ObjectNode json =
        Json.object()
            .put("user", member.user())
            .put("present", member.isPresent())
            .put("cursor_sequence_id", member.cursorSequenceId())
            .set("fields", ValueJson.write(member.fields()));
    if (!member.shared().isEmpty()) {
      json.set("shared", ValueJson.write(member.shared()));
    }
    return member.isBanned() ? json.put("banned", true) : json;
  }
}
