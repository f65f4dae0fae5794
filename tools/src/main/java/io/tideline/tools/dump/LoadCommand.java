package io.tideline.tools.dump;

import io.tideline.client.ErrorCode;
import io.tideline.client.StorageType;
import io.tideline.client.StoreInfo;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ClientErrors;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.StoreCommands;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tideline store load}. */
@Command(
    name = "load",
    description = "Make a store from a dump, with its ids, times, meta and cursors.",
    footer = {
      "",
      "The whole file is checked before anything is written. The store gets the dump's options,",
      "except those that are given here. Until the load ends, 'store list' says that the store is",
      "incomplete, and it takes no other writes. The same command resumes an interrupted load.",
      "",
      "Examples:",
      "  tideline store load conversations.jsonl.gz",
      "  tideline store load inbox.jsonl --as old_inbox --ttl 0s --replicas 1",
    })
public final class LoadCommand implements Callable<Integer> {
  private final ToolContext context;
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;

  @Parameters(
      paramLabel = "FILE",
      description =
          "A dump, plain or gzip; - for standard input, which goes through a temporary file.")
  private String file;

  @Option(
      names = "--as",
      paramLabel = "STORE",
      description = "Name of the new store (default: the dump's).")
  private @Nullable String as;

  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      converter = ConnectionOptions.DurationConverter.class,
      description = "Entries older than this expire; 0s keeps them for ever (default: the dump's).")
  private @Nullable Duration ttl;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description =
          "Copies of each partition: 1, 3 or 5 (default: 5 if the dump has 5, else following the cluster).")
  private @Nullable Integer replicas;

  @Option(
      names = "--storage-type",
      paramLabel = "ssd|hdd|any",
      description = "Disks that the copies are on (default: the dump's).")
  private @Nullable StorageType storageType;

  @Option(
      names = "--cold-after",
      paramLabel = "DURATION|off",
      converter = StoreCommands.RetentionConverter.class,
      description = "Age at which entries move to HDD (default: the dump's).")
  private @Nullable Duration coldAfter;

  /** What a reading of the whole file has found. */
  private record Checked(CopiedStore source, ItemCounts counts, String checksum) {
    StoreInfo store() {
      return source.info();
    }
  }

  public LoadCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException {
    Output output = outputOptions.output(context);
    Path path = Path.of(file);
    boolean fromStandardInput = file.equals("-");
    if (!fromStandardInput && Files.isDirectory(path)) {
      throw new ToolException(ExitCode.NO_INPUT, file + " is a directory", "Name the dump's file.");
    }
    if (!fromStandardInput && Files.isRegularFile(path)) {
      load(path, output);
      return ExitCode.OK;
    }
    // A pipe cannot be read twice.
    Path copy = Files.createTempFile("tideline-load-", ".jsonl");
    copy.toFile().deleteOnExit();
    try {
      try (InputStream in = fromStandardInput ? context.in() : Files.newInputStream(path);
          OutputStream out = Files.newOutputStream(copy)) {
        in.transferTo(out);
      }
      load(copy, output);
    } finally {
      Files.deleteIfExists(copy);
    }
    return ExitCode.OK;
  }

  private void load(Path path, Output output) throws IOException {
    Checked dump = check(path);
    String name = as == null ? dump.store().name() : as;
    try (TidelineClient client = connection.connect()) {
      StoreInfo store = createOrFind(client, dump, name);
      ClusterFloor.require(client, name, "the target");
      long done =
          LoadJob.timelinesDone(store, dump.checksum()).orElseThrow(() -> notOfThisDump(store));
      requireGivenTtl(store);
      dump.source().setRulesOf(client, name);
      if (done > 0) {
        output.note("Resuming after " + ItemCounts.counted(done, "timeline", "timelines") + ".");
      }
      LoadJob job = new LoadJob(client, context, dump.store().options(), store, dump.checksum());
      try (DumpReader reader = DumpReader.open(Files.newInputStream(path))) {
        job.run(reader, done, dump.counts().entries());
      } catch (BadDumpException changed) {
        throw new ToolException(
            ExitCode.DATA,
            shownFile() + " " + changed.getMessage(),
            "The file changed while it was loaded. Drop and purge store "
                + name
                + ", and load again.",
            changed);
      } catch (TidelineException failure) {
        if (failure.field().startsWith("pieces[")) {
          throw refusedContent(name, failure);
        }
        ToolException told = Objects.requireNonNull(ClientErrors.translate(failure));
        throw new ToolException(
            told.exitCode(),
            String.valueOf(told.getMessage()),
            "Store " + name + " is incomplete. The same command resumes the load.",
            failure);
      }
      output.done(
          "Loaded store " + name + ": " + dump.counts() + ".",
          dump.counts().toJson(name).put("expired_entries", job.expiredCount()));
      if (job.expiredCount() > 0) {
        output.warn(
            "The store's TTL has expired "
                + Humans.count(job.expiredCount())
                + " of these entries. A load with --ttl 0s keeps them.");
      }
    }
  }

  /** What a resumed load has written may have expired under the first TTL. */
  private void requireGivenTtl(StoreInfo store) {
    if (ttl != null && ttl.toMillis() != store.options().ttl().orElse(Duration.ZERO).toMillis()) {
      throw new ToolException(
          ExitCode.FAILED,
          "the load of store " + store.name() + " began with another TTL than --ttl gives",
          "Resume it without --ttl, or drop and purge the store and load again.");
    }
  }

  private ToolException refusedContent(String name, TidelineException failure) {
    return new ToolException(
        ExitCode.DATA,
        shownFile() + " has content that the node refuses: " + failure.getMessage(),
        "Store "
            + name
            + " is incomplete. If the node's limit can be raised, do so and repeat the command."
            + " Otherwise correct the file, drop and purge the store, and load again.",
        failure);
  }

  private Checked check(Path path) throws IOException {
    try (DumpReader reader = DumpReader.open(Files.newInputStream(path));
        Progress progress = new Progress(context, "check", "entries")) {
      ItemCounts counts = new ItemCounts();
      for (StoreItem item = reader.next(); item != null; item = reader.next()) {
        counts.add(item);
        progress.update(counts.entries(), -1);
      }
      return new Checked(reader.header().source(), counts, reader.checksum());
    } catch (BadDumpException bad) {
      throw new ToolException(
          ExitCode.DATA,
          shownFile() + " " + bad.getMessage(),
          "Nothing was written. " + bad.nextStep(),
          bad);
    }
  }

  private String shownFile() {
    return file.equals("-") ? "standard input" : file;
  }

  private StoreInfo createOrFind(TidelineClient client, Checked dump, String name) {
    try {
      return client.stores().describe(name).store();
    } catch (TidelineException absent) {
      if (absent.code() != ErrorCode.STORE_NOT_FOUND) {
        throw absent;
      }
    }
    StoreSpec.Builder spec = dump.source().spec(name);
    if (coldAfter != null) {
      spec.coldAfter(coldAfter);
    }
    if (ttl != null) {
      spec.ttl(ttl);
    }
    if (replicas != null) {
      spec.replicas(replicas);
    }
    if (storageType != null) {
      spec.storageType(storageType);
    }
    try {
      return client.stores().create(spec.loading(LoadJob.mark(dump.checksum(), 0)).build()).store();
    } catch (TidelineException refused) {
      String flag =
          switch (refused.field()) {
            case "options.replicas" -> "--replicas";
            case "options.cold_after_ms" -> "--cold-after, such as off";
            case "options.storage_type" -> "--storage-type";
            default -> throw refused;
          };
      throw new ToolException(
          ExitCode.FAILED,
          String.valueOf(refused.getMessage()),
          "Give the store another value with " + flag + ".",
          refused);
    }
  }

  private static ToolException notOfThisDump(StoreInfo store) {
    String loading = store.options().loading();
    return new ToolException(
        ExitCode.FAILED,
        "store "
            + store.name()
            + " exists already"
            + (loading.isEmpty()
                ? ""
                : ", and is being loaded from another source (" + loading + ")"),
        "Choose another name with --as, or drop and purge the store first.");
  }
}
