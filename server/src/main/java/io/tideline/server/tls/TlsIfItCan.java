package io.tideline.server.tls;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AsciiString;
import java.net.SocketAddress;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The calling side of {@link TlsOrPlainText}: each connection of a channel to another node is in
 * plain text if that node is still open and {@link PlainNodes} are taken, and else has TLS. So the
 * channel changes by itself when that node restarts with certificates.
 */
final class TlsIfItCan implements InternalProtocolNegotiator.ProtocolNegotiator {

  private final SSLContext context;
  private final PlainNodes plainNodes;
  private final InternalProtocolNegotiator.ProtocolNegotiator tls;
  private final InternalProtocolNegotiator.ProtocolNegotiator plainText =
      InternalProtocolNegotiators.plaintext();

  private TlsIfItCan(SSLContext context, PlainNodes plainNodes) {
    this.context = context;
    this.plainNodes = plainNodes;
    this.tls = InternalProtocolNegotiators.tls(GrpcTls.client(context), null, null);
  }

  /** In place of {@link NettyChannelBuilder#sslContext}. */
  static void use(NettyChannelBuilder channel, SSLContext context, PlainNodes plainNodes) {
    InternalNettyChannelBuilder.setProtocolNegotiatorFactory(
        channel, () -> new TlsIfItCan(context, plainNodes));
  }

  @Override
  public AsciiString scheme() {
    return tls.scheme();
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    return plainNodes.areTaken() ? new Asking(grpc) : tls.newHandler(grpc);
  }

  @Override
  public void close() {
    tls.close();
    plainText.close();
  }

  /** Holds the negotiation back, and reads nothing, until it knows whose it is. */
  private final class Asking extends ChannelInboundHandlerAdapter {

    private final GrpcHttp2ConnectionHandler grpc;
    private @Nullable ProtocolNegotiationEvent begin;

    Asking(GrpcHttp2ConnectionHandler grpc) {
      this.grpc = grpc;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext pipeline, Object event) {
      if (event instanceof ProtocolNegotiationEvent negotiation) {
        begin = negotiation;
      } else {
        pipeline.fireUserEventTriggered(event);
      }
    }

    @Override
    public void channelActive(ChannelHandlerContext pipeline) {
      pipeline.channel().config().setAutoRead(false);
      SocketAddress port = pipeline.channel().remoteAddress();
      Thread.ofVirtual()
          .name("port-probe")
          .start(
              () -> {
                boolean isPlain = PortProbe.isPlain(context, port);
                if (pipeline.channel().isActive()) {
                  pipeline.executor().execute(() -> negotiate(pipeline, isPlain));
                }
              });
      pipeline.fireChannelActive();
    }

    private void negotiate(ChannelHandlerContext pipeline, boolean isPlain) {
      if (pipeline.isRemoved()) {
        return; // It was closed meanwhile.
      }
      var chosen = isPlain && plainNodes.admit(pipeline.channel()) ? plainText : tls;
      pipeline.pipeline().addAfter(pipeline.name(), null, chosen.newHandler(grpc));
      pipeline.fireUserEventTriggered(Objects.requireNonNull(begin));
      pipeline.pipeline().remove(this);
      pipeline.channel().config().setAutoRead(true);
    }
  }
}
