package io.tideline.server.service.call;

import io.grpc.Status;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.FailureException;

/** What serves a method. */
public interface Handler<Q> {
  Reply handle(Q request, CallContext context) throws Exception;

  /** What the slow log says of a call with this reply, which may itself tell of a refusal. */
  default Status.Code slowLogStatus(Reply reply) {
    return Status.Code.OK;
  }

  /** Has a handler answer, and again as long as the call {@link CallContext#retriesAfterPause}. */
  static <Q> Reply repeat(Handler<Q> handler, Q request, CallContext context) throws Exception {
    while (true) {
      try {
        return handler.handle(request, context);
      } catch (FailureException refused) {
        if (!context.retriesAfterPause(refused.failure())) {
          throw refused;
        }
      }
    }
  }
}
