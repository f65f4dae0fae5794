package io.tideline.server.search.query;

import io.tideline.proto.v1.IndexField;
import io.tideline.server.search.index.WordHashes;
import java.util.Set;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermQuery;

/**
 * Rules out a document that lacks a word of a query, for a fraction of what indexing it costs.
 *
 * @param fields those that the query names
 */
record RequiredWords(Query query, Set<IndexField> fields) {

  /** False only if the query does not match it. */
  boolean mayMatch(WordHashes document) {
    return mayMatch(query, document);
  }

  private boolean mayMatch(Query part, WordHashes document) {
    if (part instanceof TermQuery word) {
      return mayHave(word.getTerm(), document);
    }
    if (!(part instanceof BooleanQuery bool)) {
      return true;
    }
    boolean hasAny = false;
    for (BooleanClause clause : bool) {
      if (clause.isRequired()) {
        if (!mayMatch(clause.query(), document)) {
          return false;
        }
        hasAny = true;
      } else if (!hasAny && !clause.isProhibited()) {
        hasAny = mayMatch(clause.query(), document);
      }
    }
    return hasAny;
  }

  private boolean mayHave(Term term, WordHashes document) {
    for (IndexField field : fields) {
      if (field.getType() == SearchFields.TEXT && field.getName().equals(term.field())) {
        return document.mayHave(term);
      }
    }
    return true;
  }
}
