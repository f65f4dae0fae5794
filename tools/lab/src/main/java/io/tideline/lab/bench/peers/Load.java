package io.tideline.lab.bench.peers;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The calls that one system gets. Callers draw their timelines from the same seeds for all systems.
 *
 * <p>Of {@code n} callers that append, caller {@code c} has the timelines {@code c, c + n, …} to
 * itself. So it knows every id beforehand, in whatever order the batches of all arrive.
 */
final class Load {

  private final Contender contender;
  private final Rows rows;
  private final Shape shape;

  /** By timeline; of its caller alone while appends run, and only read while none do. */
  private final long[] lastIds;

  /** As {@link #lastIds}: the value of the last fan-out to each timeline. */
  private final byte[] @Nullable [] fannedOut;

  Load(Contender contender, Rows rows, Shape shape) {
    this.contender = contender;
    this.rows = rows;
    this.shape = shape;
    this.lastIds = new long[shape.timelines()];
    this.fannedOut = new byte[shape.timelines()][];
  }

  /** Of all timelines; while no append runs. */
  long entries() {
    return Arrays.stream(lastIds).sum();
  }

  /** Callers that end when each timeline has its entries: the first of all, the second of all, … */
  List<Turn.Caller> filling() {
    return IntStream.range(0, shape.batches()).mapToObj(this::filler).toList();
  }

  private Turn.Caller filler(int caller) {
    int own = ownTimelines(caller, shape.batches());
    long all = (long) own * shape.entries();
    return new Turn.Caller() {
      private long sent;

      @Override
      public Turn.@Nullable Call next() {
        if (sent == all) {
          return null;
        }
        int[] timelines = new int[(int) Math.min(shape.batchAppends(), all - sent)];
        Arrays.setAll(timelines, i -> caller + (int) ((sent + i) % own) * shape.batches());
        sent += timelines.length;
        return append(caller, timelines);
      }
    };
  }

  /** Tells the system that it is filled. */
  void filled() {
    contender.filled();
  }

  /** Callers that end when they have read of each timeline what a workload has written last. */
  List<Turn.Caller> readingBack(Workload written) {
    AtomicInteger next = new AtomicInteger();
    return IntStream.range(0, shape.inFlight())
        .<Turn.Caller>mapToObj(
            caller ->
                () -> {
                  int timeline = next.getAndIncrement();
                  if (timeline >= shape.timelines()) {
                    return null;
                  }
                  return written.fansOut() ? pullLast(caller, timeline) : pull(caller, timeline);
                })
        .toList();
  }

  /** Callers that never end. Those that read must come before any that append. */
  List<Turn.Caller> callers(Workload workload, int inFlight) {
    int callers =
        switch (workload) {
          case PULL, POLL -> inFlight;
          // Each needs a timeline of its own.
          case SINGLE_APPEND, PACED_APPEND, FAN_OUT_50 -> Math.min(inFlight, shape.timelines());
          case BATCHED_PULL, APPEND, FAN_OUT -> shape.batches();
        };
    return IntStream.range(0, callers)
        .mapToObj(number -> caller(workload, number, callers))
        .toList();
  }

  private Turn.Caller caller(Workload workload, int number, int callers) {
    SplittableRandom random = new SplittableRandom(number);
    return switch (workload) {
      case PULL -> () -> pull(number, random.nextInt(shape.timelines()));
      case POLL -> () -> poll(number, random.nextInt(shape.timelines()));
      case BATCHED_PULL -> () -> pullMany(number, random);
      case SINGLE_APPEND, PACED_APPEND -> () -> appendOne(number, callers, random);
      case APPEND -> () -> appendMany(number, random);
      case FAN_OUT -> () -> fanOut(number, callers, Shape.FAN_OUT_MEMBERS, random);
      case FAN_OUT_50 ->
          () -> new Turn.Call(1, fanOut(number, callers, Shape.GROUP_MEMBERS, random).done());
    };
  }

  private Turn.Call pull(int caller, int timeline) {
    Rows.Expected reply = rows.newest(timeline, lastIds[timeline]);
    return new Turn.Call(1, contender.newest(caller, reply).thenRun(reply::requireAll));
  }

  private Turn.Call pullLast(int caller, int timeline) {
    long last = lastIds[timeline];
    Rows.Expected reply = rows.only(timeline, last, fannedOut[timeline]);
    return new Turn.Call(1, contender.after(caller, last - 1, reply).thenRun(reply::requireAll));
  }

  private Turn.Call poll(int caller, int timeline) {
    long last = lastIds[timeline];
    Rows.Expected reply = rows.after(timeline, last, last);
    return new Turn.Call(1, contender.after(caller, last, reply).thenRun(reply::requireAll));
  }

  private Turn.Call pullMany(int caller, SplittableRandom random) {
    int after = shape.entries() - Shape.PULL_ENTRIES;
    List<Rows.Expected> replies = new ArrayList<>(Shape.BATCH_PULLS);
    random
        .ints(0, shape.timelines())
        .distinct()
        .limit(Shape.BATCH_PULLS)
        .forEach(timeline -> replies.add(rows.after(timeline, after, lastIds[timeline])));
    CompletableFuture<?> answered = contender.afterEach(caller, after, replies);
    return new Turn.Call(
        replies.size(), answered.thenRun(() -> replies.forEach(Rows.Expected::requireAll)));
  }

  private Turn.Call appendOne(int caller, int callers, SplittableRandom random) {
    int timeline = anyOwnTimeline(caller, callers, random);
    return new Turn.Call(1, contender.appendOne(caller, timeline, ++lastIds[timeline]));
  }

  private Turn.Call appendMany(int caller, SplittableRandom random) {
    int[] timelines = new int[shape.batchAppends()];
    Arrays.setAll(timelines, _ -> anyOwnTimeline(caller, shape.batches(), random));
    return append(caller, timelines);
  }

  /** The members are spread evenly over the caller's timelines, from any one on. */
  private Turn.Call fanOut(int caller, int callers, int members, SplittableRandom random) {
    int own = ownTimelines(caller, callers);
    int[] timelines = new int[Math.min(members, own)];
    int first = random.nextInt(own);
    int stride = own / timelines.length;
    Arrays.setAll(timelines, i -> caller + ((first + i * stride) % own) * callers);
    long[] ids = nextIds(timelines);
    byte[] value = rows.value(timelines[0], ids[0]);
    for (int timeline : timelines) {
      fannedOut[timeline] = value;
    }
    return new Turn.Call(ids.length, contender.fanOut(caller, timelines, ids, value));
  }

  private Turn.Call append(int caller, int[] timelines) {
    return new Turn.Call(timelines.length, contender.append(caller, timelines, nextIds(timelines)));
  }

  private long[] nextIds(int[] timelines) {
    long[] ids = new long[timelines.length];
    for (int i = 0; i < ids.length; i++) {
      ids[i] = ++lastIds[timelines[i]];
    }
    return ids;
  }

  private int ownTimelines(int caller, int callers) {
    return Math.ceilDiv(shape.timelines() - caller, callers);
  }

  private int anyOwnTimeline(int caller, int callers, SplittableRandom random) {
    return caller + random.nextInt(ownTimelines(caller, callers)) * callers;
  }
}
