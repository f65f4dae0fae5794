package io.tideline.server.command.format;

import io.tideline.server.receipt.Receipts;
import io.tideline.server.receipt.Secrets;
import io.tideline.server.receipt.Summaries;
import java.util.Set;

/** Which record table of a partition's engine holds what. On disk, never renumbered. */
public final class RecordTables {

  /** Message keys seen lately: (timeline, message key) to the first result. */
  public static final int DEDUP = 0;

  /** Meta by timeline: encoded identifier to {@code MetaRecord}. */
  public static final int META = 1;

  /**
   * What the partition knows of itself, under fixed keys. None may begin with an encoded
   * identifier, such as one of the bytes 0x0c to 0x1c: its erasure would remove the record.
   */
  public static final int PARTITION = 2;

  /** The catalog's stores and partitions; only in partition 0. */
  public static final int CATALOG = 3;

  /** How far readers have come: (timeline, reader) to {@code CursorRecord}. */
  public static final int CURSOR = 4;

  /** What was written to timelines since the last look at what they keep. */
  public static final int RETENTION = 5;

  /** Until when trimmed entries were appended: timeline to {@code TrimTime}. */
  public static final int TRIM_TIME = 6;

  /** Entries that the head does not count: timeline to {@code InsertCount}. */
  public static final int INSERT_COUNT = 7;

  /** Ids left out after writes were lost: timeline to {@code SkippedIds}. */
  public static final int SKIPPED_IDS = 8;

  /** How far back history goes that came with its own times: timeline to {@code OldestTime}. */
  public static final int OLDEST_TIME = 9;

  /** Message keys that came together in one log entry, with their first results. */
  public static final int RECEIPT = Receipts.TABLE;

  /** Which message keys the receipts may hold. */
  public static final int RECEIPT_SUMMARY = Summaries.TABLE;

  /** What keeps receipts from telling an erased timeline: timeline to its secret. */
  public static final int RECEIPT_SECRET = Secrets.TABLE;

  /** Where timelines have CHANGE entries: the records of each {@code ChangeIndex}. */
  public static final int CHANGES = 13;

  /** Several kinds of records, told apart by a tag after the timeline; see {@code TaggedKeys}. */
  public static final int TAGGED = 14;

  /**
   * What delivery has yet to do: a conversation to its {@code DueWork}, and {@link
   * TaggedKeys#member} to the {@code MemberState} that the membership store lacks. It also has
   * {@code TaggedKeys#nextExpiry} and {@code TaggedKeys#restoreStep}. In a membership store it
   * names the records whose fields have changed.
   */
  public static final int DUE = 15;

  /** The tables that every part of a split gets whole, because their keys name no timeline. */
  public static final Set<Integer> COPIED = Set.of(PARTITION, RECEIPT, RECEIPT_SUMMARY);

  private RecordTables() {}
}
