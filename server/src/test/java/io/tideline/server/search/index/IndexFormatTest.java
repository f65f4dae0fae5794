package io.tideline.server.search.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexSchema;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.apache.lucene.util.BytesRef;
import org.junit.jupiter.api.Test;

/** What no search shows of an index on disk. Who changes it raises {@code Commit.FORMAT}. */
final class IndexFormatTest {

  @Test
  void aMessageKeepsTheKeyByWhichItIsEditedAndDeleted() {
    Documents documents =
        new Documents(IndexKind.INDEX_KIND_MESSAGES, IndexSchema.getDefaultInstance(), () -> {});

    assertThat(documents.key(new byte[] {7}, 258).bytes())
        .isEqualTo(new BytesRef(new byte[] {7, 0, 0, 0, 0, 0, 0, 1, 2}));
  }

  @Test
  void anIndexThatKeptTrimmedDocumentsIsNotUsed() throws IOException {
    Commit commit = new Commit(1, 2, IndexSchema.getDefaultInstance(), 4, 5);
    Map<String, String> data = new HashMap<>(commit.encode());
    data.put("trims", "false");
    assertThat(Commit.decode(data)).isEqualTo(commit);

    data.put("trims", "true");
    assertThatIOException().isThrownBy(() -> Commit.decode(data)).withMessageContaining("trimmed");
  }

  @Test
  void aCommitKeepsItsKeys() {
    assertThat(new Commit(1, 2, IndexSchema.getDefaultInstance(), 4, 5).encode())
        .isEqualTo(
            Map.of(
                "format", "3",
                "texts", "2",
                "partition", "1",
                "position", "2",
                "schema", "",
                "oldest", "4",
                "newest", "5"));
  }

  @Test
  void anOlderIndexOfTextKeepsItsFieldsButIsNotTheWantedOne() throws IOException {
    IndexSchema.Builder schema = IndexSchema.newBuilder().addFields(IndexedEngine.WORD);
    assertThat(readAsOlder(schema.build())).isEqualTo(schema.build());

    schema.addFieldsBuilder().setName("text").setType(IndexFieldType.INDEX_FIELD_TYPE_TEXT);
    IndexSchema older = readAsOlder(schema.build());

    assertThat(older).isNotEqualTo(schema.build());
    assertThat(older.getFieldsList()).isEqualTo(schema.getFieldsList());
    assertThat(Commit.decode(Commit.empty(1, 2, older).encode()).schema()).isEqualTo(older);
  }

  private static IndexSchema readAsOlder(IndexSchema schema) throws IOException {
    Map<String, String> data = new HashMap<>(Commit.empty(1, 2, schema).encode());
    data.remove("texts");
    return Commit.decode(data).schema();
  }
}
