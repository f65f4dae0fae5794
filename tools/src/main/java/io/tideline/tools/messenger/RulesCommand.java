package io.tideline.tools.messenger;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerRules;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Shows or replaces a messenger's rules. */
@Command(
    name = "rules",
    description = "Show or replace what must hold for each write in a user's name.",
    footer = {
      "",
      "Given conditions replace all earlier ones. A user may always leave, and take away what is theirs.",
      "",
      "Examples:",
      "  tideline messenger rules chat --unless-member silenced:bool=true --unless-meta locked:bool=true",
      "  tideline messenger rules chat --none",
    })
public final class RulesCommand extends MessengerCommand {
  @Mixin private WriteConditions conditions;

  @Option(names = "--none", description = "Remove the rules.")
  private boolean none;

  public RulesCommand(ToolContext context) {
    super(context);
  }

  @Override
  int run(Messenger chat, Output output) {
    MessengerRules given =
        conditions.member().map(MessengerRules.none()::ifMember).orElse(MessengerRules.none());
    given = conditions.meta().map(given::ifMeta).orElse(given);
    boolean hasConditions = !given.equals(MessengerRules.none());
    if (none && hasConditions) {
      throw wrong("give conditions or --none, not both");
    }
    if (none || hasConditions) {
      chat.setRules(given);
    }
    MessengerRules rules = chat.rules();
    ObjectNode json = Json.object();
    rules.memberText().ifPresent(text -> json.put("member", text));
    rules.metaText().ifPresent(text -> json.put("meta", text));
    output.done(
        List.of(
            "Member: " + rules.memberText().orElse("any"),
            "Meta: " + rules.metaText().orElse("any")),
        json);
    return ExitCode.OK;
  }
}
