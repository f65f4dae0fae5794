package io.tideline.server.raft.transport;

import com.alipay.remoting.Connection;
import com.alipay.remoting.ExtendedNettyChannelHandler;
import com.alipay.remoting.config.BoltGenericOption;
import com.alipay.remoting.exception.RemotingException;
import com.alipay.remoting.rpc.RpcClient;
import com.alipay.remoting.rpc.RpcServer;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.Future;
import io.tideline.server.tls.CertificateIdentity;
import io.tideline.server.tls.Certificates;
import io.tideline.server.tls.NodeTls;
import io.tideline.server.tls.PlainNodes;
import io.tideline.server.tls.PortProbe;
import io.tideline.server.tls.TlsOrPlainText;
import java.net.InetSocketAddress;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * Raft over TLS 1.3, with a node's certificate at both ends. Who calls checks that it has reached
 * the node it wants. Who is called checks that each request names the certificate's node as its
 * sender: else one stolen key would have the votes of all members.
 *
 * <p>Bolt's own options for TLS read a key store for each connection and check no name. So the
 * handlers are put in front of its codec here.
 *
 * <p>While {@link PlainNodes} are taken, a connection gets them only when it is known that the
 * other end has TLS.
 */
final class TlsChannels implements ChannelSecurity {

  /** Far more than it takes: until then a caller that says nothing keeps its connection. */
  private static final long HANDSHAKE_MILLIS = 5_000;

  /** Attribute of an accepted connection: the {@link Certified} at its other end. */
  private static final String CALLER = "tideline.caller";

  /** In its place for a node that is still open, which may go by any name. */
  private static final Object STILL_OPEN = new Object();

  private static final String CLOSED = "it closed the connection: it stops, or runs without TLS";

  private record Certified(CertificateIdentity.Node node, long issueTimeMillis) {}

  private final NodeTls tls;
  private final SSLContext context;
  private final PlainNodes plainNodes;

  TlsChannels(NodeTls tls, PlainNodes plainNodes) {
    this.plainNodes = plainNodes;
    this.tls = tls;
    this.context = tls.nodeContext();
  }

  @Override
  public void prepare(RpcClient client) {
    client.option(BoltGenericOption.EXTENDED_NETTY_CHANNEL_HANDLER, new Handlers(true));
  }

  @Override
  public void prepare(RpcServer server) {
    server.option(BoltGenericOption.EXTENDED_NETTY_CHANNEL_HANDLER, new Handlers(false));
  }

  @Override
  public void requireMember(Connection connection, String nodeId)
      throws RemotingException, InterruptedException {
    Channel channel = connection.getChannel();
    SslHandler handler = channel.pipeline().get(SslHandler.class);
    if (handler == null) {
      if (plainNodes.areTaken()
          && PortProbe.isPlain(context, channel.remoteAddress())
          && plainNodes.admit(channel)) {
        return;
      }
      if (!channel.isActive()) {
        throw new RemotingException(CLOSED);
      }
      handler = newHandler(true);
      channel.pipeline().addFirst(handler);
    }
    Future<Channel> handshake = handler.handshakeFuture();
    if (!handshake.await(HANDSHAKE_MILLIS)) {
      throw new RemotingException("no TLS handshake in " + HANDSHAKE_MILLIS + " ms");
    }
    if (!handshake.isSuccess()) {
      throw new RemotingException(
          handshake.cause() instanceof SSLException error
              ? "TLS failed: " + error.getMessage()
              : CLOSED,
          handshake.cause());
    }
    CertificateIdentity.Node found = node(handler).orElseThrow();
    if (!found.covers(nodeId)) {
      throw new RemotingException("its address leads to " + found);
    }
  }

  private SslHandler newHandler(boolean isClient) {
    SSLEngine engine = context.createSSLEngine();
    engine.setUseClientMode(isClient);
    engine.setNeedClientAuth(true);
    engine.setEnabledProtocols(new String[] {"TLSv1.3"});
    SslHandler handler = new SslHandler(engine);
    handler.setHandshakeTimeoutMillis(HANDSHAKE_MILLIS);
    return handler;
  }

  private static void noteCaller(Channel channel, Object caller) {
    channel.attr(Connection.CONNECTION).get().setAttribute(CALLER, caller);
  }

  private static Optional<CertificateIdentity.Node> node(SslHandler handler) {
    return CertificateIdentity.of(handler.engine().getSession())
        .filter(CertificateIdentity.Node.class::isInstance)
        .map(CertificateIdentity.Node.class::cast);
  }

  @Override
  public <T> RpcProcessor<T> guarded(RpcProcessor<T> processor, Function<T, String> sender) {
    return new RpcProcessor<>() {
      @Override
      public void handleRequest(RpcContext call, T request) {
        if (isFrom(call, sender.apply(request))) {
          processor.handleRequest(call, request);
        } else {
          call.getConnection().close();
        }
      }

      @Override
      public String interest() {
        return processor.interest();
      }

      @Override
      public Executor executor() {
        return processor.executor();
      }

      @Override
      public ExecutorSelector executorSelector() {
        return processor.executorSelector();
      }
    };
  }

  private boolean isFrom(RpcContext call, String sender) {
    Object known = call.getConnection().getAttribute(CALLER);
    if (!(known instanceof Certified(CertificateIdentity.Node caller, long issueTimeMillis))) {
      // Bolt forgets the attributes of a connection that was closed.
      return STILL_OPEN.equals(known) && plainNodes.areTaken();
    }
    String nodeId = caller.nodeId();
    if (tls.removed().cover(nodeId, issueTimeMillis)) {
      return false; // The connection is older than the removal.
    }
    if (caller.isShared()
        || (sender.startsWith(nodeId) && sender.startsWith(":", nodeId.length()))) {
      return true;
    }
    tls.posed(caller, sender.replaceFirst(":.*", ""));
    return false;
  }

  /** Asked for each new channel. */
  private final class Handlers implements ExtendedNettyChannelHandler {

    private final boolean isClient;

    Handlers(boolean isClient) {
      this.isClient = isClient;
    }

    @Override
    public List<ChannelHandler> frontChannelHandlers() {
      if (plainNodes.areTaken()) {
        return isClient ? List.of() : List.of(new FirstByte());
      }
      SslHandler handler = newHandler(isClient);
      return isClient ? List.of(handler) : List.of(handler, new Accepted(handler));
    }

    @Override
    public List<ChannelHandler> backChannelHandlers() {
      return List.of();
    }
  }

  /** Lets plain text pass while that is taken; all else is for TLS, which may refuse it. */
  private final class FirstByte extends ChannelInboundHandlerAdapter {

    @Override
    public void channelRead(ChannelHandlerContext pipeline, Object message) {
      ByteBuf bytes = (ByteBuf) message;
      if (!bytes.isReadable()) {
        bytes.release();
        return;
      }
      if (!TlsOrPlainText.isTls(bytes) && plainNodes.admit(pipeline.channel())) {
        noteCaller(pipeline.channel(), STILL_OPEN);
      } else {
        SslHandler handler = newHandler(false);
        pipeline
            .pipeline()
            .addAfter(pipeline.name(), null, new Accepted(handler))
            .addAfter(pipeline.name(), null, handler);
      }
      pipeline.fireChannelRead(bytes);
      pipeline.pipeline().remove(this);
    }
  }

  /** Notes who has called, before the first request is read; or why the caller was refused. */
  private final class Accepted extends ChannelInboundHandlerAdapter {

    private final SslHandler handler;

    Accepted(SslHandler handler) {
      this.handler = handler;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext pipeline, Object event) {
      if (event instanceof SslHandshakeCompletionEvent handshake) {
        Channel channel = pipeline.channel();
        if (handshake.isSuccess()) {
          long issued =
              Certificates.issueTimeMillis(Certificates.ofPeer(handler.engine().getSession()));
          noteCaller(channel, new Certified(node(handler).orElseThrow(), issued));
        } else if (handshake.cause() instanceof SSLException error
            // A certificate that was refused is told of already.
            && !(error.getCause() instanceof CertificateException)) {
          tls.refused(
              "a connection to the Raft port from %s is refused: %s"
                  .formatted(
                      channel.remoteAddress() instanceof InetSocketAddress from
                          ? from.getHostString()
                          : "an unknown address",
                      error instanceof NotSslRecordException
                          ? "it is in plain text"
                          : error.getMessage()));
        }
      }
      pipeline.fireUserEventTriggered(event);
    }
  }
}
