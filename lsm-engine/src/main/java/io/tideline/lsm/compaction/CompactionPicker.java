package io.tideline.lsm.compaction;

import io.tideline.lsm.CompactionScheme;
import io.tideline.lsm.compaction.Tiers.Stretch;
import io.tideline.lsm.seeded.SeededBug;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Chooses what to compact next. Only neighbours in age are ever merged, so runs stay ordered by
 * age. Pure: a function of sizes, times and counts.
 *
 * <p>Both kinds of {@link CompactionScheme} gather runs by size: when {@code runsPerTier}
 * neighbours are of one tier, they become one run of the next. With {@code SHORT_TTL} that stops at
 * the border of a time window, and a window that has closed is merged once more; the newest row of
 * a run says which window it belongs to. With {@code LONG_LIVED} the gathered runs are folded into
 * the last run when together they are as large as it: each fold doubles it, so a row is rewritten
 * by folds about twice, however large the last run becomes.
 *
 * <p>A walk over a range of keys looks into every run, because filters know only single keys. So
 * when nothing else is due, the newest runs are merged once walks have spent as much on their
 * blocks as the merge costs. LevelDB's seek compaction has the same reason.
 */
public final class CompactionPicker {

  /**
   * Above this many runs neighbours are merged though none are of one tier: reads pay for every
   * run. After some 450 flushes the tiers alone would keep more.
   */
  public static final int RUNS_SOFT_MAX = 16;

  /**
   * A run that spans so many windows more, since it was written when rows lived longer, does not
   * wait until all of it has expired.
   */
  private static final int WINDOWS_TO_WAIT = 4;

  /** Runs across all windows; only then are windows merged with each other. */
  private static final int WINDOWED_RUNS_MAX = 96;

  /**
   * If all but one in so many bytes of a closed window were merged before, its oldest run stays.
   */
  private static final int MERGED_ONCE_SHARE = 8;

  /** Runs of this tier are large enough to stay as they are in a closed window. */
  private static final int WINDOW_TIER_FULL = 2;

  /** Residues are small and outlive many windows: a few are allowed before they are merged. */
  private static final int RESIDUES_PER_TIER = 4;

  private static final int RESIDUES_MAX = 8;

  /** Size of a residue that is not worth looking at, as a share of a flush. */
  private static final int RESIDUE_UNIT_SHARE = 64;

  /** Merging so many stored bytes takes about as long as loading a block from the page cache. */
  private static final int MERGED_BYTES_PER_LOAD = 1 << 10;

  /** Fewer loads are only a cache that fills, and do not pay for the syncs of a merge. */
  public static final int SPARED_LOADS_MIN = 10_000;

  /** What a plan does with its runs. */
  public enum Work {
    /** Makes one run of several. */
    MERGE,
    /** All rows have expired: leaves heads and records, reads no row. */
    DROP_ROWS,
    /** Rewrites files of which half or more has expired. */
    RECLAIM,
    /** Rewrites files in the style for data that rests. */
    COOL,
    /** Divides rows anew between hot and cold tables. */
    TIER,
    /** Rewrites cold tables that lie outside the cold storage. */
    RELOCATE,
    /** Rewrites all hot runs as one; asked for by an operator. */
    ALL
  }

  /** What goes first when several engines share the threads, most urgent first. */
  public enum Urgency {
    /** Makes room and writes next to nothing: a node that always has runs to merge does it, too. */
    EXPIRED,
    TOO_MANY_RUNS,
    MERGE,
    SPACE,
    COLD
  }

  /**
   * What the picker looks at.
   *
   * @param bytes size of its files
   * @param newestMillis largest timestamp of a row, {@code Long.MIN_VALUE} if it has no row
   * @param reclaimable whether some file of it has mostly expired
   * @param coolable whether some file of it rests and is not in that style yet
   * @param walkLoads walks over keys that had to load a block of it
   */
  public record Candidate(
      long bytes, long newestMillis, boolean reclaimable, boolean coolable, long walkLoads) {
    /** Whether it holds only heads and records. */
    boolean isResidue() {
      return newestMillis == Long.MIN_VALUE;
    }
  }

  /**
   * What time it is, by the durable state.
   *
   * @param timeMillis the engine's time
   * @param expireBeforeMillis the watermark
   */
  public record Clock(long timeMillis, long expireBeforeMillis) {}

  /** Runs to work on: positions {@code [from, to)} in the list given, newest first. */
  public record Choice(int from, int to, Work work, Urgency urgency) {
    public int count() {
      return to - from;
    }
  }

  private final CompactionScheme scheme;
  private final int runsPerTier;
  private final Tiers tiers;
  private final Tiers residueTiers;

  /**
   * @param unitBytes size of an ordinary flush: what is smaller is tier 0
   */
  public CompactionPicker(CompactionScheme scheme, int runsPerTier, long unitBytes) {
    this.scheme = scheme;
    this.runsPerTier = runsPerTier;
    tiers = new Tiers(runsPerTier, unitBytes);
    residueTiers = new Tiers(RESIDUES_PER_TIER, Math.max(1, unitBytes / RESIDUE_UNIT_SHARE));
  }

  /** Picks from runs ordered newest first. */
  public Optional<Choice> pick(List<Candidate> runs, Clock clock) {
    Choice choice =
        switch (scheme.kind()) {
          case SHORT_TTL -> pickInWindows(runs, clock);
          case LONG_LIVED -> pickBySize(runs, clock);
        };
    if (choice.count() == 0) {
      choice = merge(0, paidByWalks(newestThatMayMerge(runs)), Urgency.COLD);
    }
    return Optional.ofNullable(choice.count() == 0 ? null : choice);
  }

  /** Windows stay apart, so that each can be dropped unread. */
  private List<Candidate> newestThatMayMerge(List<Candidate> runs) {
    return switch (scheme.kind()) {
      case SHORT_TTL -> {
        List<Stretch> windows = windows(runs.subList(0, oldestWithRows(runs) + 1));
        yield windows.isEmpty() ? runs : runs.subList(0, windows.getLast().to());
      }
      case LONG_LIVED -> runs;
    };
  }

  /** As many of the newest runs as the loads pay for that one run in their place had spared. */
  private static Stretch paidByWalks(List<Candidate> runs) {
    Stretch paid = Stretch.NONE;
    long bytes = 0;
    long loads = 0;
    long loadsOfOneRun = 0;
    for (int i = 0; i < runs.size(); i++) {
      Candidate run = runs.get(i);
      bytes += run.bytes();
      loads += run.walkLoads();
      loadsOfOneRun = Math.max(loadsOfOneRun, run.walkLoads());
      long price = Math.max(SPARED_LOADS_MIN, bytes / MERGED_BYTES_PER_LOAD);
      if (run.walkLoads() > 0 && loads - loadsOfOneRun >= price) {
        paid = new Stretch(0, i + 1);
      }
    }
    return paid;
  }

  /**
   * Runs that flushes made and nothing has gathered yet: the figure that back-pressure looks at. It
   * grows only while compaction falls behind. What was gathered before may have to wait for much
   * longer, and writers must not: for a large merge, or because the lifetime of rows was altered
   * and with it what is to be merged. It counts beyond what {@link CompactionScheme.Kind#SHORT_TTL}
   * keeps at most.
   */
  public int waitingRuns(List<Candidate> runs, Clock clock) {
    int waiting = Math.max(0, runs.size() - WINDOWED_RUNS_MAX);
    if (scheme.kind() == CompactionScheme.Kind.LONG_LIVED) {
      return waiting + small(runs);
    }
    for (Stretch window : windows(runs.subList(0, oldestWithRows(runs) + 1))) {
      List<Candidate> inside = runs.subList(window.from(), window.to());
      if (isClosed(runs, window, clock)) {
        Stretch unfinished = unfinished(bytes(inside));
        // Two are no backlog: partitions that were merged had one each.
        waiting += Math.max(0, small(inside.subList(unfinished.from(), unfinished.to())) - 2);
      } else {
        waiting += toGather(inside, window.from() == 0);
      }
    }
    return waiting;
  }

  /**
   * Small runs of an open window, without those that are too few to be merged and that no flush
   * joins any more: behind a larger run they stay, though compaction has nothing to do.
   *
   * @param isNewest whether flushes come beside the first run
   */
  private int toGather(List<Candidate> window, boolean isNewest) {
    int count = 0;
    int from = 0;
    for (int to = 0; to <= window.size(); to++) {
      if (to == window.size() || tiers.tier(window.get(to).bytes()) > 0) {
        boolean grows = isNewest && from == 0;
        count += grows || tiers.areTooMany(to - from) ? small(window.subList(from, to)) : 0;
        from = to + 1;
      }
    }
    return count;
  }

  /** Runs with rows that are no larger than a flush. */
  private int small(List<Candidate> runs) {
    return (int) runs.stream().filter(r -> !r.isResidue() && tiers.tier(r.bytes()) == 0).count();
  }

  private boolean isClosed(List<Candidate> runs, Stretch window, Clock clock) {
    return window(runs, window.to() - 1) < openWindow(clock);
  }

  /** Runs of all windows that are to be merged in them. */
  private int unfinishedRuns(List<Candidate> runs, Clock clock) {
    int count = 0;
    for (Stretch window : windows(runs.subList(0, oldestWithRows(runs) + 1))) {
      List<Candidate> inside = runs.subList(window.from(), window.to());
      count +=
          isClosed(runs, window, clock)
              ? Math.max(0, unfinished(bytes(inside)).count() - 1)
              : window.count();
    }
    return count;
  }

  private static final Choice NOTHING = new Choice(0, 0, Work.MERGE, Urgency.MERGE);

  private static int oldestWithRows(List<Candidate> runs) {
    int at = runs.size() - 1;
    while (at >= 0 && runs.get(at).isResidue()) {
      at--;
    }
    return at;
  }

  /** The oldest runs with rows, if all their rows have expired. */
  private Choice dropExpired(List<Candidate> runs, Clock clock) {
    int oldest = oldestWithRows(runs);
    int from = oldest + 1;
    while (from > 0 && isExpired(runs.get(from - 1), clock)) {
      from--;
    }
    return new Choice(from, oldest + 1, Work.DROP_ROWS, Urgency.EXPIRED);
  }

  private boolean isExpired(Candidate run, Clock clock) {
    boolean early = SeededBug.DROPPED_A_WINDOW_EARLY.isPlanted();
    long before = clock.expireBeforeMillis() + (early ? scheme.windowMillis() : 0);
    return !run.isResidue() && run.newestMillis() < before;
  }

  private static List<Long> bytes(List<Candidate> runs) {
    return runs.stream().map(Candidate::bytes).toList();
  }

  private static Choice merge(int base, Stretch stretch, Urgency urgency) {
    return stretch.count() < 2
        ? NOTHING
        : new Choice(base + stretch.from(), base + stretch.to(), Work.MERGE, urgency);
  }

  private Choice pickInWindows(List<Candidate> runs, Clock clock) {
    Choice expired = dropExpired(runs, clock);
    if (expired.count() > 0) {
      return expired;
    }
    int end = oldestWithRows(runs) + 1;
    Urgency urgency = urgency(runs, clock);
    int tierMax = urgency == Urgency.TOO_MANY_RUNS ? WINDOW_TIER_FULL - 1 : 0;
    Choice inWindow = pickInOneWindow(runs.subList(0, end), clock, urgency, tierMax);
    if (inWindow.count() > 0) {
      return inWindow;
    }
    List<Long> residues = bytes(runs.subList(end, runs.size()));
    Stretch due =
        residues.size() > RESIDUES_MAX
            ? new Stretch(0, residues.size())
            : residueTiers.due(residues, residueTiers.highest(residues));
    if (!due.isEmpty()) {
      return merge(end, due, Urgency.SPACE);
    }
    if (runs.size() > WINDOWED_RUNS_MAX) {
      return merge(0, Tiers.mostEqual(bytes(runs), runsPerTier), Urgency.TOO_MANY_RUNS);
    }
    return reclaim(runs, clock.expireBeforeMillis() + WINDOWS_TO_WAIT * scheme.windowMillis());
  }

  /**
   * The newest run with a file of which most has expired, if the run itself is not about to go: it
   * does with the last row of it and of all older runs, and one of these is not older than {@code
   * fromMillis}.
   */
  private static Choice reclaim(List<Candidate> runs, long fromMillis) {
    Choice choice = NOTHING;
    long goesAtMillis = Long.MIN_VALUE;
    for (int i = runs.size() - 1; i >= 0; i--) {
      goesAtMillis = Math.max(goesAtMillis, runs.get(i).newestMillis());
      if (runs.get(i).reclaimable() && goesAtMillis >= fromMillis) {
        choice = new Choice(i, i + 1, Work.RECLAIM, Urgency.SPACE);
      }
    }
    return choice;
  }

  /**
   * @param tierMax what is gathered in the open window
   */
  private Choice pickInOneWindow(List<Candidate> runs, Clock clock, Urgency urgency, int tierMax) {
    for (Stretch window : windows(runs)) {
      List<Long> sizes = bytes(runs.subList(window.from(), window.to()));
      Stretch stretch =
          isClosed(runs, window, clock) ? unfinished(sizes) : tiers.due(sizes, tierMax);
      if (stretch.count() > 1) {
        return merge(window.from(), stretch, urgency);
      }
    }
    return NOTHING;
  }

  /**
   * The oldest neighbours of a closed window that are not full yet. If nearly all of them were
   * merged before, the oldest stays as it is: else nearly every row would be written a third time,
   * before the heads that an expired window leaves are counted.
   */
  private Stretch unfinished(List<Long> sizes) {
    int to = sizes.size();
    while (to > 0) {
      int from = to;
      long all = 0;
      long merged = 0;
      while (from > 0 && tiers.tier(sizes.get(from - 1)) < WINDOW_TIER_FULL) {
        from--;
        all += sizes.get(from);
        merged += tiers.tier(sizes.get(from)) > 0 ? sizes.get(from) : 0;
      }
      boolean oldestStays =
          from < to && tiers.tier(sizes.get(to - 1)) > 0 && merged > all - all / MERGED_ONCE_SHARE;
      Stretch stretch = new Stretch(from, oldestStays ? to - 1 : to);
      if (stretch.count() > 1) {
        return stretch;
      }
      to = Math.min(from, to - 1);
    }
    return Stretch.NONE;
  }

  private long openWindow(Clock clock) {
    return Math.floorDiv(clock.timeMillis(), scheme.windowMillis());
  }

  /** The runs of each window, the oldest window first. */
  private List<Stretch> windows(List<Candidate> runs) {
    List<Stretch> windows = new ArrayList<>();
    int to = runs.size();
    while (to > 0) {
      int from = to - 1;
      long window = window(runs, from);
      while (from > 0 && window(runs, from - 1) <= window) {
        from--;
      }
      windows.add(new Stretch(from, to));
      to = from;
    }
    return windows;
  }

  /** The window of a run by its newest row, which is none for heads. */
  private long window(List<Candidate> runs, int at) {
    return runs.get(at).isResidue()
        ? Long.MIN_VALUE
        : Math.floorDiv(runs.get(at).newestMillis(), scheme.windowMillis());
  }

  private Choice pickBySize(List<Candidate> runs, Clock clock) {
    Choice expired = dropExpired(runs, clock);
    if (expired.count() > 0) {
      return expired;
    }
    Urgency urgency = urgency(runs, clock);
    List<Long> bytes = bytes(runs);
    for (Stretch stretch : List.of(fold(bytes), gather(bytes))) {
      if (stretch.count() > 1) {
        return merge(0, stretch, urgency);
      }
    }
    Choice reclaim = reclaim(runs, Long.MIN_VALUE);
    if (reclaim.count() > 0) {
      return reclaim;
    }
    int last = runs.size() - 1;
    return last >= 0 && runs.get(last).coolable()
        ? new Choice(last, last + 1, Work.COOL, Urgency.COLD)
        : NOTHING;
  }

  /** Neighbours of one tier, or else, if there are too many runs, those most alike. */
  private Stretch gather(List<Long> bytes) {
    Stretch due = tiers.due(bytes, tiers.highest(bytes));
    return due.isEmpty() && bytes.size() > RUNS_SOFT_MAX
        ? Tiers.mostEqual(bytes, runsPerTier)
        : due;
  }

  /** The gathered runs and the last one, if they are as large as it. */
  private Stretch fold(List<Long> bytes) {
    int last = bytes.size() - 1;
    int from = 0;
    while (from < last && tiers.tier(bytes.get(from)) == 0) {
      from++;
    }
    long gathered = 0;
    for (int i = from; i < last; i++) {
      gathered += bytes.get(i);
    }
    return from < last && gathered >= bytes.get(last) ? new Stretch(from, last + 1) : Stretch.NONE;
  }

  /**
   * Picks among runs that are newer than those of a plan under way: only what must not wait for it,
   * gathering small runs.
   */
  public Optional<Choice> pickBeside(List<Candidate> newer, Clock clock) {
    Choice choice =
        switch (scheme.kind()) {
          case SHORT_TTL -> pickInOneWindow(newer, clock, Urgency.MERGE, 0);
          case LONG_LIVED -> merge(0, tiers.due(bytes(newer), 0), Urgency.MERGE);
        };
    return Optional.ofNullable(choice.count() == 0 ? null : choice);
  }

  /**
   * Picks among runs that are newer than the oldest of a merge for which the disk has no room. A
   * fold stays due, perhaps for good: tiers must be gathered all the same. An open window needs no
   * more than {@link #pickBeside}.
   */
  public Optional<Choice> pickInstead(List<Candidate> newer, Clock clock) {
    Choice choice =
        switch (scheme.kind()) {
          case SHORT_TTL -> NOTHING;
          case LONG_LIVED -> merge(0, gather(bytes(newer)), urgency(newer, clock));
        };
    return Optional.ofNullable(choice.count() == 0 ? null : choice);
  }

  /** How urgent it is to merge some of these runs. */
  private Urgency urgency(List<Candidate> runs, Clock clock) {
    int toMerge =
        switch (scheme.kind()) {
          case SHORT_TTL -> unfinishedRuns(runs, clock);
          case LONG_LIVED -> runs.size();
        };
    return toMerge > RUNS_SOFT_MAX ? Urgency.TOO_MANY_RUNS : Urgency.MERGE;
  }
}
