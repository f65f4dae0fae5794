package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.ErrorCode;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.ScanSpec;
import io.tideline.client.StorageType;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.Cli;
import io.tideline.it.harness.ClientFailures;
import io.tideline.it.harness.Indexes;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.ServerProcess;
import io.tideline.server.failpoint.Failpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A node ends, as in a power cut, while it moves its only copy, with its index, from one disk to
 * another.
 */
@Tag("long")
class DiskMoveIT {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final TimelineKey TIMELINE = TimelineKey.of("library", "general");

  @RegisterExtension final Nodes nodes = new Nodes();

  private Path armed;
  private Path data;
  private Path hdd;

  @Test
  void afterwardsItIsOnOneOfThemWhole() throws Exception {
    armed = Files.createDirectories(nodes.directory().resolve("failpoints"));
    data = nodes.directory().resolve("data");
    hdd = nodes.directory().resolve("hdd");
    ServerProcess node =
        nodes.start(
            NodeConfig.shortLived().withFailpoints(armed).with("node.disks", "hdd=" + hdd), data);
    try (TidelineClient client = client(node)) {
      client
          .stores()
          .create(
              StoreSpec.builder(TIMELINE.store())
                  .identifierField("name", IdentifierType.STRING)
                  .messageIndex(Indexes.OF_TEXT)
                  .build());
      Indexes.awaitReady(client, TIMELINE.store());
      append(client, 1);
    }
    dieAt(Failpoint.DISK_MOVE_COPIED, node, StorageType.HDD, 2);
    dieAt(Failpoint.DISK_MOVE_ON_BOTH, node, StorageType.SSD, 3);

    Cli.Result altered =
        nodes
            .cli()
            .run(
                "store",
                "alter",
                "library",
                "--storage-type",
                "hdd",
                "--endpoint",
                node.endpoint());
    assertThat(altered.exitCode()).as(altered.output()).isZero();
    await().atMost(PATIENCE).until(() -> partitions(hdd).equals(List.of("1")));
    assertIndexCameAlong(node);
  }

  /** Has the node end there, and finish afterwards. */
  private void dieAt(Failpoint point, ServerProcess node, StorageType type, int entry)
      throws Exception {
    Path arming = Files.createFile(armed.resolve(point.name()));
    try (TidelineClient client = client(node)) {
      append(client, entry);
      client.stores().alter(TIMELINE.store(), StoreAlteration.builder().storageType(type).build());
      await().atMost(PATIENCE).until(() -> !node.isAlive());
    }
    assertThat(node.process().awaitExit(PATIENCE)).isEqualTo(Failpoint.EXIT_CODE);
    Files.delete(arming);
    node.restart();
    try (TidelineClient client = client(node)) {
      Path there = type == StorageType.HDD ? hdd : data.resolve("partitions");
      Path other = type == StorageType.HDD ? data.resolve("partitions") : hdd;
      await()
          .atMost(PATIENCE)
          .until(() -> partitions(there).equals(List.of("1")) && partitions(other).isEmpty());
      await()
          .atMost(PATIENCE)
          .ignoreExceptionsMatching(ClientFailures.failoverOr(ErrorCode.REPLICA_FAILED))
          .until(() -> ids(client).size() == entry);
    }
    assertIndexCameAlong(node);
  }

  private static void assertIndexCameAlong(ServerProcess node) {
    try (TidelineClient client = client(node)) {
      Indexes.awaitReady(client, TIMELINE.store());
      Indexes.assertAgreesWithRows(client, List.of(TIMELINE));
    }
    Indexes.assertNoneWasBuilt(List.of(node));
  }

  private static TidelineClient client(ServerProcess node) {
    return TidelineClient.builder().addresses(node.endpoint()).deadline(PATIENCE).build();
  }

  private static void append(TidelineClient client, int id) {
    assertThat(client.append(TIMELINE, Message.of("text", "entry " + id)).sequenceId())
        .isEqualTo(id);
  }

  private static List<Long> ids(TidelineClient client) {
    List<Long> ids = new ArrayList<>();
    client.scan(ScanSpec.of(TIMELINE)).forEach(entry -> ids.add(entry.sequenceId()));
    return ids;
  }

  /** Also what is not whole. */
  private static List<String> partitions(Path disk) throws IOException {
    try (Stream<Path> all = Files.list(disk)) {
      return all.map(path -> path.getFileName().toString())
          .filter(name -> name.matches("[1-9].*"))
          .toList();
    }
  }
}
