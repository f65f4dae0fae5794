package io.tideline.it.limits;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tideline.it.harness.Refusal;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.server.cluster.PeerCalls;
import java.io.ByteArrayInputStream;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * A call with an encoded request, up to its first reply. A stream stays open until it is closed.
 */
@NullMarked
final class LargeCall implements AutoCloseable {

  /** Ends only a call that hangs, and that fails the test. */
  private static final long DEADLINE_MINUTES = 3;

  private final ClientCall<byte[], byte[]> call;
  private final CompletableFuture<Set<String>> outcomes = new CompletableFuture<>();

  LargeCall(Channel channel, MethodDescriptor<?, ?> method, byte[] request) {
    call =
        channel.newCall(
            method.toBuilder(PeerCalls.BYTES, PeerCalls.BYTES).build(),
            CallOptions.DEFAULT.withDeadlineAfter(DEADLINE_MINUTES, TimeUnit.MINUTES));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(byte[] reply) {
            Set<String> refused = new TreeSet<>();
            addReasons(method.parseResponse(new ByteArrayInputStream(reply)), refused);
            outcomes.complete(refused.isEmpty() ? Set.of(ExpectedOutcomes.ANSWERED) : refused);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (outcomes.isDone()) {
              return;
            }
            try {
              outcomes.complete(
                  Set.of(reason(Refusal.of(status.asRuntimeException(trailers)).detail())));
            } catch (AssertionError withoutReason) {
              outcomes.completeExceptionally(withoutReason);
            }
          }
        },
        new Metadata());
    call.sendMessage(request);
    call.halfClose();
    call.request(1);
  }

  /** Waits for the outcome. There are several if items were refused for different reasons. */
  Set<String> outcomes() {
    return outcomes.join();
  }

  @Override
  public void close() {
    call.cancel("answered", null);
  }

  private static void addReasons(Object part, Set<String> reasons) {
    if (part instanceof ErrorDetail detail) {
      reasons.add(reason(detail));
    } else if (part instanceof List<?> items) {
      items.forEach(item -> addReasons(item, reasons));
    } else if (part instanceof Message message && !(part instanceof io.tideline.proto.v1.Message)) {
      message.getAllFields().values().forEach(field -> addReasons(field, reasons));
    }
  }

  private static String reason(ErrorDetail detail) {
    return detail.getReason().name().substring("ERROR_REASON_".length());
  }
}
