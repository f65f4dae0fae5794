package io.tideline.client.access;

/** What a node does with a call that lacks credentials or a right. */
public enum AccessMode {
  /** It does not look. */
  OPEN,
  /** It serves and counts it, unless it needs {@link Right#SECURE}. */
  OBSERVE,
  /** It refuses it. */
  ENFORCE
}
