package io.tideline.tools.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.ImmutableRangeSet;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.common.io.BaseEncoding;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import io.tideline.tools.cli.Json;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A line of a chat log that {@code import} does not append. The export of a messenger has them, so
 * that an import gives nobody more than they had.
 *
 * <p>The lines about conversations and members have no {@code sender}. Every exported message has
 * one, so no field that a user has sent can pass for such a line.
 */
public sealed interface LogNote {
  /** The field that names the kind of a line without a sender. */
  String KIND = "tideline";

  /** The further field of a message that has a TTL of its own. */
  String TTL_MILLIS = "tideline.ttl_ms";

  /**
   * Precedes a conversation's messages, so that nobody joins if the log is cut before its members.
   *
   * @param ttl zero for none, as the timer
   * @param meta its fields, as a JSON object
   * @param erasedBans the keyed hashes of erased users who are banned, in Base64
   */
  record Conversation(
      String name,
      long exportedMillis,
      Duration ttl,
      Duration timer,
      boolean isClosed,
      String meta,
      String erasedBans)
      implements LogNote {

    /** Without the line break. */
    public String toJson() {
      return Json.write(
          Json.object()
              .put(KIND, "conversation")
              .put(ChatFormat.CONVERSATION, name)
              .put("exported_ms", exportedMillis)
              .put("ttl_ms", ttl.toMillis())
              .put("timer_ms", timer.toMillis())
              .put("closed", isClosed)
              .put("erased_bans", erasedBans)
              .set("meta", Json.parseObject(meta)));
    }
  }

  /** What a user is to a conversation. */
  enum Standing {
    MEMBER,
    FORMER,
    BANNED;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * @param unreadableMillis closed ranges of {@code ts_ms}, which cover each message of the log
   *     that the user may not read. Times outlast an import, and ids do not
   * @param shared their shared fields, as a JSON object
   */
  record Member(
      String conversation,
      String user,
      Standing standing,
      RangeSet<Long> unreadableMillis,
      String shared)
      implements LogNote {

    /** Without the line break. */
    public String toJson() {
      ObjectNode line =
          Json.object()
              .put(KIND, standing.toString())
              .put(ChatFormat.CONVERSATION, conversation)
              .put("user", user);
      ArrayNode ranges = line.putArray("unreadable_ms");
      unreadableMillis
          .asRanges()
          .forEach(range -> ranges.add(range.lowerEndpoint() + ".." + range.upperEndpoint()));
      return Json.write(line.set("shared", Json.parseObject(shared)));
    }
  }

  /** A message with a TTL of its own. Imported, it would stay for ever. */
  record Disappearing() implements LogNote {}

  /** Empty for any other line. Most lines are not parsed. */
  static Optional<LogNote> parse(byte[] line) throws MalformedLineException {
    if (Bytes.indexOf(line, ('"' + KIND).getBytes(StandardCharsets.UTF_8)) < 0) {
      return Optional.empty();
    }
    ObjectNode fields = FlatJson.parse(ChatFormat.decode(line));
    if (fields.has(ChatFormat.SENDER) || !fields.has(KIND)) {
      return fields.has(TTL_MILLIS) ? Optional.of(new Disappearing()) : Optional.empty();
    }
    String conversation = ChatFormat.name(fields, ChatFormat.CONVERSATION);
    return Optional.of(
        switch (fields.get(KIND).asText()) {
          case "conversation" ->
              new Conversation(
                  conversation,
                  number(fields, "exported_ms"),
                  Duration.ofMillis(number(fields, "ttl_ms")),
                  Duration.ofMillis(number(fields, "timer_ms")),
                  fields.path("closed").asBoolean(),
                  object(fields, "meta"),
                  base64(fields, "erased_bans"));
          case "member" -> member(conversation, Standing.MEMBER, fields);
          case "former" -> member(conversation, Standing.FORMER, fields);
          case "banned" -> member(conversation, Standing.BANNED, fields);
          default -> throw wrong(fields, KIND, "conversation, member, former or banned");
        });
  }

  private static Member member(String conversation, Standing standing, ObjectNode fields)
      throws MalformedLineException {
    JsonNode texts = fields.path("unreadable_ms");
    RangeSet<Long> ranges = TreeRangeSet.create();
    boolean isValid = texts.isArray();
    for (JsonNode text : texts) {
      List<String> ends = List.of(text.asText().split("\\.\\.", -1));
      Long first = Longs.tryParse(ends.getFirst());
      Long last = Longs.tryParse(ends.getLast());
      if (ends.size() != 2 || first == null || last == null || first > last) {
        isValid = false;
      } else {
        ranges.add(Range.closed(first, last));
      }
    }
    if (!isValid) {
      throw wrong(fields, "unreadable_ms", "a list of \"FIRST..LAST\"");
    }
    return new Member(
        conversation,
        ChatFormat.name(fields, "user"),
        standing,
        ImmutableRangeSet.copyOf(ranges),
        object(fields, "shared"));
  }

  private static long number(ObjectNode fields, String name) throws MalformedLineException {
    JsonNode node = fields.path(name);
    if (!node.isIntegralNumber() || node.asLong() < 0) {
      throw wrong(fields, name, "a whole number from 0");
    }
    return node.asLong();
  }

  private static String base64(ObjectNode fields, String name) throws MalformedLineException {
    String text = fields.path(name).asText("");
    if (!BaseEncoding.base64().canDecode(text)) {
      throw wrong(fields, name, "Base64");
    }
    return text;
  }

  private static String object(ObjectNode fields, String name) throws MalformedLineException {
    String text = fields.path(name).asText("");
    if (!text.startsWith("{")) {
      throw wrong(fields, name, "an object");
    }
    var _ = FlatJson.parse(text);
    return text;
  }

  private static MalformedLineException wrong(ObjectNode fields, String name, String expected) {
    return new MalformedLineException(
        "'%s' must be %s, found %s"
            .formatted(
                name, expected, fields.has(name) ? ChatFormat.shorten(fields.get(name)) : "none"));
  }
}
