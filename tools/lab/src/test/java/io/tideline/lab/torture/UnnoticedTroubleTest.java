package io.tideline.lab.torture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Trouble that leaves a history clean is planted in a real cluster, and must be found. */
@Tag("long")
@EnabledOnOs(OS.LINUX)
class UnnoticedTroubleTest {

  private static final int NODES = 3;
  private static final List<Fault> KILL = List.of(Fault.KILL);
  private static final Consumer<String> NO_DIARY = _ -> {};

  private static TortureCluster cluster;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    Network network = Network.readyFor(KILL, NODES, NO_DIARY);
    cluster =
        new TortureCluster(
            directory, Layout.of(NODES), network, KILL, List.of(), Pace.STEADY, System::nanoTime);
    cluster.startAll();
  }

  @AfterAll
  static void stop() throws Exception {
    cluster.close();
  }

  @Test
  void aKillDoesNotHideThatItsNodeHadEnded() throws Exception {
    Consumer<String> endsTheVictim =
        line -> {
          if (line.startsWith("kill node-")) {
            int node = line.charAt("kill node-".length()) - '1';
            ProcessHandle victim = ProcessHandle.of(cluster.processes().pid(node)).orElseThrow();
            victim.destroyForcibly();
            await().until(() -> cluster.dead().contains(node));
          }
        };
    Nemesis nemesis =
        new Nemesis(
            cluster,
            KILL,
            1,
            false,
            cluster.changes(TortureWorld.STORE, NO_DIARY),
            _ -> Identifier.of(0L),
            _ -> {},
            Nemesis.Observer.NONE,
            endsTheVictim);
    // One ends between two faults, and one when its fault has been chosen.
    cluster.kill(0);

    nemesis.step();

    assertThat(nemesis.unexpectedExits()).isEqualTo(2);
    assertThat(cluster.dead()).isEmpty();
  }

  @Test
  void anAppendThatIsRefusedForNoTroubleIsFound() {
    TortureWorld world = TortureWorld.draw(1);
    ChatCalls calls =
        new ChatCalls(
            cluster, world, new History(world.timelines(), world.keepEntries()), System::nanoTime);
    // Nobody has made the world's store.
    try (TidelineClient client = calls.client(cluster.endpoints(), Duration.ofSeconds(60))) {
      assertThatThrownBy(() -> calls.append(client, 0, new History.Value(0, 1), new Random(1)))
          .isInstanceOfSatisfying(
              TidelineException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.STORE_NOT_FOUND));
    }
  }

  @Test
  void aTailThatGivesNothingIsFound() {
    Tally tally = new Tally(NO_DIARY);
    AtomicLong nanos = new AtomicLong();
    try (TidelineClient client = cluster.processes().connect(Duration.ofSeconds(60));
        SteadyChat chat = new SteadyChat(client, tally, 1, nanos::get)) {
      Actors nobody = new Actors(tally);
      nobody.close();
      chat.start(nobody);
      chat.send();
      nanos.addAndGet(Duration.ofHours(1).toNanos());

      chat.checkExpiry();
    }

    assertThat(tally.examples()).anyMatch(finding -> finding.startsWith("no tail has come to"));
  }
}
