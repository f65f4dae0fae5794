package io.tideline.server.tls;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2Error;
import java.util.concurrent.TimeUnit;

/**
 * Stands first on a connection to the gRPC port of a closed node, until a call on it was
 * {@linkplain #pass admitted}, and lets only a few bytes through. Whatever a stranger makes of them
 * (frames of a byte that each keep a buffer, streams that stay, refusals that he does not read) is
 * little.
 *
 * <p>Then the connection is told to go away, which clients do without losing a call: one that only
 * asks for health connects anew now and then.
 *
 * <p>Threading: confined to the connection's event loop, where calls also begin.
 */
public final class Probation extends ChannelInboundHandlerAdapter {

  /** A handshake with certificates and the headers of a call are a third of it. */
  static final int BYTES_MAX = 24 << 10;

  /** For the rest of calls that have begun by then: a record of TLS. What follows is not read. */
  private static final int LATE_BYTES_MAX = 16 << 10;

  /** For their answers to arrive. */
  private static final long LATE_MILLIS = 2_000;

  /** Bound while bytes of a connection on probation are read. */
  private static final ScopedValue<Probation> READING = ScopedValue.newInstance();

  private final ChannelHandler negotiation;
  private final GrpcHttp2ConnectionHandler grpc;
  private long readBytes;
  private boolean hasPassed;
  private boolean isSentAway;

  Probation(ChannelHandler negotiation, GrpcHttp2ConnectionHandler grpc) {
    this.negotiation = negotiation;
    this.grpc = grpc;
  }

  /** Ends it for the connection of the call that begins in this thread, if there is one. */
  public static void pass() {
    if (READING.isBound()) {
      READING.get().hasPassed = true;
    }
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    context.pipeline().addAfter(context.name(), null, negotiation);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    if (isSentAway && readBytes > BYTES_MAX + LATE_BYTES_MAX) {
      bytes.release();
      return;
    }
    readBytes += bytes.readableBytes();
    ScopedValue.where(READING, this).run(() -> context.fireChannelRead(bytes));
    if (isSentAway || context.isRemoved()) {
      return;
    }
    if (hasPassed) {
      context.pipeline().remove(this);
    } else if (readBytes > BYTES_MAX) {
      sendAway(context);
    }
  }

  private void sendAway(ChannelHandlerContext context) {
    isSentAway = true;
    ChannelHandlerContext http2 = context.pipeline().context(grpc);
    if (http2 != null) {
      int lastStream = grpc.connection().remote().lastStreamCreated();
      var _ =
          grpc.goAway(
              http2,
              lastStream,
              Http2Error.NO_ERROR.code(),
              Unpooled.EMPTY_BUFFER,
              http2.newPromise());
      http2.flush();
    }
    Runnable close =
        () -> {
          var _ = context.close();
        };
    var _ = context.executor().schedule(close, LATE_MILLIS, TimeUnit.MILLISECONDS);
  }
}
