package io.tideline.tools.transfer;

import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.LogRecord;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One import, from the first line to the last.
 *
 * <p>The log is always read from its beginning. Lines before the checkpoint are only looked at,
 * which shows that it is the same log. The others go through the {@link ImportPlan} to the {@link
 * ChatWriter}, as many at once as the reader has buffered. Before the first write, the checkpoint
 * says on disk that writes are unfinished.
 *
 * <p>Not thread-safe: one thread runs it once.
 */
final class ImportJob {
  private static final long CHECKPOINT_NANOS = 2_000_000_000L;
  private static final int BATCH_LINES_MAX = 1_000;
  private static final int BATCH_BYTES_MAX = 1 << 20;

  static final String NAME_THE_FORMAT = "If it is another program's export, name its --format.";

  private final ToolContext context;
  private final ImportOptions options;
  private final Destination destination;
  private final ImportInput reader;
  private final Checkpoint resumed;
  private final Progress progress;
  private final TimeFormat times;
  private final LineKeys keys = new LineKeys();
  private final SizeLimit sizeLimit;
  private final ImportPlan plan;
  private final ChatWriter writer;
  private final List<ImportPlan.Line> batch = new ArrayList<>();
  private final BadRecords bad;

  /** The conversations whose last message is in the batch. */
  private final List<String> ending = new ArrayList<>();

  private long batchBytes;
  private Checkpoint saved;
  private long savedNanos;

  /** The last line that needs no second look once all writes are acknowledged. */
  private ChatWriter.Position end;

  /**
   * The stores, as far as a job needs to know them.
   *
   * @param source reads them
   * @param sink writes to them
   * @param messageBytesMax what the node allows a message, 0 if that is not known
   * @param times which time their entries get
   * @param observer told of every message, also of those before the checkpoint
   */
  record Destination(
      TimelineSource source,
      AppendSink sink,
      int messageBytesMax,
      EntryTimes times,
      Consumer<ChatMessage> observer) {}

  /** The log does not begin with the lines of the checkpoint. Nothing was written. */
  static final class OtherLog extends Exception {
    private static final long serialVersionUID = 1L;
  }

  /**
   * @param resumed where to go on; {@link Checkpoint#start} for the beginning
   */
  ImportJob(
      ToolContext context,
      ImportOptions options,
      Destination destination,
      ImportInput reader,
      Checkpoint resumed,
      Progress progress) {
    this.context = context;
    this.options = options;
    this.destination = destination;
    this.reader = reader;
    this.resumed = resumed;
    this.saved = resumed;
    this.progress = progress;
    this.bad = reader.survey().bad();
    this.times = options.times().or(resumed.times());
    this.sizeLimit = new SizeLimit(destination.messageBytesMax(), destination.times().isDated());
    this.plan =
        new ImportPlan(
            destination.source(), options.target(), options.restore(), destination.times());
    this.end = new ChatWriter.Position(resumed.line(), "", resumed.chain());
    this.writer =
        new ChatWriter(
            destination.sink(),
            options.target(),
            destination.times(),
            end,
            context.nanoClock(),
            ChatWriter.IN_FLIGHT_MAX,
            options.retryFor(),
            this::report);
  }

  /**
   * Runs it.
   *
   * @throws ToolException if a line is malformed, or the file is cut off
   * @throws ImportFailure if a write failed for good; the checkpoint then says what is done
   */
  ImportSummary run() throws IOException, InterruptedException, OtherLog {
    long startNanos = context.nanoClock().getAsLong();
    long skipsLeft = options.skipBad() - bad.count();
    passOverWhatIsDone();
    try {
      writeRest(skipsLeft);
      writer.drain();
    } catch (RuntimeException | IOException failure) {
      finishAfter(failure);
      throw failure;
    }
    save(end, 0, end.line());
    ImportPlan.Findings findings = plan.findings();
    SortedMap<String, Long> leftOut = reader.survey().leftOut();
    if (findings.changed() > 0) {
      leftOut.put("changes to stored messages", findings.changed());
    }
    return new ImportSummary(
        reader.count(),
        reader.unit(),
        resumed.line(),
        findings,
        writer.counts(),
        new LeftOut(
            leftOut,
            reader.survey().unstored(),
            reader.survey().unread(),
            bad.count(),
            findings.expired(),
            findings.removed().count()),
        destination.times().areOwn(),
        Duration.ofNanos(context.nanoClock().getAsLong() - startNanos),
        writer.latencyMicros());
  }

  /** The first lines that were skipped, each with the reason; also after a run that failed. */
  List<String> badLines() {
    return bad.shown();
  }

  /** Also after a run that failed, for the next one passes over these lines. */
  List<String> warnings() {
    return plan.findings().warnings();
  }

  private void passOverWhatIsDone() throws IOException, OtherLog {
    while (reader.count() < resumed.line()) {
      LogRecord record = reader.next();
      if (record == null) {
        break;
      }
      var _ = keys.next(record.bytes());
      if (!record.isBlank()) {
        passOver(record);
      }
      report();
    }
    if (!keys.chain().equals(resumed.chain())) {
      throw new OtherLog();
    }
  }

  private void passOver(LogRecord record) {
    try {
      ChatMessage message = reader.parse(record);
      observe(message);
      sizeLimit.check(record, message);
      plan.passOver(
          new ImportPlan.Line(end, message, Optional.empty()),
          record.number() <= resumed.endLine());
    } catch (MalformedLineException skippedBefore) {
      noteBad(record, skippedBefore);
    }
    forgetEnded();
  }

  private void observe(ChatMessage message) {
    destination.observer().accept(message);
    if (reader.survey().countDown(message.conversation())) {
      ending.add(message.conversation());
    }
  }

  private void forgetEnded() {
    ending.forEach(plan::forget);
    ending.clear();
  }

  private void writeRest(long skipsMax) throws IOException, InterruptedException {
    long skipsLeft = skipsMax;
    for (LogRecord record = next(); record != null; record = next()) {
      String lineKey = keys.next(record.bytes());
      ChatWriter.Position position =
          new ChatWriter.Position(record.number(), record.place(), keys.chain());
      boolean isMessage = false;
      try {
        if (!record.isBlank()) {
          add(record, position, lineKey);
          isMessage = true;
        }
      } catch (MalformedLineException malformed) {
        if (skipsLeft-- == 0) {
          writeBatch();
          throw stopAt(record, malformed);
        }
        noteBad(record, malformed);
      }
      // The checkpoint stays before a half-written line: the next run may find it whole.
      if (isMessage || !record.isOpen()) {
        end = position;
      }
    }
    writeBatch();
  }

  /** Writes what it has before it waits for more, and before a broken file ends the run. */
  private @Nullable LogRecord next() throws IOException, InterruptedException {
    if (!reader.hasBuffered() || batch.size() >= BATCH_LINES_MAX || batchBytes >= BATCH_BYTES_MAX) {
      writeBatch();
    }
    try {
      return reader.next();
    } catch (ToolException broken) {
      writeBatch();
      throw broken;
    }
  }

  private void add(LogRecord record, ChatWriter.Position position, String lineKey)
      throws MalformedLineException {
    ChatMessage message = reader.parse(record);
    observe(message);
    sizeLimit.check(record, message);
    Optional<String> sentKey =
        record.number() <= resumed.lineKeysThrough() ? Optional.of(lineKey) : Optional.empty();
    batch.add(new ImportPlan.Line(position, message, sentKey));
    batchBytes += record.bytes().length;
  }

  private void writeBatch() throws IOException, InterruptedException {
    if (batch.isEmpty()) {
      return;
    }
    List<ChatWriter.Submission> submissions = plan.plan(batch);
    forgetEnded();
    batch.clear();
    batchBytes = 0;
    if (!saved.isUnfinished()) {
      save(writer.acknowledged(), context.nowMillis(), resumed.endLine());
    } else if (context.nanoClock().getAsLong() - savedNanos >= CHECKPOINT_NANOS) {
      save(writer.acknowledged(), saved.attemptedSinceMillis(), resumed.endLine());
    }
    for (ChatWriter.Submission submission : submissions) {
      writer.submit(submission);
    }
    report();
  }

  private void report() {
    progress.update(
        writer.counts().messages() + plan.findings().presentMessages(), reader.fraction());
  }

  private void noteBad(LogRecord record, MalformedLineException malformed) {
    bad.add(
        record.place(),
        malformed.reason() + (record.isOpen() ? " (unfinished: the next run reads it again)" : ""));
  }

  private ToolException stopAt(LogRecord record, MalformedLineException malformed) {
    return new ToolException(
        ExitCode.DATA,
        record.place() + ": " + malformed.reason(),
        "Correct it, or skip up to N malformed lines with --skip-bad N. "
            + (plan.findings().conversations() == 0
                ? NAME_THE_FORMAT
                : "The messages before it are written; the next run continues there."),
        malformed);
  }

  private void save(ChatWriter.Position position, long attemptedSinceMillis, long endLine)
      throws IOException {
    savedNanos = context.nanoClock().getAsLong();
    Checkpoint next =
        new Checkpoint(
            resumed.target(),
            position.line(),
            position.chain(),
            attemptedSinceMillis,
            attemptedSinceMillis == 0 ? 0 : resumed.lineKeysThrough(),
            times,
            endLine);
    Optional<Path> file = options.checkpoint();
    if (file.isPresent() && !next.equals(saved)) {
      next.write(file.get());
    }
    saved = next;
  }

  /** Waits for what is sent and keeps what is done; a second failure must not hide the first. */
  private void finishAfter(Exception failure) throws InterruptedException {
    long attemptedSinceMillis = saved.attemptedSinceMillis();
    try {
      writer.drain();
      attemptedSinceMillis = resumed.attemptedSinceMillis();
    } catch (RuntimeException second) {
      if (!second.equals(failure)) { // A writer that has failed says the same each time.
        failure.addSuppressed(second);
      }
    }
    try {
      save(writer.acknowledged(), attemptedSinceMillis, resumed.endLine());
    } catch (IOException second) {
      failure.addSuppressed(second);
    }
  }
}
