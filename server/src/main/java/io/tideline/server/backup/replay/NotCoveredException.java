package io.tideline.server.backup.replay;

import java.io.IOException;

/** A repository cannot restore a time. The message names the times that it can restore. */
public final class NotCoveredException extends IOException {
  private static final long serialVersionUID = 1L;

  NotCoveredException(String message) {
    super(message);
  }
}
