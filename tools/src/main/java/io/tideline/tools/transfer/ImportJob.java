package io.tideline.tools.transfer;

import io.tideline.client.Message;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.LineReader;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * One import, from the first line to the last.
 *
 * <p>The file is always read from its beginning: lines that a checkpoint knows to be acknowledged
 * are only looked at, which rebuilds who takes part in which conversation and the chain of keys.
 * Everything after them is sent, in order; what an earlier run has sent already is recognised by
 * its keys.
 *
 * <p>Before a line is sent that no run has sent before, the checkpoint says so on disk ({@code
 * attemptedThrough}), in blocks, so that a later run knows which keys are old. A run that ends
 * orderly takes back what it has announced and not sent. What a killed run has announced beyond the
 * end of the file is taken back by the run that reaches the end, unless its input may be only a
 * part of what the killed one read.
 *
 * <p>Not thread-safe: one thread runs it once.
 */
final class ImportJob {
  /** Lines announced at once: a sync of the checkpoint and a short drain every so many lines. */
  private static final long ANNOUNCED_LINES = 50_000;

  private static final long CHECKPOINT_NANOS = 2_000_000_000L;

  /** Malformed lines shown; more are only counted. */
  private static final int BAD_LINES_SHOWN = 20;

  private final ToolContext context;
  private final ImportOptions options;
  private final int messageBytesMax;
  private final LineReader reader;
  private final AppendSink sink;
  private final Checkpoint resumed;
  private final Progress progress;
  private final long fileBytes;

  /** {@link Checkpoint#inputBytes} from this run on. */
  private final long inputBytes;

  private final LineKeys keys = new LineKeys();
  private final Participants participants;
  private final Set<String> described = new HashSet<>();
  private final List<String> badLines = new ArrayList<>();
  private long badLineCount;
  private Checkpoint saved;
  private long savedNanos;

  /** The last line that this run, or one before it, may have sent. */
  private long sentThrough;

  /**
   * @param messageBytesMax what the node allows a message, 0 if that is not known
   * @param resumed where to go on; {@link Checkpoint#start} for the beginning
   */
  ImportJob(
      ToolContext context,
      ImportOptions options,
      int messageBytesMax,
      LineReader reader,
      AppendSink sink,
      Checkpoint resumed,
      Progress progress)
      throws IOException {
    this.context = context;
    this.options = options;
    this.messageBytesMax = messageBytesMax;
    this.reader = reader;
    this.sink = sink;
    this.resumed = resumed;
    this.saved = resumed;
    this.sentThrough = resumed.attemptedThrough();
    this.progress = progress;
    this.participants = new Participants(options.inboxCap());
    this.fileBytes = options.file().isPresent() ? Files.size(options.file().get()) : -1;
    // A named pipe has the size 0.
    long own = fileBytes > 0 ? fileBytes : Checkpoint.SIZE_UNKNOWN;
    this.inputBytes =
        resumed.attemptedThrough() > resumed.line() ? Math.max(own, resumed.inputBytes()) : own;
  }

  /**
   * Runs it.
   *
   * @throws ToolException if a line is malformed, or the file is not the one of the checkpoint
   * @throws ImportFailure if a write failed for good; the checkpoint then says what is done
   */
  ImportSummary run() throws IOException, InterruptedException {
    long startNanos = context.nanoClock().getAsLong();
    ChatWriter.Position end =
        new ChatWriter.Position(resumed.line(), resumed.offset(), resumed.chain());
    ChatWriter[] self = new ChatWriter[1];
    ChatWriter writer =
        new ChatWriter(
            sink,
            options.target(),
            end,
            context.nanoClock(),
            ChatWriter.IN_FLIGHT_MAX,
            options.retryFor(),
            () -> report(self[0]));
    self[0] = writer;
    try {
      for (byte[] line = reader.next(); line != null; line = reader.next()) {
        long badBefore = badLineCount;
        accept(line, writer);
        // The checkpoint stays before such a line: the next run may find it whole.
        boolean isHalfWritten = badLineCount > badBefore && reader.lineIsOpen();
        if (reader.lineNumber() > resumed.line() && !isHalfWritten) {
          end = position();
        }
        report(writer);
        saveNowAndThen(writer);
      }
      checkResumed();
      writer.drain();
    } catch (RuntimeException | IOException failure) {
      finishAfter(failure, writer);
      throw failure;
    }
    boolean hasReadAllThatWasSent = fileBytes >= inputBytes;
    save(
        end,
        hasReadAllThatWasSent ? Math.min(sentThrough, end.line()) : sentThrough,
        saved.attemptedSinceMillis());
    long elapsed = context.nanoClock().getAsLong() - startNanos;
    return new ImportSummary(
        reader.lineNumber(),
        resumed.line(),
        described.size(),
        writer.counts(),
        badLineCount,
        Duration.ofNanos(elapsed),
        writer.latencyMicros());
  }

  /** The first lines that were skipped, each with the reason; also after a run that failed. */
  List<String> badLines() {
    return List.copyOf(badLines);
  }

  private ChatWriter.Position position() {
    return new ChatWriter.Position(reader.lineNumber(), reader.offset(), keys.chain());
  }

  private void report(ChatWriter writer) {
    double fraction = fileBytes <= 0 ? -1 : (double) reader.sourceBytes() / fileBytes;
    progress.update(writer.counts().messages(), Math.min(1, fraction));
  }

  private void accept(byte[] line, ChatWriter writer) throws IOException, InterruptedException {
    String key = keys.next(line);
    long number = reader.lineNumber();
    if (number == resumed.line()) {
      checkSameFile();
    }
    ChatMessage message;
    List<String> recipients;
    try {
      message = ChatFormat.parse(line);
      // First: a resumed import knows who takes part, but not what the limit was at that time.
      recipients = participants.speak(message.conversation(), message.sender());
      if (number > resumed.line()) {
        checkSize(message);
      }
    } catch (MalformedLineException malformed) {
      skip(number, malformed);
      return;
    }
    if (number <= resumed.line()) {
      if (!described.contains(message.conversation())
          && fits(message, options.target(), messageBytesMax)) {
        described.add(message.conversation());
      }
      return;
    }
    boolean first = described.add(message.conversation());
    announce(number, writer);
    sentThrough = Math.max(sentThrough, number);
    writer.submit(
        new ChatWriter.Submission(
            position(), message, key, recipients, firstAttempt(number), first));
  }

  private void skip(long number, MalformedLineException malformed) {
    badLineCount++;
    String described = "line " + number + ": " + malformed.reason();
    if (badLineCount > options.skipBad()) {
      throw new ToolException(
          ExitCode.DATA,
          described,
          "Correct the line, unless an earlier run has skipped it; or skip up to N malformed lines with --skip-bad N. The lines before it"
              + " are written; the next run continues there.",
          malformed);
    }
    if (badLines.size() < BAD_LINES_SHOWN) {
      badLines.add(
          reader.lineIsOpen()
              ? described + " (unfinished: the next run reads it again)"
              : described);
    }
  }

  /**
   * Refuses a line that the node would refuse, before any behind it is sent: once it is corrected,
   * all lines from there on have other keys.
   */
  private void checkSize(ChatMessage chat) throws MalformedLineException {
    if (!fits(chat, options.target(), messageBytesMax)) {
      throw new MalformedLineException(
          "its message takes "
              + bytes(chat, options.target())
              + " bytes, more than the "
              + messageBytesMax
              + " of the node's limits.message_bytes_max");
    }
  }

  /** Whether a node with this limit, 0 if it is not known, takes every message made of a line. */
  static boolean fits(ChatMessage chat, ChatTarget target, int messageBytesMax) {
    return messageBytesMax == 0 || bytes(chat, target) <= messageBytesMax;
  }

  /** Of the largest message it makes. */
  private static int bytes(ChatMessage chat, ChatTarget target) {
    Message largest =
        target.inboxes().isPresent()
            ? ChatMapping.forInbox(chat)
            : ChatMapping.forConversation(chat);
    return largest.encodedBytes();
  }

  private void checkSameFile() {
    if (!keys.chain().equals(resumed.chain())) {
      throw changed("its first " + resumed.line() + " lines differ from the checkpoint");
    }
  }

  private void checkResumed() {
    if (reader.lineNumber() < resumed.line()) {
      throw changed(
          "it has " + reader.lineNumber() + " lines, the checkpoint has " + resumed.line());
    }
  }

  private ToolException changed(String how) {
    return new ToolException(
        ExitCode.DATA,
        "the input has changed: " + how,
        "Give the original file, with the lines that were skipped. Another --checkpoint begins another import, which may write every line again.");
  }

  /** Lines that an earlier run may have sent carry the time at which it may have. */
  private Optional<Instant> firstAttempt(long number) {
    return number <= resumed.attemptedThrough()
        ? Optional.of(Instant.ofEpochMilli(resumed.attemptedSinceMillis()))
        : Optional.empty();
  }

  /**
   * Notes on disk that lines from {@code number} on are about to be sent. Everything before is
   * drained first, so that one time holds for all lines between the checkpoint's two line numbers.
   */
  private void announce(long number, ChatWriter writer) throws IOException, InterruptedException {
    if (number > saved.attemptedThrough()) {
      writer.drain();
      save(writer.acknowledged(), number + ANNOUNCED_LINES - 1, context.nowMillis());
    } else if (inputBytes > saved.inputBytes()) {
      save(writer.acknowledged(), saved.attemptedThrough(), saved.attemptedSinceMillis());
    }
  }

  private void saveNowAndThen(ChatWriter writer) throws IOException {
    if (context.nanoClock().getAsLong() - savedNanos >= CHECKPOINT_NANOS) {
      save(writer.acknowledged(), saved.attemptedThrough(), saved.attemptedSinceMillis());
    }
  }

  private void save(ChatWriter.Position position, long attemptedThrough, long attemptedSinceMillis)
      throws IOException {
    savedNanos = context.nanoClock().getAsLong();
    Checkpoint next =
        new Checkpoint(
            resumed.target(),
            position.line(),
            position.offset(),
            position.chain(),
            attemptedThrough,
            attemptedSinceMillis,
            inputBytes);
    Optional<Path> file = options.checkpoint();
    if (file.isPresent() && !next.equals(saved)) {
      next.write(file.get());
    }
    saved = next;
  }

  /** Waits for what is sent and keeps what is done; a second failure must not hide the first. */
  private void finishAfter(Exception failure, ChatWriter writer) throws InterruptedException {
    try {
      writer.drain();
    } catch (RuntimeException second) {
      if (!second.equals(failure)) { // A writer that has failed says the same each time.
        failure.addSuppressed(second);
      }
    }
    try {
      save(writer.acknowledged(), sentThrough, saved.attemptedSinceMillis());
    } catch (IOException second) {
      failure.addSuppressed(second);
    }
  }
}
