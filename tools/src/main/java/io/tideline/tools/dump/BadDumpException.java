package io.tideline.tools.dump;

import java.io.IOException;

/**
 * A file is no dump, or not a whole and unchanged one. The message names the place and the cause.
 */
final class BadDumpException extends IOException {
  private static final long serialVersionUID = 1L;

  private final String nextStep;

  BadDumpException(String message, String nextStep) {
    super(message);
    this.nextStep = nextStep;
  }

  String nextStep() {
    return nextStep;
  }
}
