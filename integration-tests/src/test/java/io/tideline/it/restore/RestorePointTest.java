package io.tideline.it.restore;

import static io.tideline.it.restore.Places.PATIENCE;
import static io.tideline.tools.cli.ExitCode.DATA;
import static io.tideline.tools.cli.ExitCode.FAILED;
import static io.tideline.tools.cli.ExitCode.OK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.AccountKind;
import io.tideline.it.harness.InProcessCli;
import io.tideline.proto.internal.v1.PartitionLineage;
import io.tideline.server.backup.repository.Lease;
import io.tideline.server.backup.repository.ProgressListener;
import io.tideline.server.backup.repository.Prune;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.repository.TargetFailures;
import io.tideline.server.backup.storage.TargetSettings;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestNode;
import io.tideline.server.tls.TestCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a restore without a time chooses, and what {@code backup verify} says of listed times. */
@Tag("slow")
final class RestorePointTest {

  private static final TimelineKey FAMILY = TimelineKey.of("chat", "family");

  @TempDir private Path directory;

  /** Of the node that was started last. Accounts need a secured one. */
  private Path admin;

  @Test
  void theGapOfASideCopyHidesNoWriteOfAnotherStore() throws Exception {
    try (TestNode node = startArchiving();
        TidelineClient client = connect(node);
        Repository repository = open(target())) {
      createChat(client);
      String other = directory.resolve("other").toString();
      var _ = client.backups().create(other);
      // Holds up the backup that would close the gap.
      try (Lease _ = repository.lease(Lease.Purpose.PRUNE, MonotonicClock.SYSTEM)) {
        assertThat(run(node, OK, "restore --beside --from " + other))
            .contains("chat as chat_restored:");
        var _ = client.append(FAMILY, Message.of("text", "after the copy"));
        createAccount(client);
        awaitArchived();
        assertThat(repository.log().progress().orElseThrow().getGaps(0).getToMs()).isZero();
        node.server().stop();
      }
    }

    assertThat(verify(OK)).contains("all intact");
    try (TestNode node = start("new");
        TidelineClient client = connect(node)) {
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(client.admin().nodes().getFirst().warnings())
                      .anyMatch(
                          warning -> warning.contains("`tideline restore` brings them back")));
      assertThat(run(node, OK, "restore --store chat")).doesNotContain("Note");
      assertThat(run(node, FAILED, "restore --beside"))
          .contains("Restored 1 store", "accounts: app", "store chat_restored is LEFT OUT")
          .contains("it was restored from store chat at", "Repeat that restore");
      for (String store : List.of("chat", "chat_restored")) {
        assertThat(run(node, OK, "timeline scan " + store + " family")).contains("after the copy");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aStoreThatNoBackupHasSinceItsRestoreReturnsAsItWasBefore(boolean isReplaced)
      throws Exception {
    try (TestNode node = startArchiving();
        TidelineClient client = connect(node);
        Repository repository = open(target())) {
      createChat(client);
      var _ = client.append(FAMILY, Message.of("text", "in the backup"));
      String other = directory.resolve("other").toString();
      var _ = client.backups().create(other);
      var _ = client.backups().create();
      var _ = client.append(FAMILY, Message.of("text", "in the log"));
      awaitArchived();
      // Holds up the backup that would close the gap.
      try (Lease _ = repository.lease(Lease.Purpose.PRUNE, MonotonicClock.SYSTEM)) {
        if (!isReplaced) {
          new ChatStores(client).purgeAll();
        }
        run(node, OK, "restore --store chat --replace --yes --from " + other);
        long restored = Places.mark().toEpochMilli();
        await()
            .atMost(PATIENCE)
            .until(
                () ->
                    repository.log().progress().orElseThrow().getCursorsList().stream()
                        .anyMatch(cursor -> cursor.getCompleteThroughMs() > restored));
        node.server().stop();
      }
    }

    try (TestNode node = start("new")) {
      assertThat(run(node, OK, "restore"))
          .contains("Restored 1 store", "no backup has followed the restore of store chat");
      String scan = run(node, OK, "timeline scan chat family");
      assertThat(scan).contains("in the backup");
      assertThat(scan.contains("in the log")).isEqualTo(isReplaced);
    }
  }

  @Test
  void theEmptyBackupOfAClusterThat04RebuiltIsPassedOver() throws Exception {
    Instant time;
    // As with the defaults of 0.4, the backup is the newest time of the old cluster.
    try (TestNode node = start("old", "backup.archive=false");
        TidelineClient client = connect(node)) {
      createChat(client);
      createAccount(client);
      time = client.backups().create().time();
      assertThat(run(node, FAILED, "restore --replace --yes")).contains("Nothing was restored");
    }
    try (TestNode node = start("new");
        TidelineClient client = connect(node)) {
      Path empty = directory.resolve("empty");
      var _ = client.backups().create(empty.toString());
      assertThat(run(node, FAILED, "restore --from " + empty)).contains("has no store at");
      addAsOf04(empty);
      try (Repository repository = open(target())) {
        Prune.Choice newest = Prune.Choice.keeping(1, Long.MAX_VALUE);
        assertThat(
                Prune.run(repository, newest, false, MonotonicClock.SYSTEM, ProgressListener.NONE)
                    .deleted())
            .isEmpty();
      }

      assertThat(run(node, OK, "restore --dry-run --time " + time.toEpochMilli()))
          .contains("accounts: app");
      assertThat(run(node, OK, "restore"))
          .contains("Restored 1 store", "accounts: app", "also has backups of another cluster");

      var _ = client.stores().drop("chat");
      client.stores().purge("chat");
      createChat(client);
      var _ = client.backups().create(empty.toString());
      addAsOf04(empty);
      assertThat(run(node, FAILED, "restore --beside")).contains("--time", time.toString());
    }
  }

  @Test
  void verifyNamesATimeWhoseObjectsAreIntactButDoNotFit() throws Exception {
    long first;
    try (TestNode node = startArchiving();
        TidelineClient client = connect(node)) {
      createChat(client);
      awaitArchived();
      first = client.stores().describe("chat").partitions().getFirst().partitionId();
      var _ = client.admin().splitPartition(first, Identifier.of("m"));
      awaitArchived();
      var _ = client.backups().create();
      awaitArchived();
    }
    assertThat(verify(OK)).contains("all intact");

    try (Repository repository = open(target())) {
      PartitionLineage own = repository.log().lineage(first);
      repository.log().putLineage(own.toBuilder().setStoreId(own.getStoreId() + 1).build());
      assertThat(verify(DATA)).contains("cannot be restored", "lineage of partition " + first);
      repository.log().putLineage(own);
    }
    Files.delete(Places.files(target().resolve("log/" + first)).getFirst());
    assertThat(verify(DATA)).contains("cannot be restored", "lacks entry 1");
  }

  /** Adds another target's backup, as a node of 0.4 would have written it. */
  private void addAsOf04(Path other) throws IOException {
    for (Path file : Places.files(other)) {
      Path copy = target().resolve(other.relativize(file));
      if (!Files.exists(copy)) {
        Files.createDirectories(copy.getParent());
        Files.copy(file, copy);
      }
    }
    try (Repository repository = open(target());
        Lease lease = repository.lease(Lease.Purpose.BACKUP, MonotonicClock.SYSTEM)) {
      repository.putBackup(
          repository.backups().getLast().toBuilder().setClusterVersion("0.4").build(), lease);
    }
  }

  private TestNode startArchiving() throws Exception {
    TestNode node = start("old", "backup.archive=true", "backup.archive_interval_ms=200");
    awaitArchived();
    return node;
  }

  private TestNode start(String name, String... settings) throws Exception {
    TestCertificates certificates = new TestCertificates(directory.resolve(name + "-certs"));
    admin = certificates.account("admin");
    return TestNode.start(
        TestNode.config(directory.resolve(name))
            .with("tls.directory=" + certificates.node("node-1"))
            .with("backup.target=" + target(), "backup.interval_ms=0")
            .with(settings),
        InstantSource.system());
  }

  private void awaitArchived() {
    long now = Places.mark().toEpochMilli();
    await()
        .atMost(PATIENCE)
        .ignoreExceptionsMatching(TargetFailures::isNotWrittenYet)
        .until(
            () -> {
              try (Repository repository = open(target())) {
                return repository.log().progress().orElseThrow().getCompleteThroughMs() >= now;
              }
            });
  }

  private static void createChat(TidelineClient client) {
    var _ =
        client
            .stores()
            .create(
                StoreSpec.builder("chat").identifierField("name", IdentifierType.STRING).build());
    var _ = client.append(FAMILY, Message.of("text", "first"));
  }

  private static void createAccount(TidelineClient client) {
    var _ = client.access().createAccount("app", AccountKind.SERVICE, List.of());
  }

  private Path target() {
    return directory.resolve("backups");
  }

  private static Repository open(Path target) throws IOException {
    return Repository.open(target.toString(), TargetSettings.DEFAULTS);
  }

  private String verify(int exitCode) {
    return InProcessCli.run(exitCode, "backup verify --from " + target());
  }

  private TidelineClient connect(TestNode node) {
    return TidelineClient.builder()
        .addresses(node.server().info().address().grpcAddress())
        .tls(TlsOptions.folder(admin))
        .deadline(PATIENCE)
        .build();
  }

  private String run(TestNode node, int exitCode, String command) {
    String endpoint = node.server().info().address().grpcAddress();
    return InProcessCli.run(
        exitCode, command + " --timeout 90s --certs " + admin + " -e " + endpoint);
  }
}
