package io.tideline.server.replica;

import io.tideline.lsm.ReadView;
import io.tideline.manager.LoadHistory;
import io.tideline.manager.LoadSample;
import io.tideline.manager.LoadSplit;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandTraits;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a partition costs the node that leads it, and which of its timelines do. The unit is one
 * small entry written, which takes a node some 10 µs of processor time. Other costs are multiples
 * of it, taken from measurements.
 *
 * <p>Threading: safe for many threads.
 */
public final class PartitionLoad {

  /** A call that asks for news or for a page takes some 42 µs, most of it for the call itself. */
  static final int READ_COST = 4;

  /** Each further timeline that a call looks at takes some microseconds. */
  static final int TIMELINES_PER_COST = 4;

  /** An entry of 16 KiB takes about ten times as long as one of 200 bytes. */
  static final int BYTES_PER_COST = 2 << 10;

  /** Samples are kept from this part of the load on at which the partition is split. */
  public static final int BUSY_PART = 10;

  /** From so much of the load on, a split does not divide a timeline's partition evenly. */
  public static final double HOT_TIMELINE_SHARE = 0.5;

  /** A look that comes sooner waited for the one before; what it saw would be chance. */
  public static final long LOOK_MILLIS_MIN = 500;

  /** Looks for which samples are kept that people want to see: a minute. */
  private static final int SHOWN_LOOKS = 60;

  private final LoadSampler writes;
  private final LoadSampler reads;
  private final TimelineLimits limits;

  /** Apart from the others, because neither a split nor another leader takes them off this node. */
  private final LoadSampler followerReads;

  /** What those cost a second, at the last look. */
  private volatile long followerLoad;

  /** Written by {@link #look} and {@link #looked}, whose callers take turns. */
  private volatile LoadHistory history = LoadHistory.begin(0);

  /** Likewise; -1 before the first look. */
  private long lookedMillis = -1;

  /** How many looks more samples are kept for people. */
  private final AtomicInteger shownLooks = new AtomicInteger();

  PartitionLoad(long partitionId, TimelineLimits limits) {
    this.limits = limits;
    this.writes = new LoadSampler(partitionId);
    this.reads = new LoadSampler(~partitionId);
    this.followerReads = new LoadSampler(~partitionId);
  }

  /** As {@link TimelineLimits#take}, of what a client wants this node to write as the leader. */
  @Nullable PartialWrite take(List<Command> commands) {
    return limits.take(commands);
  }

  /** Counts commands that this node has written as the leader. */
  void wrote(List<Command> commands) {
    for (Command command : commands) {
      CommandTraits.forEachWrite(command, this::wrote);
      if (command instanceof Command.Erase) {
        // Samples hold identifiers, and people are shown them.
        Stream.of(writes, reads, followerReads).forEach(LoadSampler::forget);
      }
    }
  }

  private void wrote(byte[] timeline, int bytes) {
    int standsFor = writes.take();
    if (standsFor > 0) {
      writes.add(timeline, standsFor, ofWrite(bytes), bytes);
    }
  }

  /** What it costs to write an entry of so many bytes. */
  public static long ofWrite(int bytes) {
    return 1L + bytes / BYTES_PER_COST;
  }

  /** Counts a read that this node answers as the leader; the caller reads what is returned. */
  ReadView read(ReadView view) {
    return sampled(view, reads);
  }

  /** As {@link #read}, where another node leads. */
  ReadView readAsFollower(ReadView view) {
    return sampled(view, followerReads);
  }

  private static ReadView sampled(ReadView view, LoadSampler sampler) {
    int standsFor = sampler.take();
    return standsFor > 0 ? new SampledView(view, sampler, standsFor, sampler.seed()) : view;
  }

  /** What this replica has served since the last call, as the leader or not. */
  public Traffic takeTraffic() {
    LoadSampler.Totals written = writes.takeTotals();
    LoadSampler.Totals read = reads.takeTotals();
    LoadSampler.Totals followed = followerReads.takeTotals();
    return new Traffic(
        (double) written.accesses(),
        (double) (read.accesses() + followed.accesses()),
        (double) (written.bytes() + read.bytes() + followed.bytes()));
  }

  /**
   * Takes note of the load since the last look. Called every second or so, by one thread at a time;
   * while nobody uses the partition, more seldom.
   *
   * @param nowMillis of a clock that only goes forward
   * @param restedMillis until when there surely was no load
   * @param loadMax above which the partition is split; 0 for never
   */
  public LoadHistory look(long nowMillis, long restedMillis, long loadMax) {
    long millis = nowMillis - Math.max(lookedMillis, restedMillis);
    if (lookedMillis >= 0 && millis < LOOK_MILLIS_MIN) {
      return history;
    }
    int samples = samplesDue(loadMax);
    long written = writes.endSecond(samples);
    long read = reads.endSecond(samples);
    long followed = followerReads.endSecond(samples);
    followerLoad = lookedMillis < 0 ? 0 : perSecond(followed, millis);
    history =
        lookedMillis < 0
            ? LoadHistory.begin(nowMillis)
            : history.with(
                new LoadHistory.Second(perSecond(written, millis), perSecond(read, millis)));
    limits.look(millis, writesPerSecond(), writes.samples());
    lookedMillis = nowMillis;
    return history;
  }

  private int samplesDue(long loadMax) {
    boolean isShown = shownLooks.getAndUpdate(left -> Math.max(0, left - 1)) > 0;
    boolean isBusy =
        (loadMax > 0 && history.load(true) > loadMax / BUSY_PART)
            || limits.mayApply(writesPerSecond() * BUSY_PART);
    return isBusy ? LoadSampler.SAMPLES_KEPT : isShown ? LoadSampler.SAMPLES_SHOWN : 0;
  }

  /**
   * Has samples kept for a minute, however little the load is: somebody wants to see the timelines.
   *
   * @return whether there are some already
   */
  public boolean show() {
    shownLooks.set(SHOWN_LOOKS);
    writes.keep(LoadSampler.SAMPLES_SHOWN);
    reads.keep(LoadSampler.SAMPLES_SHOWN);
    followerReads.keep(LoadSampler.SAMPLES_SHOWN);
    return !recentOf(writes).isEmpty() || !recentOf(reads).isEmpty();
  }

  /** Of the seconds that the load is measured in. Under little load, much older ones are kept. */
  private static List<LoadSampler.Sample> recentOf(LoadSampler sampler) {
    return sampler.samples(LoadHistory.SECONDS);
  }

  private static long perSecond(long cost, long millis) {
    return cost * TimeUnit.SECONDS.toMillis(1) / millis;
  }

  /** Takes note of what is done about the load; as {@link #look}. */
  public void looked(LoadSplit outcome, long nowMillis) {
    history = history.after(outcome, nowMillis);
  }

  /**
   * Which timelines the load is in, in the seconds that {@link LoadHistory} looks at: where it was
   * before says nothing about where a partition should be cut now.
   */
  public List<LoadSample> samples(boolean withReads) {
    return Stream.concat(
            recentOf(writes).stream(), withReads ? recentOf(reads).stream() : Stream.empty())
        .map(sample -> new LoadSample(sample.timeline(), sample.cost(), sample.second()))
        .toList();
  }

  /** The timelines with the most load, the busiest first; empty while no samples are kept. */
  public List<HotTimeline> hottest(int count) {
    return HotTimeline.of(
            recentOf(writes), writesPerSecond(), recentOf(reads), readsPerSecond(), count)
        .stream()
        .map(hot -> hot.withRefused(limits.refusedPerSecond(hot.timeline())))
        .toList();
  }

  /** As {@link #hottest}; of its reads as a follower, if it has served mostly those. */
  public List<HotTimeline> hottestServed(int count) {
    long followed = followerLoad;
    return followed > perSecond()
        ? HotTimeline.of(List.of(), 0, recentOf(followerReads), followed, count)
        : hottest(count);
  }

  /** The load a second of which {@link #hottestServed} tells. */
  public long servedPerSecond() {
    return Math.max(perSecond(), followerLoad);
  }

  /** Whether a timeline is held to its limit of entries. */
  public boolean isLimiting() {
    return limits.holdsAny();
  }

  /** The load a second, of the last few; 0 where the partition is not led. */
  long perSecond() {
    return history.load(true);
  }

  /** As {@link LoadHistory#recent}. */
  public LoadHistory.Second recent() {
    return history.recent();
  }

  /** As {@link #perSecond}, of writes alone. */
  public long writesPerSecond() {
    return history.load(false);
  }

  /** As {@link #perSecond}, of reads alone. */
  public long readsPerSecond() {
    LoadHistory seen = history;
    return seen.load(true) - seen.load(false);
  }
}
