package io.tideline.tools.messenger;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.ConversationChange;
import io.tideline.client.ConversationChangeResult;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.FieldText;
import io.tideline.tools.data.MessageOptions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Takes one guarded step in a conversation. */
@Command(
    name = "step",
    description = "Check conditions and change members, roles, meta and messages, all at once.",
    footer = {
      "",
      "A step that is refused changes nothing. --field or --json give it a new message.",
      "",
      "Examples:",
      "  tideline messenger step chat team --if-new --by ana --join ana --share ana role=admin",
      "  tideline messenger step chat team --by ana --if-member role=admin --ban eve --meta code=k7",
      "  tideline messenger step chat team --by bob --message 4 --recall --only-own-or role=admin",
    })
public final class StepCommand extends MessengerCommand {
  @Parameters(index = "1", paramLabel = "CONVERSATION", description = "Name of the conversation.")
  private String conversation;

  @Option(names = "--by", paramLabel = "USER", description = "The member who acts.")
  private @Nullable String user;

  @Mixin private WriteConditions conditions;

  @Option(
      names = "--if-target",
      paramLabel = Conditions.LABEL,
      description = "Each user of --leave, --ban and --share must have this shared field.")
  private List<String> ifTarget = new ArrayList<>();

  @Option(
      names = "--unless-target",
      paramLabel = Conditions.LABEL,
      description = "None of those may have it.")
  private List<String> unlessTarget = new ArrayList<>();

  @Option(names = "--if-new", description = "The conversation must not exist yet.")
  private boolean isNew;

  @Option(
      names = "--ignore-rules",
      description = "Take the step whatever the messenger's rules say.")
  private boolean ignoresRules;

  @Option(
      names = "--join",
      paramLabel = "USER",
      description = "Make a user a member; repeat for more.")
  private List<String> joining = new ArrayList<>();

  @Option(
      names = "--with-history",
      description = "Those who join may also read all earlier messages.")
  private boolean withHistory;

  @Option(names = "--leave", paramLabel = "USER", description = "Remove a member; repeat for more.")
  private List<String> leaving = new ArrayList<>();

  @Option(
      names = "--ban",
      paramLabel = "USER",
      description = "Remove a user, and keep them out; repeat for more.")
  private List<String> banned = new ArrayList<>();

  @Option(names = "--unban", paramLabel = "USER", description = "Lift a ban; repeat for more.")
  private List<String> unbanned = new ArrayList<>();

  @Option(
      names = "--share",
      paramLabel = "USER " + Conditions.LABEL,
      arity = "2",
      hideParamSyntax = true,
      description = "Set a shared field of a member, such as a role; repeat for more.")
  private List<String> shared = new ArrayList<>();

  @Option(
      names = "--meta",
      paramLabel = Conditions.LABEL,
      description = "Set a field of the conversation's meta; repeat for more.")
  private List<String> meta = new ArrayList<>();

  @Mixin private MessageChangeOptions earlier;
  @Mixin private MessageOptions content;

  @Option(
      names = "--close",
      description = "End the conversation for good; members keep their history.")
  private boolean closes;

  @Option(names = "--dissolve", description = "End it, and delete its messages, meta and cursors.")
  private boolean dissolves;

  @Option(names = "--yes", description = "Required to confirm --close and --dissolve.")
  private boolean yes;

  @Option(
      names = "--request-id",
      paramLabel = "ID",
      description = "Take the step once, however often it is run within the dedup window.")
  private @Nullable String requestId;

  public StepCommand(ToolContext context) {
    super(context);
  }

  @Override
  int run(Messenger chat, Output output) {
    ConversationChange.Builder step =
        user == null ? ConversationChange.builder() : ConversationChange.by(user);
    addGuard(step);
    addMembers(step);
    addContent(step);
    addEnding(step);
    if (requestId != null) {
      step.key(requestId);
    }
    print(chat.change(conversation, step.build()), output);
    return ExitCode.OK;
  }

  private void addGuard(ConversationChange.Builder step) {
    conditions.member().ifPresent(step::ifMember);
    conditions.meta().ifPresent(step::ifMeta);
    Conditions.of(ifTarget, unlessTarget).ifPresent(step::ifTargets);
    if (isNew) {
      step.ifNew();
    }
    if (ignoresRules) {
      step.ignoreRules();
    }
  }

  private void addMembers(ConversationChange.Builder step) {
    step.join(joining).leave(leaving).ban(banned).unban(unbanned);
    if (withHistory) {
      step.withHistory();
    }
    Map<String, List<String>> fields = new LinkedHashMap<>();
    for (int i = 0; i < shared.size(); i += 2) {
      fields.computeIfAbsent(shared.get(i), _ -> new ArrayList<>()).add(shared.get(i + 1));
    }
    fields.forEach((member, typed) -> step.share(member, FieldText.parse(typed)));
  }

  private void addContent(ConversationChange.Builder step) {
    if (!meta.isEmpty()) {
      step.meta(FieldText.parse(meta));
    }
    earlier.addTo(step, user);
    Message message = content.optionalMessage(context);
    if (!message.isEmpty()) {
      step.message(message);
    }
  }

  private void addEnding(ConversationChange.Builder step) {
    if ((closes || dissolves) && !yes) {
      throw wrong("ending conversation " + conversation + " needs --yes: it cannot be undone");
    }
    if (closes) {
      step.end(ConversationChange.Ending.CLOSE);
    }
    if (dissolves) {
      step.end(ConversationChange.Ending.DISSOLVE);
    }
  }

  private void print(ConversationChangeResult result, Output output) {
    ObjectNode json =
        Json.object()
            .put("changed_count", result.changedCount())
            .put("member_count", result.memberCount())
            .put("duplicate", result.isDuplicate());
    if (result.sequenceId() != 0) {
      json.put("sequence_id", result.sequenceId());
    }
    output.done(
        "%s%s; %s has %s."
            .formatted(
                result.isDuplicate() ? "Done before" : "Done",
                result.sequenceId() == 0 ? "" : ", with message " + result.sequenceId(),
                conversation,
                Humans.count(result.memberCount(), "member")),
        json);
  }
}
