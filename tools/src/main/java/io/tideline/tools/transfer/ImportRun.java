package io.tideline.tools.transfer;

import io.tideline.client.TidelineClient;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ClientErrors;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Runs an {@link ImportJob} against a cluster: from the checkpoint, or from the first line if the
 * file has become another log.
 */
final class ImportRun {
  private final ToolContext context;
  private final Output output;
  private final TidelineClient client;
  private final ImportOptions options;
  private final int messageBytesMax;
  private final Duration dedupWindow;
  private final ImportFile file;
  private final EntryTimes times;
  private final Optional<MemberRemoval> removal;
  private final Set<String> warned = new HashSet<>();

  /**
   * @param removal present if the conversations are a messenger's
   */
  ImportRun(
      ToolContext context,
      Output output,
      TidelineClient client,
      ImportOptions options,
      int messageBytesMax,
      Duration dedupWindow,
      ImportFile file,
      EntryTimes times,
      Optional<MemberRemoval> removal) {
    this.removal = removal;
    this.file = file;
    this.times = times;
    this.context = context;
    this.output = output;
    this.client = client;
    this.options = options;
    this.messageBytesMax = messageBytesMax;
    this.dedupWindow = dedupWindow;
  }

  ImportSummary run(Checkpoint.Target target) throws IOException, InterruptedException {
    Checkpoint start = start(target);
    try {
      return write(start, false);
    } catch (ImportJob.OtherLog changed) {
      if (!file.canBeReadAgain()) {
        throw cannotRewind();
      }
      if (mayReadOtherDatesNow(start)) {
        throw otherTimes();
      }
      output.note("The file has changed: comparing all its lines with the stores.");
      try {
        return write(start.rewound(), true);
      } catch (ImportJob.OtherLog impossible) {
        throw new AssertionError("every log begins at the start", impossible);
      }
    }
  }

  private Checkpoint start(Checkpoint.Target target) throws IOException {
    Optional<Path> kept = options.checkpoint();
    Optional<Checkpoint> found = kept.isEmpty() ? Optional.empty() : Checkpoint.read(kept.get());
    Checkpoint start = found.orElse(Checkpoint.start(target));
    TimeFormat told = options.times();
    if (!file.isLog()
        && start.isBegun()
        && !told.or(start.times()).equals(start.times().or(told))) {
      throw otherTimes();
    }
    // Lines that were skipped for their times may be readable now.
    boolean knowsMoreOfTimes = !start.times().or(options.times()).equals(start.times());
    if (options.restore() || (knowsMoreOfTimes && !mayReadOtherDatesNow(start))) {
      return new Checkpoint(
          target, 0, "", start.attemptedSinceMillis(), start.lineKeysThrough(), start.times(), 0);
    }
    return start;
  }

  /**
   * If so, and the export's messages differ from the checkpoint's, they are stored with other
   * dates.
   */
  private boolean mayReadOtherDatesNow(Checkpoint start) {
    TimeFormat before = start.times();
    TimeFormat now = options.times();
    return !file.isLog()
        && ((before.order().isEmpty() && now.order().equals(Optional.of(TimeFormat.DateOrder.YMD)))
            || (before.pattern().isEmpty() && now.pattern().isPresent()));
  }

  private ToolException otherTimes() {
    return new ToolException(
        ExitCode.DATA,
        "the import of "
            + options.checkpoint().orElseThrow()
            + " had another --time-zone, --date-order, --time-format or --time-unit, so its messages would be"
            + " written a second time",
        "Repeat the earlier flags, or import into other stores. If this is another export, remove"
            + " the checkpoint.");
  }

  private ToolException cannotRewind() {
    return new ToolException(
        ExitCode.DATA,
        "the input has changed: it does not begin with the lines of "
            + options.checkpoint().orElseThrow(),
        "Give it as a file, or name another --checkpoint: the import then writes what the stores"
            + " lack.");
  }

  private ImportSummary write(Checkpoint start, boolean hasChanged)
      throws IOException, InterruptedException, ImportJob.OtherLog {
    // Keys that were made from the lines hold only in the order of the file.
    boolean keepsOrder = start.lineKeysThrough() > 0;
    try (ImportInput input = file.open(options.times().or(start.times()), times, keepsOrder)) {
      input.survey().warnings(options.target()).stream().filter(warned::add).forEach(output::warn);
      if (start.line() > 0) {
        output.note(
            "Continuing after %s %s, from %s."
                .formatted(
                    input.unit(), Humans.count(start.line()), options.checkpoint().orElseThrow()));
      }
      removal.ifPresent(members -> members.run(file.outline()));
      return write(input, start, hasChanged);
    }
  }

  private ImportSummary write(ImportInput reader, Checkpoint start, boolean hasChanged)
      throws IOException, InterruptedException, ImportJob.OtherLog {
    ClientSink sink = new ClientSink(client, options.retryFor());
    try (Progress progress = new Progress(context, "import", "messages")) {
      ClientSource source =
          new ClientSource(
              client.withDeadline(options.retryFor()),
              store -> progress.interject(() -> relyOnKeys(store, start, hasChanged)));
      GuardedSink guarded =
          new GuardedSink(
              sink, client.withDeadline(options.retryFor()), options.target().conversations());
      AppendSink fitted =
          removal.isPresent()
              ? new MessengerSink(
                  times.areOwn() ? sink : guarded, options, file.outline(), messageBytesMax)
              : sink;
      ImportJob.Destination destination =
          new ImportJob.Destination(source, fitted, messageBytesMax, times, file::note);
      ImportJob job = new ImportJob(context, options, destination, reader, start, progress);
      boolean isOtherLog = false;
      try {
        ImportSummary summary = job.run();
        sink.close();
        return summary;
      } catch (ImportJob.OtherLog other) {
        isOtherLog = true;
        throw other;
      } finally {
        if (!isOtherLog) {
          progress.interject(
              () -> {
                job.badLines().forEach(bad -> context.err().println("skipped " + bad));
                job.warnings().forEach(output::warn);
                guarded.warning().ifPresent(output::warn);
              });
        }
      }
    } catch (ImportFailure failure) {
      ToolException told = ClientErrors.translate(failure);
      throw new ToolException(
          told == null ? ExitCode.FAILED : told.exitCode(),
          String.valueOf(failure.getMessage()),
          "Remove the cause and run the same command again: it continues where it stopped.",
          failure);
    } finally {
      sink.abandon();
    }
  }

  /** An account that may only append goes on, unless keys are known not to protect it. */
  private void relyOnKeys(String store, Checkpoint start, boolean hasChanged) {
    boolean keysAreForgotten =
        start.isUnfinished()
            && context.nowMillis() - start.attemptedSinceMillis() > dedupWindow.toMillis();
    if (keysAreForgotten || hasChanged || options.restore()) {
      throw new ToolException(
          ExitCode.FAILED,
          "this account may not read store " + store + ", so it cannot tell which lines are there",
          "Grant it the permission read on the store, and run the same command again.");
    }
    output.warn(
        "warning: this account may not read store "
            + store
            + ", so only messages imported in the last "
            + Humans.duration(dedupWindow)
            + " are recognised.");
  }
}
