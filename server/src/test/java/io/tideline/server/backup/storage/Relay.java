package io.tideline.server.backup.storage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ServerSocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * A port on loopback, with or without TLS, that passes all connections on to one other such port.
 */
final class Relay implements AutoCloseable {

  /** The first line of each connection. */
  final List<String> firstLines = new CopyOnWriteArrayList<>();

  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final ServerSocket port;
  private final String scheme;

  /**
   * @param target null to read nothing after the handshake. It is also where CONNECT leads
   */
  Relay(@Nullable SSLContext tls, @Nullable String target) throws IOException {
    scheme = tls == null ? "http" : "https";
    port =
        (tls == null ? ServerSocketFactory.getDefault() : tls.getServerSocketFactory())
            .createServerSocket();
    if (target == null) {
      port.setReceiveBufferSize(4_096);
    }
    port.bind(new InetSocketAddress("127.0.0.1", 0));
    var _ =
        threads.submit(
            () -> {
              while (true) {
                Socket caller = port.accept();
                sockets.add(caller);
                var _ = threads.submit(() -> serve(caller, target));
              }
            });
  }

  String endpoint() {
    return scheme + "://127.0.0.1:" + port.getLocalPort();
  }

  private long serve(Socket caller, @Nullable String target) throws IOException {
    if (target == null) {
      if (caller instanceof SSLSocket secure) {
        secure.startHandshake();
      }
      return 0;
    }
    try (caller;
        Socket next = new Socket("127.0.0.1", URI.create(target).getPort())) {
      String head = head(caller.getInputStream());
      firstLines.add(head.lines().findFirst().orElse(""));
      if (head.startsWith("CONNECT")) {
        caller.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(ISO_8859_1));
      } else {
        next.getOutputStream().write(head.getBytes(ISO_8859_1));
      }
      var _ = threads.submit(() -> caller.getInputStream().transferTo(next.getOutputStream()));
      return next.getInputStream().transferTo(caller.getOutputStream());
    }
  }

  private static String head(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    for (int next = 0; next >= 0 && head.indexOf("\r\n\r\n") < 0; ) {
      next = in.read();
      head.append((char) next);
    }
    return head.toString();
  }

  @Override
  public void close() throws IOException {
    port.close();
    for (Socket socket : sockets) {
      socket.close();
    }
    threads.shutdownNow();
  }
}
