package io.tideline.tools.copy;

import io.tideline.client.ErrorCode;
import io.tideline.client.StorageType;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreInfo;
import io.tideline.client.StoreOptions;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.Value;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.IdentifierText;
import io.tideline.tools.data.Login;
import io.tideline.tools.data.StoreCommands;
import io.tideline.tools.dump.StoreAnnotations;
import java.io.IOException;
import java.time.Duration;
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

/** {@code tideline store copy}. */
@Command(
    name = "copy",
    description = "Copy a store from another cluster, with its ids and times; repeat to catch up.",
    footer = {
      "",
      "Examples:",
      "  tideline store copy conversations --from old.example:7420",
      "  tideline store copy threads --from old.example:7420 --prefix 42 --as threads-42",
    })
public final class CopyCommand implements Callable<Integer> {

  /** Marks of a store whose first copy has not ended. */
  private static final String WHOLE = "store copy";

  private static final String PART = "store copy --prefix";

  private final ToolContext context;
  @Mixin private SourceOptions from;
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;
  @Spec private CommandSpec spec;

  @Parameters(paramLabel = "STORE", description = "Its name in the source cluster.")
  private String name;

  @Option(names = "--as", paramLabel = "NAME", description = "Its name here (default: the same).")
  private @Nullable String as;

  @Option(
      names = "--prefix",
      paramLabel = "FIELD,…",
      description = "Only timelines whose leading identifier fields equal these.")
  private @Nullable String prefix;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description =
          "Of a store that the copy creates: 1, 3 or 5 (default: 5 if the source has 5, else following the cluster).")
  private @Nullable Integer replicas;

  @Option(
      names = "--storage-type",
      paramLabel = "any|ssd|hdd",
      description = "Of a store that the copy creates (default: as in the source).")
  private @Nullable StorageType storageType;

  @Option(
      names = "--cold-after",
      paramLabel = "DURATION|off",
      converter = StoreCommands.RetentionConverter.class,
      description = "Of a store that the copy creates (default: as in the source).")
  private @Nullable Duration coldAfter;

  @Option(
      names = "--delete",
      description =
          "Remove meta and MANUAL entries that the source lacks, even if others may have written"
              + " them here.")
  private boolean delete;

  public CopyCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    Output output = outputOptions.output(context);
    Login login = from.login(context.environment());
    try (Source source = Source.open(login, connection, name);
        TidelineClient client = connection.connect()) {
      requireComplete(source.store());
      List<Value> leading = prefix(source.store());
      StoreAnnotations annotations = source.options().annotations();
      source.uncopiedOptions().forEach(output::warn);
      StoreInfo target = findOrCreate(client, source);
      requireUsable(source.store(), target);
      Ancestry ancestry = new Ancestry(target, delete, /* isClosed= */ false, context.wallClock());
      ancestry.checkOptions(source.store());
      CopyJob.Counts counts;
      try (Progress progress = new Progress(context, "copy", "entries")) {
        counts = new CopyJob(source, client, target, leading, ancestry, output::warn).run(progress);
      }
      source.options().setRulesOf(client, target.name());
      requireWhole(target, counts);
      String mark = target.options().loading();
      if (mark.equals(PART) || (mark.equals(WHOLE) && prefix == null)) {
        var _ = client.stores().alter(target.name(), StoreAlteration.builder().loading("").build());
      }
      if (!keepAlike(source.store().options(), target.options())) {
        output.warn(
            "The TTL, caps or indexes of store %s differ from the source's; a copy changes no option."
                .formatted(target.name()));
      }
      if (!annotations.areIn(client, target.name())) {
        output.warn(
            "The annotations of store %s differ from the source's; a copy changes no option."
                .formatted(target.name()));
      }
      report(output, login, target, counts);
      return ExitCode.OK;
    } catch (IOException failure) {
      throw new ToolException(
          ExitCode.IO,
          "the source's timelines could not be listed: " + failure.getMessage(),
          "Check the source's files and the room for temporary files, and repeat the command.",
          failure);
    }
  }

  /** Else the copy would pass for a whole store. */
  static void requireComplete(StoreInfo source) {
    if (!source.options().loading().isEmpty()) {
      throw new ToolException(
          ExitCode.FAILED,
          "the source's store %s is incomplete: loading has not finished (%s)"
              .formatted(source.name(), source.options().loading()),
          "Finish that load or copy, and repeat the command.");
    }
  }

  private List<Value> prefix(StoreInfo store) {
    try {
      return prefix == null
          ? List.of()
          : IdentifierText.parsePrefix(prefix, store.identifierSchema());
    } catch (IllegalArgumentException wrong) {
      throw new ParameterException(spec.commandLine(), "--prefix: " + wrong.getMessage(), wrong);
    }
  }

  private StoreInfo findOrCreate(TidelineClient client, Source source) {
    String targetName = as == null ? name : as;
    try {
      return client.stores().describe(targetName).store();
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.STORE_NOT_FOUND) {
        throw refused;
      }
    }
    StoreSpec.Builder store =
        source.options().spec(targetName).loading(prefix == null ? WHOLE : PART);
    if (coldAfter != null) {
      store.coldAfter(coldAfter);
    }
    if (replicas != null) {
      store.replicas(replicas);
    }
    if (storageType != null) {
      store.storageType(storageType);
    }
    return client.stores().create(store.build()).store();
  }

  private static void requireUsable(StoreInfo source, StoreInfo target) {
    if (source.storeId() == target.storeId() && source.createTime().equals(target.createTime())) {
      throw new ToolException(
          ExitCode.USAGE,
          "store " + target.name() + " is the source itself",
          "Name the other cluster with --endpoint, or another store with --as.");
    }
    String mark = target.options().loading();
    if (!List.of("", WHOLE, PART).contains(mark)) {
      throw new ToolException(
          ExitCode.FAILED,
          "store " + target.name() + " is being loaded by something else: " + mark,
          "Finish that load, or copy under another name with --as.");
    }
  }

  static void requireWhole(StoreInfo target, CopyJob.Counts counts) {
    if (counts.leftOut() > 0) {
      throw new ToolException(
          ExitCode.FAILED,
          ("store %s did not take %s entries and cursors: an earlier, shorter TTL of it has expired"
                  + " their times for good, or others wrote to it meanwhile")
              .formatted(target.name(), Humans.count(counts.leftOut())),
          "Stop any other writers. Then copy under another name with --as, or drop and purge the store.");
    }
  }

  static boolean keepAlike(StoreOptions source, StoreOptions target) {
    return source.ttl().equals(target.ttl())
        && source.retentionMaxEntries().equals(target.retentionMaxEntries())
        && source.retentionMaxBytes().equals(target.retentionMaxBytes())
        && source.messageIndex().equals(target.messageIndex())
        && source.metaIndex().equals(target.metaIndex());
  }

  private void report(Output output, Login from, StoreInfo target, CopyJob.Counts counts) {
    output.done(
        "Copied store %s from %s%s. Timelines: %s, of which %s changed. Entries: %s, of which %s were written."
            .formatted(
                name,
                from,
                as == null ? "" : " as " + as,
                Humans.count(counts.timelines()),
                Humans.count(counts.changedTimelines()),
                Humans.count(counts.entries()),
                Humans.count(counts.writtenEntries())),
        Json.object()
            .put("store", target.name())
            .put("timelines", counts.timelines())
            .put("changed_timelines", counts.changedTimelines())
            .put("entries", counts.entries())
            .put("written_entries", counts.writtenEntries()));
  }
}
