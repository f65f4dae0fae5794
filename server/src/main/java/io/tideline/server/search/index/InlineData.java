package io.tideline.server.search.index;

/** Takes the base64 of pictures and files out of text. It would give thousands of random words. */
final class InlineData {

  /** Ends the head of a data URL. */
  private static final String ANNOUNCEMENT = ";base64,";

  /**
   * Of base64 that nothing announces. Hashes, keys and tokens are shorter, and are searched for.
   */
  private static final int BARE_CHARS_MIN = 1_024;

  /** Base64 has 40% capitals. Paths, identifiers and hexadecimal have under one in so many. */
  private static final int CAPITALS_SHARE = 4;

  private InlineData() {}

  /** The text with an ellipsis for each run of base64. */
  static String elide(String text) {
    if (text.length() < BARE_CHARS_MIN && !text.contains(ANNOUNCEMENT)) {
      return text;
    }
    StringBuilder kept = new StringBuilder();
    int copied = 0;
    int start = 0;
    while (start < text.length()) {
      int end = start;
      while (end < text.length() && isOfAlphabet(text.charAt(end))) {
        end++;
      }
      if (end > start && isData(text, start, end)) {
        kept.append(text, copied, start).append('…');
        copied = end;
      }
      start = end + 1;
    }
    return copied == 0 ? text : kept.append(text, copied, text.length()).toString();
  }

  private static boolean isData(String text, int start, int end) {
    if (text.startsWith(ANNOUNCEMENT, start - ANNOUNCEMENT.length())) {
      return true;
    }
    if (end - start < BARE_CHARS_MIN) {
      return false;
    }
    String run = text.substring(start, end);
    return CAPITALS_SHARE * run.chars().filter(Character::isUpperCase).count() >= run.length()
        && run.chars().anyMatch(Character::isLowerCase)
        && run.chars().anyMatch(Character::isDigit);
  }

  /** Of either alphabet in RFC 4648. */
  private static boolean isOfAlphabet(char c) {
    return c < 0x80 && (Character.isLetterOrDigit(c) || "+/-_".indexOf(c) >= 0);
  }
}
