package io.tideline.server.raft.election;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.google.protobuf.Message;
import io.tideline.lsm.LogPosition;
import io.tideline.server.clock.MonotonicClock;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;

/** A node by itself that was never started, so that JRaft answers every request with an error. */
final class MemberNodeTest {

  private static final long ELECTION_TIMEOUT_MILLIS = 1_000;
  private static final long NOW = 5_000;
  private static final PeerId SELF = new PeerId("127.0.0.1", 1);
  private static final RequestVoteRequest CANDIDACY =
      RequestVoteRequest.newBuilder()
          .setGroupId("p1")
          .setServerId("127.0.0.1:2")
          .setPeerId(SELF.toString())
          .setTerm(7)
          .setLastLogTerm(6)
          .setLastLogIndex(100)
          .setPreVote(false)
          .build();

  private final LeaderContact contact = new LeaderContact(() -> NOW, ELECTION_TIMEOUT_MILLIS);
  private boolean isFull;
  private boolean hasPast;
  private long shortLeaseMillis;

  @Test
  void aBarrierOrAStartHoldsBackAVoteUntilTheShortPromiseIsOver() {
    MemberNode confirming = node(() -> NOW, term -> true);
    confirming.acceptBarrier();
    hasPast = true;
    List<MemberNode> voters = List.of(confirming, node(() -> NOW, term -> true));
    RequestVoteRequest bound = ShortLease.marked(CANDIDACY);

    shortLeaseMillis = ShortLease.PROMISE_MILLIS - 1;
    for (MemberNode voter : voters) {
      assertThat(voter.handleRequestVoteRequest(bound))
          .isInstanceOfSatisfying(
              RequestVoteResponse.class, refused -> assertThat(refused.getGranted()).isFalse());
      assertThat(voter.handleRequestVoteRequest(CANDIDACY))
          .as("a hand-over gets JRaft's answer")
          .isInstanceOf(ErrorResponse.class);
    }
    shortLeaseMillis++;
    assertThat(voters).allMatch(it -> it.handleRequestVoteRequest(bound) instanceof ErrorResponse);
  }

  @Test
  void aPromiseMadeWhileARequestForVotesIsHandledIsKept() {
    AtomicInteger asked = new AtomicInteger();
    Message answer =
        vote(
            () -> {
              if (asked.incrementAndGet() == 2) {
                contact.arrived();
              }
              return NOW;
            });
    assertThat(answer)
        .as("JRaft's answer is not told")
        .isInstanceOfSatisfying(
            RequestVoteResponse.class, refused -> assertThat(refused.getGranted()).isFalse());
  }

  @Test
  void withoutAPromiseTheAnswerIsJRafts() {
    assertThat(vote(() -> NOW)).isInstanceOf(ErrorResponse.class);
  }

  @Test
  void noEntryIsTakenOfATermThatCouldNotBeSaved() {
    assertThat(node(() -> NOW, term -> term < 7).handleAppendEntriesRequest(entryOf7(), null))
        .satisfies(MemberNodeTest::isBusy);
  }

  /** The queue behind the entries that wait would fill, and hold up the flush that makes room. */
  @Test
  void noEntryIsTakenWhileEarlierOnesWaitForSpace() {
    isFull = true;
    assertThat(node(() -> NOW, term -> true).handleAppendEntriesRequest(entryOf7(), null))
        .satisfies(MemberNodeTest::isBusy);
  }

  private static void isBusy(Message answer) {
    assertThat(answer)
        .isInstanceOfSatisfying(
            ErrorResponse.class,
            busy -> assertThat(busy.getErrorCode()).isEqualTo(RaftError.EBUSY.getNumber()));
  }

  private static AppendEntriesRequest entryOf7() {
    return AppendEntriesRequest.newBuilder()
        .setGroupId("p1")
        .setServerId("127.0.0.1:2")
        .setPeerId(SELF.toString())
        .setTerm(7)
        .setPrevLogTerm(6)
        .setPrevLogIndex(100)
        .setCommittedIndex(100)
        .addEntries(EntryMeta.newBuilder().setTerm(7).setType(EntryType.ENTRY_TYPE_NO_OP))
        .build();
  }

  private Message vote(MonotonicClock clock) {
    return node(clock, term -> true).handleRequestVoteRequest(CANDIDACY);
  }

  private MemberNode node(MonotonicClock clock, LongPredicate isTermSaved) {
    return new MemberNode(
        "p1",
        SELF,
        contact,
        new LeaderLease(clock, ELECTION_TIMEOUT_MILLIS),
        new ShortLease(() -> shortLeaseMillis, hasPast),
        clock,
        NOW,
        index -> 0,
        () -> new LogPosition(0, 0),
        isTermSaved,
        () -> isFull,
        () -> false,
        new ApplyBacklog(1));
  }
}
