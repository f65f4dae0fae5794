package io.tideline.server.service.changes;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ChangePass;
import io.tideline.proto.internal.v1.ChangePosition;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.internal.v1.ChangeRangeOrBuilder;
import io.tideline.proto.internal.v1.SnapshotPlace;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Cuts and joins the ranges of positions, without changing what they have yet to send. */
final class Ranges {

  static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();

  private Ranges() {}

  /** The boundaries between a store's partitions. */
  static NavigableSet<ByteString> boundaries(StoreDescriptor store) {
    NavigableSet<ByteString> boundaries = new TreeSet<>(ORDER);
    store.partitions().stream()
        .skip(1)
        .forEach(one -> boundaries.add(ByteString.copyFrom(one.start())));
    return boundaries;
  }

  static boolean contains(ChangeRangeOrBuilder range, ByteString key) {
    return ORDER.compare(key, range.getStart()) >= 0
        && (range.getEnd().isEmpty() || ORDER.compare(key, range.getEnd()) < 0);
  }

  /** A bound as the engine takes it. */
  static byte @Nullable [] bound(ByteString key) {
    return key.isEmpty() ? null : key.toByteArray();
  }

  /** Cuts ranges so that none reaches across a boundary. */
  static List<ChangeRange> cut(List<ChangeRange> ranges, NavigableSet<ByteString> boundaries) {
    List<ChangeRange> pieces = new ArrayList<>();
    for (ChangeRange range : ranges) {
      ChangeRange rest = range;
      for (ByteString boundary : boundaries.tailSet(range.getStart(), false)) {
        if (!contains(rest, boundary)) {
          break;
        }
        pieces.add(below(rest, boundary));
        rest = from(rest, boundary);
      }
      pieces.add(rest);
    }
    return pieces;
  }

  private static ChangeRange below(ChangeRange range, ByteString boundary) {
    ChangeRange.Builder left = range.toBuilder().setEnd(boundary);
    if (ORDER.compare(range.getPass().getTimeline(), boundary) >= 0) {
      finishPass(left);
    }
    if (ORDER.compare(range.getSnapshot().getTimeline(), boundary) >= 0) {
      finishSnapshotPart(left);
    }
    return left.build();
  }

  private static ChangeRange from(ChangeRange range, ByteString boundary) {
    ChangeRange.Builder right = range.toBuilder().setStart(boundary);
    if (ORDER.compare(range.getPass().getTimeline(), boundary) < 0) {
      right.clearPass();
    }
    if (range.hasSnapshot() && ORDER.compare(range.getSnapshot().getTimeline(), boundary) < 0) {
      right.setSnapshot(SnapshotPlace.newBuilder().setPart(range.getSnapshot().getPart()));
    }
    return right.build();
  }

  static void finishPass(ChangeRange.Builder range) {
    ChangePass pass = range.getPass();
    range.setIndex(pass.getIndex()).setCompleteTimeMs(pass.getCompleteTimeMs()).clearPass();
  }

  static void finishSnapshotPart(ChangeRange.Builder range) {
    SnapshotPlace place = range.getSnapshot();
    if (place.getPart() == SnapshotPlace.Part.PART_CURSORS) {
      range.clearSnapshot();
    } else {
      range.setSnapshot(SnapshotPlace.newBuilder().setPartValue(place.getPartValue() + 1));
    }
  }

  /** Joins the neighbours that differ only in their bounds. */
  static List<ChangeRange> join(List<ChangeRange> ranges) {
    List<ChangeRange> joined = new ArrayList<>();
    for (ChangeRange range : ranges) {
      if (!joined.isEmpty() && unbounded(joined.getLast()).equals(unbounded(range))) {
        joined.add(joined.removeLast().toBuilder().setEnd(range.getEnd()).build());
      } else {
        joined.add(range);
      }
    }
    return joined;
  }

  private static ChangeRange unbounded(ChangeRange range) {
    return range.toBuilder().clearStart().clearEnd().build();
  }

  /** Divides a position at the boundaries within it. */
  static List<ChangePosition> divide(ChangePosition position, NavigableSet<ByteString> boundaries) {
    List<ChangePosition.Builder> parts = new ArrayList<>();
    for (ChangeRange range : cut(position.getRangesList(), boundaries)) {
      if (parts.isEmpty() || boundaries.contains(range.getStart())) {
        parts.add(position.toBuilder().clearRanges().clearTurn());
      }
      parts.getLast().addRanges(range);
    }
    return parts.stream().map(ChangePosition.Builder::build).toList();
  }
}
