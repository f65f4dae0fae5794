package io.tideline.server.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.remoting.Connection;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.error.InvokeTimeoutException;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.google.protobuf.ByteString;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EntryQueueTest {

  private static final String PEER = "node-2:0:1";
  private static final int LARGE = 1 << 20;
  private static final int SMALL = 100;
  private static final long TIMEOUT_MILLIS = 5_000;
  private static final ByteString BYTES = ByteString.copyFrom(new byte[LARGE]);

  private final FakeWire wire = new FakeWire();
  private final Connection control = new Connection(new EmbeddedChannel());
  private final Connection bulk = new Connection(new EmbeddedChannel());
  private long now = 1_000_000;
  private final EntryQueue queue = new EntryQueue(wire, control, bulk, Runnable::run, () -> now);

  @Test
  void onAFastLinkAllGoesAtOnceByOneConnection() throws Exception {
    add("a", SMALL);
    add("b", SMALL);
    add("a", LARGE);
    wire.sent.getLast().write();
    add("a", SMALL);
    assertThat(sent()).containsExactly("a bulk", "b bulk", "a bulk", "a bulk");
  }

  @Test
  void largeRequestsWaitForTheSocketAndGroupsTakeTurns() throws Exception {
    for (String group : List.of("a", "a", "a", "a", "b", "b")) {
      add(group, LARGE);
    }
    for (int written = 0; written < 6; written++) {
      assertThat(wire.sent).hasSize(written + 1);
      wire.sent.getLast().write();
    }
    assertThat(sent()).containsExactly("a bulk", "a bulk", "b bulk", "a bulk", "b bulk", "a bulk");
  }

  @Test
  void smallRequestsOvertakeOtherGroupsButNotTheirOwn() throws Exception {
    add("a", LARGE);
    add("a", SMALL);
    add("b", SMALL);
    add("b", LARGE);
    assertThat(sent()).containsExactly("a bulk", "b control");
    wire.sent.getFirst().write();
    assertThat(sent()).containsExactly("a bulk", "b control", "a bulk");
    wire.sent.get(1).callback().complete("answer", null);
    assertThat(sent()).containsExactly("a bulk", "b control", "a bulk", "b bulk");
  }

  @Test
  void littleIsEverAheadOfAHeartbeat() throws Exception {
    add("a", LARGE);
    for (int group = 0; group < 100; group++) {
      add("small-" + group, 10_000);
    }
    assertThat(wire.sent).filteredOn(sent -> sent.connection().equals(control)).hasSize(6);
  }

  @Test
  void theTimeoutCountsFromTheArrivalAndALateAnswerIsIgnored() throws Exception {
    Outcome outcome = add("a", LARGE);
    now += 100 * TIMEOUT_MILLIS;
    queue.arrived(control, queue.sentCount());
    queue.arrived(bulk, 0);
    assertThat(queue.isCarrying("a", PEER)).isTrue();
    queue.arrived(bulk, queue.sentCount());
    assertThat(queue.isCarrying("a", PEER)).isFalse();
    now += TIMEOUT_MILLIS - 1;
    queue.arrived(bulk, queue.sentCount());
    assertThat(outcome.calls).isZero();
    now += 1;
    queue.arrived(bulk, queue.sentCount());
    wire.sent.getFirst().callback().complete("answer", null);
    assertThat(outcome.calls).isEqualTo(1);
    assertThat(outcome.error).isInstanceOf(InvokeTimeoutException.class);
    assertThat(queue.heldBytes()).isZero();
  }

  @Test
  void oneGroupCannotTakeAllTheRoomAndGoesOnOnlyAfterAProbe() throws Exception {
    while (queue.heldBytes() <= EntryQueue.HELD_BYTES_MAX) {
      add("a", LARGE);
    }
    assertThatThrownBy(() -> add("a", LARGE))
        .isInstanceOf(RemotingException.class)
        .hasMessageContaining(Long.toString(EntryQueue.HELD_BYTES_MAX));
    add("b", LARGE);
    for (int i = 0; i < wire.sent.size(); i++) {
      wire.sent.get(i).write();
      wire.sent.get(i).callback().complete("answer", null);
    }
    assertThat(queue.heldBytes()).isZero();
    assertThatThrownBy(() -> add("a", SMALL)).isInstanceOf(RemotingException.class);
    add("a", 0);
    add("a", LARGE);
    assertThat(queue.heldBytes()).isGreaterThan(LARGE);
  }

  @Test
  void manyGroupsTogetherAreBoundedAndSmallRequestsStillPass() throws Exception {
    for (int group = 0; queue.heldBytes() <= 2 * EntryQueue.HELD_BYTES_MAX; group++) {
      add("large-" + group, LARGE);
    }
    assertThatThrownBy(() -> add("a", LARGE)).isInstanceOf(RemotingException.class);
    add("a", 0);
    add("b", SMALL);
    assertThat(sent()).containsExactly("large-0 bulk", "b control");
  }

  @Test
  void aProbeReplacesWhatItsGroupHasWaiting() throws Exception {
    Outcome underWay = add("a", LARGE);
    Outcome waiting = add("a", LARGE);
    add("a", 0);
    wire.sent.getFirst().write();
    assertThat(underWay.calls).isZero();
    assertThat(waiting.error).isInstanceOf(RemotingException.class);
    assertThat(wire.sent.getLast().request()).isEqualTo(request("a", 0));
  }

  @Test
  void aRequestThatCannotBeSentFailsAndHoldsUpNoOther() throws Exception {
    wire.unsendable = true;
    assertThat(add("a", LARGE).error).hasMessageContaining("unsendable on purpose");
    wire.unsendable = false;
    add("b", LARGE);
    assertThat(sent()).containsExactly("b bulk");
  }

  @Test
  void closingFailsEachRequestOnce() throws Exception {
    List<Outcome> outcomes = new ArrayList<>();
    for (String group : List.of("a", "a", "b")) {
      outcomes.add(add(group, LARGE));
    }
    queue.close();
    wire.sent.getFirst().write();
    wire.sent.getFirst().callback().complete(null, new IllegalStateException("closed"));
    assertThat(outcomes).allMatch(each -> each.calls == 1 && each.error != null);
    assertThat(wire.sent).hasSize(1);
    assertThatThrownBy(() -> add("a", SMALL)).isInstanceOf(RemotingException.class);
  }

  private Outcome add(String group, int bytes) throws RemotingException {
    Outcome outcome = new Outcome();
    queue.add(request(group, bytes), outcome, TIMEOUT_MILLIS);
    return outcome;
  }

  private List<String> sent() {
    return wire.sent.stream()
        .map(
            sent ->
                ((AppendEntriesRequest) sent.request()).getGroupId()
                    + (sent.connection().equals(bulk) ? " bulk" : " control"))
        .toList();
  }

  /** One entry of so many bytes; a probe for 0. */
  static AppendEntriesRequest request(String group, int bytes) {
    AppendEntriesRequest.Builder request =
        AppendEntriesRequest.newBuilder()
            .setGroupId(group)
            .setServerId("node-1:0:1")
            .setPeerId(PEER)
            .setTerm(1)
            .setPrevLogTerm(1)
            .setPrevLogIndex(1)
            .setCommittedIndex(1)
            .setData(BYTES.substring(0, bytes));
    if (bytes > 0) {
      request.addEntries(
          EntryMeta.newBuilder().setTerm(1).setType(EntryType.ENTRY_TYPE_DATA).setDataLen(bytes));
    }
    return request.build();
  }
}
