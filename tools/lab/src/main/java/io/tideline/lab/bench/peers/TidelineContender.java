package io.tideline.lab.bench.peers;

import io.tideline.client.AppendItem;
import io.tideline.client.Entry;
import io.tideline.client.Message;
import io.tideline.client.ScanSpec;
import io.tideline.client.SyncSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.lab.bench.BenchStore;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Tideline through its Java client: Append, BatchAppend, Scan backward, and Sync. */
final class TidelineContender implements Contender {

  private static final String FIELD = "v";

  private final TidelineClient client;
  private final List<TimelineKey> timelines;
  private final Rows rows;

  TidelineContender(String endpoint, Rows rows, Shape shape, boolean messageKeys) {
    this.rows = rows;
    this.timelines = IntStream.range(0, shape.timelines()).mapToObj(BenchStore::timeline).toList();
    this.client =
        TidelineClient.builder()
            .addresses(endpoint)
            .deadline(Turn.CALL_MAX)
            .autoMessageKeys(messageKeys)
            .build();
  }

  @Override
  public CompletableFuture<?> append(int caller, int[] numbers, long[] ids) {
    List<AppendItem> items = new ArrayList<>(numbers.length);
    for (int i = 0; i < numbers.length; i++) {
      items.add(item(numbers[i], ids[i]));
    }
    return client
        .appendAllAsync(items)
        .thenAccept(
            outcomes -> {
              for (int i = 0; i < numbers.length; i++) {
                Rows.requireId(numbers[i], ids[i], outcomes.get(i).orThrow().sequenceId());
              }
            });
  }

  @Override
  public CompletableFuture<?> appendOne(int caller, int timeline, long id) {
    return client
        .appendAsync(item(timeline, id))
        .thenAccept(result -> Rows.requireId(timeline, id, result.sequenceId()));
  }

  /** Made anew, as the peers' commands are. */
  private AppendItem item(int timeline, long id) {
    Message message = Message.builder().put(FIELD, rows.value(timeline, id)).build();
    return AppendItem.of(timelines.get(timeline), message);
  }

  @Override
  public CompletableFuture<?> newest(int caller, Rows.Expected reply) {
    return client
        .scanPageAsync(
            ScanSpec.builder(timelines.get(reply.timeline()))
                .backward()
                .limit(Shape.PULL_ENTRIES)
                .build())
        .thenAccept(page -> handOver(page.entries(), reply));
  }

  @Override
  public CompletableFuture<?> after(int caller, long id, Rows.Expected reply) {
    return afterEach(caller, id, List.of(reply));
  }

  @Override
  public CompletableFuture<?> afterEach(int caller, long id, List<Rows.Expected> replies) {
    SyncSpec.Builder spec =
        SyncSpec.builder(BenchStore.NAME)
            .limitPerTimeline(Shape.PULL_ENTRIES)
            .limit(Shape.PULL_ENTRIES * replies.size());
    replies.forEach(reply -> spec.after(timelines.get(reply.timeline()).identifier(), id));
    return client
        .syncAsync(spec.build())
        .thenAccept(
            results -> {
              for (int i = 0; i < replies.size(); i++) {
                handOver(results.get(i).orThrow().entries(), replies.get(i));
              }
            });
  }

  private static void handOver(List<Entry> entries, Rows.Expected reply) {
    for (Entry entry : entries) {
      reply.take(
          entry.sequenceId(), ByteBuffer.wrap(entry.message().getBytes(FIELD).orElseThrow()));
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
