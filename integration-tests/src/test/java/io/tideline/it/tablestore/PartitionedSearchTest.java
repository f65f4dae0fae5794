package io.tideline.it.tablestore;

import static org.assertj.core.api.Assertions.assertThat;

import com.alicloud.openservices.tablestore.SyncClient;
import io.tideline.it.harness.Seed;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class PartitionedSearchTest {

  @Test
  void pagesAndTotalsOfAnyNodeEqualBruteForce(@TempDir Path directory) throws Exception {
    SplittableRandom random = Seed.random("PartitionedSearchTest");
    try (GatewayNodes nodes = GatewayNodes.start(directory, 3)) {
      List<SyncClient> clients =
          IntStream.range(0, 3).mapToObj(i -> nodes.newClient(i, GatewayNodes.INSTANCE)).toList();
      for (boolean isQueue : List.of(false, true)) {
        SearchModel model = new SearchModel(isQueue, random);
        model.fill(nodes);
        assertThat(IntStream.range(0, 30).map(_ -> model.compareRandomSearch(clients)).sum())
            .as("rows that were compared")
            .isPositive();
      }
    }
  }
}
