package io.tideline.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JavaHeapTest {

  private static final List<String> SMAPS =
      """
      00400000-00500000 r-xp 00000000 fe:00 17                                 /usr/bin/java
      Size:               1024 kB
      Rss:                   1 kB
      e8000000-f0000000 rw-p 00000000 00:00 0\s
      Rss:               90000 kB
      ffe00000-100000000 rw-p 00000000 00:00 0\s
      Rss:                2000 kB
      100000000-100100000 rw-p 00000000 00:00 0\s
      Rss:                  20 kB
      Pss:                  20 kB
      ffffffffff600000-ffffffffff601000 --xp 00000000 00:00 0                  [vsyscall]
      Rss:                 300 kB
      """
          .lines()
          .toList();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "garbage-first heap   total reserved 393216K [0x00000000e8000000, 0x0000000100000000)",
        """
        DefNew     total 118016K, used 6297K [0x00000000e8000000, 0x00000000e9000000, 0x00000000f0000000)
        Tenured    total 262144K, used 1156K [0x00000000f0000000, 0x00000000f1000000, 0x0000000100000000)
        """
      })
  void allButThePagesOfTheHeapCount(String heapInfo) throws IOException {
    assertThat(JavaHeap.residentBytesOutside(heapInfo, SMAPS)).isEqualTo(321 * 1_024);
  }

  @Test
  void aHeapWithoutAddressesIsNotTakenForAnEmptyOne() {
    assertThatIOException()
        .isThrownBy(() -> JavaHeap.residentBytesOutside("ZHeap used 8M, capacity 384M", SMAPS))
        .withMessageContaining("ZHeap");
  }
}
