package io.tideline.lab.bench.search;

import static io.tideline.lab.LabCommand.rounded;

import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.StoreSpec;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import java.io.IOException;
import java.time.Duration;

/** What partitions with an index cost more than those without, once nobody uses them. */
final class IdleIndexes {

  private static final String STORE = "idle";
  private static final double KIBIBYTE = 1_024;

  private IdleIndexes() {}

  /** Two nodes with as many partitions, one message in each; those with an index searched once. */
  static void measure(Bench bench, int partitions, Duration idle)
      throws IOException, InterruptedException {
    try (Node plain = Node.start(bench);
        Node indexed = Node.start(bench)) {
      fill(bench, plain, partitions, false);
      fill(bench, indexed, partitions, true);
      SearchSpec all = SearchSpec.builder(STORE, Query.all()).exactTotal().build();
      long found = indexed.client().search().messages(all).total().orElse(0);
      if (found != partitions) {
        throw new IOException(found + " messages were found in " + partitions + " partitions");
      }
      Thread.sleep(idle);
      long heap = indexed.liveHeapBytes();
      long plainHeap = plain.liveHeapBytes();
      long maps = indexed.maps();
      long plainMaps = plain.maps();
      bench
          .report()
          .put("idle_heap_kib", rounded((heap - plainHeap) / KIBIBYTE / partitions))
          .put("idle_maps", rounded((double) (maps - plainMaps) / partitions))
          .putObject("idle")
          .put("partitions", partitions)
          .put("heap_bytes", heap)
          .put("plain_heap_bytes", plainHeap)
          .put("maps", maps)
          .put("plain_maps", plainMaps);
    }
  }

  private static void fill(Bench bench, Node node, int partitions, boolean isIndexed) {
    StoreSpec.Builder store =
        StoreSpec.builder(STORE).identifierField("number", IdentifierType.INT64);
    for (long split = 1; split < partitions; split++) {
      store.splitPoint(Identifier.of(split));
    }
    node.create(store, isIndexed);
    for (long number = 0; number < partitions; number++) {
      var _ =
          node.client().append(TimelineKey.of(STORE, number), bench.chat().line(number).message());
    }
  }
}
