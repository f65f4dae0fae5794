package io.tideline.server.search.query;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.ExitableDirectoryReader;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.Collector;
import org.apache.lucene.search.CollectorManager;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.MatchAllDocsQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.QueryVisitor;
import org.apache.lucene.util.automaton.ByteRunAutomaton;

/**
 * Searches until time is up, then throws {@link ExitableDirectoryReader.ExitingReaderException}:
 * half an answer is none. It looks at a flag; an interrupt would close the index's writer.
 *
 * <p>Threading: confined.
 */
final class TimedSearcher {

  private final IndexSearcher searcher;
  private final BooleanSupplier isOver;

  /**
   * @param walksTerms whether the query may walk through many terms before it finds a document. The
   *     searcher's own timeout does not stop that, and the reader that does costs every look-up
   */
  TimedSearcher(DirectoryReader reader, boolean walksTerms, BooleanSupplier isOver)
      throws IOException {
    this.isOver = isOver;
    this.searcher =
        new IndexSearcher(
            walksTerms ? ExitableDirectoryReader.wrap(reader, isOver::getAsBoolean) : reader);
    searcher.setTimeout(isOver::getAsBoolean);
    // Segments change with each refresh, and the cache would be memory that nobody counts.
    searcher.setQueryCache(null);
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

  long count(Query query) throws IOException {
    int count = searcher.count(query);
    requireTime();
    return count;
  }

  void requireTime() {
    if (searcher.timedOut() || isOver.getAsBoolean()) {
      throw timeIsUp();
    }
  }

  static RuntimeException timeIsUp() {
    return new ExitableDirectoryReader.ExitingReaderException("time is up");
  }
}
