package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.AppendItem;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Client and node agree on the spelling of generated keys. Any other would only be slower. */
@Tag("slow")
final class GeneratedKeysTest {

  @Test
  void aBatchOfTheClientTakesAReceiptAndNoRecordForEachKey(@TempDir Path directory)
      throws Exception {
    long partition;
    try (TestNode node = TestNode.start(directory);
        TidelineClient client =
            TidelineClient.builder()
                .addresses(node.server().info().address().grpcAddress())
                .deadline(Duration.ofMinutes(2))
                .build()) {
      var _ = client.admin().finalizeUpgrade();
      StoreSpec store =
          StoreSpec.builder("chat").identifierField("c", IdentifierType.STRING).build();
      partition = client.stores().create(store).partitions().getFirst().partitionId();
      var _ =
          client.appendAll(
              IntStream.range(0, 100)
                  .mapToObj(
                      i -> AppendItem.of(TimelineKey.of("chat", "t" + i), Message.of("text", "hi")))
                  .toList());
      var _ = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
    }

    Path files = directory.resolve("partitions/" + partition);
    try (EngineResources resources =
            EngineResources.create(new RealFileSystem(), 32L << 20, 4L << 20, 1);
        Engine engine = Engine.open(files, EngineOptions.DEFAULTS, resources);
        ReadView view = engine.view();
        RecordCursor receipts = view.records(RecordTables.RECEIPT, null, null);
        RecordCursor records = view.records(RecordTables.DEDUP, null, null)) {
      assertThat(receipts.next()).as("a receipt").isTrue();
      assertThat(records.next()).as("a record of one key").isFalse();
    }
  }
}
