package io.tideline.it.tablestore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.alicloud.openservices.tablestore.SyncClient;
import com.alicloud.openservices.tablestore.model.BatchWriteRowRequest;
import com.alicloud.openservices.tablestore.model.BatchWriteRowResponse;
import com.alicloud.openservices.tablestore.model.ColumnValue;
import com.alicloud.openservices.tablestore.model.CreateTableRequest;
import com.alicloud.openservices.tablestore.model.PrimaryKeyBuilder;
import com.alicloud.openservices.tablestore.model.PrimaryKeyType;
import com.alicloud.openservices.tablestore.model.PrimaryKeyValue;
import com.alicloud.openservices.tablestore.model.ReturnType;
import com.alicloud.openservices.tablestore.model.RowPutChange;
import com.alicloud.openservices.tablestore.model.TableMeta;
import com.alicloud.openservices.tablestore.model.TableOptions;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.SplitPartitionResponse;
import io.tideline.proto.v1.TransferLeaderRequest;
import io.tideline.server.identifier.IdentifierCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The ids of a table with the key (forum, topic, id) are unique and rise within each forum. */
@Tag("slow")
class AutoIncrementTest {

  private static final String TABLE = "posts";

  @TempDir private Path directory;

  @Test
  void idsRiseAcrossNodesLeadersAndSplits() throws Exception {
    try (GatewayNodes nodes = GatewayNodes.start(directory, 3)) {
      nodes.cluster().manual();
      createTable(nodes);
      List<SyncClient> clients =
          Stream.of(0, 1, 2).map(i -> nodes.newClient(i, GatewayNodes.INSTANCE)).toList();
      long whole = partitions(nodes).getFirst().getPartitionId();
      long last = postConcurrently(clients, 0);
      nodes
          .node()
          .admin()
          .transferLeader(TransferLeaderRequest.newBuilder().setPartitionId(whole).build());
      last = postConcurrently(clients, last);
      post(nodes.client(), "a");
      post(nodes.client(), "z");

      PartitionDescriptor right = split(nodes, whole).getRight();
      last = postConcurrently(clients, last);
      PartitionDescriptor busy = split(nodes, right.getPartitionId()).getLeft();
      var _ = postConcurrently(clients, last);

      assertThat(firstTopics(nodes)).containsExactly(Long.MIN_VALUE, Long.MIN_VALUE);
      assertThatThrownBy(() -> split(nodes, busy.getPartitionId()))
          .hasMessageContaining("single partition key");
    }
  }

  @Test
  @Tag("long")
  void aSplitByLoadDividesNoForum() throws Exception {
    try (GatewayNodes nodes = GatewayNodes.start(directory, 3, "partition.split_load=100")) {
      createTable(nodes);
      await()
          .atMost(Duration.ofMinutes(2))
          .until(
              () -> {
                Stream.of("a", "b", "c").forEach(forum -> post(nodes.client(), forum));
                return partitions(nodes).size() > 1;
              });

      assertThat(firstTopics(nodes)).containsOnly(Long.MIN_VALUE);
    }
  }

  private static void createTable(GatewayNodes nodes) {
    nodes.cluster().awaitNewestVersion();
    TableMeta meta = new TableMeta(TABLE);
    meta.addPrimaryKeyColumn("forum", PrimaryKeyType.STRING);
    meta.addPrimaryKeyColumn("topic", PrimaryKeyType.INTEGER);
    meta.addAutoIncrementPrimaryKeyColumn("id");
    nodes.client().createTable(new CreateTableRequest(meta, new TableOptions(-1, 1)));
  }

  /** Returns the highest id. */
  private static long postConcurrently(List<SyncClient> clients, long last) throws Exception {
    List<Callable<List<Long>>> batches = new ArrayList<>();
    clients.forEach(client -> batches.add(() -> post(client, "busy")));
    TreeSet<Long> ids = new TreeSet<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<List<Long>> batch : threads.invokeAll(batches)) {
        assertThat(batch.get()).isSorted();
        ids.addAll(batch.get());
      }
    }
    assertThat(ids.size()).isEqualTo(200 * clients.size());
    assertThat(ids.first()).isGreaterThan(last);
    return ids.last();
  }

  /** Writes one batch, with a row in each of 200 topics, and returns their ids. */
  private static List<Long> post(SyncClient client, String forum) {
    BatchWriteRowRequest request = new BatchWriteRowRequest();
    for (int topic = 200; topic > 0; topic--) {
      PrimaryKeyBuilder key =
          PrimaryKeyBuilder.createPrimaryKeyBuilder()
              .addPrimaryKeyColumn("forum", PrimaryKeyValue.fromString(forum))
              .addPrimaryKeyColumn("topic", PrimaryKeyValue.fromLong(topic))
              .addPrimaryKeyColumn("id", PrimaryKeyValue.AUTO_INCREMENT);
      RowPutChange row = new RowPutChange(TABLE, key.build());
      row.setReturnType(ReturnType.RT_PK);
      request.addRowChange(row.addColumn("text", ColumnValue.fromString("hello".repeat(50))));
    }
    BatchWriteRowResponse reply = client.batchWriteRow(request);
    assertThat(reply.getFailedRows()).extracting(WrittenTable::outcome).isEmpty();
    return reply.getRowStatus(TABLE).stream()
        .map(row -> row.getRow().getPrimaryKey().getPrimaryKeyColumn("id").getValue().asLong())
        .toList();
  }

  private static SplitPartitionResponse split(GatewayNodes nodes, long partitionId) {
    return nodes
        .node()
        .admin()
        .splitPartition(SplitPartitionRequest.newBuilder().setPartitionId(partitionId).build());
  }

  private static List<Long> firstTopics(GatewayNodes nodes) {
    return partitions(nodes).stream()
        .skip(1)
        .map(
            part -> IdentifierCodec.decode(part.getStartKey().toByteArray()).get(1).getInt64Value())
        .toList();
  }

  private static List<PartitionDescriptor> partitions(GatewayNodes nodes) {
    String store = GatewayNodes.INSTANCE + "-" + TABLE;
    return nodes
        .node()
        .stores()
        .describeStore(DescribeStoreRequest.newBuilder().setName(store).build())
        .getPartitionsList();
  }
}
