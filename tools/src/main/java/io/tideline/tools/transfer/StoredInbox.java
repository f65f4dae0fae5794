package io.tideline.tools.transfer;

import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.TimelineHead;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.MalformedLineException;
import java.time.Instant;

/**
 * The newest copies in an inbox, as far back as an interrupted import may have left it ahead of the
 * conversations or behind them.
 *
 * <p>Not thread-safe.
 */
final class StoredInbox {
  /**
   * Entries read beyond the horizon. A copy is older than its message if an import stopped between
   * the two, and no more messages with copies are on their way at once.
   */
  private static final int OLDER_ENTRIES = ChatWriter.IN_FLIGHT_MAX / 2;

  private final Fingerprints copies = new Fingerprints();
  private boolean hasOtherEntries;

  /** The copy of a message up to this time may have been removed, or lie before what was read. */
  private long unknownThroughMillis = -1;

  /** Of an inbox that does not exist. */
  StoredInbox() {}

  /**
   * Reads as far as necessary.
   *
   * @param neededFromMillis older entries are not read
   */
  StoredInbox(
      TimelineHead head,
      Iterable<Entry> newestFirst,
      Instant horizon,
      long neededFromMillis,
      EntryTimes times) {
    int older = 0;
    long nextId = head.lastSequenceId();
    long laterMillis =
        head.lastAppendTime().equals(Instant.EPOCH)
            ? Long.MAX_VALUE
            : head.lastAppendTime().toEpochMilli();
    for (Entry entry : newestFirst) {
      if (GivenIds.among(nextId - entry.sequenceId(), head) > 0) {
        markUnknown(laterMillis);
      }
      nextId = entry.sequenceId() - 1;
      laterMillis = entry.appendTime().toEpochMilli();
      if (laterMillis < neededFromMillis
          || (entry.appendTime().isBefore(horizon) && ++older > OLDER_ENTRIES)) {
        markUnknown(laterMillis);
        return;
      }
      if (entry.recalled() || entry.revision() > 0) {
        markUnknown(laterMillis);
      }
      if (entry.kind() == EntryKind.MESSAGE && !entry.recalled()) {
        add(entry, times);
      }
    }
    if (GivenIds.among(nextId, head) > 0) {
      markUnknown(laterMillis);
    }
  }

  private void markUnknown(long throughMillis) {
    unknownThroughMillis = Math.max(unknownThroughMillis, throughMillis);
  }

  private void add(Entry entry, EntryTimes times) {
    hasOtherEntries |= times.isDated() && entry.message().get(ChatFormat.TIME_MILLIS) == null;
    String conversation = entry.message().getString(ChatFormat.CONVERSATION).orElse("");
    try {
      copies.add(
          MessageIdentity.of(
                  ChatMapping.toChat(conversation, entry.message(), times.standIn(entry)))
              .fingerprint());
    } catch (MalformedLineException notACopy) {
      hasOtherEntries = true;
    }
  }

  /** Pairs a message of the log with its copy, as {@link Fingerprints#take}. */
  boolean takeCopy(long fingerprint, int reserved) {
    return copies.take(fingerprint, reserved);
  }

  /** Whether a message of this time that has no copy here never had one. */
  boolean isWholeAt(long timeMillis) {
    return timeMillis > unknownThroughMillis;
  }

  /** Whether an application writes here in its own form, in which it may have any message. */
  boolean hasOtherEntries() {
    return hasOtherEntries;
  }
}
