package io.tideline.lab.bench.devices;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.Http2DataFrame;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import io.tideline.tools.cli.Json;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * A device as a browser is one: its own TLS connection with HTTP/2, its user's token, and a tail
 * with state as server-sent events. When that ends, it connects again and resumes from its
 * position.
 *
 * <p>Threading: confined to the one thread of its {@link Bootstrap}.
 */
final class Browser {
  /** Hears what happens to browsers, on their thread. */
  interface Listener {
    /** Where to connect next. */
    InetSocketAddress node();

    /** The tail of a new connection has caught up. */
    void caughtUp();

    /** A message has come in its order. */
    void received(String conversation, long id);

    void failed(String why);
  }

  /** As the page of {@code im serve}: a second, and as much again by chance. */
  private static final long RETRY_MILLIS = 1_000;

  private static final String USER_AGENT =
      "Mozilla/5.0 (Linux; Android 10; K) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Mobile Safari/537.36";

  private final Bootstrap network;
  private final SslContext tls;
  private final String token;
  private final Listener listener;
  private final Map<String, Long> lastIds = new HashMap<>();
  private String position = "";

  Browser(Bootstrap network, SslContext tls, String token, Listener listener) {
    this.network = network;
    this.tls = tls;
    this.token = token;
    this.listener = listener;
  }

  void connect() {
    InetSocketAddress node = listener.node();
    Channel connection =
        network
            .clone()
            .handler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    secure(channel, node);
                  }
                })
            .connect(node)
            .channel();
    var _ = connection.closeFuture().addListener(_ -> connectLater(connection));
  }

  private void connectLater(Channel closed) {
    if (!closed.eventLoop().isShuttingDown()) {
      long pause = RETRY_MILLIS + ThreadLocalRandom.current().nextLong(RETRY_MILLIS);
      var _ = closed.eventLoop().schedule(this::connect, pause, TimeUnit.MILLISECONDS);
    }
  }

  private void secure(Channel connection, InetSocketAddress node) {
    // Without the node's name, so that no handshake resumes another browser's session.
    SslHandler secured = tls.newHandler(connection.alloc());
    secured.setHandshakeTimeoutMillis(0);
    connection
        .pipeline()
        .addLast(
            secured,
            Http2FrameCodecBuilder.forClient().gracefulShutdownTimeoutMillis(0).build(),
            new Http2MultiplexHandler(new ChannelInboundHandlerAdapter()),
            new ChannelInboundHandlerAdapter() {
              @Override
              public void exceptionCaught(ChannelHandlerContext context, Throwable lost) {
                var _ = context.close(); // It connects again; a crowd that never does is reported.
              }
            });
    var _ =
        secured
            .handshakeFuture()
            .addListener(
                done -> {
                  if (done.isSuccess()) {
                    tail(connection, node);
                  }
                });
  }

  private void tail(Channel connection, InetSocketAddress node) {
    Future<Http2StreamChannel> opened =
        new Http2StreamChannelBootstrap(connection).handler(new Events()).open();
    var _ =
        opened.addListener(
            _ -> {
              if (!opened.isSuccess()) {
                var _ = connection.close();
                return;
              }
              Http2StreamChannel stream = opened.getNow();
              var _ =
                  stream
                      .closeFuture()
                      .addListener(
                          _ -> {
                            var _ = connection.close();
                          });
              ObjectNode body =
                  Json.object()
                      .put("store", LiveCluster.STORE)
                      .put("withState", true)
                      .put("recent", 5)
                      .put("position", position);
              var _ = stream.write(new DefaultHttp2HeadersFrame(headers(node)));
              var _ =
                  stream.writeAndFlush(
                      new DefaultHttp2DataFrame(
                          Unpooled.copiedBuffer(Json.write(body), UTF_8), true));
            });
  }

  private Http2Headers headers(InetSocketAddress node) {
    return new DefaultHttp2Headers()
        .method("POST")
        .scheme("https")
        .authority(node.getHostString() + ":" + node.getPort())
        .path("/tideline.v1.InboxService/TailInbox")
        .add("authorization", "Bearer " + token)
        .add("content-type", "application/json")
        .add("accept", "text/event-stream")
        .add("accept-encoding", "gzip, deflate, br, zstd")
        .add("accept-language", "en-US,en;q=0.9")
        .add("user-agent", USER_AGENT);
  }

  private final class Events extends SimpleChannelInboundHandler<Http2DataFrame> {
    private static final String DATA = "data: ";

    /** The benchmark's texts are ASCII, so no frame cuts a character. */
    private final StringBuilder rest = new StringBuilder();

    private boolean hasCaughtUp;

    @Override
    protected void channelRead0(ChannelHandlerContext context, Http2DataFrame frame) {
      rest.append(frame.content().toString(UTF_8));
      for (int end; (end = rest.indexOf("\n\n")) >= 0; rest.delete(0, end + 2)) {
        take(Json.parseObject(rest.substring(DATA.length(), rest.indexOf("\n"))));
      }
    }

    private void take(JsonNode reply) {
      if (!reply.has("position")) {
        return; // An error, with which the stream ends.
      }
      position = reply.get("position").asText();
      for (JsonNode event : reply.path("events")) {
        String conversation = event.at("/conversation/fields/0/stringValue").asText();
        long id = event.path("sequenceId").asLong();
        switch (event.path("kind").asText()) {
          case "DEVICE_EVENT_KIND_MESSAGE" -> pass(conversation, id, id);
          // A returning device reads these from the history.
          case "DEVICE_EVENT_KIND_SKIPPED" ->
              pass(conversation, lastIds.getOrDefault(conversation, 0L) + 1, id);
          default -> {}
        }
      }
      if (!hasCaughtUp && !reply.path("hasMore").asBoolean()) {
        hasCaughtUp = true;
        listener.caughtUp();
      }
    }

    private void pass(String conversation, long first, long last) {
      long before = lastIds.getOrDefault(conversation, 0L);
      if (first != before + 1) {
        listener.failed("a device got id %d of %s after %d".formatted(first, conversation, before));
      }
      lastIds.put(conversation, last);
      LongStream.rangeClosed(first, last).forEach(id -> listener.received(conversation, id));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable wrong) {
      if (wrong instanceof IllegalArgumentException) {
        listener.failed("a device cannot read an event: " + wrong.getMessage());
      }
      var _ = context.close();
    }
  }
}
