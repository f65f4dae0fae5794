package io.tideline.server.command.format;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * Long ranges of a timeline's ids in which all messages have disappeared, so that only their
 * announcements are left. Readers of messages jump over them. A timer makes one range, which grows
 * until a message stays.
 *
 * @param ranges ascending and apart
 */
public record VacantIds(List<Range> ranges) {
  public static final VacantIds NONE = new VacantIds(List.of());

  /** Every read of messages parses them. Part of the format. */
  private static final int RANGES_MAX = 32;

  /** The ids {@code (after, through]}. */
  public record Range(long after, long through) {
    private boolean touches(Range other) {
      return after <= other.through && other.after <= through;
    }
  }

  public VacantIds {
    ranges = List.copyOf(ranges);
  }

  public boolean touches(Range range) {
    return ranges.stream().anyMatch(range::touches);
  }

  /** If that makes too many, the shortest of the others is forgotten. */
  public VacantIds with(Range added) {
    Range joined = added;
    List<Range> all = new ArrayList<>();
    for (Range range : ranges) {
      if (range.touches(added)) {
        joined =
            new Range(Math.min(range.after, joined.after), Math.max(range.through, joined.through));
      } else {
        all.add(range);
      }
    }
    if (all.size() == RANGES_MAX) {
      all.remove(Collections.min(all, Comparator.comparingLong(it -> it.through - it.after)));
    }
    all.add(joined);
    all.sort(Comparator.comparingLong(Range::after));
    return new VacantIds(all);
  }

  /** Those that end above an id. */
  public VacantIds above(long id) {
    return new VacantIds(ranges.stream().filter(range -> range.through > id).toList());
  }

  /** The first range that ends at or above an id; else an empty one at the highest id. */
  public Range atOrAfter(long id) {
    for (Range range : ranges) {
      if (range.through >= id) {
        return range;
      }
    }
    return new Range(Long.MAX_VALUE, Long.MAX_VALUE);
  }

  /** The last range that begins at or below an id; else an empty one at the lowest id. */
  public Range atOrBefore(long id) {
    for (Range range : ranges.reversed()) {
      if (range.after < id) {
        return range;
      }
    }
    return new Range(Long.MIN_VALUE, Long.MIN_VALUE);
  }

  public void writeTo(BinaryWriter out) {
    out.putLength(ranges.size());
    ranges.forEach(range -> out.putLong(range.after).putLong(range.through));
  }

  public static VacantIds readFrom(BinaryReader in) throws FormatException {
    List<Range> ranges = new ArrayList<>();
    for (int left = in.readLength(); left > 0; left--) {
      ranges.add(new Range(in.readLong(), in.readLong()));
    }
    return new VacantIds(ranges);
  }
}
