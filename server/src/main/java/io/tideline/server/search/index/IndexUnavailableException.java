package io.tideline.server.search.index;

/** An index cannot answer now. Without a stack trace: it tells of no defect. */
public final class IndexUnavailableException extends Exception {
  private static final long serialVersionUID = 1L;

  private final boolean isRebuilding;

  private IndexUnavailableException(boolean isRebuilding, String message) {
    super(message, null, false, false);
    this.isRebuilding = isRebuilding;
  }

  static IndexUnavailableException rebuilding(String progress) {
    return new IndexUnavailableException(true, progress);
  }

  static IndexUnavailableException closed() {
    return new IndexUnavailableException(false, "the index is closed");
  }

  /** If so, the message says how far it is. Else its replica has stopped, or it was dropped. */
  public boolean isRebuilding() {
    return isRebuilding;
  }
}
