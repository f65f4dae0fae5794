package io.tideline.tools.changes;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.ChangeEvent;
import io.tideline.client.ConsumerAdmin;
import io.tideline.client.TidelineClient;
import io.tideline.server.search.syntax.TimeText;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.IdentifierText;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tideline consumer skip}, {@code move} and {@code own}. */
public final class ConsumerChanges {

  private ConsumerChanges() {}

  /** An event without its content, for people. */
  static String describe(ChangeEvent event) {
    return event.kind()
        + event.timeline().map(timeline -> " " + IdentifierText.write(timeline)).orElse("")
        + (event.sequenceId() == 0 ? "" : " " + event.sequenceId());
  }

  /** What the three commands share. */
  abstract static class Change implements Callable<Integer> {
    final ToolContext context;

    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;
    @Spec private CommandSpec spec;

    @Parameters(index = "0", paramLabel = "STORE", description = "Name of the store.")
    String store;

    @Parameters(index = "1", paramLabel = "NAME", description = "Name of the consumer.")
    String name;

    Change(ToolContext context) {
      this.context = context;
    }

    /** Returns what was done, for people, and adds it to the JSON. */
    abstract String apply(TidelineClient client, ConsumerAdmin consumer, ObjectNode json);

    @Override
    public final Integer call() {
      try (TidelineClient client = connection.connect()) {
        ObjectNode json = Json.object().put("name", name);
        outputOptions
            .output(context)
            .done(apply(client, client.changes(store).consumer(name), json), json);
      } catch (IllegalArgumentException wrong) {
        throw new ParameterException(spec.commandLine(), wrong.getMessage(), wrong);
      }
      return ExitCode.OK;
    }
  }

  /** Leaves events out. */
  @Command(
      name = "skip",
      description =
          "Leave out the event on which a consumer's handler fails. No worker gets it again.",
      footer = {
        "",
        "'tideline consumer list' shows the event. A worker that ends at a failure names only its page:",
        "find the entry there, and give --timeline and --id.",
        "",
        "Examples:",
        "  tideline consumer skip conversations push",
        "  tideline consumer skip conversations push --timeline family --id 42"
      })
  public static final class Skip extends Change {

    @Option(names = "--timeline", paramLabel = "TIMELINE", description = "Of the entry to skip.")
    private @Nullable String timeline;

    @Option(names = "--id", paramLabel = "ID", description = "Of the entry to skip.")
    private @Nullable Long id;

    public Skip(ToolContext context) {
      super(context);
    }

    @Override
    String apply(TidelineClient client, ConsumerAdmin consumer, ObjectNode json) {
      List<String> skipped;
      if (timeline != null && id != null) {
        consumer.skipEntry(
            IdentifierText.parse(
                timeline, client.stores().describe(store).store().identifierSchema()),
            id);
        skipped = List.of("entry " + timeline + " " + id);
      } else if (timeline == null && id == null) {
        skipped = consumer.skipFailed().stream().map(ConsumerChanges::describe).toList();
      } else {
        throw new IllegalArgumentException("--timeline and --id need each other");
      }
      skipped.forEach(json.putArray("skipped")::add);
      return "Consumer " + name + " skips " + String.join(", ", skipped) + ".";
    }
  }

  /** Moves a consumer back or ahead. */
  @Command(
      name = "move",
      description =
          "Have a consumer go on from a time: back to repeat changes, or ahead to leave them out.",
      footer = {
        "",
        "The time must be within the stream's retention. Changes from before the stream was switched on do not exist.",
        "",
        "Examples:",
        "  tideline consumer move conversations push --to now-2h",
        "  tideline consumer move conversations push --to now"
      })
  public static final class Move extends Change {

    @Option(
        names = "--to",
        required = true,
        paramLabel = "TIME",
        description = "Like 2026-01-31T14:04 (UTC), now-2h, now, or milliseconds since 1970.")
    private String time;

    public Move(ToolContext context) {
      super(context);
    }

    @Override
    String apply(TidelineClient client, ConsumerAdmin consumer, ObjectNode json) {
      Instant now = Instant.ofEpochMilli(context.nowMillis());
      Instant to = TimeText.start(time, now.atZone(ZoneOffset.UTC));
      if (to.equals(now)) {
        consumer.moveToNow();
      } else {
        consumer.moveTo(to);
      }
      json.put("time_ms", to.toEpochMilli());
      return "Consumer " + name + " goes on from " + Humans.time(to.toEpochMilli()) + ".";
    }
  }

  /** Sets a consumer's owner. */
  @Command(
      name = "own",
      description =
          "Admit only one account's workers to a consumer. It is created if it does not exist.",
      footer = {
        "",
        "Without an owner, every account that may read the store can commit the consumer's events.",
        "'tideline store alter --consumers owned' prevents that, and keeps readers from creating consumers.",
        "",
        "Examples:",
        "  tideline consumer own conversations push push-service",
        "  tideline consumer own conversations mirror search-service --snapshot",
        "  tideline consumer own conversations push"
      })
  public static final class Own extends Change {

    @Parameters(
        index = "2",
        arity = "0..1",
        paramLabel = "ACCOUNT",
        description = "The owner (default: none).")
    private String account = "";

    @Option(names = "--snapshot", description = "If it is new, it begins with a snapshot.")
    private boolean snapshot;

    public Own(ToolContext context) {
      super(context);
    }

    @Override
    String apply(TidelineClient client, ConsumerAdmin consumer, ObjectNode json) {
      if (snapshot) {
        consumer.createWithSnapshot();
      }
      consumer.setOwner(account);
      json.put("owner", account);
      return "Consumer "
          + name
          + (account.isEmpty() ? " has no owner." : " belongs to " + account + ".");
    }
  }
}
