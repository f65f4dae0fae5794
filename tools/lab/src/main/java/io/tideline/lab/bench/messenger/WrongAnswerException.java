package io.tideline.lab.bench.messenger;

/** A system has answered something that cannot be right. */
final class WrongAnswerException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  WrongAnswerException(String format, Object... values) {
    super(format.formatted(values));
  }

  static <T> void expect(String what, T expected, T found) {
    if (!expected.equals(found)) {
      throw new WrongAnswerException("%s: expected %s, found %s", what, expected, found);
    }
  }
}
