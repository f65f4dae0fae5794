package io.tideline.server.search.query;

import io.tideline.server.search.index.Segments;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.ExitableDirectoryReader;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.MultiReader;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BulkScorer;
import org.apache.lucene.search.CollectionTerminatedException;
import org.apache.lucene.search.Collector;
import org.apache.lucene.search.CollectorManager;
import org.apache.lucene.search.ConstantScoreQuery;
import org.apache.lucene.search.FilterWeight;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.LeafCollector;
import org.apache.lucene.search.MatchAllDocsQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.QueryVisitor;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.search.ScoreMode;
import org.apache.lucene.search.TopFieldCollector;
import org.apache.lucene.search.TotalHitCountCollector;
import org.apache.lucene.search.Weight;
import org.apache.lucene.util.Bits;
import org.apache.lucene.util.automaton.ByteRunAutomaton;
import org.jspecify.annotations.Nullable;

/**
 * Searches until time is up, then throws {@link ExitableDirectoryReader.ExitingReaderException}:
 * half an answer is none. It looks at a flag; an interrupt would close the index's writer.
 *
 * <p>Threading: confined.
 */
final class TimedSearcher {

  /**
   * Documents between two looks at the time: the window in which Lucene scores. Its own steps grow
   * without a bound, to a third of a segment.
   */
  static final int STEP_DOCUMENTS_MAX = 4_096;

  /** With fewer, beginning a step would be much of its work. */
  static final int STEP_DOCUMENTS_MIN = 256;

  /** Documents times clauses of a step, within those bounds: a fraction of a millisecond. */
  private static final int STEP_WORK = 8 * STEP_DOCUMENTS_MAX;

  private final SteppingSearcher searcher;
  private final Expiry expiry;
  private final BooleanSupplier isOver;
  private final int stepDocuments;

  /**
   * @param newer small segments to search beside those of the reader
   * @param expiry whose documents it neither finds nor counts
   * @param walksTerms whether the query may walk through many terms before it finds a document. The
   *     searcher's own steps do not stop that, and the reader that does costs every look-up
   * @param clauses of the query, at least 1
   */
  TimedSearcher(
      DirectoryReader reader,
      List<IndexReader> newer,
      Expiry expiry,
      boolean walksTerms,
      int clauses,
      BooleanSupplier isOver)
      throws IOException {
    this(
        join(
            walksTerms ? ExitableDirectoryReader.wrap(reader, isOver::getAsBoolean) : reader,
            newer),
        expiry,
        Math.clamp(STEP_WORK / clauses, STEP_DOCUMENTS_MIN, STEP_DOCUMENTS_MAX),
        isOver);
  }

  private TimedSearcher(
      IndexReader reader, Expiry expiry, int stepDocuments, BooleanSupplier isOver) {
    this.expiry = expiry;
    this.isOver = isOver;
    this.stepDocuments = stepDocuments;
    this.searcher = new SteppingSearcher(reader);
    searcher.setTimeout(isOver::getAsBoolean); // For TimedPhrase.
    // Segments change with each refresh, and the cache would be memory that nobody counts.
    searcher.setQueryCache(null);
  }

  /** The same without cold segments. */
  TimedSearcher withoutCold() throws IOException {
    IndexReader[] hot =
        segments().stream()
            .map(LeafReaderContext::reader)
            .filter(segment -> !Segments.isCold(segment))
            .toArray(IndexReader[]::new);
    return hot.length == segments().size()
        ? this
        : new TimedSearcher(new MultiReader(hot), expiry, stepDocuments, isOver);
  }

  /** The reader comes first: by the first segment, Lucene decides whether all are sorted. */
  private static IndexReader join(IndexReader reader, List<IndexReader> newer) throws IOException {
    return newer.isEmpty()
        ? reader
        : new MultiReader(
            Stream.concat(Stream.of(reader), newer.stream()).toArray(IndexReader[]::new));
  }

  /** Whether a query has a part that is expanded to terms or points. */
  static boolean walksTerms(Query query) {
    AtomicBoolean found = new AtomicBoolean();
    query.visit(
        new QueryVisitor() {
          @Override
          public void consumeTermsMatching(
              Query part, String field, Supplier<ByteRunAutomaton> terms) {
            found.set(true);
          }

          @Override
          public void visitLeaf(Query part) {
            found.set(found.get() || !(part instanceof MatchAllDocsQuery));
          }

          @Override
          public QueryVisitor getSubVisitor(BooleanClause.Occur occur, Query parent) {
            return this;
          }
        });
    return found.get();
  }

  <C extends Collector, T> T search(Query query, CollectorManager<C, T> collectors)
      throws IOException {
    T result = searcher.search(query, collectors);
    requireTime();
    return result;
  }

  /** Collects the matches among the documents {@code [first, end)} of a segment. */
  void search(LeafReaderContext leaf, int first, int end, Weight weight, LeafCollector hits)
      throws IOException {
    BulkScorer scorer = weight.bulkScorer(leaf);
    if (scorer != null) {
      searcher.score(scorer, hits, leaf.reader().getLiveDocs(), first, end);
    }
    hits.finish();
  }

  /** Sets the scores of hits that match the query. */
  void score(Query query, ScoreDoc[] hits) throws IOException {
    TopFieldCollector.populateScores(hits, searcher, query);
    requireTime();
  }

  List<LeafReaderContext> segments() {
    return searcher.getLeafContexts();
  }

  /** How many documents a segment has before the expired ones. */
  int unexpired(LeafReaderContext leaf) throws IOException {
    return expiry.end(leaf.reader());
  }

  /** Without scores. */
  Weight weight(Query query) throws IOException {
    return searcher.createWeight(searcher.rewrite(query), ScoreMode.COMPLETE_NO_SCORES, 1);
  }

  long count(Query query) throws IOException {
    long count =
        expiry.equals(Expiry.NONE) ? searcher.count(query) : searcher.countUnexpired(query);
    requireTime();
    return count;
  }

  void requireTime() {
    if (isOver.getAsBoolean()) {
      throw timeIsUp();
    }
  }

  static RuntimeException timeIsUp() {
    return new ExitableDirectoryReader.ExitingReaderException("time is up");
  }

  private final class SteppingSearcher extends IndexSearcher {
    SteppingSearcher(IndexReader reader) {
      super(reader);
    }

    /** Lucene counts a segment from its statistics where it can, and those include the expired. */
    long countUnexpired(Query query) throws IOException {
      Weight weight =
          createWeight(rewrite(new ConstantScoreQuery(query)), ScoreMode.COMPLETE_NO_SCORES, 1);
      long count = 0;
      for (LeafReaderContext leaf : getLeafContexts()) {
        int end = expiry.end(leaf.reader());
        TotalHitCountCollector counter = new TotalHitCountCollector();
        counter.setWeight(end == leaf.reader().maxDoc() ? weight : withoutStatistics(weight));
        searchUpTo(leaf, 0, end, weight, counter);
        count += counter.getTotalHits();
      }
      return count;
    }

    private static Weight withoutStatistics(Weight weight) {
      return new FilterWeight(weight) {
        @Override
        public int count(LeafReaderContext leaf) {
          return -1;
        }
      };
    }

    @Override
    protected void searchLeaf(
        LeafReaderContext leaf, int first, int end, Weight weight, Collector collector)
        throws IOException {
      searchUpTo(leaf, first, Math.min(end, expiry.end(leaf.reader())), weight, collector);
    }

    private void searchUpTo(
        LeafReaderContext leaf, int first, int end, Weight weight, Collector collector)
        throws IOException {
      LeafCollector hits;
      try {
        hits = collector.getLeafCollector(leaf);
      } catch (CollectionTerminatedException needsNoneOfThem) {
        return;
      }
      TimedSearcher.this.search(leaf, first, end, weight, hits);
    }

    private void score(
        BulkScorer scorer, LeafCollector hits, @Nullable Bits live, int first, int end)
        throws IOException {
      try {
        for (int next = first; next < end; ) {
          requireTime();
          int stepEnd = (int) Math.min(end, (next / stepDocuments + 1L) * stepDocuments);
          next = scorer.score(hits, live, next, stepEnd);
        }
      } catch (CollectionTerminatedException hasEnough) {
        // How a collector says that the rest of a sorted segment is of no use.
      }
    }
  }
}
