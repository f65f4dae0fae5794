package io.tideline.client;

import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.util.Iterator;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Has the first of the client's nodes do long work that reports its progress. There is no deadline
 * and no retry. Interrupting the thread cancels the call.
 */
final class FirstNodeStream {

  private final Caller caller;
  private final CallSettings settings;

  FirstNodeStream(Caller caller, CallSettings settings) {
    this.caller = caller;
    this.settings = settings;
  }

  /**
   * Returns the last reply.
   *
   * @param each told of every reply; if it throws, the call is cancelled
   * @param isResult holds for the last reply
   */
  <Q, R> R follow(
      MethodDescriptor<Q, R> method, Q request, Consumer<R> each, Predicate<R> isResult) {
    if (caller.isClosed()) {
      throw new TidelineException(Caller.closedFailure(), null);
    }
    ClientCall<Q, R> call = caller.channels().first().newCall(method, settings.callOptions());
    try {
      Iterator<R> replies = ClientCalls.blockingServerStreamingCall(call, request);
      R last = null;
      while (replies.hasNext()) {
        last = replies.next();
        each.accept(last);
      }
      if (last == null || !isResult.test(last)) {
        throw Status.INTERNAL
            .withDescription("the server answered without a result")
            .asRuntimeException();
      }
      return last;
    } catch (StatusRuntimeException e) {
      throw new TidelineException(failure(e), e.getCause());
    } finally {
      // Not through a gRPC context: ClusterBinding starts each call outside it.
      call.cancel("the caller has left", null);
    }
  }

  private static Failure failure(StatusRuntimeException e) {
    if (Thread.currentThread().isInterrupted()) {
      return Failure.local(
          ErrorCode.CANCELLED,
          Status.Code.CANCELLED,
          "the thread was interrupted, which cancels the call");
    }
    Status status = UnaryAttempt.asConnectionLost(e.getStatus());
    // Repeating such a call does no harm.
    return RetryRules.judge(ErrorDecoder.ofCall(status, e.getTrailers(), ""), WriteKind.READ, true);
  }
}
