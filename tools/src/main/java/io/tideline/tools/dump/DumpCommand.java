package io.tideline.tools.dump;

import io.tideline.client.ConversationHistory;
import io.tideline.client.Identifier;
import io.tideline.client.StoreDefinition;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.Value;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ClientErrors;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.IdentifierText;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tideline store dump}. */
@Command(
    name = "dump",
    description = "Write a store to a file without loss; the inverse of store load.",
    footer = {
      "",
      "The file has one JSON object per line: the options and index schemas, and each timeline's",
      "head, entries, meta and cursors. The store serves meanwhile. The dump has all writes from",
      "before its start, and may have later ones.",
      "",
      "Examples:",
      "  tideline store dump conversations conversations.jsonl.gz",
      "  tideline store dump conversations conversations.jsonl.gz --resume",
      "  tideline store dump inbox - --prefix ana",
    })
public final class DumpCommand implements Callable<Integer> {
  private static final int BUFFER_BYTES = 1 << 16;

  private final ToolContext context;
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;
  @Spec private CommandSpec spec;

  @Parameters(index = "0", paramLabel = "STORE", description = "Name of the store.")
  private String store;

  @Parameters(
      index = "1",
      paramLabel = "FILE",
      description = "Where to write, gzip if it ends in .gz; - for standard output.")
  private String file;

  @Option(
      names = "--prefix",
      paramLabel = "FIELD,…",
      description = "Only timelines whose leading identifier fields equal these.")
  private @Nullable String prefix;

  @Option(names = "--resume", description = "Go on where an interrupted dump to FILE has stopped.")
  private boolean resume;

  @Option(
      names = "--overwrite",
      description = "Replace FILE if it exists. Without --resume, discard an interrupted dump.")
  private boolean overwrite;

  @Option(
      names = "--allow-incomplete",
      description = "Dump the store although its loading has not finished.")
  private boolean allowIncomplete;

  private ItemCounts counts = new ItemCounts();

  public DumpCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException {
    counts = new ItemCounts();
    Output output = outputOptions.output(context);
    boolean toStandardOutput = file.equals("-");
    if (toStandardOutput && (output.isJson() || resume)) {
      throw new ParameterException(
          spec.commandLine(),
          (resume ? "--resume" : "--output json")
              + " needs a FILE: standard output carries the dump");
    }
    try (TidelineClient client = connection.connect()) {
      StoreDefinition definition = client.stores().definition(store);
      DumpHeader header = header(CopiedStore.of(definition));
      CopiedStore.warnings(definition).forEach(output::warn);
      if (toStandardOutput) {
        // Standard output is not this command's to close.
        read(
            client,
            header,
            null,
            new DumpWriter(new BufferedOutputStream(context.rawOut(), BUFFER_BYTES), header));
      } else {
        toFile(client, header, Path.of(file), output);
      }
    }
    String sentence = "Dumped store " + store + ": " + counts + ".";
    if (toStandardOutput) {
      output.note(sentence);
    } else {
      output.done(sentence, counts.toJson(store));
    }
    return ExitCode.OK;
  }

  private DumpHeader header(CopiedStore source) {
    StoreInfo info = source.info();
    if (!info.options().loading().isEmpty() && !allowIncomplete) {
      throw new ToolException(
          ExitCode.FAILED,
          "store "
              + store
              + " is incomplete: loading has not finished ("
              + info.options().loading()
              + ")",
          "Finish loading it, or dump what it has with --allow-incomplete.");
    }
    try {
      List<Value> leading =
          prefix == null ? List.of() : IdentifierText.parsePrefix(prefix, info.identifierSchema());
      return new DumpHeader(source, leading, context.wallClock().instant());
    } catch (IllegalArgumentException wrong) {
      throw new ParameterException(spec.commandLine(), "--prefix: " + wrong.getMessage(), wrong);
    }
  }

  private void toFile(TidelineClient client, DumpHeader now, Path target, Output output)
      throws IOException {
    requireFree(target);
    PartialDump earlier = earlierAttempt(DumpFile.partial(target), now);
    DumpHeader header =
        earlier == null ? now : new DumpHeader(now.source(), now.prefix(), earlier.header().time());
    try (DumpFile dump = DumpFile.create(target)) {
      DumpWriter writer = new DumpWriter(dump.out(), header);
      if (earlier != null) {
        earlier.copyTo(writer, counts);
        output.note(
            "Resuming the dump of "
                + Humans.time(header.time().toEpochMilli())
                + " after "
                + ItemCounts.counted(counts.timelines(), "timeline", "timelines")
                + ".");
      }
      dump.replacePartial();
      read(client, header, earlier == null ? null : earlier.resumeAt(), writer);
      dump.publish();
    } catch (TidelineException failure) {
      ToolException told = Objects.requireNonNull(ClientErrors.translate(failure));
      throw new ToolException(
          told.exitCode(),
          String.valueOf(told.getMessage()),
          told.nextStep() + " Then go on with --resume.",
          failure);
    }
  }

  private void requireFree(Path target) {
    boolean exists = Files.exists(target, LinkOption.NOFOLLOW_LINKS);
    if (exists && !Files.isRegularFile(target, LinkOption.NOFOLLOW_LINKS)) {
      throw new ToolException(
          ExitCode.CANNOT_CREATE,
          target + " is no regular file, and a dump would take its place",
          "Name the file itself, or - for standard output.");
    }
    if (exists && !overwrite) {
      throw new ToolException(
          ExitCode.CANNOT_CREATE, target + " exists already", "Replace it with --overwrite.");
    }
  }

  /** Null if the dump begins anew. */
  private @Nullable PartialDump earlierAttempt(Path partial, DumpHeader now) throws IOException {
    if (!Files.exists(partial) || (overwrite && !resume)) {
      return null;
    }
    if (!resume) {
      throw new ToolException(
          ExitCode.CANNOT_CREATE,
          partial + " holds an unfinished dump",
          "Go on with --resume, or begin again with --overwrite.");
    }
    PartialDump earlier = PartialDump.of(partial).orElse(null);
    if (earlier != null && !hasSameTimelines(earlier.header(), now)) {
      throw new ToolException(
          ExitCode.FAILED,
          partial
              + " holds a dump of another store or prefix: store "
              + earlier.header().store().name()
              + ", created "
              + Humans.time(earlier.header().store().createTime().toEpochMilli())
              + ", prefix "
              + earlier.header().prefix(),
          "Repeat the interrupted command with --resume, or begin again with only --overwrite.");
    }
    return earlier;
  }

  private static boolean hasSameTimelines(DumpHeader one, DumpHeader other) {
    return one.store().storeId() == other.store().storeId()
        && one.store().createTime().equals(other.store().createTime())
        && one.prefix().equals(other.prefix());
  }

  private void read(
      TidelineClient client, DumpHeader header, @Nullable Identifier start, DumpWriter writer)
      throws IOException {
    try (StoreSource source = open(client, header, start);
        Progress progress = new Progress(context, "dump", "entries")) {
      for (StoreItem item = source.next(); item != null; item = source.next()) {
        writer.accept(item);
        counts.add(item);
        progress.update(counts.entries(), -1);
      }
    }
    writer.finish();
  }

  private StoreSource open(TidelineClient client, DumpHeader header, @Nullable Identifier start) {
    StoreSource timelines = new ClusterSource(client, header.store(), header.prefix(), start);
    ConversationHistory history = client.history().conversations(store);
    return header.source().annotations().hadDelivery()
        ? new ReactionSource(
            new ConversationSource(timelines, history, header.prefix(), start),
            history,
            header.prefix())
        : new MembershipSource(timelines, client);
  }
}
