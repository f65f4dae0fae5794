package io.tideline.lab.bench.fanout;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.ChangeClient;
import io.tideline.client.ChangePage;
import io.tideline.client.ChangePosition;
import io.tideline.client.Message;
import io.tideline.client.PartitionStatus;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.lab.bench.BenchStore;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/** What the change stream costs a node, and how soon and how fast a reader gets it. */
final class ChangeBench {
  private static final String OFF = "changes_off";
  private static final String ON = "changes_on";

  /** The field that tells when a paced append was due. */
  private static final String DUE_NANOS = "due";

  private static final int TIMELINES_MAX = 10_000;
  private static final int ENTRIES_PER_TIMELINE = 20;
  private static final int MESSAGES = 1_021;
  private static final int BATCH_ITEMS = 500;
  private static final int BATCH_CALLERS = 4;
  private static final int PAGE_EVENTS = 1_000;
  private static final Duration PACE = Duration.ofMillis(1);

  private static final int NOTE_BYTES_GOAL = 50;
  private static final int CATCH_UP_GOAL = 30_000;
  private static final int DELAY_MILLIS_GOAL = 250;

  private final LocalCluster cluster;
  private final TidelineClient client;
  private final SendBench.Settings settings;
  private final LongSupplier nanoClock;
  private final int timelines;
  private final List<Message> messages;
  private final ChangeClient changes;
  private final Random random = new Random(1);

  ChangeBench(
      LocalCluster cluster,
      TidelineClient client,
      SendBench.Settings settings,
      LongSupplier nanoClock) {
    this.cluster = cluster;
    this.client = client;
    this.settings = settings;
    this.nanoClock = nanoClock;
    this.timelines = Math.min(TIMELINES_MAX, settings.users());
    this.messages = BenchStore.messages(MESSAGES, settings.valueBytes());
    this.changes = client.changes(ON);
    client.stores().create(settings.store(OFF, timelines).build());
    client.stores().create(settings.store(ON, timelines).changes(Duration.ofDays(1)).build());
  }

  /** Tells each figure as soon as it is known. */
  void run(Consumer<Figure> figures) throws IOException, InterruptedException {
    ChangePosition empty = changes.read(ChangePosition.NOW).position();
    int entries = timelines * ENTRIES_PER_TIMELINE;
    figures.accept(
        new Figure(
            "change_note_bytes",
            "table bytes of a change note: goal, measured",
            NOTE_BYTES_GOAL,
            (filledBytes(ON, entries) - filledBytes(OFF, entries)) / entries));
    var _ = catchUpRate(empty, entries); // Warms up.
    figures.accept(
        new Figure(
            "changes_catch_up_per_second",
            "entries/s of a reader catching up: goal, measured",
            CATCH_UP_GOAL,
            catchUpRate(empty, entries)));
    var _ = delayMillis(settings.warmUp().dividedBy(2));
    figures.accept(
        new Figure(
            "changes_p99_ms",
            "p99 ms to a reader at 1,000 appends/s: goal, measured",
            DELAY_MILLIS_GOAL,
            delayMillis(settings.length())));
    figures.accept(cost("changes_cpu_us", "an append", this::appends));
    figures.accept(cost("changes_batched_cpu_us", "a batched append", this::batches));
  }

  /**
   * The table bytes of one copy of the store. No log entry has a timeline twice, so each entry gets
   * a note.
   */
  private double filledBytes(String store, int entries) {
    for (int first = 0; first < entries; first += BATCH_ITEMS) {
      appendAll(
          IntStream.range(first, Math.min(entries, first + BATCH_ITEMS))
              .mapToObj(i -> item(store, i)));
    }
    double bytes = 0;
    for (String endpoint : cluster.endpoints()) {
      try (TidelineClient node =
          TidelineClient.builder().addresses(endpoint).deadline(Sender.WAIT_MAX).build()) {
        node.admin().flushPartitions();
        for (PartitionStatus replica : node.admin().partitions(store)) {
          bytes += replica.tableBytes();
        }
      }
    }
    return bytes / client.stores().describe(store).partitions().getFirst().replicas().size();
  }

  private double catchUpRate(ChangePosition position, int entries) {
    long start = nanoClock.getAsLong();
    read(position, entries, _ -> {});
    return 1e9 * entries / (nanoClock.getAsLong() - start);
  }

  /** The 99th percentile. A delay counts from when its append was due, so a stall hides nothing. */
  private double delayMillis(Duration length) throws InterruptedException {
    long count = length.dividedBy(PACE);
    ChangePosition now = changes.read(ChangePosition.NOW).position();
    Histogram nanos = new Histogram(3);
    Consumer<Message> arrived =
        message ->
            nanos.recordValue(
                Math.max(0, nanoClock.getAsLong() - message.getLong(DUE_NANOS).orElseThrow()));
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      CompletableFuture<Void> reader =
          CompletableFuture.runAsync(() -> read(now, count, arrived), threads);
      List<CompletableFuture<?>> appends = new ArrayList<>();
      long start = nanoClock.getAsLong();
      for (long i = 0; i < count; i++) {
        long due = start + i * PACE.toNanos();
        TimeUnit.NANOSECONDS.sleep(due - nanoClock.getAsLong());
        AppendItem item = anyItem(ON);
        appends.add(
            client.appendAsync(
                item.timeline(), item.message().toBuilder().put(DUE_NANOS, due).build()));
      }
      appends.forEach(CompletableFuture::join);
      reader.join();
    }
    return nanos.getValueAtPercentile(99) / 1e6;
  }

  private void read(ChangePosition from, long count, Consumer<Message> arrived) {
    ChangePosition position = from;
    long lastNanos = nanoClock.getAsLong();
    for (long got = 0; got < count; ) {
      ChangePage page = changes.read(position, PAGE_EVENTS, Duration.ofSeconds(1));
      page.events().forEach(event -> arrived.accept(event.entry().orElseThrow().message()));
      got += page.events().size();
      position = page.position();
      if (!page.events().isEmpty()) {
        lastNanos = nanoClock.getAsLong();
      } else if (nanoClock.getAsLong() - lastNanos > Sender.WAIT_MAX.toNanos()) {
        throw new IllegalStateException(
            "the change stream has sent %d of %d entries, and then none for %d s"
                .formatted(got, count, Sender.WAIT_MAX.toSeconds()));
      }
    }
  }

  private Figure cost(String key, String what, Function<String, CpuComparison.Slice> writes)
      throws IOException, InterruptedException {
    return new CpuComparison(cluster)
        .compare(
            key,
            "CPU us of " + what + ": change stream off, on",
            settings.warmUp().dividedBy(4),
            settings.length().dividedBy(2),
            writes.apply(OFF),
            writes.apply(ON));
  }

  private CpuComparison.Slice appends(String store) {
    return length ->
        Callers.call(
            settings.callers(),
            Callers.during(nanoClock, length),
            _ -> client.append(anyItem(store)));
  }

  private CpuComparison.Slice batches(String store) {
    return length ->
        BATCH_ITEMS
            * Callers.call(
                BATCH_CALLERS,
                Callers.during(nanoClock, length),
                _ -> appendAll(Stream.generate(() -> anyItem(store)).limit(BATCH_ITEMS)));
  }

  private void appendAll(Stream<AppendItem> items) {
    client.appendAll(items.toList()).forEach(AppendOutcome::orThrow);
  }

  private AppendItem anyItem(String store) {
    return item(store, random.nextInt(Integer.MAX_VALUE));
  }

  private AppendItem item(String store, int number) {
    return AppendItem.of(
        TimelineKey.of(store, BenchStore.name(number % timelines)),
        messages.get(number % MESSAGES));
  }
}
