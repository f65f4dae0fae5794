package io.tideline.it.clients;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.tideline.it.harness.ServerProcess;
import io.tideline.it.harness.Wire;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Passes gRPC calls from some addresses to one node, records them, and spoils those that it is told
 * to. Thread-safe.
 */
final class FaultProxy implements AutoCloseable {

  private static final int REQUEST_BYTES_MAX = 16 << 20;
  private static final Metadata.Key<String> CLUSTER_ID =
      Metadata.Key.of("tideline-cluster-id", Metadata.ASCII_STRING_MARSHALLER);

  /** These trailers would lead a client to the node itself. */
  private static final List<Metadata.Key<?>> ROUTING =
      List.of(
          Metadata.Key.of("tideline-passed-on", Metadata.ASCII_STRING_MARSHALLER),
          Metadata.Key.of("tideline-route-bin", Metadata.BINARY_BYTE_MARSHALLER));

  private record Seen(int port, boolean namesCluster) {}

  private final Channel node;
  private final List<Server> servers = new ArrayList<>();
  private final Map<String, Queue<Fault>> faults = new ConcurrentHashMap<>();
  private final List<Seen> seen = new CopyOnWriteArrayList<>();
  private final Map<String, List<byte[]>> requests = new ConcurrentHashMap<>();
  private final Set<Passage> open = ConcurrentHashMap.newKeySet();
  private volatile boolean silent;

  FaultProxy(Channel node, List<Integer> ports) throws IOException {
    this.node = node;
    for (int port : ports) {
      servers.add(
          NettyServerBuilder.forAddress(new InetSocketAddress(ServerProcess.HOST, port))
              .maxInboundMessageSize(REQUEST_BYTES_MAX)
              .fallbackHandlerRegistry(new AnyMethod(port))
              .build()
              .start());
    }
  }

  /** Applies to one call of the method, after the faults that were planned before. */
  void plan(String method, Fault fault) {
    faults.computeIfAbsent(method, _ -> new ConcurrentLinkedQueue<>()).add(fault);
  }

  /** From now on, calls reach no node and get no answer. */
  void staySilent() {
    silent = true;
  }

  /** The methods with a planned fault that no call has met. */
  Stream<String> unspoiled() {
    return faults.entrySet().stream().filter(it -> !it.getValue().isEmpty()).map(Map.Entry::getKey);
  }

  List<byte[]> requests(String method) {
    return requests.computeIfAbsent(method, _ -> new CopyOnWriteArrayList<>());
  }

  boolean lastCallNamedCluster() {
    return seen.getLast().namesCluster();
  }

  /** Ends all running calls as a stopping node does, and returns their number. */
  int breakStreams() {
    List<Passage> running = List.copyOf(open);
    running.forEach(passage -> passage.end(Status.UNAVAILABLE, new Metadata()));
    return running.size();
  }

  /** Cuts the connections of the address that took the last call, and refuses new ones. */
  void stopLastAddress() throws InterruptedException {
    int port = seen.getLast().port();
    for (Server server : servers) {
      if (!server.isShutdown() && server.getPort() == port) {
        server.shutdownNow().awaitTermination();
      }
    }
  }

  @Override
  public void close() {
    servers.forEach(Server::shutdownNow);
    try {
      for (Server server : servers) {
        server.awaitTermination();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while the proxy stopped", e);
    }
  }

  private final class AnyMethod extends HandlerRegistry {
    private final int port;

    AnyMethod(int port) {
      this.port = port;
    }

    @Override
    public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
        String name, @Nullable String authority) {
      // Faults are planned for plain calls, on which a client stays if it is refused a stream.
      if (name.endsWith("/Multiplex")) {
        return null;
      }
      return ServerMethodDefinition.create(
          MethodDescriptor.newBuilder(Wire.BYTES, Wire.BYTES)
              .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
              .setFullMethodName(name)
              .build(),
          (call, headers) -> {
            String method = MethodDescriptor.extractBareMethodName(name);
            seen.add(new Seen(port, headers.containsKey(CLUSTER_ID)));
            Fault fault = faults.getOrDefault(method, new ConcurrentLinkedQueue<>()).poll();
            Passage passage = new Passage(call, headers, fault == null ? Fault.NONE : fault);
            open.add(passage);
            call.request(1);
            return passage;
          });
    }
  }

  /** One call. Its gRPC context cancels the call to the node when the client's call ends. */
  private final class Passage extends ServerCall.Listener<byte[]> {
    private final ServerCall<byte[], byte[]> call;
    private final Metadata headers;
    private final Fault fault;

    /** Guarded by this, as are the methods of the call. */
    private boolean ended;

    Passage(ServerCall<byte[], byte[]> call, Metadata headers, Fault fault) {
      this.call = call;
      this.headers = headers;
      this.fault = fault;
    }

    @Override
    public void onMessage(byte[] request) {
      requests(call.getMethodDescriptor().getBareMethodName()).add(request);
      if (silent) {
        return;
      }
      switch (fault) {
        case Fault.Refusal refusal -> end(refusal.status(), refusal.trailers());
        case Fault.None _, Fault.LostAnswer _ -> forward(request);
        case Fault.RefusedInbox refused -> forward(refused.request(request));
      }
    }

    @Override
    public void onCancel() {
      open.remove(this);
    }

    private void forward(byte[] request) {
      ClientCall<byte[], byte[]> onward =
          node.newCall(call.getMethodDescriptor(), CallOptions.DEFAULT);
      onward.start(fault instanceof Fault.LostAnswer ? new Losing() : new Passing(), headers);
      onward.request(Integer.MAX_VALUE);
      onward.sendMessage(request);
      onward.halfClose();
    }

    private synchronized void send(Runnable part) {
      if (!ended) {
        part.run();
      }
    }

    synchronized void end(Status status, Metadata trailers) {
      open.remove(this);
      send(() -> call.close(status, trailers));
      ended = true;
    }

    private final class Losing extends ClientCall.Listener<byte[]> {
      @Override
      public void onClose(Status status, Metadata trailers) {
        end(Status.UNAVAILABLE.withDescription("the connection broke"), new Metadata());
      }
    }

    private final class Passing extends ClientCall.Listener<byte[]> {
      @Override
      public void onHeaders(Metadata replyHeaders) {
        send(() -> call.sendHeaders(replyHeaders));
      }

      @Override
      public void onMessage(byte[] reply) {
        byte[] sent = fault instanceof Fault.RefusedInbox refused ? refused.reply(reply) : reply;
        send(() -> call.sendMessage(sent));
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        ROUTING.forEach(trailers::discardAll);
        end(status, trailers);
      }
    }
  }
}
