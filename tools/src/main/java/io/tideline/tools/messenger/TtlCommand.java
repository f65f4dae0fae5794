package io.tideline.tools.messenger;

import io.tideline.client.ErrorCode;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineException;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows or sets a conversation's TTL. */
@Command(
    name = "ttl",
    description = "Show or set the age at which a conversation's messages disappear.",
    footer = {
      "",
      "Examples:",
      "  tideline messenger ttl chat team 7d",
    })
public final class TtlCommand extends MessengerCommand {
  @Parameters(index = "1", paramLabel = "CONVERSATION", description = "Name of the conversation.")
  private String conversation;

  @Parameters(
      index = "2",
      arity = "0..1",
      paramLabel = "DURATION",
      converter = ConnectionOptions.DurationConverter.class,
      description = "The new TTL; 0s for none.")
  private @Nullable Duration ttl;

  @Option(
      names = "--remove-older",
      description = "Required if messages are older already: they are deleted for good.")
  private boolean removeOlder;

  public TtlCommand(ToolContext context) {
    super(context);
  }

  @Override
  int run(Messenger chat, Output output) {
    if (ttl != null) {
      set(chat, ttl);
    }
    Duration present = ttl != null ? ttl : chat.describe(conversation).ttl().orElse(Duration.ZERO);
    output.done(
        present.isZero()
            ? conversation + " has no TTL of its own."
            : "Messages of " + conversation + " disappear after " + Humans.duration(present) + ".",
        Json.object().put("ttl_ms", present.toMillis()));
    return ExitCode.OK;
  }

  private void set(Messenger chat, Duration newTtl) {
    try {
      chat.setTtl(conversation, newTtl, removeOlder);
    } catch (TidelineException refused) {
      if (refused.code() == ErrorCode.CONDITION_FAILED && refused.field().equals("ttl_ms")) {
        throw wrong(
            "%s has messages older than %s. They would be deleted for good: this needs --remove-older"
                .formatted(conversation, Humans.duration(newTtl)));
      }
      throw refused;
    }
  }
}
