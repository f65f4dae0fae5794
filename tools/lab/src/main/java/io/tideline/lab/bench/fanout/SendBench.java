package io.tideline.lab.bench.fanout;

import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.lab.bench.BenchStore;
import io.tideline.lab.bench.JavaHeap;
import io.tideline.server.log.GroupLogOptions;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import org.HdrHistogram.Histogram;

/**
 * Compares a send by one call with one by three calls, on the same nodes and in alternating slices.
 */
final class SendBench {
  private static final int MESSAGES = 1_024;
  private static final int BIG_GROUP = 500;

  /** As many as the fan-outs of this size have. */
  private static final int BIG_GROUP_CALLERS = 8;

  private static final int BUSY_GROUP = 200;
  private static final int BUSY_GROUP_MESSAGES = 2_000;
  private static final int INBOX_WRITES_GOAL = 40_000;

  private static final int BACKLOG_FACTOR = 10;
  private static final int FILLER_BYTES = 64 << 10;

  /** Lets the nodes' threads fall asleep between two timed messages. */
  private static final Duration IDLE = Duration.ofMillis(5);

  record Settings(
      int partitions, int users, int valueBytes, int callers, Duration length, Duration warmUp) {

    /** Spreads so many numbered timelines evenly over the partitions. */
    StoreSpec.Builder store(String name, int timelines) {
      StoreSpec.Builder spec =
          StoreSpec.builder(name).identifierField("user", IdentifierType.STRING);
      for (long i = 1; i < partitions; i++) {
        spec.splitPoint(Identifier.of(BenchStore.name((int) (i * timelines / partitions))));
      }
      return spec;
    }
  }

  private final LocalCluster cluster;
  private final TidelineClient client;
  private final Settings settings;
  private final LongSupplier nanoClock;
  private final List<Message> messages;
  private final ThreeCalls three;
  private final OneCall one;

  SendBench(
      LocalCluster cluster, TidelineClient client, Settings settings, LongSupplier nanoClock) {
    this.cluster = cluster;
    this.client = client;
    this.settings = settings;
    this.nanoClock = nanoClock;
    this.messages = BenchStore.messages(MESSAGES, settings.valueBytes);
    client
        .stores()
        .create(settings.store(ThreeCalls.INBOXES, settings.users).ttl(Sender.INBOX_TTL).build());
    client
        .stores()
        .create(settings.store(OneCall.INBOXES, settings.users).ttl(Sender.INBOX_TTL).build());
    this.three = new ThreeCalls(client);
    this.one = new OneCall(client);
  }

  /** Tells each figure as soon as it is known. */
  void run(Consumer<Figure> figures) throws IOException, InterruptedException {
    CpuComparison cpu = new CpuComparison(cluster);
    List<Group> pairs = found(Group.of(2, settings.users));
    figures.accept(
        cpu.compare(
            "send_2_cpu_us",
            "CPU us of a send to 2: three calls, one call",
            settings.warmUp.multipliedBy(2),
            settings.length,
            sends(three, three::send, pairs, settings.callers),
            sends(one, one::send, pairs, settings.callers)));
    // These callers wait for delivery. Otherwise a backlog would build up, and make larger batches.
    List<Group> big = found(Group.of(BIG_GROUP, settings.users));
    figures.accept(
        cpu.compare(
            "send_500_cpu_us",
            "CPU us of a send to 500: three calls, one call",
            settings.warmUp.dividedBy(2),
            settings.length.dividedBy(2),
            sends(three, three::send, big, BIG_GROUP_CALLERS),
            sends(one, one::sendAndWait, big, BIG_GROUP_CALLERS)));
    figures.accept(inboxWrites());
    figures.accept(tailDelay());
    fillLogCache();
    int entries = pairs.size();
    figures.accept(
        new Figure(
            "backlog_heap_mib",
            "heap MiB with a backlog: %d entries, %d".formatted(entries, BACKLOG_FACTOR * entries),
            heapMebibytes(pairs, entries),
            heapMebibytes(pairs, BACKLOG_FACTOR * entries)));
  }

  private List<Group> found(List<Group> groups) throws InterruptedException {
    for (Sender sender : List.of(three, one)) {
      Callers.call(settings.callers, i -> i < groups.size(), i -> sender.found(groups.get(i)));
      sender.finish();
    }
    return groups;
  }

  private CpuComparison.Slice sends(
      Sender sender, BiConsumer<Group, Message> send, List<Group> groups, int callers) {
    Random random = new Random(1);
    return length -> {
      long calls =
          Callers.call(
              callers,
              Callers.during(nanoClock, length),
              i -> send.accept(groups.get(random.nextInt(groups.size())), message(i)));
      sender.finish();
      return calls;
    };
  }

  /** From the first send until the last message is in all inboxes. */
  private Figure inboxWrites() throws InterruptedException {
    Group group = Group.of(BUSY_GROUP, settings.users).getFirst();
    one.found(group);
    long start = nanoClock.getAsLong();
    Callers.call(
        settings.callers, i -> i < BUSY_GROUP_MESSAGES - 1, i -> one.send(group, message(i)));
    one.sendAndWait(group, message(0));
    long nanos = nanoClock.getAsLong() - start;
    one.finish();
    return new Figure(
        "inbox_writes_per_second",
        "inbox writes/s of one group of 200: goal, measured",
        INBOX_WRITES_GOAL,
        1e9 * BUSY_GROUP * BUSY_GROUP_MESSAGES / nanos);
  }

  private Figure tailDelay() throws InterruptedException {
    Group pair = found(List.of(new Group("tailed", List.of("reader", "writer")))).getFirst();
    Histogram before = new Histogram(3);
    Histogram after = new Histogram(3);
    try (Sender.Device plain = three.tail("reader");
        Sender.Device device = one.tail("reader");
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      IntPredicate warming = Callers.during(nanoClock, settings.warmUp);
      for (int i = 0; warming.test(i); i++) {
        delayMicros(three, pair, plain, threads);
        delayMicros(one, pair, device, threads);
      }
      IntPredicate measuring = Callers.during(nanoClock, settings.length.dividedBy(2));
      for (int i = 0; measuring.test(i); i++) {
        Thread.sleep(IDLE);
        before.recordValue(delayMicros(three, pair, plain, threads));
        Thread.sleep(IDLE);
        after.recordValue(delayMicros(one, pair, device, threads));
      }
    }
    return new Figure(
        "tail_p50_ms",
        "median ms to an idle tail: three calls, one call",
        before.getValueAtPercentile(50) / 1e3,
        after.getValueAtPercentile(50) / 1e3);
  }

  private long delayMicros(
      Sender sender, Group group, Sender.Device device, ExecutorService threads)
      throws InterruptedException {
    long start = nanoClock.getAsLong();
    CompletableFuture<Void> sent =
        CompletableFuture.runAsync(() -> sender.send(group, message(0)), threads);
    while (!device.receive()) {
      sent.join();
      if (nanoClock.getAsLong() - start > Sender.WAIT_MAX.toNanos()) {
        throw new IllegalStateException(
            "a tail has not got its message within " + Sender.WAIT_MAX.toSeconds() + " s");
      }
    }
    long nanos = nanoClock.getAsLong() - start;
    sent.join();
    return TimeUnit.NANOSECONDS.toMicros(nanos);
  }

  /** Until the log's cache is full, the heap grows with every write, delivered or not. */
  private void fillLogCache() {
    client.stores().create(settings.store("filler", settings.users).build());
    Message filler = BenchStore.messages(1, FILLER_BYTES).getFirst();
    for (long bytes = 0; bytes < GroupLogOptions.DEFAULT.cacheBytes(); bytes += FILLER_BYTES) {
      client.append(TimelineKey.of("filler", "filler"), filler);
    }
  }

  /**
   * Builds a backlog while the inbox store is dropped. The larger live heap counts: then, or once
   * delivery has resumed.
   */
  private double heapMebibytes(List<Group> groups, int entries)
      throws IOException, InterruptedException {
    client.stores().drop(OneCall.INBOXES);
    Callers.call(
        settings.callers,
        i -> i < entries,
        i -> one.send(groups.get(i % groups.size()), message(i)));
    long waiting = liveHeapBytes();
    client.stores().recover(OneCall.INBOXES);
    long draining = liveHeapBytes();
    one.finish();
    return Math.max(waiting, draining) / (double) (1 << 20);
  }

  private long liveHeapBytes() throws IOException, InterruptedException {
    long bytes = 0;
    for (int node = 0; node < cluster.size(); node++) {
      bytes += JavaHeap.liveBytes(cluster.pid(node));
    }
    return bytes;
  }

  private Message message(int number) {
    return messages.get(number % MESSAGES);
  }
}
