package io.tideline.server.courier;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Ana's and Zoe's inboxes lie in different partitions. */
final class UrgencyTest {
  private Chat chat;

  @BeforeEach
  void join() throws IOException {
    chat = new Chat();
    chat.join("pair", "ana", "zoe");
    chat.settle();
    assertThat(chat.cluster.mightWait).as("of members").containsOnly(false);
    chat.cluster.mightWait.clear();
  }

  @AfterEach
  void close() throws IOException {
    chat.close();
  }

  @Test
  void anOwnCopyLeavesAtOnceOnAQuietLaneAndOtherwiseRidesAlong() throws IOException {
    sendAs("ana");
    assertThat(chat.inbox("ana")).hasSize(1);

    sendAs("ana");
    assertThat(chat.inbox("zoe")).hasSize(2);
    assertThat(chat.inbox("ana")).hasSize(1);

    sendAs("zoe");
    assertThat(chat.inbox("ana")).hasSize(3);
    assertThat(chat.inbox("zoe")).hasSize(2);

    chat.cluster.scheduler.advance(Lane.RIDE_MILLIS);
    chat.run();
    assertThat(chat.inbox("zoe")).hasSize(3);
    assertThat(chat.cluster.mightWait).hasSize(5).containsOnly(true);
  }

  @Test
  void theNoticeOfAReadStartsNoWriteOnABusyLane() throws IOException {
    sendAs("ana");
    chat.cluster.mightWait.clear();

    chat.markRead("pair", "zoe", 1);
    chat.run();
    assertThat(chat.cluster.mightWait).isEmpty();

    chat.cluster.scheduler.advance(Lane.RIDE_MILLIS);
    chat.run();
    assertThat(chat.cluster.mightWait).containsExactly(true);
  }

  @Test
  void aWithdrawalAndItsAppendNeverWait() throws IOException {
    sendAs("ana");
    chat.cluster.mightWait.clear();

    chat.recall("pair", 1);
    chat.run();

    assertThat(chat.inbox("ana")).containsExactly("REFERENCE 1", "CHANGES 2");
    assertThat(chat.cluster.mightWait).containsOnly(false);
  }

  @Test
  void aBacklogNeverWaits() throws IOException {
    for (int i = 0; i < 100; i++) {
      chat.sendAs("pair", "ana");
    }
    chat.run();

    assertThat(chat.inbox("ana")).hasSize(100);
    assertThat(chat.cluster.mightWait).containsOnly(false);
  }

  @Test
  void aWaiterReleasesWhatALeaderHoldsAndWhatWouldRideAlong() throws IOException {
    sendAs("ana");
    chat.hung.add(chat.partitionOf(FakeCluster.INBOXES, "zoe"));
    sendAs("ana");
    assertThat(chat.cluster.releases).isZero();

    CompletableFuture<Boolean> done = chat.await("pair", false);
    chat.run();
    assertThat(chat.cluster.releases).isEqualTo(1);
    assertThat(chat.inbox("ana")).hasSize(2);

    chat.hung.clear();
    chat.run();
    assertThat(done).isCompletedWithValue(true);
  }

  private void sendAs(String sender) {
    chat.sendAs("pair", sender);
    chat.run();
  }
}
