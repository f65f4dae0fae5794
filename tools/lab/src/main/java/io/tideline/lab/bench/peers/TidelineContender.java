package io.tideline.lab.bench.peers;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.Entry;
import io.tideline.client.FanOut;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.ScanSpec;
import io.tideline.client.SyncSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.lab.bench.BenchStore;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Tideline through its Java client: Append, BatchAppend, FanOut, Scan backward, and Sync. A {@link
 * BaselineClient} links it to older clients, so it uses only the released API.
 */
final class TidelineContender implements Contender {

  private static final String FIELD = "v";

  private final TidelineClient client;
  private final List<TimelineKey> timelines;
  private final Rows rows;
  private final Keys keys;

  TidelineContender(List<String> endpoints, Rows rows, int timelines, Keys keys) {
    this.keys = keys;
    this.rows = rows;
    this.timelines = IntStream.range(0, timelines).mapToObj(BenchStore::timeline).toList();
    this.client =
        TidelineClient.builder()
            .addresses(endpoints.toArray(String[]::new))
            .deadline(Turn.CALL_MAX)
            .autoMessageKeys(keys != Keys.NONE)
            .build();
  }

  @Override
  public CompletableFuture<?> append(int caller, int[] numbers, long[] ids) {
    List<AppendItem> items = new ArrayList<>(numbers.length);
    for (int i = 0; i < numbers.length; i++) {
      items.add(item(numbers[i], ids[i]));
    }
    return client.appendAllAsync(items).thenAccept(outcomes -> requireIds(numbers, ids, outcomes));
  }

  @Override
  public CompletableFuture<?> fanOut(int caller, int[] numbers, long[] ids, byte[] value) {
    List<Identifier> inboxes =
        Arrays.stream(numbers).mapToObj(number -> timelines.get(number).identifier()).toList();
    FanOut.Builder fanOut =
        FanOut.builder(Message.builder().put(FIELD, value).build())
            .inboxes(BenchStore.NAME, inboxes);
    return client
        .fanOutAsync((keys == Keys.CALLERS ? fanOut.messageKey(uuid()) : fanOut).build())
        .thenAccept(result -> requireIds(numbers, ids, result.inboxes()));
  }

  private static void requireIds(int[] numbers, long[] ids, List<AppendOutcome> outcomes) {
    for (int i = 0; i < numbers.length; i++) {
      Rows.requireId(numbers[i], ids[i], outcomes.get(i).orThrow().sequenceId());
    }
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
    AppendItem item = AppendItem.of(timelines.get(timeline), message);
    return keys == Keys.CALLERS ? item.withMessageKey(uuid()) : item;
  }

  private static String uuid() {
    return UUID.randomUUID().toString();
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
