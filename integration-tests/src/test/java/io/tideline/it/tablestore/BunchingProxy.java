package io.tideline.it.tablestore;

import com.google.common.net.HostAndPort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;

/** Passes one connection on, and what the node sends without a pause in one piece. */
final class BunchingProxy implements AutoCloseable {

  private static final int PAUSE_MILLIS = 300;

  private final ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  private final Socket node;

  BunchingProxy(String address) throws IOException {
    HostAndPort parsed = HostAndPort.fromString(address);
    node = new Socket(parsed.getHost(), parsed.getPort());
    node.setSoTimeout(PAUSE_MILLIS);
    Thread.ofVirtual().start(this::serve);
  }

  String address() {
    return port.getInetAddress().getHostAddress() + ":" + port.getLocalPort();
  }

  private void serve() {
    try (Socket client = port.accept()) {
      Thread.ofVirtual().start(() -> passRequests(client));
      ByteArrayOutputStream held = new ByteArrayOutputStream();
      while (true) {
        try {
          node.getInputStream().transferTo(held);
          return;
        } catch (SocketTimeoutException pause) {
          held.writeTo(client.getOutputStream());
          held.reset();
        }
      }
    } catch (IOException closed) {
      // The client sees its connection end.
    }
  }

  private void passRequests(Socket client) {
    try (client) {
      client.getInputStream().transferTo(node.getOutputStream());
    } catch (IOException closed) {
      // The client sees its connection end.
    }
  }

  @Override
  public void close() throws IOException {
    try (node) {
      port.close();
    }
  }
}
