package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.ChangeEventKind;
import io.tideline.tools.cli.Json;
import io.tideline.tools.data.EntryJson;
import io.tideline.tools.data.IdentifierText;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A change shows entries and identifiers as the other commands do, which use Jackson. */
final class ChangeJsonTest {

  private static final Identifier TIMELINE = Identifier.of("a,\\\"é", -7L, new byte[] {0, -1});

  @Test
  void valuesOfEveryTypeAreThoseOfScan() {
    assertSameAsScan(
        Message.builder()
            .put("text", "\"\\/\b\f\n\r\t\0\37\177é😀")
            .put("int", Long.MIN_VALUE)
            .put("double", 1e-300)
            .put("bool", true)
            .put("bytes", new byte[] {-5, -1})
            .put("list", List.of("a", "\n"))
            .put("point", new GeoPoint(1, -2.5))
            .build());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        " 1.50",
        "null",
        "\"a\"",
        "[ ]",
        "{ }",
        "[\"a\", \",\"]",
        "[\"a\", [\"b\"]]",
        "[1.000000000000000000001,\n-0.0, 1E+2, true, null]",
        "{\"\\u00E9\\/\": \"\\ud83d\\ude00 \\\\\\\" \\u0012\\u000a\"}",
        "{\"base64\": \"AA\"}",
        "{\"base64\": 1}",
        "{\"js\\u006fn\": \"1\"}",
        "{\"json\": \"1\", \"a\": 1}",
        "{\"longitude\": -1, \"latitude\": 2.5}",
        "{\"latitude\": \"1\", \"longitude\": 2}"
      })
  void jsonFieldsAreThoseOfScan(String json) {
    assertSameAsScan(Message.builder().putJson("field", json).build());
  }

  private static void assertSameAsScan(Message message) {
    var wire =
        io.tideline.proto.v1.ChangeEvent.newBuilder()
            .setKind(ChangeEventKind.CHANGE_EVENT_KIND_UPDATED)
            .setTimeline(WireValues.toWire(TIMELINE))
            .setTimeMs(5);
    wire.getEntryBuilder()
        .setSequenceId(3)
        .setRevision(2)
        .setRecalled(true)
        .setMessage(WireValues.toWire(message));
    ChangeEvent event = new ChangeEvent(wire.build());

    assertThat(ChangeJson.write(event))
        .isEqualTo(
            Json.write(
                Json.object()
                    .put("kind", "updated")
                    .put("timeline", IdentifierText.write(TIMELINE))
                    .put("time_ms", 5)
                    .put("sequence_id", 3)
                    .set("entry", EntryJson.write(event.entry().orElseThrow()))));
  }
}
