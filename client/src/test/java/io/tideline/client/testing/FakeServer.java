package io.tideline.client.testing;

import static org.awaitility.Awaitility.await;

import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.tideline.proto.v1.AccessServiceGrpc;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.ChangeServiceGrpc;
import io.tideline.proto.v1.ConsumerServiceGrpc;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.SearchServiceGrpc;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.proto.v1.UserServiceGrpc;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A server on a loopback port that can be killed and started again; what it stores survives.
 *
 * <p>One test uses it; {@link #kill} and {@link #start} are called by one thread.
 */
public final class FakeServer implements AutoCloseable {

  private static final Metadata.Key<String> USER_AGENT =
      Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> TRACEPARENT =
      Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> PASSED_ON =
      Metadata.Key.of("tideline-passed-on", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> CLUSTER_ID =
      Metadata.Key.of("tideline-cluster-id", Metadata.ASCII_STRING_MARSHALLER);

  /** As servers allow unless told otherwise. */
  private static final int CALLS_PER_CONNECTION = 1_000;

  private final FakeServices services = new FakeServices();
  private final ConcurrentLinkedQueue<String> userAgents = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<String> traceparents = new ConcurrentLinkedQueue<>();
  private final ExecutorService executor = Executors.newCachedThreadPool();
  private @Nullable Server server;
  private int port;
  private volatile boolean leads = true;
  private volatile String clusterId = "cluster-1";

  /** A running server on a free port. */
  public static FakeServer started() {
    FakeServer server = new FakeServer();
    server.start();
    return server;
  }

  /** A server that is not running, on a port that is free now. */
  public static FakeServer stopped() {
    FakeServer server = started();
    server.kill();
    return server;
  }

  /** Starts it, on the same port if it ran before. */
  public void start() {
    try {
      server =
          NettyServerBuilder.forAddress(
                  new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
              .executor(executor)
              .maxConcurrentCallsPerConnection(CALLS_PER_CONNECTION)
              .intercept(new UserAgentRecorder())
              .addService(services.timelines())
              .addService(services.scripted(MetaServiceGrpc.getServiceDescriptor()))
              .addService(services.scripted(CursorServiceGrpc.getServiceDescriptor()))
              .addService(services.scripted(StoreServiceGrpc.getServiceDescriptor()))
              .addService(services.scripted(SearchServiceGrpc.getServiceDescriptor()))
              .addService(services.scripted(AccessServiceGrpc.getServiceDescriptor()))
              .addService(services.scripted(ErasureServiceGrpc.getServiceDescriptor()))
              .addService(services.scripted(HistoryServiceGrpc.getServiceDescriptor()))
              .addService(services.scripted(MemberServiceGrpc.getServiceDescriptor()))
              .addService(services.scripted(InboxServiceGrpc.getServiceDescriptor()))
              .addService(services.scripted(UserServiceGrpc.getServiceDescriptor()))
              .addService(services.scripted(ChangeServiceGrpc.getServiceDescriptor()))
              .addService(services.scripted(ConsumerServiceGrpc.getServiceDescriptor()))
              .addService(services.scripted(AdminServiceGrpc.getServiceDescriptor()))
              .build()
              .start();
      port = server.getPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Cuts all connections and stops listening, answering nobody. */
  public void kill() {
    stop();
    // A gRPC server reports its termination before its selector has let go of the socket.
    await("port " + port + " is released")
        .dontCatchUncaughtExceptions()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .until(this::canBind);
  }

  private boolean canBind() throws IOException {
    try (Socket probe = new Socket()) {
      probe.setReuseAddress(true);
      probe.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      return true;
    } catch (BindException inUse) {
      return false;
    }
  }

  private void stop() {
    Server running = server;
    server = null;
    if (running != null) {
      try {
        running.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted while stopping", e);
      }
    }
  }

  public String address() {
    return "127.0.0.1:" + port;
  }

  public Faults faults() {
    return services.faults();
  }

  public FakeServices services() {
    return services;
  }

  /** Whether it decides what is written, or says that it passed every call on. */
  public void lead(boolean decides) {
    leads = decides;
  }

  /** The address has passed to a node of this cluster. */
  public void joinCluster(String id) {
    clusterId = id;
  }

  /** The user agents of all calls, in order. */
  public Iterable<String> userAgents() {
    return userAgents;
  }

  /** Of the calls that had one. */
  public Iterable<String> traceparents() {
    return traceparents;
  }

  @Override
  public void close() {
    stop();
    executor.shutdownNow();
  }

  private final class UserAgentRecorder implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      String userAgent = headers.get(USER_AGENT);
      userAgents.add(userAgent == null ? "" : userAgent);
      if (headers.containsKey(TRACEPARENT)) {
        traceparents.add(headers.get(TRACEPARENT));
      }
      String asked = headers.get(CLUSTER_ID);
      if (asked != null && !asked.equals(clusterId)) {
        StatusRuntimeException refusal =
            Fault.refuse(Status.Code.FAILED_PRECONDITION, ErrorReason.ERROR_REASON_WRONG_CLUSTER)
                .toException();
        call.close(refusal.getStatus(), refusal.getTrailers());
        return new ServerCall.Listener<>() {};
      }
      return next.startCall(
          new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
            @Override
            public void sendHeaders(Metadata answer) {
              if (asked == null) {
                answer.put(CLUSTER_ID, clusterId);
              }
              super.sendHeaders(answer);
            }

            @Override
            public void close(Status status, Metadata trailers) {
              if (!leads) {
                trailers.put(PASSED_ON, "1");
              }
              super.close(status, trailers);
            }
          },
          headers);
    }
  }
}
