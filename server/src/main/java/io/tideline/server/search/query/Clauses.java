package io.tideline.server.search.query;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;

import com.google.common.base.Utf8;
import org.apache.lucene.search.IndexSearcher;

/** Counts the conditions, words and values of one query, before Lucene sees any of them. */
final class Clauses {

  static {
    // Lucene counts on its own, also the filters that are added, and what it rewrites.
    IndexSearcher.setMaxClauseCount(8 * SearchLimits.CLAUSES_MAX);
  }

  private int count;

  void add(int more) {
    count += more;
    if (count > SearchLimits.CLAUSES_MAX) {
      throw InvalidSearchException.tooMany(
          "query",
          SearchLimits.CLAUSES_MAX,
          "conditions, words and values",
          "split the search; timelines belong into its scope");
    }
  }

  /** A text of the query, if it is not too long. */
  static String text(String path, String text) {
    int bytes = Utf8.encodedLength(text);
    if (bytes > SearchLimits.TEXT_BYTES_MAX) {
      throw new InvalidSearchException(
          ERROR_REASON_TOO_LARGE,
          path,
          bytes + " bytes",
          SearchLimits.TEXT_BYTES_MAX + " bytes",
          "has " + bytes + " bytes, more than " + SearchLimits.TEXT_BYTES_MAX + "; shorten it");
    }
    return text;
  }
}
