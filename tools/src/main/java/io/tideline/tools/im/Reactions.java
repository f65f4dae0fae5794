package io.tideline.tools.im;

import java.text.Normalizer;

/** One spelling for each reaction. Keyboards differ in variation selectors and composed letters. */
final class Reactions {

  private static final String TEXT_STYLE = "\uFE0E";
  private static final String EMOJI_STYLE = "\uFE0F";
  private static final int KEYCAP = 0x20E3;

  private Reactions() {}

  /** Composed, and without variation selectors. */
  static String bare(String reaction) {
    return Normalizer.normalize(
        reaction.replace(TEXT_STYLE, "").replace(EMOJI_STYLE, ""), Normalizer.Form.NFC);
  }

  /** With each emoji fully qualified, as Unicode calls the form that is shown as a picture. */
  static String canonical(String reaction) {
    int[] codePoints = bare(reaction).codePoints().toArray();
    StringBuilder qualified = new StringBuilder();
    for (int i = 0; i < codePoints.length; i++) {
      qualified.appendCodePoint(codePoints[i]);
      if (needsSelector(codePoints[i], i + 1 < codePoints.length ? codePoints[i + 1] : ' ')) {
        qualified.append(EMOJI_STYLE);
      }
    }
    return qualified.toString();
  }

  private static boolean needsSelector(int c, int next) {
    return c < 0x80
        ? next == KEYCAP
        : Character.isEmoji(c)
            && !Character.isEmojiPresentation(c)
            && !Character.isEmojiModifier(next);
  }
}
