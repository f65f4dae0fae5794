package io.tideline.server.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.server.raft.RaftHosts.Host;
import io.tideline.server.replica.RaftGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A follower stalls in an entry while more is committed than JRaft's queue for it has slots. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("long")
final class FullApplyQueueTest {

  private static final Duration SOON = Duration.ofSeconds(20);
  private static final int WRITES = 400;
  private static final String STALLS = "stalls";

  private interface Scenario {
    void play(RaftHosts cluster, RaftGroup follower, FakeState state) throws Exception;
  }

  @TempDir Path directory;

  @Test
  void itCanBeAskedToFlushWhileItIsAboutToDoSoItself() throws Exception {
    stalled(
        (_, follower, state) -> {
          state.flushAfter = STALLS;
          CompletableFuture<Void> flush = follower.snapshot();

          state.mayApply.complete(null);

          assertThat(flush).succeedsWithin(SOON);
          await().atMost(SOON).until(() -> state.applied.size() == WRITES + 2);
        });
  }

  @Test
  void itCanFailAndEnd() throws Exception {
    stalled(
        (_, follower, state) -> {
          state.mayApply.completeExceptionally(new IllegalStateException("planted"));

          await().atMost(SOON).until(() -> !state.failures.isEmpty());
          follower.close();
        });
  }

  @Test
  void itTellsOfANewLeaderAndCatchesUp() throws Exception {
    stalled(
        (cluster, follower, state) -> {
          Host former = cluster.leader(1, SOON);

          former.close();

          // A split asks this on the apply thread.
          await()
              .atMost(SOON)
              .until(() -> follower.leader().filter(id -> !id.equals(former.name())).isPresent());
          state.mayApply.complete(null);
          await().atMost(SOON).until(() -> state.applied.size() == WRITES + 2);
        });
  }

  private void stalled(Scenario scenario) throws Exception {
    try (RaftHosts cluster = new RaftHosts(directory, 3, 1, RaftHosts.DEFAULT_TIMEOUT)) {
      Host follower = cluster.followerThatHas(1, "before", SOON);
      FakeState state = follower.states.get(1L);
      state.mayApply = new CompletableFuture<>();
      try {
        cluster.write(1, STALLS, SOON);
        for (int i = 0; i < WRITES; i++) {
          cluster.write(1, "write " + i, SOON);
        }
        cluster.announceCommits(1);
        scenario.play(cluster, follower.groups.get(1L), state);
      } finally {
        state.mayApply.complete(null);
      }
    }
  }
}
