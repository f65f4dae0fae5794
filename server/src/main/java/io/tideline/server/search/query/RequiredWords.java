package io.tideline.server.search.query;

import io.tideline.proto.v1.IndexField;
import io.tideline.server.search.text.Analyzers;
import io.tideline.server.search.text.Chain;
import io.tideline.server.search.text.Word;
import java.util.List;
import java.util.Set;
import org.apache.lucene.index.IndexableField;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.util.BytesRef;

/**
 * Rules out a document that lacks a word of a query, for a fraction of what indexing it costs.
 *
 * @param fields those that the query names
 */
record RequiredWords(Query query, Set<IndexField> fields) {

  /** False only if the query does not match it. */
  boolean mayMatch(List<IndexableField> document) {
    return mayMatch(query, document);
  }

  private boolean mayMatch(Query part, List<IndexableField> document) {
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

  private boolean mayHave(Term term, List<IndexableField> document) {
    for (IndexField field : fields) {
      if (field.getType() == SearchFields.TEXT && field.getName().equals(term.field())) {
        return has(field, term.bytes(), document);
      }
    }
    return true;
  }

  private static boolean has(IndexField field, BytesRef term, List<IndexableField> document) {
    for (IndexableField text : document) {
      if (text.name().equals(field.getName())) {
        for (Word word : Analyzers.words(field, Chain.INDEX, text.stringValue())) {
          if (term.bytesEquals(new BytesRef(word.term()))) {
            return true;
          }
        }
      }
    }
    return false;
  }
}
