package io.tideline.tools.dump;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Identifier;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import org.jspecify.annotations.Nullable;

/** Counts what a stream of items holds. Not thread-safe. */
final class ItemCounts {
  private @Nullable Identifier last;
  private long timelines;
  private long entries;
  private long metas;
  private long cursors;

  /** Returns whether the item is the first of its timeline. */
  boolean add(StoreItem item) {
    switch (item) {
      case StoreItem.Head _, StoreItem.Ttl _, StoreItem.Reactions _ -> {}
      case StoreItem.Entries page -> entries += page.entries().size();
      case StoreItem.Metadata _ -> metas++;
      case StoreItem.Cursors page -> cursors += page.cursors().size();
    }
    boolean begins = last == null || !item.timeline().equals(last);
    if (begins) {
      last = item.timeline();
      timelines++;
    }
    return begins;
  }

  long timelines() {
    return timelines;
  }

  long entries() {
    return entries;
  }

  ObjectNode toJson(String store) {
    return Json.object()
        .put("store", store)
        .put("timelines", timelines)
        .put("entries", entries)
        .put("metas", metas)
        .put("cursors", cursors);
  }

  @Override
  public String toString() {
    return String.join(
        ", ",
        counted(timelines, "timeline", "timelines"),
        counted(entries, "entry", "entries"),
        counted(metas, "meta", "metas"),
        counted(cursors, "cursor", "cursors"));
  }

  static String counted(long count, String one, String several) {
    return Humans.count(count) + " " + (count == 1 ? one : several);
  }
}
