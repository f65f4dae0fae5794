package io.tideline.it.tablestore;

import static io.tideline.it.tablestore.GatewayNodes.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import com.alicloud.openservices.tablestore.ClientConfiguration;
import com.alicloud.openservices.tablestore.SyncClient;
import com.alicloud.openservices.tablestore.model.DefaultRetryStrategy;
import com.alicloud.openservices.tablestore.model.DescribeTableRequest;
import com.alicloud.openservices.tablestore.model.Direction;
import com.alicloud.openservices.tablestore.model.GetRangeRequest;
import com.alicloud.openservices.tablestore.model.PrimaryKey;
import com.alicloud.openservices.tablestore.model.PrimaryKeyColumn;
import com.alicloud.openservices.tablestore.model.PrimaryKeyValue;
import com.alicloud.openservices.tablestore.model.RangeRowQueryCriteria;
import com.alicloud.openservices.tablestore.model.TableMeta;
import io.tideline.it.harness.Seed;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class GetRangeTest {

  @TempDir private Path directory;

  @Test
  void randomRangesEqualThoseOfASortedMap() throws Exception {
    try (GatewayNodes nodes = GatewayNodes.start(directory, 1)) {
      compareRandomRanges(nodes, nodes.client(), 150);
    }
  }

  @Test
  @Tag("long")
  void aClusterAnswersTheSameOrFails() throws Exception {
    try (GatewayNodes nodes = GatewayNodes.start(directory, 3)) {
      compareRandomRanges(nodes, nodes.newClient(2, GatewayNodes.INSTANCE), 25);

      StoreOptions oneReplica =
          StoreOptions.newBuilder()
              .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
              .setReplicas(1)
              .build();
      nodes.node().createStore("test-spread", oneReplica, "b", "c");
      Stream.of("a", "b", "c").forEach(name -> nodes.node().append("test-spread", name, "hello"));
      ClientConfiguration impatient = GatewayNodes.configuration();
      impatient.setRetryStrategy(new DefaultRetryStrategy(1, TimeUnit.MILLISECONDS));
      SyncClient client = nodes.newClient(0, GatewayNodes.INSTANCE, impatient);
      GetRangeRequest all = backwardThroughAll(nodes.client(), "spread");
      assertThat(nodes.client().getRange(all).getRows())
          .extracting(row -> row.getPrimaryKey().getPrimaryKeyColumn(0).getValue().asString())
          .containsExactly("c", "b", "a");

      nodes.cluster().stop(nodes.node(1).partitions("test-spread").isEmpty() ? 2 : 1);
      assertRefused(() -> client.getRange(all), "OTSPartitionUnavailable");
    }
  }

  private static void compareRandomRanges(GatewayNodes nodes, SyncClient reader, int count) {
    SplittableRandom random = Seed.random("GetRangeTest");
    for (RangeModel.Kind kind : RangeModel.Kind.values()) {
      RangeModel model = new RangeModel(kind, random);
      model.fill(nodes);
      int rows = IntStream.range(0, count).map(_ -> model.compareRandomRange(reader)).sum();
      assertThat(rows).as("rows of %s that were compared", kind).isPositive();
    }
  }

  private static GetRangeRequest backwardThroughAll(SyncClient client, String table) {
    TableMeta meta = client.describeTable(new DescribeTableRequest(table)).getTableMeta();
    RangeRowQueryCriteria range = new RangeRowQueryCriteria(table);
    range.setMaxVersions(1);
    range.setDirection(Direction.BACKWARD);
    range.setInclusiveStartPrimaryKey(key(meta, PrimaryKeyValue.INF_MAX));
    range.setExclusiveEndPrimaryKey(key(meta, PrimaryKeyValue.INF_MIN));
    return new GetRangeRequest(range);
  }

  private static PrimaryKey key(TableMeta meta, PrimaryKeyValue value) {
    return new PrimaryKey(
        meta.getPrimaryKeyList().stream()
            .map(column -> new PrimaryKeyColumn(column.getName(), value))
            .toList());
  }
}
