package io.tideline.server.search.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.search.index.Fields;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.SortedDocValuesField;
import org.apache.lucene.document.StringField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.NoMergePolicy;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.MatchAllDocsQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.Sort;
import org.apache.lucene.search.TermInSetQuery;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.store.ByteBuffersDirectory;
import org.apache.lucene.util.BytesRef;
import org.junit.jupiter.api.Test;

final class TimelinesQueryTest {

  private static final int DOCUMENTS = 6_000;

  private final Random random = new Random(Long.getLong("seed", 1));

  @Test
  void findsWhatLucenesSetOfTermsFindsForTimelinesAndWordsOfAnySize() throws IOException {
    IndexWriterConfig config = new IndexWriterConfig().setMergePolicy(NoMergePolicy.INSTANCE);
    try (IndexWriter writer = new IndexWriter(new ByteBuffersDirectory(), config)) {
      for (int i = 0; i < DOCUMENTS; i++) {
        BytesRef timeline = skewed();
        writer.addDocument(
            List.of(
                new StringField(Fields.TIMELINE, timeline, Field.Store.NO),
                new SortedDocValuesField(Fields.TIMELINE, timeline),
                new StringField("word", skewed(), Field.Store.NO)));
        if (i == 0 || i == 300) {
          writer.flush();
        }
      }
      try (DirectoryReader reader = DirectoryReader.open(writer)) {
        IndexSearcher searcher = new IndexSearcher(reader);
        for (int i = 0; i < 200; i++) {
          List<BytesRef> scope =
              Stream.generate(this::skewed).limit(1 + (i % TimelinesQuery.TIMELINES_MAX)).toList();
          Query word =
              i % 20 == 0 ? MatchAllDocsQuery.INSTANCE : new TermQuery(new Term("word", skewed()));

          assertThat(found(searcher, word, new TimelinesQuery(scope)))
              .isEqualTo(found(searcher, word, new TermInSetQuery(Fields.TIMELINE, scope)));
        }
      }
    }
  }

  /** One of 4,096 names, of which a few are frequent and many never come. */
  private BytesRef skewed() {
    return new BytesRef("n" + random.nextInt(1 << random.nextInt(13)));
  }

  private static List<Integer> found(IndexSearcher searcher, Query word, Query scope)
      throws IOException {
    Query both =
        new BooleanQuery.Builder()
            .add(word, BooleanClause.Occur.MUST)
            .add(scope, BooleanClause.Occur.FILTER)
            .build();
    return Stream.of(searcher.search(both, DOCUMENTS, Sort.INDEXORDER).scoreDocs)
        .map(hit -> hit.doc)
        .toList();
  }
}
