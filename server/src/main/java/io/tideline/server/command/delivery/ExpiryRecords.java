package io.tideline.server.command.delivery;

import com.google.common.primitives.Longs;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.messenger.Sight;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * When the messages of a conversation end, by its TTL or by their own.
 *
 * <p>Invariant: nothing of a conversation ends before its {@link #next} time. So one look-up tells
 * a read that it has nothing to leave out.
 */
public final class ExpiryRecords {
  public static final long NEVER = Long.MAX_VALUE;

  /** An empty record in {@link RecordTables#PARTITION}, from the first next time on. */
  private static final byte[] USED_KEY = {0x31};

  /** The end of a message with a TTL of its own. */
  public record End(long timeMillis, long sequenceId) {}

  private ExpiryRecords() {}

  /** False if no conversation of the partition has ever had a {@link #next} time. */
  public static boolean areUsed(ReadView view) throws IOException {
    return view.record(RecordTables.PARTITION, USED_KEY).isPresent();
  }

  /** Whether a batch makes {@link #areUsed} true. */
  static boolean beginIn(WriteBatch out) {
    for (int i = 0; i < out.size(); i++) {
      if (out.type(i) == WriteBatch.Type.PUT_RECORD
          && out.tag(i) == RecordTables.PARTITION
          && Arrays.equals(out.key(i), USED_KEY)) {
        return true;
      }
    }
    return false;
  }

  /** A merged partition has the left one's record already. */
  public static void merge(ReadView right, WriteBatch out) throws IOException {
    if (areUsed(right)) {
      markUsed(out);
    }
  }

  private static void markUsed(WriteBatch out) {
    out.putRecord(RecordTables.PARTITION, USED_KEY, new byte[0], WriteBatch.NEVER);
  }

  public static long next(ReadView view, byte[] conversation) throws IOException {
    return view.record(RecordTables.DUE, TaggedKeys.nextExpiry(conversation))
        .map(Longs::fromByteArray)
        .orElse(NEVER);
  }

  static void putNext(ReadView view, WriteBatch out, byte[] conversation, long millis)
      throws IOException {
    byte[] key = TaggedKeys.nextExpiry(conversation);
    if (millis == NEVER) {
      out.deleteRecord(RecordTables.DUE, key);
      return;
    }
    out.putRecord(RecordTables.DUE, key, Longs.toByteArray(millis), WriteBatch.NEVER);
    if (!areUsed(view)) {
      markUsed(out);
    }
  }

  /** The earliest ends up to a time, and then one more. */
  public static List<End> ends(ReadView view, byte[] conversation, long untilMillis, int limit)
      throws IOException {
    List<End> ends = new ArrayList<>();
    // The tombstones of earlier ends lie before the next time.
    byte[] start = TaggedKeys.expiry(conversation, next(view, conversation), 0);
    try (RecordCursor records =
        view.records(RecordTables.TAGGED, start, TaggedKeys.expiry(conversation, NEVER, 1))) {
      while (ends.size() < limit
          && (ends.isEmpty() || ends.getLast().timeMillis <= untilMillis)
          && records.next()) {
        ByteBuffer key = ByteBuffer.wrap(records.key()).position(conversation.length + 1);
        ends.add(new End(key.getLong(), key.getLong()));
      }
    }
    return ends;
  }

  /** The ids that have ended by a time and are not removed yet; ascending and apart. */
  public static List<Sight.Range> overdue(ReadView view, byte[] conversation, long nowMillis)
      throws IOException {
    if (next(view, conversation) > nowMillis) {
      return List.of();
    }
    List<Sight.Range> ids = new ArrayList<>();
    ids.add(new Sight.Range(Long.MIN_VALUE, agedThrough(view, conversation, nowMillis)));
    for (End end : ends(view, conversation, nowMillis, Integer.MAX_VALUE)) {
      if (end.timeMillis <= nowMillis) {
        ids.add(new Sight.Range(end.sequenceId - 1, end.sequenceId));
      }
    }
    return Sight.merged(ids);
  }

  /** The last retained id that the conversation's TTL has ended; 0 for none. */
  static long agedThrough(ReadView view, byte[] conversation, long nowMillis) throws IOException {
    long ttlMillis =
        ConversationRecords.state(view, conversation).map(ConversationState::getTtlMs).orElse(0L);
    return ttlMillis == 0 ? 0 : lastRowUntil(view, conversation, 1, nowMillis - ttlMillis);
  }

  /** The id of the last row from an id on that is no newer than a time; 0 for none. */
  public static long lastRowUntil(ReadView view, byte[] conversation, long from, long millis)
      throws IOException {
    long found = 0;
    long low = from;
    long high = view.head(conversation).map(head -> head.lastSequenceId()).orElse(0L) + 1;
    while (low < high) {
      long middle = low + ((high - low) >>> 1);
      try (RowCursor rows = view.scan(conversation, middle, high, Direction.FORWARD)) {
        if (rows.next() && rows.timestampMillis() <= millis) {
          found = rows.sequenceId();
          low = found + 1;
        } else {
          high = middle;
        }
      }
    }
    return found;
  }

  /** When the first message with a TTL of its own ends; {@link #NEVER} for none. */
  public static long firstEnd(ReadView view, byte[] conversation) throws IOException {
    try (RecordCursor records =
        view.records(
            RecordTables.TAGGED,
            TaggedKeys.expiry(conversation, 0, 0),
            TaggedKeys.expiry(conversation, NEVER, 1))) {
      return records.next()
          ? ByteBuffer.wrap(records.key()).getLong(conversation.length + 1)
          : NEVER;
    }
  }
}
