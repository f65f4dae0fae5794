package io.tideline.server.command.changes;

import com.google.protobuf.ByteString;
import io.tideline.manager.ErasureHash;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.internal.v1.ConsumerShare;
import io.tideline.proto.internal.v1.ConsumerState;
import io.tideline.proto.internal.v1.SnapshotPlace;
import io.tideline.proto.v1.ErasedTimelines;
import io.tideline.server.identifier.IdentifierCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Takes erased identifiers out of a consumer's positions. These only move back, so events are
 * repeated and none is lost. It runs in apply, so its result is part of the format.
 */
public final class ConsumerErasure {

  private final Map<ByteString, Set<ByteString>> hashesBySalt = new HashMap<>();

  public ConsumerErasure(List<ErasedTimelines> erased) {
    erased.forEach(
        one ->
            hashesBySalt.computeIfAbsent(one.getSalt(), _ -> new HashSet<>()).add(one.getHash()));
  }

  /** All leases get new ids: a position that a worker has yet to commit may have such a name. */
  public ConsumerState applyTo(ConsumerState state) {
    List<ConsumerShare.Builder> shares = new ArrayList<>();
    for (ConsumerShare share : state.getSharesList()) {
      List<ChangeRange> ranges = share.getPosition().getRangesList();
      if (isErased(ranges.getFirst().getStart())) {
        join(shares.getLast(), share);
      } else {
        shares.add(share.toBuilder());
      }
    }
    ConsumerState.Builder result = state.toBuilder().clearShares();
    for (ConsumerShare.Builder share : shares) {
      List<ChangeRange> ranges = withoutNames(share.getPosition().getRangesList());
      share.getPositionBuilder().clearRanges().addAllRanges(ranges);
      long leaseId = result.getLastLeaseId() + 1;
      result.setLastLeaseId(leaseId).addShares(share.setLeaseId(leaseId).clearFailure());
    }
    return result.build();
  }

  private static void join(ConsumerShare.Builder left, ConsumerShare right) {
    left.getPositionBuilder().addAllRanges(right.getPosition().getRangesList());
    left.addAllFormerWorkers(right.getFormerWorkersList());
    if (!right.getWorker().isEmpty() && !right.getWorker().equals(left.getWorker())) {
      left.addFormerWorkers(right.getWorker());
    }
  }

  private List<ChangeRange> withoutNames(List<ChangeRange> ranges) {
    List<ChangeRange> result = new ArrayList<>();
    for (ChangeRange range : ranges) {
      result.add(isErased(range.getStart()) ? earlier(result.removeLast(), range) : rewound(range));
    }
    return result;
  }

  private ChangeRange rewound(ChangeRange range) {
    ChangeRange.Builder result = range.toBuilder();
    if (isErased(range.getPass().getTimeline())) {
      result.clearPass();
    }
    if (isErased(range.getSnapshot().getTimeline())) {
      result.setSnapshot(SnapshotPlace.newBuilder().setPart(range.getSnapshot().getPart()));
    }
    return result.build();
  }

  /** One range for two neighbours, which is ahead of neither. */
  private static ChangeRange earlier(ChangeRange left, ChangeRange right) {
    ChangeRange.Builder both =
        ChangeRange.newBuilder()
            .setStart(left.getStart())
            .setEnd(right.getEnd())
            .setIndex(Math.min(left.getIndex(), right.getIndex()))
            .setCompleteTimeMs(Math.min(left.getCompleteTimeMs(), right.getCompleteTimeMs()))
            .setFloorTimeMs(Math.min(left.getFloorTimeMs(), right.getFloorTimeMs()))
            .setErasedTimeMs(Math.min(erasedThrough(left), erasedThrough(right)));
    if (left.hasSnapshot() || right.hasSnapshot()) {
      both.setSnapshot(SnapshotPlace.getDefaultInstance());
    }
    return both.build();
  }

  private static long erasedThrough(ChangeRange range) {
    return range.getErasedTimeMs() - (range.getErasedHash().isEmpty() ? 0 : 1);
  }

  private boolean isErased(ByteString identifier) {
    for (byte[] prefix : IdentifierCodec.prefixes(identifier.toByteArray())) {
      for (Map.Entry<ByteString, Set<ByteString>> salted : hashesBySalt.entrySet()) {
        if (salted.getValue().contains(ErasureHash.of(salted.getKey(), prefix))) {
          return true;
        }
      }
    }
    return false;
  }
}
