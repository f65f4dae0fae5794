package io.tideline.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells a {@link RequestListener} of the requests of a channel. Thread-safe. */
record ListenedRequests(RequestListener listener, ClientClock clock) implements ClientInterceptor {

  private static final Logger LOG = LoggerFactory.getLogger(ListenedRequests.class);

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    if (method.equals(WireMultiplex.METHOD)) {
      return next.newCall(method, options); // Each of its calls tells of itself.
    }
    long begun = clock.nanoTime();
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<R> answers, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(answers) {
              @Override
              public void onClose(Status status, Metadata trailers) {
                tell(method.getFullMethodName(), status, begun);
                super.onClose(status, trailers);
              }
            },
            headers);
      }
    };
  }

  void tell(String fullName, Status status, long begunNanoTime) {
    long nanos = clock.nanoTime() - begunNanoTime;
    String method = fullName.substring(fullName.lastIndexOf('.') + 1);
    try {
      listener.ended(method, status.getCode().name(), Duration.ofNanos(nanos));
    } catch (RuntimeException e) {
      LOG.warn("a request listener failed at {}; the call goes on", method, e);
    }
  }
}
