package io.tideline.lab.torture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.ToolContext;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each check of an operator's work fails on a real node if the work was not done. */
@NullMarked
@Tag("long")
final class OperationChecksTest {

  private static TortureCluster cluster;
  private static TidelineClient client;
  private static Commands commands;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    Network network = Network.readyFor(List.of(), 1, _ -> {});
    List<String> settings = List.of(HealthWatch.SETTING);
    cluster =
        new TortureCluster(
            directory, Layout.of(1), network, List.of(), settings, Pace.STEADY, System::nanoTime);
    cluster.startAll();
    client = cluster.processes().connect(Operations.DEADLINE);
    commands = new Commands(cluster, directory, _ -> {}, ToolContext.ofProcess());
    new MessengerWorld(client, new Tally(_ -> {})).close();
  }

  @AfterAll
  static void stop() throws Exception {
    client.close();
    cluster.close();
  }

  @Test
  void aUserWhoIsNotErasedIsFoundInEachPlace() throws Exception {
    Operation erase = new EraseOperation(0, new Random(1));
    erase.prepare(client);

    await()
        .untilAsserted(
            () ->
                assertThat(findings(erase).stream().map(finding -> finding.split(" ")[0]))
                    .contains(
                        "inboxes",
                        "memberships",
                        "members",
                        "cursors",
                        "reactions",
                        "texts",
                        "the"));

    erase.carryOut(commands);
    assertThat(findings(erase)).isEmpty();
  }

  @Test
  void aConversationThatIsNotRestoredIsFoundOnTheNodeAndOnTheDevice() throws Exception {
    Operation restore = new RestoreOperation(0, new Random(1), commands);
    restore.prepare(client);

    assertThat(findings(restore)).hasSize(3).allMatch(finding -> finding.contains("spoilt"));
  }

  @Test
  void aCopyThatLacksAMessageIsFound() throws Exception {
    Operation copy = new CopyOperation(1, new Random(1));
    copy.prepare(client);
    copy.carryOut(commands);
    assertThat(findings(copy)).isEmpty();

    var _ = client.tryDelete(client.messenger("copy1").conversation("talk-0"), 1, false);

    assertThat(findings(copy)).anyMatch(finding -> finding.startsWith("entries of talk-0"));
  }

  @Test
  void aConsumerThatIsNotMovedIsFoundToMissMessages() throws Exception {
    AtomicLong nanos = new AtomicLong();
    long step = Operations.DEADLINE.toNanos();
    Operation move = new MoveConsumerOperation(0, new Random(1), () -> nanos.addAndGet(step));
    move.prepare(client);

    assertThat(findings(move)).singleElement().asString().contains("has missed");
  }

  @Test
  void aRestoreThatNobodyHasInterruptedOnPurposeIsAProblemWithoutACause() throws Exception {
    RestoreOperation restore = new RestoreOperation(1, new Random(1), commands);
    restore.prepare(client);
    Tally tally = new Tally(_ -> {});
    try (var _ = new HealthWatch(cluster, tally, System::nanoTime)) {
      restore.interrupt(client);

      await().atMost(Duration.ofMinutes(2)).until(() -> tally.findings() > 0);
    }
    restore.carryOut(commands);

    assertThat(tally.examples())
        .singleElement()
        .asString()
        .contains("without a cause", restore.conversation());
  }

  private static List<String> findings(Operation operation) throws InterruptedException {
    List<String> findings = new ArrayList<>();
    operation.settle(client, findings::add);
    operation.check(client, findings::add);
    return findings;
  }
}
