package io.tideline.it.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.EntryUpdate;
import io.tideline.client.FanOut;
import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexSchema;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One writer that keeps a node indexing through all its lives: batches, fan-outs, edits and
 * recalls. After a kill it must {@link #finish} before it runs again.
 *
 * <p>Threading: one call at a time; {@link #acknowledged} may be asked meanwhile.
 */
final class IndexingLoad {

  static final List<TimelineKey> CONVERSATIONS = timelines("conversations");
  static final List<TimelineKey> INBOXES = timelines("inbox");

  static final IndexSchema SCHEMA =
      IndexSchema.builder().keyword("key").text("text").bool("edited").build();

  private static final int TIMELINES = 30;
  private static final int BATCH_ITEMS = 40;
  private static final int FAN_OUT_INBOXES = 12;

  private final String name;
  private final Dice dice;
  private final List<String> texts;
  private final AtomicLong acknowledged = new AtomicLong();

  /** Messages of the last batch that were not edited yet. */
  private final List<AppendOutcome> editable = new ArrayList<>();

  private @Nullable Consumer<TidelineClient> unanswered;
  private @Nullable FanOut lastFanOut;
  private int keys;
  private long messages;
  private long repeatedFanOuts;

  IndexingLoad(String name, Dice dice, List<String> texts) {
    this.name = name;
    this.dice = dice;
    this.texts = texts;
  }

  private static List<TimelineKey> timelines(String store) {
    return IntStream.range(0, TIMELINES)
        .mapToObj(i -> TimelineKey.of(store, "t%02d".formatted(i)))
        .toList();
  }

  /** Writes until its thread is interrupted. */
  void run(TidelineClient client) {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        unanswered = nextWrite();
        answer(client);
      }
    } catch (TidelineException e) {
      if (!Thread.currentThread().isInterrupted()) {
        throw e;
      }
    }
  }

  /** Sends again its last fan-out, and the write that a kill has cut off. */
  void finish(TidelineClient client) {
    if (lastFanOut != null) {
      assertThat(client.fanOut(lastFanOut).orThrow().inboxes())
          .as("an acknowledged fan-out, sent again")
          .allMatch(outcome -> outcome.orThrow().duplicate());
      repeatedFanOuts++;
    }
    answer(client);
  }

  long acknowledged() {
    return acknowledged.get();
  }

  long repeatedFanOuts() {
    return repeatedFanOuts;
  }

  /** In both stores and not recalled, once no write is unanswered. */
  long messages() {
    return messages;
  }

  private void answer(TidelineClient client) {
    if (unanswered != null) {
      unanswered.accept(client);
      unanswered = null;
      acknowledged.incrementAndGet();
    }
  }

  private Consumer<TidelineClient> nextWrite() {
    if (editable.isEmpty() || dice.oneIn(3)) {
      return batch();
    }
    return dice.oneIn(3) ? edit(editable.removeLast()) : fanOut();
  }

  private Consumer<TidelineClient> batch() {
    List<AppendItem> items = new ArrayList<>();
    for (int i = 0; i < BATCH_ITEMS; i++) {
      String key = nextKey();
      items.add(AppendItem.of(dice.pick(CONVERSATIONS), message(key)).withMessageKey(key));
    }
    messages += BATCH_ITEMS;
    return client -> {
      List<AppendOutcome> outcomes = client.appendAll(items);
      outcomes.forEach(AppendOutcome::orThrow);
      editable.clear();
      editable.addAll(outcomes);
    };
  }

  private Consumer<TidelineClient> fanOut() {
    String key = nextKey();
    FanOut fanOut =
        FanOut.builder(message(key))
            .messageKey(key)
            .conversation(dice.pick(CONVERSATIONS))
            .inboxes(
                INBOXES.getFirst().store(),
                dice.several(1, FAN_OUT_INBOXES, () -> dice.pick(INBOXES).identifier()))
            .build();
    messages += 1 + Set.copyOf(fanOut.inboxes()).size();
    return client -> {
      client.fanOut(fanOut).orThrow();
      lastFanOut = fanOut;
    };
  }

  private Consumer<TidelineClient> edit(AppendOutcome appended) {
    TimelineKey timeline = appended.item().timeline();
    long id = appended.orThrow().sequenceId();
    if (dice.oneIn(2)) {
      messages--;
      return client -> client.recall(timeline, id, true);
    }
    return client -> client.update(timeline, id, EntryUpdate.builder().set("edited", true).build());
  }

  private String nextKey() {
    return name + "-" + keys++;
  }

  private Message message(String key) {
    return Message.builder().put("key", key).put("text", dice.pick(texts)).build();
  }
}
