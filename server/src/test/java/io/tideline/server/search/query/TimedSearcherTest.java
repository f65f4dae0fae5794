package io.tideline.server.search.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.search.index.Fields;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.NumericDocValuesField;
import org.apache.lucene.document.StringField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.NoMergePolicy;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.CollectorManager;
import org.apache.lucene.search.MatchAllDocsQuery;
import org.apache.lucene.search.ScoreMode;
import org.apache.lucene.search.SimpleCollector;
import org.apache.lucene.search.Sort;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.store.ByteBuffersDirectory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A search can end, or pause, as soon at the end of a large segment as at its beginning. */
final class TimedSearcherTest {

  private static final int DOCUMENTS = 20 * TimedSearcher.STEP_DOCUMENTS_MAX;

  private int collected;
  private int collectedAtLastLook;
  private int longestStep;

  @ParameterizedTest
  @CsvSource({"1, 4096", "32, 1024", "1024, 256"})
  void theTimeIsLookedAtInEvenStepsThatAreShorterForLargeQueries(int clauses, int step)
      throws IOException {
    try (IndexWriter writer =
        new IndexWriter(new ByteBuffersDirectory(), new IndexWriterConfig())) {
      for (int i = 0; i < DOCUMENTS; i++) {
        writer.addDocument(List.of());
      }
      try (DirectoryReader reader = DirectoryReader.open(writer)) {
        new TimedSearcher(reader, List.of(), Expiry.NONE, false, clauses, this::look)
            .search(MatchAllDocsQuery.INSTANCE, new Counter());
      }
    }

    assertThat(collected).isEqualTo(DOCUMENTS);
    assertThat(longestStep).isEqualTo(step);
  }

  /** Three segments of the times 0..9, 10..19 and 20..29, each time twice; 25 is deleted. */
  @ParameterizedTest
  @CsvSource({"0, 58", "1, 56", "9, 40", "10, 38", "15, 28", "24, 10", "29, 2", "30, 0"})
  void expiredDocumentsAreNeitherFoundNorCounted(long before, int left) throws IOException {
    Sort newestFirst = new Sort(Fields.numberOrder(Fields.TIME, true));
    IndexWriterConfig config =
        new IndexWriterConfig().setIndexSort(newestFirst).setMergePolicy(NoMergePolicy.INSTANCE);
    try (IndexWriter writer = new IndexWriter(new ByteBuffersDirectory(), config)) {
      for (int i = 0; i < 60; i++) {
        writer.addDocument(
            List.of(
                new NumericDocValuesField(Fields.TIME, i / 2),
                new StringField("word", "w" + i % 2, Field.Store.NO)));
        if (i % 20 == 19) {
          writer.flush();
        }
      }
      writer.deleteDocuments(NumericDocValuesField.newSlowExactQuery(Fields.TIME, 25));
      try (DirectoryReader reader = DirectoryReader.open(writer)) {
        TimedSearcher searcher =
            new TimedSearcher(reader, List.of(), new Expiry(before), false, 1, () -> false);

        assertThat(searcher.count(MatchAllDocsQuery.INSTANCE)).isEqualTo(left);
        assertThat(searcher.count(new TermQuery(new Term("word", "w0")))).isEqualTo(left / 2);
        assertThat(searcher.search(MatchAllDocsQuery.INSTANCE, new Counter())).isEqualTo(left);
      }
    }
  }

  private boolean look() {
    longestStep = Math.max(longestStep, collected - collectedAtLastLook);
    collectedAtLastLook = collected;
    return false;
  }

  private final class Counter extends SimpleCollector
      implements CollectorManager<Counter, Integer> {
    @Override
    public void collect(int document) {
      collected++;
    }

    @Override
    public ScoreMode scoreMode() {
      return ScoreMode.COMPLETE_NO_SCORES;
    }

    @Override
    public Counter newCollector() {
      return this;
    }

    @Override
    public Integer reduce(Collection<Counter> counters) {
      return collected;
    }
  }
}
