package io.tideline.client;

import io.grpc.Channel;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The streams on the channel to one node that take calls or are about to: one for each token.
 *
 * <p>Thread-safe. No stream is called under the lock of this.
 */
final class NodeStreams {

  /** Few, for they count against the node's limit on the calls of a connection. */
  private static final int STREAMS_MAX = 16;

  private final Channel channel;
  private final Peers peers;
  private final BatchExecutor executor;
  private final Map<Multiplexing.Headers, MultiplexStream> streams = new ConcurrentHashMap<>();

  // Guarded by this.
  private long pausedUntilNanoTime;
  private boolean isClosed;

  NodeStreams(Channel channel, Peers peers, BatchExecutor executor) {
    this.channel = channel;
    this.peers = peers;
    this.executor = executor;
    this.pausedUntilNanoTime = peers.clock().nanoTime();
  }

  /**
   * The stream with these headers; null until the node has accepted one.
   *
   * @param mayOpen whether to ask for one if there is none
   */
  @Nullable MultiplexStream accepted(Multiplexing.Headers headers, boolean mayOpen) {
    MultiplexStream stream = streams.get(headers);
    if (stream == null && mayOpen) {
      open(headers);
    }
    return stream != null && stream.takesCalls() ? stream : null;
  }

  private void open(Multiplexing.Headers headers) {
    MultiplexStream stream;
    synchronized (this) {
      if (isClosed
          || peers.clock().nanoTime() - pausedUntilNanoTime < 0
          || streams.size() >= STREAMS_MAX
          || streams.containsKey(headers)) {
        return;
      }
      stream = new MultiplexStream(this, channel, headers, peers, executor);
      streams.put(headers, stream);
    }
    stream.open();
  }

  /**
   * The stream takes no more calls.
   *
   * @param pauseNanos for which no other is opened
   */
  synchronized void retired(MultiplexStream stream, long pauseNanos) {
    streams.remove(stream.headers(), stream);
    long until = peers.clock().nanoTime() + pauseNanos;
    if (until - pausedUntilNanoTime > 0) {
      pausedUntilNanoTime = until;
    }
  }

  /** Each stream ends with the last of its calls. Comes before the channel is shut down. */
  void close() {
    synchronized (this) {
      isClosed = true;
    }
    retireAll();
  }

  void retireAll() {
    streams.values().forEach(stream -> stream.retire(0));
  }
}
