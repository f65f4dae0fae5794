package io.tideline.server.service.changes;

import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_ERASED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;

import io.tideline.lsm.ReadView;
import io.tideline.proto.internal.v1.ChangePass;
import io.tideline.proto.internal.v1.ChangePosition;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.v1.ChangeEvent;
import io.tideline.proto.v1.ChangeStreamOptions;
import io.tideline.server.command.ChangeNotes;
import io.tideline.server.command.ErasureMarks;
import io.tideline.server.command.IdFloor;
import io.tideline.server.command.changes.RecentChanges;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;

/** Reads the changes of ranges that lie in one partition, from one linearizable view. */
final class RangeReader {

  /** By how much the clocks of two nodes may differ. */
  private static final long SKEW_MILLIS = 10_000;

  /**
   * @param isCaughtUp whether the view has nothing after the position
   */
  record Progress(ChangePosition position, boolean isCaughtUp) {}

  private final ReadView view;
  private final RecentChanges recent;
  private final EventPage page;
  private final long nowMillis;
  private final long oldestEntryMillis;

  /**
   * @param clockMillis taken before the view was asked for
   * @param oldestEntryMillis of the store; only entries with their own times are older
   */
  RangeReader(
      ReadView view,
      RecentChanges recent,
      EventPage page,
      long clockMillis,
      long oldestEntryMillis) {
    this.oldestEntryMillis = oldestEntryMillis;
    this.view = view;
    this.recent = recent;
    this.page = page;
    // Notes are stamped no earlier than the partition's time, and expire by it.
    this.nowMillis = Math.max(clockMillis, view.state().timeMillis());
  }

  /** Adds events to the page. A range without a time is only placed at the end of the stream. */
  Progress read(ChangePosition position) throws IOException, InterruptedException {
    ChangeStreamOptions options =
        ChangeNotes.options(view)
            .filter(own -> own.getStreamId() == position.getStreamId())
            .orElseThrow(() -> otherStream(position));
    List<ChangeRange.Builder> ranges =
        position.getRangesList().stream().map(ChangeRange::toBuilder).toList();
    Expiry expiry = new Expiry(view, nowMillis);
    boolean isCaughtUp = true;
    try {
      // The oldest first, or a busy range would starve its neighbour after a merge.
      for (ChangeRange.Builder range :
          ranges.stream()
              .sorted(Comparator.comparingLong(ChangeRange.Builder::getIndex))
              .toList()) {
        if (range.getCompleteTimeMs() == 0) {
          begin(range);
          expiry.begin(range, oldestEntryMillis);
          isCaughtUp &= !range.hasSnapshot();
        } else {
          requireNoGap(range, options);
          isCaughtUp &=
              sendErasures(range)
                  && expiry.send(range, page)
                  && sendNotes(range)
                  && new SnapshotWalk(view, range, page).run();
        }
      }
    } finally {
      page.rest();
    }
    Expiry.level(ranges);
    List<ChangeRange> moved =
        ranges.stream().map(range -> range.clearRetryTimeMs().build()).toList();
    return new Progress(
        position.toBuilder().clearRanges().addAllRanges(Ranges.join(moved)).build(), isCaughtUp);
  }

  private static FailureException otherStream(ChangePosition position) {
    if (position.getRanges(0).getCompleteTimeMs() != 0) {
      return Positions.reset("the stream was switched off");
    }
    return Failure.of(
            ERROR_REASON_PARTITION_UNAVAILABLE,
            "a partition has yet to get the store's options; retry")
        .withRetryAfterMillis(CallContext.MOMENT_MILLIS)
        .toException();
  }

  private void begin(ChangeRange.Builder range) throws IOException {
    range
        .setIndex(view.state().position().index())
        .setCompleteTimeMs(nowMillis)
        .setFloorTimeMs(IdFloor.read(view).timeMillis())
        .setErasedTimeMs(Math.max(ErasureMarks.lastAppliedMillis(view), view.state().timeMillis()));
  }

  private void requireNoGap(ChangeRange.Builder range, ChangeStreamOptions options)
      throws IOException {
    long completeMillis = range.getCompleteTimeMs();
    long floorMillis = IdFloor.read(view).timeMillis();
    // A floor from before the position is a neighbour's, and has come with a merge.
    if (floorMillis > range.getFloorTimeMs() && floorMillis > completeMillis - SKEW_MILLIS) {
      throw Positions.reset("the store lost writes");
    }
    range.setFloorTimeMs(floorMillis);
    long retentionMillis = Positions.retentionMillis(range, options);
    if (nowMillis - completeMillis > retentionMillis) {
      throw Positions.expired(nowMillis - completeMillis, retentionMillis);
    }
  }

  /** They come first, so that what was written after an erasure also follows its event. */
  private boolean sendErasures(ChangeRange.Builder range) throws IOException {
    for (ErasureMarks.Applied erasure :
        ErasureMarks.after(view, range.getErasedTimeMs(), range.getErasedHash(), page.room() + 1)) {
      ChangeEvent.Builder event =
          ChangeEvent.newBuilder().setKind(CHANGE_EVENT_KIND_ERASED).setTimeMs(erasure.millis());
      event
          .getErasedBuilder()
          .setSalt(erasure.salt())
          .setHash(erasure.hash())
          .setStart(range.getStart())
          .setEnd(range.getEnd());
      if (!page.offer(event.build().toByteString())) {
        return false;
      }
      range.setErasedTimeMs(erasure.millis()).setErasedHash(erasure.hash());
    }
    // Later erasures get later times. So the old marks that a merge brings are not sent again.
    range
        .clearErasedHash()
        .setErasedTimeMs(Math.max(range.getErasedTimeMs(), view.state().timeMillis()));
    return true;
  }

  private boolean sendNotes(ChangeRange.Builder range) throws IOException, InterruptedException {
    if (range.hasPass() && !new NotePass(view, range, page).run(recent)) {
      return false;
    }
    // Another replica may have counted log entries without a command, which this one has not.
    long index = Math.max(range.getIndex(), view.state().position().index());
    range.setPass(ChangePass.newBuilder().setIndex(index).setCompleteTimeMs(nowMillis));
    return new NotePass(view, range, page).run(recent);
  }
}
