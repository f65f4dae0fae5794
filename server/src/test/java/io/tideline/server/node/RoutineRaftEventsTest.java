package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RoutineRaftEventsTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DENY    | received invalid RequestVoteResponse from n3:0:1, state not in STATE_CANDIDATE but STATE_LEADER.
          DENY    | RequestVote to n1:0:2 error: Status[ENOENT<1012>: Peer id not found: n1:0:2].
          NEUTRAL | RequestVote to n1:0:2 error: Status[ETIMEDOUT<1010>: RPC exception].
          DENY    | reject term_unmatched AppendEntriesRequest from n2:0:1, term=2, localPrevLogTerm=0, lastLogIndex=0
          NEUTRAL | reject term_unmatched AppendEntriesRequest from n2:0:1, term=4, localPrevLogTerm=3, lastLogIndex=9
          DENY    | Fail to run ConfigurationChangeDone, status: Status[EPERM<1008>: Leader stepped down].
          NEUTRAL | steps down when alive nodes don't satisfy quorum
          """)
  void onlyWhatIsRoutineIsLeftOut(FilterReply expected, String message) {
    LoggingEvent event = new LoggingEvent();
    event.setLoggerName("com.alipay.sofa.jraft.core.NodeImpl");
    event.setMessage("Node <p1/n2:0:1> " + message);

    assertThat(new RoutineRaftEvents().decide(event)).isEqualTo(expected);
  }
}
