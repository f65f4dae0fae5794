package io.tideline.server.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.error.InvokeTimeoutException;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowRequest;
import com.alipay.sofa.jraft.util.Endpoint;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A link by itself: time is a variable, the network an object that does as it is told. */
final class PeerLinkTest {

  private static final long TICK_MILLIS = 50;
  private static final Object VOTE = TimeoutNowRequest.getDefaultInstance();

  private final FakeWire network = new FakeWire();
  private final Outcome outcome = new Outcome();
  private long now = 1_000_000;
  private int cameUp;
  private int ended;
  private final PeerLink link =
      new PeerLink(
          new Endpoint("node-2", 0),
          network,
          Runnable::run,
          () -> now,
          () -> cameUp++,
          () -> ended++);

  @Test
  void aLinkIsUpOnceAPingWasAnswered() {
    network.silent = true;
    link.tick();
    assertThat(link.isUp()).isFalse();
    assertThat(network.connections.getFirst().isActive()).isFalse();
    network.silent = false;
    now += PeerLink.BACKOFF_MILLIS_MAX;
    link.tick();
    assertThat(link.isUp()).isTrue();
    assertThat(cameUp).isEqualTo(1);
  }

  @Test
  void aLinkThatIsDownRefusesAtOnceAndSendsNothing() {
    network.refuses = true;
    link.tick();
    assertThatThrownBy(() -> link.send(VOTE, outcome, 100))
        .isInstanceOf(com.alipay.sofa.jraft.error.RemotingException.class)
        .hasMessageContaining("node-2")
        .hasMessageContaining("not connected");
    assertThat(network.sent).isEmpty();
    assertThat(network.attempts).isEqualTo(1);
  }

  @Test
  void aProcessHasEndedWhenItsPortRefusesAfterTheLinkWasUpAndThatIsToldOnce() {
    network.refuses = true;
    link.tick();
    assertThat(ended).as("it was never up").isZero();
    network.refuses = false;
    now += PeerLink.BACKOFF_MILLIS_MAX;
    link.tick();
    for (int round = 1; round <= 2; round++) {
      network.connections.getLast().close();
      network.timesOut = true;
      link.tick();
      assertThat(ended).as("cut off is not ended").isEqualTo(round - 1);
      network.timesOut = false;
      network.refuses = true;
      for (int i = 0; i < 3; i++) {
        now += PeerLink.BACKOFF_MILLIS_MAX;
        link.tick();
      }
      assertThat(ended).isEqualTo(round);
      network.refuses = false;
      now += PeerLink.BACKOFF_MILLIS_MAX;
      link.tick();
      assertThat(link.isUp()).isTrue();
    }
  }

  @Test
  void pausesBetweenAttemptsDoubleUpToASecond() {
    network.refuses = true;
    List<Long> attempts = new ArrayList<>();
    long begin = now;
    for (int i = 0; i < 5_000 && attempts.size() < 8; i += 10) {
      int before = network.attempts;
      link.tick();
      if (network.attempts > before) {
        attempts.add(now - begin);
      }
      now += 10;
    }
    assertThat(attempts).containsExactly(0L, 50L, 150L, 350L, 750L, 1_550L, 2_550L, 3_550L);
  }

  @Test
  void aQuietLinkIsAskedForASignOfLifeAndGivenUpWithoutOne() {
    link.tick();
    pass(PeerLink.PING_PAUSE_MILLIS - TICK_MILLIS);
    assertThat(network.pings).isZero();
    pass(TICK_MILLIS);
    assertThat(network.pings).isEqualTo(2);

    network.silent = true;
    pass(PeerLink.PING_PAUSE_MILLIS + PeerLink.PING_TIMEOUT_MILLIS - TICK_MILLIS);
    assertThat(link.isUp()).isTrue();
    pass(TICK_MILLIS);
    assertThat(link.isUp()).isFalse();
    assertThat(network.connections).noneMatch(EmbeddedChannel::isActive);
  }

  @Test
  void anIdleLinkIsSeldomPingedUntilAGroupUsesIt() throws Exception {
    link.tick();
    pass(2 * PeerLink.PING_PAUSE_MILLIS);
    int before = network.pings;
    pass(PeerLink.IDLE_PING_PAUSE_MILLIS + PeerLink.PING_PAUSE_MILLIS);
    assertThat(network.pings).isEqualTo(before + 2);

    network.silent = true;
    link.send(VOTE, outcome, 100);
    pass(TICK_MILLIS + PeerLink.PING_TIMEOUT_MILLIS);
    assertThat(link.isUp()).isFalse();
  }

  @Test
  void bytesThatArriveWhileThePingsWaitKeepTheLink() {
    link.tick();
    network.silent = true;
    for (int second = 0; second < 100; second++) {
      pass(1_000);
      network.connections.forEach(connection -> connection.writeInbound("a sign of life"));
    }
    assertThat(link.isUp()).isTrue();
    assertThat(cameUp).isEqualTo(1);
  }

  @Test
  void oneDeadConnectionEndsTheLinkLater() throws Exception {
    link.tick();
    network.blocked.add(network.connections.getLast());
    link.send(EntryQueueTest.request("a", 10), outcome, 100);
    pass(PeerLink.CONNECTION_TIMEOUT_MILLIS);
    assertThat(outcome.calls).isZero();
    pass(PeerLink.PING_PAUSE_MILLIS);
    assertThat(outcome.error).hasMessageContaining("closed");
    assertThat(cameUp).isEqualTo(2);
  }

  @Test
  void aPauseOfThisProcessIsNotHeldAgainstTheMember() {
    link.tick();
    network.silent = true;
    pass(PeerLink.PING_PAUSE_MILLIS);
    now += 60_000;
    link.tick();
    assertThat(link.isUp()).isTrue();
    pass(PeerLink.PING_TIMEOUT_MILLIS);
    assertThat(link.isUp()).isFalse();
  }

  @Test
  void aClosedConnectionIsReplacedAtTheNextTick() {
    link.tick();
    network.connections.getFirst().close();
    assertThat(link.isUp()).isFalse();
    link.tick();
    assertThat(link.isUp()).isTrue();
    assertThat(cameUp).isEqualTo(2);
  }

  @Test
  void aMemberThatIsElsewhereNowIsConnectedThereAtOnce() {
    link.tick();
    network.leftFrom = network.connections.getFirst();
    link.tick();
    assertThat(network.leftFrom.isActive()).isFalse();
    assertThat(link.isUp()).isTrue();
    assertThat(cameUp).isEqualTo(2);
  }

  @Test
  void aLinkThatIsEndedConnectsNoMore() {
    link.tick();
    link.close();
    assertThat(link.isUp()).isFalse();
    assertThat(network.connections.getFirst().isActive()).isFalse();
    now += 60_000;
    link.tick();
    assertThat(network.connections).hasSize(2);
  }

  @Test
  void heartbeatsAndVotesDoNotWaitBehindEntries() throws Exception {
    link.tick();
    AppendEntriesRequest entries = EntryQueueTest.request("a", 1 << 20);
    link.send(entries, outcome, 100);
    link.send(entries, outcome, 100);
    link.send(entries.toBuilder().clearEntries().clearData().build(), outcome, 100);
    link.send(VOTE, outcome, 100);
    assertThat(network.sent)
        .extracting(sent -> network.connections.indexOf(sent.connection().getChannel()))
        .containsExactly(1, 0, 0);
  }

  @Test
  void entriesThatHaveArrivedAndGetNoAnswerTimeOut() throws Exception {
    link.tick();
    link.send(EntryQueueTest.request("a", 10), outcome, 100);
    pass(2 * PeerLink.PING_PAUSE_MILLIS);
    assertThat(outcome.error).isInstanceOf(InvokeTimeoutException.class);
    assertThat(link.isUp()).isTrue();
  }

  @Test
  void failuresToSendAndTimeoutsAreToldInTermsOfJRaft() throws Exception {
    link.tick();
    link.send(VOTE, outcome, 100);
    network.sent.getFirst().callback().complete(null, new InvokeTimeoutException("late"));
    assertThat(outcome.error).isInstanceOf(InvokeTimeoutException.class);
    network.unsendable = true;
    assertThatThrownBy(() -> link.send(VOTE, outcome, 100))
        .isInstanceOf(com.alipay.sofa.jraft.error.RemotingException.class)
        .hasMessageContaining("unsendable on purpose");
  }

  private void pass(long millis) {
    for (long passed = 0; passed < millis; passed += TICK_MILLIS) {
      now += TICK_MILLIS;
      link.tick();
    }
  }
}
