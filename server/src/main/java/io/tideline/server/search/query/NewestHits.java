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
 * <p>In a segment it intersects the words' postings with the timelines', and each skips ahead to
 * the other's next document. So the scope bounds the work, whatever other timelines hold.
 *
 * <p>A few small timelines are looked up before the words, because most segments have none of them.
 * Otherwise it first checks the {@link Fields#TIMELINE_HASH} of the words' matches. It looks the
 * timelines up only when those checks have cost as much, and the segment is still not done.
 *
 * <p>Threading: confined. Lifetime: one page of one partition.
 */
final class NewestHits {

  /** With more, over 1% of other timelines would have one of their hashes. */
  static final int TIMELINES_MAX = 512;

  /** Looking up so many timelines in a segment costs about as much as opening a word's postings. */
  private static final int FEW_TIMELINES = 3;

  /** Timelines with more documents in one segment are likely to be in the next one too. */
  private static final int FEW_DOCUMENTS = 8;

  /** Checking so many hashes costs about as much as finding and reading a timeline's postings. */
  private static final int CHECKS_PER_TIMELINE = 64;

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

  /** The hashes of the timelines; null until they are needed. */
  private @Nullable FixedBitSet hashes;

  /** Whether the timelines are few, and were small in the last segment that looked them up. */
  private boolean isScopeSmall;

  // Both in order.
  private final List<BytesRef> timelines;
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
    this.timelines = scope.stream().map(BytesRef::new).sorted().distinct().toList();
    this.isScopeSmall = timelines.size() <= FEW_TIMELINES;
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
    Weight weight = null;
    for (LeafReaderContext leaf : searcher.segments()) {
      searcher.requireTime();
      if (oldestWantedMillis() != Long.MIN_VALUE && isTooOld(leaf.reader())) {
        continue;
      }
      Segment segment = new Segment(leaf);
      if (segment.first >= segment.end) {
        continue;
      }
      weight = weight != null ? weight : searcher.weight(words == null ? scoped.get() : words);
      if (words == null) {
        searcher.search(leaf, segment.first, segment.end, weight, segment);
      } else {
        segment.search(weight);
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

  private FixedBitSet hashes() {
    if (hashes == null) {
      hashes = new FixedBitSet(Fields.TIMELINE_HASHES);
      for (BytesRef timeline : timelines) {
        hashes.set(Fields.timelineHash(timeline.bytes));
      }
    }
    return hashes;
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

    void search(Weight words) throws IOException {
      TimelinePostings own = isScopeSmall ? lookUpTimelines() : null;
      Scorer scorer = own != null && own.cost() == 0 ? null : words.scorer(leaf);
      if (scorer == null) {
        return;
      }
      Matches matches = new Matches(scorer, leaf.reader().getLiveDocs());
      int from = own == null ? checkHashes(matches) : first;
      if (from < end) {
        intersect(matches, own == null ? lookUpTimelines() : own, from);
      }
    }

    private TimelinePostings lookUpTimelines() throws IOException {
      TimelinePostings own = new TimelinePostings(leaf.reader(), timelines);
      isScopeSmall = timelines.size() <= FEW_TIMELINES && own.cost() <= FEW_DOCUMENTS;
      return own;
    }

    /** Returns the document from which the segment is still to be searched. */
    private int checkHashes(Matches matches) throws IOException {
      NumericDocValues values = leaf.reader().getNumericDocValues(Fields.TIMELINE_HASH);
      if (values == null) {
        return first;
      }
      FixedBitSet wanted = hashes();
      int at = matches.documents.advance(first);
      for (int left = CHECKS_PER_TIMELINE * timelines.size(); at < end && left > 0; left--) {
        if ((!values.advanceExact(at) || wanted.get((int) values.longValue()))
            && matches.confirms(at)
            && !candidates().offer(at)) {
          return end;
        }
        at = matches.documents.nextDoc();
      }
      return at;
    }

    private void intersect(Matches matches, TimelinePostings own, int from) throws IOException {
      DocIdSetIterator words = matches.documents;
      for (int at = own.advance(from), steps = 1; at < end; steps++) {
        if (steps % TimedSearcher.STEP_DOCUMENTS_MIN == 0) {
          searcher.requireTime();
        }
        int match = words.docID() < at ? words.advance(at) : words.docID();
        if (match == at && matches.confirms(at) && !candidates().offer(at, own.place())) {
          return;
        }
        at = match >= end ? end : own.advance(Math.max(match, at + 1));
      }
    }

    @Override
    public void setScorer(Scorable unused) {}

    @Override
    public void collect(int document) throws IOException {
      if (!candidates().offer(document)) {
        throw new CollectionTerminatedException();
      }
    }

    private Candidates candidates() throws IOException {
      if (candidates == null) {
        candidates = new Candidates(leaf.reader());
      }
      return candidates;
    }
  }

  /** The documents of a segment that may match the words. */
  private static final class Matches {
    private final DocIdSetIterator documents;
    private final @Nullable TwoPhaseIterator exact;
    private final @Nullable Bits live;

    Matches(Scorer scorer, @Nullable Bits live) {
      this.exact = scorer.twoPhaseIterator();
      this.documents = exact == null ? scorer.iterator() : exact.approximation();
      this.live = live;
    }

    /** Whether the current document is a match. */
    boolean confirms(int document) throws IOException {
      return (live == null || live.get(document)) && (exact == null || exact.matches());
    }
  }

  /** Reads the matches of one segment that may be in the scope. */
  private final class Candidates {
    private final NumericDocValues times;
    private final NumericDocValues ids;
    private final NumericDocValues editIds;
    private final LeafReader segment;

    /** Null until it is needed: the timelines' postings tell the place without it. */
    private @Nullable SortedDocValues names;

    /** By ordinal, the place in {@link #timelines}; negative for others. Names are compressed. */
    private final Map<Integer, Integer> places = new HashMap<>();

    Candidates(LeafReader segment) throws IOException {
      this.times = DocValues.getNumeric(segment, Fields.TIME);
      this.ids = DocValues.getNumeric(segment, Fields.ID);
      this.editIds = DocValues.getNumeric(segment, Fields.EDIT_ID);
      this.segment = segment;
    }

    /** Returns false if the rest of the segment is too old. */
    boolean offer(int document) throws IOException {
      return offer(document, place(document));
    }

    /** The same for a document whose place in {@link #timelines} is known. */
    boolean offer(int document, int place) throws IOException {
      long timeMillis = number(times, document);
      if (timeMillis < oldestWantedMillis()) {
        return false;
      }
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
      if (names == null) {
        names = DocValues.getSorted(segment, Fields.TIMELINE);
      }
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
