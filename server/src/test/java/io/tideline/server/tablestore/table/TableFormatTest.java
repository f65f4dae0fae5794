package io.tideline.server.tablestore.table;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.tideline.proto.internal.tablestore.TableDefinition;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.StoreOptions;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What later versions need in order to find the tables of this one. */
final class TableFormatTest {

  private static final String SAMPLE =
      """
      kind: QUEUE
      meta {
        table: "Chat"
        primary_key { name: "room" type: STRING }
        primary_key { name: "shard" type: INTEGER }
        primary_key { name: "raw" type: BINARY }
        primary_key { name: "seq" type: INTEGER option: AUTO_INCREMENT }
        defined_columns { name: "body" type: BLOB }
      }
      options { max_versions: 1 version_deviation_seconds: 3153600000 allow_update: false }
      search_indexes { name: "byText" schema: "\\n\\010\\n\\004text\\020\\005" create_time_ms: 1735732800000 }
      """;

  @Test
  void aDefinitionIsWrittenAndReadAsTheGoldenFileHasIt() throws IOException {
    TableDefinition definition = TextFormat.parse(SAMPLE, TableDefinition.class);
    StoreOptions options = Definitions.annotated(StoreOptions.getDefaultInstance(), definition);
    Store store =
        Store.newBuilder()
            .setName("prod-chat")
            .addAllIdentifierSchema(Definitions.identifier(definition))
            .setOptions(options)
            .build();

    assertThat(options.getAnnotations().getValuesMap()).isEqualTo(Map.of("tablestore", golden()));
    assertThat(Definitions.read("prod", store).definition()).isEqualTo(definition);
    assertThat(TableDefinition.Kind.ROWS_VALUE).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({
    "prod, Chat, prod-chat",
    "eu-1, _a_B, eu-1-_a_b",
    "tideline, Chat, chat",
    "tideline, _chat, tideline-_chat"
  })
  void aStoreIsNamedAfterItsTable(String instance, String table, String store) {
    assertThat(StoreNames.of(instance, table)).isEqualTo(store);
    assertThat(StoreNames.tableOf(instance, store).orElseThrow()).isEqualToIgnoringCase(table);
    assertThat(StoreNames.tableOf("eu", store)).isEmpty();
  }

  @Test
  void onlyANameThatIsTooLongIsCut() {
    assertThat(StoreNames.of("prod", "A".repeat(58))).isEqualTo("prod-" + "a".repeat(58));
    assertThat(StoreNames.of("prod", "A".repeat(255)))
        .isEqualTo("prod-" + "a".repeat(45) + "_b0f3323e7a3c");
  }

  private static ByteString golden() throws IOException {
    try (InputStream in =
        TableFormatTest.class.getResourceAsStream("/golden/table-definition-v1.hex")) {
      return ByteString.fromHex(new String(in.readAllBytes(), US_ASCII).replace("\n", ""));
    }
  }
}
