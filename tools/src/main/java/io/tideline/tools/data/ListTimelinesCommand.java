package io.tideline.tools.data;

import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineListSpec;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tideline timeline list}: finds timelines. */
@Command(
    name = "list",
    description = "List timelines with their last ids, in the order of their identifiers.",
    footer = {
      "",
      "Examples:",
      "  tideline timeline list conversations",
      "  tideline timeline list threads --prefix 42 --limit 20",
      "  tideline timeline list conversations --start group:1 --end group:2",
    })
public final class ListTimelinesCommand implements Callable<Integer> {

  /** A listing fails as a whole. */
  private static final List<Column> COLUMNS =
      EntryJson.HEAD_COLUMNS.stream().filter(column -> !column.title().equals("ERROR")).toList();

  private final ToolContext context;
  @Mixin private StoreTarget target;

  @Option(
      names = "--prefix",
      paramLabel = "FIELD,…",
      description = "Only timelines whose leading identifier fields equal these.")
  private @Nullable String prefix;

  @Option(names = "--start", paramLabel = "TIMELINE", description = "First identifier, inclusive.")
  private @Nullable String start;

  @Option(names = "--end", paramLabel = "TIMELINE", description = "Last identifier, exclusive.")
  private @Nullable String end;

  @Option(
      names = {"-n", "--limit"},
      paramLabel = "N",
      defaultValue = "100",
      description = "Timelines at most; 0 for all (default: ${DEFAULT-VALUE}).")
  private long limit;

  public ListTimelinesCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (limit < 0) {
      throw target.wrong("--limit must be 0 or more, got " + limit);
    }
    try (TidelineClient client = target.connect()) {
      Output output = target.output(context);
      Listings.printFirst(
          client.timelines(request(client)),
          limit,
          TimelineHead::timeline,
          output,
          heads ->
              output.list(
                  COLUMNS, heads.map(EntryJson::write), "This store has no timeline there."));
    }
    return ExitCode.OK;
  }

  private TimelineListSpec request(TidelineClient client) {
    TimelineArguments arguments = target.arguments(client);
    TimelineListSpec request = TimelineListSpec.of(target.store());
    if (prefix != null) {
      try {
        request =
            request.withPrefix(IdentifierText.parsePrefix(prefix, arguments.schema()).toArray());
      } catch (IllegalArgumentException wrong) {
        throw target.wrong(wrong);
      }
    }
    request = start == null ? request : request.withStart(arguments.identifier(start));
    return end == null ? request : request.withEnd(arguments.identifier(end));
  }
}
