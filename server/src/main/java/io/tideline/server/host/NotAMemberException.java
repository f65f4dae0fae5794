package io.tideline.server.host;

import java.io.IOException;

/**
 * The cluster does not count this node: a new one names members that are a cluster without it, it
 * was removed or replaced, or another one has its id. The message says what to do.
 */
public final class NotAMemberException extends IOException {

  private static final long serialVersionUID = 1L;

  public NotAMemberException(String message) {
    super(message);
  }
}
