package io.tideline.server.search.index;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.Engine;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.UnreadableException;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.apache.lucene.index.CodecReader;
import org.apache.lucene.index.CorruptIndexException;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.FilterCodecReader;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.MergePolicy;
import org.apache.lucene.index.NumericDocValues;
import org.apache.lucene.index.SortedDocValues;
import org.apache.lucene.search.ConstantScoreScorer;
import org.apache.lucene.search.ConstantScoreWeight;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.QueryVisitor;
import org.apache.lucene.search.ScoreMode;
import org.apache.lucene.search.ScorerSupplier;
import org.apache.lucene.search.TwoPhaseIterator;
import org.apache.lucene.search.Weight;
import org.apache.lucene.util.Bits;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.FixedBitSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the documents of trimmed rows out of searches and out of merged segments. With retention
 * each append trims, so a trim must cost the indexer nothing. The mark is the engine's own: index
 * and reads cannot disagree.
 */
final class TrimmedRows {

  /** Marks that a search remembers for one segment; each takes some fifty bytes. */
  private static final int MARKS_MAX = 1 << 16;

  /** Heads that a merge reads from one view: a view holds memory that writers need. */
  private static final int HEADS_PER_VIEW = 1 << 10;

  /** Documents of a segment that tell its share of trimmed ones, within a tenth. */
  private static final int SAMPLES = 100;

  /** With more trimmed, a segment is written anew: two documents for each one that goes. */
  private static final double THIN_SHARE = 1.0 / 3;

  private static final Logger LOG = LoggerFactory.getLogger(TrimmedRows.class);

  private TrimmedRows() {}

  private static long mark(ReadView view, BytesRef timeline) throws IOException {
    return view.head(BytesRef.deepCopyOf(timeline).bytes)
        .map(TimelineHead::trimmedThrough)
        .orElse(TimelineHead.NOTHING_TRIMMED);
  }

  /** Matches the documents whose rows are not trimmed in a view. */
  static Query kept(ReadView view) {
    return new Kept(view);
  }

  private static final class Kept extends Query {
    private final ReadView view;

    Kept(ReadView view) {
      this.view = view;
    }

    @Override
    public Weight createWeight(IndexSearcher searcher, ScoreMode mode, float boost) {
      return new ConstantScoreWeight(this, boost) {
        @Override
        public ScorerSupplier scorerSupplier(LeafReaderContext leaf) throws IOException {
          return new Weight.DefaultScorerSupplier(
              new ConstantScoreScorer(score(), mode, new KeptDocuments(view, leaf.reader())));
        }

        @Override
        public boolean isCacheable(LeafReaderContext leaf) {
          return false;
        }
      };
    }

    @Override
    public void visit(QueryVisitor visitor) {
      visitor.visitLeaf(this);
    }

    @Override
    public String toString(String field) {
      return "not trimmed";
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // Each search has its own.
    public boolean equals(Object other) {
      return this == other;
    }

    @Override
    public int hashCode() {
      return System.identityHashCode(this);
    }
  }

  private static final class KeptDocuments extends TwoPhaseIterator {

    /** A head takes as long as a thousand comparisons: Lucene checks all else first. */
    private static final float COST = 1_000;

    private final ReadView view;
    private final SortedDocValues timelines;
    private final NumericDocValues ids;
    private final Map<Integer, Long> marks = new HashMap<>();

    KeptDocuments(ReadView view, LeafReader segment) throws IOException {
      super(DocIdSetIterator.all(segment.maxDoc()));
      this.view = view;
      this.timelines = DocValues.getSorted(segment, Fields.TIMELINE);
      this.ids = DocValues.getNumeric(segment, Fields.ID);
    }

    @Override
    public boolean matches() throws IOException {
      int document = approximation.docID();
      if (!timelines.advanceExact(document) || !ids.advanceExact(document)) {
        throw new CorruptIndexException("a document without timeline or id", "segment");
      }
      int timeline = timelines.ordValue();
      Long mark = marks.get(timeline);
      if (mark == null) {
        if (marks.size() == MARKS_MAX) {
          marks.clear();
        }
        mark = mark(view, timelines.lookupOrd(timeline));
        marks.put(timeline, mark);
      }
      return ids.longValue() > mark;
    }

    @Override
    public float matchCost() {
      return COST;
    }
  }

  /** Whether so much of a segment is trimmed that it is worth writing anew; by a sample. */
  static boolean isThin(LeafReader segment, ReadView view) throws IOException {
    KeptDocuments kept = new KeptDocuments(view, segment);
    Bits live = segment.getLiveDocs();
    int step = Math.max(1, segment.maxDoc() / SAMPLES);
    int samples = 0;
    int trimmed = 0;
    for (int document = step - 1; document < segment.maxDoc(); document += step, samples++) {
      kept.approximation().advance(document);
      trimmed += (live == null || live.get(document)) && !kept.matches() ? 1 : 0;
    }
    return trimmed > THIN_SHARE * samples;
  }

  /** A segment as a merge is to read it: without what is trimmed by now. */
  static CodecReader without(CodecReader segment, Engine engine, MergePolicy.OneMerge merge)
      throws IOException {
    SortedDocValues timelines = DocValues.getSorted(segment, Fields.TIMELINE);
    NumericDocValues ids = DocValues.getNumeric(segment, Fields.ID);
    long[] marks = marks(timelines, engine, merge);
    Bits live = segment.getLiveDocs();
    FixedBitSet kept = new FixedBitSet(segment.maxDoc());
    for (int document = 0; document < segment.maxDoc(); document++) {
      if ((live == null || live.get(document))
          && timelines.advanceExact(document)
          && ids.advanceExact(document)
          && ids.longValue() > marks[timelines.ordValue()]) {
        kept.set(document);
      }
    }
    int count = kept.cardinality();
    return count == segment.numDocs() ? segment : new Thinned(segment, kept, count);
  }

  private static long[] marks(SortedDocValues timelines, Engine engine, MergePolicy.OneMerge merge)
      throws IOException {
    long[] marks = new long[timelines.getValueCount()];
    Arrays.fill(marks, TimelineHead.NOTHING_TRIMMED);
    for (int first = 0; first < marks.length; first += HEADS_PER_VIEW) {
      merge.checkAborted();
      try (ReadView view = engine.view()) {
        for (int i = first; i < Math.min(marks.length, first + HEADS_PER_VIEW); i++) {
          marks[i] = mark(view, timelines.lookupOrd(i));
        }
      } catch (CorruptionException | UnreadableException e) {
        LOG.debug("documents stay in a merged segment: their heads cannot be read", e);
      }
    }
    return marks;
  }

  private static final class Thinned extends FilterCodecReader {
    private final Bits kept;
    private final int count;

    Thinned(CodecReader segment, Bits kept, int count) {
      super(segment);
      this.kept = kept;
      this.count = count;
    }

    @Override
    public Bits getLiveDocs() {
      return kept;
    }

    @Override
    public int numDocs() {
      return count;
    }

    @Override
    public IndexReader.@Nullable CacheHelper getCoreCacheHelper() {
      return null;
    }

    @Override
    public IndexReader.@Nullable CacheHelper getReaderCacheHelper() {
      return null;
    }
  }
}
