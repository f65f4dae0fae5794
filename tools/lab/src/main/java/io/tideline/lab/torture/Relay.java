package io.tideline.lab.torture;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Passes the connections of clients on to one node, and loses or delays their bytes when it is told
 * to. It knows no protocol, so plain calls and calls on a stream fare alike.
 *
 * <p>Threading: thread-safe. Lifetime: {@link #close} cuts all connections.
 */
final class Relay implements Closeable {

  /** What happens to the next bytes of a connection. */
  enum Mishap {
    /** They never reach the node, and the connection ends. */
    REQUEST_LOST,
    /** The client's end is cut at once, so it retries. The node gets them after the delay. */
    REQUEST_DELAYED,
    /** They never reach the client, and the connection ends. */
    ANSWER_LOST,
    /** The client gets them, and all that follows, after the delay. */
    ANSWER_DELAYED;

    boolean isOfRequests() {
      return this == REQUEST_LOST || this == REQUEST_DELAYED;
    }
  }

  private static final int BUFFER_BYTES = 64 << 10;

  /** After a delayed request: a node drops the calls of a connection that has ended. */
  private static final Duration LINGER = Duration.ofSeconds(2);

  private record Strike(Mishap mishap, Duration delay) {}

  private final ServerSocket listening = new ServerSocket();
  private final InetSocketAddress node;
  private final Set<Line> lines = ConcurrentHashMap.newKeySet();
  private final AtomicLong mishaps = new AtomicLong();
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("relay-", 0).factory());

  Relay(InetSocketAddress own, InetSocketAddress node) throws IOException {
    this.node = node;
    try {
      listening.bind(own);
    } catch (IOException e) {
      listening.close();
      throw e;
    }
    var _ = threads.submit(this::accept);
  }

  int port() {
    return listening.getLocalPort();
  }

  /** Of every connection that is open now. Takes the place of a mishap that is still to come. */
  void strike(Mishap mishap, Duration delay) {
    lines.forEach(line -> line.due.set(new Strike(mishap, delay)));
  }

  /** Calls off the mishaps that are still to come. Delayed bytes arrive when they are due. */
  void calm() {
    lines.forEach(line -> line.due.set(null));
  }

  /** Those that have happened. */
  long mishaps() {
    return mishaps.get();
  }

  /**
   * Each task ends with an exception when one of its sockets is closed; the other end sees that.
   */
  private boolean accept() throws IOException {
    while (!listening.isClosed()) {
      Line line = new Line(listening.accept());
      lines.add(line);
      var _ = threads.submit(line::passRequests);
    }
    return true;
  }

  /** One connection of a client, and its continuation to the node. */
  private final class Line implements Closeable {
    private final Socket client;
    private final Socket server = new Socket();
    private final AtomicReference<@Nullable Strike> due = new AtomicReference<>();

    /** Whether the client has been cut off, and the node is not to notice yet. */
    private volatile boolean orphaned;

    Line(Socket client) {
      this.client = client;
    }

    boolean passRequests() throws IOException, InterruptedException {
      try (var _ = this) {
        server.connect(node);
        server.setTcpNoDelay(true);
        client.setTcpNoDelay(true);
        var _ = threads.submit(this::passAnswers);
        InputStream in = client.getInputStream();
        byte[] bytes = new byte[BUFFER_BYTES];
        for (int count = in.read(bytes); count > 0; count = in.read(bytes)) {
          Strike strike = take(true);
          if (strike != null) {
            if (strike.mishap() == Mishap.REQUEST_DELAYED) {
              deliverLate(bytes, count, strike.delay());
            }
            break;
          }
          server.getOutputStream().write(bytes, 0, count);
        }
        return true;
      }
    }

    private void deliverLate(byte[] bytes, int count, Duration delay)
        throws IOException, InterruptedException {
      orphaned = true;
      client.close();
      Thread.sleep(delay);
      server.getOutputStream().write(bytes, 0, count);
      Thread.sleep(LINGER);
    }

    private boolean passAnswers() throws IOException, InterruptedException {
      try {
        InputStream in = server.getInputStream();
        byte[] bytes = new byte[BUFFER_BYTES];
        for (int count = in.read(bytes); count > 0; count = in.read(bytes)) {
          Strike strike = take(false);
          if (strike != null) {
            if (strike.mishap() == Mishap.ANSWER_LOST) {
              break;
            }
            Thread.sleep(strike.delay());
          }
          client.getOutputStream().write(bytes, 0, count);
        }
        return true;
      } finally {
        if (!orphaned) {
          close();
        }
      }
    }

    private @Nullable Strike take(boolean ofRequests) {
      Strike strike = due.get();
      if (strike == null
          || strike.mishap().isOfRequests() != ofRequests
          || !due.compareAndSet(strike, null)) {
        return null;
      }
      mishaps.incrementAndGet();
      return strike;
    }

    @Override
    public void close() throws IOException {
      lines.remove(this);
      try (server) {
        client.close();
      }
    }
  }

  @Override
  public void close() throws IOException {
    listening.close();
    threads.shutdownNow();
    for (Line line : lines) {
      line.close();
    }
  }
}
