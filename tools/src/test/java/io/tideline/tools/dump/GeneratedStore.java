package io.tideline.tools.dump;

import io.tideline.client.AppendItem;
import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.EntryUpdate;
import io.tideline.client.GeoPoint;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.ScanSpec;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexSchema;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Makes a store by random writes of every kind, with values and identifiers at their extremes. */
final class GeneratedStore {
  static final List<String> READERS = List.of("phone", "\"tablet\"", "读者");

  private static final List<String> USERS = List.of("ana", "ana\0", "b,\\\"\n", "�", "😀");
  private static final List<String> WORDS =
      List.of(
          "sailing", "sails", "Größe", "你好", "😀", "\\\"\r\n", "" + (char) 0x85 + (char) 0x2028);
  private static final List<Long> LONGS =
      List.of(Long.MIN_VALUE, -(1L << 53) - 1, -1L, 0L, 1L << 53, Long.MAX_VALUE);
  private static final List<Double> DOUBLES =
      List.of(-0.0, 1.0, 0.1, 1e22, Double.MIN_VALUE, -Double.MAX_VALUE);

  /** More than a window of the source. */
  private static final int TIMELINES = 120;

  private final TidelineClient client;
  private final String name;
  private final boolean manual;
  private final Random random;

  private GeneratedStore(TidelineClient client, String name, boolean manual, Random random) {
    this.client = client;
    this.name = name;
    this.manual = manual;
    this.random = random;
  }

  /** Returns the timelines that it has written to, in order. */
  static List<Identifier> create(
      TidelineClient client, String name, SequenceMode mode, Random random) {
    client
        .stores()
        .create(
            StoreSpec.builder(name)
                .identifierField("user", IdentifierType.STRING)
                .identifierField("thread", IdentifierType.INT64)
                .identifierField("device", IdentifierType.BYTES)
                .sequenceMode(mode)
                .splitPoint(Identifier.of("b", 0, new byte[] {0}))
                .dedupWindow(Duration.ofHours(2))
                .messageIndex(
                    IndexSchema.builder().textInLanguage("text", "en").longField("n").build())
                .metaIndex(IndexSchema.builder().keywordWithSuffixes("text").build())
                .build());
    return new GeneratedStore(client, name, mode == SequenceMode.MANUAL, random).fill();
  }

  private List<Identifier> fill() {
    TreeSet<Identifier> identifiers = new TreeSet<>();
    while (identifiers.size() < TIMELINES) {
      identifiers.add(Identifier.of(oneOf(USERS), oneOf(LONGS), bytes(1 + random.nextInt(2))));
    }
    List<TimelineKey> timelines =
        identifiers.stream().map(id -> new TimelineKey(name, id)).toList();
    // Above a page and the retention cap in count, and above a page in bytes.
    write(timelines.get(3), IntStream.range(0, 1_300).mapToObj(_ -> message()).toList());
    write(
        timelines.get(5),
        IntStream.range(0, 4)
            .mapToObj(_ -> Message.builder().put("blob", bytes(900_000)).build())
            .toList());
    client.stores().alter(name, StoreAlteration.builder().retentionMaxEntries(1_050).build());
    for (int i = 0; i < timelines.size(); i++) {
      if (i % 10 == 0 || i == TIMELINES - 1) {
        client.meta().put(timelines.get(i), message());
      } else {
        write(
            timelines.get(i),
            IntStream.range(0, i % 10 == 1 ? 8 : 1).mapToObj(_ -> message()).toList());
      }
    }
    for (int i = 0; i < 200; i++) {
      change(
          timelines.get(
              i % 4 == 0 ? random.nextInt(TIMELINES) : 1 + 10 * random.nextInt(TIMELINES / 10)));
    }
    return List.copyOf(identifiers);
  }

  private void write(TimelineKey timeline, List<Message> messages) {
    if (manual) {
      long trimmed = client.head(timeline).trimmedThroughSequenceId().orElse(Long.MIN_VALUE);
      List<CompletableFuture<?>> puts = new ArrayList<>();
      for (Message message : messages) {
        long id =
            random.nextBoolean() && messages.size() < 10
                ? random.nextInt(-2, 6)
                : random.nextLong();
        if (id > trimmed) {
          puts.add(client.putOrReplaceAsync(timeline, id, message));
        }
      }
      puts.forEach(CompletableFuture::join);
      return;
    }
    for (int from = 0; from < messages.size(); from += 1_000) {
      client
          .appendAll(
              messages.stream()
                  .skip(from)
                  .limit(1_000)
                  .map(m -> AppendItem.of(timeline, m))
                  .toList())
          .forEach(outcome -> outcome.orThrow());
    }
  }

  private void change(TimelineKey timeline) {
    List<Entry> entries = client.scanPage(ScanSpec.builder(timeline).build()).entries();
    if (entries.isEmpty()) {
      write(timeline, List.of(message(), message()));
      return;
    }
    Entry entry = oneOf(entries);
    long id = entry.sequenceId();
    boolean editable = entry.kind() == EntryKind.MESSAGE && !entry.recalled();
    boolean announce = !manual && random.nextBoolean();
    switch (random.nextInt(editable ? 16 : 11)) {
      case 0 -> client.deleteTimeline(timeline);
      case 1 -> client.trim(timeline, id);
      case 2 -> client.meta().delete(timeline);
      case 3, 4 -> client.meta().put(timeline, message());
      case 5, 6, 7 -> client.cursors().commit(timeline, oneOf(READERS), id);
      case 8, 9, 10 -> write(timeline, List.of(message(), message()));
      case 11, 12 -> client.delete(timeline, id, announce);
      case 13 -> client.recall(timeline, id, announce);
      default -> {
        EntryUpdate.Builder update = EntryUpdate.builder().set("text", oneOf(WORDS));
        client.update(timeline, id, (announce ? update.announced() : update).build());
      }
    }
  }

  private Message message() {
    Message.Builder message = Message.builder().put("text", oneOf(WORDS) + " " + oneOf(WORDS));
    String field = oneOf(List.of("n", "int64", "double", "base64", "名\n"));
    switch (random.nextInt(8)) {
      case 0 -> message.put(field, (long) oneOf(LONGS));
      case 1 -> message.put(field, (double) oneOf(DOUBLES));
      case 2 -> message.put(field, random.nextBoolean());
      case 3 -> message.put(field, bytes(random.nextInt(4)));
      case 4 -> message.put(field, WORDS.subList(0, random.nextInt(3)));
      case 5 -> message.put(field, new GeoPoint(random.nextDouble(-90, 90), -180));
      case 6 ->
          message.putJson(field, oneOf(List.of("null", "[]", "{\n\"int64\": 1.10}", "\"a\"")));
      default -> message.put(field, "");
    }
    return message.build();
  }

  private byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }

  private <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
