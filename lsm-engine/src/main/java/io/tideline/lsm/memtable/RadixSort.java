package io.tideline.lsm.memtable;

import java.util.Arrays;

/**
 * Sorts longs digit by digit, the lowest first. That takes no branch that depends on the numbers,
 * where a sort by comparison guesses half of its branches wrong.
 */
final class RadixSort {

  /** Counters of 16 KiB, which stay in the processor's nearest cache. */
  private static final int DIGIT_BITS = 12;

  private static final int DIGITS = 1 << DIGIT_BITS;

  /** Fewer numbers are sorted by comparison before the counters are added up. */
  private static final int COUNT_MIN = 256;

  private RadixSort() {}

  /**
   * Sorts as {@link Arrays#sort(long[])} does.
   *
   * @param sortedBits so many of the lowest bits ascend already
   */
  static void sort(long[] numbers, int sortedBits) {
    if (numbers.length < COUNT_MIN) {
      Arrays.sort(numbers);
      return;
    }
    long[] from = numbers;
    long[] to = new long[numbers.length];
    for (int shift = sortedBits; shift < Long.SIZE; shift += DIGIT_BITS) {
      distribute(from, to, shift);
      long[] free = from;
      from = to;
      to = free;
    }
    System.arraycopy(from, 0, numbers, 0, numbers.length);
  }

  /** Copies numbers in the order of one digit; equal ones keep theirs. */
  private static void distribute(long[] from, long[] to, int shift) {
    int[] next = new int[DIGITS];
    for (long number : from) {
      next[digit(number, shift)]++;
    }
    int start = 0;
    for (int digit = 0; digit < DIGITS; digit++) {
      int count = next[digit];
      next[digit] = start;
      start += count;
    }
    for (long number : from) {
      to[next[digit(number, shift)]++] = number;
    }
  }

  private static int digit(long number, int shift) {
    return (int) ((number ^ Long.MIN_VALUE) >>> shift) & (DIGITS - 1);
  }
}
