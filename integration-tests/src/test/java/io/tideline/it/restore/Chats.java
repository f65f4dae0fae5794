package io.tideline.it.restore;

import io.tideline.client.EntryUpdate;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexSchema;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** Makes random changes of every kind to conversations that nobody else writes to. */
final class Chats {

  static final List<String> WORDS = List.of("tide", "harbour", "ferry", "anchor", "gull", "storm");

  private final TidelineClient client;
  private final List<TimelineKey> timelines;
  private final SplittableRandom random;

  /** Ids of the entries that can still be edited. */
  private final Map<TimelineKey, List<Long>> editable = new HashMap<>();

  Chats(TidelineClient client, String store, List<String> conversations, SplittableRandom random) {
    this.client = client;
    this.timelines = conversations.stream().map(name -> TimelineKey.of(store, name)).toList();
    this.random = random;
  }

  /** With indexes of messages and meta. */
  static StoreSpec.Builder store(String name, String... splitPoints) {
    StoreSpec.Builder spec =
        StoreSpec.builder(name)
            .identifierField("conversation", IdentifierType.STRING)
            .messageIndex(IndexSchema.builder().text("text").build())
            .metaIndex(IndexSchema.builder().text("text").build());
    for (String point : splitPoints) {
      spec.splitPoint(Identifier.of(point));
    }
    return spec;
  }

  void change(int times) {
    for (int i = 0; i < times; i++) {
      change();
    }
  }

  void change() {
    TimelineKey timeline = timelines.get(random.nextInt(timelines.size()));
    List<Long> ids = editable.computeIfAbsent(timeline, _ -> new ArrayList<>());
    int any = ids.isEmpty() ? 0 : random.nextInt(ids.size());
    switch (ids.isEmpty() ? -1 : random.nextInt(16)) {
      case 0, 1 -> {
        EntryUpdate update =
            EntryUpdate.builder().set("text", text()).increment("edits", 1).announced().build();
        var _ = client.update(timeline, ids.get(any), update);
      }
      case 2 -> {
        var _ = client.recall(timeline, ids.remove(any), true);
      }
      case 3 -> {
        var _ = client.delete(timeline, ids.remove(any), false);
      }
      case 4 -> {
        var _ = client.trim(timeline, ids.removeFirst());
      }
      case 5, 6 -> {
        var _ = client.meta().put(timeline, Message.of("text", text()));
      }
      case 7, 8 -> {
        var _ =
            client.cursors().commit(timeline, random.nextBoolean() ? "ana" : "bob", ids.get(any));
      }
      default -> ids.add(client.append(timeline, Message.of("text", text())).sequenceId());
    }
  }

  private String text() {
    return WORDS.get(random.nextInt(WORDS.size()))
        + " "
        + WORDS.get(random.nextInt(WORDS.size()))
        + " "
        + Long.toHexString(random.nextLong());
  }
}
