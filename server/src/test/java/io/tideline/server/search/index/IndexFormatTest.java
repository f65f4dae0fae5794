package io.tideline.server.search.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexSchema;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.IOContext;
import org.apache.lucene.util.BytesRef;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
                "integers", "3",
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

  @Test
  void anOlderIndexOfIntegersIsNotTheWantedOne() throws IOException {
    IndexSchema.Builder schema = IndexSchema.newBuilder();
    schema.addFieldsBuilder().setName("likes").setType(IndexFieldType.INDEX_FIELD_TYPE_LONG);

    assertThat(readAsOlder(schema.build())).isNotEqualTo(schema.build());
  }

  @Test
  void aStubKeepsItsBytes(@TempDir Path directory) throws IOException {
    PagedInput.Page page = new PagedInput.Page(64, new byte[] {8, 9});
    try (Directory files = IndexFiles.open(directory)) {
      new SegmentStub(300, 7, new TreeMap<>(Map.of(64L, page)))
          .write(files, "_5.cfs", IOContext.DEFAULT);

      assertThat(HexFormat.of().formatHex(Files.readAllBytes(directory.resolve("_5.stub"))))
          .isEqualTo(
              "3fd76c170c546964656c696e655374756200000000"
                  + "ac0207000000000000000140020809"
                  + "c02893e80000000000000000aad6ba71");
      SegmentStub read = SegmentStub.read(files, "_5.cfs");
      assertThat(List.of(read.size(), read.checksum())).containsExactly(300L, 7L);
      assertThat(read.find(65)).usingRecursiveComparison().isEqualTo(page);
      assertThat(read.find(66)).isNull();
    }
  }

  private static IndexSchema readAsOlder(IndexSchema schema) throws IOException {
    Map<String, String> data = new HashMap<>(Commit.empty(1, 2, schema).encode());
    data.remove("texts");
    data.remove("integers");
    return Commit.decode(data).schema();
  }
}
