package io.tideline.lab.bench.history;

import static io.tideline.lab.LabCommand.rounded;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.search.IndexSchema;
import io.tideline.lab.bench.history.DiskGauge.Cell;
import io.tideline.lab.bench.peers.Callers;
import io.tideline.lab.bench.peers.Turn;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;

/** Loads one history into one node, and measures it. The disk is fast while it is loaded. */
final class Trial {

  /**
   * @param turn the longest time for one kind of operation; the files must also stay unchanged for
   *     so long before anything is measured
   */
  record Plan(long cacheBytes, Duration delay, int inFlightMax, boolean isIndexed, Duration turn) {}

  private static final Duration POLL = Duration.ofMillis(250);
  private static final Duration REST_WAIT_MAX = Duration.ofMinutes(30);

  /** With less on the HDD, cooling has yet to begin: no chat compresses so well. */
  private static final int HDD_BYTES_PER_MESSAGE_MIN = 5;

  private final String name;
  private final Plan plan;
  private final Node node;
  private final History history;
  private final Consumer<String> progress;

  Trial(String name, Plan plan, Node node, History history, Consumer<String> progress) {
    this.name = name;
    this.plan = plan;
    this.node = node;
    this.history = history;
    this.progress = progress;
  }

  /** Adds a row for a tenth of the history and one for all. Leaves the node freshly started. */
  void load(StoreSpec.Builder store, ArrayNode rows) throws IOException, InterruptedException {
    node.gauge.set(Cell.IN_FLIGHT_MAX, plan.inFlightMax);
    node.start();
    if (plan.isIndexed) {
      store.messageIndex(IndexSchema.builder().keyword(History.SENDER).text(History.TEXT).build());
    }
    try (TidelineClient client = node.connect()) {
      client.stores().create(store.build());
    }
    int tenth = history.conversations() / 10;
    ObjectNode small = grow(0, tenth, rows.addObject());
    ObjectNode large = grow(tenth, history.conversations(), rows.addObject());
    double gigabytes = growth(small, large, "bytes") / 1e9;
    for (String figure : new String[] {"start_ms", "heap_mib"}) {
      large.put(figure + "_per_gb", rounded(growth(small, large, figure) / gigabytes));
    }
  }

  private static double growth(ObjectNode small, ObjectNode large, String figure) {
    return large.path(figure).asDouble() - small.path(figure).asDouble();
  }

  private ObjectNode grow(int from, int to, ObjectNode row)
      throws IOException, InterruptedException {
    long messages = (long) to * history.length();
    progress.accept(name + ": loading up to " + messages + " messages ...");
    node.gauge.set(Cell.DELAY_NANOS, 0);
    try (TidelineClient client = node.connect()) {
      history.load(client, from, to);
      var _ = client.admin().flushPartitions();
    }
    Node.Bytes bytes = awaitRest(messages);
    node.stop();
    node.gauge.set(Cell.DELAY_NANOS, plan.delay.toNanos());
    node.gauge.set(Cell.HDD_READS, 0);
    row.put("store", name)
        .put("messages", messages)
        .put("bytes", bytes.total())
        .put("times_cache", rounded((double) bytes.total() / plan.cacheBytes))
        .put("bytes_per_message", rounded((double) bytes.total() / messages))
        .put("ssd_share", rounded((double) bytes.ssd() / bytes.total()))
        .put("start_ms", node.start().toMillis())
        .put("heap_mib", rounded(node.liveHeapBytes() / 0x1p20))
        .put("rss_mib", node.sample().residentBytes() >> 20)
        .put("start_hdd_reads", node.gauge.get(Cell.HDD_READS));
    return row;
  }

  private Node.Bytes awaitRest(long messages) throws IOException, InterruptedException {
    Node.Bytes bytes = node.bytes();
    long unchanged = 0;
    for (long polls = REST_WAIT_MAX.dividedBy(POLL); polls > 0; polls--) {
      Thread.sleep(POLL);
      Node.Bytes now = node.bytes();
      unchanged = now.equals(bytes) ? unchanged + 1 : 0;
      bytes = now;
      if (unchanged > plan.turn.dividedBy(POLL)
          && bytes.hdd() > HDD_BYTES_PER_MESSAGE_MIN * messages) {
        return bytes;
      }
    }
    throw new IOException(
        "the files have not settled on the HDD in " + REST_WAIT_MAX.toMinutes() + " min: " + bytes);
  }

  /** Adds a row for each operation. No timeline is named twice, so none has its head cached. */
  void measure(Callers callers, ArrayNode rows) throws InterruptedException {
    int share = history.conversations() / Operation.values().length;
    int first = 0;
    try (TidelineClient client = node.connect()) {
      var _ = client.stores().describe(History.STORE);
      for (Operation operation : Operation.values()) {
        progress.accept(name + ": " + operation + " ...");
        node.gauge.set(Cell.HDD_READS, 0);
        node.gauge.set(Cell.SSD_READS, 0);
        int base = first;
        Turn.Result calls =
            callers.run(
                share / operation.timelines,
                plan.turn,
                call -> operation.call(client, history, base + (int) call * operation.timelines));
        report(operation, calls, rows.addObject());
        first += share;
      }
    }
  }

  private void report(Operation operation, Turn.Result calls, ObjectNode row) {
    double count = (double) calls.operations();
    row.put("store", name)
        .put("operation", operation.toString())
        .put("operations", calls.operations())
        .put("per_second", Math.round(count * 1e9 / calls.nanos()))
        .put("p50_ms", rounded(calls.latencyMicros().getValueAtPercentile(50) / 1e3))
        .put("p99_ms", rounded(calls.latencyMicros().getValueAtPercentile(99) / 1e3))
        .put("hdd_reads", node.gauge.get(Cell.HDD_READS))
        .put("hdd_reads_each", rounded(node.gauge.get(Cell.HDD_READS) / count))
        .put("ssd_reads_each", rounded(node.gauge.get(Cell.SSD_READS) / count));
  }
}
