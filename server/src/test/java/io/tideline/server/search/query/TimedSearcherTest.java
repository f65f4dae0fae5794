package io.tideline.server.search.query;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.search.CollectorManager;
import org.apache.lucene.search.MatchAllDocsQuery;
import org.apache.lucene.search.ScoreMode;
import org.apache.lucene.search.SimpleCollector;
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
        new TimedSearcher(reader, false, clauses, this::look)
            .search(MatchAllDocsQuery.INSTANCE, new Counter());
      }
    }

    assertThat(collected).isEqualTo(DOCUMENTS);
    assertThat(longestStep).isEqualTo(step);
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
