package io.tideline.server.search.text;

import java.util.regex.Pattern;

/**
 * Tells the sign in "-110" or "-5°C" from the exclusion in "-2fa", for all that read typed text.
 */
public final class NegativeNumbers {

  /** A number that no letter continues. Chinese, Japanese and Korean put no blank before a unit. */
  public static final String REGEX =
      "-\\.?\\p{Nd}[\\p{Nd}.,:_-]*+(?:[eE][+-]?\\p{Nd}++)?+"
          + "(?![\\p{L}&&[^\\p{IsHan}\\p{IsHiragana}\\p{IsKatakana}\\p{IsHangul}]])";

  private static final Pattern PATTERN = Pattern.compile(REGEX);

  private NegativeNumbers() {}

  public static boolean isAt(String text, int index) {
    return PATTERN.matcher(text).region(index, text.length()).lookingAt();
  }
}
