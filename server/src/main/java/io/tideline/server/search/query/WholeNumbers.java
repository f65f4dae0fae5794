package io.tideline.server.search.query;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_TYPE;

import io.tideline.proto.v1.IndexField;
import io.tideline.server.search.index.Fields;
import java.io.IOException;
import java.util.function.Supplier;
import org.apache.lucene.search.BooleanClause.Occur;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.FieldExistsQuery;
import org.apache.lucene.search.Query;

/**
 * A place at which a search orders or tells apart the values of a LONG field. That goes by numbers
 * which are rounded down, so the search is refused if it finds a fraction.
 *
 * @param path of the field's name in the request
 * @param purpose as the subject of a sentence
 */
record WholeNumbers(String path, String name, String purpose) {

  static boolean mayHaveFractions(IndexField field) {
    return field.getType() == SearchFields.LONG && !SearchFields.isBuiltIn(field);
  }

  /** An index without fractions pays only for a look at its segments. */
  void requireIn(TimedSearcher searcher, Supplier<Query> found) throws IOException {
    String exact = Fields.exact(name);
    if (searcher.segments().stream()
        .allMatch(leaf -> leaf.reader().getFieldInfos().fieldInfo(exact) == null)) {
      return;
    }
    Query withFraction =
        new BooleanQuery.Builder()
            .add(found.get(), Occur.FILTER)
            .add(new FieldExistsQuery(exact), Occur.FILTER)
            .build();
    if (searcher.count(withFraction) > 0) {
      throw new InvalidSearchException(
          ERROR_REASON_FIELD_TYPE,
          path,
          name,
          "whole numbers",
          ("is \"%s\", of type LONG, but the search finds a value with a fraction, which %s would"
                  + " round; declare the field as DOUBLE, or exclude _dirty:%s")
              .formatted(name, purpose, name));
    }
  }
}
