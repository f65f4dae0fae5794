package io.tideline.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The W3C {@code traceparent} of one call. As a supplier it stands in for the application's in the
 * call's settings, because retries run in threads that know nothing of the trace.
 *
 * @param header empty for none
 */
record Traceparent(String header) implements Supplier<@Nullable String> {

  static final Traceparent NONE = new Traceparent("");

  private static final Logger LOG = LoggerFactory.getLogger(Traceparent.class);

  /** What a later version appends is not sent. */
  private static final Pattern VALID =
      Pattern.compile(
          "(?!ff|00.{53}-)[0-9a-f]{2}-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}(-.*)?");

  private static final int ID_START = 3;
  private static final int ID_END = 35;
  private static final int LENGTH = 55;

  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER);

  private static final CallOptions.Key<String> OF_CALL = CallOptions.Key.create("traceparent");

  /** Asks the application. Its tracing must not fail a call, so what is invalid counts as none. */
  static Traceparent from(Supplier<@Nullable String> supplier) {
    if (supplier instanceof Traceparent known) {
      return known;
    }
    String given;
    try {
      given = supplier.get();
    } catch (RuntimeException e) {
      LOG.warn("the supplier of traceparent has failed; the call has no trace", e);
      return NONE;
    }
    return given != null && VALID.matcher(given).matches()
        ? new Traceparent("00" + given.substring(ID_START - 1, LENGTH))
        : NONE;
  }

  @Override
  public String get() {
    return header;
  }

  /** Empty for none. */
  String traceId() {
    return header.isEmpty() ? "" : header.substring(ID_START, ID_END);
  }

  boolean isOfSameTrace(Traceparent other) {
    return traceId().equals(other.traceId());
  }

  /** The same options, for a request with this trace. */
  CallOptions sentWith(CallOptions options) {
    return header.isEmpty() ? options : options.withOption(OF_CALL, header);
  }

  /** Gives each request the header that its options name. */
  static ClientInterceptor interceptor() {
    return new ClientInterceptor() {
      @Override
      public <Q, R> ClientCall<Q, R> interceptCall(
          MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        String named = options.getOption(OF_CALL);
        ClientCall<Q, R> call = next.newCall(method, options);
        if (named == null) {
          return call;
        }
        return new SimpleForwardingClientCall<>(call) {
          @Override
          public void start(Listener<R> listener, Metadata headers) {
            headers.put(HEADER, named);
            super.start(listener, headers);
          }
        };
      }
    };
  }
}
