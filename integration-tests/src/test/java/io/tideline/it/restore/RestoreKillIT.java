package io.tideline.it.restore;

import static io.tideline.it.restore.Places.PATIENCE;
import static io.tideline.it.restore.Places.connect;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.RestoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.Seed;
import io.tideline.it.harness.ServerProcess;
import io.tideline.it.restore.Content.Fact;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.node.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The process of a node ends in the middle of a restore. */
@Tag("long")
final class RestoreKillIT {

  @RegisterExtension final Nodes nodes = new Nodes();

  @Test
  void nothingIsLeftAndTheNextRestoreWorks() throws Exception {
    String target = nodes.directory().resolve("backups").toString();
    List<Fact> content;
    try (TestNode source = TestNode.start(nodes.directory().resolve("source"));
        TidelineClient client = connect(source)) {
      var _ = client.stores().create(Chats.store("chat", "m").build());
      var _ = client.stores().create(Chats.store("inbox").build());
      new Chats(client, "chat", List.of("a", "t"), Seed.random("RestoreKillIT")).change(40);
      content = Content.of(client, "chat");
      var _ = client.backups().create(target);
    }
    Path armed = Files.createDirectory(nodes.directory().resolve("failpoints"));
    ServerProcess node = nodes.start(NodeConfig.shortLived().withFailpoints(armed));

    for (Failpoint point : List.of(Failpoint.RESTORE_FILES_MADE, Failpoint.RESTORE_SEEDED)) {
      Path trigger = Files.createFile(armed.resolve(point.name()));
      try (TidelineClient client = connect(node.endpoint())) {
        assertThatThrownBy(() -> client.restores().restore(RestoreSpec.from(target)))
            .isInstanceOf(TidelineException.class);
      }
      assertThat(node.process().awaitExit(PATIENCE)).isEqualTo(Failpoint.EXIT_CODE);
      Files.delete(trigger);
      node.restart();
      try (TidelineClient client = connect(node.endpoint())) {
        assertThat(client.stores().listWithDropped()).isEmpty();
      }
      Places.awaitNoPartitions(node.dataDirectory());
    }

    try (TidelineClient client = connect(node.endpoint())) {
      assertThat(client.restores().restore(RestoreSpec.from(target)).stores()).hasSize(2);
      node.kill9();
    }
    node.restart();
    try (TidelineClient client = connect(node.endpoint())) {
      var _ = client.stores().awaitIndexes("chat", PATIENCE);
      assertThat(Content.of(client, "chat")).isEqualTo(content);
    }
  }
}
