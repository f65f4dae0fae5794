package io.tideline.server.command;

import io.tideline.manager.ClusterVersion;
import io.tideline.server.command.format.BinaryReader;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.RecordTables;

/**
 * What a partition knows of itself: its options, and how far back message keys are remembered after
 * the dedup window was changed. One record in {@link RecordTables#PARTITION}.
 *
 * @param options in force
 * @param agingWindowMillis smallest window under which keys that are still alive may have been
 *     written before {@code changedAtMillis}
 * @param changedAtMillis later than all keys that were written before the window last changed; 0 if
 *     it never did
 * @param floorMillis keys of appends before this time may have been forgotten under earlier windows
 * @param retentionSince log index of the entry that last changed what timelines keep; 0 while they
 *     keep any number of entries
 * @param behindSinceMillis while the partition's time is ahead of its leaders': the stamp of the
 *     first entry that showed it; else 0. All keys written since are remembered, for the
 *     partition's time stands still meanwhile
 */
record PartitionState(
    PartitionOptions options,
    long agingWindowMillis,
    long changedAtMillis,
    long floorMillis,
    long retentionSince,
    long behindSinceMillis,
    ChangeIndexing changeIndexing) {

  static final byte[] RECORD_KEY = {1};

  private static final int UNVERSIONED = 1;

  /** The options name their cluster version. */
  private static final int VERSIONED = 2;

  /** As {@link #VERSIONED}, and with a {@link ChangeIndexing} that says something. */
  private static final int VERSION = 3;

  /** Leaders whose clocks differ by less, and by less than half the window, change nothing. */
  private static final long AHEAD_MILLIS_MIN = 60_000;

  /** Likewise by less than this part of the time to live. */
  private static final int AHEAD_PART = 20;

  /** An earlier leader's stamps can be so far ahead, because each clock may be 5 s off. */
  private static final long EARLIER_STAMPS_AHEAD_MILLIS = 10_000;

  /**
   * The state after a partition got its first options.
   *
   * @param logIndex of the entry that gave them
   */
  static PartitionState initial(PartitionOptions options, long logIndex) {
    return new PartitionState(
        options,
        options.store().getDedupWindowMs(),
        0,
        0,
        options.hasRetention() ? logIndex : 0,
        0,
        ChangeIndexing.NONE);
  }

  /**
   * The state after an entry was stamped, this one if nothing changes. The partition's time can be
   * ahead of its leader's clock, once another one's was wrong.
   *
   * @param now the partition's time
   */
  PartitionState stamped(long stampMillis, long now) {
    long since = behindSinceMillis;
    if (stampMillis >= now) {
      since = 0;
    } else if (since == 0 && now - stampMillis >= aheadMillis()) {
      since = stampMillis;
    }
    return since == behindSinceMillis
        ? this
        : new PartitionState(
            options,
            agingWindowMillis,
            changedAtMillis,
            floorMillis,
            retentionSince,
            since,
            changeIndexing);
  }

  /** From here on a time counts as ahead. */
  private long aheadMillis() {
    long byWindow = Math.min(AHEAD_MILLIS_MIN, options.store().getDedupWindowMs() / 2);
    long ttl = options.store().getTtlMs();
    return ttl == 0 ? byWindow : Math.min(byWindow, ttl / AHEAD_PART);
  }

  /**
   * The state after {@code newOptions} came into force at {@code now}.
   *
   * @param stamp what the entry that gave them bears
   * @param logIndex of that entry
   */
  PartitionState with(PartitionOptions newOptions, long now, long stamp, long logIndex) {
    if (newOptions.sequenceMode() != options.sequenceMode()) {
      throw new IllegalStateException(
          "sequence mode cannot change from "
              + options.sequenceMode()
              + " to "
              + newOptions.sequenceMode());
    }
    long keptSince =
        !newOptions.hasRetention()
            ? 0
            : newOptions.hasRetentionOf(options) ? retentionSince : logIndex;
    ChangeIndexing indexing = changeIndexing.after(options, newOptions, stamp);
    if (newOptions.store().getDedupWindowMs() == options.store().getDedupWindowMs()) {
      return new PartitionState(
          newOptions,
          agingWindowMillis,
          changedAtMillis,
          floorMillis,
          keptSince,
          behindSinceMillis,
          indexing);
    }
    boolean stillAging = now - agingWindowMillis < changedAtMillis;
    long aging =
        stillAging
            ? Math.min(agingWindowMillis, options.store().getDedupWindowMs())
            : options.store().getDedupWindowMs();
    // Keys of this very millisecond may have been written under the old window.
    long changedAt = stamp + 1;
    if (newOptions.version().isAtLeast(ClusterVersion.V0_8)) {
      changedAt += EARLIER_STAMPS_AHEAD_MILLIS;
    }
    return new PartitionState(
        newOptions, aging, changedAt, byPartitionTime(now), keptSince, behindSinceMillis, indexing);
  }

  PartitionState with(ChangeIndexing indexing) {
    return new PartitionState(
        options,
        agingWindowMillis,
        changedAtMillis,
        floorMillis,
        retentionSince,
        behindSinceMillis,
        indexing);
  }

  /**
   * The state of the partition that two become.
   *
   * @param now its time, which is the later of theirs
   * @param logIndex where its own log begins, above both theirs: what was counted of timelines so
   *     far counts no more
   */
  static PartitionState merged(PartitionState one, PartitionState other, long now, long logIndex) {
    boolean isOlder = one.options.revision() < other.options.revision();
    PartitionState newer = isOlder ? other : one;
    // As if it had heard of the options first.
    PartitionState older = (isOlder ? one : other).with(newer.options, now, now, logIndex);
    return new PartitionState(
        newer.options,
        Math.min(newer.agingWindowMillis, older.agingWindowMillis),
        Math.max(newer.changedAtMillis, older.changedAtMillis),
        Math.max(newer.floorMillis, older.floorMillis),
        newer.options.hasRetention() ? logIndex : 0,
        0,
        newer.changeIndexing.merged(older.changeIndexing));
  }

  /**
   * Keys of appends at or after this time are remembered at {@code now}, for certain. A key written
   * before the window grew still expires under the smaller window, hence the second bound.
   */
  long dedupSinceMillis(long now) {
    return behindSinceMillis == 0
        ? byPartitionTime(now)
        : Math.min(behindSinceMillis, byPartitionTime(now));
  }

  private long byPartitionTime(long now) {
    long byWindow = now - options.store().getDedupWindowMs();
    long byAging = Math.min(changedAtMillis, now - agingWindowMillis);
    return Math.max(floorMillis, Math.max(byWindow, byAging));
  }

  /** Rows older than this are expired at {@code now}; 0 if none are. */
  long expireBeforeMillis(long now) {
    return options.store().getTtlMs() == 0 ? 0 : Math.max(0, now - options.store().getTtlMs());
  }

  static PartitionState decode(byte[] bytes) throws FormatException {
    BinaryReader in = new BinaryReader(bytes);
    int version = in.readByte();
    if (version < UNVERSIONED || version > VERSION) {
      throw new FormatException(
          "partition record version " + version + " is unknown, this program reads " + VERSION);
    }
    try {
      PartitionState state =
          new PartitionState(
              PartitionOptions.readFrom(in, version != UNVERSIONED),
              in.readLong(),
              in.readLong(),
              in.readLong(),
              in.readLong(),
              in.readLong(),
              version == VERSION
                  ? new ChangeIndexing(in.readLong(), in.readByte() != 0)
                  : ChangeIndexing.NONE);
      in.expectEnd();
      return state;
    } catch (IllegalArgumentException e) {
      FormatException wrapped = new FormatException("partition record: " + e.getMessage());
      wrapped.initCause(e);
      throw wrapped;
    }
  }

  /** Version u8, the options as in the command that sets them, then the numbers as i64. */
  byte[] encode() {
    int versioned = changeIndexing.equals(ChangeIndexing.NONE) ? VERSIONED : VERSION;
    int version = options.isVersioned() ? versioned : UNVERSIONED;
    BinaryWriter out = new BinaryWriter().putByte(version);
    options.writeTo(out);
    out.putLong(agingWindowMillis)
        .putLong(changedAtMillis)
        .putLong(floorMillis)
        .putLong(retentionSince)
        .putLong(behindSinceMillis);
    if (version == VERSION) {
      out.putLong(changeIndexing.olderUntilMillis()).putByte(changeIndexing.isUsed() ? 1 : 0);
    }
    return out.toByteArray();
  }
}
