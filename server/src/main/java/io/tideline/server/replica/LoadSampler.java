package io.tideline.server.replica;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the cost of accesses to timelines from one in so many of them, about {@link
 * #SAMPLES_PER_SECOND} a second. An access that is no sample costs one atomic step.
 *
 * <p>The gaps between samples are drawn by lot: callers that go through their timelines in turn
 * would else meet the sampler at the same one each time.
 *
 * <p>Threading: safe for many threads.
 */
final class LoadSampler {

  /**
   * Enough for the load of a second to be right within some percent, and for those of three seconds
   * to tell where a partition is to be cut.
   */
  static final int SAMPLES_PER_SECOND = 250;

  /** Those of some seconds, also if a burst brings more of them than usual. */
  static final int SAMPLES_KEPT = 2_048;

  /** Enough for people to see the busiest timelines, of each partition of a node. */
  static final int SAMPLES_SHOWN = 128;

  /**
   * An access that was looked at.
   *
   * @param accesses for how many it stands
   * @param cost of all of those
   * @param second in which it was taken, counted by {@link #endSecond}
   */
  record Sample(byte[] timeline, int accesses, long cost, long second) {}

  /** Accesses and their bytes, as far as samples tell. */
  record Totals(long accesses, long bytes) {}

  /** Keeps numbers small where nobody looks at them. */
  private static final int GAP_MAX = 1 << 20;

  /** Accesses until the next sample. */
  private final AtomicInteger left = new AtomicInteger(1);

  // Guarded by this.
  private final SplittableRandom random;

  /** For how many accesses the next sample stands: the mean of the gaps. */
  private int gap = 1;

  private long accesses;
  private long cost;
  private long second;

  // Since takeTotals was called.
  private long totalAccesses;
  private long totalBytes;

  /** Null while nobody needs them. */
  private Sample @Nullable [] kept;

  private int next;

  LoadSampler(long seed) {
    this.random = new SplittableRandom(seed);
  }

  /**
   * Counts an access.
   *
   * @return for how many it stands; 0 if it is no sample
   */
  int take() {
    return left.decrementAndGet() == 0 ? taken() : 0;
  }

  private synchronized int taken() {
    int standsFor = gap;
    accesses += standsFor;
    // In a burst the gaps grow at once, so that it does not drive out all other samples.
    draw(Math.max(gap, gapFor(accesses)));
    return standsFor;
  }

  private static int gapFor(long accessesPerSecond) {
    return Math.toIntExact(Math.clamp(accessesPerSecond / SAMPLES_PER_SECOND, 1, GAP_MAX));
  }

  private void draw(int mean) {
    gap = mean;
    left.set(1 + random.nextInt(2 * mean - 1));
  }

  /** For who needs lots of his own. */
  synchronized long seed() {
    return random.nextLong();
  }

  /**
   * Adds a sample.
   *
   * @param standsFor what {@link #take} answered
   * @param each its cost
   * @param bytes that it wrote or read
   */
  synchronized void add(byte[] timeline, int standsFor, long each, long bytes) {
    totalAccesses += standsFor;
    totalBytes += standsFor * bytes;
    cost += standsFor * each;
    Sample[] samples = kept;
    if (samples != null) {
      samples[next] = new Sample(timeline, standsFor, standsFor * each, second);
      next = (next + 1) % samples.length;
    }
  }

  /** Those since the last call. */
  synchronized Totals takeTotals() {
    Totals totals = new Totals(totalAccesses, totalBytes);
    totalAccesses = 0;
    totalBytes = 0;
    return totals;
  }

  /**
   * Ends a second.
   *
   * @param keep how many samples are kept from now on; as many as before if those were more, and
   *     none for 0
   * @return the cost of all accesses since the last call, as far as samples tell
   */
  synchronized long endSecond(int keep) {
    final long ended = cost;
    draw(gapFor(accesses));
    accesses = 0;
    cost = 0;
    second++;
    if (keep == 0) {
      kept = null;
      next = 0;
    } else {
      keep(keep);
    }
    return ended;
  }

  /** Keeps so many samples from now on, or more; those that there are stay. */
  synchronized void keep(int count) {
    Sample[] samples = kept;
    if (samples == null) {
      kept = new Sample[count];
    } else if (samples.length < count) {
      next = Math.toIntExact(Arrays.stream(samples).filter(Objects::nonNull).count());
      kept = Arrays.copyOf(samples, count);
    }
  }

  /** Drops the samples that are kept. */
  synchronized void forget() {
    Sample[] samples = kept;
    if (samples != null) {
      Arrays.fill(samples, null);
      next = 0;
    }
  }

  /** Those that are kept, in no order. */
  synchronized List<Sample> samples() {
    Sample[] samples = kept;
    return samples == null ? List.of() : Arrays.stream(samples).filter(Objects::nonNull).toList();
  }

  /** Those of so many seconds that have ended last, and of the one under way. */
  synchronized List<Sample> samples(int seconds) {
    long first = second - seconds;
    return samples().stream().filter(sample -> sample.second() >= first).toList();
  }
}
