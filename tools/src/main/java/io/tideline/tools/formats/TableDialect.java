package io.tideline.tools.formats;

import java.util.Locale;

/** How a table's values hold separators and line breaks, named as for {@code --dialect}. */
public enum TableDialect {
  /** RFC 4180, with any separator: quotes around a value, and doubled within it. */
  CSV("Excel, COPY CSV, psql --csv"),
  /** A backslash and a letter for each control character. Quotes are text. */
  POSTGRES("COPY as text"),
  /** A backslash before the separator or the line break itself. Quotes are text. */
  MYSQL("INTO OUTFILE"),
  /** Quotes around a value, and a backslash before those within it. */
  MYSQL_QUOTED("INTO OUTFILE with ENCLOSED BY '\"'"),
  /** Letters for tab and line feed only. Null is the word NULL. */
  MYSQL_BATCH("mysql --batch"),
  /** Values hold neither separators nor line breaks. */
  PLAIN("quotes and backslashes are text"),
  /** Quotes around a value, and an apostrophe before the quotes and apostrophes within it. */
  CSV_APOSTROPHE("COPY CSV with ESCAPE ''''");

  private final String writers;

  TableDialect(String writers) {
    this.writers = writers;
  }

  /** The option, and how people know that it is theirs. */
  String advice() {
    return "--dialect " + this + " (" + writers + ")";
  }

  boolean hasQuotes() {
    return this == CSV || this == MYSQL_QUOTED || this == CSV_APOSTROPHE;
  }

  boolean hasEscapes() {
    return this != CSV && this != PLAIN && this != CSV_APOSTROPHE;
  }

  /** Whether a line break of another kind than the one between rows is text as it stands. */
  boolean hasBareLineBreaks() {
    return this == MYSQL || this == MYSQL_BATCH;
  }

  /** What a backslash and {@code code} stand for; -1 if the dialect's writers never write them. */
  int unescape(int code, char separator) {
    return switch (this) {
      case CSV, PLAIN, CSV_APOSTROPHE -> -1;
      case POSTGRES -> code == separator ? code : translate(code, "\\tnrbfv", "\\\t\n\r\b\f\013");
      case MYSQL -> code == separator ? code : translate(code, "\\\n\r0", "\\\n\r\0");
      case MYSQL_QUOTED -> translate(code, "\\\"\n\r0", "\\\"\n\r\0");
      case MYSQL_BATCH -> translate(code, "\\tn0", "\\\t\n\0");
    };
  }

  private static int translate(int code, String codes, String meanings) {
    int index = codes.indexOf(code);
    return index < 0 ? -1 : meanings.charAt(index);
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
