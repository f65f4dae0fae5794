package io.tideline.client.search;

/** Which values a field of an index takes, and how they are searched. */
public enum FieldType {
  /** A string or a list of strings, each of at most 1,024 bytes. Compared whole. */
  KEYWORD,
  /** A string or a list of strings, searched by words. Cannot be sorted or grouped by. */
  TEXT,
  /** A 64-bit integer. */
  LONG,
  /** A double, or an integer that is rounded to one. */
  DOUBLE,
  BOOL,
  /** Milliseconds since the Unix epoch, or a string in ISO 8601; UTC if it has no offset. */
  DATE,
  /** A point on the earth, kept to about a centimetre. Cannot be sorted or grouped by. */
  GEO_POINT
}
