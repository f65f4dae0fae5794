package io.tideline.lab.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lab.torture.Relay.Mishap;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RelayTest {

  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final Duration SHORT = Duration.ofMillis(1);
  private static final int END = -1;

  private ServerSocket listening;
  private Relay relay;
  private Socket client;
  private Socket node;

  @BeforeEach
  void connect() throws IOException {
    listening = new ServerSocket(0, 0, LOOPBACK);
    relay =
        new Relay(
            new InetSocketAddress(LOOPBACK, 0),
            new InetSocketAddress(LOOPBACK, listening.getLocalPort()));
    client = new Socket(LOOPBACK, relay.port());
    node = listening.accept();
  }

  @AfterEach
  void close() throws IOException {
    relay.close();
    client.close();
    node.close();
    listening.close();
  }

  @Test
  void aLostRequestEndsBothEnds() throws IOException {
    relay.strike(Mishap.REQUEST_LOST, SHORT);

    assertThat(send(client, node)).isEqualTo(END);
    assertThat(client.getInputStream().read()).isEqualTo(END);
    assertThat(relay.mishaps()).isOne();
  }

  @Test
  void theRequestOfALostAnswerArrives() throws IOException {
    relay.strike(Mishap.ANSWER_LOST, SHORT);

    assertThat(send(client, node)).isEqualTo(7);
    assertThat(send(node, client)).isEqualTo(END);
  }

  @Test
  void aDelayedRequestArrivesThoughItsClientIsCutOff() throws IOException {
    relay.strike(Mishap.REQUEST_DELAYED, SHORT);

    assertThat(send(client, client)).isEqualTo(END);
    assertThat(node.getInputStream().read()).isEqualTo(7);
  }

  @Test
  void aRetryOvertakesADelayedRequest() throws IOException {
    relay.strike(Mishap.REQUEST_DELAYED, Duration.ofDays(1));
    assertThat(send(client, client)).isEqualTo(END);

    try (Socket again = new Socket(LOOPBACK, relay.port());
        Socket retried = listening.accept()) {
      assertThat(send(again, retried)).isEqualTo(7);
      assertThat(node.getInputStream().available()).isZero();
    }
  }

  @Test
  void aDelayedAnswerLeavesTheConnectionWhole() throws IOException {
    relay.strike(Mishap.ANSWER_DELAYED, SHORT);

    assertThat(send(node, client)).isEqualTo(7);
    assertThat(send(client, node)).isEqualTo(7);
    assertThat(relay.mishaps()).isOne();
  }

  @Test
  void aMishapThatIsCalledOffDoesNotHappen() throws IOException {
    relay.strike(Mishap.REQUEST_LOST, SHORT);
    relay.calm();

    assertThat(send(client, node)).isEqualTo(7);
    assertThat(relay.mishaps()).isZero();
  }

  /** Writes the byte 7, and returns what is read then. */
  private static int send(Socket writing, Socket reading) throws IOException {
    writing.getOutputStream().write(7);
    return reading.getInputStream().read();
  }
}
