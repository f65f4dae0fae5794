package io.tideline.server.tablestore.wire;

import java.util.BitSet;
import java.util.regex.Pattern;

/** The form of a name in ASCII. Each request has several, and a regular expression is slower. */
public final class NameForm {

  private static final char ASCII_END = 128;

  private final BitSet first;
  private final BitSet further;
  private final int charsMax;
  private final String expression;

  /**
   * @param first a character class, as {@code [a-z]}
   * @param further that of all other characters
   */
  public NameForm(String first, String further, int charsMax) {
    this.first = members(first);
    this.further = members(further);
    this.charsMax = charsMax;
    this.expression = first + further + "{0," + (charsMax - 1) + "}";
  }

  private static BitSet members(String characterClass) {
    Pattern pattern = Pattern.compile(characterClass);
    BitSet members = new BitSet(ASCII_END);
    for (char c = 0; c < ASCII_END; c++) {
      members.set(c, pattern.matcher(String.valueOf(c)).matches());
    }
    return members;
  }

  public boolean matches(String name) {
    boolean fits = !name.isEmpty() && name.length() <= charsMax && first.get(name.charAt(0));
    for (int i = 1; fits && i < name.length(); i++) {
      fits = further.get(name.charAt(i));
    }
    return fits;
  }

  /** As a regular expression, for errors. */
  @Override
  public String toString() {
    return expression;
  }
}
