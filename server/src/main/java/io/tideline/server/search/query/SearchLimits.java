package io.tideline.server.search.query;

import io.tideline.server.search.text.Analyzers;

/** Limits of indexes and searches, each with the reason for its number. */
public final class SearchLimits {

  /** Fields of an index: each has some kilobytes of every open segment. */
  public static final int FIELDS_MAX = 64;

  /** Of an encoded schema: the list of all stores, with two each, must fit into one reply. */
  public static final int SCHEMA_BYTES_MAX = 1_280;

  /** Levels of a query: compiling and searching are recursive. */
  public static final int DEPTH_MAX = 10;

  /** Conditions, words and values of a query: each is looked up in every segment. */
  public static final int CLAUSES_MAX = 1_024;

  /** Of a text or a value in a query: more than anybody types. */
  public static final int TEXT_BYTES_MAX = 4 << 10;

  /** Of a search box's text, so much is read: the automata of all its prefixes fit their limit. */
  public static final int BOX_CHARS_MAX = 2_000;

  /** And so many words: a query has room for the same text in seven fields. */
  public static final int BOX_WORDS_MAX = 128;

  /** Characters of a wildcard: its automaton may grow exponentially with them. */
  public static final int WILDCARD_CHARS_MAX = 32;

  /** Lucene's measure of making that automaton: its default, some milliseconds. */
  public static final int WILDCARD_WORK_MAX = 10_000;

  /** With fewer fixed characters in front, a wildcard reads most of the dictionary. */
  public static final int WILDCARD_FIXED_MIN = 2;

  /** Of the automata of a query's patterns and ranges; an ordinary one takes two kilobytes. */
  public static final int AUTOMATA_BYTES_MAX = 4 << 20;

  /** Each pattern, range or place of a query may take a bit for every document of a segment. */
  public static final int BITSET_BYTES_MAX = 32 << 20;

  /** So many are allowed whatever they take: a node with larger segments has a large heap. */
  public static final int BITSETS_MIN = 16;

  /** Words of a phrase with a slop: matching takes their square at every position. */
  public static final int SLOPPY_WORDS_MAX = 32;

  /** Phrases with words that stand for others: each takes some mebibytes. */
  public static final int EXPANDING_PHRASES_MAX = 4;

  /**
   * Such words in all phrases of a query. Lucene copies the positions of each in the text at hand:
   * 4 MiB if that is a mebibyte of one letter.
   */
  public static final int EXPANDING_WORDS_MAX = 8;

  /** Half of what lies between the strings of a list. */
  public static final int SLOP_MAX = Analyzers.LIST_GAP / 2;

  /**
   * Words that one word of a phrase may stand for, if each is read beside all others. Without a
   * slop, more are read one after the other.
   */
  public static final int EXPANSIONS_MAX = 1_024;

  /** All conversations of a user: as many as a fan-out has inboxes. */
  public static final int TIMELINES_MAX = 10_000;

  /** Each is compared for every hit. */
  public static final int SORT_KEYS_MAX = 4;

  /** One screen. */
  public static final int HITS_DEFAULT = 20;

  /** Offset and limit together: the hits that are skipped have to be found first. */
  public static final int WINDOW_MAX = 10_000;

  /** Of the hits of a page, unless it has only one; the usual size of a page of entries. */
  public static final int PAGE_BYTES_MAX = 1 << 20;

  /** Entries on each side of a hit: a screen. */
  public static final int NEIGHBOURS_MAX = 20;

  /** Of the neighbours of one hit: the largest entry must fit into a reply beside them. */
  public static final int NEIGHBOUR_BYTES_MAX = 256 << 10;

  /** Each level multiplies the groups. */
  public static final int GROUP_LEVELS_MAX = 3;

  /** Each takes some dozen bytes of every group. */
  public static final int METRICS_MAX = 16;

  /** Every partition returns all its groups, so that the sums are exact. */
  public static final int GROUPS_MAX = 10_000;

  /** Of all groups, as encoded: they must fit into a reply. */
  public static final int GROUP_BYTES_MAX = 3 << 20;

  private SearchLimits() {}
}
