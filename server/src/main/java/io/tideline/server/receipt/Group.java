package io.tideline.server.receipt;

import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.WriteBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The receipts of one block or one fan-out, as the commands of one log entry see them. */
final class Group {

  /** What the groups of one log entry share. */
  interface Owner {
    /** Null if the timeline had none before the entry. */
    @Nullable Secret secret(byte[] timeline) throws IOException;

    /** Gives the timeline one if it has none. */
    Secret secret(byte[] timeline, WriteBatch out) throws IOException;

    /** A group is about to keep so many outcomes in memory. */
    void makeRoom(int outcomes);
  }

  private static final class Added {
    final byte[] timeline;
    final byte[] dedupKey;
    final Outcome outcome;

    Added(byte[] timeline, byte[] dedupKey, Outcome outcome) {
      this.timeline = timeline;
      this.dedupKey = dedupKey;
      this.outcome = outcome;
    }
  }

  private final long id;
  private final ReadView view;
  private final long now;
  private final Owner owner;
  private final Summary stored;

  /** The live outcomes of earlier entries by tag; null until one may be needed. */
  private @Nullable Map<Long, Outcome> earlier;

  // What this entry adds, by dedup key.
  private final Map<ByteBuffer, Added> added = new LinkedHashMap<>();
  private final BitSet slots = new BitSet();
  private long expiresAtMillis;

  /** Whether the group is written however few outcomes it gets. */
  private boolean isPinned;

  Group(long id, ReadView view, long now, Owner owner) throws IOException {
    this.owner = owner;
    this.id = id;
    this.view = view;
    this.now = now;
    this.stored = Summaries.read(view, ReceiptFormat.summaryKey(id));
  }

  boolean isTaken(int slot) {
    return slots.get(slot) || stored.slots().get(slot);
  }

  @Nullable Outcome find(int slot, byte[] timeline, byte[] dedupKey) throws IOException {
    Added fresh = added.get(ByteBuffer.wrap(dedupKey));
    if (fresh != null) {
      return fresh.outcome;
    }
    if (!stored.slots().get(slot)) {
      return null;
    }
    Secret secret = owner.secret(timeline);
    if (secret != null) {
      long tag = secret.tag(dedupKey);
      Outcome masked = earlier().get(tag);
      if (masked != null) {
        return secret.mask(tag, masked);
      }
    }
    return earlier().get(ReceiptFormat.publicTag(dedupKey));
  }

  /** They are read again if they are needed. */
  void forgetEarlier() {
    earlier = null;
  }

  private Map<Long, Outcome> earlier() throws IOException {
    Map<Long, Outcome> outcomes = earlier;
    if (outcomes == null) {
      outcomes = readReceipts();
      owner.makeRoom(outcomes.size());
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
  void add(int slot, byte[] timeline, byte[] dedupKey, Outcome outcome) {
    added.put(ByteBuffer.wrap(dedupKey), new Added(timeline, dedupKey, outcome));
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
      added.values().forEach(one -> tooFew.accept(one.dedupKey, one.outcome));
      return;
    }
    if (!added.isEmpty()) {
      byte[] receipt = ReceiptFormat.encodeReceipt(masked(out));
      out.putRecord(Receipts.TABLE, ReceiptFormat.receiptKey(id, receipt), receipt, lastExpiry());
    }
    Summaries.put(
        out, ReceiptFormat.summaryKey(id), stored.union(new Summary(slots, expiresAtMillis)));
  }

  private Map<Long, Outcome> masked(WriteBatch out) throws IOException {
    Map<Long, Outcome> byTag = LinkedHashMap.newLinkedHashMap(added.size());
    for (Added one : added.values()) {
      Secret secret = owner.secret(one.timeline, out);
      long tag = secret.tag(one.dedupKey);
      byTag.put(tag, secret.mask(tag, one.outcome));
    }
    return byTag;
  }

  private long lastExpiry() {
    long millis = 0;
    for (Added one : added.values()) {
      millis = Math.max(millis, one.outcome.expiresAtMillis());
    }
    return millis;
  }
}
