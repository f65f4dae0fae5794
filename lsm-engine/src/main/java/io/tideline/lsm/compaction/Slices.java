package io.tideline.lsm.compaction;

import io.tideline.lsm.row.KeyRanges;
import io.tideline.lsm.table.TableMeta;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Cuts the tables of several runs into slices that share no key, so that a large merge can be done
 * and installed slice by slice. Pure.
 *
 * <p>Where runs are cut at different keys, slices hang together: one that is too large is cut once
 * more, at a key where some table begins or ends. What the other tables have from there on is left
 * to the next job.
 */
public final class Slices {

  /** A table and which run it is of, 0 for the newest. */
  public record Piece(int run, TableMeta table) {}

  /**
   * Tables whose key ranges hang together, of one or more runs; those of a run are neighbours.
   *
   * @param end keys of these tables from here on are not of the slice; null if all are
   */
  public record Slice(List<Piece> pieces, byte @Nullable [] end) {
    public Slice {
      pieces = List.copyOf(pieces);
    }

    public long bytes() {
      return pieces.stream().mapToLong(piece -> piece.table().liveBytes()).sum();
    }

    /**
     * The watermark from which on it is worth rewriting: half of its bytes are in tables of which
     * half has expired. A timeline larger than a table holds its tables together, and the rest of
     * them must not be written again for each that expires.
     */
    public long reclaimableAtMillis() {
      List<TableMeta> tables =
          pieces.stream()
              .map(Piece::table)
              .sorted(Comparator.comparingLong(TableMeta::reclaimableAtMillis))
              .toList();
      long left = bytes() / 2;
      int at = 0;
      while (left > tables.get(at).liveBytes()) {
        left -= tables.get(at).liveBytes();
        at++;
      }
      return tables.get(at).reclaimableAtMillis();
    }

    /** Whether all its tables are of one run. */
    public boolean isOfOneRun() {
      return pieces.stream().allMatch(piece -> piece.run() == pieces.getFirst().run());
    }
  }

  /** Looks into a table to tell how much of it is below a key, about. */
  public interface Sizes {
    long bytesBelow(Piece piece, byte[] key) throws IOException;
  }

  /** Tells whether the disk has room for what is written of some keys of some tables. */
  public interface Room {
    boolean fits(List<Piece> pieces, KeyRanges keys) throws IOException;

    default boolean fits(Slice slice) throws IOException {
      byte[] end = slice.end();
      return fits(slice.pieces(), end == null ? KeyRanges.ALL : KeyRanges.below(end));
    }
  }

  private Slices() {}

  /**
   * The slices of some runs in key order.
   *
   * @param runs tables of each run in key order
   */
  public static List<Slice> of(List<List<TableMeta>> runs) {
    List<Piece> all = new ArrayList<>();
    for (int run = 0; run < runs.size(); run++) {
      for (TableMeta table : runs.get(run)) {
        all.add(new Piece(run, table));
      }
    }
    // Stable: tables of one run that share their first key stay in order.
    all.sort(Comparator.comparing(piece -> piece.table().firstKey(), Arrays::compareUnsigned));
    List<Slice> slices = new ArrayList<>();
    List<Piece> open = new ArrayList<>();
    byte[] end = new byte[0];
    for (Piece piece : all) {
      if (!open.isEmpty() && !isBelow(piece.table().firstKey(), end)) {
        slices.add(new Slice(open, null));
        open.clear();
      }
      end = KeyRanges.larger(piece.table().endKey(), end);
      open.add(piece);
    }
    if (!open.isEmpty()) {
      slices.add(new Slice(open, null));
    }
    return slices;
  }

  /**
   * The beginning of a slice, up to a border of a table: the last one for which it has at most
   * {@code bytesMax}, or else the first.
   *
   * @param after the border lies behind this key
   */
  static Slice beginning(Slice slice, byte[] after, long bytesMax, Sizes sizes) throws IOException {
    List<byte[]> ends = List.copyOf(borders(slice.pieces()).tailSet(after, false));
    int fits = 0;
    int tooLarge = ends.size();
    while (tooLarge - fits > 1) {
      int middle = (fits + tooLarge) >>> 1;
      if (bytesBelow(slice, ends.get(middle), sizes) <= bytesMax) {
        fits = middle;
      } else {
        tooLarge = middle;
      }
    }
    byte[] end = ends.get(fits);
    return new Slice(
        slice.pieces().stream().filter(piece -> isBelow(piece.table().firstKey(), end)).toList(),
        end);
  }

  /** Keys at which some table begins or has ended. */
  private static TreeSet<byte[]> borders(List<Piece> pieces) {
    TreeSet<byte[]> borders = new TreeSet<>(Arrays::compareUnsigned);
    for (Piece piece : pieces) {
      borders.add(piece.table().firstKey());
      borders.add(piece.table().endKey());
    }
    return borders;
  }

  /**
   * Where tables have to be cut in two so that a merge gets past keys that are too large for the
   * disk: the first border within a slice from which the step to the next border fits.
   *
   * @param runs tables of each run in key order
   */
  public static Optional<byte[]> wayPast(List<List<TableMeta>> runs, Room room) throws IOException {
    for (Slice slice : of(runs)) {
      List<byte[]> borders = slice.isOfOneRun() ? List.of() : List.copyOf(borders(slice.pieces()));
      for (int i = 1; i + 1 < borders.size(); i++) {
        byte[] start = borders.get(i);
        List<Piece> pieces =
            slice.pieces().stream()
                .filter(piece -> !isBelow(start, piece.table().firstKey()))
                .filter(piece -> isBelow(start, piece.table().endKey()))
                .toList();
        KeyRanges step = KeyRanges.from(start).intersect(KeyRanges.below(borders.get(i + 1)));
        if (room.fits(pieces, Objects.requireNonNull(step))) {
          return Optional.of(start);
        }
      }
    }
    return Optional.empty();
  }

  private static long bytesBelow(Slice slice, byte[] end, Sizes sizes) throws IOException {
    long bytes = 0;
    for (Piece piece : slice.pieces()) {
      if (!isBelow(end, piece.table().endKey())) {
        bytes += piece.table().liveBytes();
      } else if (isBelow(piece.table().firstKey(), end)) {
        bytes += sizes.bytesBelow(piece, end);
      }
    }
    return bytes;
  }

  private static boolean isBelow(byte[] key, byte[] end) {
    return Arrays.compareUnsigned(key, end) < 0;
  }
}
