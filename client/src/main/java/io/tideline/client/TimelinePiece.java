package io.tideline.client;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Some of a timeline, for {@link HistoryClient#load}. Begin with {@link #of}. Deletions are written
 * first, then entries, head, meta and cursors. The timelines that head, meta and cursors name are
 * ignored, so they can be passed as they were read from another store.
 *
 * @param timeline its identifier
 * @param entries with rising ids. New ones are added, and newer revisions replace older ones
 * @param deletedIds entries to remove; ids without an entry are no error
 * @param head raises the last id, trim mark, count and epoch. A higher epoch removes the cursors
 * @param meta written unless the timeline has meta of this or a higher revision
 * @param deletesMeta whether the timeline's meta is removed
 * @param cursors each is written if it is further than the present one, or has moved later
 */
public record TimelinePiece(
    Identifier timeline,
    List<Entry> entries,
    List<Long> deletedIds,
    Optional<TimelineHead> head,
    Optional<Meta> meta,
    boolean deletesMeta,
    List<Cursor> cursors) {

  /** Copies the lists. */
  public TimelinePiece {
    Objects.requireNonNull(timeline, "timeline");
    Objects.requireNonNull(head, "head");
    entries = List.copyOf(entries);
    deletedIds = List.copyOf(deletedIds);
    cursors = List.copyOf(cursors);
    if (meta.isPresent() && deletesMeta) {
      throw new IllegalArgumentException("a piece cannot both write and delete meta");
    }
  }

  /** A piece that changes nothing. */
  public static TimelinePiece of(Identifier timeline) {
    return new TimelinePiece(
        timeline, List.of(), List.of(), Optional.empty(), Optional.empty(), false, List.of());
  }

  /** A copy with these entries. */
  public TimelinePiece withEntries(List<Entry> newEntries) {
    return new TimelinePiece(timeline, newEntries, deletedIds, head, meta, deletesMeta, cursors);
  }

  /** A copy that removes the entries of these ids. */
  public TimelinePiece withDeletedIds(List<Long> ids) {
    return new TimelinePiece(timeline, entries, ids, head, meta, deletesMeta, cursors);
  }

  /** A copy with this head. */
  public TimelinePiece withHead(TimelineHead newHead) {
    return new TimelinePiece(
        timeline, entries, deletedIds, Optional.of(newHead), meta, deletesMeta, cursors);
  }

  /** A copy with this meta. */
  public TimelinePiece withMeta(Meta newMeta) {
    return new TimelinePiece(
        timeline, entries, deletedIds, head, Optional.of(newMeta), false, cursors);
  }

  /** A copy that removes the timeline's meta. */
  public TimelinePiece withMetaDeleted() {
    return new TimelinePiece(timeline, entries, deletedIds, head, Optional.empty(), true, cursors);
  }

  /** A copy with these cursors. */
  public TimelinePiece withCursors(List<Cursor> newCursors) {
    return new TimelinePiece(timeline, entries, deletedIds, head, meta, deletesMeta, newCursors);
  }
}
