package io.tideline.tools.data;

import io.tideline.client.Cursor;
import io.tideline.client.CursorEvent;
import io.tideline.client.CursorTail;
import io.tideline.client.Identifier;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tideline cursor tail}: follows cursors. */
@Command(
    name = "tail",
    description = "Follow cursors: the present ones, then each that moves, until Ctrl-C.",
    footer = {
      "",
      "Examples:",
      "  tideline cursor tail conversations group:42",
      "  tideline cursor tail conversations group:42 group:43 --reader ana --output json",
    })
public final class CursorTailCommand implements Callable<Integer> {
  private static final Duration POLL = Duration.ofSeconds(1);

  private final ToolContext context;
  @Mixin private TimelinesTarget target;

  @Option(
      names = {"-r", "--reader"},
      paramLabel = "NAME",
      description = "Only this reader (default: all).")
  private @Nullable String reader;

  @Option(
      names = {"-n", "--limit"},
      paramLabel = "N",
      description = "End after so many cursors.")
  private @Nullable Long limit;

  /** What was shown, by timeline and reader: a stream may repeat it. */
  private final Map<TimelineKey, Map<String, Cursor>> shown = new HashMap<>();

  public CursorTailCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (limit != null && limit < 1) {
      throw target.wrong("--limit must be 1 or more, got " + limit);
    }
    Output output = target.output(context);
    try (TidelineClient client = target.connect();
        CursorTail tail = open(client)) {
      long left = limit == null ? Long.MAX_VALUE : limit;
      while (left > 0) {
        if (tail.next(POLL).orElse(null) instanceof CursorEvent.Moved moved) {
          left -= tell(moved, left, output);
        }
      }
    }
    return ExitCode.OK;
  }

  private CursorTail open(TidelineClient client) {
    List<Identifier> timelines = target.identifiers(client);
    try {
      return reader == null
          ? client.cursors().tailAll(target.store(), timelines)
          : client.cursors().tail(target.store(), reader, timelines);
    } catch (IllegalArgumentException wrong) {
      throw target.wrong(wrong);
    }
  }

  /** How many cursors were told. */
  private long tell(CursorEvent.Moved moved, long most, Output output) {
    String timeline = IdentifierText.write(moved.timeline().identifier());
    TidelineException error = moved.error();
    if (error != null) {
      output.done(
          timeline + " cannot be read: " + error.getMessage(),
          EntryJson.failed(moved.timeline(), error));
    }
    Map<String, Cursor> known = shown.computeIfAbsent(moved.timeline(), _ -> new HashMap<>());
    if (moved.reset() && !known.isEmpty()) {
      known.clear();
      output.done(
          timeline + ": only the cursors that follow count.",
          Json.object().put("timeline", timeline).put("reset", true));
    }
    long told = 0;
    for (Cursor cursor : moved.cursors()) {
      if (told < most && !cursor.equals(known.put(cursor.reader(), cursor))) {
        told++;
        output.done(
            timeline + " " + cursor.reader() + " " + cursor.sequenceId(),
            CursorCommands.json(cursor));
      }
    }
    return told;
  }
}
