package io.tideline.server.replica;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ReplicaPressureTest {
  @ParameterizedTest
  @ValueSource(longs = {1, 75_000})
  void theFlushesOfNeighboursSpreadOverTheUpperHalfOfTheLimit(long firstId) {
    long limit = 256L << 20;

    Map<Long, Long> bySixteenth =
        LongStream.range(firstId, firstId + 48)
            .mapToObj(id -> ReplicaPressure.flushesAt(id, limit))
            .collect(groupingBy(bytes -> 16 * bytes / limit, counting()));

    assertThat(bySixteenth).containsOnlyKeys(8L, 9L, 10L, 11L, 12L, 13L, 14L, 15L);
    assertThat(bySixteenth.values()).allMatch(count -> count <= 8);
  }
}
