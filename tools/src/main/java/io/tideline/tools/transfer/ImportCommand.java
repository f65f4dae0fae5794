package io.tideline.tools.transfer;

import io.tideline.client.ErrorCode;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.access.CallerInfo;
import io.tideline.tools.chat.LineReader;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ClientErrors;
import io.tideline.tools.data.ConnectionOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tideline import}. */
@Command(
    name = "import",
    description = "Write a chat log into conversation timelines and inboxes; resumable.",
    footer = {
      "",
      "The log is JSON Lines, plain or gzip, one message a line:",
      "  {\"conversation\":\"group:1\",\"sender\":\"ana\",\"ts_ms\":1767603600000,\"text\":\"hello\"}",
      "Further fields are kept if they are strings, numbers, booleans or lists of strings.",
      "",
      "Each message is appended to its conversation's timeline, and to the inbox of everybody who"
          + " has",
      "spoken in that conversation so far, up to the --inbox-cap most recent speakers. The stores"
          + " are",
      "created if they do not exist. Order per conversation is the order of the file.",
      "",
      "Repeat the command to continue where it stopped, also after a kill -9 of this program or of",
      "the node. No message is written twice, because message keys follow from the position in the",
      "file. Keys protect for the store's dedup window (24 h by default); the checkpoint for ever.",
      "",
      "Last line with --output json:"
          + " {\"lines\",\"resumed_from_line\",\"conversations\",\"messages\",",
      "\"inbox_writes\",\"duplicates\",\"bad_lines\",\"elapsed_ms\",\"messages_per_second\",",
      "\"inbox_writes_per_second\",\"p50_ms\",\"p99_ms\"}",
      "",
      "Examples:",
      "  tideline import chat.jsonl.gz",
      "  tideline import chat.jsonl.gz --index && tideline search conversations lunch",
      "  tideline import chat.jsonl --inbox-ttl 14d --inbox-cap 50",
      "  zcat logs/*.gz | tideline import - --no-inbox --output json",
    })
public final class ImportCommand implements Callable<Integer> {
  private static final String CHECKPOINT_SUFFIX = ".tideline-checkpoint";
  private static final String GO_ON =
      "Remove the cause and run the same command again: it continues where it stopped.";

  private final ToolContext context;
  private final Set<String> skipped = new LinkedHashSet<>();
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;
  @Spec private CommandSpec spec;

  @Parameters(paramLabel = "FILE", description = "The log; - for standard input.")
  private String file;

  @Option(
      names = "--conversations",
      paramLabel = "STORE",
      defaultValue = "conversations",
      description = "Store of the conversation timelines (default: ${DEFAULT-VALUE}).")
  private String conversations;

  @Option(
      names = "--inbox",
      paramLabel = "STORE",
      defaultValue = "inbox",
      description = "Store of the inboxes (default: ${DEFAULT-VALUE}).")
  private String inbox;

  @Option(names = "--no-inbox", description = "Write conversations only.")
  private boolean noInbox;

  @Option(
      names = "--index",
      description =
          "Give the store of the conversations an index of sender, text and ts_ms for 'tideline search', unless it has one.")
  private boolean index;

  @Option(
      names = "--inbox-cap",
      paramLabel = "N",
      defaultValue = "20",
      description =
          "Inboxes per message at most: those of the most recent speakers. In larger rooms reading"
              + " the conversation is cheaper than writing to everybody (default:"
              + " ${DEFAULT-VALUE}).")
  private int inboxCap;

  @Option(
      names = "--inbox-ttl",
      paramLabel = "DURATION",
      converter = ConnectionOptions.DurationConverter.class,
      description = "Expiry of inbox entries, if the store has to be created; for example 14d.")
  private @Nullable Duration inboxTtl;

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

  public ImportCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    ImportOptions asked = options();
    Output output = outputOptions.output(context);
    try (LineReader reader = open(asked);
        TidelineClient client = connection.connect()) {
      CallerInfo node = client.withDeadline(retryFor).access().caller();
      Checkpoint.Target target = target(client.withDeadline(retryFor), node.clusterId(), asked);
      ImportOptions options = withCheckpointOf(target, asked, output);
      Checkpoint start = start(target, options, output);
      if (index) {
        ChatStores.index(client.withDeadline(retryFor), conversations);
      }
      ImportSummary summary;
      try {
        summary = run(client, options, node.messageBytesMax(), reader, start, output);
      } finally {
        // Also if it stops: the next run does not know which lines were too large.
        skipped.forEach(bad -> context.err().println("skipped " + bad));
        if (!skipped.isEmpty()) {
          context
              .err()
              .println(
                  "Leave those lines as they are in this file, or later ones may be written twice. Import corrections from a file of their own; they reach the inboxes of those who speak in that file.");
        }
      }
      output.done(summary.sentence(), summary.toJson());
      return ExitCode.OK;
    }
  }

  private ImportOptions options() {
    if (inboxCap < 1 || inboxCap > 10_000) {
      throw new ParameterException(
          spec.commandLine(),
          "--inbox-cap must be 1 to 10000, got " + inboxCap + "; --no-inbox writes none");
    }
    if (skipBad < 0) {
      throw new ParameterException(spec.commandLine(), "--skip-bad must be 0 or more");
    }
    if (retryFor.isZero()) {
      throw new ParameterException(spec.commandLine(), "--retry-for must be more than 0");
    }
    Optional<Path> source = file.equals("-") ? Optional.empty() : Optional.of(Path.of(file));
    return new ImportOptions(
        source,
        new ChatTarget(conversations, noInbox ? Optional.empty() : Optional.of(inbox)),
        noInbox ? 0 : inboxCap,
        Optional.ofNullable(inboxTtl),
        checkpoint != null ? Optional.of(checkpoint) : source.map(this::checkpointBeside),
        retryFor,
        skipBad);
  }

  /** Always the same place, whoever runs the import: without its checkpoint it would begin anew. */
  private Path checkpointBeside(Path file) {
    Path directory = file.toAbsolutePath().getParent();
    if (directory != null && Files.isDirectory(directory) && !Files.isWritable(directory)) {
      throw new ParameterException(
          spec.commandLine(),
          "the checkpoint cannot be kept beside the log: "
              + directory
              + " cannot be written; name a place with --checkpoint, the same for each run");
    }
    return file.resolveSibling(file.getFileName() + CHECKPOINT_SUFFIX);
  }

  private LineReader open(ImportOptions options) throws IOException {
    if (options.file().isEmpty()) {
      return LineReader.of(context.in());
    }
    Path path = options.file().get();
    if (Files.isDirectory(path)) {
      throw new ToolException(
          ExitCode.NO_INPUT, path + " is a directory", "Name one file, or pipe several into '-'.");
    }
    return LineReader.open(path);
  }

  /** Makes the stores that are missing. */
  private static Checkpoint.Target target(
      TidelineClient client, String clusterId, ImportOptions options) {
    StoreInfo conversationStore =
        ChatStores.conversations(client, options.target().conversations());
    long inboxStoreId =
        options
            .target()
            .inboxes()
            .map(name -> ChatStores.inboxes(client, name, options.inboxTtl()).storeId())
            .orElse(0L);
    return new Checkpoint.Target(
        clusterId, conversationStore.storeId(), inboxStoreId, options.inboxCap());
  }

  /** Finds out where to begin. */
  private static Checkpoint start(Checkpoint.Target target, ImportOptions options, Output output)
      throws IOException {
    if (options.checkpoint().isEmpty()) {
      return Checkpoint.start(target);
    }
    Path path = options.checkpoint().get();
    Optional<Checkpoint> found = begun(path);
    found.ifPresent(
        checkpoint ->
            output.note(
                "Continuing after line "
                    + Humans.count(checkpoint.line())
                    + ", from "
                    + path
                    + "."));
    return found.orElse(Checkpoint.start(target));
  }

  /** The checkpoint in a file, unless it only holds the name. */
  private static Optional<Checkpoint> begun(Path file) throws IOException {
    return Checkpoint.read(file).filter(found -> !found.equals(Checkpoint.start(found.target())));
  }

  private static ImportOptions withCheckpointOf(
      Checkpoint.Target target, ImportOptions options, Output output) throws IOException {
    if (options.checkpoint().isEmpty()) {
      return options;
    }
    Path first = options.checkpoint().get();
    Path own = CheckpointFiles.of(target, first);
    if (!own.equals(first) && begun(own).isEmpty()) {
      output.note(
          "The checkpoint "
              + first
              + " is of an import into other stores; beginning at the first line, with "
              + own
              + ".");
    }
    return options.withCheckpoint(own);
  }

  private ImportSummary run(
      TidelineClient client,
      ImportOptions options,
      int messageBytesMax,
      LineReader reader,
      Checkpoint start,
      Output output)
      throws IOException, InterruptedException {
    try {
      return write(client, options, messageBytesMax, reader, start, sink -> sink);
    } catch (ImportFailure failure) {
      if (!keysAreForgotten(failure)) {
        throw told(failure, GO_ON);
      }
      if (options.file().isEmpty()) {
        throw told(
            failure,
            "Give the log as a file, with the same --checkpoint: the import then reads which lines"
                + " are there. Without the checkpoint it would write all again.");
      }
    }
    output.note(
        "The last run is older than the store's dedup window: checking which lines were written.");
    try {
      return writeRest(client, options, messageBytesMax, options.file().get());
    } catch (ImportFailure failure) {
      throw told(failure, GO_ON);
    }
  }

  private static boolean keysAreForgotten(ImportFailure failure) {
    return failure.getCause() instanceof TidelineException refused
        && refused.code() == ErrorCode.DEDUP_WINDOW_EXPIRED;
  }

  /** Goes on where the checkpoint says, by what the timelines hold instead of by keys. */
  private ImportSummary writeRest(
      TidelineClient client, ImportOptions options, int messageBytesMax, Path file)
      throws IOException, InterruptedException {
    Checkpoint start = Checkpoint.read(options.checkpoint().orElseThrow()).orElseThrow();
    EarlierWrites.Due due = new EarlierWrites.Due();
    try (LineReader reader = LineReader.open(file);
        Progress progress = new Progress(context, "read", "messages")) {
      due.collect(
          new ImportJob(
              context, options.withoutCheckpoint(), messageBytesMax, reader, due, start, progress));
    }
    try (LineReader reader = LineReader.open(file)) {
      due.collectKnown(reader, start.line(), options, messageBytesMax);
    }
    Instant since = Instant.ofEpochMilli(start.attemptedSinceMillis());
    try (LineReader reader = LineReader.open(file)) {
      return write(
          client,
          options,
          messageBytesMax,
          reader,
          start,
          sink -> new EarlierWrites(client, sink, due.lines(), since));
    }
  }

  private ImportSummary write(
      TidelineClient client,
      ImportOptions options,
      int messageBytesMax,
      LineReader reader,
      Checkpoint start,
      UnaryOperator<AppendSink> through)
      throws IOException, InterruptedException {
    ClientSink sink = new ClientSink(client, options.retryFor());
    try (Progress progress = new Progress(context, "import", "messages")) {
      ImportJob job =
          new ImportJob(
              context, options, messageBytesMax, reader, through.apply(sink), start, progress);
      try {
        ImportSummary summary = job.run();
        sink.close();
        return summary;
      } finally {
        skipped.addAll(job.badLines());
      }
    } finally {
      sink.abandon();
    }
  }

  private static ToolException told(ImportFailure failure, String advice) {
    ToolException told = ClientErrors.translate(failure);
    return new ToolException(
        told == null ? ExitCode.FAILED : told.exitCode(),
        String.valueOf(failure.getMessage()),
        advice,
        failure);
  }
}
