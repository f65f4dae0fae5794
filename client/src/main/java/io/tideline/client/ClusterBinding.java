package io.tideline.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.ForwardingClientCall;
import io.grpc.ForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Binds all calls of a client to one cluster: addresses are given to other machines, and those may
 * have a store of the same name.
 *
 * <p>The cluster is the one that was named, or the first that answers. From then on every call
 * names it, and nodes of others refuse it as WRONG_CLUSTER. Calls that were sent before the first
 * answer are looked at when theirs comes: one of another cluster counts as a connection that broke.
 *
 * <p>Calls also name the newest unsafe recovery that any answer has told of. Nodes on the disks
 * that it has fenced do not know of it, and refuse them likewise.
 *
 * <p>Calls also leave the gRPC context of whoever makes them: a batch has items of many callers,
 * and one who hangs up must not cancel those of the others.
 *
 * <p>Thread-safe.
 */
final class ClusterBinding implements ClientInterceptor {

  private static final Metadata.Key<String> CLUSTER_ID =
      Metadata.Key.of("tideline-cluster-id", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> GENERATION =
      Metadata.Key.of("tideline-generation", Metadata.ASCII_STRING_MARSHALLER);

  /** 0 until an answer has told of a recovery; never falls. */
  private final AtomicLong generation = new AtomicLong();

  /** Null until an answer has told it; never changes after that. */
  private final AtomicReference<@Nullable String> clusterId;

  /**
   * @param clusterId null for the first that answers
   */
  ClusterBinding(@Nullable String clusterId) {
    this.clusterId = new AtomicReference<>(clusterId);
  }

  /** The newest unsafe recovery that calls name; 0 for none. */
  long generation() {
    return generation.get();
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new BoundCall<>(
        () -> {
          Context ofCaller = Context.ROOT.attach();
          try {
            return next.newCall(method, options);
          } finally {
            Context.ROOT.detach(ofCaller);
          }
        });
  }

  private final class BoundCall<Q, R> extends ForwardingClientCall<Q, R> {

    private final Supplier<ClientCall<Q, R>> calls;
    private volatile ClientCall<Q, R> call;

    BoundCall(Supplier<ClientCall<Q, R>> calls) {
      this.calls = calls;
      this.call = calls.get();
    }

    @Override
    protected ClientCall<Q, R> delegate() {
      return call;
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
      long known = generation.get();
      if (known > 0) {
        headers.put(GENERATION, Long.toString(known));
      }
      Listener<R> learning = new GenerationListener<>(listener);
      String bound = clusterId.get();
      if (bound == null) {
        startAnyway(new FirstAnswer<>(this, learning), headers);
      } else {
        headers.put(CLUSTER_ID, bound);
        startAnyway(learning, headers);
      }
    }

    /**
     * gRPC cannot start a call that it made just as its channel went idle, which the client asks
     * for after a silence. Nothing has been sent then, so another call takes its place.
     */
    private void startAnyway(Listener<R> listener, Metadata headers) {
      while (true) {
        try {
          call.start(listener, headers);
          return;
        } catch (IllegalStateException e) {
          if (!"Resolution is pending".equals(e.getMessage())) {
            throw e;
          }
          call = calls.get();
        }
      }
    }
  }

  /** Hears only answers of the client's own cluster. */
  private final class GenerationListener<R>
      extends ForwardingClientCallListener.SimpleForwardingClientCallListener<R> {

    GenerationListener(ClientCall.Listener<R> listener) {
      super(listener);
    }

    @Override
    public void onHeaders(Metadata headers) {
      String told = headers.get(GENERATION);
      if (told != null && told.matches("[0-9]{1,18}")) {
        generation.accumulateAndGet(Long.parseLong(told), Math::max);
      }
      super.onHeaders(headers);
    }
  }

  /** The answer to a call that named no cluster. */
  private final class FirstAnswer<R>
      extends ForwardingClientCallListener.SimpleForwardingClientCallListener<R> {

    private final ClientCall<?, R> call;

    /** The other cluster that answered. */
    private @Nullable String stranger;

    FirstAnswer(ClientCall<?, R> call, ClientCall.Listener<R> listener) {
      super(listener);
      this.call = call;
    }

    @Override
    public void onHeaders(Metadata headers) {
      String told = headers.get(CLUSTER_ID);
      if (told != null && !clusterId.compareAndSet(null, told) && !told.equals(clusterId.get())) {
        stranger = told;
        call.cancel("answered by another cluster", null);
        return;
      }
      super.onHeaders(headers);
    }

    @Override
    public void onMessage(R message) {
      if (stranger == null) {
        super.onMessage(message);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      super.onClose(
          stranger == null
              ? status
              : Status.UNAVAILABLE.withDescription(
                  "answered by cluster " + stranger + ", not by " + clusterId.get()),
          trailers);
    }
  }
}
