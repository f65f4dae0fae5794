package io.tideline.tools.chat;

/**
 * A value that can be read in more than one way. The reason names the option that settles it. The
 * record is not bad, so it must not be skipped.
 */
public final class OpenQuestionException extends MalformedLineException {
  private static final long serialVersionUID = 1L;

  public OpenQuestionException(String reason) {
    super(reason);
  }
}
