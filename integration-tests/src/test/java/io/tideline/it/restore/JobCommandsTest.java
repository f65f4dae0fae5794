package io.tideline.it.restore;

import static io.tideline.it.restore.Places.PATIENCE;
import static io.tideline.it.restore.Places.connect;
import static io.tideline.tools.cli.ExitCode.FAILED;
import static io.tideline.tools.cli.ExitCode.OK;
import static io.tideline.tools.cli.ExitCode.UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Job;
import io.tideline.client.Message;
import io.tideline.client.RestoreProgress;
import io.tideline.client.RestoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.Seed;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestCluster;
import io.tideline.tools.cli.Json;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Jobs run on n1, whose disk the tests can hold up, and are followed and cancelled through n2. */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class JobCommandsTest {

  /** In the name of the folder where a restore prepares a partition. */
  private static final String SEEDS = "/seed-";

  private static final HeldFiles FILES = new HeldFiles();

  @TempDir private static Path directory;
  private static TestCluster cluster;
  private static TidelineClient client;
  private static Path target;

  @BeforeAll
  static void start() throws Exception {
    cluster =
        TestCluster.start(
            directory,
            3,
            i ->
                new TestCluster.Machine(
                    InstantSource.system(),
                    MonotonicClock.SYSTEM,
                    i == 0 ? FILES.disk() : new RealFileSystem()));
    client = connect(cluster);
    target = directory.resolve("backups");
    var _ = client.stores().create(Chats.store("chat").build());
    var _ = client.stores().create(Chats.store("notes").build());
    new Chats(client, "chat", List.of("a", "t"), Seed.random("JobCommandsTest")).change(20);
    var _ = client.backups().create(target.toString());
  }

  @AfterEach
  void release() {
    FILES.release();
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aRestoreOutlivesItsCallOnlyIfItIsAskedTo() {
    FILES.hold(SEEDS);
    String id = restoreAndLeave("kept");
    assertThatThrownBy(() -> client.restores().restore(spec("left"), JobCommandsTest::leave))
        .isInstanceOf(CancellationException.class);

    assertThat(awaitRunning(Job.Kind.RESTORE, 1).getFirst().id()).isEqualTo(id);
    assertThat(job(OK, "list"))
        .containsPattern("CANCELLED .* as left")
        .containsPattern("RUNNING .* as kept");
    FILES.release();

    assertThat(job(OK, "show --wait " + id)).contains("SUCCEEDED", "restored as of");
    assertThat(Content.of(client, "kept")).isEqualTo(Content.of(client, "chat"));
    assertThat(run(0, OK, "store list")).doesNotContain("left");
    assertThat(job(FAILED, "cancel " + id)).contains("cannot be cancelled: it has ended");
  }

  @Test
  void aCancelledRestoreFailsItsCommandAndFreesItsName() throws Exception {
    String command = "restore --store chat --as again --from " + target;
    FILES.hold(SEEDS);
    Future<String> restore = begin(FAILED, command);
    String id = awaitRunning(Job.Kind.RESTORE, 1).getFirst().id();
    await().atMost(PATIENCE).until(() -> client.jobs().get(id).progress().equals("copying"));

    assertThat(job(OK, "cancel " + id)).contains(id);

    assertThat(restore.get())
        .contains("tideline job show " + id, "nothing was restored: job " + id + " was cancelled");
    assertThat(job(FAILED, "show --wait " + id)).contains("CANCELLED");
    assertThat(job(OK, "cancel " + id)).contains("Cancelled");
    FILES.release();
    String next = Json.parseObject(run(0, OK, command + " -o json")).path("job_id").asText();
    assertThat(Json.parseObject(job(OK, "show -o json " + next)).path("state").asText())
        .isEqualTo("SUCCEEDED");
  }

  @Test
  void aFailedRestoreNamesItsTimelineOnlyToItsCaller() {
    assertThat(run(0, FAILED, "restore --store chat --timeline zoe --from " + target))
        .contains("zoe");

    assertThat(job(OK, "list -o json")).contains("TIMELINE_NOT_FOUND").doesNotContain("zoe");
  }

  @Test
  void backupsTakeTurnsAndACancelledOneMakesRoom() throws Exception {
    String command = "backup create --to " + target;
    Path prune =
        Files.createFile(Files.createDirectories(target.resolve("leases")).resolve("prune-test"));
    Future<String> first = begin(FAILED, command);
    String id = awaitRunning(Job.Kind.BACKUP, 1).getFirst().id();
    List<Future<String>> waiting = List.of(begin(OK, command), begin(OK, command));
    var _ = awaitRunning(Job.Kind.BACKUP, 3);
    assertThat(run(0, FAILED, command)).contains("2 more are waiting");
    await().atMost(PATIENCE).until(() -> job(OK, "list").contains("waiting for " + id));

    assertThat(job(OK, "cancel " + id)).contains(id);

    assertThat(first.get()).contains("no backup was made: job " + id + " was cancelled");
    Files.delete(prune);
    for (Future<String> backup : waiting) {
      assertThat(backup.get()).contains("is in " + target);
    }
    assertThat(job(OK, "list --kind backup --limit 1"))
        .containsOnlyOnce("made backup")
        .contains("There are more");
  }

  @Test
  void aCancelledCompactionIsNotStartedAgainByItsCommand() throws Exception {
    TimelineKey timeline = TimelineKey.of("notes", "a");
    FILES.hold(".sst");
    long written = client.append(timeline, Message.of("text", "oops")).sequenceId();
    var _ = client.recall(timeline, written, true);
    Future<String> compact = begin(FAILED, "store compact notes");
    await()
        .atMost(PATIENCE)
        .until(() -> client.jobs().list(Job.Kind.COMPACTION, 9).jobs().size() == 3);
    String id = awaitRunning(Job.Kind.COMPACTION, 1).getFirst().id();

    assertThat(job(OK, "cancel " + id)).contains(id);

    assertThat(compact.get()).contains("2 of 3 nodes", "job " + id + " was cancelled");
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void aRestartEndsARestoreButNotAnErasure() throws Exception {
    FILES.hold(SEEDS);
    String restore = restoreAndLeave("lost");

    cluster.stop(0);

    assertThat(job(UNAVAILABLE, "show " + restore)).contains("n1 does not answer");
    assertThat(run(1, FAILED, "erase notes yara --yes")).contains("n1 is away");
    assertThat(job(FAILED, "list"))
        .contains("The jobs of n1 are missing")
        .containsOnlyOnce("erasure-")
        .doesNotContain("yara");
    String erasure = awaitRunning(Job.Kind.ERASURE, 1).getFirst().id();
    assertThat(job(FAILED, "cancel " + erasure)).contains("an erasure cannot be undone");

    FILES.release();
    cluster.start(0);

    assertThat(job(OK, "show --wait " + erasure)).contains("SUCCEEDED", "store notes");
    await().atMost(PATIENCE).untilAsserted(() -> assertThat(job(OK, "list")).contains(erasure));
    assertThat(job(FAILED, "show --wait " + restore)).contains("n1 has restarted", "store list");
    assertThat(job(FAILED, "cancel " + restore)).contains("n1 has restarted");
    assertThat(run(1, OK, "store list")).doesNotContain("lost");
  }

  private static RestoreSpec spec(String name) {
    return RestoreSpec.from(target.toString()).withStore("chat").withNewName(name);
  }

  private static String restoreAndLeave(String name) {
    List<String> ids = new ArrayList<>();
    assertThatThrownBy(
            () -> client.restores().restoreAsJob(spec(name), ids::add, JobCommandsTest::leave))
        .isInstanceOf(CancellationException.class);
    return ids.getFirst();
  }

  private static void leave(RestoreProgress first) {
    throw new CancellationException("the caller leaves at " + first.stage());
  }

  private static List<Job> awaitRunning(Job.Kind kind, int count) {
    return await()
        .atMost(PATIENCE)
        .until(
            () ->
                client.jobs().list(kind, 100).jobs().stream()
                    .filter(job -> !job.hasEnded())
                    .toList(),
            running -> running.size() == count);
  }

  private static Future<String> begin(int exitCode, String command) {
    FutureTask<String> task = new FutureTask<>(() -> run(0, exitCode, command));
    Thread.ofPlatform().daemon().start(task);
    return task;
  }

  private static String job(int exitCode, String command) {
    return run(1, exitCode, "job " + command);
  }

  private static String run(int node, int exitCode, String command) {
    return InProcessCli.run(exitCode, command + " --timeout 90s -e " + cluster.grpcAddress(node));
  }
}
