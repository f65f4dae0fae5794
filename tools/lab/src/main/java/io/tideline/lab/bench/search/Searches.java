package io.tideline.lab.bench.search;

import static io.tideline.lab.LabCommand.rounded;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.search.IndexReplica;
import io.tideline.client.search.SearchSpec;
import io.tideline.lab.bench.search.Questions.Where;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Progress;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/** Fills the store that is searched, and measures its index, searches in it, and refreshes. */
final class Searches {

  private static final String REFRESHES = "tideline_index_refreshes_total";

  /** Of each kind in the measurement of refreshes, after one that does not count. */
  private static final int REFRESH_TURNS = 2;

  private final Bench bench;
  private final Node node;
  private final Questions questions;

  Searches(Bench bench, Node node) {
    this.bench = bench;
    this.node = node;
    this.questions = new Questions(bench);
  }

  /** Writes all messages, and tells the size of their index. */
  void fill() throws IOException, InterruptedException {
    int messages = bench.messages();
    node.createStore(Questions.STORE, true);
    long begun = bench.nanos();
    try (Progress progress = bench.progress("fill", "messages")) {
      node.append(Questions.STORE, 0, messages, n -> progress.update(n, (double) n / messages));
    }
    node.awaitIndexed(Questions.STORE);
    long nanos = bench.nanos() - begun;
    node.awaitQuiet();
    long bytes = committedBytes();
    bench
        .report()
        .put("fill_per_second", Math.round(messages * 1e9 / nanos))
        .put("index_bytes", bytes)
        .put("index_bytes_ratio", Bench.ratio(bytes, bench.chat().textBytes(messages)))
        .put("index_bytes_per_message", rounded((double) bytes / messages));
  }

  /** A flush has the index commit all that it has. */
  private long committedBytes() throws IOException, InterruptedException {
    var _ = node.client().admin().flushPartitions();
    node.awaitQuiet();
    IndexReplica index =
        node.client().stores().describeIndexes(Questions.STORE).replicas().getFirst();
    if (index.documents() != bench.messages()) {
      throw new IOException(bench.messages() + " messages were written, but there is " + index);
    }
    return index.bytes();
  }

  /** One caller, one search after the other, while nothing is written. */
  void measureSearches() throws IOException {
    ObjectNode cases = bench.report().putObject("searches");
    for (Where where : Where.values()) {
      search(where, bench.length(), Json.object());
    }
    for (Where where : Where.values()) {
      search(where, bench.length(), cases.putObject(where.word()));
    }
    bench
        .report()
        .put("search_cpu_us", worst(cases, "cpu_us"))
        .put("search_p99_ms", worst(cases, "p99_ms"));
  }

  private static double worst(ObjectNode cases, String figure) {
    return cases.valueStream().mapToDouble(one -> one.path(figure).asDouble()).max().orElseThrow();
  }

  private void search(Where where, Duration length, ObjectNode figures) throws IOException {
    Histogram micros = Bench.newMicros();
    long hits = 0;
    long cpuBefore = node.cpuNanos();
    long end = bench.nanos() + length.toNanos();
    do {
      SearchSpec spec = questions.next(where);
      long begun = bench.nanos();
      int found = node.client().search().messages(spec).hits().size();
      micros.recordValue(TimeUnit.NANOSECONDS.toMicros(bench.nanos() - begun));
      if (found == 0) {
        throw new IOException("nothing was found for " + spec.query() + ", which was written");
      }
      hits += found;
    } while (bench.nanos() < end);
    long count = micros.getTotalCount();
    figures
        .put("searches", count)
        .put("hits", rounded((double) hits / count))
        .put("cpu_us", Math.round((node.cpuNanos() - cpuBefore) / 1e3 / count))
        .put("p50_ms", Bench.millis(micros, 50))
        .put("p99_ms", Bench.millis(micros, 99));
  }

  /**
   * An append and a search by score in the same conversation need a refresh; with a plain search in
   * another one they hardly ever do. The difference is what a refresh costs, with the merges it
   * causes.
   */
  void measureRefreshes() throws IOException, InterruptedException {
    long pairs = 0;
    long end = bench.nanos() + bench.length().toNanos() / 2;
    do {
      appendAndSearch(true);
      pairs++;
    } while (bench.nanos() < end);
    node.awaitQuiet();
    long cpuNanos = 0;
    long refreshes = 0;
    for (int step = 0; step < 2 * REFRESH_TURNS; step++) {
      boolean inSame = Bench.whoseTurn(step) == 0;
      long refreshesBefore = node.metric(REFRESHES);
      long cpuBefore = node.cpuNanos();
      for (long i = 0; i <= pairs / REFRESH_TURNS; i++) {
        appendAndSearch(inSame);
      }
      node.awaitQuiet();
      int sign = inSame ? 1 : -1;
      cpuNanos += sign * (node.cpuNanos() - cpuBefore);
      refreshes += sign * (node.metric(REFRESHES) - refreshesBefore);
    }
    if (refreshes <= 0) {
      throw new IOException("the node has counted no refreshes for what was just written");
    }
    bench
        .report()
        .put("refresh_cpu_ms", rounded(cpuNanos / 1e6 / refreshes))
        .put("refreshes", refreshes);
  }

  private void appendAndSearch(boolean inSame) {
    int written = questions.ordinaryConversation();
    var _ =
        node.client().append(Chat.timeline(Questions.STORE, written), questions.line().message());
    var _ =
        node.client()
            .search()
            .messages(
                inSame
                    ? questions.bestIn(written)
                    : questions.in(questions.ordinaryConversation()));
  }
}
