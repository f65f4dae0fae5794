package io.tideline.lab.bench.fanout;

import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.lab.bench.BenchStore;
import io.tideline.lab.bench.JavaHeap;
import io.tideline.lab.bench.ProcessSample;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * Compares a send by one call with one by three calls, on the same nodes and in alternating slices.
 */
final class SendBench {
  private static final int SLICES = 2;
  private static final int MESSAGES = 1_024;
  private static final int BIG_GROUP = 500;

  /** As many as the fan-outs of this size have. */
  private static final int BIG_GROUP_CALLERS = 8;

  private static final int BACKLOG_FACTOR = 10;

  /** Lets the nodes' threads fall asleep between two timed messages. */
  private static final Duration IDLE = Duration.ofMillis(5);

  record Settings(
      int partitions, int users, int valueBytes, int callers, Duration length, Duration warmUp) {}

  /**
   * @param key names it in JSON
   */
  record Figure(String key, String what, double baseline, double measured) {}

  private interface Slice {
    /** Returns how many calls it has made, once the nodes have done their work. */
    long run(Duration length) throws InterruptedException;
  }

  /** What the slices of one contender add up to. */
  private static final class Cost {
    long calls;
    long cpuMillis;

    double micros() {
      return 1e3 * cpuMillis / calls;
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
    client.stores().create(storeOfUsers(ThreeCalls.INBOXES).ttl(Sender.INBOX_TTL).build());
    client.stores().create(storeOfUsers(OneCall.INBOXES).ttl(Sender.INBOX_TTL).build());
    this.three = new ThreeCalls(client);
    this.one = new OneCall(client);
  }

  private StoreSpec.Builder storeOfUsers(String name) {
    StoreSpec.Builder spec = StoreSpec.builder(name).identifierField("user", IdentifierType.STRING);
    for (long i = 1; i < settings.partitions; i++) {
      spec.splitPoint(
          Identifier.of(BenchStore.name((int) (i * settings.users / settings.partitions))));
    }
    return spec;
  }

  /** Tells each figure as soon as it is known. */
  void run(Consumer<Figure> figures) throws IOException, InterruptedException {
    List<Group> pairs = found(Group.of(2, settings.users));
    figures.accept(
        compare(
            "send_2_cpu_us",
            "CPU us of a send to 2: three calls, one call",
            settings.warmUp.multipliedBy(2),
            settings.length,
            sends(three, three::send, pairs, settings.callers),
            sends(one, one::send, pairs, settings.callers)));
    // These callers wait for delivery. Otherwise a backlog would build up, and make larger batches.
    List<Group> big = found(Group.of(BIG_GROUP, settings.users));
    figures.accept(
        compare(
            "send_500_cpu_us",
            "CPU us of a send to 500: three calls, one call",
            settings.warmUp.dividedBy(2),
            settings.length.dividedBy(2),
            sends(three, three::send, big, BIG_GROUP_CALLERS),
            sends(one, one::sendAndWait, big, BIG_GROUP_CALLERS)));
    figures.accept(tailDelay());
    int entries = pairs.size();
    figures.accept(
        new Figure(
            "backlog_heap_mib",
            "heap MiB with a backlog: %d entries, %d".formatted(entries, BACKLOG_FACTOR * entries),
            heapMebibytes(pairs, entries),
            heapMebibytes(pairs, BACKLOG_FACTOR * entries)));
    figures.accept(
        compare(
            "changes_cpu_us",
            "CPU us of an append: change stream off, on",
            settings.warmUp.dividedBy(2),
            settings.length.dividedBy(2),
            appends(storeOfUsers("changes_off").build()),
            appends(storeOfUsers("changes_on").changes(Duration.ofDays(1)).build())));
  }

  private List<Group> found(List<Group> groups) throws InterruptedException {
    for (Sender sender : List.of(three, one)) {
      call(settings.callers, i -> i < groups.size(), i -> sender.found(groups.get(i)));
      sender.finish();
    }
    return groups;
  }

  private Slice sends(
      Sender sender, BiConsumer<Group, Message> send, List<Group> groups, int callers) {
    Random random = new Random(1);
    return length -> {
      long calls =
          call(
              callers,
              during(length),
              i -> send.accept(groups.get(random.nextInt(groups.size())), message(i)));
      sender.finish();
      return calls;
    };
  }

  private Slice appends(StoreSpec store) {
    client.stores().create(store);
    Random random = new Random(1);
    return length ->
        call(
            settings.callers,
            during(length),
            i ->
                client.append(
                    TimelineKey.of(store.name(), BenchStore.name(random.nextInt(settings.users))),
                    message(i)));
  }

  private Figure compare(
      String key, String what, Duration warmUp, Duration length, Slice baseline, Slice measured)
      throws IOException, InterruptedException {
    for (int i = 0; i < SLICES; i++) {
      measured.run(warmUp.dividedBy(SLICES));
      baseline.run(warmUp.dividedBy(SLICES));
    }
    Cost before = new Cost();
    Cost after = new Cost();
    // In this order, a node that is still getting faster favours neither.
    measure(baseline, length, before);
    measure(measured, length, after);
    measure(measured, length, after);
    measure(baseline, length, before);
    return new Figure(key, what, before.micros(), after.micros());
  }

  /** Leaves out the JIT compilers, which a warm node no longer runs. */
  private void measure(Slice slice, Duration length, Cost cost)
      throws IOException, InterruptedException {
    ProcessSample start = sample();
    cost.calls += slice.run(length.dividedBy(SLICES));
    ProcessSample end = sample();
    cost.cpuMillis += end.cpuMillis() - start.cpuMillis();
    end.threadCpuMillisSince(start)
        .forEach(
            (thread, millis) -> cost.cpuMillis -= thread.contains("CompilerThre") ? millis : 0);
  }

  private ProcessSample sample() throws IOException {
    return ProcessSample.ofNodes(cluster).stream().reduce(ProcessSample::plus).orElseThrow();
  }

  private Figure tailDelay() throws InterruptedException {
    Group pair = found(List.of(new Group("tailed", List.of("reader", "writer")))).getFirst();
    Histogram before = new Histogram(3);
    Histogram after = new Histogram(3);
    try (Sender.Device plain = three.tail("reader");
        Sender.Device device = one.tail("reader");
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      IntPredicate warming = during(settings.warmUp);
      for (int i = 0; warming.test(i); i++) {
        delayMicros(three, pair, plain, threads);
        delayMicros(one, pair, device, threads);
      }
      IntPredicate measuring = during(settings.length.dividedBy(2));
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

  /**
   * Builds a backlog while the inbox store is dropped. The larger live heap counts: then, or once
   * delivery has resumed.
   */
  private double heapMebibytes(List<Group> groups, int entries)
      throws IOException, InterruptedException {
    client.stores().drop(OneCall.INBOXES);
    call(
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

  /** Allows the first call in any case, since no figure follows from none. */
  private IntPredicate during(Duration length) {
    long end = nanoClock.getAsLong() + length.toNanos();
    return number -> number == 0 || nanoClock.getAsLong() < end;
  }

  /** Has callers make numbered calls while those are allowed, and returns how many they made. */
  private static long call(int callers, IntPredicate allowed, IntConsumer call) {
    AtomicInteger next = new AtomicInteger();
    Runnable caller =
        () -> {
          for (int i = next.getAndIncrement(); allowed.test(i); i = next.getAndIncrement()) {
            call.accept(i);
          }
        };
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Stream.generate(() -> CompletableFuture.runAsync(caller, threads))
          .limit(callers)
          .toList()
          .forEach(CompletableFuture::join);
    }
    return next.get() - (long) callers; // Each caller's last number was refused.
  }
}
