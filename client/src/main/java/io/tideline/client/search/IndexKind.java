package io.tideline.client.search;

/** One of a store's two indexes. */
public enum IndexKind {
  /** Of the messages that can be read; CHANGE entries and recalled entries are not in it. */
  MESSAGES,
  /** Of the timelines that have meta. */
  META
}
