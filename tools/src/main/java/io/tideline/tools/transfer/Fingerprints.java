package io.tideline.tools.transfer;

import java.util.Arrays;
import java.util.BitSet;

/**
 * A multiset of {@link MessageIdentity#fingerprint}s, eight bytes each. All are added before the
 * first question.
 *
 * <p>Not thread-safe.
 */
final class Fingerprints {
  private final BitSet taken = new BitSet(0);
  private long[] values = new long[0];
  private int size;
  private boolean sorted;

  void add(long fingerprint) {
    assert !sorted;
    if (size == values.length) {
      values = Arrays.copyOf(values, size + size / 2 + 4);
    }
    values[size++] = fingerprint;
  }

  /** How often it was added. */
  int count(long fingerprint) {
    return indexAfter(fingerprint, true) - indexAfter(fingerprint, false);
  }

  /** Pairs a message with one of its copies here; false if none is left. */
  boolean take(long fingerprint) {
    int index = freeIndex(fingerprint, 0);
    if (index >= 0) {
      taken.set(index);
    }
    return index >= 0;
  }

  /** Whether a copy is left beside so many reserved ones. */
  boolean has(long fingerprint, int reserved) {
    return freeIndex(fingerprint, reserved) >= 0;
  }

  private int freeIndex(long fingerprint, int reserved) {
    int index = taken.nextClearBit(indexAfter(fingerprint, false));
    return index + reserved < size && values[index + reserved] == fingerprint ? index : -1;
  }

  /** The index after all smaller values, and after the equal ones if asked. */
  private int indexAfter(long fingerprint, boolean afterEqual) {
    if (!sorted) {
      values = Arrays.copyOf(values, size);
      Arrays.sort(values);
      sorted = true;
    }
    int low = 0;
    int high = size;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (values[middle] < fingerprint || (afterEqual && values[middle] == fingerprint)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
