package io.tideline.server.raft;

import com.alipay.remoting.Connection;
import com.alipay.remoting.ExtendedNettyChannelHandler;
import com.alipay.remoting.config.BoltGenericOption;
import com.alipay.remoting.exception.RemotingException;
import com.alipay.remoting.rpc.RpcClient;
import com.alipay.remoting.rpc.RpcServer;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.Future;
import io.tideline.server.tls.CertificateIdentity;
import io.tideline.server.tls.NodeTls;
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
 */
final class TlsChannels implements ChannelSecurity {

  /** Far more than it takes: until then a caller that says nothing keeps its connection. */
  private static final long HANDSHAKE_MILLIS = 5_000;

  /** Attribute of an accepted connection: the {@link CertificateIdentity.Node} at its other end. */
  private static final String CALLER = "tideline.caller";

  private static final String CLOSED = "it closed the connection: it stops, or runs without TLS";

  private final NodeTls tls;
  private final SSLContext context;

  TlsChannels(NodeTls tls) {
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
    SslHandler handler = connection.getChannel().pipeline().get(SslHandler.class);
    if (handler == null) {
      throw new RemotingException(CLOSED);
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
    if (!found.nodeId().equals(nodeId)) {
      throw new RemotingException("its address leads to " + found);
    }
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
    if (!(call.getConnection().getAttribute(CALLER) instanceof CertificateIdentity.Node caller)) {
      return false; // Bolt forgets the attributes of a connection that was closed.
    }
    String nodeId = caller.nodeId();
    if (sender.startsWith(nodeId) && sender.startsWith(":", nodeId.length())) {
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
      SSLEngine engine = context.createSSLEngine();
      engine.setUseClientMode(isClient);
      engine.setNeedClientAuth(true);
      engine.setEnabledProtocols(new String[] {"TLSv1.3"});
      SslHandler handler = new SslHandler(engine);
      handler.setHandshakeTimeoutMillis(HANDSHAKE_MILLIS);
      return isClient ? List.of(handler) : List.of(handler, new Accepted(handler));
    }

    @Override
    public List<ChannelHandler> backChannelHandlers() {
      return List.of();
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
          channel
              .attr(Connection.CONNECTION)
              .get()
              .setAttribute(CALLER, node(handler).orElseThrow());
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
