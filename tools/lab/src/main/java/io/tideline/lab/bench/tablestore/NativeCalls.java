package io.tideline.lab.bench.tablestore;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.Message;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.lab.bench.BenchStore;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The workload through the Java client. The number of a call chooses timelines and messages.
 *
 * <p>Threading: safe for many threads.
 */
final class NativeCalls {

  private final TidelineClient client;
  private final List<Message> messages;
  private final List<TimelineKey> timelines =
      IntStream.range(0, Workload.TIMELINES).mapToObj(BenchStore::timeline).toList();

  NativeCalls(TidelineClient client, List<Map<String, String>> contents) {
    this.client = client;
    this.messages = contents.stream().map(NativeCalls::message).toList();
  }

  private static Message message(Map<String, String> content) {
    Message.Builder message = Message.builder();
    content.forEach(message::put);
    return message.build();
  }

  void append(int number) {
    var _ = client.append(item(number));
  }

  void batchAppend(int number) {
    List<AppendItem> items =
        IntStream.range(0, Workload.BATCH_ROWS)
            .mapToObj(row -> item(number * Workload.BATCH_ROWS + row))
            .toList();
    client.appendAll(items).forEach(AppendOutcome::orThrow);
  }

  void scan(int number) {
    ScanSpec page = ScanSpec.builder(timeline(number)).limit(Workload.PAGE_ROWS).build();
    Workload.requireRows("Scan", client.scanPage(page).entries().size(), Workload.PAGE_ROWS);
  }

  private AppendItem item(int number) {
    return AppendItem.of(timeline(number), messages.get(number % messages.size()));
  }

  private TimelineKey timeline(int number) {
    return timelines.get(number % timelines.size());
  }
}
