package io.tideline.tools.messenger;

import io.tideline.client.Messenger;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Shows or sets a conversation's timer. */
@Command(
    name = "timer",
    description = "Show or set the age at which later messages disappear.",
    footer = {
      "",
      "Unlike 'messenger ttl', it never changes a message that was sent already.",
      "",
      "Examples:",
      "  tideline messenger timer chat team 24h",
    })
public final class TimerCommand extends MessengerCommand {
  @Parameters(index = "1", paramLabel = "CONVERSATION", description = "Name of the conversation.")
  private String conversation;

  @Parameters(
      index = "2",
      arity = "0..1",
      paramLabel = "DURATION",
      converter = ConnectionOptions.DurationConverter.class,
      description = "The new timer; 0s for none.")
  private @Nullable Duration timer;

  public TimerCommand(ToolContext context) {
    super(context);
  }

  @Override
  int run(Messenger chat, Output output) {
    if (timer != null) {
      chat.setTimer(conversation, timer);
    }
    Duration present =
        timer != null ? timer : chat.describe(conversation).timer().orElse(Duration.ZERO);
    output.done(
        present.isZero()
            ? conversation + " has no timer."
            : "New messages of %s disappear after %s."
                .formatted(conversation, Humans.duration(present)),
        Json.object().put("timer_ms", present.toMillis()));
    return ExitCode.OK;
  }
}
