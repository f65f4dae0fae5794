package io.tideline.server.search.query;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.apache.lucene.search.DocIdSetIterator;

/** The documents of any of a few iterators. Each step looks at all, which is faster than a heap. */
final class Union extends DocIdSetIterator {

  private final List<DocIdSetIterator> parts;

  /** Where each part stands. */
  private final int[] documents;

  private int document = -1;

  Union(List<DocIdSetIterator> parts) {
    this.parts = parts;
    this.documents = new int[parts.size()];
    Arrays.fill(documents, -1);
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
    int first = NO_MORE_DOCS;
    for (int i = 0; i < documents.length; i++) {
      if (documents[i] < target) {
        documents[i] = parts.get(i).advance(target);
      }
      first = Math.min(first, documents[i]);
    }
    document = first;
    return first;
  }

  @Override
  public long cost() {
    long cost = 0;
    for (DocIdSetIterator part : parts) {
      cost += part.cost();
    }
    return cost;
  }
}
