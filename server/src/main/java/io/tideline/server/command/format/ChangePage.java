package io.tideline.server.command.format;

import java.util.ArrayList;
import java.util.List;

/**
 * A part of a {@code ChangeIndex}. Its layout is in the doc of the package {@code command}.
 *
 * @param after the {@link #through} of the page before it, or {@link #FIRST}
 * @param idsBefore how many ids the stretches of all earlier pages have
 * @param newestMillis no entry of its stretches is newer
 * @param stretches ascending; none only in an empty index
 */
public record ChangePage(long after, long idsBefore, long newestMillis, List<Stretch> stretches) {

  /** What the first page comes after. */
  public static final long FIRST = Long.MIN_VALUE;

  public static final ChangePage EMPTY = new ChangePage(FIRST, 0, 0, List.of());

  /** Each announcement writes the last page again. */
  private static final int STRETCHES_MAX = 16;

  /**
   * The ids {@code (after, through]}, of which none has a message.
   *
   * @param entries how many CHANGE entries it has had, counted up to {@link #LONG_ENTRIES}
   */
  public record Stretch(long after, long through, int entries) {

    /** To step over fewer rows is cheaper than a new scan. */
    public static final int LONG_ENTRIES = 8;

    public boolean isLong() {
      return entries >= LONG_ENTRIES;
    }
  }

  public ChangePage {
    stretches = List.copyOf(stretches);
  }

  public long through() {
    return stretches.isEmpty() ? after : stretches.getLast().through;
  }

  /** Whether a CHANGE entry that follows this id fits in. */
  public boolean takes(long previousId) {
    return previousId == through() || stretches.size() < STRETCHES_MAX;
  }

  public ChangePage with(long previousId, long id, long millis) {
    List<Stretch> all = new ArrayList<>(stretches);
    Stretch last = previousId == through() ? all.removeLast() : new Stretch(previousId, id, 0);
    all.add(new Stretch(last.after, id, Math.min(Stretch.LONG_ENTRIES, last.entries + 1)));
    return new ChangePage(after, idsBefore, Math.max(newestMillis, millis), all);
  }

  public ChangePage successor() {
    return new ChangePage(through(), idsThrough(through()), newestMillis, List.of());
  }

  /** How many ids up to this one lie in stretches, of this page or an earlier one. */
  public long idsThrough(long id) {
    long ids = idsBefore;
    for (Stretch stretch : stretches) {
      ids += Math.clamp(id, stretch.after, stretch.through) - stretch.after;
    }
    return ids;
  }

  public BinaryWriter writeTo(BinaryWriter out) {
    out.putLong(after).putLong(idsBefore).putLong(newestMillis).putLength(stretches.size());
    stretches.forEach(one -> out.putLong(one.after).putLong(one.through).putByte(one.entries));
    return out;
  }

  /** Reads to the end of a record. */
  public static ChangePage readFrom(BinaryReader in) throws FormatException {
    long after = in.readLong();
    long idsBefore = in.readLong();
    long newestMillis = in.readLong();
    List<Stretch> stretches = new ArrayList<>();
    for (int left = in.readLength(); left > 0; left--) {
      stretches.add(new Stretch(in.readLong(), in.readLong(), in.readByte()));
    }
    in.expectEnd();
    return new ChangePage(after, idsBefore, newestMillis, stretches);
  }
}
