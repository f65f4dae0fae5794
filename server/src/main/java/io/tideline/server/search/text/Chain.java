package io.tideline.server.search.text;

/** What text is cut into words for. The chains differ only in which single characters they give. */
public enum Chain {
  /** The first and the last character of a run. */
  INDEX,
  /** Only those that are in no bigram. */
  QUERY,
  /** All, so that a search for one character marks just that one. */
  HIGHLIGHT
}
