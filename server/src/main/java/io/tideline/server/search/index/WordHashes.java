package io.tideline.server.search.index;

import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.server.search.text.Analyzers;
import io.tideline.server.search.text.Chain;
import io.tideline.server.search.text.Word;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.lucene.index.IndexableField;
import org.apache.lucene.index.Term;

/** The words of a document's text fields, as hashes. Immutable. */
public final class WordHashes {

  private final int[] sorted;

  WordHashes(IndexSchema schema, List<IndexableField> document) {
    IntStream.Builder hashes = IntStream.builder();
    for (IndexField field : schema.getFieldsList()) {
      for (IndexableField text : document) {
        if (Documents.isText(field) && text.name().equals(field.getName())) {
          for (Word word : Analyzers.words(field, Chain.INDEX, text.stringValue())) {
            hashes.add(new Term(field.getName(), word.term()).hashCode());
          }
        }
      }
    }
    this.sorted = hashes.build().sorted().toArray();
  }

  int bytes() {
    return Integer.BYTES * sorted.length;
  }

  /** False only if the document lacks this term of a text field. */
  public boolean mayHave(Term term) {
    return Arrays.binarySearch(sorted, term.hashCode()) >= 0;
  }
}
