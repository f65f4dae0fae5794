package io.tideline.server.search.index;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.Nullable;

/**
 * What has happened to each timeline since a refresh, so that a search of some timelines can do
 * without the next one. If they have only got a few more messages, it reads those from the rows.
 * The rows also tell what was trimmed.
 *
 * <p>A refresh serves all later searches, whereas each search pays for the messages that it reads.
 * So once searches have together spent what a refresh costs, the next one refreshes. Costs are in
 * short messages. A message keeps its words once it was read, and then costs only the searches that
 * have those words.
 *
 * <p>Threading: guarded by its {@link IndexFeed}.
 */
final class RecentChanges {

  /** Of one search. Each message takes some 70 KiB of heap while it runs. */
  static final int SEARCH_COST_MAX = 32;

  /** About what writing a small segment and merging it away take. */
  static final int REFRESH_COST = 256;

  /** A message costs one more for each so many bytes. */
  private static final int COST_BYTES = 512;

  /** Some thousands of changes, beside which one refresh does not matter. */
  private static final long HEAP_BYTES_MAX = 1 << 20;

  private static final int TIMELINE_BYTES = 160;
  private static final int APPEND_BYTES = 64;

  /** Chinese has about two hashes for three bytes; English has one for five. */
  private static final int WORD_BYTES_PER_BYTE = 3;

  /** A message that the reader lacks. Threading: safe for many threads. */
  final class Append {
    private final byte[] timeline;
    private final long sequenceId;
    private final int cost;
    private final int wordBytesMax;

    /** Once a search has read the message. After an edit, no search is given this one. */
    private volatile @Nullable WordHashes words;

    private Append(byte[] timeline, long sequenceId, int cost, int wordBytesMax) {
      this.wordBytesMax = wordBytesMax;
      this.timeline = timeline;
      this.sequenceId = sequenceId;
      this.cost = cost;
    }

    byte[] timeline() {
      return timeline;
    }

    long sequenceId() {
      return sequenceId;
    }

    /** Its words, which it keeps if they fit the heap that is counted for them. */
    WordHashes words(Supplier<WordHashes> analysis) {
      WordHashes known = Objects.requireNonNullElseGet(words, analysis);
      words = known.bytes() <= wordBytesMax ? known : null;
      return known;
    }

    boolean isRuledOut(Predicate<WordHashes> mayMatch) {
      WordHashes known = words;
      return known != null && !mayMatch.test(known);
    }

    /** A search has claimed it, but did not have to index it. */
    void refund() {
      spent.addAndGet(-cost);
    }
  }

  /** What the reader lacks: some messages, and the trims of some timelines. */
  record Missing(List<Append> appends, List<byte[]> trimmed) {
    static final Missing NOTHING = new Missing(List.of(), List.of());
  }

  private static final class Timeline {
    private final byte[] key;

    /** Complete unless the cost is above {@link #SEARCH_COST_MAX}. */
    private final List<Append> appends = new ArrayList<>(1);

    private long cost;
    private boolean isTrimmed;

    Timeline(byte[] key) {
      this.key = key;
    }
  }

  private final long since;
  private final Map<BytesRef, Timeline> changed = new HashMap<>();
  private long heapBytes;
  private final AtomicLong spent = new AtomicLong();

  /**
   * @param since the position of the refresh
   */
  RecentChanges(long since) {
    this.since = since;
  }

  long since() {
    return since;
  }

  long heapBytes() {
    return heapBytes;
  }

  /** Returns false if it has lost track, and must not be asked any more. */
  boolean add(IndexFeed.Batch batch) {
    if (batch.position() <= since) {
      return true; // After a start the log comes again.
    }
    for (Change change : batch.changes()) {
      // Nobody knows which timelines begin with an erased prefix.
      if (change.action() == Change.Action.ERASE || heapBytes > HEAP_BYTES_MAX) {
        return false;
      }
      add(change);
    }
    return true;
  }

  private void add(Change change) {
    Timeline timeline =
        changed.computeIfAbsent(new BytesRef(change.timeline()), key -> new Timeline(key.bytes));
    if (timeline.cost == 0) {
      heapBytes += TIMELINE_BYTES + timeline.key.length;
    }
    if (change.action() == Change.Action.TRIM) {
      timeline.cost += timeline.isTrimmed ? 0 : 1;
      timeline.isTrimmed = true;
      return;
    }
    int cost =
        change.action() == Change.Action.ADD
            ? 1 + (change.value().length / COST_BYTES)
            : SEARCH_COST_MAX + 1;
    timeline.cost += cost;
    if (timeline.cost <= SEARCH_COST_MAX) {
      int wordBytes = WORD_BYTES_PER_BYTE * change.value().length;
      timeline.appends.add(new Append(timeline.key, change.sequenceId(), cost, wordBytes));
      heapBytes += APPEND_BYTES + wordBytes;
    }
  }

  /**
   * All that has happened to some timelines, for a search that will read it; empty if that search
   * is to refresh instead.
   *
   * @param timelines may repeat
   */
  Optional<Missing> claim(List<byte[]> timelines) {
    Set<Timeline> seen = new HashSet<>();
    List<Append> appends = new ArrayList<>();
    List<byte[]> trimmed = new ArrayList<>();
    long cost = 0;
    for (byte[] key : timelines) {
      Timeline timeline = changed.get(new BytesRef(key));
      if (timeline != null && seen.add(timeline)) {
        cost += timeline.cost;
        if (cost > SEARCH_COST_MAX || spent.get() + cost > REFRESH_COST) {
          return Optional.empty();
        }
        appends.addAll(timeline.appends);
        if (timeline.isTrimmed) {
          trimmed.add(timeline.key);
        }
      }
    }
    spent.addAndGet(cost);
    return Optional.of(new Missing(appends, trimmed));
  }
}
