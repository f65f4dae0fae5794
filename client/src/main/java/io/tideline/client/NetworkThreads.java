package io.tideline.client;

import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One client's share of the threads that read and write sockets. All clients of a process have them
 * in common, and they end with the last one.
 *
 * <p>gRPC's own would stay for a second longer, and a JVM that ends waits 300 ms for a thread that
 * is in a system call: a third of the time of a short program.
 *
 * <p>Thread-safe.
 */
final class NetworkThreads {

  /** For channels that are still being cut: the threads stay until nothing has happened so long. */
  private static final long LINGER_SECONDS = 1;

  private static final long END_SECONDS_MAX = 15;

  // Both under the lock of the class.
  private static @Nullable EventLoopGroup shared;
  private static int users;

  private final EventLoopGroup group;

  /** Under the lock of the class. */
  private boolean released;

  private NetworkThreads(EventLoopGroup group) {
    this.group = group;
  }

  /** A share; the caller releases it. */
  static synchronized NetworkThreads acquire() {
    if (shared == null) {
      shared =
          new MultiThreadIoEventLoopGroup(
              new DefaultThreadFactory("tideline-client-network", true),
              Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    }
    users++;
    return new NetworkThreads(shared);
  }

  NettyChannelBuilder usedBy(NettyChannelBuilder channel) {
    return channel
        .eventLoopGroup(group)
        .channelType(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class);
  }

  /**
   * Does not wait. A second call does nothing.
   *
   * @param ended whether all channels of this share have ended
   */
  void release(boolean ended) {
    synchronized (NetworkThreads.class) {
      if (released) {
        return;
      }
      released = true;
      if (--users > 0) {
        return;
      }
      shared = null;
    }
    var unused =
        group.shutdownGracefully(ended ? 0 : LINGER_SECONDS, END_SECONDS_MAX, TimeUnit.SECONDS);
  }
}
