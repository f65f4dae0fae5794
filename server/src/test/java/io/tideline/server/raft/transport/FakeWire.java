package io.tideline.server.raft.transport;

import com.alipay.remoting.Connection;
import com.alipay.remoting.exception.RemotingException;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.util.Endpoint;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A network that does as it is told. */
final class FakeWire implements PeerLink.Wire {

  record Sent(
      Connection connection, Object request, InvokeCallback callback, @Nullable Runnable written) {

    void write() {
      Objects.requireNonNull(written).run();
    }
  }

  /** Of each attempt the control connection, then the bulk connection. */
  final List<EmbeddedChannel> connections = new ArrayList<>();

  /** All but pings. */
  final List<Sent> sent = new ArrayList<>();

  /** Connections on which pings get no answer. */
  final List<EmbeddedChannel> blocked = new ArrayList<>();

  int attempts;
  int pings;
  boolean refuses;
  boolean timesOut;
  boolean silent;
  boolean unsendable;
  @Nullable EmbeddedChannel leftFrom;

  @Override
  public Connection connect(Endpoint endpoint) throws RemotingException {
    attempts++;
    if (timesOut) {
      throw new RemotingException("nobody answers", new ConnectTimeoutException("on purpose"));
    }
    if (refuses) {
      throw new RemotingException("refused on purpose", new ConnectException("refused"));
    }
    EmbeddedChannel channel = new EmbeddedChannel();
    connections.add(channel);
    return new Connection(channel);
  }

  @Override
  public boolean hasMoved(Endpoint member, Connection connection) {
    return connection.getChannel().equals(leftFrom);
  }

  @Override
  public void ping(Connection connection, int timeoutMillis) throws RemotingException {
    if (silent) {
      throw new RemotingException("silent on purpose");
    }
  }

  @Override
  public void send(
      Connection connection,
      Object request,
      InvokeCallback callback,
      int timeoutMillis,
      @Nullable Runnable written)
      throws RemotingException {
    if (unsendable) {
      throw new RemotingException("unsendable on purpose");
    }
    if (!(request instanceof PingRequest)) {
      sent.add(new Sent(connection, request, callback, written));
      return;
    }
    pings++;
    EmbeddedChannel channel = (EmbeddedChannel) connection.getChannel();
    if (!silent && !blocked.contains(channel)) {
      channel.writeInbound("bytes");
      callback.complete("answer", null);
    }
  }
}
