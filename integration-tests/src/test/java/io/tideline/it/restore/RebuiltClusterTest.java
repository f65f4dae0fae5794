package io.tideline.it.restore;

import static io.tideline.it.restore.Places.PATIENCE;
import static io.tideline.tools.cli.ExitCode.FAILED;
import static io.tideline.tools.cli.ExitCode.OK;
import static io.tideline.tools.cli.ExitCode.USAGE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.Grant;
import io.tideline.client.access.Role;
import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.Seed;
import io.tideline.it.restore.Content.Fact;
import io.tideline.server.backup.storage.S3Server;
import io.tideline.server.node.TestCluster;
import io.tideline.server.tls.TestCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes lose all disks, and start again with unchanged settings and their bucket. */
@Tag("slow")
final class RebuiltClusterTest {

  private static final String BUCKET = "s3://" + S3Server.BUCKET;

  @TempDir private Path directory;
  private Path admin;

  @Test
  void theBackupsStayUntouchedAndBringBackEveryStoreAndAccount() throws Exception {
    try (S3Server s3 = new S3Server(directory.resolve("s3"));
        TestCluster cluster = start(s3)) {
      List<Fact> chat;
      List<Fact> notes;
      try (TidelineClient client = connect(cluster)) {
        Places.awaitArchived(cluster);
        var _ = fill(client, "chat");
        var _ = client.backups().create();
        var _ = client.append(TimelineKey.of("chat", "a"), Message.of("text", "only in the log"));
        chat = Content.of(client, "chat");
        notes = fill(client, "notes");
        var _ =
            client
                .access()
                .createAccount("app", AccountKind.SERVICE, List.of(Grant.on("chat", Role.READER)));
        Places.awaitArchived(cluster);
      }
      cluster.stop(0, 1, 2);
      Map<Path, FileTime> objects = objects();
      MoreFiles.deleteRecursively(directory.resolve("nodes"), RecursiveDeleteOption.ALLOW_INSECURE);

      cluster.start(0, 1, 2);
      cluster.awaitNewestVersion();
      cluster.awaitSettled();
      try (TidelineClient client = connect(cluster)) {
        await()
            .atMost(PATIENCE)
            .pollInterval(Duration.ofMillis(500))
            .untilAsserted(
                () ->
                    assertThat(
                            InProcessCli.run(
                                    List.of(
                                        "cluster",
                                        "health",
                                        "--certs",
                                        admin.toString(),
                                        "-e",
                                        cluster.grpcAddress(1)))
                                .text())
                        .contains("DEGRADED", "`tideline restore` brings them back"));
        var _ = client.stores().create(Chats.store("chat").build());
        assertThat(run(cluster, FAILED, "backup create")).contains("with the same id");
        assertThat(run(cluster, FAILED, "restore")).contains("--beside", "--replace");
        assertThat(run(cluster, USAGE, "restore --replace")).contains("would purge chat with");

        assertThat(run(cluster, OK, "restore --replace --yes")).contains("Restored 2 stores");
        assertThat(run(cluster, FAILED, "restore --replace --yes")).contains("not restored");

        assertThat(Content.of(client, "chat")).isEqualTo(chat);
        assertThat(Content.of(client, "notes")).isEqualTo(notes);
        assertThat(run(cluster, OK, "account list")).contains("app");
        assertThat(client.backups().create(BUCKET + "/second").stores()).isEqualTo(2);
      }
      assertThat(objects()).isNotEmpty().isEqualTo(objects);
      String access = " --set " + String.join(" --set ", s3.nodeSettings());
      assertThat(InProcessCli.run(OK, "backup verify --from " + BUCKET + "/first" + access))
          .contains("all intact");
    }
  }

  private TestCluster start(S3Server s3) throws Exception {
    List<String> settings = new ArrayList<>(s3.nodeSettings());
    settings.addAll(
        List.of(
            "backup.target=" + BUCKET + "/first",
            "backup.archive=true",
            "backup.archive_interval_ms=1s"));
    TestCertificates certificates = new TestCertificates(directory.resolve("certs"));
    admin = certificates.account("admin");
    return TestCluster.startSecure(
        directory.resolve("nodes"), 3, certificates, settings.toArray(String[]::new));
  }

  private TidelineClient connect(TestCluster cluster) {
    return TidelineClient.builder()
        .addresses(cluster.grpcAddress(0), cluster.grpcAddress(1), cluster.grpcAddress(2))
        .tls(TlsOptions.folder(admin))
        .deadline(PATIENCE)
        .build();
  }

  private static List<Fact> fill(TidelineClient client, String store) {
    var _ = client.stores().create(Chats.store(store).build());
    new Chats(client, store, List.of("a", "t"), Seed.random(store)).change(10);
    return Content.of(client, store);
  }

  /** When each object of the first target was written. */
  private Map<Path, FileTime> objects() throws IOException {
    Map<Path, FileTime> objects = new TreeMap<>();
    for (Path file : Places.files(directory.resolve("s3/buckets/" + S3Server.BUCKET + "/first"))) {
      objects.put(file, Files.getLastModifiedTime(file));
    }
    return objects;
  }

  private String run(TestCluster cluster, int exitCode, String command) {
    return InProcessCli.run(
        exitCode, command + " --timeout 90s --certs " + admin + " -e " + cluster.grpcAddress(0));
  }
}
