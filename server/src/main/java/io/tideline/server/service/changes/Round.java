package io.tideline.server.service.changes;

import io.grpc.Status;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ChangePosition;
import io.tideline.proto.v1.ReadChangesResponse;
import io.tideline.server.command.changes.RecentChanges;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.FailureException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * Reads the partitions of a position in turn, until a page is full. Until it is closed, it hears of
 * changes in those that it has read here.
 *
 * <p>Threading: confined to the call's thread.
 */
final class Round implements AutoCloseable {

  /** A partition that takes so long to fail is left out for a while. */
  private static final long SLOW_MILLIS = 500;

  private static final long LEFT_OUT_MILLIS = 10_000;

  private final PartitionChanges partitions;
  private final InstantSource clock;
  private final StoreDescriptor store;
  private final EventPage page;
  private final CountDownLatch news = new CountDownLatch(1);
  private final List<RecentChanges> watched = new ArrayList<>();
  private final List<ChangePosition> parts;
  private int turn;
  private int caughtUpParts;
  private boolean hasMore;
  private @Nullable FailureException away;

  Round(
      PartitionChanges partitions,
      InstantSource clock,
      StoreDescriptor store,
      ChangePosition position,
      EventPage page) {
    this.partitions = partitions;
    this.clock = clock;
    this.store = store;
    this.page = page;
    this.parts = new ArrayList<>(Ranges.divide(position, Ranges.boundaries(store)));
    this.turn = Math.floorMod(position.getTurn(), parts.size());
  }

  void run(boolean mayForward, CallContext context) throws Exception {
    int first = turn;
    for (int i = 0; i < parts.size() && !page.isFull(); i++) {
      int place = (first + i) % parts.size();
      boolean hadWholePage = page.isEmpty();
      read(place, mayForward, context);
      if (page.isFull()) {
        turn = hadWholePage ? place + 1 : place;
        hasMore = true;
      }
    }
  }

  private void read(int place, boolean mayForward, CallContext context) throws Exception {
    ChangePosition part = parts.get(place);
    long beganMillis = clock.millis();
    long leftOutMillis = part.getRanges(0).getRetryTimeMs() - beganMillis;
    if (parts.size() > 1 && leftOutMillis > 0 && leftOutMillis <= LEFT_OUT_MILLIS) {
      return;
    }
    partitions
        .recent(store, part)
        .ifPresent(
            recent -> {
              recent.watch(news);
              watched.add(recent);
            });
    try {
      RangeReader.Progress progress = partitions.read(store, part, page, mayForward, context);
      parts.set(place, progress.position());
      caughtUpParts += progress.isCaughtUp() ? 1 : 0;
      hasMore |= !progress.isCaughtUp();
    } catch (FailureException e) {
      if (ErrorMapper.code(e.failure().reason()) != Status.Code.UNAVAILABLE
          || part.getRanges(0).getCompleteTimeMs() == 0) {
        throw e;
      }
      away = e;
      if (clock.millis() - beganMillis >= SLOW_MILLIS) {
        ChangePosition.Builder later = part.toBuilder();
        later.getRangesBuilder(0).setRetryTimeMs(clock.millis() + LEFT_OUT_MILLIS);
        parts.set(place, later.build());
      }
    }
  }

  /** Whether the caller should have the page without a wait. */
  boolean hasProgress() {
    return hasMore || !page.isEmpty();
  }

  /** Opens when there may be more. */
  CountDownLatch news() {
    return news;
  }

  /** Whether {@link #news} covers the whole position. */
  boolean hearsAll() {
    return away == null && watched.size() == parts.size();
  }

  ChangePosition position() {
    ChangePosition.Builder position = parts.getFirst().toBuilder().clearRanges().setTurn(turn);
    parts.forEach(part -> position.addAllRanges(part.getRangesList()));
    return position.build();
  }

  /** Throws why a partition is away, if there is nothing else to tell. */
  void failIfStuck() {
    if (away != null && !hasProgress()) {
      throw away;
    }
  }

  ReadChangesResponse reply() {
    ChangePosition position = position();
    long completeMillis =
        position.getRangesList().stream()
            .mapToLong(range -> range.hasSnapshot() ? 0 : range.getCompleteTimeMs())
            .min()
            .orElseThrow();
    return page.toReply()
        .setPosition(Positions.encode(position))
        .setCaughtUp(caughtUpParts == parts.size())
        .setCompleteTimeMs(Math.min(completeMillis, clock.millis()))
        .build();
  }

  @Override
  public void close() {
    watched.forEach(recent -> recent.unwatch(news));
  }
}
