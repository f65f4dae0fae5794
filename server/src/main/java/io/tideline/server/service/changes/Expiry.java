package io.tideline.server.service.changes;

import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_EXPIRED;

import io.tideline.lsm.ReadView;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.internal.v1.HeldTimes;
import io.tideline.proto.v1.ChangeEvent;
import io.tideline.server.command.PartitionOptions;
import java.io.IOException;
import java.util.List;

/**
 * Tells a reader what the store's TTL has removed.
 *
 * <p>Expiry writes no note, and its rows cannot be read. So one event names the time before which
 * all entries of a range are gone. The range remembers between which append times its reader may
 * hold entries, and gets no event while none of those has expired.
 */
final class Expiry {

  /** Where entries expire all the time, each range gets an event this often. */
  private static final long PAUSE_MILLIS_MAX = 60_000;

  /** With a short TTL, it gets so many within one. */
  private static final int EVENTS_PER_TTL = 10;

  private final boolean isActive;
  private final long expiredBeforeMillis;
  private final long pauseMillis;
  private final long nowMillis;

  Expiry(ReadView view, long nowMillis) throws IOException {
    PartitionOptions options = PartitionOptions.in(view).orElseThrow();
    this.isActive = options.version().isAtLeast(ClusterVersion.V0_8);
    this.expiredBeforeMillis = view.state().expireBeforeMillis();
    this.pauseMillis = Math.min(PAUSE_MILLIS_MAX, options.store().getTtlMs() / EVENTS_PER_TTL);
    this.nowMillis = nowMillis;
  }

  /** A new reader may have read the entries that the store has now. */
  void begin(ChangeRange.Builder range, long oldestEntryMillis) {
    if (isActive) {
      range.setHeld(held(Math.max(oldestEntryMillis, expiredBeforeMillis), nowMillis));
    }
  }

  /** Returns false if the page has no room for an event that is due. */
  boolean send(ChangeRange.Builder range, EventPage page) {
    if (!isActive) {
      return true;
    }
    if (!range.hasHeld()) {
      range.setHeld(held(0, nowMillis)); // It is from before 0.8, or an erasure has joined two.
    }
    HeldTimes held = range.getHeld();
    boolean isDue =
        expiredBeforeMillis > Math.min(held.getNewestMs(), held.getOldestMs() + pauseMillis);
    if (isEmpty(held) || !isDue) {
      return true;
    }
    ChangeEvent.Builder event =
        ChangeEvent.newBuilder().setKind(CHANGE_EVENT_KIND_EXPIRED).setTimeMs(nowMillis);
    event
        .getExpiredBuilder()
        .setBeforeTimeMs(expiredBeforeMillis)
        .setStart(range.getStart())
        .setEnd(range.getEnd());
    if (!page.offer(event.build().toByteString())) {
      return false;
    }
    range.setHeld(held(expiredBeforeMillis, held.getNewestMs()));
    return true;
  }

  /** Notes that the reader gets an entry with this append time. */
  static void noteSent(ChangeRange.Builder range, long appendMillis) {
    if (range.hasHeld()) {
      range.setHeld(union(range.getHeld(), held(appendMillis, appendMillis)));
    }
  }

  /** Gives the ranges of one partition the same times, so that they can be joined after a merge. */
  static void level(List<ChangeRange.Builder> ranges) {
    if (ranges.stream().allMatch(ChangeRange.Builder::hasHeld)) {
      HeldTimes all =
          ranges.stream().map(ChangeRange.Builder::getHeld).reduce(Expiry::union).orElseThrow();
      ranges.forEach(range -> range.setHeld(all));
    }
  }

  private static HeldTimes union(HeldTimes one, HeldTimes other) {
    if (isEmpty(one) || isEmpty(other)) {
      return isEmpty(one) ? other : one;
    }
    return held(
        Math.min(one.getOldestMs(), other.getOldestMs()),
        Math.max(one.getNewestMs(), other.getNewestMs()));
  }

  private static boolean isEmpty(HeldTimes held) {
    return held.getOldestMs() > held.getNewestMs();
  }

  private static HeldTimes held(long oldestMillis, long newestMillis) {
    return HeldTimes.newBuilder().setOldestMs(oldestMillis).setNewestMs(newestMillis).build();
  }
}
