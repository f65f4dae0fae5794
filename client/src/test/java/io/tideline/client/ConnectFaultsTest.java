package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ConnectFaultsTest {

  private static final String WAITED =
      "CallOptions deadline exceeded after 2.7s. [closed=[], open=[[wait_for_ready, ";
  private static final String FAILED = WAITED + "Last Pick Failure=Status{code=UNAVAILABLE, ";

  @Test
  void theCauseIsTakenOutOfGrpcsText() {
    assertThat(ConnectFaults.in(FAILED + "description=unknown host [db1], cause=null}, waiting]]]"))
        .contains("unknown host [db1]");
    assertThat(
            ConnectFaults.in(
                FAILED
                    + "description=io exception, cause=io.netty.Channel$ConnectException: Connection"
                    + " refused: /127.0.0.1:1 Caused by: java.net.ConnectException: refused }]]]"))
        .contains("Connection refused: /127.0.0.1:1");
    assertThat(ConnectFaults.in(WAITED + "was_still_waiting]]]")).isEmpty();
  }
}
