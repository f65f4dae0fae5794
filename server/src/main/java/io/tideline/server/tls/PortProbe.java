package io.tideline.server.tls;

import com.google.common.net.HostAndPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out how another node's port talks, on a connection of its own; for the time in which {@link
 * PlainNodes} are taken. All methods block.
 */
public final class PortProbe {

  /** Types of TLS records with which a port may answer. HTTP/2 begins with 0. */
  private static final int ALERT = 21;

  private static final int HANDSHAKE = 22;

  /** An open gRPC port speaks first. If it is waited for, it logs no error about our TLS. */
  private static final int GREETING_MILLIS = 50;

  /** For connecting, and for an answer: the first handshake of a busy process takes a second. */
  private static final int ANSWER_MILLIS = 3_000;

  private static final Logger LOG = LoggerFactory.getLogger(PortProbe.class);

  private PortProbe() {}

  /** Whether a port answers the beginning of TLS with something else, or hangs up. In doubt not. */
  public static boolean isPlain(SSLContext context, SocketAddress port) {
    try (Socket socket = new Socket()) {
      socket.connect(port, ANSWER_MILLIS);
      int first = firstByte(socket, context);
      return first != HANDSHAKE && first != ALERT;
    } catch (IOException e) {
      LOG.debug("{} does not tell how it talks", port, e);
      return false;
    }
  }

  /** -1 if it hangs up. */
  private static int firstByte(Socket socket, SSLContext context) throws IOException {
    try {
      socket.setSoTimeout(GREETING_MILLIS);
      return socket.getInputStream().read();
    } catch (SocketTimeoutException waitsForUs) {
      SSLEngine engine = context.createSSLEngine();
      engine.setUseClientMode(true);
      ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
      var _ = engine.wrap(ByteBuffer.allocate(0), hello);
      socket.setSoTimeout(ANSWER_MILLIS);
      socket.getOutputStream().write(hello.array(), 0, hello.position());
      try {
        return socket.getInputStream().read();
      } catch (SocketException reset) {
        return -1;
      }
    }
  }

  /**
   * Whether a node shows its certificate.
   *
   * @param address of its Raft port, {@code host:port}
   */
  public static boolean hasCertificate(NodeTls own, String nodeId, String address) {
    HostAndPort at = HostAndPort.fromString(address);
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(at.getHost(), at.getPort()), ANSWER_MILLIS);
      socket.setSoTimeout(ANSWER_MILLIS);
      try (SSLSocket secure =
          (SSLSocket)
              own.nodeContext(nodeId)
                  .getSocketFactory()
                  .createSocket(socket, at.getHost(), at.getPort(), true)) {
        secure.startHandshake();
        return true;
      }
    } catch (IOException e) {
      LOG.debug("{} shows no certificate at {}", nodeId, address, e);
      return false;
    }
  }
}
