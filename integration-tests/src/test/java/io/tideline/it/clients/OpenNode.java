package io.tideline.it.clients;

import static io.tideline.client.IdentifierType.INT64;
import static io.tideline.client.IdentifierType.STRING;

import io.grpc.Channel;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.search.IndexSchema;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.stream.Stream;

/** The node without TLS, with the stores that the table uses. */
final class OpenNode implements AutoCloseable {

  private final TestNode node;
  private final JavaDriver java;

  OpenNode(Path directory) throws Exception {
    node = TestNode.start(directory);
    TidelineClient client = TidelineClient.connect(node.server().info().address().grpcAddress());
    client = client.withDeadline(Driver.PATIENCE);
    java = new JavaDriver(client);
    Stream.of(
            named("chat").splitPoint(Identifier.of("m")),
            named("inbox").splitPoint(Identifier.of("m")),
            named("manual").sequenceMode(SequenceMode.MANUAL),
            named("monotonic").sequenceMode(SequenceMode.MONOTONIC),
            named("indexed").messageIndex(IndexSchema.builder().text("text").build()),
            named("memberships").identifierField("conversation", STRING),
            named("sessions").identifierField("number", INT64),
            named("devices").identifierField("key", IdentifierType.BYTES))
        .map(StoreSpec.Builder::build)
        .forEach(client.stores()::create);
    var _ = client.stores().awaitIndexes("indexed", Driver.PATIENCE);
  }

  private static StoreSpec.Builder named(String store) {
    return StoreSpec.builder(store).identifierField("name", STRING);
  }

  Channel channel() {
    return node.channel();
  }

  /** Calls the node directly, so it meets no faults. */
  Driver java() {
    return java;
  }

  @Override
  public void close() {
    java.close();
    node.close();
  }
}
