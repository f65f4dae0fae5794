package io.tideline.server.http;

import io.tideline.server.clock.MonotonicClock;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A second port for HTTP/1.1, on which an {@link Adapter} answers. It has the TLS of the {@link
 * HttpPort} that opens it, and shares its memory.
 *
 * <p>Lifetime: {@link #stopCalls} comes before what requests use is closed, then {@link #close}.
 *
 * <p>Threading: safe for many threads.
 */
public final class AdapterPort implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(AdapterPort.class);

  /** Longer than clients keep an idle connection: a close that meets a request fails it. */
  private static final long IDLE_MILLIS = 150_000;

  private final ListeningPort listening;
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("adapter-call-", 0).factory());

  /** Null until the first connection. Guarded by this. */
  private @Nullable AdapterDoor door;

  /** Guarded by this. */
  private boolean isStopping;

  AdapterPort(InetSocketAddress address) throws IOException {
    this.listening = new ListeningPort(address);
  }

  void startWhenCalled(
      Adapter adapter,
      HttpPort.Settings settings,
      int connectionsMax,
      HttpMemory memory,
      MonotonicClock monotonic) {
    listening.startWhenCalled(
        () ->
            JettyServer.ofAdapter(
                opened(new AdapterDoor(adapter, memory, threads, monotonic)),
                settings,
                connectionsMax,
                IDLE_MILLIS,
                threads));
  }

  private synchronized AdapterDoor opened(AdapterDoor made) {
    door = made;
    if (isStopping) {
      made.refuseFurther();
    }
    return made;
  }

  /** The port chosen, if 0 was asked for. */
  public int port() {
    return listening.port();
  }

  int connectionCount() {
    return listening.connectionCount();
  }

  /** Refuses further requests, and waits for those in flight; cuts them off after so long. */
  public synchronized void stopCalls(long graceMillis) throws InterruptedException {
    isStopping = true;
    if (door != null) {
      door.refuseFurther();
      if (!door.awaitIdle(graceMillis)) {
        log.warn(
            "requests on port {} still in flight after {} ms are cut off", port(), graceMillis);
        threads.shutdownNow();
        door.awaitIdle(graceMillis);
      }
    }
  }

  @Override
  public void close() throws IOException {
    try {
      listening.close();
    } finally {
      threads.shutdownNow();
    }
  }
}
