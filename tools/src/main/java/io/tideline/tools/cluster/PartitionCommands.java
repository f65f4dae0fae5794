package io.tideline.tools.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.ErrorCode;
import io.tideline.client.FileSizes;
import io.tideline.client.Identifier;
import io.tideline.client.MergeState;
import io.tideline.client.PartitionInfo;
import io.tideline.client.PartitionStatus;
import io.tideline.client.ReplicaListing;
import io.tideline.client.ReplicaSizes;
import io.tideline.client.StorageType;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.FileSizesJson;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.IdentifierText;
import io.tideline.tools.data.TimelineArguments;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tideline partition}. */
public final class PartitionCommands {

  private PartitionCommands() {}

  private static String lower(StorageType medium) {
    return medium.name().toLowerCase(Locale.ROOT);
  }

  /** The group itself. */
  @Command(
      name = "partition",
      description =
          "List partitions and their leaders; split and merge them; move copies; hand leaderships over.",
      footer = {
        "",
        "Examples:",
        "  tideline partition list",
        "  tideline partition show 7",
        "  tideline partition split 7",
        "  tideline partition merge 8 9",
        "  tideline partition move 7 --from node-1 --to node-4",
        "  tideline partition transfer-leader 7 --to node-2",
      })
  public static final class Group {}

  /** Lists partitions. */
  @Command(
      name = "list",
      description = "List partitions with their leader, followers and how far they are.",
      footer = {
        "",
        "Partition 0 is the catalog. LAG is how many log entries a follower has applied less than the",
        "leader. DISKS is what its copies are on. LOAD is what the leader has to do, in small entries",
        "written a second; a read counts as four or more. With --output json: an object per partition,",
        "with an array of its replicas. HOT and COLD appear once data has cooled; they count the leader's",
        "tables and indexes.",
        "",
        "Examples:",
        "  tideline partition list",
        "  tideline partition list inbox --output json",
      })
  public static final class ListPartitions implements Callable<Integer> {

    private static final List<Column> COLUMNS =
        List.of(
            Column.id("PARTITION", "partition_id"),
            Column.text("STORE", "store"),
            Column.text("LEADER", "leader"),
            Column.text("FOLLOWERS (LAG)", "followers"),
            Column.number("APPLIED", "applied_index"),
            Column.number("FLUSHED", "flushed_index"),
            Column.size("TABLES", "table_bytes"),
            Column.text("DISKS", "media"),
            Column.number("LOAD", "load"),
            Column.text("FROM", "start_key"));

    private static final List<Column> COLUMNS_WITH_COLD =
        Stream.concat(
                COLUMNS.stream(),
                Stream.of(Column.size("HOT", "hot_bytes"), Column.size("COLD", "cold_bytes")))
            .toList();

    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(
        paramLabel = "STORE",
        arity = "0..1",
        defaultValue = "",
        description = "Only of this store (default: all stores, and the catalog).")
    private String store;

    public ListPartitions(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      Output output = outputOptions.output(context);
      try (TidelineClient client = connection.connect()) {
        ReplicaSizes sizes = client.admin().replicaSizes(store);
        ReplicaListing listing = sizes.listing();
        List<ObjectNode> rows =
            PartitionView.of(listing).stream().map(view -> json(view, sizes::of)).toList();
        boolean hasCold = rows.stream().anyMatch(row -> row.path("cold_bytes").asLong() > 0);
        output.list(hasCold ? COLUMNS_WITH_COLD : COLUMNS, rows.stream(), "");
        if (!listing.silentNodeIds().isEmpty()) {
          output.note("No answer from " + String.join(", ", listing.silentNodeIds()) + ".");
        }
      }
      return ExitCode.OK;
    }

    static ObjectNode json(
        PartitionView view, Function<PartitionStatus, Optional<FileSizes>> sizes) {
      ObjectNode json = Json.object();
      json.put("partition_id", view.partition().partitionId());
      json.put("store", view.partition().store());
      json.put("leader", view.leaderNode());
      json.put(
          "followers",
          view.others().stream()
                  .map(replica -> replica.nodeId() + note(view, replica))
                  .collect(Collectors.joining(" "))
              + view.silent().stream()
                  .map(n -> " " + n + " (silent)")
                  .collect(Collectors.joining()));
      view.leader()
          .ifPresent(
              leader ->
                  json.put("term", leader.term())
                      .put("applied_index", leader.appliedIndex())
                      .put("flushed_index", leader.flushedIndex())
                      .put("table_bytes", leader.tableBytes())
                      .put("load", leader.load()));
      view.leader().flatMap(sizes).ifPresent(files -> FileSizesJson.addTo(json, files));
      json.put("media", media(view));
      json.put("start_key", view.partition().startKey());
      json.put("end_key", view.partition().endKey());
      ArrayNode replicas = json.putArray("replicas");
      for (PartitionStatus status :
          Stream.concat(view.leader().stream(), view.others().stream()).toList()) {
        ObjectNode replica = replica(view, status);
        sizes.apply(status).ifPresent(files -> FileSizesJson.addTo(replica, files));
        replicas.add(replica);
      }
      view.silent()
          .forEach(node -> replicas.addObject().put("node", node).put("role", "UNREACHABLE"));
      return json;
    }

    private static String note(PartitionView view, PartitionStatus replica) {
      return replica.role().equals("FOLLOWER")
          ? " (" + view.lag(replica) + ")"
          : " (" + replica.role().toLowerCase(Locale.ROOT) + ")";
    }

    /** Two while its copies go from one to the other. */
    private static String media(PartitionView view) {
      return Stream.concat(view.leader().stream(), view.others().stream())
          .map(PartitionStatus::medium)
          .filter(medium -> medium != StorageType.ANY)
          .distinct()
          .sorted()
          .map(PartitionCommands::lower)
          .collect(Collectors.joining(" "));
    }

    private static ObjectNode replica(PartitionView view, PartitionStatus status) {
      return Json.object()
          .put("node", status.nodeId())
          .put("role", status.role())
          .put("term", status.term())
          .put("applied_index", status.appliedIndex())
          .put("flushed_index", status.flushedIndex())
          .put("lag", view.lag(status))
          .put("memtable_bytes", status.memtableBytes())
          .put("table_bytes", status.tableBytes())
          .put("medium", status.medium() == StorageType.ANY ? "" : lower(status.medium()))
          .put("damaged_tables", status.damagedTableCount());
    }
  }

  /** Shows one partition. */
  @Command(
      name = "show",
      description = "Show a partition: its timelines, copies and load, and what is done about it.",
      footer = {
        "",
        "RANGE is [first timeline, first one behind it). EPOCH rises with each change of its copies, and",
        "with each split. With --output json: one object.",
        "",
        "Examples:",
        "  tideline partition show 7",
      })
  public static final class Show implements Callable<Integer> {

    /** Timelines shown. */
    private static final int TIMELINES = 5;

    private static final List<Column> COLUMNS =
        List.of(
            Column.text("PARTITION", "partition_id"),
            Column.text("STORE", "store"),
            Column.text("RANGE", "range"),
            Column.text("EPOCH", "epoch"),
            Column.text("LEADER", "leader"),
            Column.number("LOAD", "load"),
            Column.size("TABLES", "table_bytes"));

    private static final List<Column> REPLICAS =
        List.of(
            Column.text("NODE", "node"),
            Column.text("ROLE", "role"),
            Column.number("LAG", "lag"),
            Column.number("APPLIED", "applied_index"),
            Column.number("FLUSHED", "flushed_index"),
            Column.size("MEMORY", "memtable_bytes"),
            Column.size("TABLES", "table_bytes"),
            Column.text("DISK", "medium"),
            Column.number("DAMAGED", "damaged_tables"));

    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(paramLabel = "PARTITION", description = "Id of the partition; 0 is the catalog.")
    private long partitionId;

    public Show(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      ObjectNode json;
      try (TidelineClient client = connection.connect()) {
        json = describe(client);
      }
      Output output = outputOptions.output(context);
      output.record(COLUMNS, json);
      if (!output.isJson()) {
        output.gap();
        output.list(REPLICAS, Json.objects(json, "replicas"), "");
        if (!json.path("operators").isEmpty()) {
          output.gap();
          output.list(OperatorCommands.COLUMNS, Json.objects(json, "operators"), "");
        }
        if (!json.path("timelines").isEmpty()) {
          output.gap();
          output.list(TopCommand.TIMELINES, Json.objects(json, "timelines"), "");
        }
      }
      return ExitCode.OK;
    }

    private ObjectNode describe(TidelineClient client) {
      PartitionView view =
          PartitionView.of(client.admin().replicas("")).stream()
              .filter(one -> one.partition().partitionId() == partitionId)
              .findFirst()
              .orElseThrow(
                  () ->
                      new ToolException(
                          ExitCode.FAILED,
                          "There is no partition "
                              + partitionId
                              + ": it was split, its store was dropped, or it never was.",
                          "`tideline partition list` shows those there are."));
      PartitionInfo partition = view.partition();
      ObjectNode json = ListPartitions.json(view, _ -> Optional.empty());
      json.put("range", range(partition));
      json.put("epoch", partition.membershipVersion() + "/" + partition.rangeVersion());
      ArrayNode operators = json.putArray("operators");
      client.admin().operators().stream()
          .filter(operator -> operator.partitionId() == partitionId && partitionId != 0)
          .map(OperatorCommands::json)
          .forEach(operators::add);
      ArrayNode timelines = json.putArray("timelines");
      if (partitionId != 0) {
        client.admin().hotTimelines(partitionId, TIMELINES).stream()
            .map(TopCommand::json)
            .forEach(timelines::add);
      }
      return json;
    }

    private static String range(PartitionInfo partition) {
      return "["
          + partition.start().map(IdentifierText::write).orElse("the first")
          + ", "
          + partition.end().map(IdentifierText::write).orElse("the last")
          + (partition.end().isPresent() ? ")" : "]");
    }
  }

  /** Splits a partition. */
  @Command(
      name = "split",
      description = "Split a partition in two while it serves.",
      footer = {
        "",
        "Both parts stay on the nodes of the partition and get new ids. Writes to it wait some tens of",
        "milliseconds; none is lost. No file is copied.",
        "",
        "Examples:",
        "  tideline partition split 7",
        "  tideline partition split 7 --at general",
      })
  public static final class Split implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;
    @Spec private CommandSpec spec;

    @Parameters(paramLabel = "PARTITION", description = "Id of the partition.")
    private long partitionId;

    @Option(
        names = "--at",
        paramLabel = "IDENTIFIER",
        description = "First timeline of the right part (default: halves of about equal size).")
    private @Nullable String splitPoint;

    public Split(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (TidelineClient client = connection.connect()) {
        List<PartitionInfo> parts =
            client.admin().splitPartition(partitionId, identifier(client, splitPoint));
        ObjectNode json = Json.object().put("partition_id", partitionId);
        ArrayNode ids = json.putArray("parts");
        parts.forEach(part -> ids.add(part.partitionId()));
        outputOptions
            .output(context)
            .done(
                "Partition "
                    + partitionId
                    + " is now "
                    + parts.get(0).partitionId()
                    + " and "
                    + parts.get(1).partitionId()
                    + ".",
                json);
      }
      return ExitCode.OK;
    }

    private @Nullable Identifier identifier(TidelineClient client, @Nullable String text) {
      if (text == null) {
        return null;
      }
      String store =
          client.admin().replicas("").replicas().stream()
              .map(PartitionStatus::partition)
              .filter(partition -> partition.partitionId() == partitionId)
              .map(PartitionInfo::store)
              .findFirst()
              .filter(name -> !name.isEmpty())
              .orElseThrow(
                  () ->
                      new ParameterException(
                          spec.commandLine(),
                          "No store has a partition "
                              + partitionId
                              + "; `tideline partition list` shows all."));
      return new TimelineArguments(client, spec, store).identifier(text);
    }
  }

  /** Merges two partitions. */
  @Command(
      name = "merge",
      description = "Merge two neighbouring partitions while they serve.",
      footer = {
        "",
        "'partition list' shows where each partition begins; the one named first comes first. The merged",
        "partition gets a new id. If the copies are on different nodes, they are moved first, one after",
        "the other; after Ctrl-C the nodes go on by themselves. 'partition move LEFT --cancel', or the same",
        "with RIGHT, ends the merge while a copy moves. Writes wait for less than a second; none is lost.",
        "",
        "Examples:",
        "  tideline partition merge 8 9",
        "  tideline partition merge 8 9 --output json",
      })
  public static final class Merge implements Callable<Integer> {

    /** How often it is looked whether a copy has come. */
    private static final long LOOK_MILLIS = 300;

    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(index = "0", paramLabel = "LEFT", description = "Id of the partition before.")
    private long leftId;

    @Parameters(index = "1", paramLabel = "RIGHT", description = "Id of the partition after it.")
    private long rightId;

    public Merge(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() throws InterruptedException {
      Output output = outputOptions.output(context);
      try (TidelineClient client = connection.connect()) {
        String told = "";
        MergeState state = client.admin().mergePartitions(leftId, rightId);
        while (state.merged() == null) {
          if (!state.waitsFor().equals(told)) {
            told = state.waitsFor();
            output.note("Waiting: " + told + ".");
          }
          TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
          state = client.admin().mergePartitions(leftId, rightId, state.mergeId());
        }
        long merged = Objects.requireNonNull(state.merged()).partitionId();
        output.done(
            "Partitions " + leftId + " and " + rightId + " are now " + merged + ".",
            Json.object()
                .put("partition_id", merged)
                .put("left_partition_id", leftId)
                .put("right_partition_id", rightId));
      }
      return ExitCode.OK;
    }
  }

  /** Moves a copy. */
  @Command(
      name = "move",
      description = "Move a copy of a partition to another node while it serves.",
      footer = {
        "",
        "Waits until the copy is moved; after Ctrl-C the nodes go on by themselves. The new copy is made",
        "beside the old one, which is deleted in the end. Right after a split or a merge, it first waits",
        "up to 20 s until all nodes have the partition.",
        "",
        "Examples:",
        "  tideline partition move 7 --from node-1 --to node-4",
        "  tideline partition move 7 --cancel",
      })
  public static final class Move implements Callable<Integer> {

    /** For a split or a merge to be over on all nodes. It takes longer only if one is down. */
    private static final Duration MADE_MAX = Duration.ofSeconds(20);

    /** How often it is looked whether the copy is there. */
    private static final long LOOK_MILLIS = 300;

    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;
    @Spec private CommandSpec spec;

    @Parameters(paramLabel = "PARTITION", description = "Id of the partition.")
    private long partitionId;

    @Option(names = "--from", paramLabel = "NODE", description = "The node whose copy goes.")
    private @Nullable String from;

    @Option(names = "--to", paramLabel = "NODE", description = "The node that gets a copy.")
    private @Nullable String to;

    @Option(
        names = "--cancel",
        description = "Give up the move under way, unless the new copy has taken its place.")
    private boolean cancel;

    public Move(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() throws InterruptedException {
      if (cancel ? from != null || to != null : from == null || to == null) {
        throw new ParameterException(
            spec.commandLine(), "Name both nodes, with --from and --to, or --cancel alone.");
      }
      try (TidelineClient client = connection.connect()) {
        if (cancel) {
          client.admin().cancelMove(partitionId);
          outputOptions
              .output(context)
              .done(
                  "The copy of partition "
                      + partitionId
                      + " stays where it is, unless the new one has just taken its place.",
                  Json.object().put("partition_id", partitionId).put("cancelled", true));
        } else {
          move(client, Objects.requireNonNull(from), Objects.requireNonNull(to));
        }
      }
      return ExitCode.OK;
    }

    private PartitionInfo begin(TidelineClient client, String source, String target)
        throws InterruptedException {
      long end = context.nanoClock().getAsLong() + MADE_MAX.toNanos();
      while (true) {
        try {
          return client.admin().moveReplica(partitionId, source, target);
        } catch (TidelineException refused) {
          if (refused.code() != ErrorCode.OUT_OF_RANGE
              || refused.retryAfter().isEmpty()
              || context.nanoClock().getAsLong() - end > 0) {
            throw refused;
          }
          TimeUnit.MILLISECONDS.sleep(refused.retryAfter().orElseThrow().toMillis());
        }
      }
    }

    private void move(TidelineClient client, String source, String target)
        throws InterruptedException {
      PartitionInfo partition = begin(client, source, target);
      long moved = 0;
      try (Progress progress = new Progress(context, "move partition " + partitionId, "bytes")) {
        while (isOn(partition, source) || !isOn(partition, target)) {
          TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
          PartitionView view = view(client, partition.store());
          if (view.partition().membershipVersion() < partition.membershipVersion()) {
            continue; // Of a node that has not heard yet.
          }
          partition = view.partition();
          long whole = view.leader().map(PartitionStatus::tableBytes).orElse(0L);
          moved =
              view.others().stream()
                  .filter(replica -> replica.nodeId().equals(target))
                  .mapToLong(PartitionStatus::tableBytes)
                  .findFirst()
                  .orElse(moved);
          progress.update(moved, whole == 0 ? -1 : Math.min(1.0, (double) moved / whole));
          if (partition.replicas().stream().noneMatch(r -> r.nodeId().equals(target))) {
            throw new ToolException(
                ExitCode.FAILED,
                "The move was cancelled.",
                "`tideline partition list` shows where the copies are.");
          }
        }
      }
      outputOptions
          .output(context)
          .done(
              "Partition "
                  + partitionId
                  + " has a copy on "
                  + target
                  + " instead of "
                  + source
                  + ".",
              Json.object()
                  .put("partition_id", partitionId)
                  .put("from", source)
                  .put("to", target)
                  .put("table_bytes", moved));
    }

    private PartitionView view(TidelineClient client, String store) {
      return PartitionView.of(client.admin().replicas(store)).stream()
          .filter(view -> view.partition().partitionId() == partitionId)
          .findFirst()
          .orElseThrow(
              () ->
                  new ToolException(
                      ExitCode.FAILED,
                      "Partition "
                          + partitionId
                          + " is no more: it was split or merged, or its store dropped.",
                      "`tideline partition list` shows those there are."));
    }

    private static boolean isOn(PartitionInfo partition, String node) {
      return partition.replicas().stream()
          .anyMatch(replica -> replica.nodeId().equals(node) && !replica.learner());
    }
  }

  /** Hands a leadership over. */
  @Command(
      name = "transfer-leader",
      description = "Hand the leadership of a partition to another replica.",
      footer = {
        "",
        "Writes to the partition wait some tens of milliseconds; none is lost. Leaders go back to their",
        "places after about a minute, unless 'cluster balance off' was said.",
        "",
        "Examples:",
        "  tideline partition transfer-leader 7",
        "  tideline partition transfer-leader 7 --to node-2",
      })
  public static final class TransferLeader implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(paramLabel = "PARTITION", description = "Id of the partition; 0 is the catalog.")
    private long partitionId;

    @Option(
        names = "--to",
        paramLabel = "NODE",
        defaultValue = "",
        description = "The new leader (default: any other node with a replica).")
    private String target;

    public TransferLeader(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (TidelineClient client = connection.connect()) {
        long begun = context.nanoClock().getAsLong();
        String leader = client.admin().transferLeader(partitionId, target);
        long millis = (context.nanoClock().getAsLong() - begun) / 1_000_000;
        outputOptions
            .output(context)
            .done(
                leader + " leads partition " + partitionId + " (after " + millis + " ms).",
                Json.object()
                    .put("partition_id", partitionId)
                    .put("leader", leader)
                    .put("millis", millis));
      }
      return ExitCode.OK;
    }
  }
}
