package io.tideline.tools.data;

import io.tideline.client.CursorRemoval;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolContext;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Removes a reader's cursors. */
@Command(
    name = "remove",
    description = "Remove a reader's cursors from some timelines, or from a whole store.",
    footer = {
      "",
      "Stop the reader first. Its name leaves the disks within store.reclaim_within_ms, or at once",
      "with `tideline store compact`. A restore of an earlier time brings the cursors back.",
      "",
      "Examples:",
      "  tideline cursor remove conversations group:42 --reader ana/phone",
      "  tideline cursor remove conversations --all --reader ana --with-devices",
    })
public final class CursorRemoveCommand implements Callable<Integer> {
  private final ToolContext context;
  @Mixin private StoreTarget target;

  @Parameters(index = "1..*", paramLabel = "TIMELINE", description = TimelineArguments.TIMELINE)
  private List<String> timelines = List.of();

  @Option(
      names = {"-r", "--reader"},
      required = true,
      paramLabel = "NAME",
      description = "Reader: a user or a device.")
  private String reader;

  @Option(names = "--all", description = "From all timelines of the store.")
  private boolean all;

  @Option(names = "--with-devices", description = "Also the cursors of all readers NAME/DEVICE.")
  private boolean withDevices;

  public CursorRemoveCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (all != timelines.isEmpty()) {
      throw target.wrong("give either TIMELINE or --all");
    }
    try (TidelineClient client = target.connect()) {
      CursorRemoval removal =
          all
              ? CursorRemoval.everywhere(target.store(), reader)
              : CursorRemoval.of(
                  target.store(),
                  reader,
                  timelines.stream().map(target.arguments(client)::identifier).toList());
      long count = client.cursors().remove(withDevices ? removal.withDevices() : removal);
      target
          .output(context)
          .done(
              "Removed " + count + (count == 1 ? " cursor." : " cursors."),
              Json.object().put("store", target.store()).put("removed_count", count));
    }
    return ExitCode.OK;
  }
}
