package io.tideline.client.search;

/**
 * One field of an index.
 *
 * @param name as in the messages; 1 to 255 bytes, not beginning with "_". It may go on with dots
 *     into a JSON value: "call.arguments.city". The exceptions are "_identifier.1" to
 *     "_identifier.4", the fields of the timeline's identifier, and "_parsed.NAME", which reads a
 *     JSON array or "latitude,longitude" out of a string
 * @param type which values it takes
 * @param analyzer how a TEXT field is cut into words; DEFAULT for other types
 * @param suffixes whether a KEYWORD field can be searched by its end, which doubles its terms
 * @param language whose word forms a TEXT field with the analyzer DEFAULT finds, as a code of ISO
 *     639-1: with "en", "fail" finds "failed". Empty for none
 * @param folding which spellings a TEXT field takes for the same; DEFAULT for other types
 */
public record IndexField(
    String name,
    FieldType type,
    TextAnalyzer analyzer,
    boolean suffixes,
    String language,
    TextFolding folding) {

  /** In every index, a DATE: when the message was appended, or the meta last changed. */
  public static final String TIME = "_time";

  /** In every index of messages, a LONG: the sequence id. */
  public static final String ID = "_id";

  /** In every index, for sorting and grouping only: the timeline. */
  public static final String TIMELINE = "_timeline";

  /**
   * In every index, a KEYWORD: names of the fields whose value is left out of the index, because it
   * has the wrong type or is too long.
   */
  public static final String DIRTY = "_dirty";

  /** For sorting only: how well a hit matches. */
  public static final String SCORE = "_score";

  public IndexField {
    if (analyzer != TextAnalyzer.DEFAULT && type != FieldType.TEXT) {
      throw new IllegalArgumentException(
          "field " + name + " is " + type + "; only TEXT fields have an analyzer");
    }
    if (suffixes && type != FieldType.KEYWORD) {
      throw new IllegalArgumentException(
          "field " + name + " is " + type + "; only KEYWORD fields have suffixes");
    }
    if ((!language.isEmpty() || folding != TextFolding.DEFAULT) && type != FieldType.TEXT) {
      throw new IllegalArgumentException(
          "field " + name + " is " + type + "; only TEXT fields have a language or a folding");
    }
  }

  /** A field without a language and with the default folding. */
  public IndexField(String name, FieldType type, TextAnalyzer analyzer, boolean suffixes) {
    this(name, type, analyzer, suffixes, "", TextFolding.DEFAULT);
  }

  /** A field with the default analyzer and without suffixes. */
  public static IndexField of(String name, FieldType type) {
    return new IndexField(name, type, TextAnalyzer.DEFAULT, false);
  }

  /** The same field with another {@link #language}. */
  public IndexField withLanguage(String code) {
    return new IndexField(name, type, analyzer, suffixes, code, folding);
  }

  /** The same field with another {@link #folding}. */
  public IndexField withFolding(TextFolding other) {
    return new IndexField(name, type, analyzer, suffixes, language, other);
  }
}
