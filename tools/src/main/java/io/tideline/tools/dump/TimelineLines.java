package io.tideline.tools.dump;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.tideline.client.ChangeType;
import io.tideline.client.Cursor;
import io.tideline.client.EarlierVersion;
import io.tideline.client.Entry;
import io.tideline.client.EntryExtras;
import io.tideline.client.EntryKind;
import io.tideline.client.Identifier;
import io.tideline.client.Meta;
import io.tideline.client.Reaction;
import io.tideline.client.SkippedIds;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * The lines of a dump that belong to a timeline: one for each head, entry, meta, cursor, TTL and
 * reaction.
 */
final class TimelineLines {

  /** The types of lines, in the order that they have within a timeline. */
  enum Type {
    HEAD,
    ENTRY,
    META,
    CURSOR,
    TTL,
    REACTION
  }

  private static final ChangeType[] CHANGES = {
    ChangeType.UPDATED, ChangeType.RECALLED, ChangeType.DELETED
  };

  private TimelineLines() {}

  static List<ObjectNode> write(StoreItem item) {
    return switch (item) {
      case StoreItem.Head(TimelineHead head) -> List.of(write(head));
      case StoreItem.Entries page ->
          page.entries().stream().map(entry -> write(page, entry)).toList();
      case StoreItem.Metadata(Meta meta) -> List.of(write(meta));
      case StoreItem.Cursors page -> page.cursors().stream().map(TimelineLines::write).toList();
      case StoreItem.Ttl given -> List.of(write(given));
      case StoreItem.Reactions page ->
          page.reactions().stream().map(one -> write(page.timeline(), one)).toList();
    };
  }

  private static ObjectNode line(Type type, Identifier timeline) {
    ObjectNode json = Json.object().put("type", JsonFields.word(type));
    json.set("timeline", DumpValues.write(timeline.values()));
    return json;
  }

  private static ObjectNode write(TimelineHead head) {
    ObjectNode json = line(Type.HEAD, head.timeline().identifier());
    json.put("last_sequence_id", Long.toString(head.lastSequenceId()));
    json.put("first_retained_sequence_id", Long.toString(head.firstRetainedSequenceId()));
    head.trimmedThroughSequenceId()
        .ifPresent(id -> json.put("trimmed_through_sequence_id", Long.toString(id)));
    head.trimmedUntil().ifPresent(time -> json.put("trimmed_until_time_ms", time.toEpochMilli()));
    json.put("appended_count", Long.toString(head.appendedCount()));
    json.put("epoch", Long.toString(head.epoch()));
    json.put("last_append_time_ms", head.lastAppendTime().toEpochMilli());
    if (!head.skippedIds().isEmpty()) {
      ArrayNode skipped = json.putArray("skipped_ids");
      for (SkippedIds ids : head.skippedIds()) {
        skipped
            .addObject()
            .put("after", Long.toString(ids.after()))
            .put("through", Long.toString(ids.through()));
      }
    }
    return json;
  }

  private static ObjectNode write(StoreItem.Entries page, Entry entry) {
    Identifier timeline = page.timeline();
    if (entry.kind() == EntryKind.UNKNOWN || entry.changeType() == ChangeType.UNKNOWN) {
      throw new ToolException(
          ExitCode.FAILED,
          "entry "
              + entry.sequenceId()
              + " of timeline "
              + timeline
              + " is of a kind that this program does not know",
          "Dump the store with the node's version of tideline.");
    }
    ObjectNode json = line(Type.ENTRY, timeline);
    json.put("sequence_id", Long.toString(entry.sequenceId()));
    json.put("append_time_ms", entry.appendTime().toEpochMilli());
    if (entry.revision() != 0) {
      json.put("revision", entry.revision());
    }
    EntryExtras extras = page.extras().getOrDefault(entry.sequenceId(), EntryExtras.NONE);
    if (extras.editSequenceId() != 0) {
      json.put("edit_sequence_id", Long.toString(extras.editSequenceId()));
    }
    new TreeMap<>(extras.additionSequenceIds())
        .forEach(
            (name, id) ->
                json.withObjectProperty("addition_sequence_ids").put(name, id.toString()));
    if (extras.reactionSequenceId() != 0) {
      json.put("reaction_sequence_id", Long.toString(extras.reactionSequenceId()));
    }
    if (!extras.ttl().isZero()) {
      json.put("ttl_ms", extras.ttl().toMillis());
    }
    if (extras.targetExpired()) {
      json.put("target_expired", true);
    }
    if (entry.recalled()) {
      json.put("recalled", true);
    }
    if (entry.kind() == EntryKind.CHANGE) {
      json.put("change", JsonFields.word(entry.changeType()));
      json.put("target_sequence_id", Long.toString(entry.targetSequenceId()));
    }
    json.set("fields", DumpValues.write(entry.message()));
    for (EarlierVersion version : extras.earlier()) {
      json.withArrayProperty("earlier")
          .addObject()
          .put("revision", version.revision())
          .put("edit_time_ms", version.editTime().toEpochMilli())
          .set("fields", DumpValues.write(version.fields()));
    }
    return json;
  }

  private static ObjectNode write(Meta meta) {
    ObjectNode json = line(Type.META, meta.timeline().identifier());
    json.put("revision", Long.toString(meta.revision()));
    json.put("update_time_ms", meta.updateTime().toEpochMilli());
    json.set("fields", DumpValues.write(meta.fields()));
    return json;
  }

  private static ObjectNode write(Cursor cursor) {
    ObjectNode json = line(Type.CURSOR, cursor.timeline().identifier());
    json.put("reader", cursor.reader()).put("sequence_id", Long.toString(cursor.sequenceId()));
    cursor.updateTime().ifPresent(time -> json.put("update_time_ms", time.toEpochMilli()));
    return json;
  }

  private static ObjectNode write(StoreItem.Ttl given) {
    ObjectNode json = line(Type.TTL, given.timeline()).put("ttl_ms", given.ttl().toMillis());
    if (given.isClosed()) {
      json.put("closed", true);
    }
    if (!given.erasedBans().isEmpty()) {
      json.put("erased_bans", Base64.getEncoder().encodeToString(given.erasedBans().toByteArray()));
    }
    return given.timer().isZero() ? json : json.put("timer_ms", given.timer().toMillis());
  }

  private static ObjectNode write(Identifier timeline, Reaction reaction) {
    ObjectNode json = line(Type.REACTION, timeline);
    json.put("sequence_id", Long.toString(reaction.sequenceId())).put("kind", reaction.kind());
    json.set("user", DumpValues.write(List.of(reaction.userValue())));
    return json.put("time_ms", reaction.time().toEpochMilli());
  }

  /** The item of one line. */
  static StoreItem read(String store, JsonFields json) {
    Type type = json.choice("type", Type.values());
    Identifier identifier = Identifier.ofValues(DumpValues.readArray(json, "timeline"));
    TimelineKey timeline = new TimelineKey(store, identifier);
    return switch (type) {
      case HEAD -> new StoreItem.Head(readHead(timeline, json));
      case ENTRY -> new StoreItem.Entries(identifier, List.of(readEntry(json)), readExtras(json));
      case TTL ->
          new StoreItem.Ttl(
              identifier,
              Duration.ofMillis(json.number("ttl_ms")),
              durationOrZero(json, "timer_ms"),
              json.flag("closed"),
              json.has("erased_bans") ? json.base64("erased_bans") : ByteString.EMPTY);
      case REACTION -> new StoreItem.Reactions(identifier, List.of(readReaction(json)));
      case META ->
          new StoreItem.Metadata(
              new Meta(
                  timeline,
                  DumpValues.readMessage(json.object("fields")),
                  json.digits("revision"),
                  json.time("update_time_ms")));
      case CURSOR ->
          new StoreItem.Cursors(
              identifier,
              List.of(
                  new Cursor(
                      timeline,
                      json.text("reader"),
                      json.digits("sequence_id"),
                      json.time("update_time_ms"))));
    };
  }

  private static Reaction readReaction(JsonFields json) {
    List<Value> user = DumpValues.readArray(json, "user");
    if (user.size() != 1) {
      throw new IllegalArgumentException("'user' has " + user.size() + " values, but must have 1");
    }

    return new Reaction(
        json.digits("sequence_id"), json.text("kind"), user.getFirst(), json.time("time_ms"));
  }

  private static TimelineHead readHead(TimelineKey timeline, JsonFields json) {
    List<JsonFields> skipped = json.has("skipped_ids") ? json.objects("skipped_ids") : List.of();
    return new TimelineHead(
        timeline,
        json.digits("last_sequence_id"),
        json.digits("first_retained_sequence_id"),
        json.has("trimmed_through_sequence_id")
            ? OptionalLong.of(json.digits("trimmed_through_sequence_id"))
            : OptionalLong.empty(),
        json.digits("appended_count"),
        json.digits("epoch"),
        json.time("last_append_time_ms"),
        true,
        json.has("trimmed_until_time_ms")
            ? Optional.of(json.time("trimmed_until_time_ms"))
            : Optional.empty(),
        skipped.stream()
            .map(ids -> new SkippedIds(ids.digits("after"), ids.digits("through")))
            .toList());
  }

  private static Map<Long, EntryExtras> readExtras(JsonFields json) {
    EntryExtras extras =
        new EntryExtras(
                json.has("edit_sequence_id") ? json.digits("edit_sequence_id") : 0,
                durationOrZero(json, "ttl_ms"),
                json.flag("target_expired"))
            .withEarlier(readEarlier(json))
            .withAdditions(
                readAdditions(json),
                json.has("reaction_sequence_id") ? json.digits("reaction_sequence_id") : 0);
    return extras.equals(EntryExtras.NONE) ? Map.of() : Map.of(json.digits("sequence_id"), extras);
  }

  private static Map<String, Long> readAdditions(JsonFields json) {
    Map<String, Long> additions = new TreeMap<>();
    if (json.has("addition_sequence_ids")) {
      JsonFields ids = json.object("addition_sequence_ids");
      ids.json().fieldNames().forEachRemaining(name -> additions.put(name, ids.digits(name)));
    }
    return additions;
  }

  private static List<EarlierVersion> readEarlier(JsonFields json) {
    List<JsonFields> versions = json.has("earlier") ? json.objects("earlier") : List.of();
    return versions.stream()
        .map(
            version ->
                new EarlierVersion(
                    version.smallNumber("revision"),
                    version.time("edit_time_ms"),
                    DumpValues.readMessage(version.object("fields"))))
        .toList();
  }

  private static Duration durationOrZero(JsonFields json, String name) {
    return Duration.ofMillis(json.has(name) ? json.number(name) : 0);
  }

  private static Entry readEntry(JsonFields json) {
    boolean isChange = json.has("change");
    return new Entry(
        json.digits("sequence_id"),
        json.time("append_time_ms"),
        isChange ? EntryKind.CHANGE : EntryKind.MESSAGE,
        DumpValues.readMessage(json.object("fields")),
        json.has("revision") ? json.smallNumber("revision") : 0,
        json.flag("recalled"),
        isChange ? json.digits("target_sequence_id") : 0,
        isChange ? json.choice("change", CHANGES) : ChangeType.NONE);
  }
}
