package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class TlsFaultsTest {

  @Test
  void theCauseIsTakenOutOfGrpcsText() {
    assertThat(
            TlsFaults.in(
                "cause=javax.net.ssl.SSLHandshakeException: No name matching db1 Caused by: x }]]"))
        .contains("No name matching db1");
    assertThat(
            TlsFaults.in("cause=javax.net.ssl.SSLHandshakeException: Received fatal alert: bad }]]")
                .orElseThrow())
        .startsWith("the node refuses this client's certificate")
        .endsWith("alert: bad");
    assertThat(TlsFaults.in("cause=ssl.NotSslRecordException: not an SSL/TLS record").orElseThrow())
        .contains("plain text");
    assertThat(TlsFaults.in("cause=java.net.ConnectException: Connection refused")).isEmpty();
  }
}
