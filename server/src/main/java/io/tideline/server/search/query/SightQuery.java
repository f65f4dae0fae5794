package io.tideline.server.search.query;

import io.tideline.lsm.ReadView;
import io.tideline.proto.internal.v1.TimelineSight;
import io.tideline.server.command.delivery.ExpiryRecords;
import io.tideline.server.command.delivery.MemberStatus;
import io.tideline.server.messenger.Sight;
import io.tideline.server.search.index.Fields;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.LeafReaderContext;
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
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.Nullable;

/**
 * Matches the messages that a user may see. It checks the doc values of what other clauses have
 * found, so thousands of ranges are one clause.
 */
final class SightQuery extends Query {
  /** In Lucene's simple operations: three doc values and a look-up. */
  private static final float MATCH_COST = 20;

  private final Map<BytesRef, Sight> given;
  private final byte[] member;
  private final ReadView rows;
  private final long nowMillis;

  /** Only of timelines with a match, so the others cost no read. */
  private final Map<BytesRef, Sight> ofMember = new ConcurrentHashMap<>();

  /**
   * @param given of the timelines that are visible only in part
   * @param member the encoded user whose {@link MemberStatus} decides; empty for none
   * @param rows no older than the searched index, so a removal is seen before any later message
   * @param nowMillis as in {@link CompiledSearch#run}
   */
  SightQuery(Map<BytesRef, Sight> given, byte[] member, ReadView rows, long nowMillis) {
    this.nowMillis = nowMillis;
    this.given = given;
    this.member = member;
    this.rows = rows;
  }

  static Map<BytesRef, Sight> parse(List<TimelineSight> sights) {
    Map<BytesRef, Sight> parsed = new HashMap<>();
    for (TimelineSight sight : sights) {
      List<Sight.Range> ranges =
          sight.getRangesList().stream()
              .map(range -> new Sight.Range(range.getAfter(), range.getThrough()))
              .toList();
      parsed.put(new BytesRef(sight.getTimeline().toByteArray()), new Sight(ranges, false, false));
    }
    return parsed;
  }

  boolean mayHide() {
    return readsRecords() || !given.isEmpty();
  }

  private boolean readsRecords() {
    return member.length > 0 || nowMillis != CompiledSearch.NO_EXPIRY;
  }

  Sight of(BytesRef timeline) throws IOException {
    Sight recorded = given.getOrDefault(timeline, Sight.WHOLE);
    Sight sight = readsRecords() ? ofMember.get(timeline) : recorded;
    if (sight == null) {
      BytesRef key = BytesRef.deepCopyOf(timeline);
      sight =
          member.length == 0
              ? recorded
              : MemberStatus.read(rows, key.bytes, member).sight(recorded).orElse(Sight.NONE);
      if (nowMillis != CompiledSearch.NO_EXPIRY) {
        sight = sight.without(ExpiryRecords.overdue(rows, key.bytes, nowMillis));
      }
      ofMember.put(key, sight);
    }
    return sight;
  }

  @Override
  public Weight createWeight(IndexSearcher searcher, ScoreMode mode, float boost) {
    return new ConstantScoreWeight(this, boost) {
      @Override
      public ScorerSupplier scorerSupplier(LeafReaderContext leaf) throws IOException {
        return new DefaultScorerSupplier(
            new ConstantScoreScorer(score(), mode, new Visible(leaf.reader())));
      }

      @Override
      public boolean isCacheable(LeafReaderContext leaf) {
        return false;
      }
    };
  }

  /** It tells of no leaf, so that it does not count against the clauses of the caller's query. */
  @Override
  public void visit(QueryVisitor visitor) {}

  @Override
  public String toString(String field) {
    return "sights of " + given.size() + " timelines";
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return this == other;
  }

  @Override
  public int hashCode() {
    return classHash() + given.size();
  }

  private final class Visible extends TwoPhaseIterator {
    private final SortedDocValues timelines;
    private final NumericDocValues ids;
    private final NumericDocValues editIds;
    private final Map<Integer, Sight> byOrdinal = new HashMap<>();

    Visible(LeafReader segment) throws IOException {
      super(DocIdSetIterator.all(segment.maxDoc()));
      this.timelines = DocValues.getSorted(segment, Fields.TIMELINE);
      this.ids = DocValues.getNumeric(segment, Fields.ID);
      this.editIds = DocValues.getNumeric(segment, Fields.EDIT_ID);
    }

    @Override
    public boolean matches() throws IOException {
      int document = approximation.docID();
      if (!timelines.advanceExact(document) || !ids.advanceExact(document)) {
        return false;
      }
      int ordinal = timelines.ordValue();
      Sight visible = byOrdinal.get(ordinal);
      if (visible == null) {
        visible = of(timelines.lookupOrd(ordinal));
        byOrdinal.put(ordinal, visible);
      }
      return visible.showsContent(
          ids.longValue(), editIds.advanceExact(document) ? editIds.longValue() : 0);
    }

    @Override
    public float matchCost() {
      return MATCH_COST;
    }
  }
}
