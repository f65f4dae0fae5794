package io.tideline.server.search.index;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexSchema;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.IndexableField;
import org.apache.lucene.index.memory.MemoryIndex;
import org.jspecify.annotations.Nullable;

/** Indexes a few messages for one search, each as a segment on the heap that needs no closing. */
final class RowSegments {

  private RowSegments() {}

  /** Leaves out messages that the rows do not show: those have expired, or came after the view. */
  static List<IndexReader> of(
      List<RecentChanges.Append> appends,
      ReadView rows,
      IndexSchema schema,
      Predicate<WordHashes> mayMatch,
      Consumer<RecentChanges.Append> ruledOut)
      throws IOException {
    if (appends.stream().allMatch(append -> append.isRuledOut(mayMatch))) {
      appends.forEach(ruledOut);
      return List.of();
    }
    // The indexer counts the values that are left out.
    Documents documents = new Documents(IndexKind.INDEX_KIND_MESSAGES, schema, () -> {});
    List<IndexReader> segments = new ArrayList<>();
    try (Analyzer analyzer = documents.newAnalyzer()) {
      for (RecentChanges.Append append : appends) {
        List<IndexableField> document =
            append.isRuledOut(mayMatch) ? null : read(append, rows, documents);
        if (document != null
            && mayMatch.test(append.words(() -> new WordHashes(schema, document)))) {
          segments.add(
              MemoryIndex.fromDocument(document, analyzer).createSearcher().getIndexReader());
        } else if (append.isRuledOut(mayMatch)) {
          ruledOut.accept(append);
        }
      }
    }
    return segments;
  }

  private static @Nullable List<IndexableField> read(
      RecentChanges.Append append, ReadView rows, Documents documents) throws IOException {
    long id = append.sequenceId();
    try (RowCursor row = rows.scan(append.timeline(), id, id + 1, Direction.FORWARD)) {
      return row.next()
          ? documents.of(append.timeline(), id, row.timestampMillis(), row.value())
          : null;
    }
  }
}
