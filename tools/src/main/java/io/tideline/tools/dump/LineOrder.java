package io.tideline.tools.dump;

import io.tideline.client.Entry;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierField;
import io.tideline.client.IdentifierType;
import io.tideline.client.TimelineHead;
import io.tideline.client.Value;
import io.tideline.tools.data.IdentifierText;
import io.tideline.tools.dump.TimelineLines.Type;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the lines of a dump have the order of {@link StoreItem}. A load would leave out an
 * entry that comes too late. Not thread-safe.
 */
final class LineOrder {
  private final List<IdentifierField> schema;

  private @Nullable Identifier timeline;

  /** Of the timeline's last line. */
  private @Nullable Type type;

  private @Nullable TimelineHead head;
  private long lastEntryId;

  LineOrder(List<IdentifierField> schema) {
    this.schema = schema;
  }

  /** Throws {@link IllegalArgumentException} if the item cannot come next. */
  void check(StoreItem item) {
    if (timeline == null || !item.timeline().equals(timeline)) {
      begin(item.timeline());
    }
    switch (item) {
      case StoreItem.Head(TimelineHead given) -> {
        follow(Type.HEAD, false);
        head = given;
      }
      case StoreItem.Entries page -> {
        follow(Type.ENTRY, true);
        page.entries().forEach(this::checkEntry);
      }
      case StoreItem.Metadata _ -> follow(Type.META, false);
      case StoreItem.Cursors page -> {
        follow(Type.CURSOR, true);
        page.cursors().forEach(cursor -> requireWithinHead(cursor.sequenceId()));
      }
      case StoreItem.Reactions _ -> follow(Type.REACTION, true);
      case StoreItem.Ttl given -> {
        follow(Type.TTL, false);
        if (given.timer().isNegative()) {
          throw new IllegalArgumentException(
              "'timer_ms' is " + given.timer().toMillis() + ", but must be positive");
        }
        if (given.ttl().isNegative() || given.equals(StoreItem.Ttl.none(given.timeline()))) {
          throw new IllegalArgumentException(
              "'ttl_ms' is " + given.ttl().toMillis() + ", but must be positive");
        }
      }
    }
  }

  private void begin(Identifier next) {
    if (!next.values().stream()
        .map(LineOrder::typeOf)
        .toList()
        .equals(schema.stream().map(IdentifierField::type).toList())) {
      throw new IllegalArgumentException(
          "timeline " + next + " does not fit the schema " + IdentifierText.writeSchema(schema));
    }
    if (timeline != null && next.compareTo(timeline) < 0) {
      throw new IllegalArgumentException(
          "timeline " + next + " comes after " + timeline + "; identifiers must ascend");
    }
    timeline = next;
    type = null;
    head = null;
    lastEntryId = Long.MIN_VALUE;
  }

  private static IdentifierType typeOf(Value field) {
    if (field instanceof Value.Text) {
      return IdentifierType.STRING;
    }
    return field instanceof Value.Int64 ? IdentifierType.INT64 : IdentifierType.BYTES;
  }

  private void follow(Type next, boolean repeats) {
    if (type != null && (next.compareTo(type) < 0 || (next == type && !repeats))) {
      throw new IllegalArgumentException(
          "type '"
              + JsonFields.word(next)
              + "' comes after '"
              + JsonFields.word(type)
              + "'; a timeline has one head, entries, one meta, cursors, one ttl and reactions, in that order");
    }
    type = next;
  }

  private void checkEntry(Entry entry) {
    requireWithinHead(entry.sequenceId());
    if (entry.sequenceId() <= lastEntryId) {
      throw new IllegalArgumentException(
          "entry " + entry.sequenceId() + " comes after " + lastEntryId + "; ids must ascend");
    }
    lastEntryId = entry.sequenceId();
  }

  private void requireWithinHead(long id) {
    if (head == null) {
      throw new IllegalArgumentException("timeline " + timeline + " has no head before this line");
    }
    if (id > head.lastSequenceId()) {
      throw new IllegalArgumentException(
          "id " + id + " is beyond the head's last id " + head.lastSequenceId());
    }
  }
}
