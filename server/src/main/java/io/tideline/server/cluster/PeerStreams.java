package io.tideline.server.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.tideline.proto.internal.v1.PeerCall;
import io.tideline.server.cluster.PeerCalls.PeerCallException;
import io.tideline.server.trace.Trace;
import java.io.InputStream;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Makes the frequent calls to other nodes: on a {@link PeerStream} where one is open, and as plain
 * calls otherwise. So a node that starts or stops needs no special case.
 *
 * <p>Threading: safe for many threads.
 */
final class PeerStreams {
  /** After a stream that has broken, or was refused. */
  private static final long PAUSE_MILLIS = 1_000;

  private static final MethodDescriptor.Marshaller<ByteString> REQUESTS =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(ByteString message) {
          return message.newInput();
        }

        @Override
        public ByteString parse(InputStream message) {
          return UnsafeByteOperations.unsafeWrap(PeerCalls.BYTES.parse(message));
        }
      };

  private final PeerChannels channels;
  private final String self;
  private final LongAdder calls = new LongAdder();

  /** One for each channel. An entry stays for the pause after its stream has retired. */
  private final Map<ManagedChannel, PeerStream> streams = new ConcurrentHashMap<>();

  PeerStreams(PeerChannels channels, String self) {
    this.channels = channels;
    this.self = self;
  }

  /** How many calls it has made, in either way. */
  long calls() {
    return calls.sum();
  }

  /**
   * Makes a call within the present context. The future completes with the encoded reply, perhaps
   * on the network's thread. It fails with {@link PeerCallException}.
   *
   * @param envelope with the request, and what the headers of a plain call would say
   */
  CompletableFuture<byte[]> call(
      Member target,
      PeerChannels.Use use,
      MethodDescriptor<?, ?> method,
      PeerCall.Builder envelope,
      long millis) {
    calls.increment();
    Deadline end = Deadline.after(millis, TimeUnit.MILLISECONDS);
    CompletableFuture<byte[]> carried = null;
    if (PeerStream.takes(envelope.getRequest().size())) {
      Trace trace = Trace.current();
      envelope
          .setMethod(method.getFullMethodName())
          .setTraceparent(trace == null ? "" : trace.traceparent());
      carried = stream(channels.to(target, use)).offer(envelope, millis);
    }
    if (carried == null) {
      return plainCall(target, use, method, envelope, end);
    }
    return carried.exceptionallyCompose(
        failure ->
            failure instanceof PeerStream.NotCarriedException
                ? plainCall(target, use, method, envelope, end)
                : CompletableFuture.failedFuture(failure));
  }

  private PeerStream stream(ManagedChannel channel) {
    PeerStream known = streams.get(channel);
    if (known != null) {
      return known;
    }
    // A stream outlives the call that opens it, so it must not have that call's context.
    Context previous = Context.ROOT.attach();
    try {
      PeerStream opened = new PeerStream(channel, why -> forgetLater(channel, why));
      known = streams.putIfAbsent(channel, opened);
      if (known != null) {
        return known;
      }
      opened.open(forwarded());
      return opened;
    } finally {
      Context.ROOT.detach(previous);
    }
  }

  private void forgetLater(ManagedChannel channel, Status why) {
    long millis = why.isOk() ? 0 : PAUSE_MILLIS;
    PeerStream.later(millis, () -> streams.remove(channel));
  }

  private Metadata forwarded() {
    Metadata headers = new Metadata();
    headers.put(PeerCalls.FORWARDED_BY, self);
    return headers;
  }

  /** As {@link #call}, but never on a stream. */
  CompletableFuture<byte[]> plainCall(
      Member target,
      PeerChannels.Use use,
      MethodDescriptor<?, ?> method,
      PeerCall.Builder envelope,
      Deadline end) {
    Metadata headers = forwarded();
    if (envelope.hasEntryBytesMax()) {
      headers.put(PeerCalls.ENTRY_BYTES_MAX, Integer.toString(envelope.getEntryBytesMax()));
    }
    if (envelope.getOnlyIfSmall()) {
      headers.put(PeerCalls.ONLY_IF_SMALL, "1");
    }
    if (envelope.getByLease()) {
      headers.put(PeerCalls.BY_LEASE, "1");
    }
    ByteString request = envelope.getRequest();
    SentFlag sent = new SentFlag();
    return Answers.of(
            ClientCalls.futureUnaryCall(
                ClientInterceptors.intercept(
                        channels.to(target, use.orBulk(request.size())),
                        MetadataUtils.newAttachHeadersInterceptor(headers))
                    .newCall(
                        method.toBuilder(REQUESTS, PeerCalls.BYTES).build(),
                        CallOptions.DEFAULT.withDeadline(end).withStreamTracerFactory(sent)),
                request),
            bytes -> bytes)
        .exceptionallyCompose(
            error ->
                CompletableFuture.failedFuture(
                    new PeerCallException(
                        error instanceof StatusRuntimeException told
                            ? told
                            : Status.fromThrowable(error).asRuntimeException(),
                        sent.isSet())));
  }
}
