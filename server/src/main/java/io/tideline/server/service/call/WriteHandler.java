package io.tideline.server.service.call;

import io.tideline.lsm.MemoryOnly;
import io.tideline.server.service.call.Marshallers.Reply;

/** Serves a method by a {@link Write}, so that its calls on a stream need no thread. */
public interface WriteHandler<Q> extends Handler<Q> {

  /**
   * Checks and routes a request. It may run as an attempt, so it calls {@link
   * MemoryOnly#beforeWaiting} before it waits or has any effect. It names each partition to {@link
   * CallContext#writesTo}.
   */
  Write<Reply> plan(Q request, CallContext context) throws Exception;

  @Override
  default Reply handle(Q request, CallContext context) throws Exception {
    return plan(request, context).run();
  }
}
