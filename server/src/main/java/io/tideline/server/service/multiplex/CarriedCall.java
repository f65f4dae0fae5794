package io.tideline.server.service.multiplex;

import io.grpc.Context;
import io.grpc.Deadline;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.rpc.CallRunner;
import io.tideline.server.service.rpc.ServedCall;
import io.tideline.server.slowlog.CallKind;
import io.tideline.server.slowlog.CallWatch;
import io.tideline.server.trace.Trace;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Carries a {@link ServedCall} on a stream, from its {@link Envelope} to its {@link Answer}.
 *
 * <p>Threading: one thread at a time has it.
 */
final class CarriedCall {

  /**
   * A reply cannot be taken back from a stream. On a thin link, a larger one would hold up the
   * reads of all callers of the other node.
   */
  private static final int PEER_REPLY_BYTES_MAX = 256 << 10;

  final CarriedMethod method;
  final ServedCall<?> served;
  final CallContext context;
  final int requestBytes;

  /** Null if the caller has set none. */
  final @Nullable Deadline deadline;

  /** That of its envelope; null if it has none. */
  final @Nullable Trace trace;

  final long id;

  /** Of its response in the reply. */
  private final int field;

  /** A reply that was read ahead, while it waits for its read index. */
  @Nullable Reply unconfirmed;

  /** Measures the work that the call waits for together with others; null if there is none. */
  private @Nullable CallWatch shared;

  /**
   * In the {@link Context} of the stream, with the trace of the envelope.
   *
   * @param context has the deadline
   */
  CarriedCall(
      CarriedMethod method,
      Envelope envelope,
      @Nullable Deadline deadline,
      CallContext context,
      CallRunner runner,
      @Nullable SocketAddress caller) {
    this.method = method;
    this.id = envelope.id();
    this.field = envelope.field();
    this.trace = envelope.trace();
    this.requestBytes = envelope.request().length;
    this.deadline = deadline;
    this.context = context;
    this.served = new ServedCall<>(runner, method.served(), context, caller);
  }

  /** From now until {@link #stopSharing}, its time goes where that of a new watch goes. */
  void share(CallWatch ofTheRound) {
    shared = ofTheRound;
  }

  void stopSharing() {
    if (shared != null) {
      context.watch().include(shared);
      shared = null;
    }
  }

  @Nullable Reply takeUnconfirmed() {
    Reply reply = unconfirmed;
    unconfirmed = null;
    return reply;
  }

  /** May block if another node has decided a write. */
  Answer answered(Reply reply) {
    MultiplexReply routing = context.passedOn();
    served.succeed(reply);
    if (context.isForwarded()
        && method.served().kind() == CallKind.READ
        && reply.size() > PEER_REPLY_BYTES_MAX) {
      // The metrics count only the plain call that follows.
      context.releaseAll();
      return refusal(
          Failure.of(
              ErrorReason.ERROR_REASON_NOT_IMPLEMENTED,
              "the stream does not carry a reply of "
                  + reply.size()
                  + " bytes; make a plain call"));
    }
    served.finishWithTrace();
    context.keepOnly(Math.max(CallMemory.CALL_BYTES_MIN, reply.bytes().length));
    return Answer.of(id, routing, field, reply, context);
  }

  /**
   * @param told what {@link ServedCall#fail} has returned
   */
  Answer refusal(Failure told) {
    return Answer.ofFailure(id, told, context.traceId());
  }
}
