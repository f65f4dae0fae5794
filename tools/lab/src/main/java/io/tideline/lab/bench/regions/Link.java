package io.tideline.lab.bench.regions;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The link between regions: it relays connections, and delays or holds their bytes.
 *
 * <p>Threading: thread-safe. Lifetime: {@link #close} ends all connections.
 */
final class Link implements Closeable {

  private static final int BUFFER_BYTES = 64 << 10;
  private static final int CHUNKS_MAX = 256;
  private static final long HELD_LOOK_MILLIS = 20;

  /** Empty at the end of a connection. */
  private record Chunk(ByteBuffer bytes, long dueNanos) {}

  private final LongSupplier nanoClock;
  private final Set<Closeable> sockets = ConcurrentHashMap.newKeySet();

  /**
   * Each task ends with an exception when one of its sockets is closed; the other end sees that.
   */
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  private volatile long oneWayNanos;
  private volatile boolean isHeld;

  Link(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  void relay(InetSocketAddress own, InetSocketAddress target) throws IOException {
    ServerSocket listening = new ServerSocket(own.getPort(), 0, own.getAddress());
    sockets.add(listening);
    var _ = threads.submit(() -> accept(listening, target));
  }

  void delay(Duration roundTrip) {
    oneWayNanos = roundTrip.toNanos() / 2;
  }

  /** While it is held, nothing arrives and nothing is refused. */
  void hold(boolean holds) {
    isHeld = holds;
  }

  private boolean accept(ServerSocket listening, InetSocketAddress target) throws IOException {
    while (!listening.isClosed()) {
      Socket caller = listening.accept();
      var _ = threads.submit(() -> connect(caller, target));
    }
    return true;
  }

  private boolean connect(Socket caller, InetSocketAddress target)
      throws IOException, InterruptedException {
    try (caller;
        Socket called = new Socket()) {
      sockets.add(caller);
      awaitOpen();
      called.connect(target);
      var _ = threads.submit(() -> pass(called, caller));
      return pass(caller, called);
    } finally {
      sockets.remove(caller);
    }
  }

  private boolean pass(Socket from, Socket to) throws IOException, InterruptedException {
    BlockingQueue<Chunk> underWay = new ArrayBlockingQueue<>(CHUNKS_MAX);
    Future<?> reading = threads.submit(() -> read(from, underWay));
    try (to) {
      to.setTcpNoDelay(true);
      for (Chunk chunk = underWay.take(); ; chunk = underWay.take()) {
        TimeUnit.NANOSECONDS.sleep(chunk.dueNanos() - nanoClock.getAsLong());
        awaitOpen();
        if (!chunk.bytes().hasRemaining()) {
          return true;
        }
        to.getOutputStream().write(chunk.bytes().array(), 0, chunk.bytes().limit());
      }
    } finally {
      reading.cancel(true);
    }
  }

  private boolean read(Socket from, BlockingQueue<Chunk> underWay)
      throws IOException, InterruptedException {
    try {
      InputStream in = from.getInputStream();
      byte[] bytes = new byte[BUFFER_BYTES];
      for (int count = in.read(bytes); count > 0; count = in.read(bytes)) {
        underWay.put(chunk(Arrays.copyOf(bytes, count)));
      }
      return true;
    } finally {
      underWay.put(chunk(new byte[0]));
    }
  }

  private Chunk chunk(byte[] bytes) {
    return new Chunk(ByteBuffer.wrap(bytes), nanoClock.getAsLong() + oneWayNanos);
  }

  private void awaitOpen() throws InterruptedException {
    while (isHeld) {
      Thread.sleep(HELD_LOOK_MILLIS);
    }
  }

  @Override
  public void close() throws IOException {
    threads.shutdownNow();
    for (Closeable socket : sockets) {
      socket.close();
    }
  }
}
