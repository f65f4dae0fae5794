package io.tideline.client;

import io.tideline.proto.v1.CountUnreadResponse;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the entries after a reader's cursors, and counts those that an {@link UnreadFilter} lets
 * through. Used once; its calls follow one another.
 */
@SuppressWarnings("deprecation") // It implements what is deprecated.
final class UnreadCheck {

  /** As {@link TidelineClient#syncAsync}, with a deadline. */
  interface Sync {
    CompletableFuture<List<SyncResult>> read(SyncSpec spec, Duration deadline);
  }

  /** A badge shows "99+". */
  private static final int COUNTED_MAX = 100;

  /** Of one timeline, however few of them count: one full page. */
  private static final int READ_MAX = 1_000;

  /** Of one timeline, the CHANGE entries that are read on the way. */
  private static final int CHANGES_MAX = 2_000;

  private final Sync sync;
  private final LongSupplier nanosLeft;
  private final String store;
  private final UnreadFilter filter;
  private final List<UnreadResult> unfiltered;
  private final Map<Identifier, Tally> tallies = new LinkedHashMap<>();

  /** How far one timeline is. What is appended meanwhile does not count. */
  private final class Tally {
    private final Unread all;
    private final @Nullable Membership membership;
    private long position;

    /** How many of the entries that the server has counted were read. */
    private long passed;

    private int read;
    private int changes;
    private long counted;
    private @Nullable TidelineException error;

    Tally(Identifier timeline, Unread all, io.tideline.proto.v1.Unread wire) {
      this.all = all;
      this.membership = filter.membership(timeline);
      // A node of version 0.2.0 names no first entry.
      this.position =
          seek(
              wire.hasFirstUnreadSequenceId()
                  ? wire.getFirstUnreadSequenceId() - 1
                  : Math.min(all.lastSequenceId() - all.count(), all.cursorSequenceId()));
    }

    private long seek(long after) {
      return membership == null ? after : membership.seek(after);
    }

    boolean goesOn() {
      return error == null
          && unchecked() > 0
          && counted < COUNTED_MAX
          && read < READ_MAX
          && changes < CHANGES_MAX;
    }

    long unchecked() {
      long last = all.lastSequenceId();
      if (position >= last) {
        return 0;
      }
      // Beyond the server's cap there may be any number.
      long left = Math.max(all.isCapped() ? 1 : 0, all.count() - passed);
      return membership == null ? left : Math.min(left, membership.count(position, last));
    }

    void add(SyncResult page) {
      error = page.error();
      if (error != null) {
        return;
      }
      for (Entry entry : page.entries()) {
        if (entry.kind() != EntryKind.MESSAGE) {
          changes++;
          continue;
        }
        read++;
        if (entry.sequenceId() <= all.lastSequenceId() && !entry.recalled()) {
          passed++;
          counted += filter.counts(page.timeline().identifier(), entry) ? 1 : 0;
        }
      }
      Coverage coverage = page.coverage();
      long covered = Math.max(position, coverage.nextSequenceId() - 1);
      position = coverage.hasMore() ? seek(covered) : Membership.NONE;
    }

    UnreadResult result(TimelineKey timeline) {
      long unchecked = unchecked();
      Unread unread =
          new Unread(counted + unchecked, all.lastSequenceId(), all.cursorSequenceId(), unchecked);
      return new UnreadResult(timeline, error == null ? unread : null, error);
    }
  }

  /**
   * @param nanosLeft until the deadline of the whole call
   * @param counted what the server has counted of the asked timelines
   */
  UnreadCheck(
      Sync sync,
      LongSupplier nanosLeft,
      String store,
      UnreadFilter filter,
      List<Identifier> asked,
      CountUnreadResponse counted) {
    this.sync = sync;
    this.nanosLeft = nanosLeft;
    this.store = store;
    this.filter = filter;
    this.unfiltered = MultiRead.unread(store, asked, counted);
    for (int i = 0; i < asked.size(); i++) {
      Unread all = unfiltered.get(i).unread();
      if (all != null) {
        tallies.put(asked.get(i), new Tally(asked.get(i), all, counted.getResults(i).getUnread()));
      }
    }
  }

  /** Completes with one result for each of those given, in their order. */
  CompletableFuture<List<UnreadResult>> readOn() {
    long left = nanosLeft.getAsLong();
    if (left <= 0 || tallies.values().stream().noneMatch(Tally::goesOn)) {
      return CompletableFuture.completedFuture(unfiltered.stream().map(this::checked).toList());
    }
    SyncSpec.Builder next =
        SyncSpec.builder(store)
            .limit(READ_MAX)
            .limitPerTimeline(COUNTED_MAX)
            .projection(filter.projection());
    tallies.forEach(
        (timeline, tally) -> {
          if (tally.goesOn()) {
            next.after(timeline, tally.position);
          }
        });
    return Futures.then(
        Futures.handle(sync.read(next.build(), Duration.ofNanos(left)), this::add, this::fail),
        defect -> defect.isPresent() ? CompletableFuture.failedFuture(defect.get()) : readOn());
  }

  private Optional<Throwable> add(List<SyncResult> pages) {
    pages.forEach(this::add);
    return Optional.empty();
  }

  /** A call that fails costs only the timelines that it was for. Returns any other failure. */
  private Optional<Throwable> fail(Throwable failure) {
    if (!(failure instanceof TidelineException error)) {
      return Optional.of(failure);
    }
    tallies.values().stream().filter(Tally::goesOn).forEach(tally -> tally.error = error);
    return Optional.empty();
  }

  private void add(SyncResult page) {
    Tally tally = tallies.get(page.timeline().identifier());
    if (tally != null) {
      tally.add(page);
    }
  }

  private UnreadResult checked(UnreadResult result) {
    Tally tally = tallies.get(result.timeline().identifier());
    return tally == null ? result : tally.result(result.timeline());
  }
}
