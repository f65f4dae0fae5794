package io.tideline.server.round;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class ProposalRoundsTest {
  private final AtomicLong now = new AtomicLong();
  private final List<ProposalRounds.Round> released = new CopyOnWriteArrayList<>();
  private double load = 1;
  private final ProcessorLoad machine = new ProcessorLoad(() -> load, Runnable::run, now::get);

  @AutoClose("shutdownNow")
  private final ScheduledExecutorService timer = new ScheduledThreadPoolExecutor(1);

  private final ProposalRounds rounds =
      new ProposalRounds(machine::isBusy, timer, Runnable::run, now::get);

  @Test
  void nothingWaitsOnceProcessorsAreFree() {
    assertThat(join()).isNotNull().isNotSameAs(ProposalRounds.NONE);
    load = 0.5;
    now.addAndGet(ProcessorLoad.SAMPLE_MILLIS);
    assertThat(Arrays.asList(join(), join())).containsOnly(ProposalRounds.NONE);
  }

  @Test
  void entriesLeaveTogetherWhenThreeQuartersOfARoundAreBack() {
    ProposalRounds.Round first = join();
    assertThat(Arrays.asList(join(), join(), join(), join())).containsOnlyNulls();
    first.leave();
    awaitReleased(4);

    assertThat(join()).isNull();
    released.get(0).leave();
    released.get(1).leave();
    assertThat(released).hasSize(4);
    released.get(2).leave();
    awaitReleased(5);
  }

  @Test
  void aStalledEntryDelaysOthersOnceAndThenNoLongerCounts() {
    ProposalRounds.Round stalled = join();
    assertThat(join()).isNull();
    now.addAndGet(ProposalRounds.WAIT_MILLIS_MAX);
    awaitReleased(1);

    assertThat(join()).isNull();
    stalled.leave();
    assertThat(released).hasSize(1);
    released.getFirst().leave();
    awaitReleased(2);
  }

  private ProposalRounds.Round join() {
    return rounds.join(released::add);
  }

  private void awaitReleased(int count) {
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> released.size() == count);
  }
}
