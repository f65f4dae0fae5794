package io.tideline.tools.messenger;

import io.tideline.client.AppendResult;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.SendOptions;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.MessageOptions;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Sends a message as a member. */
@Command(
    name = "send",
    description = "Send a message as a member; the cluster delivers it.",
    footer = {
      "",
      "Examples:",
      "  tideline messenger send chat team ana --field text=hi --wait",
    })
public final class SendCommand extends MessengerCommand {
  @Mixin private MessageOptions content;

  @Parameters(index = "1", paramLabel = "CONVERSATION", description = "Name of the conversation.")
  private String conversation;

  @Parameters(index = "2", paramLabel = "SENDER", description = "A member.")
  private String sender;

  @Option(
      names = "--key",
      paramLabel = "KEY",
      description = "Message key: a repetition with it sends nothing.")
  private @Nullable String key;

  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      converter = ConnectionOptions.DurationConverter.class,
      description = "The message disappears at this age.")
  private @Nullable Duration ttl;

  @Option(names = "--wait", description = "Return when the message is in all inboxes.")
  private boolean waits;

  public SendCommand(ToolContext context) {
    super(context);
  }

  @Override
  int run(Messenger chat, Output output) {
    Message message = content.message(context);
    SendOptions options =
        key == null ? SendOptions.defaults() : SendOptions.defaults().withMessageKey(key);
    AppendResult sent =
        chat.send(conversation, sender, message, ttl == null ? options : options.withTtl(ttl));
    // Before the wait, whose failure must not put the send in doubt.
    output.done(
        (sent.duplicate() ? "Sent before" : "Sent") + " as id " + sent.sequenceId() + ".",
        Json.object().put("sequence_id", sent.sequenceId()).put("duplicate", sent.duplicate()));
    if (waits) {
      chat.awaitDelivery(conversation, sent.sequenceId());
    }
    return ExitCode.OK;
  }
}
