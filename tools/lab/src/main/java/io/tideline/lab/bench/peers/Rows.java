package io.tideline.lab.bench.peers;

import java.nio.ByteBuffer;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * What all systems hold: the value of an entry follows from its timeline and its id, so every reply
 * can be checked to the byte. Immutable. Public for {@link BaselineClient}.
 */
public final class Rows {

  /** So many that a compressed block seldom has one twice. A power of two. */
  private static final int VALUES = 8_192;

  /** Odd, and far from a power of two: neighbours get values that are far apart. */
  private static final long SPREAD = 7_919;

  private final byte[][] values = new byte[VALUES][];

  /**
   * @param valueBytes of each value; random, so nothing compresses them
   */
  Rows(int valueBytes) {
    Random random = new Random(1);
    for (int i = 0; i < VALUES; i++) {
      values[i] = new byte[valueBytes];
      random.nextBytes(values[i]);
    }
  }

  /** Shared: not to be changed. */
  public byte[] value(int timeline, long id) {
    return values[(int) ((timeline * SPREAD + id) & (VALUES - 1))];
  }

  /** The newest entries of a timeline whose last id is {@code last}, the newest first. */
  Expected newest(int timeline, long last) {
    return new Expected(timeline, last, -1, Shape.PULL_ENTRIES, null);
  }

  /** All entries of a timeline in (after, last], the oldest first. */
  Expected after(int timeline, long after, long last) {
    return new Expected(timeline, after + 1, 1, Math.toIntExact(last - after), null);
  }

  /**
   * One entry.
   *
   * @param fannedOut its value, if a fan-out has written it
   */
  Expected only(int timeline, long id, byte @Nullable [] fannedOut) {
    return new Expected(timeline, id, 1, 1, fannedOut);
  }

  /**
   * Checks the id that an append was acknowledged with.
   *
   * @throws IllegalStateException if it is another
   */
  public static void requireId(int timeline, long expected, long given) {
    if (given != expected) {
      throw new IllegalStateException(
          "an append to timeline %d got id %d, not %d".formatted(timeline, given, expected));
    }
  }

  /** What a reply must have of one timeline. Takes its entries in order; one thread at a time. */
  public final class Expected {
    private final int timeline;
    private final long first;
    private final int step;
    private final int count;
    private final byte @Nullable [] fannedOut;
    private int taken;

    private Expected(int timeline, long first, int step, int count, byte @Nullable [] fannedOut) {
      this.fannedOut = fannedOut;
      this.timeline = timeline;
      this.first = first;
      this.step = step;
      this.count = count;
    }

    public int timeline() {
      return timeline;
    }

    /**
     * @throws IllegalStateException if this is not the entry that comes next
     */
    public void take(long id, ByteBuffer value) {
      long next = first + (long) step * taken;
      if (id != next) {
        throw wrong("id " + id + " instead of " + next);
      }
      if (!ByteBuffer.wrap(fannedOut != null ? fannedOut : value(timeline, id)).equals(value)) {
        throw wrong("other bytes than were appended with id " + id);
      }
      taken++;
    }

    /**
     * @throws IllegalStateException if there were too few or too many
     */
    void requireAll() {
      if (taken != count) {
        throw wrong(taken + " entries instead of " + count);
      }
    }

    private IllegalStateException wrong(String what) {
      return new IllegalStateException("a reply about timeline " + timeline + " has " + what);
    }
  }
}
