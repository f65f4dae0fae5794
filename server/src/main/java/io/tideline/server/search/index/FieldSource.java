package io.tideline.server.search.index;

import io.tideline.server.identifier.IdentifierCodec;

/**
 * Where a field of an index takes its values from. Its name says so, which every client and every
 * dump carries unchanged.
 */
public sealed interface FieldSource {

  /** The field of the message, or the path into its JSON values. */
  record Plain(String path) implements FieldSource {}

  /** The same, but strings are read by {@link ParsedStrings}. */
  record Parsed(String path) implements FieldSource {
    private static final String PREFIX = "_parsed.";
  }

  /** A field of the timeline's identifier. */
  record Identifier(int index) implements FieldSource {
    private static final String PREFIX = "_identifier.";
  }

  /** A name of no other form is {@link Plain}. */
  static FieldSource of(String name) {
    if (name.startsWith(Parsed.PREFIX) && name.length() > Parsed.PREFIX.length()) {
      return new Parsed(name.substring(Parsed.PREFIX.length()));
    }
    if (name.startsWith(Identifier.PREFIX) && name.length() == Identifier.PREFIX.length() + 1) {
      int index = name.charAt(Identifier.PREFIX.length()) - '1';
      if (index >= 0 && index < IdentifierCodec.FIELDS_MAX) {
        return new Identifier(index);
      }
    }
    return new Plain(name);
  }

  /** Whether a name is kept for the fields that every index has. */
  static boolean isReserved(String name) {
    return name.startsWith("_") && of(name) instanceof Plain;
  }
}
