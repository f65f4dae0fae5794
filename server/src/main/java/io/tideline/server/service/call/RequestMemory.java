package io.tideline.server.service.call;

import io.tideline.server.service.error.Limits;
import org.jspecify.annotations.Nullable;

/**
 * The memory that a request to an adapter holds between its calls. Those calls are not refused for
 * it, so a request that is larger than {@link CallMemory} is served alone, as a call is.
 *
 * <p>Threading: safe for many threads.
 */
public final class RequestMemory {

  /** About what the largest call takes. Beyond it, a request competes with its own calls. */
  static final long OWN_BYTES_MAX = 4L * Limits.REQUEST_BYTES_MAX;

  private final CallMemory memory;
  private final @Nullable String account;

  // Guarded by this, as are the fields of its parts.
  private long smallBytes;
  private long largeBytes;
  private boolean isClosed;

  /**
   * @param account whose share counts; null for nobody's
   */
  public RequestMemory(CallMemory memory, @Nullable String account) {
    this.memory = memory;
    this.account = account;
  }

  /** What the request's calls do not count as the memory of others. */
  public synchronized long ownBytes() {
    return Math.min(smallBytes + largeBytes, OWN_BYTES_MAX);
  }

  public Part newPart() {
    return new Part();
  }

  /** Gives back all parts. They count nothing afterwards. */
  public synchronized void close() {
    isClosed = true;
    memory.release(smallBytes, largeBytes, account);
    smallBytes = 0;
    largeBytes = 0;
  }

  /** Memory that is given back together. */
  public final class Part {
    private long small;
    private long large;

    private Part() {}

    /** Takes bytes, or refuses with IN_FLIGHT_BYTES. */
    public void reserve(long bytes) {
      if (bytes < 0) {
        throw new IllegalArgumentException("cannot reserve " + bytes + " bytes");
      }
      synchronized (RequestMemory.this) {
        if (!isClosed) {
          memory.reserve(bytes, ownBytes(), account);
          add(bytes);
        }
      }
    }

    /** Takes bytes that nobody may refuse any more, such as the reply to a write. */
    public void keep(long bytes) {
      synchronized (RequestMemory.this) {
        if (!isClosed) {
          memory.take(bytes, account);
          add(bytes);
        }
      }
    }

    private void add(long bytes) {
      if (CallMemory.isSmall(bytes)) {
        small += bytes;
        smallBytes += bytes;
      } else {
        large += bytes;
        largeBytes += bytes;
      }
    }

    /** Safe to call again. */
    public void release() {
      synchronized (RequestMemory.this) {
        if (!isClosed) {
          memory.release(small, large, account);
          smallBytes -= small;
          largeBytes -= large;
        }
        small = 0;
        large = 0;
      }
    }
  }
}
