package io.tideline.tools.transfer;

import io.tideline.client.DeliverySettings;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.access.CallerInfo;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.chat.TimePattern;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.formats.DatedLines;
import io.tideline.tools.formats.ExportFormat;
import io.tideline.tools.formats.ReadOptions;
import io.tideline.tools.formats.TableDialect;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
import picocli.CommandLine.TypeConversionException;

/** {@code tideline import}. */
@Command(
    name = "import",
    description = "Write a chat log or a chat export into a messenger or a store; resumable.",
    footer = {
      "",
      "The content of FILE tells its format. --dry-run shows how it is read.",
      "",
      "A log is JSON Lines or a JSON array, in UTF-8 or with a byte order mark, and plain, gzip or zip:",
      "  {\"conversation\":\"group:1\",\"sender\":\"ana\",\"ts_ms\":1767603600000,\"text\":\"hello\"}",
      "ts_ms may also be a time such as 2026-01-05T09:00:00Z. Further fields are kept unless they are",
      "null; objects and lists of anything but strings are kept as JSON text.",
      "",
      "Each message is appended to its conversation's timeline. With --messenger, members join too,",
      "and their devices get what is sent afterwards. The stores are created if they do not exist.",
      "A file is sorted by time, in TMPDIR if it is large. A log from a pipe, a WhatsApp chat and",
      "messages without times keep their order.",
      "",
      "Entries bear the times of their messages if the account may manage the stores. Messages that a",
      "store's TTL would drop are announced first, and left out; --import-time keeps them.",
      "",
      "Only what the stores lack is written. A message is there if its conversation has one with the",
      "same sender, time and text, unless source ids decide otherwise. So repeat the command to",
      "continue where it stopped, also after a kill -9, and import a later export over an earlier one.",
      "",
      "Last line with --output json:"
          + " {\"lines\",\"resumed_from_line\",\"conversations\",\"messages\",",
      "\"duplicates\",\"bad_lines\",\"elapsed_ms\",\"messages_per_second\",",
      "\"p50_ms\",\"p99_ms\",\"new_messages\",\"removed_messages\",\"out_of_order\",",
      "\"format\",\"own_times\",\"expired_messages\",\"left_out\",\"left_out_fields\",\"left_out_files\"}",
      "\"messages\" includes the \"duplicates\", which were there already.",
      "",
      "Examples:",
      "  tideline import chat.jsonl.gz",
      "  tideline import chat.jsonl.gz --index && tideline search conversations lunch",
      "  tideline import slack-export.zip --messenger im",
      "  tideline import chat.zip --time-unit s",
      "  tideline import slack-export.zip --dry-run",
      "  tideline import _chat.txt --conversation Choir --date-order dmy --time-zone Europe/Berlin",
      "  tideline import messages.csv --column sender=author --column time=created",
      "  zcat logs/*.gz | tideline import - --output json",
    })
public final class ImportCommand implements Callable<Integer> {
  private static final String CHECKPOINT_SUFFIX = ".tideline-checkpoint";

  /** The other checkpoint has passed over the messages that a TTL dropped. */
  private static final String IMPORT_TIME_CHECKPOINT_SUFFIX = ".import-time" + CHECKPOINT_SUFFIX;

  /** The import into a messenger has its own checkpoint, also after a store's take-over. */
  private static final String MESSENGER_CHECKPOINT_INFIX = ".messenger";

  private static final String MESSENGER_STORE_SUFFIX = "_conversations";

  private final ToolContext context;
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;
  @Spec private CommandSpec spec;

  @Parameters(
      paramLabel = "FILE",
      description = "The log or export: a file, a zip or a directory; - for standard input.")
  private String file;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description =
          "One of ${COMPLETION-CANDIDATES} (default: told by the content; tideline for a pipe).")
  private @Nullable ExportFormat format;

  @Option(
      names = "--column",
      paramLabel = "FIELD=NAME",
      description =
          "The column of a table that holds a field: conversation, sender, time, text, id, reply_to,"
              + " thread, edited, deleted or receiver. Repeatable.")
  private Map<String, String> columns = new LinkedHashMap<>();

  @Option(
      names = "--dialect",
      paramLabel = "DIALECT",
      description = "A table's quoting: ${COMPLETION-CANDIDATES}.")
  private @Nullable TableDialect dialect;

  @Option(
      names = "--dated-lines",
      paramLabel = "READING",
      description = "WhatsApp lines whose times do not fit: ${COMPLETION-CANDIDATES}.")
  private @Nullable DatedLines datedLines;

  @Option(
      names = "--header",
      paramLabel = "NAME",
      split = ",",
      description = "All columns of a table without a header.")
  private List<String> header = new ArrayList<>();

  @Option(
      names = "--conversation",
      paramLabel = "NAME",
      description = "Name of the conversation, for an export that does not name its own.")
  private @Nullable String conversation;

  @Option(
      names = "--dry-run",
      description = "Read everything, show the first rows and the counts, and write nothing.")
  private boolean dryRun;

  @Option(
      names = "--conversations",
      paramLabel = "STORE",
      defaultValue = "conversations",
      description = "Store of the conversation timelines (default: ${DEFAULT-VALUE}).")
  private String conversations;

  @Option(
      names = "--messenger",
      paramLabel = "PREFIX",
      description =
          "Create or take over this messenger's stores; the export's members join, or else its senders.")
  private @Nullable String messenger;

  @Option(
      names = "--reactions",
      paramLabel = "FORM",
      description =
          "Only records: a messenger gets reactions as addReaction writes them, also without this option.")
  private @Nullable String reactions;

  @Option(names = "--no-inbox", description = "Changes nothing: only a messenger has inboxes.")
  @SuppressWarnings("unused") // Scripts pass it, and it asks for what always happens.
  private boolean noInbox;

  @Option(
      names = "--index",
      description =
          "Give the store of the conversations an index of sender, text, card_text and ts_ms for 'tideline search', unless it has one.")
  private boolean index;

  @Option(
      names = "--checkpoint",
      paramLabel = "FILE",
      description =
          "Where to keep how far the import is (default: FILE"
              + CHECKPOINT_SUFFIX
              + "; none for standard input).")
  private @Nullable Path checkpoint;

  @Option(
      names = "--retry-for",
      paramLabel = "DURATION",
      defaultValue = "60s",
      converter = ConnectionOptions.DurationConverter.class,
      description = "How long to wait for a node that is away (default: ${DEFAULT-VALUE}).")
  private Duration retryFor;

  @Option(
      names = "--skip-bad",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "Skip up to N malformed lines, and list the first 20 (default: ${DEFAULT-VALUE}).")
  private long skipBad;

  @Option(
      names = "--time-unit",
      paramLabel = "UNIT",
      description =
          "What numbers in ts_ms count: ${COMPLETION-CANDIDATES} (default: ms; a number that looks"
              + " like another unit is refused).")
  private TimeFormat.@Nullable Unit timeUnit;

  @Option(
      names = "--time-zone",
      paramLabel = "ZONE",
      converter = ZoneConverter.class,
      description = "Zone of the times that have no offset; for example UTC or Europe/Berlin.")
  private @Nullable ZoneId timeZone;

  @Option(
      names = "--date-order",
      paramLabel = "ORDER",
      description =
          "Whether 03/04/2026 begins with the day or the month: ${COMPLETION-CANDIDATES}.")
  private TimeFormat.@Nullable DateOrder dateOrder;

  @Option(
      names = "--time-format",
      paramLabel = "PATTERN",
      converter = PatternConverter.class,
      description =
          "Spelling of all times in a table or a log, as a pattern of Java's DateTimeFormatter; for"
              + " example 'yyyy:MM:dd HH:mm:ss' (default: numbers and the common spellings).")
  private @Nullable TimePattern timePattern;

  @Option(
      names = "--restore",
      description =
          "Also append the messages that were deleted, recalled, edited or trimmed in the store.")
  private boolean restore;

  @Option(
      names = "--import-time",
      description =
          "Give entries the time of the import, so that TTLs count from now; ts_ms keeps each"
              + " message's own. The default checkpoint is then FILE"
              + IMPORT_TIME_CHECKPOINT_SUFFIX
              + ".")
  private boolean importTime;

  /** Reads {@code --time-zone}. */
  static final class ZoneConverter implements ITypeConverter<ZoneId> {
    @Override
    public ZoneId convert(String text) {
      try {
        return ZoneId.of(text);
      } catch (DateTimeException unknown) {
        throw new TypeConversionException(
            "'" + text + "' is no time zone; write UTC, +08:00 or Europe/Berlin");
      }
    }
  }

  /** Reads {@code --time-format}. */
  static final class PatternConverter implements ITypeConverter<TimePattern> {
    @Override
    public TimePattern convert(String text) {
      try {
        return new TimePattern(text);
      } catch (IllegalArgumentException wrong) {
        throw new TypeConversionException("'" + text + "' cannot be used: " + wrong.getMessage());
      }
    }
  }

  public ImportCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (messenger != null) {
      if (spec.commandLine().getParseResult().hasMatchedOption("--conversations")) {
        throw new ParameterException(
            spec.commandLine(), "--messenger names the stores; omit --conversations");
      }
      conversations = messenger + MESSENGER_STORE_SUFFIX;
    }
    ImportOptions asked = options(messenger != null);
    Output output = outputOptions.output(context);
    ReadOptions reading =
        new ReadOptions(
            asked.times(),
            columns,
            Optional.ofNullable(conversation),
            Optional.ofNullable(dialect),
            header.stream().map(String::strip).toList(),
            Optional.ofNullable(datedLines));
    try (ImportFile input = new ImportFile(context, asked, namedFormat(), reading);
        TidelineClient client = connection.connect()) {
      requireFlagsFit(input.format());
      if (dryRun) {
        new DryRun(context, output, asked, input).run(client, importTime);
        return ExitCode.OK;
      }
      write(client, input, output);
      return ExitCode.OK;
    }
  }

  private void write(TidelineClient client, ImportFile input, Output output)
      throws IOException, InterruptedException {
    TidelineClient patient = client.withDeadline(retryFor);
    CallerInfo caller = patient.access().caller();
    Optional<DeliverySettings> delivery = delivery(patient, output);
    if (delivery.isEmpty() && reactions != null) {
      throw new ParameterException(
          spec.commandLine(),
          "--reactions records needs a messenger, but store "
              + conversations
              + " has no delivery; add --messenger PREFIX");
    }
    ImportOptions asked = options(messenger != null || delivery.isPresent());
    StoreInfo conversationStore = ChatStores.conversations(patient, conversations);
    Checkpoint.Target target =
        new Checkpoint.Target(
            caller.clusterId(),
            conversationStore.storeId(),
            conversationStore.createTime().toEpochMilli());
    ImportOptions options = withCheckpointOf(target, asked, output);
    if (index) {
      ChatStores.index(patient, conversations);
    }
    Duration dedupWindow = conversationStore.options().dedupWindow();
    EntryTimes times =
        input.format().hasTimes() && !importTime
            ? times(patient, conversationStore, output)
            : EntryTimes.ofTheImport(input.format().hasTimes());
    Optional<MemberRemoval> removal =
        delivery.map(_ -> new MemberRemoval(patient, conversations, output::warn));
    ImportRun run =
        new ImportRun(
            context,
            output,
            client,
            options,
            caller.messageBytesMax(),
            dedupWindow,
            input,
            times,
            removal);
    if (delivery.isEmpty()) {
      ImportSummary summary = run.run(target);
      output.done(summary.sentence(), summary.toJson(input.format()));
      return;
    }
    InputConversations imported = input.keepConversations();
    ImportSummary summary = run.run(target);
    MemberImport members =
        new MemberImport(
            patient,
            conversations,
            delivery.get().membershipStore(),
            input.outline(),
            removal.orElseThrow());
    try (Progress progress = new Progress(context, "members", "conversations")) {
      members.run(imported, progress);
    }
    members.warnings().forEach(output::warn);
    output.done(
        summary.sentence() + members.sentences(), members.addTo(summary.toJson(input.format())));
  }

  /** Never switches delivery on unasked: an application that fans out itself would send twice. */
  private Optional<DeliverySettings> delivery(TidelineClient client, Output output) {
    Optional<String> refusal =
        Optional.ofNullable(messenger).flatMap(prefix -> ChatStores.messenger(client, prefix));
    Optional<DeliverySettings> found = ChatStores.delivery(client, conversations);
    if (found.isEmpty() && refusal.isPresent()) {
      output.warn(refusal.get());
    } else if (found.isEmpty()) {
      output.note(
          "Store "
              + conversations
              + " has no delivery, so inboxes, members and read marks are left out."
              + " --messenger PREFIX imports with them into PREFIX_conversations, also later.");
    }
    return found;
  }

  private EntryTimes times(TidelineClient client, StoreInfo store, Output output) {
    Optional<String> refusal = StoreTimes.refusal(client, store.name());
    refusal.ifPresent(output::warn);
    return refusal.isPresent()
        ? EntryTimes.ofTheImport(true)
        : EntryTimes.own(store.options().ttl(), context.wallClock());
  }

  /** The content does not tell a table without a header. Both formats read any separator. */
  private Optional<ExportFormat> namedFormat() {
    if (format != null || header.isEmpty()) {
      return Optional.ofNullable(format);
    }
    return Optional.of(
        file.matches("(?is).*\\.csv(\\.\\w+)?") ? ExportFormat.CSV : ExportFormat.TSV);
  }

  private void requireFlagsFit(ExportFormat found) {
    if ((!columns.isEmpty() || dialect != null || !header.isEmpty())
        && found != ExportFormat.CSV
        && found != ExportFormat.TSV) {
      throw new ParameterException(
          spec.commandLine(),
          (!columns.isEmpty() ? "--column" : dialect != null ? "--dialect" : "--header")
              + " is for tables, but the input is read as "
              + found.description()
              + "; for a table, name --format csv or --format tsv");
    }
    if (timePattern != null
        && !List.of(ExportFormat.CSV, ExportFormat.TSV, ExportFormat.TIDELINE).contains(found)) {
      throw new ParameterException(
          spec.commandLine(),
          "--time-format is for tables and logs, but the input is read as " + found.description());
    }
    if (datedLines != null && found != ExportFormat.WHATSAPP) {
      throw new ParameterException(
          spec.commandLine(),
          "--dated-lines is for WhatsApp chats, but the input is read as " + found.description());
    }
    if (conversation != null && found == ExportFormat.TIDELINE) {
      throw new ParameterException(
          spec.commandLine(),
          "--conversation does not apply to a chat log, whose lines name their conversations;"
              + " --conversations names the store, and --format another format");
    }
  }

  /**
   * @param isDelivered whether the conversations are a messenger's
   */
  private ImportOptions options(boolean isDelivered) {
    if (reactions != null && !reactions.equalsIgnoreCase("records")) {
      throw new ParameterException(
          spec.commandLine(),
          "--reactions must be records, got "
              + reactions
              + "; omit it, and read reactions as addReaction writes them");
    }
    if (skipBad < 0) {
      throw new ParameterException(spec.commandLine(), "--skip-bad must be 0 or more");
    }
    if (conversation != null && conversation.isEmpty()) {
      throw new ParameterException(spec.commandLine(), "--conversation must not be empty");
    }
    if (retryFor.isZero()) {
      throw new ParameterException(spec.commandLine(), "--retry-for must be more than 0");
    }
    Optional<Path> source = file.equals("-") ? Optional.empty() : Optional.of(Path.of(file));
    return new ImportOptions(
        source,
        new ChatTarget(conversations),
        checkpoint != null
            ? Optional.of(checkpoint)
            : source.filter(any -> !dryRun).map(path -> checkpointBeside(path, isDelivered)),
        retryFor,
        skipBad,
        new TimeFormat(
            Optional.ofNullable(timeUnit),
            Optional.ofNullable(timeZone),
            Optional.ofNullable(dateOrder),
            Optional.ofNullable(timePattern)),
        restore);
  }

  /** Always the same place, whoever runs the import: without its checkpoint it would begin anew. */
  private Path checkpointBeside(Path named, boolean isDelivered) {
    Path file = Files.isDirectory(named) ? named.toAbsolutePath().normalize() : named;
    Path directory = file.toAbsolutePath().getParent();
    if (directory != null && Files.isDirectory(directory) && !Files.isWritable(directory)) {
      throw new ParameterException(
          spec.commandLine(),
          "the checkpoint cannot be kept beside the log: "
              + directory
              + " cannot be written; name a place with --checkpoint, the same for each run");
    }
    return file.resolveSibling(
        file.getFileName()
            + (isDelivered ? MESSENGER_CHECKPOINT_INFIX : "")
            + (importTime ? IMPORT_TIME_CHECKPOINT_SUFFIX : CHECKPOINT_SUFFIX));
  }

  private static ImportOptions withCheckpointOf(
      Checkpoint.Target target, ImportOptions options, Output output) throws IOException {
    if (options.checkpoint().isEmpty()) {
      return options;
    }
    Path first = options.checkpoint().get();
    Path own = CheckpointFiles.of(target, first);
    if (!own.equals(first) && Checkpoint.read(own).filter(Checkpoint::isBegun).isEmpty()) {
      output.note(
          "The checkpoint "
              + first
              + " is of an import into other stores; beginning at the first line, with "
              + own
              + ".");
    }
    return options.withCheckpoint(own);
  }
}
