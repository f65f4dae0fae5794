package io.tideline.tools.data;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.ConsumerStatus;
import io.tideline.client.DeliverySettings;
import io.tideline.client.ErrorCode;
import io.tideline.client.IdentifierField;
import io.tideline.client.RemovalEstimate;
import io.tideline.client.SequenceMode;
import io.tideline.client.StorageType;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreDescription;
import io.tideline.client.StoreInfo;
import io.tideline.client.StoreOptions;
import io.tideline.client.StoreSettings;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.FileSizesJson;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.query.SchemaText;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tideline store}: creates, describes, changes and drops stores. */
public final class StoreCommands {
  private StoreCommands() {}

  private static void warnIfIncomplete(StoreInfo store, Output output) {
    String loading = store.options().loading();
    if (!loading.isEmpty()) {
      output.warn(
          "Store " + store.name() + " is incomplete: loading has not finished (" + loading + ").");
    }
  }

  /** The group itself. */
  @Command(
      name = "store",
      description = "Create, list, describe, alter, drop and recover stores; manage their indexes.",
      footer = {
        "",
        "A store holds timelines of one kind: all inboxes, or all conversations. Timelines need no",
        "creating: the first append makes one.",
        "",
        "Examples:",
        "  tideline store create inbox --id user:string --ttl 14d",
        "  tideline store list",
      })
  public static final class Group {}

  /** Options of a store that can be set at creation and altered later. */
  static final class AlterableOptions {
    @Option(
        names = "--ttl",
        paramLabel = "DURATION",
        converter = ConnectionOptions.DurationConverter.class,
        description = "Entries older than this expire, for example 14d; 0s keeps them for ever.")
    private @Nullable Duration ttl;

    @Option(
        names = "--retain-entries",
        paramLabel = "N",
        description = "Keep only the newest N entries of each timeline; 0 for no such limit.")
    private @Nullable Long retainEntries;

    @Option(
        names = "--retain-bytes",
        paramLabel = "SIZE",
        converter = ConnectionOptions.SizeConverter.class,
        description =
            "Keep only the newest bytes of each timeline, for example 64MiB; 0 for no such limit.")
    private @Nullable Long retainBytes;

    /** Whose calls about content are in the audit log. */
    enum Audit {
      PEOPLE,
      ALL
    }

    @Option(
        names = "--audit",
        paramLabel = "people|all",
        description = "Whose reads and writes are in the audit log (default: people).")
    private @Nullable Audit audit;

    @Option(
        names = "--replicas",
        paramLabel = "N",
        description =
            "Copies of each partition: 1, 3 or 5. Unless set, 1 below three nodes, and then 3.")
    private @Nullable Integer replicas;

    @Option(
        names = "--dedup-window",
        paramLabel = "DURATION",
        converter = ConnectionOptions.DurationConverter.class,
        description = "How long a message key is remembered, 1m to 7d; the node's default is 24h.")
    private @Nullable Duration dedupWindow;

    @Option(
        names = "--storage-type",
        paramLabel = "ssd|hdd|any",
        description =
            "Disks that its copies are on; after a change they move while the store serves. The"
                + " default is any: SSD while there is room.")
    private @Nullable StorageType storageType;

    @Option(
        names = "--changes",
        paramLabel = "DURATION|off",
        converter = RetentionConverter.class,
        description = "Let programs follow the store's changes, and fall so far behind: 1s to 30d.")
    private @Nullable Duration changes;

    /** Whether a consumer needs an owner. */
    enum Consumers {
      OPEN,
      OWNED
    }

    @Option(
        names = "--consumers",
        paramLabel = "open|owned",
        description =
            "Who may create a consumer, or take one without an owner: with open, accounts that may"
                + " write; with owned, only those that may manage (default: open).")
    private @Nullable Consumers consumers;

    @Option(
        names = "--cold-after",
        paramLabel = "DURATION|off",
        converter = RetentionConverter.class,
        description = "Move older entries to HDD, for example 30d. Nodes need both SSD and HDD.")
    private @Nullable Duration coldAfter;

    void applyTo(StoreSettings<?> store) {
      if (coldAfter != null) {
        store.coldAfter(coldAfter);
      }
      if (changes != null) {
        store.changes(changes);
      }
      if (consumers != null) {
        store.ownedConsumers(consumers == Consumers.OWNED);
      }
      if (ttl != null) {
        store.ttl(ttl);
      }
      if (retainEntries != null) {
        store.retentionMaxEntries(retainEntries);
      }
      if (retainBytes != null) {
        store.retentionMaxBytes(retainBytes);
      }
      if (audit != null) {
        store.auditAll(audit == Audit.ALL);
      }
      if (replicas != null) {
        store.replicas(replicas);
      }
      if (dedupWindow != null) {
        store.dedupWindow(dedupWindow);
      }
      if (storageType != null) {
        store.storageType(storageType);
      }
    }

    boolean namesALimit() {
      return ttl != null || retainEntries != null || retainBytes != null;
    }

    /** Whether a store would keep less than it does with these options. */
    boolean keepsLessThan(StoreOptions present) {
      return (ttl != null
              && isLower(ttl.toMillis(), present.ttl().orElse(Duration.ZERO).toMillis()))
          || (retainEntries != null
              && isLower(retainEntries, present.retentionMaxEntries().orElse(0)))
          || (retainBytes != null && isLower(retainBytes, present.retentionMaxBytes().orElse(0)));
    }

    /** 0 stands for no limit. */
    private static boolean isLower(long limit, long present) {
      return limit > 0 && (present == 0 || limit < present);
    }
  }

  /** A duration, or "off" for zero. */
  public static final class RetentionConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return text.equals("off")
          ? Duration.ZERO
          : new ConnectionOptions.DurationConverter().convert(text);
    }
  }

  /** Creates a store. */
  @Command(
      name = "create",
      description = "Create a store.",
      footer = {
        "",
        "Examples:",
        "  tideline store create conversations --id conversation:string",
        "  tideline store create inbox --id user:string --ttl 14d",
        "  tideline store create threads --id group:int64,thread:int64 --split 1000,0 --split 2000,0",
        "  tideline store create positions --id device:bytes --mode manual",
        "  tideline store create library --id conversation:string --storage-type hdd",
        "  tideline store create chat --id conversation:string --index sender:keyword,text:text",
      })
  public static final class Create implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;
    @Mixin private AlterableOptions options;
    @Mixin private DeliveryFlags delivery;
    @Spec private CommandSpec spec;

    @Parameters(
        paramLabel = "STORE",
        description = "Name: a lower-case letter, then up to 62 of a-z, 0-9, _ and -.")
    private String name;

    @Option(
        names = "--id",
        paramLabel = "FIELD:TYPE,…",
        required = true,
        description = "Identifier: 1 to 4 fields of type string, int64 or bytes, in order.")
    private String schema;

    @Option(
        names = "--mode",
        paramLabel = "dense|monotonic|manual",
        defaultValue = "dense",
        description =
            "How sequence ids are given: dense (1, 2, 3 … without holes), monotonic (rising), manual (by"
                + " the caller) (default: ${DEFAULT-VALUE}).")
    private SequenceMode mode;

    @Option(
        names = "--split",
        paramLabel = "IDENTIFIER",
        description = "First identifier of a further partition; repeat, in ascending order.")
    private List<String> splits = new ArrayList<>();

    @Option(
        names = "--index",
        paramLabel = "FIELD:TYPE,…",
        split = ",",
        hideParamSyntax = true,
        description =
            "Fields of messages that can be searched; 'tideline store index add --help' lists the types.")
    private List<String> messageIndex = new ArrayList<>();

    @Option(
        names = "--meta-index",
        paramLabel = "FIELD:TYPE,…",
        split = ",",
        hideParamSyntax = true,
        description = "The same of the timelines' meta.")
    private List<String> metaIndex = new ArrayList<>();

    public Create(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      Output output = outputOptions.output(context);
      StoreSpec store = storeSpec();
      try (TidelineClient client = connection.connect()) {
        StoreDescription created = client.stores().create(store);
        output.done(
            "Created store "
                + name
                + " ("
                + schema
                + ", "
                + StoreJson.lower(mode)
                + ") with "
                + created.partitions().size()
                + " partition"
                + (created.partitions().size() == 1 ? "" : "s")
                + ".",
            options.changes != null
                    || options.consumers != null
                    || options.coldAfter != null
                    || delivery.areGiven()
                ? StoreJson.addOtherOptions(described(created), client)
                : described(created));
      }
      return ExitCode.OK;
    }

    private StoreSpec storeSpec() {
      try {
        List<IdentifierField> fields = IdentifierText.parseSchema(schema);
        StoreSpec.Builder builder = StoreSpec.builder(name).sequenceMode(mode);
        fields.forEach(field -> builder.identifierField(field.name(), field.type()));
        splits.forEach(split -> builder.splitPoint(IdentifierText.parse(split, fields)));
        options.applyTo(builder);
        if (delivery.areGiven()) {
          builder.delivery(delivery.over(Optional.empty()));
        }
        if (!messageIndex.isEmpty()) {
          builder.messageIndex(SchemaText.parse(messageIndex));
        }
        if (!metaIndex.isEmpty()) {
          builder.metaIndex(SchemaText.parse(metaIndex));
        }
        return builder.build();
      } catch (IllegalArgumentException wrong) {
        throw new ParameterException(spec.commandLine(), wrong.getMessage(), wrong);
      }
    }
  }

  /** Lists stores. */
  @Command(
      name = "list",
      description = "List all stores.",
      footer = {
        "",
        "Examples:",
        "  tideline store list",
        "  tideline store list --dropped --output json",
      })
  public static final class ListStores implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Option(names = "--dropped", description = "Also those dropped whose data is not deleted yet.")
    private boolean dropped;

    public ListStores(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (TidelineClient client = connection.connect()) {
        List<StoreInfo> stores =
            dropped ? client.stores().listWithDropped() : client.stores().list();
        Output output = outputOptions.output(context);
        output.list(
            StoreJson.COLUMNS,
            stores.stream().map(StoreJson::write),
            "There is no store yet. Make one: tideline store create inbox --id user:string");
        stores.forEach(store -> warnIfIncomplete(store, output));
      }
      return ExitCode.OK;
    }
  }

  /** Describes one store. */
  @Command(
      name = "describe",
      description = "Show one store and its partitions.",
      footer = {
        "",
        "A store with --cold-after also shows its hot and cold bytes, of one replica.",
        "With --output json: one object, the store with its partitions.",
        "",
        "Examples:",
        "  tideline store describe inbox",
      })
  public static final class Describe implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private StoreTarget target;

    public Describe(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      Output output = target.output(context);
      try (TidelineClient client = target.connect()) {
        StoreDescription description = client.stores().describe(target.store());
        ObjectNode json = StoreJson.addOtherOptions(described(description), client);
        if (json.has("cold_after_ms")) {
          addSizes(json, client, output);
        }
        output.record(StoreJson.DETAIL_COLUMNS, json);
        if (!output.isJson()) {
          output.gap();
          output.list(
              StoreJson.PARTITION_COLUMNS,
              description.partitions().stream().map(StoreJson::write),
              "");
        }
        warnIfIncomplete(description.store(), output);
      }
      return ExitCode.OK;
    }

    private void addSizes(ObjectNode json, TidelineClient client, Output output) {
      try {
        client
            .admin()
            .storeSize(target.store())
            .ifPresentOrElse(
                sizes -> FileSizesJson.addTo(json, sizes),
                () ->
                    output.note(
                        "Hot and cold bytes are unknown: not every partition's leader answers."));
      } catch (TidelineException refused) {
        if (refused.code() != ErrorCode.PERMISSION_DENIED) {
          throw refused;
        }
        output.note("Hot and cold bytes need the permission monitor.");
      }
    }
  }

  /** Changes options. */
  @Command(
      name = "alter",
      description = "Change options of a store; the others stay.",
      footer = {
        "",
        "A lower --ttl, --retain-entries or --retain-bytes deletes entries for good, and needs --yes.",
        "Without --yes the command says about how many would go.",
        "--consumers owned needs --yes while a consumer has no owner, because its workers may end.",
        "",
        "Examples:",
        "  tideline store alter inbox --ttl 7d --yes",
        "  tideline store alter conversations --dedup-window 48h",
        "  tideline store alter conversations --changes 3d",
        "  tideline store alter conversations --consumers owned",
        "  tideline store alter conversations --cold-after 30d",
        "  tideline store alter library --storage-type any",
      })
  public static final class Alter implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private StoreTarget target;
    @Mixin private AlterableOptions options;
    @Mixin private DeliveryFlags delivery;

    @Option(
        names = "--yes",
        description = "Required to confirm that the store keeps less, or that workers may end.")
    private boolean yes;

    public Alter(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      StoreAlteration alteration =
          alteration(delivery.areGiven() ? presentDelivery() : Optional.empty());
      try (TidelineClient client = target.connect()) {
        if (!yes && options.namesALimit()) {
          requireNoLoss(client, alteration);
        }
        if (!yes && options.consumers == AlterableOptions.Consumers.OWNED) {
          requireOwners(client);
        }
        StoreInfo altered = client.stores().alter(target.store(), alteration);
        target
            .output(context)
            .record(
                StoreJson.DETAIL_COLUMNS,
                StoreJson.addOtherOptions(StoreJson.write(altered), client));
      }
      return ExitCode.OK;
    }

    private void requireOwners(TidelineClient client) {
      List<String> unowned =
          client.changes(target.store()).consumers().stream()
              .filter(consumer -> consumer.owner().isEmpty())
              .map(ConsumerStatus::name)
              .toList();
      if (!unowned.isEmpty() && !client.stores().definition(target.store()).hasOwnedConsumers()) {
        throw target.wrong(
            ("these consumers have no owner, so their workers would end unless they may manage the"
                    + " store: %s. Run 'tideline consumer own %s NAME ACCOUNT' first, or add --yes")
                .formatted(String.join(", ", unowned), target.store()));
      }
    }

    private void requireNoLoss(TidelineClient client, StoreAlteration alteration) {
      if (options.keepsLessThan(client.stores().describe(target.store()).store().options())) {
        throw target.wrong(
            "store %s would keep less than now%s. %s. Entries are deleted for good: this needs --yes"
                .formatted(
                    target.store(),
                    options.ttl == null
                        ? ""
                        : " (the TTL would be " + Humans.duration(options.ttl) + ")",
                    loss(client, alteration)));
      }
    }

    private String loss(TidelineClient client, StoreAlteration alteration) {
      RemovalEstimate estimate;
      try {
        estimate = client.stores().estimateRemoval(target.store(), alteration);
      } catch (TidelineException e) {
        return "It is not known how much would go (" + e.getMessage() + ")";
      }
      return "About %s of its %s entries would go (%s of %s)"
          .formatted(
              Humans.count(estimate.removedEntries()),
              Humans.count(estimate.entries()),
              Humans.size(estimate.removedBytes()),
              Humans.size(estimate.bytes()));
    }

    private Optional<DeliverySettings> presentDelivery() {
      try (TidelineClient client = target.connect()) {
        return client.stores().definition(target.store()).delivery();
      }
    }

    private StoreAlteration alteration(Optional<DeliverySettings> present) {
      StoreAlteration.Builder builder = StoreAlteration.builder();
      try {
        options.applyTo(builder);
        if (delivery.areGiven()) {
          builder.delivery(delivery.over(present));
        }
        return builder.build();
      } catch (IllegalArgumentException | IllegalStateException wrong) {
        throw target.wrong(wrong);
      }
    }
  }

  /** Drops a store. */
  @Command(
      name = "drop",
      description = "Drop a store: it disappears at once, and can be recovered for a grace period.",
      footer = {
        "",
        "Examples:",
        "  tideline store drop inbox --yes",
      })
  public static final class Drop implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private StoreTarget target;

    @Option(names = "--yes", description = "Required to confirm.")
    private boolean yes;

    public Drop(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      if (!yes) {
        throw target.wrong(
            "dropping store " + target.store() + " needs --yes: it removes all its data");
      }
      try (TidelineClient client = target.connect()) {
        Instant until = client.stores().drop(target.store());
        client
            .stores()
            .deliveringTo(target.store())
            .forEach(
                conversations ->
                    target
                        .output(context)
                        .warn(
                            "Store %s cannot deliver without %s: devices get nothing, and sends fail once its backlog is full."
                                .formatted(conversations, target.store())));
        target
            .output(context)
            .done(
                "Dropped store "
                    + target.store()
                    + "; 'tideline store recover' brings it back until "
                    + Humans.time(until.toEpochMilli())
                    + ".",
                Json.object()
                    .put("name", target.store())
                    .put("data_kept_until_ms", until.toEpochMilli()));
      }
      return ExitCode.OK;
    }
  }

  private static ObjectNode described(StoreDescription description) {
    ObjectNode json = StoreJson.write(description.store());
    ArrayNode partitions = json.putArray("partitions");
    description.partitions().forEach(partition -> partitions.add(StoreJson.write(partition)));
    return json;
  }
}
