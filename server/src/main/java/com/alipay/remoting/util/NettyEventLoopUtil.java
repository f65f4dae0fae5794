package com.alipay.remoting.util;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.ThreadFactory;

/**
 * Replaces SOFABolt's choice of network threads, which is three for each processor. Each connection
 * then has its own, and each message wakes one. Here all connections share a few.
 */
public final class NettyEventLoopUtil {
  private static final EventLoopGroup WORKERS =
      new MultiThreadIoEventLoopGroup(
          Math.max(1, Runtime.getRuntime().availableProcessors() / 2),
          new DefaultThreadFactory("raft-network", true),
          NioIoHandler.newFactory());

  private NettyEventLoopUtil() {}

  /** Bolt asks for a single thread only to accept connections, and shuts only that group down. */
  public static EventLoopGroup newEventLoopGroup(int threads, ThreadFactory factory) {
    return threads == 1
        ? new MultiThreadIoEventLoopGroup(1, factory, NioIoHandler.newFactory())
        : WORKERS;
  }

  public static Class<? extends SocketChannel> getClientSocketChannelClass() {
    return NioSocketChannel.class;
  }

  public static Class<? extends ServerSocketChannel> getServerSocketChannelClass() {
    return NioServerSocketChannel.class;
  }

  /** Without effect: it concerns only Netty's native transport. */
  public static void enableTriggeredMode(ServerBootstrap unused) {}
}
