package io.tideline.tools.query;

import io.tideline.tools.cli.Caret;

/** A query cannot be read: what is wrong, and where. */
public final class QuerySyntaxException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String query;
  private final int index;

  QuerySyntaxException(String query, int index, String problem) {
    super(problem);
    this.query = query;
    this.index = index;
  }

  /** Counted in characters, from 1. */
  public int column() {
    return query.codePointCount(0, index) + 1;
  }

  /** Two indented lines: the query, and a caret under the place. */
  public String picture() {
    return Caret.under(query, index).indent(4).stripTrailing();
  }
}
