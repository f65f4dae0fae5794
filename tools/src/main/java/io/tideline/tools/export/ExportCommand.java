package io.tideline.tools.export;

import io.tideline.client.IdentifierField;
import io.tideline.client.IdentifierType;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineListSpec;
import io.tideline.lsm.fs.OwnerOnly;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.transfer.ChatMapping;
import io.tideline.tools.transfer.DurableFiles;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tideline export}. */
@Command(
    name = "export",
    description = "Write conversation timelines to a chat log; the inverse of import.",
    footer = {
      "",
      "Conversations come one after another, each in the order of its ids. Values are written as the",
      "store has them: further fields sorted by name, and decimal numbers as doubles (10.50 is 10.5).",
      "A message without ts_ms gets the time of its append, and one without text an empty text.",
      "",
      "All that a log can hold is written, and the rest is counted: entries without a sender, and in a",
      "dense store entries that were deleted, which includes superseded announcements of edits.",
      "Bytes become base64, geo points \"LAT,LON\", and JSON values strings.",
      "Reactions become lists of users in the fields reaction:KIND. Edit history is only counted.",
      "Of a messenger, lines without a sender tell of each conversation and its members, so that an",
      "import gives nobody more than they could read.",
      "If the beginning of a conversation was trimmed or has expired, the exit code is 1.",
      "",
      "Examples:",
      "  tideline export chat.jsonl.gz",
      "  tideline export - --conversation group:1 --conversation group:2",
      "  tideline export rest.jsonl --allow-trimmed --output json",
    })
public final class ExportCommand implements Callable<Integer> {
  private static final int BUFFER_BYTES = 1 << 16;

  /** The store that {@code import} fills by default. */
  private static final String IMPORTED = "conversations";

  /** The store of the messenger of the demo and the guides. */
  private static final String CHAT = "chat_conversations";

  private final ToolContext context;
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;
  @Spec private CommandSpec spec;

  @Parameters(
      paramLabel = "FILE",
      description = "Where to write, gzip if it ends in .gz; - for standard output.")
  private String file;

  @Option(
      names = "--store",
      paramLabel = "STORE",
      description =
          "Store of the conversations (default: conversations, or if that is absent, chat_conversations).")
  private @Nullable String store;

  @Option(
      names = "--conversation",
      paramLabel = "NAME",
      description = "Only this conversation; repeat for more.")
  private List<String> conversations = new ArrayList<>();

  @Option(
      names = "--allow-trimmed",
      description =
          "Exit with 0 although the beginning of a conversation was trimmed or has expired.")
  private boolean allowTrimmed;

  @Option(names = "--overwrite", description = "Replace FILE if it exists.")
  private boolean overwrite;

  public ExportCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException {
    Output output = outputOptions.output(context);
    boolean toStandardOutput = file.equals("-");
    if (toStandardOutput && output.isJson()) {
      throw new ParameterException(
          spec.commandLine(), "--output json needs a FILE: standard output carries the messages");
    }
    ExportJob.Summary summary = export(toStandardOutput);
    if (toStandardOutput) {
      output.note(summary.sentence());
    } else {
      output.done(summary.sentence(), summary.toJson());
    }
    summary.warnings().forEach(output::warn);
    if (summary.trimmed().count() > 0 && !allowTrimmed) {
      throw new ToolException(
          ExitCode.FAILED,
          "conversations whose beginning was trimmed or has expired: " + summary.trimmed(),
          "What is left of them was written. Accept that with --allow-trimmed.");
    }
    return ExitCode.OK;
  }

  private ExportJob.Summary export(boolean toStandardOutput) throws IOException {
    try (TidelineClient client = connection.connect();
        Progress progress = new Progress(context, "export", "messages")) {
      StoreInfo info = client.stores().describe(store == null ? usualStore(client) : store).store();
      requireOneStringField(info);
      List<String> names = conversations.isEmpty() ? allNames(client, info.name()) : conversations;
      Optional<ExportedMembers> members =
          ExportedMembers.of(
              client, client.stores().definition(info.name()), names, context.nowMillis());
      ExportJob job = new ExportJob(client, info, !conversations.isEmpty(), members, progress);
      return toStandardOutput ? toStandardOutput(job, names) : toFile(job, names, Path.of(file));
    }
  }

  private static String usualStore(TidelineClient client) {
    List<String> names = client.stores().list().stream().map(StoreInfo::name).toList();
    return !names.contains(IMPORTED) && names.contains(CHAT) ? CHAT : IMPORTED;
  }

  private static void requireOneStringField(StoreInfo info) {
    List<IdentifierField> schema = info.identifierSchema();
    if (schema.size() != 1 || schema.getFirst().type() != IdentifierType.STRING) {
      throw new ToolException(
          ExitCode.FAILED,
          "store "
              + info.name()
              + " does not hold chat: its identifier is not one field of type string",
          "Name the store of the conversations with --store.");
    }
  }

  private static List<String> allNames(TidelineClient client, String store) {
    List<String> names = new ArrayList<>();
    for (TimelineHead head : client.timelines(TimelineListSpec.of(store).withPageSize(1_000))) {
      // A deleted timeline stays listed.
      if (head.epoch() == 0 || head.firstRetainedSequenceId() <= head.lastSequenceId()) {
        names.add(ChatMapping.name(head.timeline()));
      }
    }
    return names;
  }

  private ExportJob.Summary toStandardOutput(ExportJob job, List<String> names) throws IOException {
    // Standard output is not this command's to close.
    OutputStream out = new BufferedOutputStream(context.rawOut(), BUFFER_BYTES);
    ExportJob.Summary summary = job.run(names, out);
    out.flush();
    return summary;
  }

  /** Writes beside the file and renames at the end, so that a file that exists is whole. */
  private ExportJob.Summary toFile(ExportJob job, List<String> names, Path target)
      throws IOException {
    boolean exists = Files.exists(target, LinkOption.NOFOLLOW_LINKS);
    if (exists && !Files.isRegularFile(target, LinkOption.NOFOLLOW_LINKS)) {
      throw new ToolException(
          ExitCode.CANNOT_CREATE,
          target + " is no regular file, and an export would take its place",
          "Name the file itself, or - for standard output.");
    }
    if (exists && !overwrite) {
      throw new ToolException(
          ExitCode.CANNOT_CREATE, target + " exists already", "Replace it with --overwrite.");
    }
    // Of this run alone: another export to the same name may be under way.
    Path partial =
        target.resolveSibling(
            target.getFileName() + "." + UUID.randomUUID().toString().substring(0, 8) + ".partial");
    partial.toFile().deleteOnExit();
    ExportJob.Summary summary;
    try (FileChannel channel =
        FileChannel.open(
            partial,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            OwnerOnly.FILE)) {
      OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES);
      if (target.toString().endsWith(".gz")) {
        GZIPOutputStream gzip = new GZIPOutputStream(out, BUFFER_BYTES);
        summary = job.run(names, gzip);
        gzip.finish();
      } else {
        summary = job.run(names, out);
      }
      out.flush();
      channel.force(true);
    } catch (RuntimeException | IOException failure) {
      Files.deleteIfExists(partial);
      throw failure;
    }
    DurableFiles.moveInto(partial, target);
    return summary;
  }
}
