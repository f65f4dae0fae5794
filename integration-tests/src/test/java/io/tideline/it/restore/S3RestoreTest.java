package io.tideline.it.restore;

import static io.tideline.it.restore.Places.connect;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.RestoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.it.harness.Seed;
import io.tideline.it.restore.Content.Fact;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.repository.RepositoryKey;
import io.tideline.server.backup.storage.S3Server;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetSettings;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup and the archived log go encrypted through a real S3 server into another cluster. */
@Tag("long")
final class S3RestoreTest {

  private static final String TARGET = "s3://" + S3Server.BUCKET + "/chat";
  private static final String STORE = "confidential";

  @TempDir private Path directory;

  @Test
  void anEncryptedBackupAndItsLogAreRestored() throws Exception {
    Path key = directory.resolve("key");
    RepositoryKey.create(key);
    Path bucket = directory.resolve("s3");
    try (S3Server s3 = new S3Server(bucket)) {
      List<String> access = new ArrayList<>(s3.nodeSettings());
      access.add("backup.key_file=" + key);

      List<Fact> content;
      try (TestNode node =
              start(
                  "source",
                  access,
                  "backup.target=" + TARGET,
                  "backup.interval_ms=0",
                  "backup.archive=true",
                  "backup.archive_interval_ms=500");
          TidelineClient client = connect(node)) {
        var _ = client.stores().create(Chats.store(STORE, "m").build());
        Chats chats = new Chats(client, STORE, List.of("a", "t"), Seed.random("S3RestoreTest"));
        chats.change(20);
        var _ = client.backups().create();
        chats.change(20);
        content = Content.of(client, STORE);
        awaitArchived(access, Places.mark().toEpochMilli());
      }

      assertThat(Places.filesWith(directory.resolve("source"), STORE)).isNotEmpty();
      assertThat(Places.filesWith(bucket, "TLBK")).isNotEmpty();
      assertThat(Places.filesWith(bucket, STORE)).isEmpty();
      try (TestNode node = start("other", access);
          TidelineClient client = connect(node)) {
        var _ = client.restores().restore(RestoreSpec.from(TARGET));
        assertThat(Content.of(client, STORE)).isEqualTo(content);
      }
    }
  }

  private static void awaitArchived(List<String> access, long timeMillis) throws Exception {
    TargetSettings settings = NodeConfig.load(null, Map.of(), access).targetSettings();
    try (Repository repository = Repository.open(TARGET, settings)) {
      await()
          .atMost(Places.PATIENCE)
          .pollInterval(Duration.ofMillis(500))
          // S3Proxy on a folder may fail a read of an object that is being replaced.
          .ignoreException(TargetException.class)
          .until(
              () ->
                  repository
                      .log()
                      .progress()
                      .filter(progress -> progress.getCompleteThroughMs() >= timeMillis)
                      .isPresent());
    }
  }

  private TestNode start(String name, List<String> access, String... settings) throws Exception {
    NodeConfig config =
        TestNode.config(directory.resolve(name)).with(access.toArray(String[]::new)).with(settings);
    return TestNode.start(config, InstantSource.system());
  }
}
