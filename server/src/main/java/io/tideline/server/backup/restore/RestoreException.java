package io.tideline.server.backup.restore;

import io.tideline.proto.v1.ErrorReason;
import java.io.IOException;

/** Why a restore cannot go on. The message is for the caller. */
public final class RestoreException extends IOException {
  private static final long serialVersionUID = 1L;

  private final ErrorReason reason;
  private final String store;

  /**
   * @param store the one concerned; empty for none
   */
  RestoreException(ErrorReason reason, String store, String message) {
    super(message);
    this.reason = reason;
    this.store = store;
  }

  public ErrorReason reason() {
    return reason;
  }

  public String store() {
    return store;
  }
}
