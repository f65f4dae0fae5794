package io.tideline.server.backup.create;

import java.io.IOException;

/** A backup cannot be made, for a reason other than its target. The message is for the operator. */
final class BackupException extends IOException {

  private static final long serialVersionUID = 1L;

  BackupException(String message) {
    super(message);
  }
}
