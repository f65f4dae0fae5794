package io.tideline.server.host;

import java.io.IOException;

/** A new node names members that are a cluster without it. The message says how it joins them. */
public final class NotAMemberException extends IOException {

  private static final long serialVersionUID = 1L;

  NotAMemberException(String message) {
    super(message);
  }
}
