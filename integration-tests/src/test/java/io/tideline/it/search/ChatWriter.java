package io.tideline.it.search;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.EntryUpdate;
import io.tideline.client.ErrorCode;
import io.tideline.client.FanOut;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Writes to the {@link Chat} in every way that an index must follow, and tells which rows it has
 * laid hands on.
 *
 * <p>Threading: one thread writes at a time; any may ask for the touches.
 */
final class ChatWriter {

  /** Rows of a timeline that a write may change or remove; both ids belong to them, 0 is meta. */
  record Touch(Identifier timeline, long firstId, long lastId) {

    boolean covers(Document document) {
      return document.id() >= firstId
          && document.id() <= lastId
          && document.timeline().equals(timeline);
    }
  }

  private static final int BATCH_ITEMS_MAX = 100;

  /** How an edit ends whose entry another has removed. */
  private static final Set<ErrorCode> GONE =
      Set.of(ErrorCode.ENTRY_NOT_FOUND, ErrorCode.NOT_RETAINED, ErrorCode.CONDITION_FAILED);

  private final TidelineClient client;
  private final Chat chat;
  private final Dice dice;
  private final List<AppendOutcome> appended = new ArrayList<>();

  /** Each is added before its write is sent. */
  private final List<Touch> touches = new CopyOnWriteArrayList<>();

  private int keys;

  ChatWriter(TidelineClient client, Chat chat, Dice dice) {
    this.client = client;
    this.chat = chat;
    this.dice = dice;
  }

  /** Appends so many messages, and gives most timelines meta. */
  void fill(int messages) {
    for (int left = messages; left > 0; left -= BATCH_ITEMS_MAX) {
      append(Math.min(left, BATCH_ITEMS_MAX));
    }
    Chat.TIMELINES.stream().filter(_ -> !dice.oneIn(5)).forEach(this::putMeta);
  }

  void write(int times) {
    for (int i = 0; i < times; i++) {
      try {
        write();
      } catch (TidelineException e) {
        if (!GONE.contains(e.code())) {
          throw e;
        }
      }
    }
  }

  /** For {@link #touchesSince}. The last write may still be under way, so it comes after this. */
  int mark() {
    return Math.max(0, touches.size() - 1);
  }

  List<Touch> touchesSince(int mark) {
    return touches.stream().skip(mark).toList();
  }

  private void write() {
    AppendOutcome earlier = dice.pick(appended);
    TimelineKey timeline = earlier.item().timeline();
    long id = earlier.orThrow().sequenceId();
    switch (dice.below(16)) {
      case 0, 1, 2 -> append(1 + dice.below(20));
      case 3, 4 -> fanOut();
      case 5 -> client.append(earlier.item());
      case 6, 7, 8, 9 -> client.update(touch(timeline, id, id), id, update());
      case 10 -> client.recall(touch(timeline, id, id), id, dice.oneIn(2));
      case 11 -> client.delete(touch(timeline, id, id), id, dice.oneIn(2));
      case 12 -> removeMany(timeline, id);
      case 13 -> insist(() -> client.meta().delete(touch(timeline, 0, 0)));
      default -> putMeta(timeline);
    }
  }

  private void append(int count) {
    List<AppendItem> items = dice.several(count, count, this::item);
    List<AppendOutcome> outcomes = client.appendAll(items);
    outcomes.forEach(AppendOutcome::orThrow);
    appended.addAll(outcomes);
  }

  private AppendItem item() {
    return AppendItem.of(dice.pick(Chat.TIMELINES), chat.message(dice)).withMessageKey(nextKey());
  }

  /** Twice, the second time to more inboxes. */
  private void fanOut() {
    Message message = chat.message(dice);
    String key = nextKey();
    List<Identifier> inboxes = dice.several(4, 10, () -> dice.pick(Chat.TIMELINES).identifier());
    for (List<Identifier> some : List.of(inboxes.subList(0, 3), inboxes)) {
      client
          .fanOut(FanOut.builder(message).messageKey(key).inboxes(Chat.STORE, some).build())
          .orThrow();
    }
  }

  private EntryUpdate update() {
    String field = dice.oneIn(2) ? "text" : dice.pick(Chat.SCHEMA.fields()).name();
    EntryUpdate.Builder update = EntryUpdate.builder();
    if (dice.oneIn(3)) {
      update.announced();
    }
    return dice.oneIn(4)
        ? update.remove(field).build()
        : update.set(field, chat.valueOrDirt(field, dice)).build();
  }

  private void removeMany(TimelineKey timeline, long id) {
    if (dice.oneIn(4)) {
      insist(() -> client.deleteTimeline(touch(timeline, 0, Long.MAX_VALUE)));
    } else {
      long through = 1 + id / 3;
      client.trim(touch(timeline, 1, through), through);
    }
  }

  private void putMeta(TimelineKey timeline) {
    Message fields = chat.message(dice);
    insist(() -> client.meta().put(touch(timeline, 0, 0), fields));
  }

  /** For writes that the client does not repeat when their outcome is unknown. */
  private static void insist(Runnable write) {
    while (true) {
      try {
        write.run();
        return;
      } catch (TidelineException e) {
        if (!e.isOutcomeUnknown() || e.code() == ErrorCode.INTERNAL) {
          throw e;
        }
      }
    }
  }

  private TimelineKey touch(TimelineKey timeline, long firstId, long lastId) {
    touches.add(new Touch(timeline.identifier(), firstId, lastId));
    return timeline;
  }

  private String nextKey() {
    return "key-" + keys++;
  }
}
