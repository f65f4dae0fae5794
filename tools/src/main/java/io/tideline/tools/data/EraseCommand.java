package io.tideline.tools.data;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.ErasureReport;
import io.tideline.client.ErasureResult;
import io.tideline.client.ErasureSpec;
import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Erases timelines, and waits until they are in no file of any node. */
@Command(
    name = "erase",
    description =
        "Erase timelines for good: content and names leave every node's disks, and restores leave them out.",
    footer = {
      "",
      "It returns when all nodes are done, and fails if one is away. Once it has begun, the cluster",
      "completes it even without this command. It may be repeated.",
      "It also erases in the copies that restores have made of the store.",
      "It fails until every backup target that the cluster has used has learnt of it: see `tideline backup forget`.",
      "A user's cursors in other timelines stay: use `tideline cursor remove`, and again after a restore.",
      "",
      "Examples:",
      "  tideline erase inbox ana ben --yes",
      "  tideline erase threads --prefix 42 --yes",
    })
public final class EraseCommand implements Callable<Integer> {

  private final ToolContext context;

  @Mixin private StoreTarget target;
  @Mixin private MissedTargetFlag missedTargets;

  @Parameters(index = "1..*", paramLabel = "TIMELINE", description = TimelineArguments.TIMELINE)
  private List<String> timelines = List.of();

  @Option(
      names = "--prefix",
      paramLabel = "FIELD,…",
      description =
          "Erase all timelines whose leading identifier fields equal these. May be repeated.")
  private List<String> prefixes = List.of();

  @Option(names = "--yes", description = "Required to confirm.")
  private boolean yes;

  public EraseCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (timelines.isEmpty() && prefixes.isEmpty()) {
      throw target.wrong("name a TIMELINE or a --prefix");
    }
    if (!yes) {
      throw target.wrong(
          "erasing from store "
              + target.store()
              + " needs --yes: not even a restore brings it back");
    }
    Output output = target.output(context);
    try (TidelineClient client = target.connect()) {
      Set<String> told = new HashSet<>();
      ErasureReport result =
          client
              .stores()
              .eraseAndReport(
                  spec(arguments(client, output)),
                  waitsFor -> {
                    if (told.add(waitsFor)) {
                      output.note(waitsFor);
                    }
                  });
      report(result, output);
      return missedTargets.exitCode(result);
    }
  }

  /** That there is no such store would suggest that nothing is left to erase. */
  private TimelineArguments arguments(TidelineClient client, Output output) {
    try {
      return target.arguments(client);
    } catch (TidelineException e) {
      if (e.code() == ErrorCode.STORE_NOT_FOUND
          && client.stores().listWithDropped().stream()
              .anyMatch(store -> store.name().equals(target.store()))) {
        output.warn(
            "store "
                + target.store()
                + " is dropped and still has its data; recover it and erase again, or purge it");
      }
      throw e;
    }
  }

  private ErasureSpec spec(TimelineArguments arguments) {
    List<Identifier> leading = new ArrayList<>();
    for (String prefix : prefixes) {
      try {
        leading.add(Identifier.ofValues(IdentifierText.parsePrefix(prefix, arguments.schema())));
      } catch (IllegalArgumentException wrong) {
        throw target.wrong(wrong);
      }
    }
    return new ErasureSpec(
        target.store(), timelines.stream().map(arguments::identifier).toList(), leading);
  }

  private void report(ErasureReport report, Output output) {

    ObjectNode json =
        Json.object()
            .put("store", target.store())
            .put("timelines", timelines.size())
            .put("prefixes", prefixes.size());
    print(
        report,
        "Erased " + what() + " from store " + target.store() + " on all nodes.",
        json,
        output);
  }

  /** Prints what was erased, and then what the report says of backups and related stores. */
  public static void print(ErasureReport report, String sentence, ObjectNode json, Output output) {
    ErasureResult result = report.result();
    result.backupTargets().forEach(json.putArray("backup_targets")::add);
    result.relatedStores().forEach(json.putArray("related_stores")::add);
    ArrayNode missed = json.putArray("missed_backup_targets");
    report
        .missedBackupTargets()
        .forEach((name, why) -> missed.addObject().put("target", name).put("reason", why));
    report
        .unlistedBackupsUntil()
        .ifPresent(time -> json.put("unlisted_backups_until_ms", time.toEpochMilli()));
    output.done(
        List.of(
            sentence,
            result.backupTargets().isEmpty()
                ? "No node has a backup.target. A target learns of this erasure with the next backup to it."
                : "Restores from "
                    + String.join(" and ", result.backupTargets())
                    + " obey this erasure. Any other target learns of it with the next backup to it."),
        json);
    warnOfBackups(report, output);
    for (String related : result.relatedStores()) {
      output.warn(
          "store "
              + related
              + " shares an origin with this one but is not its copy, and keeps its timelines; erase there too if they must go");
    }
  }

  private static void warnOfBackups(ErasureReport report, Output output) {
    report
        .missedBackupTargets()
        .forEach((name, why) -> output.warn("backup target " + name + " was not updated: " + why));
    if (!report.missedBackupTargets().isEmpty()) {
      output.warn(
          "unless such a target was deleted, a restore from it into another cluster brings the timelines back; the next erasure tries it again");
    }
    report
        .unlistedBackupsUntil()
        .ifPresent(
            time ->
                output.warn(
                    "the cluster does not remember the targets of its backups until "
                        + time
                        + "; if you keep one that is not named here, back up to it once more"));
  }

  private String what() {
    List<String> parts = new ArrayList<>();
    if (!timelines.isEmpty()) {
      parts.add(timelines.size() + (timelines.size() == 1 ? " timeline" : " timelines"));
    }
    if (!prefixes.isEmpty()) {
      parts.add(
          "everything under " + prefixes.size() + (prefixes.size() == 1 ? " prefix" : " prefixes"));
    }
    return String.join(" and ", parts);
  }
}
