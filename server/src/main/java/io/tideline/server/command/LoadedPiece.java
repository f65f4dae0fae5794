package io.tideline.server.command;

import io.tideline.server.command.format.BinaryReader;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.Revision;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link Command.Load} writes of one timeline, in the order of the components. Its layout in
 * the log is in the package's doc.
 *
 * @param timeline encoded identifier
 * @param rows with rising ids
 */
public record LoadedPiece(
    byte[] timeline,
    List<Long> deletedIds,
    List<Row> rows,
    @Nullable Head head,
    @Nullable Meta meta,
    boolean deletesMeta,
    List<Cursor> cursors) {

  /**
   * @param value the entry's content, with its {@link Revision}
   */
  public record Row(long sequenceId, long timeMillis, int kind, byte[] value) {}

  /**
   * @param trimmedThrough {@link io.tideline.lsm.TimelineHead#NOTHING_TRIMMED}, or up to the last
   *     id
   * @param trimmedUntilMillis as {@link TrimTime#newestMillis}, if it is known
   * @param epoch as callers see it
   */
  public record Head(
      long lastSequenceId,
      long lastMillis,
      long appendedCount,
      long epoch,
      long trimmedThrough,
      OptionalLong trimmedUntilMillis,
      SkippedIds skipped) {}

  public record Meta(long revision, long updateTimeMillis, byte[] value) {}

  /**
   * @param reader its name, UTF-8
   */
  public record Cursor(byte[] reader, long sequenceId, long updateTimeMillis) {}

  // Flags: on disk.
  private static final int HAS_HEAD = 1;
  private static final int HAS_TRIM_TIME = 2;
  private static final int HAS_META = 4;
  private static final int DELETES_META = 8;
  private static final int FLAGS = HAS_HEAD | HAS_TRIM_TIME | HAS_META | DELETES_META;

  /** The numbers and lengths of any one part fit in this. */
  private static final int FIXED_BYTES = 64;

  /** A head may take a row, its removal, two marks and three records. */
  private static final int CHANGES_OF_HEAD = 7;

  public LoadedPiece {
    deletedIds = List.copyOf(deletedIds);
    rows = List.copyOf(rows);
    cursors = List.copyOf(cursors);
  }

  /** How many changes applying it makes, but for the removal of outdated cursors. */
  public int changes() {
    int ofMeta = meta != null || deletesMeta ? 1 : 0;
    return deletedIds.size()
        + rows.size()
        + (head == null ? 0 : CHANGES_OF_HEAD)
        + ofMeta
        + cursors.size();
  }

  /** Upper bound of its bytes in the log. */
  int encodedBound() {
    long bytes = (1L + changes()) * FIXED_BYTES + timeline.length;
    for (Row row : rows) {
      bytes += row.value.length;
    }
    for (Cursor cursor : cursors) {
      bytes += cursor.reader.length;
    }
    bytes += head == null ? 0 : head.skipped.encode().length;
    return Math.toIntExact(bytes + (meta == null ? 0 : meta.value.length));
  }

  /** Upper bound of what it writes: each change repeats the timeline. */
  long sizeBound() {
    return encodedBound() + (long) changes() * timeline.length;
  }

  void writeTo(BinaryWriter out) {
    int flags =
        (head != null ? HAS_HEAD : 0)
            | (head != null && head.trimmedUntilMillis.isPresent() ? HAS_TRIM_TIME : 0)
            | (meta != null ? HAS_META : 0)
            | (deletesMeta ? DELETES_META : 0);
    out.putByte(flags).putBytes(timeline).putLength(deletedIds.size());
    deletedIds.forEach(out::putLong);
    out.putLength(rows.size());
    for (Row row : rows) {
      out.putLong(row.sequenceId).putLong(row.timeMillis).putByte(row.kind).putBytes(row.value);
    }
    if (head != null) {
      out.putLong(head.lastSequenceId)
          .putLong(head.lastMillis)
          .putLong(head.appendedCount)
          .putLong(head.epoch)
          .putLong(head.trimmedThrough);
      head.trimmedUntilMillis.ifPresent(out::putLong);
      out.putBytes(head.skipped.encode());
    }
    if (meta != null) {
      out.putLong(meta.revision).putLong(meta.updateTimeMillis).putBytes(meta.value);
    }
    out.putLength(cursors.size());
    for (Cursor cursor : cursors) {
      out.putBytes(cursor.reader).putLong(cursor.sequenceId).putLong(cursor.updateTimeMillis);
    }
  }

  static LoadedPiece readFrom(BinaryReader in) throws FormatException {
    int flags = in.readByte();
    if ((flags & ~FLAGS) != 0) {
      throw new FormatException("load flags 0x%02x are unknown".formatted(flags));
    }
    byte[] timeline = in.readBytes();
    List<Long> deletedIds = new ArrayList<>();
    for (int left = in.readLength(); left > 0; left--) {
      deletedIds.add(in.readLong());
    }
    List<Row> rows = new ArrayList<>();
    for (int left = in.readLength(); left > 0; left--) {
      rows.add(new Row(in.readLong(), in.readLong(), in.readByte(), in.readBytes()));
    }
    Head head = (flags & HAS_HEAD) != 0 ? readHead(in, (flags & HAS_TRIM_TIME) != 0) : null;
    Meta meta =
        (flags & HAS_META) != 0 ? new Meta(in.readLong(), in.readLong(), in.readBytes()) : null;
    List<Cursor> cursors = new ArrayList<>();
    for (int left = in.readLength(); left > 0; left--) {
      cursors.add(new Cursor(in.readBytes(), in.readLong(), in.readLong()));
    }
    return new LoadedPiece(
        timeline, deletedIds, rows, head, meta, (flags & DELETES_META) != 0, cursors);
  }

  private static Head readHead(BinaryReader in, boolean hasTrimTime) throws FormatException {
    return new Head(
        in.readLong(),
        in.readLong(),
        in.readLong(),
        in.readLong(),
        in.readLong(),
        hasTrimTime ? OptionalLong.of(in.readLong()) : OptionalLong.empty(),
        SkippedIds.decode(in.readBytes()));
  }
}
