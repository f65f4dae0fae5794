package io.tideline.lab.bench.search;

import io.tideline.proto.v1.IndexKind;
import io.tideline.server.search.index.Fields;
import io.tideline.server.search.text.Analyzers;
import io.tideline.server.search.text.Chain;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.KeywordField;
import org.apache.lucene.document.NumericDocValuesField;
import org.apache.lucene.document.SortedDocValuesField;
import org.apache.lucene.document.StringField;
import org.apache.lucene.document.TextField;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.IndexableField;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.FSDirectory;
import org.apache.lucene.util.BytesRef;

/**
 * What our indexing is compared with: one writer with Lucene's defaults, and our fields, analyzer
 * and index sort. It gets strings, has nothing to parse, and commits once.
 */
final class PlainLucene {

  private PlainLucene() {}

  /** Indexes the rows, commits, and waits for the merges. */
  static void index(List<Row> rows, Path directory) throws IOException {
    IndexWriterConfig config =
        new IndexWriterConfig(Analyzers.of(LocalEngine.TEXT, Chain.INDEX))
            .setIndexSort(Fields.order(IndexKind.INDEX_KIND_MESSAGES));
    try (Directory files = FSDirectory.open(directory);
        IndexWriter writer = new IndexWriter(files, config)) {
      for (Row row : rows) {
        writer.addDocument(document(row));
      }
    }
  }

  static List<IndexableField> document(Row row) {
    BytesRef timeline = new BytesRef(row.timeline());
    ByteBuffer key =
        ByteBuffer.allocate(timeline.length + Long.BYTES)
            .put(row.timeline())
            .putLong(row.sequenceId());
    return List.of(
        new StringField(Fields.TIMELINE, timeline, Field.Store.NO),
        new SortedDocValuesField(Fields.TIMELINE, timeline),
        new StringField("_key", new BytesRef(key.array()), Field.Store.NO),
        new NumericDocValuesField(Fields.ID, row.sequenceId()),
        NumericDocValuesField.indexedField(Fields.TIME, row.timeMillis()),
        new KeywordField(Chat.SENDER, row.line().sender(), Field.Store.NO),
        new TextField(Chat.TEXT, row.line().text(), Field.Store.NO),
        new NumericDocValuesField(Fields.TIMELINE_HASH, Fields.timelineHash(row.timeline())));
  }
}
