package io.tideline.it;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Passes connections to a port of 127.0.0.1 on to the same port of another host, until cut. */
public final class Relay implements AutoCloseable {

  private final ServerSocket listening;
  private volatile CountDownLatch released = new CountDownLatch(0);
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  public Relay(int port, String host) throws IOException {
    listening = new ServerSocket(port, 0, InetAddress.getLoopbackAddress());
    // Each task ends with an exception when its socket is closed; the peers see that.
    var _ =
        threads.submit(
            () -> {
              while (!listening.isClosed()) {
                Socket caller = listening.accept();
                sockets.add(caller);
                var _ = threads.submit(() -> pass(caller, host, port));
              }
              return true;
            });
  }

  private long pass(Socket caller, String host, int port) throws IOException, InterruptedException {
    try (caller;
        Socket called = new Socket(host, port)) {
      var _ = threads.submit(() -> copy(called, caller));
      return copy(caller, called);
    }
  }

  private long copy(Socket from, Socket to) throws IOException, InterruptedException {
    try (to) {
      to.setTcpNoDelay(true);
      byte[] bytes = new byte[1 << 16];
      long total = 0;
      for (int count = from.getInputStream().read(bytes);
          count > 0;
          count = from.getInputStream().read(bytes)) {
        released.await();
        to.getOutputStream().write(bytes, 0, count);
        total += count;
      }
      return total;
    }
  }

  /** From now on nothing arrives, and nothing is refused. */
  public void hold() {
    released = new CountDownLatch(1);
  }

  public void release() {
    released.countDown();
  }

  /** Ends all connections, and takes no more. */
  void cut() throws IOException {
    listening.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  @Override
  public void close() throws IOException {
    cut();
    threads.shutdownNow();
  }
}
