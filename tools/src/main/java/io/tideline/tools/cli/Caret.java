package io.tideline.tools.cli;

/** Points at a place in what somebody has typed. */
public final class Caret {
  private Caret() {}

  /** The text on one line, and below it a caret under the {@code char} with this index. */
  public static String under(String text, int index) {
    String line = text.replaceAll("\\p{Cc}", " ");
    return line + "\n" + " ".repeat(TableText.width(line.substring(0, index))) + "^";
  }
}
