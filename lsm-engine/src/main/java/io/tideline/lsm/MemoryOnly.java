package io.tideline.lsm;

/**
 * An attempt to read without waiting, for a thread that serves many others. Where the read would
 * need a file it ends with a {@link Miss} instead, and its caller repeats it on another thread. As
 * RocksDB's {@code kBlockCacheTier}.
 *
 * <p>Layers above the engine call {@link #beforeWaiting} where they would wait, too.
 *
 * <p>Threading: confined to the thread that makes it.
 */
public final class MemoryOnly {

  private static final ScopedValue<MemoryOnly> ATTEMPT = ScopedValue.newInstance();

  /** Stands for no attempt; never runs. */
  private static final MemoryOnly NONE = new MemoryOnly();

  /** Some hundred microseconds. */
  private static final int SKIPPED_ROWS_MAX = 2_000;

  private boolean hasMissed;
  private int skippedRows;

  /** Ends an attempt. Nothing is wrong, so it has no stack trace. */
  public static final class Miss extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private Miss() {
      super("a read from memory would have to wait", null, false, false);
    }
  }

  /**
   * Makes the attempt.
   *
   * @throws Miss if the read would have waited, even if it has caught or wrapped that
   */
  public <T, X extends Throwable> T call(ScopedValue.CallableOp<T, X> read) throws X {
    try {
      T result = ScopedValue.where(ATTEMPT, this).call(read);
      if (hasMissed) {
        throw new Miss();
      }
      return result;
    } catch (Exception e) {
      if (hasMissed && !(e instanceof Miss)) {
        throw new Miss();
      }
      throw e;
    }
  }

  /** Whether this thread makes an attempt. */
  public static boolean isAttempt() {
    return ATTEMPT.isBound();
  }

  /** Whether this thread is leaving an attempt that has missed: the read will be made again. */
  public static boolean isGivenUp() {
    return ATTEMPT.orElse(NONE).hasMissed;
  }

  /**
   * Does nothing unless this thread makes an attempt.
   *
   * @throws Miss if it does
   */
  public static void beforeWaiting() {
    if (isAttempt()) {
      throw giveUp();
    }
  }

  /**
   * Notes a row that is passed over, which no limit of the caller's counts.
   *
   * @throws Miss if this thread makes an attempt, and they are many
   */
  public static void skipsRow() {
    if (isAttempt() && ++ATTEMPT.get().skippedRows > SKIPPED_ROWS_MAX) {
      throw giveUp();
    }
  }

  /** Notes that this thread's attempt has missed; the caller throws what is returned. */
  public static Miss giveUp() {
    ATTEMPT.get().hasMissed = true;
    return new Miss();
  }
}
