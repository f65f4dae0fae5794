package io.tideline.tools.dump;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.ChangeType;
import io.tideline.client.Cursor;
import io.tideline.client.EarlierVersion;
import io.tideline.client.Entry;
import io.tideline.client.EntryExtras;
import io.tideline.client.EntryKind;
import io.tideline.client.GeoPoint;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.Meta;
import io.tideline.client.SkippedIds;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineKey;
import io.tideline.tools.cli.Json;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The bytes of a dump, pinned by a sample that has every field. */
class DumpFormatTest {

  static byte[] sample() throws IOException {
    try (InputStream in =
        Objects.requireNonNull(DumpFormatTest.class.getResourceAsStream("version-1.jsonl"))) {
      return in.readAllBytes();
    }
  }

  @Test
  void theSampleOfVersion1IsRead() throws IOException {
    TimelineKey trip = TimelineKey.of("chat", "ana", -1, new byte[] {0, -1});
    long last = 1_700_000_005_000_001L;
    Message values =
        Message.builder()
            .put("at", new GeoPoint(48.5, -2))
            .put("big", (1L << 53) + 1)
            .put("bytes", new byte[] {1, 2})
            .put("count", 5)
            .put("ratio", 1.0)
            .put("seen", true)
            .put("tags", List.of("a", "b"))
            .put("text", "hi 你好 😀\n" + (char) 0x202e)
            .build();

    assertThat(read(sample()))
        .containsExactly(
            new StoreItem.Head(
                new TimelineHead(
                    trip,
                    last,
                    2,
                    OptionalLong.of(1),
                    4,
                    second(5).toEpochMilli(),
                    second(6),
                    true,
                    Optional.of(second(1)),
                    List.of(new SkippedIds(3, last - 1)))),
            item(
                trip,
                new Entry(2, second(2), EntryKind.MESSAGE, values, 3, false, 0, ChangeType.NONE)),
            item(
                trip,
                new Entry(
                    3, second(3), EntryKind.MESSAGE, Message.empty(), 1, true, 0, ChangeType.NONE)),
            item(
                trip,
                new Entry(
                    last,
                    second(6),
                    EntryKind.CHANGE,
                    Message.empty(),
                    0,
                    false,
                    3,
                    ChangeType.RECALLED)),
            new StoreItem.Metadata(new Meta(trip, Message.of("title", "Trip"), 4, second(7))),
            new StoreItem.Cursors(
                trip.identifier(), List.of(new Cursor(trip, "phone", 2, second(8)))),
            new StoreItem.Metadata(
                new Meta(
                    TimelineKey.of("chat", "ana", Long.MAX_VALUE, new byte[] {1}),
                    Message.of("title", "Empty"),
                    1,
                    second(9))));
  }

  @Test
  void aJsonValueIsItsTextInQuotes() {
    String fields = "{\"call\":{\"json\":\"{\\\"n\\\": 1.10}\"}}";
    Message message = Message.builder().putJson("call", "{\"n\": 1.10}").build();

    assertThat(Json.write(DumpValues.write(message))).isEqualTo(fields);
    assertThat(DumpValues.readMessage(new JsonFields(Json.parseObject(fields)))).isEqualTo(message);
  }

  @Test
  void aConversationHasEditIdsAndATtl() {
    Identifier team = Identifier.of("team");
    Entry entry =
        new Entry(2, second(2), EntryKind.MESSAGE, Message.empty(), 1, false, 0, ChangeType.NONE);
    assertLine(
        new StoreItem.Entries(
            team, List.of(entry), Map.of(2L, new EntryExtras(5, Duration.ZERO, false))),
        "{'type':'entry','timeline':['team'],'sequence_id':'2','append_time_ms':1700000002000,'revision':1,'edit_sequence_id':'5','fields':{}}");
    assertLine(
        new StoreItem.Ttl(team, Duration.ofMinutes(1), Duration.ZERO, false),
        "{'type':'ttl','timeline':['team'],'ttl_ms':60000}");
  }

  @Test
  void aConversationHasDisappearingMessagesAndATimer() {
    Identifier team = Identifier.of("team");
    Entry secret =
        new Entry(2, second(2), EntryKind.MESSAGE, Message.empty(), 0, false, 0, ChangeType.NONE);
    Entry notice =
        new Entry(3, second(3), EntryKind.CHANGE, Message.empty(), 0, false, 1, ChangeType.DELETED);
    assertLine(
        new StoreItem.Entries(
            team, List.of(secret), Map.of(2L, new EntryExtras(0, Duration.ofMinutes(1), false))),
        "{'type':'entry','timeline':['team'],'sequence_id':'2','append_time_ms':1700000002000,'ttl_ms':60000,'fields':{}}");
    assertLine(
        new StoreItem.Entries(
            team, List.of(notice), Map.of(3L, new EntryExtras(0, Duration.ZERO, true))),
        "{'type':'entry','timeline':['team'],'sequence_id':'3','append_time_ms':1700000003000,'target_expired':true,'change':'deleted','target_sequence_id':'1','fields':{}}");
    assertLine(
        new StoreItem.Ttl(team, Duration.ZERO, Duration.ofMinutes(1), false),
        "{'type':'ttl','timeline':['team'],'ttl_ms':0,'timer_ms':60000}");
  }

  @Test
  void aConversationHasEditHistoryAndIsClosed() {
    Identifier team = Identifier.of("team");
    Entry edited =
        new Entry(2, second(2), EntryKind.MESSAGE, Message.empty(), 1, false, 0, ChangeType.NONE);
    EarlierVersion first = new EarlierVersion(0, second(3), Message.of("text", "a"));
    assertLine(
        new StoreItem.Entries(
            team, List.of(edited), Map.of(2L, EntryExtras.NONE.withEarlier(List.of(first)))),
        "{'type':'entry','timeline':['team'],'sequence_id':'2','append_time_ms':1700000002000,'revision':1,'fields':{},'earlier':[{'revision':0,'edit_time_ms':1700000003000,'fields':{'text':'a'}}]}");
    assertLine(
        new StoreItem.Ttl(team, Duration.ZERO, Duration.ZERO, true),
        "{'type':'ttl','timeline':['team'],'ttl_ms':0,'closed':true}");
  }

  @Test
  void anEntryHasTheIdsOfItsAdditions() {
    Entry counted =
        new Entry(
            2, second(2), EntryKind.MESSAGE, Message.of("n", "x"), 2, false, 0, ChangeType.NONE);
    assertLine(
        new StoreItem.Entries(
            Identifier.of("team"),
            List.of(counted),
            Map.of(2L, EntryExtras.NONE.withAdditions(Map.of("n", 3L), 4))),
        "{'type':'entry','timeline':['team'],'sequence_id':'2','append_time_ms':1700000002000,'revision':2,'addition_sequence_ids':{'n':'3'},'reaction_sequence_id':'4','fields':{'n':'x'}}");
  }

  private static void assertLine(StoreItem item, String singleQuoted) {
    String line = singleQuoted.replace('\'', '"');
    assertThat(Json.write(TimelineLines.write(item).getFirst())).isEqualTo(line);
    assertThat(TimelineLines.read("chat", new JsonFields(Json.parseObject(line)))).isEqualTo(item);
  }

  private static Instant second(int second) {
    return Instant.ofEpochSecond(1_700_000_000L + second);
  }

  private static StoreItem item(TimelineKey timeline, Entry entry) {
    return new StoreItem.Entries(timeline.identifier(), List.of(entry));
  }

  @Test
  void theSampleIsWrittenByteForByte() throws IOException {
    ByteArrayOutputStream written = new ByteArrayOutputStream();
    try (DumpReader reader = DumpReader.open(new ByteArrayInputStream(sample()))) {
      DumpWriter writer = new DumpWriter(written, reader.header());
      for (StoreItem item : read(sample())) {
        writer.accept(item);
      }
      writer.finish();
    }

    assertThat(written.toString(UTF_8)).isEqualTo(new String(sample(), UTF_8));
  }

  @Test
  void everyCutIsNoticed() throws IOException {
    for (byte[] whole : List.of(sample(), gzip(sample()))) {
      assertThat(read(whole)).hasSize(7);
      for (int length = 1; length < whole.length; length++) {
        byte[] cut = Arrays.copyOf(whole, length);
        assertThatThrownBy(() -> read(cut), "cut to %d bytes", length)
            .isInstanceOf(BadDumpException.class)
            .hasMessageContainingAll("is cut", "line ");
      }
    }
  }

  @Test
  void everyAlteredByteIsNoticed() throws IOException {
    byte[] whole = sample();
    for (int i = 0; i < whole.length; i++) {
      byte[] altered = whole.clone();
      altered[i] ^= (byte) (1 << (i % 8));
      assertThatThrownBy(() -> read(altered), "byte %d", i).isInstanceOf(BadDumpException.class);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1 2 3 5 6 7 8 9     | was altered: lines 1 to 7 have the checksum
          1 2 4 3 5 6 7 8 9   | line 4: entry 2 comes after 3
          1 3 4 5 6 7 8 9     | has no head before this line
          1 2 3 4 6 5 7 8 9   | line 6: type 'entry' comes after 'meta'
          1 2 2 3 4 5 6 7 8 9 | line 3: type 'head' comes after 'head'
          1 8 2 3 4 5 6 7 9   | identifiers must ascend
          1 2 3 4 5 6 7 8 9 1 | goes on after its end line, in line 10
          2 3 4 5 6 7 8 9     | is no dump
          """)
  void linesOutOfPlaceAreNamed(String numbers, String error) throws IOException {
    List<String> lines = new String(sample(), UTF_8).lines().toList();
    String dump =
        Arrays.stream(numbers.split(" "))
            .map(number -> lines.get(Integer.parseInt(number) - 1) + "\n")
            .collect(Collectors.joining());

    assertThatThrownBy(() -> read(dump.getBytes(UTF_8))).hasMessageContaining(error);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          "version":1       | "version":2      | has format version 2, and this program reads version 1
          "sequence_id":"3" | "sequence_id":3  | line 4: field 'sequence_id' is 3; it must be a 64-bit integer in quotes
          "dense"           | "sparse"         | line 1: field 'sequence_mode' is "sparse"; it must be one of [dense, monotonic, manual]
          "ana",-1,         | "ana","x",       | does not fit the schema user:string,thread:int64,device:bytes
          :86400000         | :-5              | line 1: dedup window PT-0.005S is not positive
          "update_time_ms":1700000008000 | "time":1 | line 7: field 'update_time_ms' is missing
          "count":5         | "count":null     | line 3: field 'count': null is not a value
          "last_sequence_id":"1700000005000001" | "last_sequence_id":"2" | line 4: id 3 is beyond the head's last id 2
          """)
  void wrongFieldsAreNamed(String right, String wrong, String error) throws IOException {
    byte[] dump = new String(sample(), UTF_8).replace(right, wrong).getBytes(UTF_8);

    assertThatThrownBy(() -> read(dump)).hasMessageContaining(error);
  }

  private static byte[] gzip(byte[] plain) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(packed)) {
      gzip.write(plain);
    }
    return packed.toByteArray();
  }

  private static List<StoreItem> read(byte[] dump) throws IOException {
    List<StoreItem> items = new ArrayList<>();
    try (DumpReader reader = DumpReader.open(new ByteArrayInputStream(dump))) {
      for (StoreItem item = reader.next(); item != null; item = reader.next()) {
        items.add(item);
      }
    }
    return items;
  }
}
