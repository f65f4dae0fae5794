package io.tideline.server.command;

import io.tideline.lsm.ReadView;
import io.tideline.server.command.format.BinaryReader;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.RecordTables;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The ids that a timeline has skipped to get above an {@link IdFloor}. One record per timeline in
 * {@link RecordTables#SKIPPED_IDS}.
 *
 * @param gaps ascending, one for each floor
 */
public record SkippedIds(List<Gap> gaps) {

  /** The ids {@code (after, through]}. */
  public record Gap(long after, long through) {}

  static final SkippedIds NONE = new SkippedIds(List.of());

  private static final int VERSION = 1;

  /** Floors follow from the time, and have been above this since the year 2001. */
  private static final long ABOVE_A_FLOOR_MIN = 1_000_000_000_000_000L;

  public SkippedIds {
    gaps = List.copyOf(gaps);
  }

  /** Those from an id on, in a reader's view. Reads nothing unless there may be some. */
  public static SkippedIds from(
      long sequenceId, long lastSequenceId, ReadView view, byte[] timeline) throws IOException {
    return mayReach(sequenceId, lastSequenceId, IdFloor.of(view)) ? read(view, timeline) : NONE;
  }

  /** Whether a timeline may have skipped an id or a higher one, here or before it was loaded. */
  static boolean mayReach(long sequenceId, long lastSequenceId, IdFloor floor) {
    return floor.isRaised()
        ? sequenceId <= floor.throughSequenceId()
        : lastSequenceId >= ABOVE_A_FLOOR_MIN;
  }

  static SkippedIds read(ReadView view, byte[] timeline) throws IOException {
    Optional<byte[]> stored = view.record(RecordTables.SKIPPED_IDS, timeline);
    return stored.isPresent() ? decode(stored.get()) : NONE;
  }

  SkippedIds with(Gap newest) {
    List<Gap> all = new ArrayList<>(gaps);
    all.add(newest);
    return new SkippedIds(all);
  }

  /** The smallest id at or above this one that was not skipped. */
  public long ceiling(long sequenceId) {
    for (Gap gap : gaps) {
      if (sequenceId > gap.after && sequenceId <= gap.through) {
        return gap.through + 1;
      }
    }
    return sequenceId;
  }

  /** How many were skipped above an id that was not. */
  public long countAbove(long sequenceId) {
    return gaps.stream()
        .filter(gap -> gap.after >= sequenceId)
        .mapToLong(gap -> gap.through - gap.after)
        .sum();
  }

  /** The id above which exactly {@code count} ids were given, up to {@code last}. */
  long below(long last, long count) {
    long sequenceId = last - count;
    for (Gap gap : gaps.reversed()) {
      if (sequenceId < gap.through) {
        sequenceId -= gap.through - gap.after;
      }
    }
    return sequenceId;
  }

  /** Version u8, count varint, then after and through of each gap as i64. */
  byte[] encode() {
    BinaryWriter out = new BinaryWriter().putByte(VERSION).putLength(gaps.size());
    gaps.forEach(gap -> out.putLong(gap.after).putLong(gap.through));
    return out.toByteArray();
  }

  static SkippedIds decode(byte[] bytes) throws FormatException {
    BinaryReader in = new BinaryReader(bytes);
    int version = in.readByte();
    if (version != VERSION) {
      throw new FormatException(
          "skipped ids version " + version + " is unknown, this program reads " + VERSION);
    }
    List<Gap> gaps = new ArrayList<>();
    for (int left = in.readLength(); left > 0; left--) {
      gaps.add(new Gap(in.readLong(), in.readLong()));
    }
    in.expectEnd();
    return new SkippedIds(gaps);
  }
}
