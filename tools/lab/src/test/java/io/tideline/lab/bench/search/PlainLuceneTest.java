package io.tideline.lab.bench.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.IndexKind;
import io.tideline.server.search.index.Documents;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class PlainLuceneTest {

  /** Or the comparison would be unfair to one of them. */
  @Test
  void itsDocumentsAreThoseOfTheServer() throws IOException {
    Documents server = new Documents(IndexKind.INDEX_KIND_MESSAGES, LocalEngine.SCHEMA, () -> {});
    for (Row row : Row.of(Chat.generated(20), 20)) {
      assertThat(server.of(row.timeline(), row.sequenceId(), row.timeMillis(), row.value()))
          .map(Object::toString)
          .containsExactlyElementsOf(
              PlainLucene.document(row).stream().map(Object::toString).toList());
    }
  }
}
