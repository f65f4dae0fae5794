package io.tideline.it.search;

import io.tideline.client.GeoPoint;
import io.tideline.client.Message;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import io.tideline.client.search.FieldType;
import io.tideline.client.search.IndexField;
import io.tideline.client.search.IndexSchema;
import io.tideline.it.harness.ChatLog;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What the store that is searched holds: lines of English and Chinese chat, with fields of every
 * type around them. Fields are often absent, and now and then dirty. Meta has the same fields.
 */
record Chat(List<ChatLog.Message> lines) {

  static final String STORE = "chats";

  static final IndexSchema SCHEMA =
      IndexSchema.builder()
          .text("text")
          .keyword("sender")
          .keyword("tags")
          .keywordWithSuffixes("file")
          .longField("size")
          .doubleField("rating")
          .bool("urgent")
          .date("sent")
          .geoPoint("place")
          .build();

  /** One is the beginning of another, which a scope must tell apart. */
  static final List<String> TENANTS = List.of("acme", "acme-2", "zeta", "海");

  /** In key order. */
  static final List<TimelineKey> TIMELINES =
      TENANTS.stream()
          .flatMap(
              tenant -> IntStream.range(-3, 12).mapToObj(i -> TimelineKey.of(STORE, tenant, i)))
          .toList();

  /** Two are near each other, and two on both sides of the date line. */
  static final List<GeoPoint> PLACES =
      List.of(
          new GeoPoint(39.9042, 116.4074),
          new GeoPoint(39.9163, 116.3972),
          new GeoPoint(31.2304, 121.4737),
          new GeoPoint(52.52, 13.405),
          new GeoPoint(-34.6037, -58.3816),
          new GeoPoint(-18.1416, 178.4419),
          new GeoPoint(-13.8333, -171.7667));

  /** The last two are in one order by their bytes, and in the other by Java's chars. */
  private static final List<String> TAGS =
      List.of("red", "Red", "reed", "green", "a*b?", "工作", "工作日", "ｚ", "😀");

  private static final List<String> ENDINGS = List.of(".png", ".PNG", ".tar.gz", ".文档", "");

  /** What chat logs have too seldom. */
  private static final List<String> ODD_TEXTS =
      List.of("iPhone15发布了", "ＷｉＦｉ ５G 信号", "v2.6 is out 😀👍", "Grüße, ΟΔΟΣ", "東京タワーへ", "?!");

  /** Each is wrong for most fields. */
  private static final List<Value> DIRT =
      List.of(
          Value.of("soon"),
          Value.of(7),
          Value.of(1e19),
          Value.of(true),
          Value.of(new byte[] {1}),
          Value.of("long ".repeat(205)));

  /** Summer time begins in Europe within {@link #SENT_HOURS} of it. */
  private static final Instant FIRST_SENT = Instant.parse("2025-12-20T00:00:00Z");

  private static final int SENT_HOURS = 24 * 120;

  static Chat read(int lines, Path directory) {
    return new Chat(
        Stream.of(ChatLog.Source.UBUNTU_PAIRS, ChatLog.Source.KDCONV)
            .flatMap(source -> ChatLog.slice(source, lines / 2, directory).messages().stream())
            .toList());
  }

  /** Also of the fields that every index has. */
  static FieldType type(String field) {
    return switch (field) {
      case IndexField.TIME -> FieldType.DATE;
      case IndexField.ID -> FieldType.LONG;
      case IndexField.DIRTY -> FieldType.KEYWORD;
      default -> SCHEMA.field(field).orElseThrow().type();
    };
  }

  Message message(Dice dice) {
    Message.Builder message = Message.builder().put("unindexed", dice.below(100));
    for (IndexField field : SCHEMA.fields()) {
      if (!dice.oneIn(field.type() == FieldType.TEXT ? 20 : 3)) {
        message.put(field.name(), valueOrDirt(field.name(), dice));
      }
    }
    return message.build();
  }

  Value valueOrDirt(String field, Dice dice) {
    if (dice.oneIn(30)) {
      return dice.pick(DIRT);
    }
    boolean isList = field.equals("tags") || (field.equals("text") && dice.oneIn(20));
    return isList
        ? Value.of(dice.several(0, 3, () -> ((Value.Text) value(field, dice)).value()))
        : value(field, dice);
  }

  /** One that the field takes; no list. */
  Value value(String field, Dice dice) {
    return switch (field) {
      case "text" -> Value.of(dice.oneIn(30) ? dice.pick(ODD_TEXTS) : dice.pick(lines).text());
      case "sender" -> Value.of(dice.pick(lines).sender());
      case "tags" -> Value.of(dice.pick(TAGS));
      case "file" -> Value.of("scan-" + dice.below(30) + dice.pick(ENDINGS));
      case "size" -> Value.of((dice.below(60) - 20L) << (dice.oneIn(10) ? 33 : 0));
      // Quarters add up exactly in any order.
      case "rating" -> dice.oneIn(5) ? Value.of(dice.below(5)) : Value.of(dice.below(41) / 4.0 - 5);
      case "urgent" -> Value.of(dice.oneIn(3));
      case "sent" -> date(FIRST_SENT.plus(Duration.ofHours(dice.below(SENT_HOURS))), dice);
      case "place" -> Value.of(dice.pick(PLACES));
      default -> throw new IllegalArgumentException("no field " + field);
    };
  }

  private static Value date(Instant time, Dice dice) {
    String utc = time.toString();
    return switch (dice.below(6)) {
      case 0 -> Value.of(utc.substring(0, utc.indexOf('T')));
      case 1 -> Value.of(utc.replace("Z", ""));
      case 2 -> Value.of(utc.replace("Z", "+08:00"));
      default -> Value.of(time.toEpochMilli());
    };
  }
}
