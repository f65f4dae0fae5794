package io.tideline.server.search.query;

import io.tideline.server.search.index.Fields;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.PostingsEnum;
import org.apache.lucene.index.Terms;
import org.apache.lucene.index.TermsEnum;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.util.ArrayUtil;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.LongsRef;

/**
 * The documents that some timelines have in a segment, and the timeline of each. Short postings are
 * merged at once. Each step looks at all long ones, which is faster than a heap.
 *
 * <p>Threading: confined.
 */
final class TimelinePostings extends DocIdSetIterator {

  /** Postings up to this length have no block that could be skipped. */
  private static final int SHORT_DOCUMENTS_MAX = 128;

  private record LongPostings(PostingsEnum documents, int place) {}

  private final List<LongPostings> longPostings = new ArrayList<>();

  /** The short postings, sorted: a document in the high half, its place in the low half. */
  private long[] merged = LongsRef.EMPTY_LONGS;

  private int mergedCount;
  private int nextMerged;
  private long cost;
  private int document = -1;
  private int place;

  /**
   * @param timelines distinct, in rising order
   */
  TimelinePostings(LeafReader segment, List<BytesRef> timelines) throws IOException {
    TermsEnum terms = Terms.getTerms(segment, Fields.TIMELINE).iterator();
    PostingsEnum reused = null;
    for (int i = 0; i < timelines.size(); i++) {
      if (!terms.seekExact(timelines.get(i))) {
        continue;
      }
      int count = terms.docFreq();
      cost += count;
      if (count > SHORT_DOCUMENTS_MAX) {
        longPostings.add(new LongPostings(terms.postings(null, PostingsEnum.NONE), i));
        continue;
      }
      reused = terms.postings(reused, PostingsEnum.NONE);
      merged = ArrayUtil.grow(merged, mergedCount + count);
      while (reused.nextDoc() != NO_MORE_DOCS) {
        merged[mergedCount++] = pack(reused.docID(), i);
      }
    }
    Arrays.sort(merged, 0, mergedCount);
  }

  private static long pack(int document, int place) {
    return ((long) document << Integer.SIZE) | place;
  }

  /** The index of the current document's timeline among those that were given. */
  int place() {
    return place;
  }

  @Override
  public int docID() {
    return document;
  }

  @Override
  public int nextDoc() throws IOException {
    return advance(document + 1);
  }

  @Override
  public int advance(int target) throws IOException {
    while (nextMerged < mergedCount && merged[nextMerged] < pack(target, 0)) {
      nextMerged++;
    }
    long first = nextMerged < mergedCount ? merged[nextMerged] : pack(NO_MORE_DOCS, 0);
    for (LongPostings one : longPostings) {
      int at = one.documents.docID();
      first = Math.min(first, pack(at < target ? one.documents.advance(target) : at, one.place));
    }
    place = (int) first;
    document = (int) (first >>> Integer.SIZE);
    return document;
  }

  /** The number of documents, including deleted ones. */
  @Override
  public long cost() {
    return cost;
  }
}
