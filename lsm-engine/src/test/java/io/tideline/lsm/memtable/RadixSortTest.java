package io.tideline.lsm.memtable;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RadixSortTest {

  @ParameterizedTest
  @ValueSource(ints = {10, 13, 16, 20})
  void sortsAsTheJdkDoes(int sortedBits) {
    SplittableRandom random = new SplittableRandom(sortedBits);
    long[] numbers = new long[1_000];
    // Of both signs, and many that differ in their lower digits only.
    Arrays.setAll(numbers, i -> ((random.nextLong() >> random.nextInt(64)) << sortedBits) | i);
    long[] expected = numbers.clone();
    Arrays.sort(expected);
    RadixSort.sort(numbers, sortedBits);
    assertThat(numbers).isEqualTo(expected);
  }
}
