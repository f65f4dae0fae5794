package io.tideline.tools.backup;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierField;
import io.tideline.client.RestoreClient;
import io.tideline.client.RestorePlan;
import io.tideline.client.RestoreProgress;
import io.tideline.client.RestoreSpec;
import io.tideline.client.RestoredStore;
import io.tideline.client.StoreDefinition;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.server.backup.restore.Shortfall;
import io.tideline.server.search.syntax.TimeText;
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
import io.tideline.tools.dump.ConversationRestore;
import io.tideline.tools.dump.Readback;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code tideline restore}. */
@Command(
    name = "restore",
    description = "Make new stores from a backup: all of them, one, or single timelines.",
    footer = {
      "",
      "The first node of --endpoint restores, so a folder is on that node's machine.",
      "The new stores appear together, or not at all. Only --replace and --in-place touch live ones. Ctrl-C cancels.",
      "If the command is killed or loses its connection, the restore goes on: see 'tideline job'.",
      "If the target lacks a store, the others are restored, and the command names it and fails.",
      "It also fails if users cannot read what it has restored, and says why.",
      "",
      "Examples:",
      "  tideline restore --from /var/backups/tideline",
      "  tideline restore --from s3://acme-backups/chat --dry-run",
      "  tideline restore --store chat --as chat_before --time 2026-01-31T14:04",
      "  tideline restore --store chat --timeline family --time now-2h",
      "  tideline restore --messenger chat --time now-2h --replace --yes",
      "  tideline restore --messenger chat --timeline family --time now-2h --in-place",
    })
public final class RestoreCommand implements Callable<Integer> {

  private static final int MESSENGER_STORES = 3;

  private final ToolContext context;

  @Spec private CommandSpec command;
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;

  @Option(
      names = "--from",
      paramLabel = "TARGET",
      description =
          "A folder on the node, or s3://BUCKET/PREFIX (default: the node's backup.target).")
  private @Nullable String target;

  @Option(
      names = "--time",
      paramLabel = "TIME",
      description =
          "Go back to this time, like 2026-01-31T14:04, now-2h or milliseconds since 1970"
              + " (default: the newest that the target covers).")
  private @Nullable String time;

  @Option(
      names = "--time-zone",
      paramLabel = "ZONE",
      defaultValue = "UTC",
      description = "Of --time, like Asia/Shanghai or +08:00 (default: ${DEFAULT-VALUE}).")
  private ZoneId zone;

  @Option(
      names = "--store",
      paramLabel = "STORE",
      description = "Only this store (default: all, with accounts and issuers).")
  private @Nullable String store;

  @Option(
      names = "--messenger",
      paramLabel = "PREFIX",
      description =
          "The three stores of this messenger, to one time. With --timeline, its conversation store.")
  private @Nullable String messenger;

  @Option(
      names = "--in-place",
      description =
          "Put the messages of one --timeline of a messenger back into the live conversation, with their ids."
              + " Later messages and the members stay. Repeat the command if it is interrupted. Not with --dry-run.")
  private boolean isInPlace;

  @Option(names = "--as", paramLabel = "NAME", description = "The name of the new store.")
  private @Nullable String newName;

  @Option(
      names = "--timeline",
      paramLabel = "TIMELINE",
      description = "Only this timeline of --store, into STORE_restored; may be repeated.")
  private List<String> timelines = new ArrayList<>();

  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      converter = ConnectionOptions.DurationConverter.class,
      description = "Replace the TTL of the stores that have one; 0s keeps entries for ever.")
  private @Nullable Duration ttl;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description = "1, 3 or 5 (default: as many as the store had, or as the cluster can give).")
  private int replicas;

  @Option(names = "--no-accounts", description = "Leave out accounts and issuers.")
  private boolean withoutAccounts;

  @Option(names = "--beside", description = "Restore a store whose name is taken as NAME_restored.")
  private boolean isBeside;

  @Option(
      names = "--replace",
      description =
          "Put the restored stores in the place of those that have their names, which are purged only once"
              + " the restore is complete. Without --store or --messenger, only stores that were created"
              + " after the restored time are replaced, as on a rebuilt cluster.")
  private boolean replaces;

  @Option(names = "--yes", description = "Required to confirm that --replace purges stores.")
  private boolean yes;

  @Option(names = "--dry-run", description = "Show what would be restored, and change nothing.")
  private boolean isDryRun;

  public RestoreCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException {
    Output output = outputOptions.output(context);
    RestoreSpec spec = spec();
    long startNanos = context.nanoClock().getAsLong();
    RestorePlan plan;
    String jobId;
    try (TidelineClient client = connection.connect();
        Watch watch = new Watch(output)) {
      RestoreClient restores = client.restores();
      if (isInPlace) {
        return restoreInPlace(client, spec, watch, output);
      }
      spec = withTimelines(spec, restores);
      if (messenger != null && timelines.isEmpty()) {
        requireWholeMessenger(restores.plan(replaces ? spec : spec.besideExisting()));
      }
      if (replaces && !yes && !isDryRun) {
        requireFreeNames(client, restores.plan(spec));
      }
      FollowedRestore restore = new FollowedRestore(client, output);
      plan = isDryRun ? restores.plan(spec) : restore.run(spec, watch::update);
      jobId = restore.jobId();
      watch.warn(plan);
    } catch (TidelineException refused) {
      throw explained(refused);
    }
    Duration took = Duration.ofNanos(context.nanoClock().getAsLong() - startNanos);
    output.done(
        lines(plan, took), json(plan).put("duration_ms", took.toMillis()).put("job_id", jobId));
    List<String> shortfalls = Shortfall.among(plan.warnings());
    if (!isDryRun && !shortfalls.isEmpty()) {
      throw new ToolException(
          ExitCode.FAILED,
          "users cannot read all that was restored: " + shortfalls.getFirst(),
          "The stores stay. To restore one again, use --store with --replace.");
    }
    return plan.leavesStoresOut() ? ExitCode.FAILED : ExitCode.OK;
  }

  private int restoreInPlace(TidelineClient client, RestoreSpec spec, Watch watch, Output output)
      throws IOException {
    String name = Objects.requireNonNull(store);
    StoreDefinition live = client.stores().definition(name);
    if (live.delivery().isEmpty()) {
      throw new ToolException(
          ExitCode.FAILED,
          "store " + name + " has no delivery, and --in-place restores only conversations",
          "Leave out --in-place to get the timeline in a store beside this one.");
    }
    Identifier conversation = identifier(timelines.getFirst(), live.info().identifierSchema());
    Consumer<String> notes = note -> output.warn("Note: " + note + ".");
    ConversationRestore.Restorer restorer =
        scratch -> {
          RestoreSpec one = spec.withNewName(scratch).withTimeline(conversation);
          RestorePlan asBackedUp = client.restores().plan(one);
          watch.warn(
              new FollowedRestore(client, output).run(one.withTtl(Duration.ZERO), watch::update));
          return asBackedUp.stores().getFirst().store().options();
        };
    ConversationRestore.Result result =
        new ConversationRestore(client, name, conversation).run(restorer, notes);
    Readback readback = result.readback();
    if (result.isResumed()) {
      output.warn("Note: this has finished an interrupted restore, with that one's time.");
    }
    if (result.isClosed()) {
      output.warn("The conversation is closed, and stays so. Nobody can send or join.");
    }
    output.done(
        "Restored the conversation in place. It has "
            + Humans.count(readback.messages())
            + (readback.messages() == 1 ? " message" : " messages")
            + ", and its devices load it again.",
        Json.object()
            .put("store", name)
            .put("entries", readback.entries())
            .put("messages", readback.messages())
            .put("resumed", result.isResumed())
            .put("closed", result.isClosed()));
    if (result.leftOut() > 0) {
      throw new ToolException(
          ExitCode.FAILED,
          "store %s did not take %s entries: an earlier, shorter TTL has expired their times for good"
              .formatted(name, Humans.count(result.leftOut())),
          "To get them back, restore the whole messenger.");
    }
    if (result.lacksLater()) {
      throw new ToolException(
          ExitCode.FAILED,
          "an interrupted restore had set the later messages aside, and their store is gone; messages after --time may be lost",
          "To get them back, restore the conversation again with a --time just before that restore.");
    }
    readback.requireReadable(notes);
    return ExitCode.OK;
  }

  private static void requireFreeNames(TidelineClient client, RestorePlan plan) {
    List<String> taken =
        client.stores().listWithDropped().stream()
            .map(store -> store.name())
            .filter(name -> plan.stores().stream().anyMatch(one -> one.sourceName().equals(name)))
            .toList();
    if (!taken.isEmpty()) {
      throw new ToolException(
          ExitCode.USAGE,
          "--replace would purge " + String.join(", ", taken) + " with all content",
          "Confirm that with --yes, or keep them with --beside.");
    }
  }

  /** The backup may lack a store, or hold the conversations without their delivery. */
  private void requireWholeMessenger(RestorePlan plan) {
    if (plan.stores().size() < MESSENGER_STORES) {
      throw new ToolException(
          ExitCode.FAILED,
          "the plan has only "
              + plan.stores().stream().map(RestoredStore::sourceName).toList()
              + " of the messenger's three stores",
          "Nothing was restored. Choose another --time, or restore each with --store.");
    }
  }

  private Identifier identifier(String text, List<IdentifierField> schema) {
    try {
      return IdentifierText.parse(text, schema);
    } catch (IllegalArgumentException wrongForm) {
      throw wrong(String.valueOf(wrongForm.getMessage()));
    }
  }

  private RestoreSpec spec() {
    if (messenger != null) {
      if (store != null || (newName != null && timelines.isEmpty())) {
        throw wrong("--messenger excludes --store, and --as without --timeline");
      }
      store = messenger + "_conversations";
    }
    if (isInPlace
        && (timelines.size() != 1
            || newName != null
            || replaces
            || isBeside
            || isDryRun
            || ttl != null)) {
      throw wrong(
          "--in-place needs one --timeline, and excludes --as, --replace, --beside, --ttl and --dry-run");
    }
    if (store == null && (newName != null || !timelines.isEmpty())) {
      throw wrong((newName != null ? "--as" : "--timeline") + " needs --store");
    }
    if (replaces && (isBeside || newName != null || !timelines.isEmpty())) {
      throw wrong("--replace excludes --beside, --as and --timeline");
    }
    RestoreSpec spec =
        RestoreSpec.from(
                target == null
                    ? ""
                    : NodeTargets.resolve("--from", target, connection.endpoints().getFirst()))
            .withReplicas(replicas);
    try {
      if (time != null) {
        Instant now = Instant.ofEpochMilli(context.nowMillis());
        spec = spec.withTime(TimeText.start(time, now.atZone(zone)));
      }
      spec = store == null ? spec : spec.withStore(store);
      spec = messenger != null && timelines.isEmpty() ? spec.withDeliveryStores() : spec;
      spec = newName == null ? spec : spec.withNewName(newName);
      spec = isBeside ? spec.besideExisting() : spec;
      spec = replaces ? spec.replacingExisting() : spec;
      spec = ttl == null ? spec : spec.withTtl(ttl);
    } catch (IllegalArgumentException wrongForm) {
      throw wrong(String.valueOf(wrongForm.getMessage()));
    }
    return withoutAccounts ? spec.withoutAccounts() : spec;
  }

  /** The types of their fields come from the backup: the store may be gone. */
  private RestoreSpec withTimelines(RestoreSpec spec, RestoreClient restores) {
    if (timelines.isEmpty()) {
      return spec;
    }
    RestoreSpec named = newName == null ? spec.withNewName(store + "_restored") : spec;
    List<IdentifierField> schema =
        restores.plan(named).stores().getFirst().store().identifierSchema();
    for (String timeline : timelines) {
      named = named.withTimeline(identifier(timeline, schema));
    }
    return named;
  }

  private ParameterException wrong(String message) {
    return new ParameterException(command.commandLine(), message);
  }

  /** The usual advice is about live stores, and these are about the backup. */
  private static RuntimeException explained(TidelineException refused) {
    String nextStep =
        switch (refused.code()) {
          case STORE_NOT_FOUND, TIMELINE_NOT_FOUND ->
              "Nothing was restored. 'tideline backup list' shows which times --time can name.";
          case STORE_ALREADY_EXISTS ->
              "Nothing was restored. --store STORE --as NAME restores one beside the live one, and --beside all. Without --store or --messenger, --replace takes only stores that were created, not restored, after the restored time.";
          case BACKUP_FAILED ->
              refused.field().equals("job_id")
                  ? "Run the restore again if it is still wanted."
                  : "'tideline backup list' shows what the target has, and 'tideline backup verify' checks it.";
          case OUTCOME_UNKNOWN -> "Run the restore again if the stores are missing.";
          default -> null;
        };
    return nextStep == null
        ? refused
        : new ToolException(
            ExitCode.FAILED, String.valueOf(refused.getMessage()), nextStep, refused);
  }

  private List<String> lines(RestorePlan plan, Duration took) {
    List<String> lines = new ArrayList<>();
    lines.add(
        "%s %s as of %s from %s%s"
            .formatted(
                isDryRun ? "Would restore" : "Restored",
                counted(plan.stores().size(), "store"),
                Humans.time(plan.time().toEpochMilli()),
                plan.target(),
                isDryRun ? "." : " in " + Humans.duration(took) + "."));
    for (RestoredStore one : plan.stores()) {
      String name = one.store().name();
      lines.add(
          "  %s: %s, %s, %s"
              .formatted(
                  name.equals(one.sourceName()) ? name : one.sourceName() + " as " + name,
                  counted(one.partitions(), timelines.isEmpty() ? "partition" : "timeline"),
                  counted(one.store().options().replicas(), "replica"),
                  timelines.isEmpty() ? Humans.size(one.bytes()) : "with meta and cursors"));
    }
    if (!plan.accounts().isEmpty()) {
      lines.add("  accounts: " + String.join(", ", plan.accounts()));
    }
    if (!plan.issuers().isEmpty()) {
      lines.add("  issuers: " + String.join(", ", plan.issuers()));
    }
    return lines;
  }

  private static String counted(int count, String noun) {
    return count + " " + noun + (count == 1 ? "" : "s");
  }

  private ObjectNode json(RestorePlan plan) {
    ObjectNode json =
        Json.object()
            .put("dry_run", isDryRun)
            .put("node_id", plan.nodeId())
            .put("target", plan.target())
            .put("time_ms", plan.time().toEpochMilli())
            .put("backup_id", plan.backupId());
    ArrayNode stores = json.putArray("stores");
    for (RestoredStore one : plan.stores()) {
      stores
          .addObject()
          .put("name", one.store().name())
          .put("source_name", one.sourceName())
          .put("partitions", one.partitions())
          .put("replicas", one.store().options().replicas())
          .put("bytes", one.bytes());
    }
    plan.accounts().forEach(json.putArray("accounts")::add);
    plan.issuers().forEach(json.putArray("issuers")::add);
    plan.warnings().forEach(json.putArray("warnings")::add);
    return json;
  }

  /** Shows warnings as soon as they are known, and a bar for each stage. */
  private final class Watch implements AutoCloseable {
    private final Output output;
    private final Set<String> warned = new HashSet<>();
    private final Progress copying = new Progress(context, "restore", "MiB");
    private @Nullable Progress indexing;

    Watch(Output output) {
      this.output = output;
    }

    void update(RestoreProgress now) {
      switch (now.stage()) {
        case PLANNED -> warn(now.plan());
        case COPYING -> copying.update(now.bytesDone() >> 20, now.fraction());
        case INDEXING -> {
          if (indexing == null) {
            copying.close();
            indexing = new Progress(context, "indexes", "MiB");
          }
          indexing.update((long) (now.bytesDone() * now.fraction()) >> 20, now.fraction());
        }
        case DONE -> close();
      }
    }

    void warn(RestorePlan plan) {
      plan.warnings().stream()
          .filter(one -> !isInPlace || !one.contains(" gets no delivery, "))
          .filter(warned::add)
          .forEach(one -> output.warn("Note: " + one + "."));
    }

    @Override
    public void close() {
      copying.close();
      if (indexing != null) {
        indexing.close();
      }
    }
  }
}
