package io.tideline.server.search.index;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class SmallSegmentsTest {
  @Test
  void refreshesLeaveFewSegmentsAndRewriteLittle() {
    Map<Integer, Long> segments = new LinkedHashMap<>();
    long written = 0;
    for (int refresh = 0; refresh < 1_000; refresh++) {
      segments.put(refresh, 1_000L);
      long merged =
          SmallSegments.toMerge(segments, false).stream().mapToLong(segments::remove).sum();
      if (merged > 0) {
        segments.put(refresh, merged);
      }
      written += merged;
      assertThat(segments).hasSizeLessThanOrEqualTo(5);
    }

    assertThat(written / 1_000_000).as("times that each byte was rewritten").isLessThan(10);
    assertThat(SmallSegments.toMerge(segments, true)).hasSameElementsAs(segments.keySet());
  }
}
