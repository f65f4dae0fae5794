package io.tideline.server.search.query;

import io.tideline.server.search.index.Fields;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.lucene.index.CorruptIndexException;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.NumericDocValues;
import org.apache.lucene.index.SortedDocValues;
import org.apache.lucene.search.CollectionTerminatedException;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.search.FieldDoc;
import org.apache.lucene.search.LeafCollector;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.Scorable;
import org.apache.lucene.search.Scorer;
import org.apache.lucene.search.ScorerSupplier;
import org.apache.lucene.search.TwoPhaseIterator;
import org.apache.lucene.search.Weight;
import org.apache.lucene.util.Bits;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.FixedBitSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the newest matching messages of some timelines. That is the order within segments, so each
 * ends at its first match that is too old for the page. Older segments are not searched at all.
 *
 * <p>Looking up a timeline in a segment costs as much as hundreds of doc values. So where the words
 * have few matches, it checks the {@link Fields#TIMELINE_HASH} of each. Elsewhere it intersects
 * them with the timelines' postings. Both ways, the scope bounds the work in a segment.
 *
 * <p>Threading: confined. Lifetime: one page of one partition.
 */
final class NewestHits {

  /** With more, over 1% of other timelines would have one of their hashes. */
  static final int TIMELINES_MAX = 512;

  /** Checking so many hashes costs about as much as finding and reading a timeline's postings. */
  private static final int CHECKS_PER_TIMELINE = 256;

  /** Ordered as {@link Fields#order} has it for messages. */
  private record Hit(long timeMillis, BytesRef timeline, long id) implements Comparable<Hit> {
    @Override
    public int compareTo(Hit other) {
      if (timeMillis != other.timeMillis) {
        return Long.compare(other.timeMillis, timeMillis);
      }
      int order = timeline.compareTo(other.timeline);
      return order != 0 ? order : Long.compare(other.id, id);
    }
  }

  private final TimedSearcher searcher;
  private final List<SightQuery> sights;
  private final int count;
  private final @Nullable Hit after;
  private final long fromMillis;
  private final FixedBitSet hashes = new FixedBitSet(Fields.TIMELINE_HASHES);

  // Both in order.
  private final List<BytesRef> timelines = new ArrayList<>();
  private final List<Hit> hits = new ArrayList<>();

  /**
   * @param sights each must show a hit
   * @param after the last hit of the page before
   * @param fromMillis older hits are not wanted, because other partitions have filled the page
   */
  NewestHits(
      TimedSearcher searcher,
      List<byte[]> scope,
      List<SightQuery> sights,
      int count,
      @Nullable FieldDoc after,
      long fromMillis) {
    this.fromMillis = fromMillis;
    this.searcher = searcher;
    this.sights = sights;
    this.count = count;
    this.after = after == null ? null : hit(after.fields);
    for (byte[] timeline : scope) {
      timelines.add(new BytesRef(timeline));
      hashes.set(Fields.timelineHash(timeline));
    }
    Collections.sort(timelines);
  }

  private static Hit hit(Object[] values) {
    BytesRef timeline = values[1] instanceof BytesRef given ? given : new BytesRef();
    return new Hit((Long) values[0], timeline, (Long) values[2]);
  }

  /**
   * @param words the query without its scope; null unless it is cheap to prepare and to step
   * @param scoped the query with its scope
   */
  FieldDoc[] find(@Nullable Query words, Supplier<Query> scoped) throws IOException {
    Weight anywhere = words == null ? null : searcher.weight(words);
    Weight inScope = null;
    for (LeafReaderContext leaf : searcher.segments()) {
      searcher.requireTime();
      if (oldestWantedMillis() != Long.MIN_VALUE && isTooOld(leaf.reader())) {
        continue;
      }
      Segment segment = new Segment(leaf);
      if (segment.first < segment.end && (anywhere == null || !segment.checkHashes(anywhere))) {
        inScope = inScope == null ? searcher.weight(scoped.get()) : inScope;
        searcher.search(leaf, segment.first, segment.end, inScope, segment);
      }
    }
    searcher.requireTime();
    FieldDoc[] found = new FieldDoc[hits.size()];
    for (int i = 0; i < found.length; i++) {
      Hit hit = hits.get(i);
      found[i] = new FieldDoc(i, Float.NaN, new Object[] {hit.timeMillis, hit.timeline, hit.id});
    }
    return found;
  }

  private boolean isTooOld(LeafReader segment) throws IOException {
    return number(DocValues.getNumeric(segment, Fields.TIME), 0) < oldestWantedMillis();
  }

  private long oldestWantedMillis() {
    return hits.size() == count ? hits.getLast().timeMillis : fromMillis;
  }

  private static long number(NumericDocValues values, int document) throws IOException {
    if (!values.advanceExact(document)) {
      throw new CorruptIndexException("a document without a time or id", "segment");
    }
    return values.longValue();
  }

  /** Returns false if the page is full of hits that come before it. */
  private boolean add(Hit hit) {
    if (hits.size() == count) {
      if (hit.compareTo(hits.getLast()) > 0) {
        return false;
      }
      hits.removeLast();
    }
    int place = Collections.binarySearch(hits, hit);
    hits.add(place < 0 ? -place - 1 : place, hit);
    return true;
  }

  /** The search of the documents {@code [first, end)} of one segment. */
  private final class Segment implements LeafCollector {
    private final LeafReaderContext leaf;
    private final int first;
    private final int end;

    /** Many segments have none, and need not open their doc values. */
    private @Nullable Candidates candidates;

    Segment(LeafReaderContext leaf) throws IOException {
      this.leaf = leaf;
      this.first =
          after == null || after.timeMillis == Long.MAX_VALUE
              ? 0
              : new Expiry(after.timeMillis + 1).end(leaf.reader());
      this.end = searcher.unexpired(leaf);
    }

    /** Returns false, with nothing done, if there are too many matches or hashes are missing. */
    boolean checkHashes(Weight words) throws IOException {
      ScorerSupplier matches = words.scorerSupplier(leaf);

      if (matches == null) {
        return true;
      }
      if (matches.cost() > (long) CHECKS_PER_TIMELINE * timelines.size()) {
        return false;
      }
      NumericDocValues values = leaf.reader().getNumericDocValues(Fields.TIMELINE_HASH);
      if (values == null || values.cost() < leaf.reader().maxDoc()) {
        return false;
      }
      check(matches.get(Long.MAX_VALUE), values);
      return true;
    }

    private void check(Scorer matches, NumericDocValues values) throws IOException {
      TwoPhaseIterator exact = matches.twoPhaseIterator();
      DocIdSetIterator documents = exact == null ? matches.iterator() : exact.approximation();
      Bits live = leaf.reader().getLiveDocs();
      for (int at = documents.advance(first); at < end; at = documents.nextDoc()) {
        if ((!values.advanceExact(at) || hashes.get((int) values.longValue()))
            && (live == null || live.get(at))
            && (exact == null || exact.matches())
            && !offer(at)) {
          return;
        }
      }
    }

    @Override
    public void setScorer(Scorable unused) {}

    @Override
    public void collect(int document) throws IOException {
      if (!offer(document)) {
        throw new CollectionTerminatedException();
      }
    }

    private boolean offer(int document) throws IOException {
      if (candidates == null) {
        candidates = new Candidates(leaf.reader());
      }
      return candidates.offer(document);
    }
  }

  /** Reads the matches of one segment that may be in the scope. */
  private final class Candidates {
    private final NumericDocValues times;
    private final NumericDocValues ids;
    private final NumericDocValues editIds;
    private final SortedDocValues names;

    /** By ordinal, the place in {@link #timelines}; negative for others. Names are compressed. */
    private final Map<Integer, Integer> places = new HashMap<>();

    Candidates(LeafReader segment) throws IOException {
      this.times = DocValues.getNumeric(segment, Fields.TIME);
      this.ids = DocValues.getNumeric(segment, Fields.ID);
      this.editIds = DocValues.getNumeric(segment, Fields.EDIT_ID);
      this.names = DocValues.getSorted(segment, Fields.TIMELINE);
    }

    /** Returns false if the rest of the segment is too old. */
    boolean offer(int document) throws IOException {
      long timeMillis = number(times, document);
      if (timeMillis < oldestWantedMillis()) {
        return false;
      }
      int place = place(document);
      if (place < 0) {
        return true;
      }
      Hit hit = new Hit(timeMillis, timelines.get(place), number(ids, document));
      long editId = editIds.advanceExact(document) ? editIds.longValue() : 0;
      for (SightQuery sight : sights) {
        if (!sight.of(hit.timeline).showsContent(hit.id, editId)) {
          return true;
        }
      }
      return (after != null && hit.compareTo(after) <= 0) || add(hit);
    }

    private int place(int document) throws IOException {
      if (!names.advanceExact(document)) {
        throw new CorruptIndexException("a document without a timeline", "segment");
      }
      int ordinal = names.ordValue();
      Integer place = places.get(ordinal);
      if (place == null) {
        place = Collections.binarySearch(timelines, names.lookupOrd(ordinal));
        places.put(ordinal, place);
      }
      return place;
    }
  }
}
