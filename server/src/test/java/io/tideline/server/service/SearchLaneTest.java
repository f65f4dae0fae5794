package io.tideline.server.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

final class SearchLaneTest {

  private static CallContext call(int port) {
    CallContext call = new CallContext(null, 1_000, new CallMemory(1 << 20));
    call.cameFrom(InetSocketAddress.createUnresolved("caller", port));
    return call.part(1_000).context();
  }

  @Test
  void connectionsTakeTurnsAndWhatIsRefusedNeverRuns() throws InterruptedException {
    List<String> done = new CopyOnWriteArrayList<>();
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch free = new CountDownLatch(1);
    CallContext running = call(1);
    CallContext other = call(2);
    try (SearchLane lane = new SearchLane("test-", 1, 4)) {
      lane.execute(
          running,
          () -> {
            begun.countDown();
            Uninterruptibles.awaitUninterruptibly(free);
          });
      begun.await();
      try {
        List.of("a1", "a2", "a3").forEach(name -> lane.execute(call(1), () -> done.add(name)));
        lane.execute(other, () -> done.add("b1"));
        assertThatThrownBy(() -> lane.execute(call(3), () -> done.add("c1")))
            .isInstanceOf(RejectedExecutionException.class);
        assertThat(lane.holds(other)).isTrue();
        assertThat(lane.holds(running)).isFalse();
      } finally {
        free.countDown();
      }
    }

    assertThat(done).containsExactly("a1", "b1", "a2", "a3");
  }
}
