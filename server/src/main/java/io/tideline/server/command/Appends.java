package io.tideline.server.command;

import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.command.format.DedupRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.FanOutResult;
import io.tideline.server.receipt.Outcome;
import io.tideline.server.receipt.Receipts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The commands that add entries at the end of timelines, once for each message key.
 *
 * <p>A key's first result is in a {@link DedupRecord} or in {@link Receipts}. Which of the two
 * depends on what else its log entry had, so a look-up asks both.
 */
final class Appends {

  private static final byte[] NO_KEY = {};

  /** Appends whose memory is fetched together: enough to keep the processor's reads busy. */
  private static final int PREFETCH_APPENDS = 32;

  /** For fewer, the hint costs more than it saves. */
  private static final int PREFETCH_APPENDS_MIN = 4;

  private Appends() {}

  /**
   * Called before each command. Now and then it tells the engine what the next appends will read.
   */
  static void prefetch(ApplyContext context, List<Command> commands, int index) {
    List<Command> next = nextToPrefetch(commands, index);
    if (next.isEmpty()) {
      return;
    }
    List<byte[]> timelines = new ArrayList<>(next.size());
    List<byte[]> dedupKeys = new ArrayList<>(next.size());
    for (Command command : next) {
      if (command instanceof Command.Append append) {
        timelines.add(append.timeline());
        if (append.hasMessageKey()) {
          dedupKeys.add(DedupRecord.key(append.timeline(), append.messageKey()));
        }
      }
    }
    context.view.prefetchHeads(timelines);
    context.view.prefetchRecords(RecordTables.DEDUP, dedupKeys);
  }

  /** The same before each timeline of a fan-out. */
  private static void prefetch(ApplyContext context, Command.FanOut fanOut, int index) {
    List<byte[]> timelines = nextToPrefetch(fanOut.timelines(), index);
    if (timelines.isEmpty()) {
      return;
    }
    List<byte[]> dedupKeys = new ArrayList<>(timelines.size());
    for (byte[] timeline : timelines) {
      dedupKeys.add(DedupRecord.key(timeline, fanOut.messageKey()));
    }
    context.view.prefetchHeads(timelines);
    context.view.prefetchRecords(RecordTables.DEDUP, dedupKeys);
  }

  private static <T> List<T> nextToPrefetch(List<T> all, int index) {
    int count = Math.min(PREFETCH_APPENDS, all.size() - index);
    boolean isDue = index % PREFETCH_APPENDS == 0 && count >= PREFETCH_APPENDS_MIN;
    return isDue ? all.subList(index, index + count) : List.of();
  }

  static AppendResult append(ApplyContext context, Command.Append append) throws IOException {
    if (!append.hasMessageKey()) {
      return append(context, append, null, 0);
    }
    long fingerprint = DedupRecord.fingerprint(append.kind(), append.value());
    return append(context, append, context.receipts.key(append.messageKey(), 1), fingerprint);
  }

  static FanOutResult fanOut(ApplyContext context, Command.FanOut fanOut) throws IOException {
    long fingerprint = DedupRecord.fingerprint(fanOut.kind(), fanOut.value());
    Receipts.Key key = context.receipts.key(fanOut.messageKey(), fanOut.timelines().size());
    List<AppendResult> results = new ArrayList<>(fanOut.timelines().size());
    for (byte[] timeline : fanOut.timelines()) {
      prefetch(context, fanOut, results.size());
      Command.Append append =
          new Command.Append(
              timeline,
              fanOut.messageKey(),
              OptionalLong.empty(),
              fanOut.firstAttemptTimeMillis(),
              fanOut.kind(),
              fanOut.value(),
              fanOut.appendTimeMillis());
      results.add(append(context, append, key, fingerprint));
    }
    return new FanOutResult(results);
  }

  /** Reads what {@link #writeReceipts} needs of a part, which alone is too small for a receipt. */
  static void fetchSecret(ApplyContext context, CommandPart part, long stamp) throws IOException {
    byte[] messageKey =
        switch (part.command()) {
          case Command.Append append -> append.messageKey();
          case Command.FanOut fanOut -> fanOut.messageKey();
          default -> NO_KEY;
        };
    if (messageKey.length > 0) {
      long idleMillis = stamp - context.timeline(part.timeline()).before.lastMillis();
      context.receipts.fetchSecret(
          part.timeline(), messageKey, part.command() instanceof Command.FanOut, idleMillis);
    }
  }

  /** After the last command of a log entry. */
  static void writeReceipts(ApplyContext context) throws IOException {
    context.receipts.write(
        context.out, (dedupKey, outcome) -> context.putDedup(dedupKey, recordOf(outcome)));
  }

  /**
   * @param key null without a message key
   * @param fingerprint of the content; 0 without a message key
   */
  private static AppendResult append(
      ApplyContext context, Command.Append append, Receipts.@Nullable Key key, long fingerprint)
      throws IOException {
    if (context.state().options().sequenceMode() == SequenceMode.SEQUENCE_MODE_MANUAL) {
      return new AppendResult.IdRequired();
    }
    byte[] dedupKey =
        key == null ? NO_KEY : DedupRecord.key(append.timeline(), append.messageKey());
    DedupRecord first = key == null ? null : context.dedup(dedupKey);
    if (first != null) {
      return repeated(context, first, fingerprint);
    }
    ApplyContext.Timeline timeline = context.timeline(append.timeline());
    long dedupSince = 0;
    if (key != null) {
      Outcome outcome = key.find(append.timeline(), dedupKey, context.hasAppended(timeline));
      if (outcome != null) {
        return repeated(context, recordOf(outcome), fingerprint);
      }
      dedupSince = context.state().dedupSinceMillis(context.now);
      long firstAttempt = append.firstAttemptTimeMillis();
      if (firstAttempt > 0 && firstAttempt < dedupSince) {
        return new AppendResult.DedupWindowExpired(firstAttempt, dedupSince);
      }
    }
    AppendResult refusal = context.conversations().refusal(append);
    if (refusal != null) {
      return refusal;
    }
    long last = timeline.head().lastSequenceId();
    OptionalLong expectedLast = append.expectedLastSequenceId();
    if (expectedLast.isPresent() && expectedLast.getAsLong() != last) {
      return new AppendResult.ConditionFailed(expectedLast.getAsLong(), last);
    }
    long appendMillis =
        append.appendTimeMillis() == Command.Append.PRESENT
            ? context.appendMillis(timeline)
            : context.appendMillis(timeline, append.appendTimeMillis());
    long expiredBefore = context.view.state().expireBeforeMillis();
    if (appendMillis < expiredBefore
        && appendMillis >= context.state().expireBeforeMillis(context.now)) {
      return new AppendResult.TimeExpired(appendMillis, expiredBefore);
    }
    long idleMillis = timeline.head().exists() ? context.stamp - timeline.head().lastMillis() : 0;
    long sequenceId =
        context.append(
            timeline,
            appendMillis,
            append.kind(),
            context.conversations().timed(append.timeline(), append.value()));
    if (key != null) {
      // Still known when exactly the window has passed, however old the entry's own time is.
      long expiresAt =
          context.appendMillis(timeline) + context.state().options().store().getDedupWindowMs() + 1;
      Outcome outcome = new Outcome(sequenceId, last, appendMillis, expiresAt, fingerprint);
      if (!context.isActive(ClusterVersion.V0_3)
          || !key.add(append.timeline(), dedupKey, outcome, idleMillis)) {
        context.putDedup(dedupKey, recordOf(outcome));
      }
    }
    return new AppendResult.Appended(sequenceId, last, appendMillis, false, dedupSince);
  }

  /** What an append answers whose message key is remembered. */
  private static AppendResult repeated(ApplyContext context, DedupRecord first, long fingerprint) {
    return first.fingerprint() == fingerprint
        ? new AppendResult.Appended(
            first.sequenceId(),
            first.previousSequenceId(),
            first.appendTimeMillis(),
            true,
            context.state().dedupSinceMillis(context.now))
        : new AppendResult.MessageKeyReused(first.sequenceId(), first.appendTimeMillis());
  }

  private static DedupRecord recordOf(Outcome outcome) {
    return new DedupRecord(
        outcome.sequenceId(),
        outcome.previousSequenceId(),
        outcome.appendTimeMillis(),
        outcome.expiresAtMillis(),
        outcome.fingerprint());
  }
}
