package io.tideline.server.tls;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Stands between HTTP/2 and gRPC on a closed node, for callers who have passed {@link Probation}
 * and are not trusted all the same. Each frame of a {@linkplain #watch watched} request is asked
 * for, and copied: else a frame of one byte would keep the whole buffer in which it came.
 *
 * <p>A stream that has its status before its request has ended is reset, whoever calls and whoever
 * has refused him: no limit counts that call any more, and gRPC would keep it for as long as he
 * likes. NO_ERROR tells clients that the status stands (RFC 9113, 8.1).
 *
 * <p>Threading: confined to the connection's event loop, where calls also begin.
 */
public final class RequestFrames extends Http2FrameListenerDecorator {

  /** From a call's headers to the end of its request: a phone sends 256 KiB at 200 kbit/s. */
  public static final long ARRIVAL_SECONDS_MAX = 10;

  /**
   * That may wait for a connection of end users. Replies wait elsewhere until it takes more, so
   * these are the headers of a thousand calls whose caller reads nothing and goes on calling.
   */
  private static final long UNREAD_BYTES_MAX = 512 << 10;

  /** Between two looks at all calls of a connection. */
  private static final long LOOK_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(250);

  /** Bound while the headers of a call are read. */
  private static final ScopedValue<RequestFrames> READING = ScopedValue.newInstance();

  /** Decides about the request of one call. */
  public interface Watcher {
    /** Whether a frame of so many bytes may be kept. If not, the call has been refused. */
    boolean takes(int bytes);

    /** The request has not ended within {@link #ARRIVAL_SECONDS_MAX}. */
    void isLate();
  }

  /**
   * @param dueNanos by the event loop's ticker
   */
  private record Watched(Watcher watcher, long dueNanos) {}

  private final GrpcHttp2ConnectionHandler grpc;
  private final Http2Connection connection;
  private final Http2Connection.PropertyKey key;

  /** That of {@link #grpc}; null before the first call. */
  private @Nullable ChannelHandlerContext http2;

  /** Of the call that is beginning. */
  private @Nullable Watcher beginning;

  private boolean isOfUsers;

  /** One for the connection: that is cheaper than a timer for each call. */
  private @Nullable Future<?> nextLook;

  private RequestFrames(GrpcHttp2ConnectionHandler grpc) {
    super(grpc.decoder().frameListener());
    this.grpc = grpc;
    this.connection = grpc.connection();
    this.key = connection.newKey();
  }

  static void install(GrpcHttp2ConnectionHandler grpc) {
    RequestFrames frames = new RequestFrames(grpc);
    grpc.decoder().frameListener(frames);
    frames.connection.addListener(
        new Http2ConnectionAdapter() {
          @Override
          public void onStreamHalfClosed(Http2Stream stream) {
            frames.resetIfAnswered(stream);
          }
        });
  }

  /** Watches the request of the call that begins in this thread, if that comes by gRPC. */
  public static void watch(Watcher watcher, boolean isOfAUser) {
    if (READING.isBound()) {
      RequestFrames frames = READING.get();
      frames.beginning = watcher;
      frames.isOfUsers |= isOfAUser;
    }
  }

  /** The only one of the two that Netty's decoder calls. */
  @Override
  public void onHeadersRead(
      ChannelHandlerContext context,
      int streamId,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean isExclusive,
      int padding,
      boolean isLast)
      throws Http2Exception {
    if (isOfUsers && context.channel().bytesBeforeWritable() > UNREAD_BYTES_MAX) {
      // Not by the pipeline, whose handlers would wait until he has read their farewells.
      var _ = context.pipeline().firstContext().close();
      return;
    }
    http2 = context;
    beginning = null;
    ScopedValue.where(READING, this)
        .call(
            () -> {
              listener.onHeadersRead(
                  context, streamId, headers, dependency, weight, isExclusive, padding, isLast);
              return this;
            });
    Watcher watcher = beginning;
    beginning = null;
    Http2Stream stream = watcher == null ? null : connection.stream(streamId);
    if (watcher != null && stream != null && !isLast) {
      long nanos = TimeUnit.SECONDS.toNanos(ARRIVAL_SECONDS_MAX);
      stream.setProperty(key, new Watched(watcher, context.executor().ticker().nanoTime() + nanos));
      if (nextLook == null) {
        lookAfter(nanos, context);
      }
    }
  }

  private void resetIfAnswered(Http2Stream stream) {
    ChannelHandlerContext context = http2;
    if (context == null || stream.state() != Http2Stream.State.HALF_CLOSED_LOCAL) {
      return;
    }
    Runnable reset =
        () -> {
          if (stream.state() == Http2Stream.State.HALF_CLOSED_LOCAL) {
            long code = Http2Error.NO_ERROR.code();
            var _ = grpc.resetStream(context, stream.id(), code, context.newPromise());
            context.flush();
          }
        };
    // Not at once: Netty is in the middle of writing the status.
    context.executor().execute(reset);
  }

  private void lookAfter(long nanos, ChannelHandlerContext context) {
    Future<?> look = context.executor().schedule(() -> look(context), nanos, TimeUnit.NANOSECONDS);
    nextLook = look;
    // Else it would keep a closed connection in memory.
    ChannelFutureListener cancel = _ -> look.cancel(false);
    ChannelFuture closed = context.channel().closeFuture();
    var _ = closed.addListener(cancel);
    var _ = look.addListener(_ -> closed.removeListener(cancel));
  }

  /** Tells of the requests that are late, and looks again when the next one is due. */
  private void look(ChannelHandlerContext context) {
    nextLook = null;
    List<Http2Stream> streams = new ArrayList<>();
    try {
      connection.forEachActiveStream(streams::add);
    } catch (Http2Exception e) {
      throw new AssertionError("a list takes any stream", e);
    }
    long now = context.executor().ticker().nanoTime();
    long soonest = Long.MAX_VALUE;
    for (Http2Stream stream : streams) {
      Watched watched = stream.state().remoteSideOpen() ? stream.getProperty(key) : null;
      if (watched != null && watched.dueNanos() - now <= 0) {
        watched.watcher().isLate();
      } else if (watched != null) {
        soonest = Math.min(soonest, watched.dueNanos() - now);
      }
    }
    if (soonest != Long.MAX_VALUE) {
      lookAfter(Math.max(soonest, LOOK_NANOS_MIN), context);
    }
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int streamId, ByteBuf data, int padding, boolean isLast)
      throws Http2Exception {
    Http2Stream stream = connection.stream(streamId);
    Watched watched = stream == null ? null : stream.getProperty(key);
    if (watched == null) {
      return listener.onDataRead(context, streamId, data, padding, isLast);
    }
    if (!watched.watcher().takes(data.readableBytes())) {
      return data.readableBytes() + padding;
    }
    if (isLast && isOfUsers) {
      // The usual request, in one frame: it is read, and the buffer let go, whatever he does next.
      return listener.onDataRead(context, streamId, data, padding, true);
    }
    ByteBuf copy = Unpooled.copiedBuffer(data);
    try {
      return listener.onDataRead(context, streamId, copy, padding, isLast);
    } finally {
      copy.release();
    }
  }
}
