package io.tideline.server.backup.storage;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A backup target cannot be used. The message names the target, the reason and the way out. */
public final class TargetException extends IOException {
  private static final long serialVersionUID = 1L;

  /** What is wrong. */
  public enum Kind {
    /** The target's name or a setting is wrong. */
    INVALID,
    /** The target does not answer, or fails. */
    UNAVAILABLE,
    /** The target refuses the user or the credentials. */
    DENIED,
    FULL,
    /** The folder, the bucket, the repository or an object is not there. */
    MISSING,
    /** It belongs to another cluster or program. */
    FOREIGN,
    /** A later version wrote it. */
    TOO_NEW,
    DAMAGED,
    /** The key is another one, or there is none, or none is expected. */
    WRONG_KEY
  }

  private final Kind kind;

  public TargetException(Kind kind, String message) {
    this(kind, message, null);
  }

  public TargetException(Kind kind, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }
}
