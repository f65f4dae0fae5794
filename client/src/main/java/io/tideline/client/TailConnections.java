package io.tideline.client;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Connections for tails alone, as many as they need: a server takes a limited number of streams on
 * one connection, and tails keep theirs for ever, so that other calls would find no room.
 *
 * <p>Thread-safe.
 */
final class TailConnections {

  /** Half of what a server allows unless told otherwise. */
  static final int TAILS_MAX = 500;

  /** Begins the reason for which a silent stream is cancelled. */
  static final String SILENT = "no heartbeat for ";

  private final Reconnects reconnects;
  private final Supplier<ManagedChannel> opener;

  /** Guarded by this. Those without a tail are closed, except the last one. */
  private final List<Shared> open = new ArrayList<>();

  private static final class Shared {
    final ManagedChannel channel;
    int tails;

    Shared(ManagedChannel channel) {
      this.channel = channel;
    }
  }

  /**
   * @param opener makes one more
   */
  TailConnections(Reconnects reconnects, Supplier<ManagedChannel> opener) {
    this.reconnects = reconnects;
    this.opener = opener;
  }

  /** Room for one stream, to be given back. */
  final class Place {
    private final Shared shared;
    private final AtomicBoolean left = new AtomicBoolean();

    private Place(Shared shared) {
      this.shared = shared;
    }

    Channel channel() {
      return shared.channel;
    }

    /**
     * As {@link #leave()}. If the node is stuck or silent, later tails connect again, as after
     * {@link Caller.Channels#reconnect}.
     */
    void leave(Status status, Metadata trailers) {
      boolean isStuck =
          status.getCode() == Status.Code.UNAVAILABLE
              && ErrorDecoder.ofCall(status, trailers, "").code()
                  == ErrorCode.PARTITION_UNAVAILABLE;
      if ((isStuck || String.valueOf(status.getDescription()).startsWith(SILENT))
          && reconnects.isDue()) {
        all().forEach(ManagedChannel::enterIdle);
      }
      leave();
    }

    /** The stream has ended; safe to call again. */
    void leave() {
      if (left.compareAndSet(false, true)) {
        left(shared);
      }
    }
  }

  synchronized Place enter() {
    Shared free =
        open.stream()
            .filter(shared -> shared.tails < TAILS_MAX)
            .findFirst()
            .orElseGet(
                () -> {
                  Shared made = new Shared(opener.get());
                  open.add(made);
                  return made;
                });
    free.tails++;
    return new Place(free);
  }

  private synchronized void left(Shared shared) {
    shared.tails--;
    if (shared.tails == 0 && open.size() > 1) {
      open.remove(shared);
      shared.channel.shutdown();
    }
  }

  synchronized List<ManagedChannel> all() {
    return open.stream().map(shared -> shared.channel).toList();
  }
}
