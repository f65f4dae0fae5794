package io.tideline.it.changes;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.CursorResult;
import io.tideline.client.EntryUpdate;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Random writes of every kind that makes an event, except erasures. One thread writes at a time.
 */
final class MixedWrites {
  static final String STORE = "mixed";
  static final List<TimelineKey> TIMELINES =
      IntStream.range(0, 300).mapToObj(i -> TimelineKey.of(STORE, "t%03d".formatted(i))).toList();

  // A thousand writes.
  private static final int APPENDS = 750;
  private static final int CURSORS = 150;
  private static final int EDITS = 100;

  private final TidelineClient client;
  private final SplittableRandom random;

  /** The ids that may still be edited, ascending. */
  private final Map<TimelineKey, List<Long>> editable = new HashMap<>();

  private final AtomicInteger count = new AtomicInteger();

  MixedWrites(TidelineClient client, SplittableRandom random) {
    this.client = client;
    this.random = random;
  }

  /** The writes that have ended. Any thread may ask. */
  int count() {
    return count.get();
  }

  void writeThousands(int thousands) {
    for (int i = 0; i < thousands; i++) {
      List<TimelineKey> written = append();
      Map<Identifier, Long> positions = new HashMap<>();
      written
          .subList(0, CURSORS)
          .forEach(key -> positions.put(key.identifier(), ids(key).getLast()));
      finish(
          client
              .cursors()
              .commitAllAsync(STORE, "reader" + random.nextInt(3), positions)
              .thenAccept(results -> results.forEach(CursorResult::orThrow)));
      count.addAndGet(APPENDS + CURSORS);
      written.subList(0, EDITS).stream().map(this::edit).toList().forEach(MixedWrites::finish);
      count.addAndGet(EDITS);
    }
  }

  /** Returns the timelines, each once and in random order. */
  private List<TimelineKey> append() {
    List<TimelineKey> keys =
        random.ints(APPENDS, 0, TIMELINES.size()).mapToObj(TIMELINES::get).toList();
    List<AppendOutcome> outcomes =
        client.appendAll(keys.stream().map(key -> AppendItem.of(key, message())).toList());
    for (int i = 0; i < APPENDS; i++) {
      ids(keys.get(i)).add(outcomes.get(i).orThrow().sequenceId());
    }
    return keys.stream().distinct().toList();
  }

  private CompletableFuture<?> edit(TimelineKey key) {
    List<Long> ids = ids(key);
    int place = random.nextInt(ids.size());
    long id = ids.get(place);
    int percent = random.nextInt(100);
    if (percent < 40) {
      return client.updateAsync(key, id, EntryUpdate.builder().increment("likes", 1).build());
    } else if (percent < 55) {
      return client.recallAsync(key, ids.remove(place), random.nextBoolean());
    } else if (percent < 70) {
      return client.deleteAsync(key, ids.remove(place), random.nextBoolean());
    } else if (percent < 92) {
      return client.meta().putAsync(key, message());
    } else if (percent < 97) {
      return client.meta().deleteAsync(key);
    } else if (percent < 99) {
      ids.removeIf(other -> other <= id);
      return client.trimAsync(key, id);
    }
    ids.clear();
    return client.deleteTimelineAsync(key);
  }

  /** A kill leaves some writes in doubt. Copies must equal the store either way. */
  private static void finish(CompletableFuture<?> write) {
    try {
      write.join();
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof TidelineException failed && failed.isOutcomeUnknown())) {
        throw e;
      }
    }
  }

  private List<Long> ids(TimelineKey key) {
    return editable.computeIfAbsent(key, _ -> new ArrayList<>());
  }

  private Message message() {
    return Message.of("text", Long.toString(random.nextLong()));
  }
}
