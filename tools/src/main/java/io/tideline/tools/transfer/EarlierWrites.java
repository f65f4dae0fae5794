package io.tideline.tools.transfer;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendResult;
import io.tideline.client.Message;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.LineReader;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Tells by reading which writes of an earlier run are there, when the node has forgotten their
 * keys. Answers for those, and passes on the others as new ones.
 *
 * <p>Each timeline holds a prefix of what is due to it; {@link TimelineEnd} tells how long it is.
 * Where that cannot be told, nothing is written at all: a guess would leave lines out, or write
 * them twice.
 *
 * <p>Not thread-safe: one thread appends.
 */
final class EarlierWrites implements AppendSink {
  /** Between this machine, which knows when it began to send, and the node that stamped entries. */
  private static final Duration CLOCKS_DIFFER_MAX = Duration.ofDays(1);

  private final AppendSink sink;

  /** Those that were not asked for yet. */
  private final Map<TimelineKey, Written> written = new HashMap<>();

  /**
   * @param count how many there are
   * @param lastId of the newest
   */
  private record Written(int count, long lastId) {}

  /**
   * Reads the timelines.
   *
   * @param sink gets what is not there
   * @param due what the earlier run may have written, by timeline and in order
   * @param since when it began to
   * @throws ToolException if a timeline does not tell which of its lines are there
   */
  EarlierWrites(
      TidelineClient client,
      AppendSink sink,
      Map<TimelineKey, TimelineEnd.Lines> due,
      Instant since) {
    this.sink = sink;
    Instant from = since.minus(CLOCKS_DIFFER_MAX);
    due.forEach(
        (timeline, lines) -> {
          TimelineEnd end =
              new TimelineEnd(
                  lines,
                  from,
                  client.head(timeline),
                  client.scan(ScanSpec.builder(timeline).backward().build()));
          int count = end.count().orElseThrow(() -> unclear(timeline, lines.due().size()));
          if (count > 0) {
            written.put(timeline, new Written(count, end.lastFoundId()));
          }
        });
  }

  private static ToolException unclear(TimelineKey timeline, int due) {
    return new ToolException(
        ExitCode.DATA,
        "unknown which of "
            + due
            + " lines are in timeline "
            + timeline
            + ": its newest entries were changed or deleted, or are equal",
        "Nothing was written now. Import the log into new stores, named with --conversations and"
            + " --inbox.");
  }

  @Override
  public CompletableFuture<AppendResult> append(AppendItem item) {
    Written there = written.remove(item.timeline());
    if (there == null) {
      // Without the time of the first attempt, by which the node would refuse it.
      return sink.append(
          AppendItem.of(item.timeline(), item.message())
              .withMessageKey(item.messageKey().orElseThrow()));
    }
    if (there.count > 1) {
      written.put(item.timeline(), new Written(there.count - 1, there.lastId));
    }
    // Its own id, unless others wrote in between: then a later one, and still in order.
    long id = there.lastId - there.count + 1;
    return CompletableFuture.completedFuture(
        new AppendResult(id, id - 1, true, Instant.EPOCH, null));
  }

  @Override
  public CompletableFuture<Void> putMeta(TimelineKey timeline, Message fields) {
    return sink.putMeta(timeline, fields);
  }

  /** Collects what is due of the lines that an earlier run may have sent, and writes nothing. */
  static final class Due implements AppendSink {
    private final Map<TimelineKey, TimelineEnd.Lines> lines = new LinkedHashMap<>();

    /** Ends the job at the first line that no run has sent. */
    private static final class EndReached extends RuntimeException {
      private static final long serialVersionUID = 1L;
    }

    /** Runs a job that was given this as its sink. */
    void collect(ImportJob job) throws IOException, InterruptedException {
      try {
        job.run();
      } catch (ImportFailure ended) {
        if (!(ended.getCause() instanceof EndReached)) {
          throw ended;
        }
      }
    }

    /**
     * Adds what stands before it in the same timelines.
     *
     * @param reader at the beginning of the log
     * @param through the last line that is known to be written
     * @param messageBytesMax of the node: the earlier run was told to skip larger messages
     */
    void collectKnown(LineReader reader, long through, ImportOptions options, int messageBytesMax)
        throws IOException {
      Participants participants = new Participants(options.inboxCap());
      for (byte[] line = reader.next();
          line != null && reader.lineNumber() <= through;
          line = reader.next()) {
        Optional<ChatMessage> parsed = parse(line);
        if (parsed.isEmpty()) {
          continue;
        }
        ChatMessage chat = parsed.get();
        List<String> recipients = participants.speak(chat.conversation(), chat.sender());
        if (!ImportJob.fits(chat, options.target(), messageBytesMax)) {
          continue;
        }
        addKnown(
            options.target().conversation(chat.conversation()), chat, ChatMapping::forConversation);
        for (String recipient : recipients) {
          addKnown(options.target().inbox(recipient), chat, ChatMapping::forInbox);
        }
      }
    }

    /** Empty for a malformed line: the earlier run was told to skip it. */
    private static Optional<ChatMessage> parse(byte[] line) {
      try {
        return Optional.of(ChatFormat.parse(line));
      } catch (MalformedLineException skipped) {
        return Optional.empty();
      }
    }

    private void addKnown(
        TimelineKey timeline, ChatMessage chat, Function<ChatMessage, Message> mapping) {
      TimelineEnd.Lines concerned = lines.get(timeline);
      if (concerned != null) {
        concerned.addKnown(mapping.apply(chat));
      }
    }

    /** By timeline. */
    Map<TimelineKey, TimelineEnd.Lines> lines() {
      return lines;
    }

    @Override
    public CompletableFuture<AppendResult> append(AppendItem item) {
      if (item.firstAttemptTime().isEmpty()) {
        return CompletableFuture.failedFuture(new EndReached());
      }
      List<Message> due =
          lines.computeIfAbsent(item.timeline(), first -> new TimelineEnd.Lines()).due();
      due.add(item.message());
      return CompletableFuture.completedFuture(
          new AppendResult(due.size(), due.size() - 1L, false, Instant.EPOCH, null));
    }

    @Override
    public CompletableFuture<Void> putMeta(TimelineKey timeline, Message fields) {
      return CompletableFuture.completedFuture(null);
    }
  }
}
