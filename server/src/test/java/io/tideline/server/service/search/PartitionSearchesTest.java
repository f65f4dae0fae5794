package io.tideline.server.service.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.PartitionResult;
import io.tideline.proto.internal.v1.PartitionSearch;
import io.tideline.proto.internal.v1.PartitionSearchServiceGrpc;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.IndexKind;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a node answers to another that asks for several partitions at once. */
final class PartitionSearchesTest {

  @Test
  void aLaterPartitionReturnsNoHitsBehindAFullPage(@TempDir Path directory) throws Exception {
    try (TestNode node = TestNode.start(directory)) {
      Searches store = Searches.create(node, "chat", Searches.CHAT, "m");
      for (String conversation : List.of("z", "z", "a", "a", "a")) {
        var _ = store.append(conversation, "text", "lunch");
      }
      List<Long> ids =
          node.partitions("chat").stream().map(one -> one.getPartition().getPartitionId()).toList();
      DescribeStoreRequest describe = DescribeStoreRequest.newBuilder().setName("chat").build();
      PartitionSearch.Builder request =
          PartitionSearch.newBuilder()
              .setStore("chat")
              .setPartitionId(ids.getFirst())
              .addTimelines(key("a"));
      request.addFurtherBuilder().setPartitionId(ids.getLast()).addTimelines(key("z"));
      request
          .getPlanBuilder()
          .setKind(IndexKind.INDEX_KIND_MESSAGES)
          .setSchema(
              node.stores().describeStore(describe).getStore().getOptions().getMessageIndex())
          .setQuery(Searches.ALL)
          .getHitsBuilder()
          .getPageBuilder()
          .setLimit(2);
      var searches = PartitionSearchServiceGrpc.newBlockingStub(node.channel());

      // A cold node may be too slow for the further partition.
      PartitionResult result =
          await()
              .atMost(Duration.ofMinutes(1))
              .until(
                  () -> Refusals.retried(() -> searches.searchPartition(request.build())),
                  found -> found.containsFurther(ids.getLast()));

      assertThat(result.getHitsCount()).isEqualTo(2);
      assertThat(result.getMore()).isTrue();
      assertThat(result.getFurtherOrThrow(ids.getLast()).getHitsList()).isEmpty();
    }
  }

  private static ByteString key(String conversation) {
    return ByteString.copyFrom(
        IdentifierCodec.encode(TestNode.timeline(conversation).getFieldsList()));
  }
}
