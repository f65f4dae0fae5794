package io.tideline.server.service.messenger.device;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.tideline.proto.internal.v1.Dropped;
import io.tideline.proto.internal.v1.MemberRead;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.server.command.SkippedIds;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.failpoint.SmallLimit;
import io.tideline.server.messenger.Sight;
import io.tideline.server.messenger.Sight.Range;
import io.tideline.server.service.read.TimelineFacts;
import java.io.IOException;
import java.util.List;

/**
 * The ids of one conversation that a device without state may have, and that are removed without a
 * CHANGE entry: by a trim, a cap or a TTL, by hiding, or with a membership.
 *
 * <p>The device stands at 9, and has dropped the ids through 2. The conversation is now trimmed
 * through 4, and the user has hidden 7 and 12. The device is told of 3, 4 and 7. It never gets 12.
 *
 * <p>Lifetime: that of the view.
 */
final class Removals {
  /** A rewind repeats messages, so it must spare at least so many events. */
  private static final int SPARED_EVENTS_MIN = 1_000;

  /** Gets the ids in rising order. */
  interface Sink {
    /**
     * Returns whether the id had room.
     *
     * @param after what the device has then dropped
     */
    boolean take(long sequenceId, Dropped after);
  }

  private final Dropped told;
  private final Dropped present;
  private final Sight oldest;
  private final Sight hidden;
  private final long remainingCount;

  Removals(TimelineFacts facts, MemberState member, Sight sight, MemberRead read)
      throws IOException {
    this.told = read.getDropped();
    // Without a TTL, the ids before the first entry are deleted ones, which were announced.
    long gone = facts.expireBeforeMillis() > 0 ? facts.firstRetained() - 1 : facts.trimmedThrough();
    long through = Math.max(0, Math.max(gone, sight.ranges().getFirst().after()));
    List<Range> ranges = Sight.rangesOf(member.getHiddenList());
    this.present = Dropped.newBuilder().setThrough(through).setHiddenHash(hash(ranges)).build();

    long held = read.getAfter();
    // A device that stands before its user's first id has messages of an erased membership.
    long first = MemberIds.mayHaveAfter(member);
    long from =
        read.getIsAdopted() && first <= held
            ? Math.max(told.getThrough(), first)
            : told.getThrough();
    Range old = new Range(from, Math.min(through, held));
    List<Range> untold = untold(member, ranges);
    boolean hasAny = old.after() < old.through() || !untold.isEmpty();
    List<Range> skipped = hasAny ? skipped(facts) : List.of();
    this.oldest = ids(List.of(old)).without(skipped);
    this.hidden =
        ids(untold)
            .without(Sight.merged(List.of(new Range(0, through), new Range(held, Sight.OPEN))))
            .without(skipped);
    this.remainingCount = sight.without(skipped).count(through, held);
  }

  /** The hidden ranges of which the device may not have heard. */
  private List<Range> untold(MemberState member, List<Range> ranges) {
    if (told.getHiddenHash() == present.getHiddenHash()) {
      return told.getHiddenAfter() == 0
          ? List.of()
          : ids(ranges).without(List.of(new Range(0, told.getHiddenAfter()))).ranges();
    }
    // Mostly it lacks only the last call's.
    List<Range> earlier =
        ids(ranges).without(Sight.rangesOf(List.of(member.getNewlyHidden()))).ranges();
    return told.getHiddenAfter() == 0 && told.getHiddenHash() == hash(earlier)
        ? ids(ranges).without(earlier).ranges()
        : ranges;
  }

  private static List<Range> skipped(TimelineFacts facts) throws IOException {
    return SkippedIds.from(0, facts.lastSequenceId(), facts.view(), facts.timeline())
        .gaps()
        .stream()
        .map(gap -> new Range(gap.after(), gap.through()))
        .toList();
  }

  private static Sight ids(List<Range> ranges) {
    List<Range> filled = ranges.stream().filter(it -> it.after() < it.through()).toList();
    return filled.isEmpty() ? Sight.NONE : new Sight(filled, false, false);
  }

  /** 0 for no ids, and else positive. Positions have it, so it never changes. */
  private static long hash(List<Range> ranges) {
    Sight ids = ids(ranges);
    if (ids.equals(Sight.NONE)) {
      return 0;
    }
    Hasher hasher = Hashing.murmur3_128().newHasher();
    ids.ranges().forEach(range -> hasher.putLong(range.after()).putLong(range.through()));
    return (hasher.hash().asLong() >>> Short.SIZE) + 1;
  }

  /** What the device has dropped once it is told all, or is rewound. */
  Dropped present() {
    return present;
  }

  /** Whether it is far cheaper to send the remaining messages again. */
  boolean needRewind() {
    return oldest.count(0, Sight.OPEN) + hidden.count(0, Sight.OPEN)
        > remainingCount + SmallLimit.DELETED_EVENTS.or(SPARED_EVENTS_MIN);
  }

  /** Returns whether all had room. */
  boolean tell(Sink sink) {
    for (Range range : oldest.ranges()) {
      for (long id = range.start(); id < range.end(); id++) {
        if (!sink.take(id, told.toBuilder().setThrough(id).build())) {
          return false;
        }
      }
    }
    for (Range range : hidden.ranges()) {
      for (long id = range.start(); id < range.end(); id++) {
        if (!sink.take(id, present.toBuilder().setHiddenAfter(id).build())) {
          return false;
        }
      }
    }
    return true;
  }
}
