package io.tideline.server.search.query;

import io.tideline.server.search.index.Fields;
import java.util.Objects;
import org.apache.lucene.search.BooleanClause.Occur;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.ConstantScoreQuery;
import org.apache.lucene.search.FieldExistsQuery;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.QueryVisitor;

/**
 * A condition on a LONG field. Documents with a fraction are judged by {@link Fields#exact}. An
 * index without any pays nothing for that.
 */
final class FractionsQuery extends Query {

  private final String exactField;
  private final Query ofWhole;
  private final Query ofExact;

  FractionsQuery(String exactField, Query ofWhole, Query ofExact) {
    this.exactField = exactField;
    this.ofWhole = ofWhole;
    this.ofExact = ofExact;
  }

  @Override
  public Query rewrite(IndexSearcher searcher) {
    if (searcher.getLeafContexts().stream()
        .allMatch(leaf -> leaf.reader().getFieldInfos().fieldInfo(exactField) == null)) {
      return ofWhole;
    }
    Query onlyWhole =
        new BooleanQuery.Builder()
            .add(ofWhole, Occur.FILTER)
            .add(new FieldExistsQuery(exactField), Occur.MUST_NOT)
            .build();
    return new ConstantScoreQuery(
        new BooleanQuery.Builder().add(onlyWhole, Occur.SHOULD).add(ofExact, Occur.SHOULD).build());
  }

  @Override
  public void visit(QueryVisitor visitor) {
    ofWhole.visit(visitor);
  }

  @Override
  public String toString(String defaultField) {
    return ofWhole.toString(defaultField);
  }

  @Override
  public boolean equals(Object o) {
    return o instanceof FractionsQuery other
        && ofWhole.equals(other.ofWhole)
        && ofExact.equals(other.ofExact);
  }

  @Override
  public int hashCode() {
    return Objects.hash(ofWhole, ofExact);
  }
}
