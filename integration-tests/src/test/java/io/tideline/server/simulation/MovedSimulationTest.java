package io.tideline.server.simulation;

import static io.tideline.server.simulation.SimulatedNode.PREFIX;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.Messenger;
import io.tideline.client.TidelineClient;
import io.tideline.client.TlsOptions;
import io.tideline.it.harness.InProcessCli;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Moves what a {@link Simulation} has made to another node, with the command line. */
@Tag("slow")
final class MovedSimulationTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private final AtomicLong millis = new AtomicLong(SimulatedNode.START_MILLIS);
  private final InstantSource clock = () -> Instant.ofEpochMilli(millis.get());

  @TempDir private Path directory;
  private TestNode target;
  private int moveCount;

  @BeforeEach
  void start() throws Exception {
    target = TestNode.start(TestNode.config(directory.resolve("target")), clock);
  }

  @AfterEach
  void stop() {
    target.close();
  }

  @Test
  void everyViewOfEveryUserIsEqualAfterACopyALoadAndARestore() throws Exception {
    Simulation.run(Long.getLong("seed", 1), directory, this::moveAndCompare, Check.OF_LEASES);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(longs = {2, 3, 4, 5, 6, 7})
  void itIsWithMoreSeeds(long seed) throws Exception {
    Simulation.run(seed, directory, this::moveAndCompare);
  }

  private void moveAndCompare(Simulation run) {
    List<Runnable> undos = new ArrayList<>();
    for (ConversationModel conversation : run.conversations.values()) {
      String user = run.anyUser();
      if (run.oneIn(2)) {
        GuardedSteps.ban(run, conversation, user);
        undos.add(() -> GuardedSteps.unban(run, conversation, user));
      }
    }
    ClusterSteps.rest(run);
    millis.set(run.node.millis());
    String from = endpointOf(run.application);
    Path admin = run.node.adminFolder();

    try (TidelineClient source =
            TidelineClient.builder()
                .addresses(from)
                .tls(TlsOptions.folder(admin))
                .deadline(PATIENCE)
                .build();
        TidelineClient client =
            TidelineClient.builder().addresses(endpointOf(target)).deadline(PATIENCE).build()) {
      UserViews views = new UserViews(List.copyOf(run.conversations.keySet()), clock);
      List<String> before = views.of(source.messenger(PREFIX));
      String copied = "copied" + ++moveCount;
      String loaded = "loaded" + moveCount;

      onTarget(
          "messenger copy %s --as %s --from %s --from-certs %s"
              .formatted(PREFIX, copied, from, admin));
      for (String store : List.of("_conversations", "_memberships")) {
        Path file = directory.resolve(loaded + store + ".jsonl");
        InProcessCli.run(
            0,
            "store dump %s %s --timeout 2m -e %s --certs %s"
                .formatted(PREFIX + store, file, from, admin));
        onTarget("store load %s --as %s".formatted(file, loaded + store));
      }
      onTarget("messenger create " + loaded);
      assertSame(client.messenger(copied), views, before);
      assertSame(client.messenger(loaded), views, before);

      String backups = directory.resolve("backups" + moveCount).toString();
      client.backups().create(backups);
      for (String store : List.of("_conversations", "_inboxes", "_memberships")) {
        client.stores().drop(copied + store);
        client.stores().purge(copied + store);
      }
      onTarget("restore --messenger %s --from %s".formatted(copied, backups));
      assertSame(client.messenger(copied), views, before);
    }
    undos.forEach(Runnable::run);
  }

  private static void assertSame(Messenger moved, UserViews views, List<String> before) {
    SimulatedNode.await(
        "delivery", () -> moved.backlog().stream().allMatch(partition -> partition.isDelivered()));
    assertThat(views.of(moved)).as(moved.store()).containsExactlyElementsOf(before);
  }

  private void onTarget(String command) {
    InProcessCli.run(0, command + " --timeout 2m --endpoint " + endpointOf(target));
  }

  private static String endpointOf(TestNode node) {
    return node.server().info().address().grpcAddress();
  }
}
