package io.tideline.server.receipt;

import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.WriteBatch;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The receipts of one block or one fan-out, as the commands of one log entry see them. */
final class Group {

  private final long id;
  private final ReadView view;
  private final long now;
  private final Summary stored;

  /** The live outcomes of earlier entries by tag; null until one may be needed. */
  private @Nullable Map<Long, Outcome> earlier;

  // What this entry adds. The list is in the order of the map.
  private final Map<Long, Outcome> added = new LinkedHashMap<>();
  private final List<byte[]> dedupKeys = new ArrayList<>();
  private final BitSet slots = new BitSet();
  private long expiresAtMillis;

  /** Whether the group is written however few outcomes it gets. */
  private boolean isPinned;

  Group(long id, ReadView view, long now) throws IOException {
    this.id = id;
    this.view = view;
    this.now = now;
    this.stored = Summaries.read(view, ReceiptFormat.summaryKey(id));
  }

  boolean isTaken(int slot) {
    return slots.get(slot) || stored.slots().get(slot);
  }

  @Nullable Outcome find(int slot, long tag) throws IOException {
    Outcome outcome = added.get(tag);
    return outcome == null && stored.slots().get(slot) ? earlier().get(tag) : outcome;
  }

  private Map<Long, Outcome> earlier() throws IOException {
    Map<Long, Outcome> outcomes = earlier;
    if (outcomes == null) {
      outcomes = readReceipts();
      earlier = outcomes;
    }
    return outcomes;
  }

  private Map<Long, Outcome> readReceipts() throws IOException {
    Map<Long, Outcome> outcomes = new HashMap<>();
    try (RecordCursor receipts =
        view.records(Receipts.TABLE, ReceiptFormat.summaryKey(id), ReceiptFormat.receiptsEnd(id))) {
      while (receipts.next()) {
        ReceiptFormat.decodeReceipt(receipts.value())
            .forEach(
                (tag, outcome) -> {
                  if (now < outcome.expiresAtMillis()) {
                    outcomes.put(tag, outcome);
                  }
                });
      }
    }
    return outcomes;
  }

  /** The key must not have been added before. */
  void add(int slot, byte[] dedupKey, Outcome outcome) {
    added.put(ReceiptFormat.tag(dedupKey), outcome);
    dedupKeys.add(dedupKey);
    take(slot, outcome.expiresAtMillis());
  }

  /** Has the summary show a slot as taken, at least until a time. */
  void pin(int slot, long untilMillis) {
    take(slot, untilMillis);
    isPinned = true;
  }

  private void take(int slot, long untilMillis) {
    slots.set(slot);
    expiresAtMillis = Math.max(expiresAtMillis, untilMillis);
  }

  /** As {@link Receipts#write}. */
  void write(WriteBatch out, BiConsumer<byte[], Outcome> tooFew) throws IOException {
    if (!isPinned && added.size() < Receipts.OUTCOMES_MIN) {
      int at = 0;
      for (Outcome outcome : added.values()) {
        tooFew.accept(dedupKeys.get(at++), outcome);
      }
      return;
    }
    if (!added.isEmpty()) {
      byte[] receipt = ReceiptFormat.encodeReceipt(added);
      out.putRecord(Receipts.TABLE, ReceiptFormat.receiptKey(id, receipt), receipt, lastExpiry());
    }
    Summaries.put(
        out, ReceiptFormat.summaryKey(id), stored.union(new Summary(slots, expiresAtMillis)));
  }

  private long lastExpiry() {
    long millis = 0;
    for (Outcome outcome : added.values()) {
      millis = Math.max(millis, outcome.expiresAtMillis());
    }
    return millis;
  }
}
