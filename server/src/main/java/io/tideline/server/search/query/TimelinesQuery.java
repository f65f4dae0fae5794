package io.tideline.server.search.query;

import io.tideline.server.search.index.Fields;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.SortedDocValues;
import org.apache.lucene.index.Terms;
import org.apache.lucene.search.ConstantScoreScorer;
import org.apache.lucene.search.ConstantScoreWeight;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.QueryVisitor;
import org.apache.lucene.search.ScoreMode;
import org.apache.lucene.search.Scorer;
import org.apache.lucene.search.ScorerSupplier;
import org.apache.lucene.search.TwoPhaseIterator;
import org.apache.lucene.search.Weight;
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.Nullable;

/**
 * Matches the documents of a few timelines, at a cost that follows their size.
 *
 * <p>Lucene's {@code TermInSetQuery} takes its terms for most of the index, so other clauses
 * prepare to read all of that. It also builds a query, with a decoder for each term, in each
 * segment.
 */
final class TimelinesQuery extends Query {

  /** Each step of {@link TimelinePostings} may look at all of them. */
  static final int TIMELINES_MAX = 64;

  /** Finding the timeline of a document costs as much as finding so many timelines' postings. */
  private static final int CHECK_COST = 2;

  /** In rising order. */
  private final List<BytesRef> timelines;

  TimelinesQuery(List<BytesRef> timelines) {
    this.timelines = timelines.stream().sorted().distinct().toList();
  }

  @Override
  public Weight createWeight(IndexSearcher searcher, ScoreMode mode, float boost) {
    return new ConstantScoreWeight(this, boost) {
      @Override
      public ScorerSupplier scorerSupplier(LeafReaderContext leaf) throws IOException {
        LeafReader segment = leaf.reader();
        Terms terms = Terms.getTerms(segment, Fields.TIMELINE);
        long averageDocuments = segment.maxDoc() / Math.max(1, terms.size());
        return new ScorerSupplier() {
          @Override
          public Scorer get(long leadCost) throws IOException {
            return leadCost <= timelines.size() / CHECK_COST
                ? new ConstantScoreScorer(score(), mode, checking(segment))
                : new ConstantScoreScorer(score(), mode, new TimelinePostings(segment, timelines));
          }

          @Override
          public long cost() {
            return Math.min(segment.maxDoc(), timelines.size() * averageDocuments);
          }
        };
      }

      @Override
      public boolean isCacheable(LeafReaderContext leaf) {
        return false;
      }
    };
  }

  /** For a segment in which the other clauses find hardly anything. */
  private TwoPhaseIterator checking(LeafReader segment) throws IOException {
    SortedDocValues values = DocValues.getSorted(segment, Fields.TIMELINE);
    return new TwoPhaseIterator(DocIdSetIterator.all(segment.maxDoc())) {
      @Override
      public boolean matches() throws IOException {
        return values.advanceExact(approximation.docID())
            && Collections.binarySearch(timelines, values.lookupOrd(values.ordValue())) >= 0;
      }

      @Override
      public float matchCost() {
        return timelines.size();
      }
    };
  }

  @Override
  public void visit(QueryVisitor visitor) {
    visitor.visitLeaf(this);
  }

  @Override
  public String toString(String field) {
    return "any of " + timelines.size() + " timelines";
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof TimelinesQuery query && timelines.equals(query.timelines);
  }

  @Override
  public int hashCode() {
    return classHash() + timelines.size();
  }
}
