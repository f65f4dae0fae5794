package io.tideline.server.tls;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import java.net.SocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Whether a node with certificates takes plain text for another node, and the connections for which
 * it does. That is so only while an open cluster gets its certificates one node at a time.
 *
 * <p>Threading: safe for many threads.
 *
 * <p>Invariants: (1) once it has {@linkplain #end ended} it never begins again; (2) each plain
 * connection with a node, in either direction, has passed {@link #admit}, so that none outlives the
 * end.
 */
public final class PlainNodes {

  /** Of every node but one that was open and observes now. */
  public static final PlainNodes NEVER = new PlainNodes(false);

  private record Ends(@Nullable SocketAddress local, @Nullable SocketAddress remote) {}

  /** Plain connections to the gRPC port, of nodes or of applications. */
  private final Map<Ends, Channel> accepted = new ConcurrentHashMap<>();

  /** Guarded by this. */
  private final Set<Channel> admitted = new HashSet<>();

  /** Written under the lock of this. */
  private volatile boolean areTaken;

  private PlainNodes(boolean areTaken) {
    this.areTaken = areTaken;
  }

  /** Takes them until {@link #end}. */
  public static PlainNodes forNow() {
    return new PlainNodes(true);
  }

  public boolean areTaken() {
    return areTaken;
  }

  /** Whether a plain connection counts as one with a node; if so it is closed at the end. */
  public synchronized boolean admit(Channel connection) {
    if (areTaken && admitted.add(connection)) {
      connection.closeFuture().addListener(_ -> forget(connection));
    }
    return areTaken;
  }

  /** The same for the connection of a call; false for one with TLS or to the HTTP port. */
  public boolean admit(Attributes call) {
    Channel connection =
        accepted.get(
            new Ends(
                call.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR),
                call.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)));
    return connection != null && admit(connection);
  }

  private synchronized void forget(Channel connection) {
    admitted.remove(connection);
  }

  /** The gRPC port has a new connection in plain text. */
  void accepted(Channel connection) {
    if (areTaken) {
      Ends ends = new Ends(connection.localAddress(), connection.remoteAddress());
      accepted.put(ends, connection);
      connection.closeFuture().addListener(_ -> accepted.remove(ends, connection));
    }
  }

  /** From now on plain text is no node's, and connections that counted as one's are cut. */
  public void end() {
    List<Channel> open;
    synchronized (this) {
      areTaken = false;
      open = List.copyOf(admitted);
    }
    for (Channel connection : open) {
      // Past the pipeline: HTTP/2 would wait for its streams, for as long as the caller likes.
      ChannelHandlerContext first = connection.pipeline().firstContext();
      if (first != null) {
        var _ = first.close();
      }
    }
  }
}
